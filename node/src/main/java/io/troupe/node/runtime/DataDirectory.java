package io.troupe.node.runtime;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.troupe.actors.id.NodeId;
import io.troupe.node.runtime.DataParts.Part;
import io.troupe.node.runtime.DataParts.Verdict;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory that a node owns, locked for as long as the node runs.
 *
 * <pre>
 *   node.id        the node's UUID as text, written once
 *   node.lock      locked while a process owns the directory
 *   format         see {@link DataFormat}
 *   first-start    exists until the node has joined a cluster, see {@link FirstStart}
 *   lsm/           the LSM store: journal, metadata, object index
 *   lsm/owner      the node that owns the LSM store, see {@link Owner}
 *   objects/       the object store's segments
 *   objects/owner  the node that owns the object store
 *   key.pem, authority.pem, keys, token.used, access.conf
 *                  see {@link Enrolment} and {@link NodeKeys}
 *   peers, address, cluster.id, fenced
 *                  see {@link Peers}
 * </pre>
 *
 * <p>If a part is missing or belongs to another node, opening fails and changes nothing. The write
 * order distinguishes a loss from an interrupted first start: {@code lsm/owner}, the store, then
 * {@code node.id}; and {@code objects/owner} before the reference to it in {@code lsm/owner}.
 */
public final class DataDirectory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  /**
   * The setting that accepts the permanent loss of a store. Its value is the UUID in the error
   * message.
   */
  static final String GIVE_UP = "troupe.node.give-up";

  private static final String NAME = "node.id";
  private static final String SET_ASIDE = "lost-";
  private static final String WITHOUT_CONTENT =
      "without its file data, and files whose only replica was there fail with EIO";

  private final Path root;
  private final NodeId node;
  private final String giveUp;
  private final FileChannel lockFile;

  private DataDirectory(Path root, NodeId node, String giveUp, FileChannel lockFile) {
    this.root = root;
    this.node = node;
    this.giveUp = giveUp;
    this.lockFile = lockFile;
  }

  /** Like {@link #open(Path, boolean, String)}, for a node that stores no file data. */
  public static DataDirectory open(Path path) throws IOException {
    return open(path, false, "");
  }

  /**
   * Creates the directory if necessary, and locks it.
   *
   * @param osd whether the object store is required too
   * @param giveUp the UUID of a lost part to continue without, or an empty string
   * @throws IOException if the directory cannot be created, is locked by another process, or has a
   *     part that is missing or belongs to another node
   */
  public static DataDirectory open(Path path, boolean osd, String giveUp) throws IOException {
    Path root = path.toAbsolutePath().normalize();
    try {
      return take(root, osd, giveUp);
    } catch (IOException e) {
      // Some errors, such as a full disk, name no file.
      throw String.valueOf(e.getMessage()).contains(root.toString())
          ? e
          : new IOException("cannot use the data directory " + root + ": " + why(e), e);
    }
  }

  /** Adds a reason to the two exceptions whose message is only the path of a parent directory. */
  private static String why(IOException e) {
    return switch (e) {
      case AccessDeniedException a -> "permission denied: " + a.getFile();
      case NoSuchFileException n -> n.getFile() + " cannot be created";
      default -> String.valueOf(e.getMessage());
    };
  }

  private static DataDirectory take(Path root, boolean osd, String giveUp) throws IOException {
    try {
      DataPermissions.createRoot(root);
    } catch (FileAlreadyExistsException e) {
      throw new IOException("data directory " + root + " is not a directory", e);
    }
    DataFormat.check(root);
    FileChannel lockFile = FileChannel.open(root.resolve("node.lock"), CREATE, WRITE);
    try {
      lock(lockFile, root);
      NodeId node = identify(root, osd, giveUp);
      DataFormat.begin(root);
      DataDirectory data = new DataDirectory(root, node, giveUp, lockFile);
      DataPermissions.secure(root, List.of(data.lsm(), data.objects()));
      return data;
    } catch (IOException e) {
      lockFile.close();
      throw e;
    }
  }

  private static void lock(FileChannel lockFile, Path root) throws IOException {
    FileLock lock;
    try {
      lock = lockFile.tryLock();
    } catch (OverlappingFileLockException e) {
      lock = null;
    }
    if (lock == null) {
      throw new IOException("data directory " + root + " is in use by another node");
    }
  }

  private static NodeId identify(Path root, boolean osd, String giveUp) throws IOException {
    DataParts parts = look(root);
    Verdict verdict = parts.node();
    if (verdict instanceof Verdict.Refuse refused) {
      check(refused, root, giveUp, "as a new node");
      // Move node.id last, so that a restart before then detects the same loss.
      setAside(parts.objects());
      setAside(parts.lsm());
      Files.move(root.resolve(NAME), free(root, NAME + "." + SET_ASIDE));
      DurableFile.syncDirectory(root);
      LOG.warn("data={} node={} event=gave-up-node", root, giveUp);
      verdict = new Verdict.Begin();
    }
    NodeId node;
    if (verdict instanceof Verdict.Open(NodeId known)) {
      node = known;
      if (parts.name().isEmpty() && parts.lsm().filled()) {
        LOG.warn("file={} node={} event=was-missing", root.resolve(NAME), node);
      }
    } else {
      node = new NodeId(UUID.randomUUID());
      DurableFile.makeDirectory(parts.lsm().path());
      new Owner(node, Optional.empty()).write(parts.lsm().path());
    }
    if (osd && look(root).content(node) instanceof Verdict.Refuse refused) {
      check(refused, root, giveUp, WITHOUT_CONTENT);
      setAside(parts.objects());
      new Owner(node, Optional.empty()).write(parts.lsm().path());
      LOG.warn("data={} node={} objects={} event=gave-up-content", root, node, giveUp);
    }
    return node;
  }

  /** Throws unless the operator has accepted this loss. */
  private static void check(Verdict.Refuse refused, Path root, String giveUp, String then)
      throws IOException {
    Optional<String> lost = refused.lost().map(UUID::toString);
    if (lost.filter(giveUp::equals).isEmpty()) {
      throw new IOException(
          refused.why()
              + lost.map(
                      id ->
                          " If it is permanently lost, start once with -D%s=%s: the node then continues %s"
                              .formatted(GIVE_UP, id, then))
                  .orElse(" To start a new node, use a data directory other than " + root));
    }
  }

  private static DataParts look(Path root) throws IOException {
    Path file = root.resolve(NAME);
    Optional<NodeId> name = Optional.empty();
    if (Files.exists(file)) {
      String text = Files.readString(file).strip();
      try {
        name = Optional.of(NodeId.of(text));
      } catch (IllegalArgumentException e) {
        throw new IOException(file + " does not contain a UUID: '" + text + "'", e);
      }
    }
    return new DataParts(
        name,
        store(root),
        part(root.resolve("objects"), f -> f.startsWith("segment-")),
        Files.exists(root.resolve(Peers.ADDRESSES)) || Files.exists(root.resolve(Peers.CLUSTER)));
  }

  /** Whether a store was ever opened there. */
  static boolean hasStore(Path root) throws IOException {
    return store(root).filled();
  }

  private static Part store(Path root) throws IOException {
    return part(
        root.resolve("lsm"),
        f -> f.equals("CURRENT") || f.endsWith(".sst") || f.startsWith("wal-"));
  }

  private static Part part(Path path, Predicate<String> isContent) throws IOException {
    if (!Files.isDirectory(path)) {
      return new Part(path, false, false, Optional.empty());
    }
    boolean filled = false;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
      for (Path f : files) {
        filled |= isContent.test(f.getFileName().toString());
      }
    }
    return new Part(path, true, filled, Owner.read(path));
  }

  /** Moves a store's files into a new subdirectory, on the same disk. */
  private static void setAside(Part part) throws IOException {
    if (!part.there()) {
      return;
    }
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(part.path())) {
      for (Path f : files) {
        String name = f.getFileName().toString();
        if (!name.startsWith(SET_ASIDE) && !name.equals("lost+found")) {
          found.add(f);
        }
      }
    }
    if (!found.isEmpty()) {
      Path aside = Files.createDirectory(free(part.path(), SET_ASIDE));
      for (Path f : found) {
        Files.move(f, aside.resolve(f.getFileName()));
      }
      DurableFile.syncDirectory(aside);
      DurableFile.syncDirectory(part.path());
      LOG.warn("directory={} event=set-aside", aside);
    }
  }

  private static Path free(Path directory, String prefix) {
    int number = 1;
    while (Files.exists(directory.resolve(prefix + number))) {
      number++;
    }
    return directory.resolve(prefix + number);
  }

  /**
   * Records which parts belong together. Call it after the LSM store has been opened, but before
   * the node joins the cluster or opens its object store.
   *
   * @param knowsContent whether the LSM store refers to file data
   * @throws IOException if the markers cannot be written, or that file data is missing
   */
  public void settle(boolean osd, boolean knowsContent) throws IOException {
    DataParts parts = look(root);
    if (osd && knowsContent && parts.unmarkedContent(node) instanceof Verdict.Refuse refused) {
      check(refused, root, giveUp, WITHOUT_CONTENT);
    }
    try {
      mark(parts, osd);
    } catch (IOException e) {
      if (parts.name().isEmpty() || parts.lsm().owner().isPresent()) {
        throw e;
      }
      // Continue without markers, like release 0.1. On a full disk the node must run so that files
      // can be deleted.
      LOG.warn("data={} event=owner-not-written cause={}", root, e.toString());
    }
  }

  private void mark(DataParts parts, boolean osd) throws IOException {
    Optional<UUID> content = parts.lsm().owner().flatMap(Owner::objects);
    if (content.isEmpty() && (osd || parts.objects().filled())) {
      content =
          parts.objects().owner().flatMap(Owner::objects).or(() -> Optional.of(UUID.randomUUID()));
      DurableFile.makeDirectory(objects());
      new Owner(node, content).write(objects());
    }
    Owner owner = new Owner(node, content);
    if (parts.lsm().owner().filter(owner::equals).isEmpty()) {
      owner.write(lsm());
    }
    if (parts.name().isEmpty()) {
      DurableFile.write(root, NAME, node + "\n");
    }
  }

  public NodeId node() {
    return node;
  }

  public Path root() {
    return root;
  }

  public Path lsm() {
    return root.resolve("lsm");
  }

  public Path objects() {
    return root.resolve("objects");
  }

  @Override
  public void close() throws IOException {
    lockFile.close();
  }
}

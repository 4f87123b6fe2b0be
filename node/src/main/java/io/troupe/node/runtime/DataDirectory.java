package io.troupe.node.runtime;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.troupe.actors.id.NodeId;
import io.troupe.node.runtime.DataDirectoryValidator.StartDecision;
import io.troupe.node.runtime.DataDirectoryValidator.StoreDirectory;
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
 *   format         see {@link DataDirectoryFormat}
 *   first-start    exists until the node has joined a cluster, see {@link FirstStartMarker}
 *   lsm/           the LSM store: journal, metadata, object index
 *   lsm/owner      the node that owns the LSM store, see {@link StoreOwnerMarker}
 *   objects/       the object store's segments
 *   objects/owner  the node that owns the object store
 *   key.pem, authority.pem, keys, token.used, access.conf
 *                  see {@link NodeKeyEnrolment} and {@link NodeCertificateServices}
 *   peers, address, cluster.id, fenced
 *                  see {@link ClusterPeerStore}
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
  static final String ACCEPT_LOSS_SETTING = "troupe.node.accept-data-loss";

  static final String LOCK_FILE = "node.lock";
  private static final String NODE_ID_FILE = "node.id";
  private static final String LOST_PREFIX = "lost-";
  private static final String WITHOUT_CONTENT =
      "without its file data, and files whose only replica was there fail with EIO";

  private final Path root;
  private final NodeId node;
  private final String acceptedLoss;
  private final FileChannel lockFile;

  private DataDirectory(Path root, NodeId node, String acceptedLoss, FileChannel lockFile) {
    this.root = root;
    this.node = node;
    this.acceptedLoss = acceptedLoss;
    this.lockFile = lockFile;
  }

  /**
   * Creates the directory if necessary, and locks it.
   *
   * @param osd whether the object store is required too
   * @param acceptedLoss the UUID of a lost part to continue without, or an empty string
   * @throws IOException if the directory cannot be created, is locked by another process, or has a
   *     part that is missing or belongs to another node
   */
  public static DataDirectory open(Path path, boolean osd, String acceptedLoss) throws IOException {
    Path root = path.toAbsolutePath().normalize();
    try {
      return lockAndOpen(root, osd, acceptedLoss);
    } catch (IOException e) {
      // Some errors, such as a full disk, name no file.
      throw String.valueOf(e.getMessage()).contains(root.toString())
          ? e
          : new IOException("cannot use the data directory " + root + ": " + describe(e), e);
    }
  }

  /** Adds a reason to the two exceptions whose message is only the path of a parent directory. */
  private static String describe(IOException e) {
    return switch (e) {
      case AccessDeniedException a -> "permission denied: " + a.getFile();
      case NoSuchFileException n -> n.getFile() + " cannot be created";
      default -> String.valueOf(e.getMessage());
    };
  }

  private static DataDirectory lockAndOpen(Path root, boolean osd, String acceptedLoss)
      throws IOException {
    try {
      DataDirectoryPermissions.createRoot(root);
    } catch (FileAlreadyExistsException e) {
      throw new IOException("data directory " + root + " is not a directory", e);
    }
    DataDirectoryFormat.check(root);
    FileChannel lockFile = FileChannel.open(root.resolve(LOCK_FILE), CREATE, WRITE);
    try {
      lock(lockFile, root);
      NodeId node = identify(root, osd, acceptedLoss);
      DataDirectoryFormat.raiseTo(root, DataDirectoryFormat.BEFORE_SNAPSHOTS);
      DataDirectory data = new DataDirectory(root, node, acceptedLoss, lockFile);
      DataDirectoryPermissions.secure(root, List.of(data.lsm(), data.objects()));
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

  private static NodeId identify(Path root, boolean osd, String acceptedLoss) throws IOException {
    DataDirectoryValidator parts = inspect(root);
    StartDecision startDecision = parts.checkIdentity();
    if (startDecision instanceof StartDecision.Refuse refused) {
      requireLossAccepted(refused, root, acceptedLoss, "as a new node");
      // Move node.id last, so that a restart before then detects the same loss.
      setAside(parts.objects());
      setAside(parts.lsm());
      Files.move(root.resolve(NODE_ID_FILE), unusedPath(root, NODE_ID_FILE + "." + LOST_PREFIX));
      DurableFileWriter.syncDirectory(root);
      LOG.warn("data={} node={} event=gave-up-node", root, acceptedLoss);
      startDecision = new StartDecision.Initialize();
    }
    NodeId node;
    if (startDecision instanceof StartDecision.Open(NodeId known)) {
      node = known;
      if (parts.nodeId().isEmpty() && parts.lsm().hasData()) {
        LOG.warn("file={} node={} event=was-missing", root.resolve(NODE_ID_FILE), node);
      }
    } else {
      node = new NodeId(UUID.randomUUID());
      DurableFileWriter.makeDirectory(parts.lsm().path());
      new StoreOwnerMarker(node, Optional.empty()).write(parts.lsm().path());
    }
    if (osd && inspect(root).checkObjects(node) instanceof StartDecision.Refuse refused) {
      requireLossAccepted(refused, root, acceptedLoss, WITHOUT_CONTENT);
      setAside(parts.objects());
      new StoreOwnerMarker(node, Optional.empty()).write(parts.lsm().path());
      LOG.warn("data={} node={} objects={} event=gave-up-content", root, node, acceptedLoss);
    }
    return node;
  }

  /** Throws unless the operator has accepted this loss. */
  private static void requireLossAccepted(
      StartDecision.Refuse refused, Path root, String acceptedLoss, String then)
      throws IOException {
    Optional<String> lost = refused.lost().map(UUID::toString);
    if (lost.filter(acceptedLoss::equals).isEmpty()) {
      throw new IOException(
          refused.why()
              + lost.map(
                      id ->
                          " If it is permanently lost, start once with -D%s=%s: the node then continues %s"
                              .formatted(ACCEPT_LOSS_SETTING, id, then))
                  .orElse(" To start a new node, use a data directory other than " + root));
    }
  }

  private static DataDirectoryValidator inspect(Path root) throws IOException {
    Path file = root.resolve(NODE_ID_FILE);
    Optional<NodeId> name = Optional.empty();
    if (Files.exists(file)) {
      String text = Files.readString(file).strip();
      try {
        name = Optional.of(NodeId.of(text));
      } catch (IllegalArgumentException e) {
        throw new IOException(file + " does not contain a UUID: '" + text + "'", e);
      }
    }
    return new DataDirectoryValidator(
        name,
        store(root),
        part(root.resolve("objects"), f -> f.startsWith("segment-")),
        Files.exists(root.resolve(ClusterPeerStore.ADDRESSES))
            || Files.exists(root.resolve(ClusterPeerStore.CLUSTER)));
  }

  /** Whether a node has started in that directory. */
  public static boolean hasStarted(Path root) {
    return Files.exists(root.resolve(NODE_ID_FILE));
  }

  /** Whether a store was ever opened there. */
  static boolean hasStore(Path root) throws IOException {
    return store(root).hasData();
  }

  private static StoreDirectory store(Path root) throws IOException {
    return part(
        root.resolve("lsm"),
        f -> f.equals("CURRENT") || f.endsWith(".sst") || f.startsWith("wal-"));
  }

  private static StoreDirectory part(Path path, Predicate<String> isContent) throws IOException {
    if (!Files.isDirectory(path)) {
      return new StoreDirectory(path, false, false, Optional.empty());
    }
    boolean filled = false;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path)) {
      for (Path f : files) {
        filled |= isContent.test(f.getFileName().toString());
      }
    }
    return new StoreDirectory(path, true, filled, StoreOwnerMarker.read(path));
  }

  /** Moves a store's files into a new subdirectory, on the same disk. */
  private static void setAside(StoreDirectory storeDirectory) throws IOException {
    if (!storeDirectory.exists()) {
      return;
    }
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(storeDirectory.path())) {
      for (Path f : files) {
        String name = f.getFileName().toString();
        if (!name.startsWith(LOST_PREFIX) && !name.equals("lost+found")) {
          found.add(f);
        }
      }
    }
    if (!found.isEmpty()) {
      Path aside = Files.createDirectory(unusedPath(storeDirectory.path(), LOST_PREFIX));
      for (Path f : found) {
        Files.move(f, aside.resolve(f.getFileName()));
      }
      DurableFileWriter.syncDirectory(aside);
      DurableFileWriter.syncDirectory(storeDirectory.path());
      LOG.warn("directory={} event=set-aside", aside);
    }
  }

  private static Path unusedPath(Path directory, String prefix) {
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
   * @param indexHasFileData whether the LSM store refers to file data
   * @throws IOException if the markers cannot be written, or that file data is missing
   */
  public void recordOwnership(boolean osd, boolean indexHasFileData) throws IOException {
    DataDirectoryValidator parts = inspect(root);
    if (osd
        && indexHasFileData
        && parts.checkUnmarkedObjects(node) instanceof StartDecision.Refuse refused) {
      requireLossAccepted(refused, root, acceptedLoss, WITHOUT_CONTENT);
    }
    try {
      writeOwnerMarkers(parts, osd);
    } catch (IOException e) {
      if (parts.nodeId().isEmpty() || parts.lsm().owner().isPresent()) {
        throw e;
      }
      // Continue without markers, like release 0.1. On a full disk the node must run so that files
      // can be deleted.
      LOG.warn("data={} event=owner-not-written cause={}", root, e.toString());
    }
  }

  private void writeOwnerMarkers(DataDirectoryValidator parts, boolean osd) throws IOException {
    Optional<UUID> content = parts.lsm().owner().flatMap(StoreOwnerMarker::objectStoreId);
    if (content.isEmpty() && (osd || parts.objects().hasData())) {
      content =
          parts
              .objects()
              .owner()
              .flatMap(StoreOwnerMarker::objectStoreId)
              .or(() -> Optional.of(UUID.randomUUID()));
      DurableFileWriter.makeDirectory(objects());
      new StoreOwnerMarker(node, content).write(objects());
    }
    StoreOwnerMarker owner = new StoreOwnerMarker(node, content);
    if (parts.lsm().owner().filter(owner::equals).isEmpty()) {
      owner.write(lsm());
    }
    if (parts.nodeId().isEmpty()) {
      DurableFileWriter.write(root, NODE_ID_FILE, node + "\n");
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

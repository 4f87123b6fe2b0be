package io.troupe.node.runtime;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Gives a new OSD's data directory its index, UUID and key, so that the first start needs no token.
 * The result is that of an interrupted first start, and each step can be repeated.
 */
public final class OsdDirectoryInitializer {
  private static final Set<String> ENTRIES_OF_A_NEW_DISK = Set.of("lost+found", "lsm", "objects");

  private final Path root;
  private final Path lsm;
  private final Optional<Path> indexes;

  /**
   * Changes nothing yet.
   *
   * @param indexes the directory in which a new index gets a subdirectory
   */
  public OsdDirectoryInitializer(Path root, Optional<Path> indexes) {
    this.root = root;
    this.lsm = root.resolve("lsm");
    this.indexes = indexes;
  }

  /** Throws if the directory cannot be used. Changes nothing. */
  public void check() throws IOException {
    DurableFileWriter.requireNoBrokenLink(root);
    DurableFileWriter.requireNoBrokenLink(lsm);
    Path existing = Files.exists(root) ? root : root.resolveSibling(".").normalize();
    if (!Files.isDirectory(existing)) {
      throw new IOException(existing + " is not a directory");
    }
    if (DataDirectory.hasStarted(root)) {
      return;
    }
    if (Files.notExists(root.resolve(DataDirectory.LOCK_FILE))
        && !entries(root).stream()
            .allMatch(
                entry -> ENTRIES_OF_A_NEW_DISK.contains(String.valueOf(entry.getFileName())))) {
      throw new IOException(root + " is not empty: name a new subdirectory of it");
    }
    if (DataDirectory.hasStore(root) || Files.exists(root.resolve(NodeKeyEnrolment.AUTHORITY))) {
      throw new IOException(root + " contains another node's data: name an empty directory");
    }
    if (indexes.isPresent()
        && Files.exists(lsm)
        && !index().startsWith(indexes.get().toRealPath())) {
      throw new IOException(
          "%s already has its index in %s: omit --index, or empty the directory"
              .formatted(root, index()));
    }
  }

  public Path index() throws IOException {
    return lsm.toRealPath();
  }

  /**
   * Completes the directory, and returns the OSD's UUID.
   *
   * @param owner the user who will run the OSD
   */
  public NodeId initialize(NodeOptions options, UserPrincipal owner) throws IOException {
    if (DataDirectory.hasStarted(root) || (hasKey() && Files.getOwner(root).equals(owner))) {
      return StoreOwnerMarker.read(lsm)
          .orElseThrow(() -> new IOException(lsm + " contains no index: is a disk not mounted?"))
          .node();
    }
    DataDirectoryPermissions.createRoot(root);
    UserPrincipal self = Files.getOwner(Path.of("/proc/self"));
    if (!self.equals(owner)) {
      takeOwnership(self);
    }
    if (indexes.isPresent() && Files.notExists(lsm)) {
      // A unique name, because the index of a replaced disk may still be there.
      Path index = indexes.get().resolve("index-" + UUID.randomUUID());
      DurableFileWriter.makeDirectory(index);
      Files.createSymbolicLink(lsm, index);
      DurableFileWriter.syncDirectory(root);
    }
    try (DataDirectory data = DataDirectory.open(root, true, "")) {
      if (!hasKey()) {
        new NodeKeyEnrolment(options, root, data.node()).fetchBeforeFirstStart();
      }
      if (!self.equals(owner)) {
        // The root is last, because its owner shows that the directory is complete.
        for (Path directory : List.of(lsm, data.objects(), root)) {
          giveTo(owner, directory);
        }
      }
      return data.node();
    }
  }

  private boolean hasKey() {
    return Files.exists(root.resolve(NodeKeyEnrolment.KEY));
  }

  /** Locks a restarting unit out, and keeps root from following the service user's links. */
  private void takeOwnership(UserPrincipal self) throws IOException {
    Files.setOwner(root, self);
    for (Path entry : entries(root)) {
      if (Files.isSymbolicLink(entry)
          && !Files.getOwner(entry, LinkOption.NOFOLLOW_LINKS).equals(self)) {
        throw new IOException(entry + " is another user's symbolic link: remove it");
      }
    }
  }

  private static void giveTo(UserPrincipal owner, Path directory) throws IOException {
    for (Path entry : entries(directory)) {
      if (Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS)) {
        Files.getFileAttributeView(entry, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
            .setOwner(owner);
      }
    }
    if (Files.exists(directory)) {
      Files.setOwner(directory, owner);
      DurableFileWriter.syncDirectory(directory);
    }
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (Stream<Path> entries = Files.exists(directory) ? Files.list(directory) : Stream.empty()) {
      return entries.toList();
    }
  }
}

package io.troupe.node.runtime;

import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps other local users out of a data directory. Its stores hold file names and file data
 * unencrypted, so reading them would bypass keys, file permissions and the audit log.
 *
 * <p>Directories that the node creates, or finds empty, get mode 0700. The stores of release 0.2
 * and earlier were world-readable and get that mode at the next start. The mode of a data directory
 * that already has content is only reported: it may hold files that are not the node's.
 */
public final class DataDirectoryPermissions {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectoryPermissions.class);
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  static final FileAttribute<?> DIRECTORY = PosixFilePermissions.asFileAttribute(OWNER_ONLY);
  static final FileAttribute<?> FILE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private DataDirectoryPermissions() {}

  /** Whether users other than the owner can enter the directory. */
  public static boolean isAccessibleToOthers(Path directory) throws IOException {
    Set<PosixFilePermission> mode = Files.getPosixFilePermissions(directory);
    return mode.contains(GROUP_EXECUTE) || mode.contains(OTHERS_EXECUTE);
  }

  /** Creates the data directory if it is missing. Missing parents get the default mode. */
  static void createRoot(Path root) throws IOException {
    if (!Files.isDirectory(root)) {
      Files.createDirectories(root.resolveSibling(".").normalize());
      Files.createDirectories(root, DIRECTORY);
    } else if (isEmpty(root)) {
      restrict(root);
    }
  }

  /** Restricts the stores that exist, and warns if other users can enter the data directory. */
  static void secure(Path root, List<Path> stores) throws IOException {
    for (Path store : stores) {
      // A store that an administrator has opened to one group, for backups, keeps its mode.
      if (Files.isDirectory(store)
          && Files.getPosixFilePermissions(store).contains(OTHERS_EXECUTE)) {
        restrict(store);
      }
    }
    if (isAccessibleToOthers(root)) {
      LOG.warn(
          "data={} event=data-directory-not-private hint=\"other users can enter it; run chmod 700 {}\"",
          root,
          root);
    }
  }

  /** The mount point of a new disk counts as empty. */
  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.allMatch(entry -> entry.endsWith("lost+found"));
    }
  }

  /** The node can run without this: the directory may be writable but owned by another user. */
  private static void restrict(Path directory) {
    try {
      Files.setPosixFilePermissions(directory, OWNER_ONLY);
    } catch (IOException e) {
      LOG.warn("directory={} event=chmod-failed cause=\"{}\"", directory, e.toString());
    }
  }
}

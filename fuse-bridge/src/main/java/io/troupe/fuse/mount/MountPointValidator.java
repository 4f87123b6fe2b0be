package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.transport.FuseDeviceChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes sure that a directory can be mounted on. */
public final class MountPointValidator {
  /** The file system type in the mount table, unless it is a {@link BlockDeviceMount}. */
  public static final String TYPE = "fuse.troupe";

  private static final int ENOTCONN = 107;
  private static final int ECONNABORTED = 103;

  private static final Logger LOG = LoggerFactory.getLogger(MountPointValidator.class);

  private MountPointValidator() {}

  /** Whether a file system type in the mount table is that of a Troupe mount. */
  public static boolean isTroupe(String type) {
    return type.equals(TYPE) || type.equals(BlockDeviceMount.TYPE);
  }

  /**
   * Validates a mount point and returns its real path. It need not be empty: the mount hides its
   * contents. A stale Troupe mount is detached first.
   *
   * @throws MountException if it is missing or not a directory, or a live volume is mounted there
   * @throws IOException if this user cannot open the FUSE device
   */
  public static Path prepare(Path directory, Mounter mounter) throws IOException {
    Path path = withoutLinks(directory);
    Optional<ProcMountInfo.Entry> mounted = ProcMountInfo.read().at(path);
    while (mounted.isPresent() && isTroupe(mounted.get().type())) {
      int answer = MountSyscalls.probe(path.toString());
      if (answer != -ENOTCONN && answer != -ECONNABORTED) {
        throw new MountException(
            "cannot mount on "
                + path
                + ": "
                + mounted.get().source()
                + " is mounted there already; unmount it first (troupe umount "
                + path
                + ")");
      }
      LOG.warn(
          "detaching the stale mount of {} on {}: the process that served it is gone",
          mounted.get().source(),
          path);
      mounter.unmount(path, true);
      mounted = ProcMountInfo.read().at(path);
    }
    if (!Files.exists(path)) {
      throw missing(path);
    }
    if (!Files.isDirectory(path)) {
      throw new MountException("cannot mount on " + path + ": it is not a directory");
    }
    // fusermount3 also opens the device with this user's permissions.
    FuseDeviceChannel.open().close();
    return path;
  }

  /**
   * Resolves symbolic links; only those of the parent if a dead mount makes the path inaccessible.
   */
  private static Path withoutLinks(Path directory) throws IOException {
    Path absolute = directory.toAbsolutePath().normalize();
    try {
      return absolute.toRealPath();
    } catch (NoSuchFileException e) {
      throw missing(absolute);
    } catch (IOException e) {
      Path parent = absolute.getParent();
      Path name = absolute.getFileName();
      if (parent == null || name == null) {
        throw e;
      }
      return parent.toRealPath().resolve(name);
    }
  }

  private static MountException missing(Path path) {
    return new MountException(
        "cannot mount on " + path + ": the directory does not exist; make it first (mkdir)");
  }
}

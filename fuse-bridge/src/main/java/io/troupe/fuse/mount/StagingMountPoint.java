package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.protocol.RootInodeMapping;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A temporary mount point, from which the second root is bind-mounted. See {@link
 * RootInodeMapping}.
 */
public final class StagingMountPoint implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StagingMountPoint.class);
  private static final long MS_BIND = 4096;

  private final Path path;

  private StagingMountPoint(Path path) {
    this.path = path;
  }

  /** Returns empty if this process may not bind-mount, or has no suitable temporary directory. */
  public static Optional<StagingMountPoint> ifPossible(Mounter mounter, Path target) {
    if (!(mounter instanceof SyscallMounter)) {
      return Optional.empty();
    }
    try {
      StagingMountPoint stage =
          new StagingMountPoint(Files.createTempDirectory("troupe-mount-").toRealPath());
      if (!stage.path.startsWith(target) // the mount would hide it
          && bind(stage.path, stage.path) == 0
          && UnmountThread.unmount(stage.path, MountSyscalls.MNT_DETACH) == 0) {
        return Optional.of(stage);
      }
      stage.close();
    } catch (IOException e) {
      LOG.debug("cannot create a temporary mount point; mounting directly on the target", e);
    }
    return Optional.empty();
  }

  private static int bind(Path from, Path to) {
    return MountSyscalls.mount(from.toString(), to.toString(), "", MS_BIND, "");
  }

  public Path path() {
    return path;
  }

  /**
   * Bind-mounts the second root on the directory, and removes the staging mount. The mount must
   * already be serving requests.
   */
  public void moveTo(Path directory) throws IOException {
    int r = bind(path.resolve(RootInodeMapping.SECOND_NAME), directory);
    if (r < 0) {
      throw new MountException("cannot mount on " + directory + ": errno " + -r);
    }
    close();
  }

  /** Removes the staging mount, which ends the connection unless it has been moved. */
  @Override
  public void close() throws IOException {
    int unused = UnmountThread.unmount(path, MountSyscalls.MNT_DETACH);
    Files.deleteIfExists(path);
  }
}

package io.troupe.csi;

import io.grpc.Status;
import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.ops.MountProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** Makes and removes the bind mounts of pods. */
final class BindMounts {
  private static final long MS_REMOUNT = 32;
  private static final long MS_BIND = 4_096;
  private static final int UMOUNT_NOFOLLOW = 8;
  private static final int MAX_STACKED = 16;

  private BindMounts() {}

  /** Whether a running Troupe mount serves this path. The attribute exists nowhere else. */
  static boolean isServed(Path path) {
    try {
      MountProperties.of(path);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Binds a directory through a private stage. A mount propagates to the host with the flags that
   * it has at first, and the stage shows what the source was at that moment.
   */
  static void bind(Path source, Path target, long flags) throws IOException {
    Path stage = Files.createTempDirectory("troupe-csi-");
    try {
      mount(source, stage, MS_BIND);
      CsiCalls.require(
          isServed(stage), Status.UNAVAILABLE, "the mount of " + source + " has just ended");
      mount(source, stage, MS_BIND | MS_REMOUNT | flags);
      mount(stage, Files.createDirectories(target), MS_BIND);
    } finally {
      remove(stage);
    }
  }

  private static void mount(Path source, Path target, long flags) throws IOException {
    int result = MountSyscalls.mount(source.toString(), target.toString(), "none", flags, "");
    if (result < 0) {
      throw new IOException(
          "cannot bind %s to %s: errno %d; the driver needs a privileged container"
              .formatted(source, target, -result));
    }
  }

  /**
   * Detaches all mounts at a path, dead ones too, and removes the directory. It deletes no file.
   */
  static void remove(Path target) throws IOException {
    int detached = 0;
    while (detached < MAX_STACKED
        && MountSyscalls.unmount(target.toString(), MountSyscalls.MNT_DETACH | UMOUNT_NOFOLLOW)
            == 0) {
      detached++;
    }
    if (!Files.notExists(target, LinkOption.NOFOLLOW_LINKS)) {
      CsiCalls.require(
          Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS),
          Status.FAILED_PRECONDITION,
          target + " is not a directory");
      Files.delete(target);
    }
  }
}

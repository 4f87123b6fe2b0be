package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.transport.FuseDeviceChannel;
import java.io.IOException;
import java.nio.file.Path;

/** Mounts and unmounts FUSE file systems. */
public interface Mounter {
  /** Returns the implementation that the current user may use. */
  static Mounter ofThisUser() {
    return MountSyscalls.effectiveUser() == 0 ? new SyscallMounter() : new FusermountMounter();
  }

  /**
   * Mounts. The kernel then queues requests on the returned channel, starting with INIT.
   *
   * @throws MountException with a description of the cause
   */
  FuseDeviceChannel mount(Path directory, MountOptions options) throws IOException;

  /**
   * Unmounts.
   *
   * @param detach whether to unmount lazily, even if the mount is busy
   * @throws BusyException if it is in use
   * @throws IOException if it cannot be unmounted
   */
  void unmount(Path directory, boolean detach) throws IOException;

  /** Signals that a process has an open file or its working directory in the mount. */
  final class BusyException extends IOException {
    private static final long serialVersionUID = 1L;

    BusyException(Path directory) {
      super(directory + " is in use");
    }
  }
}

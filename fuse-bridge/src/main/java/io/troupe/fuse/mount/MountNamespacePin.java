package io.troupe.fuse.mount;

import io.troupe.fuse.libc.FileDescriptorSyscalls;
import java.util.OptionalInt;

/**
 * A descriptor of this process's mount namespace, which stays open until the process exits.
 *
 * <p>When the last process of a namespace exits, Linux unmounts the namespace's file systems before
 * it releases the process's files. With a {@link BlockDeviceMount}, the process would wait for ever
 * for a reply on its own connection, and block every sync(2) on the machine. The descriptor delays
 * the unmount until the files are released, so each process with the connection must hold one.
 */
public final class MountNamespacePin {
  private static final int FD = FileDescriptorSyscalls.openPath("/proc/self/ns/mnt");

  private MountNamespacePin() {}

  /** Opens the descriptor at the first call. Returns empty if /proc does not offer it. */
  public static OptionalInt descriptor() {
    return FD < 0 ? OptionalInt.empty() : OptionalInt.of(FD);
  }
}

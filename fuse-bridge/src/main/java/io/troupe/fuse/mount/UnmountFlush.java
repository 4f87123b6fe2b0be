package io.troupe.fuse.mount;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.libc.MountSyscalls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Both sides of the request to flush a mount before it is unmounted. The requester reads the
 * extended attribute {@value #ATTRIBUTE}, whose value is empty after a success, and otherwise the
 * cause of the failure. Unlike an fsync, this needs neither a permission on the root directory nor
 * its attributes, which only the cluster has.
 */
public final class UnmountFlush {
  public static final String ATTRIBUTE = "system.troupe.flush";

  private static final int MAX_VALUE_BYTES = 4096;

  /** The result of a request. */
  public sealed interface Outcome {
    record Flushed() implements Outcome {}

    record Failed(String cause) implements Outcome {}

    /** The mount's process is dead, is of an earlier release, or serves only another user. */
    record NotAsked(int errno) implements Outcome {}
  }

  private UnmountFlush() {}

  /** Returns the attribute's value. */
  public static byte[] answer(Result<Done> flushed) {
    if (!(flushed instanceof Result.Failed<Done>(Errno errno, String detail))) {
      return new byte[0];
    }
    byte[] cause = (errno + " " + detail).strip().getBytes(StandardCharsets.UTF_8);
    return Arrays.copyOf(cause, Math.min(cause.length, MAX_VALUE_BYTES));
  }

  /** Flushes the mount on a directory, and waits for as long as the mount does. */
  public static Outcome request(Path directory) {
    byte[] value = new byte[MAX_VALUE_BYTES];
    int length = MountSyscalls.getXattr(directory.toString(), ATTRIBUTE, value);
    if (length == -Errno.EIO.code()) {
      return new Outcome.Failed("the mount's process has crashed and cannot reach the cluster");
    }
    if (length < 0) {
      return new Outcome.NotAsked(-length);
    }
    return length == 0
        ? new Outcome.Flushed()
        : new Outcome.Failed(new String(value, 0, length, StandardCharsets.UTF_8));
  }
}

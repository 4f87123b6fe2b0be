package io.troupe.fuse.ops;

import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes an open of an unlinked file through a stale name from one through {@code
 * /proc/self/fd}. The kernel may cache a name after another mount has replaced or removed it. After
 * ESTALE it looks the name up again and opens the current file. If there is no name, the same
 * thread requests the same inode again.
 *
 * <p>Threads share slots. A collision makes an open by descriptor fail with ESTALE.
 */
final class StaleDentryOpenDetector {
  private static final int SLOTS = 1 << 10;

  private record Refused(int thread, long inode) {}

  private final AtomicReferenceArray<@Nullable Refused> slots = new AtomicReferenceArray<>(SLOTS);

  /** Whether the thread's last attempt on this inode was refused. If not, records a refusal. */
  boolean wasRefused(int thread, long inode) {
    int slot = thread & (SLOTS - 1);
    Refused now = new Refused(thread, inode);
    Refused last = slots.get(slot);
    slots.set(slot, now.equals(last) ? null : now);
    return now.equals(last);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the attributes last reported to the kernel for recently used inodes. A file that
 * another client has changed can then be opened with its new size, although the kernel's cached
 * size is valid for up to another second. (An OPEN reply carries no attributes.)
 *
 * <p>The cache is direct-mapped. An eviction costs one needless notification.
 */
final class KernelReportedAttributeCache {
  private static final int SLOTS = 1 << 14;

  private final AtomicReferenceArray<@Nullable Attributes> slots =
      new AtomicReferenceArray<>(SLOTS);

  private final AtomicLongArray checkedCapabilities = new AtomicLongArray(SLOTS);

  /**
   * Whether a write has to look for file capabilities. Like the kernel, the mount does so once
   * after each refresh of the attributes.
   */
  boolean beginCapabilityCheck(long inode) {
    return checkedCapabilities.getAndSet(slot(inode), inode) != inode;
  }

  void repeatCapabilityCheck(long inode) {
    checkedCapabilities.setRelease(slot(inode), 0);
  }

  void reported(Attributes a) {
    repeatCapabilityCheck(a.inode());
    slots.setRelease(slot(a.inode()), a);
  }

  /** Extends the recorded size after a write, as the kernel does with its own. */
  void written(long inode, long endOffset) {
    int slot = slot(inode);
    Attributes a;
    do {
      a = slots.getAcquire(slot);
      if (a == null || a.inode() != inode || a.sizeBytes() >= endOffset) {
        return;
      }
    } while (!slots.compareAndSet(slot, a, a.withSize(endOffset, a.truncateEpoch())));
  }

  /**
   * Records that a write has cleared setuid and setgid. Returns whether the kernel's cached mode is
   * now stale.
   *
   * @param setGidToo whether to clear setgid even without group execute permission
   */
  boolean clearPrivileges(long inode, boolean setGidToo) {
    int slot = slot(inode);
    while (true) {
      Attributes a = slots.getAcquire(slot);
      if (a == null || a.inode() != inode || !FuseRequestArguments.isPrivileged(a.mode())) {
        return false;
      }
      int without = FuseRequestArguments.withoutPrivileges(a.mode(), setGidToo);
      if (without == a.mode()) {
        return false;
      }
      if (slots.compareAndSet(slot, a, a.withMode(without))) {
        return true;
      }
    }
  }

  /** Returns the attributes last reported, or empty on a cache miss. */
  Optional<Attributes> last(long inode) {
    Attributes a = slots.getAcquire(slot(inode));
    return a != null && a.inode() == inode ? Optional.of(a) : Optional.empty();
  }

  /** Whether size, mtime and ctime are as last reported. False on a cache miss. */
  boolean matchesReported(Attributes a) {
    Attributes reported = slots.getAcquire(slot(a.inode()));
    return reported != null
        && reported.inode() == a.inode()
        && reported.sizeBytes() == a.sizeBytes()
        && reported.mtime().equals(a.mtime())
        && reported.ctime().equals(a.ctime());
  }

  private static int slot(long inode) {
    return (int) (CacheSlotHash.mix(inode) >>> 50);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, for the inodes seen last, which attributes the kernel was given. A file that another
 * client has changed since is then opened with its new size, and not with the one that the kernel
 * may use for a second more. (The reply to OPEN has no room for attributes.)
 *
 * <p>Inodes share slots: what is lost costs one needless notification.
 */
final class AttributeHistory {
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

  void given(Attributes a) {
    repeatCapabilityCheck(a.inode());
    slots.setRelease(slot(a.inode()), a);
  }

  /** The kernel itself counts on how far its writes reach. */
  void written(long inode, long endOffset) {
    int slot = slot(inode);
    Attributes a = slots.getAcquire(slot);
    if (a != null && a.inode() == inode && a.sizeBytes() < endOffset) {
      boolean unused = slots.compareAndSet(slot, a, a.withSize(endOffset, a.truncateEpoch()));
    }
  }

  /**
   * A write took privileges away; whether the kernel still counts on any.
   *
   * @param setGidToo whatever the group may
   */
  boolean withoutPrivileges(long inode, boolean setGidToo) {
    int slot = slot(inode);
    Attributes a = slots.getAcquire(slot);
    if (a == null || a.inode() != inode || !Arguments.isPrivileged(a.mode())) {
      return false;
    }
    int without = Arguments.withoutPrivileges(a.mode(), setGidToo);
    return without != a.mode() && slots.compareAndSet(slot, a, a.withMode(without));
  }

  /** What was given last; empty for what is not remembered. */
  Optional<Attributes> last(long inode) {
    Attributes a = slots.getAcquire(slot(inode));
    return a != null && a.inode() == inode ? Optional.of(a) : Optional.empty();
  }

  /** Whether size and times are those given last. False for what is not remembered. */
  boolean isWhatWasGiven(Attributes a) {
    Attributes given = slots.getAcquire(slot(a.inode()));
    return given != null
        && given.inode() == a.inode()
        && given.sizeBytes() == a.sizeBytes()
        && given.mtime().equals(a.mtime())
        && given.ctime().equals(a.ctime());
  }

  private static int slot(long inode) {
    return (int) (Slots.mix(inode) >>> 50);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which inodes have no ACL. The kernel requests the ACL of every inode that another user
 * owns, and again every second. Setting an ACL changes the ctime, which invalidates the entry.
 *
 * <p>The cache is direct-mapped. An eviction costs one MRC request.
 */
final class NegativeAclCache {
  /** The extended attribute with the access ACL. */
  static final Name ACL = Name.of("system.posix_acl_access");

  private static final int SLOTS = 1 << 14;

  /**
   * Minimum age of a cached ctime. By then all writes are reported, and a change gets a later ctime
   * despite small clock skew.
   */
  private static final int SETTLED_SECONDS = 2;

  private record Entry(long inode, FileTime ctime) {}

  private final AtomicReferenceArray<@Nullable Entry> slots = new AtomicReferenceArray<>(SLOTS);
  private final InstantSource clock;

  NegativeAclCache(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Records that an inode has no ACL.
   *
   * @param before its attributes from before the ACL request
   */
  void recordNoAcl(Optional<Attributes> before) {
    long settled = clock.instant().getEpochSecond() - SETTLED_SECONDS;
    before
        .filter(a -> a.ctime().seconds() < settled)
        .ifPresent(a -> slots.setRelease(slot(a.inode()), new Entry(a.inode(), a.ctime())));
  }

  boolean hasNoAcl(Optional<Attributes> now) {
    if (now.isEmpty()) {
      return false;
    }
    Attributes a = now.get();
    Entry p = slots.getAcquire(slot(a.inode()));
    return p != null && p.inode() == a.inode() && p.ctime().equals(a.ctime());
  }

  private static int slot(long inode) {
    return (int) (CacheSlotHash.mix(inode) >>> 50);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the files that this mount has just created, which have no file capabilities. The kernel
 * queries these before the first write to a new file, and before each chown. Capabilities set by
 * another client may stay unseen for the attribute timeout.
 *
 * <p>The cache is direct-mapped. An eviction costs one needless MRC request.
 */
final class NegativeCapabilityXattrCache {
  /** The extended attribute with a file's capabilities; see capabilities(7). */
  static final Name CAPABILITIES = Name.of("security.capability");

  private static final int SLOTS = 1 << 12;

  private record Entry(long inode, long until) {}

  private final AtomicReferenceArray<@Nullable Entry> slots = new AtomicReferenceArray<>(SLOTS);
  private final InstantSource clock;
  private final long validMillis;

  NegativeCapabilityXattrCache(InstantSource clock, KernelCacheTimeout attributes) {
    this.clock = clock;
    this.validMillis = attributes.seconds() * 1000 + attributes.nanos() / 1_000_000;
  }

  void created(long inode) {
    slots.set(slot(inode), new Entry(inode, clock.millis() + validMillis));
  }

  /** Forgets a file on which an extended attribute is being set. */
  void invalidate(long inode) {
    slots.set(slot(inode), null);
  }

  boolean hasNoCapabilities(long inode) {
    Entry entry = slots.get(slot(inode));
    return entry != null && entry.inode() == inode && clock.millis() < entry.until();
  }

  /** Needs no hash, because new inode numbers are consecutive. */
  private static int slot(long inode) {
    return (int) inode & (SLOTS - 1);
  }
}

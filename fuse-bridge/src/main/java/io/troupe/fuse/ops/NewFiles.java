package io.troupe.fuse.ops;

import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.Validity;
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
final class NewFiles {
  /** The extended attribute with a file's capabilities; see capabilities(7). */
  static final Name CAPABILITIES = Name.of("security.capability");

  private static final int SLOTS = 1 << 12;

  private record Made(long inode, long until) {}

  private final AtomicReferenceArray<@Nullable Made> slots = new AtomicReferenceArray<>(SLOTS);
  private final InstantSource clock;
  private final long validMillis;

  NewFiles(InstantSource clock, Validity attributes) {
    this.clock = clock;
    this.validMillis = attributes.seconds() * 1000 + attributes.nanos() / 1_000_000;
  }

  void made(long inode) {
    slots.set(slot(inode), new Made(inode, clock.millis() + validMillis));
  }

  /** Forgets a file on which an extended attribute is being set. */
  void changes(long inode) {
    slots.set(slot(inode), null);
  }

  boolean hasNoCapabilities(long inode) {
    Made made = slots.get(slot(inode));
    return made != null && made.inode() == inode && clock.millis() < made.until();
  }

  /** Needs no hash, because new inode numbers are consecutive. */
  private static int slot(long inode) {
    return (int) inode & (SLOTS - 1);
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Maps the names recently reported to the kernel to their inodes. A removal request does not
 * identify the inode, but the kernel has looked the name up within the entry timeout.
 *
 * <p>The cache is direct-mapped. See {@link RemovedInodeCache} for the cost of an eviction.
 */
final class KernelReportedDentryCache {
  private static final int SLOTS = 1 << 14;

  private record Entry(long directory, Name name, Attributes inode) {}

  private final AtomicReferenceArray<@Nullable Entry> slots = new AtomicReferenceArray<>(SLOTS);

  void reported(long directory, Name name, Attributes inode) {
    slots.setRelease(slot(directory, name), new Entry(directory, name, inode));
  }

  Optional<Attributes> last(long directory, Name name) {
    Entry g = slots.getAcquire(slot(directory, name));
    return g != null && g.directory() == directory && g.name().equals(name)
        ? Optional.of(g.inode())
        : Optional.empty();
  }

  private static int slot(long directory, Name name) {
    return (int) (CacheSlotHash.mix(directory * 31 + name.hashCode()) >>> 50);
  }
}

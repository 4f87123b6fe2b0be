package io.troupe.gateway.history;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a live file has only names that it had in the snapshot. Finding those names takes a
 * scan of all the snapshot's entries, so the announced files share one scan. Not thread-safe.
 */
final class HardLinkNames {
  private final InodeFileSystem fs;
  private final SnapshotReader reader;
  private final Map<Long, SnapshotPathResolver.Wanted> announced = new HashMap<>();
  private final Map<Long, List<EntryLocation>> resolved = new HashMap<>();

  HardLinkNames(InodeFileSystem fs, SnapshotReader reader) {
    this.fs = fs;
    this.reader = reader;
  }

  /** Notes a file that {@link #hasOnlyOldNames} may be asked about. */
  void announce(SnapshotInode wanted, Attributes live) {
    if (live.inode() == wanted.attributes().inode()
        && live.nlink() > 1
        && wanted.attributes().nlink() > 1
        && !AttributeRestorer.isUntouched(wanted, live)) {
      announced.put(live.inode(), SnapshotPathResolver.Wanted.of(wanted));
    }
  }

  boolean hasOnlyOldNames(SnapshotInode wanted, Attributes live) {
    long inode = live.inode();
    if (!resolved.containsKey(inode)) {
      announced.put(inode, SnapshotPathResolver.Wanted.of(wanted));
      resolved.putAll(new SnapshotPathResolver(reader).namesOf(List.copyOf(announced.values())));
      announced.clear();
    }
    long remaining =
        BlockingCalls.mapConcurrently(
                resolved.getOrDefault(inode, List.of()).stream(),
                name -> BlockingCalls.awaitIfExists(fs.lookup(name.directory(), name.name())))
            .filter(found -> found.filter(a -> a.inode() == inode).isPresent())
            .count();
    return remaining == live.nlink();
  }
}

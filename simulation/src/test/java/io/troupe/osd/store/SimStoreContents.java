package io.troupe.osd.store;

import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * What a simulated object store holds.
 *
 * @param blocks the stored and inline blocks of live objects and preserved versions
 * @param inodes the files that have such blocks
 * @param unreferencedBlocks allocated on the disk, but not in the index
 */
public record SimStoreContents(
    int versions,
    int markers,
    long blocks,
    Set<Long> inodes,
    long unreferencedBlocks,
    boolean hasStrayInlineBlocks) {
  static SimStoreContents of(SimIndexRecordStore records, long unreferencedBlocks) {
    int versions = 0;
    long blocks = 0;
    Set<Long> inodes = new TreeSet<>();
    for (ReferencedBlockIndex.Entry entry :
        new ReferencedBlockIndex(records).scan(new byte[0], Integer.MAX_VALUE)) {
      BlockMap map = BlockMap.decode(entry.value());
      versions += entry.value()[0] == PreservedVersion.FORMAT ? 1 : 0;
      long stored = IntStream.range(0, map.blocks()).filter(b -> !map.isHole(b)).count();
      blocks += stored;
      if (stored > 0) {
        inodes.add(ObjectIndexKeys.fileIn(entry.key()).whole().inode());
      }
    }
    int markers = Math.max(0, records.size(VersionIndex.SNAPSHOTS) - 1); // without the volume's set
    return new SimStoreContents(
        versions, markers, blocks, inodes, unreferencedBlocks, !records.hasNoStrayInlineBlocks());
  }
}

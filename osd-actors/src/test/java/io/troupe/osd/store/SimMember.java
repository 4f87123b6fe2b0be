package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.StoreException;
import io.troupe.osd.set.Copies;
import io.troupe.osd.set.CopyState;
import io.troupe.osd.set.HealingPace;
import io.troupe.osd.set.LocalCopy;
import io.troupe.osd.set.MemberReport;
import io.troupe.osd.set.SetMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The process of one member of a set: the real {@link SetMember} over an index that can lag. */
final class SimMember {
  /** So low that bursts end early, and the recent objects often overflow. */
  private static final SetMember.Limits LIMITS = new SetMember.Limits(0, 1, 4);

  final SimRecords index;
  final SetMember member;
  private final SimBlockDisk disk;
  private final Map<Integer, BlockFile> files = new HashMap<>();

  /** Whether it runs a release that does not heal itself. */
  boolean isOld;

  boolean observesChanges = true;

  SimMember(
      NodeId node,
      String membership,
      SimBlockDisk disk,
      SimRecords index,
      long incarnation,
      Copies others,
      LongSupplier clock) {
    this.disk = disk;
    this.index = index;
    try {
      this.member =
          new SetMember(
              new SetMember.Id(OsdId.ofSet(1), node, membership),
              new LocalCopy(disk, incarnation),
              index,
              others,
              LIMITS,
              HealingPace.unbounded(),
              clock);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  LocalCopy local() {
    return member.local();
  }

  BlockFile file(int segment) throws IOException {
    BlockFile file = files.get(segment);
    if (file == null) {
      file = local().openOrCreate(segment);
      files.put(segment, file);
    }
    return file;
  }

  void delete(int segment) throws IOException {
    files.remove(segment);
    local().delete(segment);
  }

  MemberReport report() throws IOException {
    return isOld
        ? MemberReport.ofOldRelease(CopyState.of(local(), local().incarnation()))
        : member.report();
  }

  void follow(SimRecords master, int commits) {
    index.follow(master, commits, observesChanges ? member::applying : batch -> {});
  }

  /** The master's index is never behind. */
  void lead(SimRecords records) {
    isOld = false;
    follow(records, Integer.MAX_VALUE);
    records.onCommit(() -> follow(records, Integer.MAX_VALUE));
  }

  void heal(int bursts) {
    try {
      for (int i = 0; i < bursts && !isOld && member.heal().isPresent(); i++) {}
    } catch (IOException | StoreException e) {
      // The next step tries again.
    }
  }

  void reclaim(int steps) {
    try {
      for (int i = 0; i < steps && !isOld && member.reclaim(); i++) {}
    } catch (IOException | StoreException e) {
      // The next step tries again.
    }
  }

  /** Whether a power failure would leave it all blocks that these records refer to. */
  boolean holdsAll(SimRecords records) throws IOException {
    SimBlockDisk durable = disk.backup();
    for (BlockIndex.Entry object : new BlockIndex(records).scan(new byte[0], Integer.MAX_VALUE)) {
      BlockMap map = BlockMap.decode(object.value());
      for (int b = 0; b < map.blocks(); b++) {
        if (map.isStored(b)
            && !map.isLost(b)
            && map.verify(b, read(durable, map.location(b))) == BlockMap.Match.NO) {
          return false;
        }
      }
    }
    return true;
  }

  private static MemorySegment read(SimBlockDisk from, long location) throws IOException {
    byte[] block = new byte[BlockMap.BLOCK_BYTES];
    int segment = BlockMap.segmentOf(location);
    if (from.has(segment)) {
      from.open(segment)
          .read((long) BlockMap.blockOf(location) * block.length, ByteBuffer.wrap(block));
    }
    return MemorySegment.ofArray(block);
  }
}

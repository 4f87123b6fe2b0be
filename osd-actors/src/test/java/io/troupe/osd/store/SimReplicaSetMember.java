package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.StoreException;
import io.troupe.osd.replicaset.LocalReplicaDisk;
import io.troupe.osd.replicaset.LocalReplicaMaintainer;
import io.troupe.osd.replicaset.PeerSegmentClient;
import io.troupe.osd.replicaset.RecoveryThrottle;
import io.troupe.osd.replicaset.ReplicaStatusReport;
import io.troupe.osd.replicaset.ReplicaWatermark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The process of one member of a set: the real {@link LocalReplicaMaintainer} over an index that
 * can lag.
 */
final class SimReplicaSetMember {
  /** So low that bursts end early, and the recent objects often overflow. */
  private static final LocalReplicaMaintainer.Limits LIMITS =
      new LocalReplicaMaintainer.Limits(0, 1, 4);

  final SimIndexRecordStore index;
  final LocalReplicaMaintainer member;
  private final SimSegmentDisk disk;
  private final Map<Integer, SegmentFileHandle> files = new HashMap<>();

  /** Whether it runs a release that does not heal itself. */
  boolean runsOldRelease;

  boolean observesChanges = true;

  SimReplicaSetMember(
      NodeId node,
      String membership,
      SimSegmentDisk disk,
      SimIndexRecordStore index,
      long incarnation,
      PeerSegmentClient others,
      LongSupplier clock) {
    this(
        new LocalReplicaMaintainer.Id(OsdId.ofSet(1), node, membership),
        disk,
        index,
        incarnation,
        others,
        clock);
  }

  SimReplicaSetMember(
      LocalReplicaMaintainer.Id id,
      SimSegmentDisk disk,
      SimIndexRecordStore index,
      long incarnation,
      PeerSegmentClient others,
      LongSupplier clock) {
    this.disk = disk;
    this.index = index;
    try {
      this.member =
          new LocalReplicaMaintainer(
              id,
              new LocalReplicaDisk(disk, incarnation),
              index,
              others,
              LIMITS,
              RecoveryThrottle.unbounded(),
              clock);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  LocalReplicaDisk local() {
    return member.local();
  }

  SegmentFileHandle file(int segment) throws IOException {
    SegmentFileHandle file = files.get(segment);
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

  ReplicaStatusReport report() throws IOException {
    return runsOldRelease
        ? ReplicaStatusReport.ofOldRelease(ReplicaWatermark.of(local(), local().incarnation()))
        : member.report();
  }

  void follow(SimIndexRecordStore master, int commits) {
    index.follow(master, commits, observesChanges ? member::applying : batch -> {});
  }

  /** The master's index is never behind. */
  void lead(SimIndexRecordStore records) {
    runsOldRelease = false;
    follow(records, Integer.MAX_VALUE);
    records.onCommit(() -> follow(records, Integer.MAX_VALUE));
  }

  void heal(int bursts) {
    try {
      for (int i = 0; i < bursts && !runsOldRelease && member.heal().isPresent(); i++) {}
    } catch (IOException | StoreException e) {
      // The next step tries again.
    }
  }

  void reclaim(int steps) {
    try {
      for (int i = 0; i < steps && !runsOldRelease && member.reclaim(); i++) {}
    } catch (IOException | StoreException e) {
      // The next step tries again.
    }
  }

  /** Reads all of its copy once, and expects to repair all damage. */
  void scrub() throws IOException {
    disk.removeNote(ScrubProgress.NAME);
    ReplicaScrubTask scrub = new ReplicaScrubTask(member.stored(), Duration.ofDays(1), 0);
    long millis = 0;
    while (disk.readNote(ScrubProgress.NAME)
        .flatMap(ScrubProgress::decode)
        .filter(n -> n.next().isEmpty())
        .isEmpty()) {
      millis += 1 + scrub.step(millis, false, bytes -> {}).toMillis();
      assertThat(millis).isLessThan(Duration.ofDays(1).toMillis());
    }
    assertThat(scrub.damaged()).isZero();
  }

  /** Whether a power failure would leave it all blocks that these records refer to. */
  boolean holdsAll(SimIndexRecordStore records) throws IOException {
    SimSegmentDisk durable = disk.backup();
    for (ReferencedBlockIndex.Entry object :
        new ReferencedBlockIndex(records).scan(new byte[0], Integer.MAX_VALUE)) {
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

  private static MemorySegment read(SimSegmentDisk from, long location) throws IOException {
    byte[] block = new byte[BlockMap.BLOCK_BYTES];
    int segment = BlockMap.segmentOf(location);
    if (from.has(segment)) {
      from.open(segment)
          .read((long) BlockMap.blockOf(location) * block.length, ByteBuffer.wrap(block));
    }
    return MemorySegment.ofArray(block);
  }
}

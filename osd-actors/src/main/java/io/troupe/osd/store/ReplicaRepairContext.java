package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaScrubResult;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * The disk, index and peers that recovery and scrubbing use for one node's replica of an object
 * store. Thread-safe.
 */
public final class ReplicaRepairContext {
  /** The replica's role in its set. The defaults describe an unreplicated store. */
  public interface ReplicaRole {
    /** Returns an estimate of the stored bytes, which paces the scrub. */
    long storedBytes();

    /** The other copies, the best source first. */
    default List<RecoverySourcePeer> peers() {
      return List.of();
    }

    /** A block that is missing below this location is damage, not lag. */
    default long completeTo() {
      return Long.MAX_VALUE;
    }

    /** A follower's index may lag, so a block that it finds nowhere may just have been freed. */
    default boolean hasCurrentIndex() {
      return true;
    }
  }

  private final OsdId osd;
  private final SegmentDisk disk;
  private final OsdDiskReserveGuard space;
  private final ReplicaRole role;
  private final DiskFaultReporter faults;
  private final ReferencedBlockIndex index;
  private final ObjectIndex objects;
  private final int objectsPerStep;
  private final LongAdder repaired = new LongAdder();

  /**
   * Creates the view of a set member.
   *
   * @param objectsPerStep see {@link ObjectStore.Sizes}
   */
  public ReplicaRepairContext(
      OsdId osd,
      ObjectIndexRecordStore indexRecordStore,
      SegmentDisk disk,
      OsdDiskReserveGuard space,
      int objectsPerStep,
      ReplicaRole role) {
    this(
        osd,
        indexRecordStore,
        disk,
        space,
        objectsPerStep,
        role,
        new DiskFaultReporter(disk.name(), () -> Instant.now().getEpochSecond()));
  }

  ReplicaRepairContext(
      OsdId osd,
      ObjectIndexRecordStore indexRecordStore,
      SegmentDisk disk,
      OsdDiskReserveGuard space,
      int objectsPerStep,
      ReplicaRole role,
      DiskFaultReporter faults) {
    this.osd = osd;
    this.disk = disk;
    this.space = space;
    this.role = role;
    this.faults = faults;
    this.objectsPerStep = objectsPerStep;
    this.index = new ReferencedBlockIndex(indexRecordStore);
    this.objects = new ObjectIndex(indexRecordStore, ObjectIndexLossHistory.NONE, faults);
  }

  /**
   * Verifies and repairs a range of a file's objects, and their preserved versions. The copy must
   * have been complete.
   */
  public ReplicaScrubResult check(FileId file, long from, long below) throws IOException {
    ObjectScrubber reader = new ObjectScrubber(this, () -> true);
    ObjectScrubber.BatchResult all =
        reader
            .readObjects(ObjectIndexKeys.object(file, from), below, Long.MAX_VALUE)
            .plus(
                reader.readObjects(
                    ObjectIndexKeys.firstVersion(file, from), below, Long.MAX_VALUE));
    return new ReplicaScrubResult(
        all.repaired(), (long) all.undecided().size() + all.damaged().size());
  }

  public ReferencedBlockIndex index() {
    return index;
  }

  public int objectsPerStep() {
    return objectsPerStep;
  }

  boolean verifyInline(byte[] key) {
    return objects.verifyInline(key);
  }

  OsdId osd() {
    return osd;
  }

  SegmentDisk disk() {
    return disk;
  }

  OsdDiskReserveGuard space() {
    return space;
  }

  public ReplicaRole role() {
    return role;
  }

  DiskFaultReporter faults() {
    return faults;
  }

  LongAdder repaired() {
    return repaired;
  }
}

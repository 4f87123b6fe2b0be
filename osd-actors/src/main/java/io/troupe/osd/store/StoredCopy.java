package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.CheckedCopy;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/**
 * The disk, index and peers that recovery and scrubbing use for one node's replica of an object
 * store. Thread-safe.
 */
public final class StoredCopy {
  /** The replica's role in its set. The defaults describe an unreplicated store. */
  public interface Role {
    /** Returns an estimate of the stored bytes, which paces the scrub. */
    long storedBytes();

    /** The other copies, the best source first. */
    default List<Peer> peers() {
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
  private final BlockDisk disk;
  private final Space space;
  private final Role role;
  private final DiskFaults faults;
  private final BlockIndex index;
  private final ObjectIndex objects;
  private final int objectsAtOnce;
  private final LongAdder repaired = new LongAdder();

  /**
   * Creates the view of a set member.
   *
   * @param objectsAtOnce see {@link ObjectStore.Sizes}
   */
  public StoredCopy(
      OsdId osd, Records records, BlockDisk disk, Space space, int objectsAtOnce, Role role) {
    this(
        osd,
        records,
        disk,
        space,
        objectsAtOnce,
        role,
        new DiskFaults(disk.name(), () -> Instant.now().getEpochSecond()));
  }

  StoredCopy(
      OsdId osd,
      Records records,
      BlockDisk disk,
      Space space,
      int objectsAtOnce,
      Role role,
      DiskFaults faults) {
    this.osd = osd;
    this.disk = disk;
    this.space = space;
    this.role = role;
    this.faults = faults;
    this.objectsAtOnce = objectsAtOnce;
    this.index = new BlockIndex(records);
    this.objects = new ObjectIndex(records, Losses.NONE, faults);
  }

  /** Verifies and repairs a range of a file's objects. The copy must have been complete. */
  public CheckedCopy check(FileId file, long from, long below) throws IOException {
    ScrubReader reader = new ScrubReader(this, () -> true);
    long repaired = 0;
    long unchecked = 0;
    for (Optional<byte[]> next = Optional.of(ObjectKeys.object(file, from)); next.isPresent(); ) {
      ScrubReader.Found found =
          reader.read(
              next.get(),
              FileCheck.CHECKED_AT_ONCE,
              Long.MAX_VALUE,
              Long.MAX_VALUE,
              key -> ObjectKeys.fileIn(key).equals(file) && ObjectKeys.objectIn(key) < below);
      repaired += found.repaired();
      unchecked += found.unknown().size() + found.damaged().size();
      next = found.next();
    }
    return new CheckedCopy(repaired, unchecked);
  }

  public BlockIndex index() {
    return index;
  }

  public int objectsAtOnce() {
    return objectsAtOnce;
  }

  boolean hasInlineOf(byte[] key) {
    return objects.hasInlineOf(key);
  }

  OsdId osd() {
    return osd;
  }

  BlockDisk disk() {
    return disk;
  }

  Space space() {
    return space;
  }

  public Role role() {
    return role;
  }

  DiskFaults faults() {
    return faults;
  }

  LongAdder repaired() {
    return repaired;
  }
}

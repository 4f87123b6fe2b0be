package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads the objects of one replica from its disk, repairs them from peers, and finds those that all
 * replicas have lost.
 */
final class ObjectScrubber {
  /** Even a nearly empty object costs about as much as reading a block. */
  private static final int MIN_CHARGED_BYTES = BlockMap.BLOCK_BYTES;

  private final ReplicaRepairContext copy;
  private final BooleanSupplier shouldContinue;
  private final Function<ReferencedBlockIndex.Entry, SegmentDisk.CodedCheck> coded;

  /**
   * Creates a reader.
   *
   * @param shouldContinue checked before each object; results are valid only while it is true
   */
  ObjectScrubber(ReplicaRepairContext copy, BooleanSupplier shouldContinue) {
    this(copy, shouldContinue, object -> SegmentDisk.CodedCheck.INTACT);
  }

  /** Creates a reader that also verifies coded blocks, as only a set's master can. */
  ObjectScrubber(
      ReplicaRepairContext copy,
      BooleanSupplier shouldContinue,
      Function<ReferencedBlockIndex.Entry, SegmentDisk.CodedCheck> coded) {
    this.copy = copy;
    this.coded = coded;
    this.shouldContinue = shouldContinue;
  }

  /**
   * An unreadable object.
   *
   * @param location the location of its first bad block
   */
  record DamagedObject(byte[] key, String location, String cause) {}

  /**
   * The result for a batch of objects.
   *
   * @param next the key to continue at; empty at the end
   * @param bytes the size of the objects
   * @param degraded coded objects with a shard that could not be verified
   * @param undecided keys of objects that are bad here while a possibly good replica is unreachable
   */
  record BatchResult(
      Optional<byte[]> next,
      int objects,
      long bytes,
      int repaired,
      int degraded,
      List<DamagedObject> damaged,
      List<byte[]> undecided) {
    BatchResult plus(BatchResult later) {
      return new BatchResult(
          later.next,
          objects + later.objects,
          bytes + later.bytes,
          repaired + later.repaired,
          degraded + later.degraded,
          Stream.concat(damaged.stream(), later.damaged.stream()).toList(),
          Stream.concat(undecided.stream(), later.undecided.stream()).toList());
    }
  }

  /**
   * Reads either the live objects or the versions of one file, from a key on and below an object
   * number.
   */
  BatchResult readObjects(byte[] from, long belowObject, long completeTo) throws IOException {
    Predicate<byte[]> isInScope = ObjectIndexKeys.sameKindBelow(from, belowObject);
    BatchResult all = new BatchResult(Optional.of(from), 0, 0, 0, 0, List.of(), List.of());
    while (all.next().isPresent() && shouldContinue.getAsBoolean()) {
      all =
          all.plus(
              read(
                  all.next().get(),
                  FileScrubber.BYTES_PER_STEP,
                  Long.MAX_VALUE,
                  completeTo,
                  isInScope));
    }
    return all;
  }

  /** Reads some objects from a key on, and leaves the newest blocks to healing. */
  BatchResult read(byte[] from, long maxBytes, Predicate<byte[]> isInScope) throws IOException {
    long completeTo = copy.role().completeTo();
    return read(from, maxBytes, completeTo, completeTo, isInScope);
  }

  /**
   * Reads a batch of objects from a key on.
   *
   * @param below blocks from this location on are skipped
   * @param completeTo see {@link ReplicaBlockRepairer}
   * @param isInScope the scan ends at the first key that it rejects
   */
  BatchResult read(
      byte[] from, long maxBytes, long below, long completeTo, Predicate<byte[]> isInScope)
      throws IOException {
    Optional<byte[]> next = Optional.of(from);
    long bytes = 0;
    try (Cursor objects = copy.index().cursor(from);
        ReplicaBlockRepairer repair = new ReplicaBlockRepairer(copy, completeTo)) {
      for (int i = 0;
          i < copy.objectsPerStep() && bytes < maxBytes && shouldContinue.getAsBoolean();
          i++) {
        if (!objects.next() || !isInScope.test(objects.key())) {
          next = Optional.empty();
          break;
        }
        ReferencedBlockIndex.Entry object =
            new ReferencedBlockIndex.Entry(objects.key(), objects.value());
        bytes += bytesOf(object.value());
        repair.add(object, 0, below, (first, end) -> false);
        next = Optional.of(object.successor());
      }
      return summary(next, bytes, repair.finish(false));
    }
  }

  private BatchResult summary(
      Optional<byte[]> next, long bytes, List<ReplicaBlockRepairer.Outcome> outcomes) {
    List<DamagedObject> damaged = new ArrayList<>();
    List<byte[]> undecided = new ArrayList<>();
    int repaired = 0;
    int degraded = 0;
    for (ReplicaBlockRepairer.Outcome outcome : outcomes) {
      byte[] key = outcome.object().key();
      if (outcome.wasRepaired() && outcome.missing() == 0) {
        repaired++;
        copy.faults().reportRepair(name(key), outcome.diskPosition(), outcome.cause());
      }
      SegmentDisk.CodedCheck shards = coded.apply(outcome.object());
      repaired += shards == SegmentDisk.CodedCheck.REPAIRED ? 1 : 0;
      degraded += shards == SegmentDisk.CodedCheck.DEGRADED ? 1 : 0;
      if (outcome.mustWait() || shards == SegmentDisk.CodedCheck.UNDECIDED) {
        undecided.add(key);
      } else if (shards == SegmentDisk.CodedCheck.DAMAGED) {
        damaged.add(new DamagedObject(key, "", "has too few intact shards"));
      } else {
        damage(outcome).ifPresent(damaged::add);
      }
    }
    copy.repaired().add(repaired);
    return new BatchResult(next, outcomes.size(), bytes, repaired, degraded, damaged, undecided);
  }

  private Optional<DamagedObject> damage(ReplicaBlockRepairer.Outcome outcome) {
    byte[] key = outcome.object().key();
    int missing = outcome.missing();
    if (missing > 0) {
      String more = missing > 1 ? ", as do " + (missing - 1) + " other blocks" : "";
      return Optional.of(new DamagedObject(key, outcome.diskPosition(), outcome.cause() + more));
    }
    if (BlockMap.decode(outcome.object().value()).hasLostBlocks()) {
      return Optional.of(new DamagedObject(key, "", "has blocks marked as lost"));
    }
    return copy.verifyInline(key)
        ? Optional.empty()
        : Optional.of(new DamagedObject(key, "inline-block", "is missing or corrupt"));
  }

  /** Logs a damaged object, unless this replica's index may lag. */
  void report(DamagedObject d) {
    if (copy.role().hasCurrentIndex()) {
      copy.faults()
          .reportDamage(ObjectIndexKeys.fileIn(d.key()), name(d.key()), d.location(), d.cause());
    }
  }

  private String name(byte[] key) {
    return "file="
        + ObjectIndexKeys.fileIn(key)
        + " object="
        + ObjectIndexKeys.objectIn(key)
        + (ObjectIndexKeys.isVersion(key)
            ? " snapshot=" + ObjectIndexKeys.versionIn(key).snapshot()
            : "")
        + " osd="
        + copy.osd();
  }

  private static long bytesOf(byte[] record) {
    return Math.max(
        MIN_CHARGED_BYTES, (long) BlockMap.decode(record).allocatedBlocks() * BlockMap.BLOCK_BYTES);
  }

  /** Whether a damaged object still exists and has no known good replica. */
  boolean isDamaged(byte[] key) throws IOException {
    BatchResult batchResult = read(key, 1, other -> Arrays.equals(key, other));
    if (copy.disk().isReplicated()) { // it may have been found while this node was a follower
      batchResult.damaged().forEach(this::report);
    }
    return !batchResult.damaged().isEmpty() || !batchResult.undecided().isEmpty();
  }
}

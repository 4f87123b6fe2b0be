package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Reads the objects of one replica from its disk, repairs them from peers, and finds those that all
 * replicas have lost.
 */
final class ScrubReader {
  /** Even a nearly empty object costs about as much as reading a block. */
  private static final int LEAST_BYTES = BlockMap.BLOCK_BYTES;

  private final StoredCopy copy;
  private final BooleanSupplier goesOn;

  /**
   * Creates a reader.
   *
   * @param goesOn checked before each object; results are valid only while it is true
   */
  ScrubReader(StoredCopy copy, BooleanSupplier goesOn) {
    this.copy = copy;
    this.goesOn = goesOn;
  }

  /**
   * An unreadable object.
   *
   * @param place the location of its first bad block
   */
  record Damaged(byte[] key, String place, String how) {}

  /**
   * The result for a batch of objects.
   *
   * @param next the key to continue at; empty at the end
   * @param bytes the size of the objects
   * @param unknown keys of objects that are bad here while a possibly good replica is unreachable
   */
  record Found(
      Optional<byte[]> next,
      int objects,
      long bytes,
      int repaired,
      List<Damaged> damaged,
      List<byte[]> unknown) {}

  /** Reads some objects from a key on, and leaves the newest blocks to healing. */
  Found read(byte[] from, long mostBytes, Predicate<byte[]> counts) throws IOException {
    long completeTo = copy.role().completeTo();
    return read(from, mostBytes, completeTo, completeTo, counts);
  }

  /**
   * Reads a batch of objects from a key on.
   *
   * @param below blocks from this location on are skipped
   * @param completeTo see {@link BlockRepair}
   * @param counts the scan ends at the first key that it rejects
   */
  Found read(byte[] from, long mostBytes, long below, long completeTo, Predicate<byte[]> counts)
      throws IOException {
    Optional<byte[]> next = Optional.of(from);
    long bytes = 0;
    try (Cursor objects = copy.index().cursor(from);
        BlockRepair repair = new BlockRepair(copy, completeTo)) {
      for (int i = 0; i < copy.objectsAtOnce() && bytes < mostBytes && goesOn.getAsBoolean(); i++) {
        if (!objects.next() || !counts.test(objects.key())) {
          next = Optional.empty();
          break;
        }
        BlockIndex.Entry object = new BlockIndex.Entry(objects.key(), objects.value());
        bytes += bytesOf(object.value());
        repair.add(object, 0, below, (first, end) -> false);
        next = Optional.of(object.successor());
      }
      return summary(next, bytes, repair.finish(false));
    }
  }

  private Found summary(Optional<byte[]> next, long bytes, List<BlockRepair.Outcome> outcomes) {
    List<Damaged> damaged = new ArrayList<>();
    List<byte[]> unknown = new ArrayList<>();
    int repaired = 0;
    for (BlockRepair.Outcome outcome : outcomes) {
      byte[] key = outcome.object().key();
      if (outcome.wasMended() && outcome.missing() == 0) {
        repaired++;
        copy.faults().tellOfMending(name(key), outcome.place(), outcome.cause());
      }
      if (outcome.mustWait()) {
        unknown.add(key);
      } else {
        damage(outcome).ifPresent(damaged::add);
      }
    }
    copy.repaired().add(repaired);
    return new Found(next, outcomes.size(), bytes, repaired, damaged, unknown);
  }

  private Optional<Damaged> damage(BlockRepair.Outcome outcome) {
    byte[] key = outcome.object().key();
    int missing = outcome.missing();
    if (missing > 0) {
      String more = missing > 1 ? ", as do " + (missing - 1) + " other blocks" : "";
      return Optional.of(new Damaged(key, outcome.place(), outcome.cause() + more));
    }
    if (BlockMap.decode(outcome.object().value()).hasLost()) {
      return Optional.of(new Damaged(key, "", "has blocks marked as lost"));
    }
    return copy.hasInlineOf(key)
        ? Optional.empty()
        : Optional.of(new Damaged(key, "inline-block", "is missing or corrupt"));
  }

  /** Logs a damaged object, unless this replica's index may lag. */
  void tell(Damaged d) {
    if (copy.role().hasCurrentIndex()) {
      copy.faults().tellOfDamage(ObjectKeys.fileIn(d.key()), name(d.key()), d.place(), d.how());
    }
  }

  private String name(byte[] key) {
    return "file="
        + ObjectKeys.fileIn(key)
        + " object="
        + ObjectKeys.objectIn(key)
        + " osd="
        + copy.osd();
  }

  private static long bytesOf(byte[] record) {
    return Math.max(
        LEAST_BYTES, (long) BlockMap.decode(record).allocatedBlocks() * BlockMap.BLOCK_BYTES);
  }

  /** Whether a damaged object still exists and has no known good replica. */
  boolean isDamaged(byte[] key) throws IOException {
    Found found = read(key, 1, other -> Arrays.equals(key, other));
    if (copy.disk().hasCopies()) { // it may have been found while this node was a follower
      found.damaged().forEach(this::tell);
    }
    return !found.damaged().isEmpty() || !found.unknown().isEmpty();
  }
}

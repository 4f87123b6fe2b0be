package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import java.util.List;
import java.util.Optional;

/**
 * All known losses of the index. In a file that predates a loss, an object without a record may be
 * lost rather than a hole. If records may be stale, their holes and inline data are not trusted
 * either. Their segment blocks are, because replaced blocks are freed and then fail verification.
 * Data written since a loss is unaffected.
 */
record ObjectIndexLossHistory(List<RecordedLoss> all) {
  static final ObjectIndexLossHistory NONE = new ObjectIndexLossHistory(List.of());

  /**
   * A recorded loss.
   *
   * @param sequence the sequence number of the commit that recorded it
   */
  record RecordedLoss(ObjectIndexLossRecord loss, long sequence) {}

  ObjectIndexLossHistory {
    all = List.copyOf(all);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** Whether all losses were recorded before the given commit. */
  boolean allPrecede(long sequence) {
    return all.stream().allMatch(n -> n.sequence() < sequence);
  }

  /** Returns the number below which all segments must be kept whole. */
  int firstReclaimableSegment() {
    return all.stream().mapToInt(n -> n.loss().segments()).max().orElse(0);
  }

  /** Records that, after a truncate, no object from the given one on can be missing. */
  OsdFileLifecycleRecord truncated(OsdFileLifecycleRecord record, long from) {
    return isEmpty()
        ? record
        : record.intactFrom(Math.min(from, record.intactFrom().orElse(Long.MAX_VALUE)));
  }

  /** Whether the index may have missed a truncate of the file. */
  boolean mayMissTruncatesOf(FileId file) {
    return all.stream()
        .map(RecordedLoss::loss)
        .anyMatch(l -> l.kind().mayMissTruncates() && l.affects(file));
  }

  /**
   * Returns an error if holes of the file may really be lost objects.
   *
   * @param from the first object of interest
   */
  Optional<ObjectStoreException> possibleLossFrom(
      FileId file, OsdFileLifecycleRecord record, long from) {
    if (record.intactFrom().isPresent() && from >= record.intactFrom().getAsLong()) {
      return Optional.empty();
    }
    return all.stream()
        .map(RecordedLoss::loss)
        .filter(l -> l.kind().mayMissObjects() && l.affects(file))
        .findFirst()
        .map(
            l ->
                new ObjectStoreException(
                    Errno.EIO, "objects of file " + file + " may be lost (" + l.cause() + ")"));
  }

  /**
   * Returns an error if part of an object may be lost.
   *
   * @param record the file's record
   * @param sequence the commit that wrote the object's record, or 0 if there is none
   */
  Optional<ObjectStoreException> possibleLossOf(
      FileId file, OsdFileLifecycleRecord record, long object, long sequence) {
    if (record.intactFrom().isPresent() && object >= record.intactFrom().getAsLong()) {
      return Optional.empty();
    }
    for (RecordedLoss n : all) {
      boolean mayBeStale =
          (sequence == 0 && n.loss().kind().mayMissObjects())
              || n.loss().kind().mayBeStale()
              || (record.missesTruncates() && n.loss().kind().mayMissTruncates());
      if (mayBeStale && n.sequence() > sequence && n.loss().affects(file, object)) {
        return Optional.of(
            new ObjectStoreException(
                Errno.EIO,
                "object "
                    + object
                    + " of file "
                    + file
                    + " may be lost ("
                    + n.loss().cause()
                    + "); remove the file, or truncate it to zero and rewrite it"));
      }
    }
    return Optional.empty();
  }
}

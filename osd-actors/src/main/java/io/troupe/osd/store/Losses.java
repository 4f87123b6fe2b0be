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
record Losses(List<Noted> all) {
  static final Losses NONE = new Losses(List.of());

  /**
   * A recorded loss.
   *
   * @param sequence the sequence number of the commit that recorded it
   */
  record Noted(Loss loss, long sequence) {}

  Losses {
    all = List.copyOf(all);
  }

  boolean areNone() {
    return all.isEmpty();
  }

  /** Whether all losses were recorded before the given commit. */
  boolean areBefore(long sequence) {
    return all.stream().allMatch(n -> n.sequence() < sequence);
  }

  /** Returns the number below which all segments must be kept whole. */
  int segments() {
    return all.stream().mapToInt(n -> n.loss().segments()).max().orElse(0);
  }

  /** Records that, after a truncate, no object from the given one on can be missing. */
  FileRecord truncated(FileRecord record, long from) {
    return areNone()
        ? record
        : record.wholeFrom(Math.min(from, record.wholeFrom().orElse(Long.MAX_VALUE)));
  }

  /** Whether the index may have missed a truncate of the file. */
  boolean mayMissTruncatesOf(FileId file) {
    return all.stream()
        .map(Noted::loss)
        .anyMatch(l -> l.kind().mayMissTruncates() && l.concerns(file));
  }

  /**
   * Returns an error if holes of the file may really be lost objects.
   *
   * @param from the first object of interest
   */
  Optional<StoreFailure> doubtHoles(FileId file, FileRecord record, long from) {
    if (record.wholeFrom().isPresent() && from >= record.wholeFrom().getAsLong()) {
      return Optional.empty();
    }
    return all.stream()
        .map(Noted::loss)
        .filter(l -> l.kind().mayMissObjects() && l.concerns(file))
        .findFirst()
        .map(
            l ->
                new StoreFailure(
                    Errno.EIO, "objects of file " + file + " may be lost (" + l.cause() + ")"));
  }

  /**
   * Returns an error if part of an object may be lost.
   *
   * @param record the file's record
   * @param sequence the commit that wrote the object's record, or 0 if there is none
   */
  Optional<StoreFailure> doubt(FileId file, FileRecord record, long object, long sequence) {
    if (record.wholeFrom().isPresent() && object >= record.wholeFrom().getAsLong()) {
      return Optional.empty();
    }
    for (Noted n : all) {
      boolean mayBeOlder =
          (sequence == 0 && n.loss().kind().mayMissObjects())
              || n.loss().kind().areOlder()
              || (record.missesTruncates() && n.loss().kind().mayMissTruncates());
      if (mayBeOlder && n.sequence() > sequence && n.loss().concerns(file, object)) {
        return Optional.of(
            new StoreFailure(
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

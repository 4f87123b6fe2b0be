package io.troupe.osd.store;

import io.troupe.lsm.tool.Loss;
import io.troupe.osd.store.ObjectIndexLossRecord.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Derives the affected objects from the parts of the index that an LSM repair discarded. A file's
 * record is stored twice while truncates are pending, so these are unknown only if both copies are
 * lost. Missing inline blocks are detected when they are read.
 */
final class RepairLossAnalyzer {
  private RepairLossAnalyzer() {}

  static List<ObjectStoreIdentityVerifier.LostKeyRange> affectedRanges(List<Loss> discarded) {
    List<ObjectStoreIdentityVerifier.LostKeyRange> lost = new ArrayList<>();
    for (Loss l : discarded) {
      if (l.index() < 0) { // such as log batches, which held both records of a truncate
        lost.add(lost(l.from(), l.through(), Kind.ROLLED_BACK, l.file()));
      } else if (l.indexName().equals("osd.object")) {
        lost.add(lost(l.from(), l.through(), Kind.OLDER, l.file()));
      } else if (l.indexName().equals(VersionIndex.SNAPSHOTS)) {
        lost.add(lost(Optional.empty(), Optional.empty(), Kind.SNAPSHOTS, l.file()));
      }
    }
    for (Loss files : discarded) {
      for (Loss truncateLoss : discarded) {
        if (files.indexName().equals("osd.file") && truncateLoss.indexName().equals("osd.cut")) {
          Optional<byte[]> from = laterStart(files.from(), truncateLoss.from());
          Optional<byte[]> through = earlierEnd(files.through(), truncateLoss.through());
          if (from.isEmpty()
              || through.isEmpty()
              || Arrays.compareUnsigned(from.get(), through.get()) <= 0) {
            String both = files.file() + " and " + truncateLoss.file();
            lost.add(lost(from, through.map(ObjectIndexKeys::lastOf), Kind.CUTS, both));
          }
        }
      }
    }
    return lost;
  }

  private static ObjectStoreIdentityVerifier.LostKeyRange lost(
      Optional<byte[]> from, Optional<byte[]> through, Kind kind, String file) {
    return new ObjectStoreIdentityVerifier.LostKeyRange(
        from.orElse(new byte[0]),
        through.orElse(new byte[0]),
        kind,
        "a repair of the object index discarded data in " + file);
  }

  /** An empty bound stands for the start of all keys. */
  private static Optional<byte[]> laterStart(Optional<byte[]> one, Optional<byte[]> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.or(() -> other);
    }
    return Arrays.compareUnsigned(one.get(), other.get()) < 0 ? other : one;
  }

  /** An empty bound stands for the end of all keys. */
  private static Optional<byte[]> earlierEnd(Optional<byte[]> one, Optional<byte[]> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.or(() -> other);
    }
    return Arrays.compareUnsigned(one.get(), other.get()) < 0 ? one : other;
  }
}

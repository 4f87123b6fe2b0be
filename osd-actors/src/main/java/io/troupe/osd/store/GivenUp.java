package io.troupe.osd.store;

import io.troupe.lsm.tool.Loss;
import io.troupe.osd.store.Loss.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Derives the affected objects from the parts of the index that an LSM repair discarded. A file's
 * record is stored twice while truncates are pending, so these are unknown only if both copies are
 * lost. Missing inline blocks are detected when they are read.
 */
final class GivenUp {
  private GivenUp() {}

  static List<Lineage.Lost> objects(List<Loss> given) {
    List<Lineage.Lost> lost = new ArrayList<>();
    for (Loss l : given) {
      if (l.index() < 0) { // such as log batches, which held both records of a truncate
        lost.add(lost(l.from(), l.through(), Kind.ROLLED_BACK, l.file()));
      } else if (l.indexName().equals("osd.object")) {
        lost.add(lost(l.from(), l.through(), Kind.OLDER, l.file()));
      }
    }
    for (Loss files : given) {
      for (Loss cuts : given) {
        if (files.indexName().equals("osd.file") && cuts.indexName().equals("osd.cut")) {
          Optional<byte[]> from = last(files.from(), cuts.from());
          Optional<byte[]> through = first(files.through(), cuts.through());
          if (from.isEmpty()
              || through.isEmpty()
              || Arrays.compareUnsigned(from.get(), through.get()) <= 0) {
            String both = files.file() + " and " + cuts.file();
            lost.add(lost(from, through.map(ObjectKeys::lastOf), Kind.CUTS, both));
          }
        }
      }
    }
    return lost;
  }

  private static Lineage.Lost lost(
      Optional<byte[]> from, Optional<byte[]> through, Kind kind, String file) {
    return new Lineage.Lost(
        from.orElse(new byte[0]),
        through.orElse(new byte[0]),
        kind,
        "a repair of the object index gave up " + file);
  }

  /** An empty bound stands for the start of all keys. */
  private static Optional<byte[]> last(Optional<byte[]> one, Optional<byte[]> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.or(() -> other);
    }
    return Arrays.compareUnsigned(one.get(), other.get()) < 0 ? other : one;
  }

  /** An empty bound stands for the end of all keys. */
  private static Optional<byte[]> first(Optional<byte[]> one, Optional<byte[]> other) {
    if (one.isEmpty() || other.isEmpty()) {
      return one.or(() -> other);
    }
    return Arrays.compareUnsigned(one.get(), other.get()) < 0 ? one : other;
  }
}

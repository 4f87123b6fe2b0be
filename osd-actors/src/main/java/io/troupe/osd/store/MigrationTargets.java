package io.troupe.osd.store;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.id.OsdId;
import java.util.List;
import java.util.stream.Stream;

/** The {@linkplain OsdId#inPart parts} to which a migration sends consecutive ranges of objects. */
public interface MigrationTargets {
  /** Returns the target of the first range. */
  OsdId to();

  /** Returns the further ranges, in ascending order. */
  List<PartSplit> splits();

  default List<OsdId> all() {
    return Stream.concat(Stream.of(to()), splits().stream().map(PartSplit::part)).toList();
  }

  default OsdId targetOf(long object) {
    for (PartSplit split : splits().reversed()) {
      if (split.firstObject() <= object) {
        return split.part();
      }
    }
    return to();
  }

  /** Returns the first object of the next range, or {@link Long#MAX_VALUE}. */
  default long endOfRange(long object) {
    return splits().stream()
        .mapToLong(PartSplit::firstObject)
        .filter(first -> first > object)
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }
}

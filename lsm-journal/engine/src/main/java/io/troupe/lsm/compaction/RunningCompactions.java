package io.troupe.lsm.compaction;

import io.troupe.lsm.version.SstableKeyRange;
import io.troupe.lsm.version.SstableMetadata;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The set of running compactions. Two may run concurrently if they share no input table and their
 * outputs cannot overlap on the same level. Not thread-safe.
 */
public final class RunningCompactions {

  private record Output(CompactionPlan of, SstableKeyRange span) {}

  private final Set<Long> tables = new HashSet<>();
  private final List<Output> outputs = new ArrayList<>();

  /** Registers a compaction as running. */
  public void begin(CompactionPlan compaction) {
    compaction.inputs().forEach(table -> tables.add(table.number()));
    outputs.add(new Output(compaction, compaction.span()));
  }

  /** Unregisters a compaction. */
  public void end(CompactionPlan compaction) {
    compaction.inputs().forEach(table -> tables.remove(table.number()));
    outputs.removeIf(output -> output.of().equals(compaction));
  }

  /** Whether a table is being compacted. */
  public boolean has(SstableMetadata table) {
    return tables.contains(table.number());
  }

  /** Whether any of the tables is being compacted. */
  public boolean hasAny(List<SstableMetadata> candidates) {
    for (SstableMetadata table : candidates) {
      if (has(table)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a running compaction's output overlaps a key range of a level. */
  public boolean writes(int index, int level, SstableKeyRange span) {
    for (Output output : outputs) {
      if (output.of().index() == index
          && output.of().outputLevel() == level
          && output.span().overlaps(span)) {
        return true;
      }
    }
    return false;
  }
}

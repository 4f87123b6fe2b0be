package io.troupe.bench.engines;

import java.util.Locale;
import java.util.Optional;

/** The workloads in execution order. Some read the data that an earlier one has loaded. */
enum EngineWorkloadKind {
  APPEND_SYNC("append-sync", false),
  APPEND_OS("append-os", false),
  LOAD("load", true),
  READS("reads", true),
  SCANS("scans", true),
  MIXED("mixed", true),
  CHURN("churn", false),
  OPEN("open", false),
  REPLAY("replay", false),
  /** Used only by {@link DataSetScalingRun}. */
  GROWTH("growth", true);

  private final String label;
  private final boolean onDataSet;

  EngineWorkloadKind(String label, boolean onDataSet) {
    this.label = label;
    this.onDataSet = onDataSet;
  }

  String label() {
    return label;
  }

  /** Whether it works in the directory that {@link #LOAD} has filled. */
  boolean onDataSet() {
    return onDataSet;
  }

  EngineWorkload workload() {
    return switch (this) {
      case APPEND_SYNC -> new JournalAppendWorkload(true, 1, 8);
      case APPEND_OS -> new JournalAppendWorkload(false, 1);
      case LOAD -> new BulkLoadWorkload();
      case READS -> new PointReadWorkload();
      case SCANS -> new RangeScanWorkload();
      case MIXED -> new MixedReadWriteWorkload();
      case CHURN -> new ShortLivedRecordsWorkload();
      case OPEN -> new CrashRecoveryWorkload();
      case REPLAY -> new JournalReplayWorkload();
      case GROWTH -> new DataSetScalingWorkload();
    };
  }

  static Optional<EngineWorkloadKind> of(String label) {
    for (EngineWorkloadKind kind : values()) {
      if (kind.label.equals(label.toLowerCase(Locale.ROOT))) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }
}

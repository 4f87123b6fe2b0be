package io.troupe.bench.engines;

import java.nio.file.Files;
import java.util.Locale;
import java.util.Optional;

/** The engines that can be compared. */
enum BenchEngineKind {
  TROUPE("troupe"),
  ROCKSDB("rocksdb"),
  ROCKSDB_MAPPED("rocksdb-mapped"),
  LMDB("lmdb"),
  MVSTORE("mvstore"),
  BABUDB("babudb"),
  LOG("log");

  private final String label;

  BenchEngineKind(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }

  BenchKeyValueStore open(EngineBenchConfig setup) throws Exception {
    Files.createDirectories(setup.directory());
    return switch (this) {
      case TROUPE -> LsmBenchAdapter.open(setup);
      case ROCKSDB -> RocksDbBenchAdapter.open(setup, RocksDbBenchAdapter.TableMode.COMPRESSED);
      case ROCKSDB_MAPPED -> RocksDbBenchAdapter.open(setup, RocksDbBenchAdapter.TableMode.MAPPED);
      case LMDB -> LmdbBenchAdapter.open(setup);
      case MVSTORE -> MvStoreBenchAdapter.open(setup);
      case BABUDB -> BabuDbBenchAdapter.open(setup);
      case LOG -> GroupCommitLogBaseline.open(setup);
    };
  }

  /**
   * Whether the engine runs a workload. The log has no index, and uncompressed files matter only
   * for reads.
   */
  boolean supports(EngineWorkloadKind work) {
    return switch (this) {
      case LOG -> work == EngineWorkloadKind.APPEND_SYNC || work == EngineWorkloadKind.APPEND_OS;
      case ROCKSDB_MAPPED ->
          switch (work) {
            case LOAD, READS, SCANS, GROWTH -> true;
            case APPEND_SYNC, APPEND_OS, MIXED, CHURN, OPEN, REPLAY -> false;
          };
      case TROUPE, ROCKSDB, LMDB, MVSTORE, BABUDB -> true;
    };
  }

  static Optional<BenchEngineKind> of(String label) {
    for (BenchEngineKind kind : values()) {
      if (kind.label.equals(label.toLowerCase(Locale.ROOT))) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }
}

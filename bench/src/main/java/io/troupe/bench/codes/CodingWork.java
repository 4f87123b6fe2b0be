package io.troupe.bench.codes;

import io.troupe.bench.cluster.StampedFiles;

/**
 * One run of coding or rebuilding.
 *
 * @param fileBytes the file data that has full redundancy as a result
 * @param shardBytes the size of the new shards
 */
record CodingWork(long fileBytes, long shardBytes, double seconds) {
  double mibPerSecond() {
    return fileBytes / seconds / StampedFiles.MIB;
  }

  String describe() {
    return "%d MiB in %.2f s: %.0f MiB/s of file data, %.0f MiB/s of shards"
        .formatted(
            fileBytes / StampedFiles.MIB,
            seconds,
            mibPerSecond(),
            shardBytes / seconds / StampedFiles.MIB);
  }
}

package io.troupe.bench.faults;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchNodeProcess;
import io.troupe.bench.cluster.StoredFiles;
import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Corrupts stored data, as a failing disk does. */
final class BitRotInjector {
  private static final int CORRUPTED_BYTES = 20;
  private static final int TRIES = 2_000;

  /**
   * An OSD has data shards of some stripes and parity shards of others, so this many include both.
   */
  private static final int CORRUPTED_SHARDS = 12;

  private static final Duration REPAIR_LIMIT = Duration.ofMinutes(5);

  private BitRotInjector() {}

  /** Inverts random bytes in an OSD's copies, if it has any. */
  static void corruptCopies(BenchNodeProcess osd, FaultRandomizer faultRandomizer)
      throws IOException {
    List<Path> segments =
        StoredFiles.below(osd.data()).stream()
            .filter(
                file ->
                    StoredFiles.isSegment(file)
                        && !file.startsWith(StoredFiles.shardDirectory(osd)))
            .toList();
    int left = segments.isEmpty() ? 0 : CORRUPTED_BYTES;
    for (int i = 0; i < TRIES && left > 0; i++) {
      left -= corrupt(faultRandomizer.pick(segments), -1, faultRandomizer.random()) ? 1 : 0;
    }
  }

  /**
   * Flips one bit in some shard files of each OSD, and waits until the cluster has replaced all of
   * these files.
   */
  static void corruptShards(List<BenchNodeProcess> osds, FaultRandomizer faultRandomizer)
      throws IOException, InterruptedException {
    Random random = faultRandomizer.random();
    List<Path> corrupted = new ArrayList<>();
    for (BenchNodeProcess osd : osds) {
      for (Path shard : faultRandomizer.pick(StoredFiles.shards(List.of(osd)), CORRUPTED_SHARDS)) {
        if (corrupt(shard, 1 << random.nextInt(Byte.SIZE), random)) {
          corrupted.add(shard);
        }
      }
    }
    Deadline deadline = Deadline.after(REPAIR_LIMIT);
    while (corrupted.stream().anyMatch(Files::exists)) {
      if (deadline.hasExpired()) {
        throw new DataMismatchException(
            "corrupt shards were not replaced within "
                + REPAIR_LIMIT.toSeconds()
                + " s: "
                + corrupted.stream().filter(Files::exists).toList());
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  /** Flips the given bits of a random byte; returns false if there is no data at that offset. */
  private static boolean corrupt(Path path, int bits, Random random) throws IOException {
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long offset = random.nextLong(Math.max(1, file.size()));
      ByteBuffer one = ByteBuffer.allocate(1);
      if (file.read(one, offset) <= 0 || one.get(0) == 0) {
        return false;
      }
      one.put(0, (byte) (one.get(0) ^ bits)).rewind();
      return file.write(one, offset) > 0;
    } catch (NoSuchFileException e) {
      return false;
    }
  }
}

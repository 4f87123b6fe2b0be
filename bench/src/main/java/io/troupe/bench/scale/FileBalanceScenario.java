package io.troupe.bench.scale;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.directory.DiskBalance.Disk;
import io.troupe.actors.id.NodeId;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Adds a server to 30 whose disks are 60 % full of unreplicated files. Each OSD plans its moves
 * with the real {@link DiskBalance}, one file at a time. The disks are small, to keep the run
 * short.
 */
final class FileBalanceScenario {
  private static final int OLD_DISKS = 360;
  private static final int NEW_DISKS = 12;
  private static final long DISK_BYTES = 1_000_000_000_000L;
  private static final long MAX_FILE_BYTES = 2_000_000_000L;
  private static final long DISK_BYTES_PER_ROUND = 200_000_000 * DiskBalance.ROUND.toSeconds();
  private static final long MIGRATION_BYTES_PER_ROUND = (64 << 20) * DiskBalance.ROUND.toSeconds();
  private static final int FILES_TRIED_PER_ROUND = 4;
  private static final int QUIET_ROUNDS = 20;

  private record Transfer(int to, long bytes, long leftBytes) {}

  private final SplittableRandom random = new SplittableRandom(1);
  private final long[] used = new long[OLD_DISKS + NEW_DISKS];
  private final Map<Integer, Transfer> bySource = new TreeMap<>();
  private long movedBytes;

  private FileBalanceScenario() {
    Arrays.fill(used, 0, OLD_DISKS, DISK_BYTES * 6 / 10);
  }

  /** Returns the figures by name. */
  static Map<String, Double> measure() {
    return new FileBalanceScenario().run();
  }

  private Map<String, Double> run() {
    int lastBusy = 0;
    for (int round = 1; round - lastBusy < QUIET_ROUNDS; round++) {
      plan();
      lastBusy = bySource.isEmpty() ? lastBusy : round;
      copy();
    }
    double received = (double) Arrays.stream(used).skip(OLD_DISKS).sum();
    LongSummaryStatistics all = Arrays.stream(used).summaryStatistics();
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put(
        "file balancing: time / disks' limit",
        lastBusy / (received / NEW_DISKS / DISK_BYTES_PER_ROUND));
    figures.put("file balancing: moved / needed", movedBytes / received);
    figures.put(
        "file balancing: final gap in points", 100.0 * (all.getMax() - all.getMin()) / DISK_BYTES);
    return figures;
  }

  private void plan() {
    List<Disk> view =
        IntStream.range(0, used.length)
            .mapToObj(i -> new Disk(new NodeId(new UUID(1, i)), DISK_BYTES, DISK_BYTES - used[i]))
            .toList();
    for (int from = 0; from < used.length; from++) {
      DiskBalance balance = DiskBalance.forFiles(view, random.nextLong());
      for (int i = 0; i < FILES_TRIED_PER_ROUND && !bySource.containsKey(from); i++) {
        long bytes = random.nextLong(1, MAX_FILE_BYTES);
        Optional<NodeId> to = balance.plan(view.get(from).osd(), bytes, osd -> true);
        if (to.isPresent()) {
          bySource.put(
              from, new Transfer((int) to.get().uuid().getLeastSignificantBits(), bytes, bytes));
        }
      }
    }
  }

  private void copy() {
    int[] incoming = new int[used.length];
    bySource.values().forEach(t -> incoming[t.to()]++);
    bySource.replaceAll(
        (from, t) -> {
          long bytes =
              Math.min(
                  t.leftBytes(),
                  Math.min(MIGRATION_BYTES_PER_ROUND, DISK_BYTES_PER_ROUND / incoming[t.to()]));
          used[t.to()] += bytes;
          used[from] -= bytes == t.leftBytes() ? t.bytes() : 0;
          movedBytes += bytes;
          return new Transfer(t.to(), t.bytes(), t.leftBytes() - bytes);
        });
    bySource.values().removeIf(t -> t.leftBytes() == 0);
  }
}

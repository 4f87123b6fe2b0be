package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.wal.WriteBatchCodec;
import io.troupe.testkit.LogbackLoggers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tails the log during random workloads with power loss. Every tail must receive each batch once
 * and in order, and a durable tail must never receive a batch that is later lost.
 */
class LogTailSimTest {

  private static final int SEEDS = 150;
  private static final int INCARNATIONS = 3;
  private static final int STEPS = 120;
  private static final StoreOptions OPTIONS =
      SingleThreadedEngineDriver.TINY.withWalRetainBytes(64 << 10);

  private int delivered;
  private int compacted;
  private int powerLosses;

  /** Silenced, because most runs end with a logged disk failure. */
  private static final Logger LOG = LogbackLoggers.of(Store.class);

  @BeforeAll
  static void disableLogging() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLogging() {
    LOG.setLevel(null);
  }

  @Test
  void everyTailGetsEveryBatchOnceAndInOrder() throws IOException {
    for (long seed = 1; seed <= SEEDS; seed++) {
      try {
        new Run(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertThat(delivered).isGreaterThan(10_000);
    assertThat(compacted).isGreaterThan(10);
    assertThat(powerLosses).isGreaterThan(SEEDS);
  }

  private final class Run {
    private final Random random;
    private final List<List<String>> written = new ArrayList<>();
    private long safe; // a durable tail delivered up to here

    Run(long seed) {
      this.random = new Random(seed * 0x9e3779b97f4a7c15L);
    }

    void run() throws IOException {
      var disk = new SimLsmDisk(random.nextLong(), 1L << 30);
      for (int incarnation = 0; incarnation < INCARNATIONS; incarnation++) {
        disk.losePowerAt(disk.operations() + random.nextInt(10 * STEPS));
        try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, OPTIONS)) {
          assertThat(engine.lastSequence()).isBetween(safe, (long) written.size());
          written.subList((int) engine.lastSequence(), written.size()).clear();
          runWorkload(engine, disk);
        } catch (SimLsmDisk.PowerLoss e) {
          assertThat(disk.isDead()).isTrue();
        } catch (StoreException e) {
          assertThat(e).hasRootCauseInstanceOf(SimLsmDisk.PowerLoss.class);
        }
        if (disk.isDead()) {
          disk = disk.afterPowerLoss();
          powerLosses++;
        }
      }
    }

    private void runWorkload(LsmEngine engine, SimLsmDisk disk) throws IOException {
      List<LogTail> tails = new ArrayList<>();
      List<Boolean> durable = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        durable.add(i % 2 == 0);
        tails.add(tail(engine, durable.get(i)));
      }
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(12)) {
          case 0 -> engine.flush();
          case 1 -> SingleThreadedEngineDriver.runBackgroundWork(engine);
          case 2 -> engine.rotate();
          case 3 -> engine.prepare();
          case 4, 5, 6 -> {
            int one = random.nextInt(3); // the last tail is polled only at the end
            poll(engine, tails, durable, one, random.nextInt(30));
          }
          default -> write(engine, disk);
        }
      }
      for (int i = 0; i < tails.size(); i++) {
        poll(engine, tails, durable, i, Integer.MAX_VALUE);
        if (!durable.get(i)) {
          assertThat(tails.get(i).position()).isEqualTo(written.size() + 1L);
        }
        tails.get(i).close();
      }
    }

    private LogTail tail(LsmEngine engine, boolean durable) {
      return engine.tail(1 + random.nextInt(written.size() + 1), durable, () -> {});
    }

    private void poll(
        LsmEngine engine, List<LogTail> tails, List<Boolean> durable, int i, int maxBatches) {
      for (int left = maxBatches; left > 0; left--) {
        long next = tails.get(i).position();
        Optional<LoggedBatch> polled;
        try {
          polled = tails.get(i).poll();
        } catch (StoreException e) {
          if (e.kind() == StoreException.Kind.FAILED) {
            throw e; // simulated power loss
          }
          assertThat(e.kind()).isEqualTo(StoreException.Kind.COMPACTED);
          assertThat(e).hasMessageContaining("batch " + next + " ");
          compacted++;
          tails.get(i).close();
          tails.set(i, engine.tail(written.size() + 1L, durable.get(i), () -> {}));
          continue;
        }
        if (polled.isEmpty()) {
          return;
        }
        LoggedBatch batch = polled.get();
        assertThat(batch.sequence()).isEqualTo(next);
        assertThat(batch.operations().stream().map(Run::text).toList())
            .isEqualTo(written.get((int) next - 1));
        delivered++;
        safe = durable.get(i) ? Math.max(safe, next) : safe;
      }
    }

    private void write(LsmEngine engine, SimLsmDisk disk) throws IOException {
      List<WriteBatch> group = new ArrayList<>();
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        group.add(batch(engine));
      }
      List<CompletableFuture<Long>> acknowledged =
          SingleThreadedEngineDriver.write(
              engine, group, random.nextInt(3) == 0 ? Durability.SYNC : Durability.OS);
      disk.list(); // throws after a power loss
      acknowledged.forEach(done -> assertThat(done).isCompleted());
    }

    private WriteBatch batch(LsmEngine engine) {
      var batch = new WriteBatch();
      List<String> operations = new ArrayList<>();
      // Use distinct keys, because a batch coalesces increments of the same counter.
      int number = -1;
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        number += 1 + random.nextInt(7);
        byte[] key = ByteBuffer.allocate(4).putInt(number).array();
        byte[] end = ByteBuffer.allocate(4).putInt(number + 1 + random.nextInt(3)).array();
        byte[] value = new byte[random.nextInt(1_500)];
        random.nextBytes(value);
        Index index = engine.index(random.nextBoolean() ? "a" : "b");
        // Use a separate index, because a range delete rewrites the batch's earlier puts in its
        // range.
        Index ranges = engine.index("r");
        Index counters = engine.index("c");
        switch (random.nextInt(5)) {
          case 0 -> {
            batch.delete(index, key);
            operations.add(text(index, LsmEntryType.DELETE, key, new byte[0]));
          }
          case 1 -> {
            batch.deleteRange(ranges, key, end);
            operations.add(text(ranges, WriteBatchCodec.DELETE_RANGE, key, end));
          }
          case 2 -> {
            batch.add(counters, key, number);
            byte[] added = ByteBuffer.allocate(8).putLong(number).array();
            operations.add(text(counters, LsmEntryType.MERGE, key, added));
          }
          default -> {
            batch.put(index, key, value);
            operations.add(text(index, LsmEntryType.PUT, key, value));
          }
        }
      }
      written.add(operations);
      return batch;
    }

    private static String text(LoggedBatch.Operation operation) {
      return text(operation.index(), operation.kind(), operation.key(), operation.value());
    }

    private static String text(Index index, byte kind, byte[] key, byte[] value) {
      var hex = HexFormat.of();
      return index.name() + " " + kind + " " + hex.formatHex(key) + " " + hex.formatHex(value);
    }
  }
}

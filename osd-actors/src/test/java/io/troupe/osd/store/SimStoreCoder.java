package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.osd.coding.CodingSafetyRule;
import io.troupe.osd.coding.ErasureCoder;
import io.troupe.osd.coding.ShardBufferPool;
import io.troupe.osd.coding.Stripe;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Codes the segments of a {@link SimObjectStore}, whose one disk stands for the copies of a set.
 * The shards survive restarts of the store.
 */
public final class SimStoreCoder {
  private static final int MAX_STEPS = 2_000;

  private record Running(SimSegmentDisk copies, SimIndexRecordStore records, ErasureCoder coder) {}

  public final SimShardClient client;

  private final ErasureCoder.Settings settings;
  private final ShardBufferPool pool = new ShardBufferPool(0);
  private final SimRedundancyChecker checker;
  private Optional<Running> process = Optional.empty();
  private long nowMillis;

  /** Opens a store on the given disk. */
  interface StoreFactory {
    ObjectStore open(SegmentDisk disk) throws IOException;
  }

  /** Creates as many OSDs as the code has shards. */
  SimStoreCoder(ErasureCode code, long segmentBytes, long seed) {
    this.client = new SimShardClient(seed, code.shards());
    this.checker = new SimRedundancyChecker(client);
    this.settings =
        new ErasureCoder.Settings(code, Duration.ofDays(1_000), segmentBytes, Duration.ofDays(1));
  }

  /** Starts a new process. The previous one ends in the middle of its job. */
  ObjectStore open(SimSegmentDisk copies, SimIndexRecordStore records, StoreFactory factory)
      throws IOException {
    ObjectIndexRecordStore awaited =
        new SimForwardingRecords(
            () -> records,
            (batch, durability) -> {
              CompletableFuture<Long> done =
                  records.commit(batch, durability).toCompletableFuture();
              while (!done.isDone() && records.step()) {}
              return done;
            });
    CodedDisk disk =
        new CodedDisk(copies, awaited, client, pool, EnumSet.allOf(CodingSafetyRule.class));
    ObjectStore store = factory.open(disk);
    process =
        Optional.of(
            new Running(
                copies, records, new ErasureCoder(settings, disk, awaited, store.allocations())));
    return store;
  }

  private Running process() {
    return process.orElseThrow();
  }

  ErasureCoder running() {
    return process().coder();
  }

  void advanceTime(Duration time) {
    nowMillis += time.toMillis();
  }

  public ErasureCode code() {
    return settings.code();
  }

  /** Has everything coded that is written so far. */
  public void request() {
    process().coder().codeBelow(Integer.MAX_VALUE);
  }

  /**
   * Runs one step, and deletes the copies of coded segments. Returns false if the coder is idle.
   */
  public boolean step() throws IOException {
    Duration pause = process().coder().step(nowMillis).pause();
    nowMillis += pause.toMillis();
    ReferencedBlockIndex index = new ReferencedBlockIndex(process().records());
    for (int segment : process().copies().list()) {
      if (index.isCoded(segment)) {
        process().copies().open(segment).punch(0, settings.segmentBytes());
        process().copies().delete(segment);
      }
    }
    return pause.toMillis() < 200; // the scrub pauses only briefly
  }

  /** Lets time pass, and works until nothing is due. */
  public CodingStatus runAfter(Duration time) throws IOException {
    nowMillis += time.toMillis();
    for (int i = 0; step(); i++) {
      assertThat(i).as("steps until the coder is idle").isLessThan(MAX_STEPS);
    }
    return process().coder().status().orElseThrow();
  }

  /** Codes all committed data, and checks that it has its full redundancy and wastes no space. */
  public void codeAll() throws IOException {
    client.deliverLate();
    var unused = runAfter(Duration.ZERO);
    request();
    assertThat(runAfter(Duration.ofDays(2)).blocked()).isEmpty();
    checker.requireTolerance(code().parityShards(), process().records(), List.of());
    checker.requireNoWaste(process().records());
  }

  /** Returns the shards of each stripe. */
  public List<List<Stripe.Shard>> stripes() {
    return checker.stripes(process().records()).values().stream()
        .map(SimRedundancyChecker.Layout::shards)
        .toList();
  }
}

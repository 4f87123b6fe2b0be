package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A store without threads. Commits stay queued until {@link #write} is called, so a simulation
 * controls when and whether they are written.
 */
public final class SimLsmStore implements ReplicationGroupBackingStore, AutoCloseable {
  /** The size that is reported for each range. */
  public long tableBytes;

  private final LsmEngine engine;
  private final ArrayDeque<PendingCommit> queue = new ArrayDeque<>();
  private Consumer<WriteBatch> watcher = batch -> {};
  private boolean full;
  private boolean exhausted;
  private boolean busy;

  private SimLsmStore(LsmEngine engine) {
    this.engine = engine;
  }

  public static SimLsmStore open(Disk disk) throws IOException {
    return new SimLsmStore(SingleThreadedEngineDriver.open(disk, SingleThreadedEngineDriver.TINY));
  }

  /** Sets an observer of accepted batches. */
  public void watch(Consumer<WriteBatch> by) {
    watcher = by;
  }

  /** Simulates a nearly full disk. */
  public void full(boolean now) {
    full = now;
  }

  /** Simulates an exhausted space reserve. */
  public void exhausted(boolean now) {
    exhausted = now;
  }

  /** Simulates a full commit queue. */
  public void busy(boolean now) {
    busy = now;
  }

  public boolean hasQueued() {
    return !queue.isEmpty();
  }

  public Optional<IOException> failure() {
    return engine.failure();
  }

  /** Writes and completes the oldest {@code count} batches as one group. */
  public void write(int count) {
    List<PendingCommit> group = new ArrayList<>();
    while (group.size() < count && !queue.isEmpty()) {
      group.add(queue.remove());
    }
    if (group.isEmpty()) {
      return;
    }
    try {
      while (engine.failure().isEmpty() && engine.mustStall()) {
        SingleThreadedEngineDriver.runBackgroundWork(engine);
      }
    } catch (IOException e) {
      engine.fail(e);
    }
    engine.write(group);
  }

  /** Flushes and compacts until no work remains. */
  public void runBackgroundWork() {
    try {
      SingleThreadedEngineDriver.runBackgroundWork(engine);
    } catch (IOException e) {
      engine.fail(e);
    }
  }

  @Override
  public Index index(String name) {
    return engine.index(name);
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    var commit =
        new PendingCommit(batch, durability, new CompletableFuture<>(), PreconditionReadSet.NONE);
    if (busy) {
      commit.fail(StoreException.Kind.OVERLOADED, "the simulated queue is full");
    } else if (full && batch.grows()) {
      commit.fail(StoreException.Kind.NO_SPACE, "the simulated disk is full");
    } else {
      watcher.accept(batch);
      queue.add(commit);
    }
    return commit.done();
  }

  @Override
  public long commitAndWait(WriteBatch batch, Durability durability) {
    var commit =
        new PendingCommit(batch, durability, new CompletableFuture<>(), PreconditionReadSet.NONE);
    watcher.accept(batch);
    queue.add(commit);
    write(queue.size());
    return commit.await();
  }

  @Override
  public Snapshot snapshot() {
    return engine.snapshot();
  }

  @Override
  public boolean hasSpace() {
    return !full;
  }

  @Override
  public boolean hasReserve() {
    return !exhausted;
  }

  @Override
  public void close() throws IOException {
    engine.close();
  }

  @Override
  public long tableBytes(Index index, KeyRange range) {
    return tableBytes;
  }
}

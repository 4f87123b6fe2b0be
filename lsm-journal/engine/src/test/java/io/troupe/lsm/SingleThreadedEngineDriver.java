package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Drives an engine on one thread. */
final class SingleThreadedEngineDriver {

  /** Small enough that a few hundred batches produce every kind of file. */
  static final StoreOptions TINY =
      new StoreOptions(64 << 10, 3 << 10, 1 << 20, 8 << 10, 3, 1 << 10, 0, 0, 3);

  static final FlushCompactionTriggers NONE =
      new FlushCompactionTriggers() {
        @Override
        public void flush() {}

        @Override
        public void compact() {}

        @Override
        public void prepare() {}
      };

  private SingleThreadedEngineDriver() {}

  static LsmEngine open(Disk disk, StoreOptions options) throws IOException {
    return LsmEngine.open(disk, options, NONE, System::nanoTime);
  }

  /** Writes batches as one group, after the background work that it has to wait for. */
  static List<CompletableFuture<Long>> write(
      LsmEngine engine, List<WriteBatch> batches, Durability durability) throws IOException {
    while (engine.mustStall()) {
      runBackgroundWork(engine);
    }
    List<PendingCommit> group = new ArrayList<>();
    batches.forEach(
        batch ->
            group.add(
                new PendingCommit(
                    batch, durability, new CompletableFuture<>(), PreconditionReadSet.NONE)));
    engine.write(group);
    return group.stream().map(PendingCommit::done).toList();
  }

  /** Flushes and compacts until no work remains. */
  static void runBackgroundWork(LsmEngine engine) throws IOException {
    while (engine.flush() == LsmEngine.StepResult.MORE
        || engine.compact() == LsmEngine.StepResult.MORE) {
      engine.prepare();
    }
  }
}

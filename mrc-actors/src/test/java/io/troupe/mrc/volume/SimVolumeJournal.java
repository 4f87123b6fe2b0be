package io.troupe.mrc.volume;

import io.troupe.mrc.journal.MetadataBatchEvent;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A node's journal as its Volumes see it. Tasks run in sequence and may stall, so a write can
 * outlive the Volume that started it.
 */
final class SimVolumeJournal {
  private final ReplicatedPartitionSim sim;
  private final SimReplicatedMrcNode node;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean busy;

  SimVolumeJournal(ReplicatedPartitionSim sim, SimReplicatedMrcNode node) {
    this.sim = sim;
    this.node = node;
  }

  /** Reports the number of batches ever written, once no write is in flight. */
  void recover(LongConsumer recovered) {
    enqueue(
        () -> {
          long highest = node.log().batches();
          finishTask();
          recovered.accept(highest);
        });
  }

  /**
   * Writes a batch.
   *
   * @param number the sequence number, read when the write starts; it must be unused
   */
  void write(LongSupplier number, MetadataBatchEvent event, Consumer<Boolean> done) {
    enqueue(
        () -> {
          boolean isNewer = node.log().batches() < number.getAsLong();
          if (node.log().servingEpoch() == 0
              || (!isNewer
                  && sim.isEnabled(ReplicatedPartitionSafetyRule.REFUSE_BATCHES_OF_BEFORE))) {
            finishTask();
            done.accept(false);
          } else {
            node.log()
                .propose(
                    sim.batch(event.changes()),
                    committed -> {
                      finishTask();
                      done.accept(committed);
                    });
          }
        });
  }

  private void enqueue(Runnable task) {
    tasks.add(task);
    next();
  }

  private void next() {
    if (!busy && !tasks.isEmpty()) {
      busy = true;
      long takes = sim.oneIn(50) ? sim.between(0, 4_000_000) : sim.between(1, 500);
      node.schedule(takes, tasks.remove());
    }
  }

  private void finishTask() {
    busy = false;
    next();
  }
}

package io.troupe.mrc.volume;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A node's journal as its Volumes see it. Tasks run in sequence and may stall, so a write can
 * outlive the Volume that started it.
 */
final class SimJournal {
  private final PartitionSim sim;
  private final SimNode node;
  private final ArrayDeque<Runnable> turns = new ArrayDeque<>();
  private boolean busy;

  SimJournal(PartitionSim sim, SimNode node) {
    this.sim = sim;
    this.node = node;
  }

  /** Reports the number of batches ever written, once no write is in flight. */
  void recover(LongConsumer recovered) {
    take(
        () -> {
          long highest = node.log().batches();
          over();
          recovered.accept(highest);
        });
  }

  /**
   * Writes a batch.
   *
   * @param number the sequence number, read when the write starts; it must be unused
   */
  void write(LongSupplier number, VolumeEvent event, Consumer<Boolean> done) {
    take(
        () -> {
          boolean isNewer = node.log().batches() < number.getAsLong();
          if (node.log().servingEpoch() == 0
              || (!isNewer && sim.keeps(SimRule.REFUSE_BATCHES_OF_BEFORE))) {
            over();
            done.accept(false);
          } else {
            node.log()
                .propose(
                    sim.batch(event.changes()),
                    committed -> {
                      over();
                      done.accept(committed);
                    });
          }
        });
  }

  private void take(Runnable turn) {
    turns.add(turn);
    next();
  }

  private void next() {
    if (!busy && !turns.isEmpty()) {
      busy = true;
      long takes = sim.oneIn(50) ? sim.between(0, 4_000_000) : sim.between(1, 500);
      node.later(takes, turns.remove());
    }
  }

  private void over() {
    busy = false;
    next();
  }
}

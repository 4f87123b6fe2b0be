package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class QueryOffsetSequencerTest {
  @TempDir Path directory;

  private Store open() throws Exception {
    return Store.open(directory, StoreOptions.small());
  }

  private static CompletionStage<Long> put(
      QueryOffsetSequencer order, Index index, int size, List<Long> seen) {
    return order.commit(
        1,
        ordinal ->
            new WriteBatch().put(index, PersistenceKeyCodec.ordinal(ordinal), new byte[size]),
        Durability.SYNC,
        () -> seen.add(order.visible()));
  }

  @Test
  void aFailedCommitLeavesAGapAndNothingWaitsForIt() throws Exception {
    try (Store store = open()) {
      Index index = store.index("log");
      QueryOffsetSequencer order = new QueryOffsetSequencer(store, index);
      List<Long> seen = new ArrayList<>();
      StreamProbe.await(put(order, index, 1, seen));

      // This commit's precondition fails.
      CompletionStage<Long> refused =
          order.commit(
              1,
              ordinal ->
                  new WriteBatch()
                      .expect(index, PersistenceKeyCodec.ordinal(1), 0)
                      .put(index, PersistenceKeyCodec.ordinal(ordinal), new byte[1]),
              Durability.SYNC,
              () -> seen.add(-1L));
      assertThat(refused.toCompletableFuture())
          .failsWithin(PersistenceTestNode.TIMEOUT)
          .withThrowableThat()
          .withCauseInstanceOf(StoreException.class);
      StreamProbe.await(put(order, index, 1, seen));

      assertThat(order.visible()).isEqualTo(3);
      assertThat(seen).containsExactly(1L, 3L);
    }
  }

  @Test
  void ordinalsAreNeverReused() throws Exception {
    try (Store store = open()) {
      Index index = store.index("log");
      QueryOffsetSequencer order = new QueryOffsetSequencer(store, index);
      for (int i = 0; i < 3; i++) {
        StreamProbe.await(put(order, index, 1, new ArrayList<>()));
      }
    }
    try (Store store = open()) {
      Index index = store.index("log");
      QueryOffsetSequencer order = new QueryOffsetSequencer(store, index);
      assertThat(order.visible()).isEqualTo(3);

      WriteBatch batch = new WriteBatch();
      for (int i = 1; i <= 3; i++) {
        batch.delete(index, PersistenceKeyCodec.ordinal(i));
      }
      StreamProbe.await(order.delete(batch));
    }
    try (Store store = open()) {
      assertThat(new QueryOffsetSequencer(store, store.index("log")).visible()).isEqualTo(3);
    }
  }
}

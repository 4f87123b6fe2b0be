package io.troupe.s3.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SharedReadsTest {
  private final SharedReads<String, Integer> reads = new SharedReads<>();
  private final List<CompletableFuture<Integer>> sent = new ArrayList<>();

  private CompletableFuture<Integer> read(String key) {
    return reads.read(
        key,
        _ -> {
          sent.add(new CompletableFuture<>());
          return sent.getLast();
        });
  }

  @Test
  void callersShareOnlyAReadThatBeginsAfterTheirCalls() {
    CompletableFuture<Integer> first = read("a");
    List<CompletableFuture<Integer>> waiting = List.of(read("a"), read("a"));

    sent.get(0).complete(1);
    CompletableFuture<Integer> late = read("a");
    sent.get(1).complete(2);
    sent.get(2).complete(3);

    assertThat(first).isCompletedWithValue(1);
    assertThat(waiting).allSatisfy(result -> assertThat(result).isCompletedWithValue(2));
    assertThat(late).isCompletedWithValue(3);
    assertThat(sent).hasSize(3);
  }

  @Test
  void aReadDelaysNoOtherKey() {
    CompletableFuture<Integer> stalled = read("a");
    CompletableFuture<Integer> other = read("b");

    sent.get(1).complete(2);

    assertThat(other).isCompletedWithValue(2);
    assertThat(stalled).isNotDone();
  }

  @Test
  void aFailureReachesOnlyTheCallersOfItsRead() {
    CompletableFuture<Integer> thrown =
        reads.read(
            "a",
            _ -> {
              throw new IllegalStateException("closed");
            });
    CompletableFuture<Integer> failed = read("a");
    CompletableFuture<Integer> waiting = read("a");

    sent.get(0).completeExceptionally(new IllegalStateException("closed"));
    sent.get(1).complete(2);

    assertThat(thrown).isCompletedExceptionally();
    assertThat(failed).isCompletedExceptionally();
    assertThat(waiting).isCompletedWithValue(2);
  }
}

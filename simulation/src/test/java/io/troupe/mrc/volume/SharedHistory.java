package io.troupe.mrc.volume;

import io.troupe.mrc.history.Call;
import io.troupe.mrc.history.Linearizability;
import io.troupe.mrc.history.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** The calls that mounts make on the {@link SharedState}. Their answers must be linearizable. */
public final class SharedHistory {
  private final LongSupplier moments;
  private final List<Call<SharedState.Op, Integer>> calls = new ArrayList<>();
  private boolean isFrozen;

  public SharedHistory(LongSupplier moments) {
    this.moments = moments;
  }

  /**
   * Records the start of a call.
   *
   * @return takes the answer; a call that gets none may take effect at any later time, or never
   */
  public Consumer<Integer> begin(String client, SharedState.Op op) {
    if (isFrozen) {
      return answer -> {};
    }
    int index = calls.size();
    long began = moments.getAsLong();
    calls.add(Call.unanswered(client, op, began));
    return answer -> {
      if (!isFrozen) {
        calls.set(index, Call.answered(client, op, answer, began, moments.getAsLong()));
      }
    };
  }

  /** Ignores all that follows: a fault has undone changes that were answered but not synced. */
  public void freeze() {
    isFrozen = true;
  }

  public void check() {
    if (verdict(Long.MAX_VALUE) != Verdict.LINEARIZABLE) {
      throw new AssertionError("not linearizable:\n" + upToFirstWrongAnswer());
    }
  }

  /** Judges the history as it was known at that moment. */
  private Verdict verdict(long moment) {
    return Linearizability.checkEach(
        op -> op.place() == SharedState.OWNER, new SharedState(), knownAt(moment), 1_000_000);
  }

  private List<Call<SharedState.Op, Integer>> knownAt(long moment) {
    return calls.stream()
        .filter(c -> c.began() < moment)
        .map(
            c ->
                c.ended() <= moment
                    ? c
                    : Call.<SharedState.Op, Integer>unanswered(
                        c.client(), c.operation(), c.began()))
        .filter(c -> c.answer().isPresent() || c.operation().kind() != SharedState.Kind.LOOK)
        .toList();
  }

  private String upToFirstWrongAnswer() {
    long moment =
        calls.stream()
            .mapToLong(Call::ended)
            .sorted()
            .filter(end -> verdict(end) != Verdict.LINEARIZABLE)
            .findFirst()
            .orElseThrow();
    return knownAt(moment).stream().map(Call::toString).collect(Collectors.joining("\n"));
  }
}

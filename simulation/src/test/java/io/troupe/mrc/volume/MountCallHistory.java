package io.troupe.mrc.volume;

import io.troupe.mrc.history.LinearizabilityChecker;
import io.troupe.mrc.history.LinearizabilityResult;
import io.troupe.mrc.history.RecordedCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * The calls that mounts make on the {@link ContendedMetadataModel}. Their answers must be
 * linearizable.
 */
public final class MountCallHistory {
  private final LongSupplier moments;
  private final List<RecordedCall<ContendedMetadataModel.Op, Integer>> calls = new ArrayList<>();
  private boolean isFrozen;

  public MountCallHistory(LongSupplier moments) {
    this.moments = moments;
  }

  /**
   * Records the start of a call.
   *
   * @return takes the answer; a call that gets none may take effect at any later time, or never
   */
  public Consumer<Integer> begin(String client, ContendedMetadataModel.Op op) {
    if (isFrozen) {
      return answer -> {};
    }
    int index = calls.size();
    long began = moments.getAsLong();
    calls.add(RecordedCall.unanswered(client, op, began));
    return answer -> {
      if (!isFrozen) {
        calls.set(index, RecordedCall.answered(client, op, answer, began, moments.getAsLong()));
      }
    };
  }

  /** Ignores all that follows: a fault has undone changes that were answered but not synced. */
  public void freeze() {
    isFrozen = true;
  }

  public void check() {
    if (verdict(Long.MAX_VALUE) != LinearizabilityResult.LINEARIZABLE) {
      throw new AssertionError("not linearizable:\n" + upToFirstWrongAnswer());
    }
  }

  /** Judges the history as it was known at that moment. */
  private LinearizabilityResult verdict(long moment) {
    return LinearizabilityChecker.checkEach(
        op -> op.slot() == ContendedMetadataModel.OWNER,
        new ContendedMetadataModel(),
        knownAt(moment),
        1_000_000);
  }

  private List<RecordedCall<ContendedMetadataModel.Op, Integer>> knownAt(long moment) {
    return calls.stream()
        .filter(c -> c.began() < moment)
        .map(
            c ->
                c.ended() <= moment
                    ? c
                    : RecordedCall.<ContendedMetadataModel.Op, Integer>unanswered(
                        c.client(), c.operation(), c.began()))
        .filter(
            c -> c.answer().isPresent() || c.operation().kind() != ContendedMetadataModel.Kind.LOOK)
        .toList();
  }

  private String upToFirstWrongAnswer() {
    long moment =
        calls.stream()
            .mapToLong(RecordedCall::ended)
            .sorted()
            .filter(end -> verdict(end) != LinearizabilityResult.LINEARIZABLE)
            .findFirst()
            .orElseThrow();
    return knownAt(moment).stream().map(RecordedCall::toString).collect(Collectors.joining("\n"));
  }
}

package io.troupe.mrc.history;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Searches for a sequential order that explains all replies of a history, and in which a call that
 * ended before another began comes first.
 *
 * <p>This is the search of Wing and Gong (Testing and verifying concurrent objects, 1993): a call
 * may be next if no remaining call ended before it began. Following Lowe (Testing for
 * linearizability, 2017), visited pairs of completed calls and state are memoized. The problem is
 * NP-complete, so the steps are bounded. The search recurses once per call, which suits histories
 * of a few thousand calls.
 */
public final class LinearizabilityChecker<S, O, A> {
  private final SequentialModel<S, O, A> model;
  private final List<RecordedCall<O, A>> calls;
  private final Set<VisitedState<S>> visited = new HashSet<>();
  private final BitSet done = new BitSet();
  private long stepsLeft;

  private record VisitedState<S>(BitSet done, S state) {}

  private LinearizabilityChecker(
      SequentialModel<S, O, A> model, List<RecordedCall<O, A>> calls, long maxSteps) {
    this.model = model;
    this.calls = new ArrayList<>(calls);
    this.calls.sort(Comparator.comparingLong(RecordedCall::began));
    this.stepsLeft = maxSteps;
  }

  /**
   * Checks a history, whose calls may be listed in any order.
   *
   * @param maxSteps the number of model operations after which the search gives up
   */
  public static <S, O, A> LinearizabilityResult check(
      SequentialModel<S, O, A> model, List<RecordedCall<O, A>> calls, long maxSteps) {
    var search = new LinearizabilityChecker<>(model, calls, maxSteps);
    boolean fits = search.canLinearize(model.initial(), 0);
    if (fits) {
      return LinearizabilityResult.LINEARIZABLE;
    }
    return search.stepsLeft > 0 ? LinearizabilityResult.VIOLATED : LinearizabilityResult.UNDECIDED;
  }

  /**
   * Checks a history in which operations on different keys are independent. It is linearizable if
   * each key's much shorter history is (Herlihy and Wing, 1990).
   */
  public static <K, S, O, A> LinearizabilityResult checkEach(
      Function<O, K> key,
      SequentialModel<S, O, A> model,
      List<RecordedCall<O, A>> calls,
      long maxSteps) {
    Map<K, List<RecordedCall<O, A>>> byKey = new LinkedHashMap<>();
    for (RecordedCall<O, A> call : calls) {
      byKey.computeIfAbsent(key.apply(call.operation()), k -> new ArrayList<>()).add(call);
    }
    LinearizabilityResult worst = LinearizabilityResult.LINEARIZABLE;
    for (List<RecordedCall<O, A>> some : byKey.values()) {
      LinearizabilityResult linearizabilityResult = check(model, some, maxSteps);
      if (linearizabilityResult == LinearizabilityResult.VIOLATED) {
        return linearizabilityResult;
      }
      if (linearizabilityResult == LinearizabilityResult.UNDECIDED) {
        worst = linearizabilityResult;
      }
    }
    return worst;
  }

  /** Whether the remaining calls can be linearized from this state. */
  private boolean canLinearize(S state, int from) {
    int first = done.nextClearBit(from);
    long end = firstEnd(first);
    if (end == Long.MAX_VALUE) {
      return true; // Unanswered calls need not have taken effect.
    }
    // Most unanswered calls had no effect, so try them last.
    return anyNext(state, first, end, true) || anyNext(state, first, end, false);
  }

  private boolean anyNext(S state, int first, long end, boolean answered) {
    for (int i = first; i < calls.size() && calls.get(i).began() < end && stepsLeft > 0; i++) {
      if (!done.get(i) && calls.get(i).answer().isPresent() == answered && next(state, first, i)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the earliest end of a remaining call. No call that begins later can be next. */
  private long firstEnd(int first) {
    long end = Long.MAX_VALUE;
    for (int i = first; i < calls.size() && calls.get(i).began() < end; i++) {
      if (!done.get(i)) {
        end = Math.min(end, calls.get(i).ended());
      }
    }
    return end;
  }

  private boolean next(S state, int first, int i) {
    RecordedCall<O, A> call = calls.get(i);
    stepsLeft--;
    SequentialModel.Step<S, A> step = model.apply(state, call.operation());
    boolean possible =
        call.answer().isPresent()
            ? call.answer().get().equals(step.answer())
            : !step.state().equals(state); // A no-op is equivalent to omitting the call.
    if (!possible) {
      return false;
    }
    done.set(i);
    if (visited.add(new VisitedState<>((BitSet) done.clone(), step.state()))
        && canLinearize(step.state(), first)) {
      return true;
    }
    done.clear(i);
    return false;
  }
}

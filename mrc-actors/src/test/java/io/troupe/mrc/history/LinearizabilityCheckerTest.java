package io.troupe.mrc.history;

import static io.troupe.mrc.history.RecordedCall.answered;
import static io.troupe.mrc.history.RecordedCall.unanswered;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Histories that are known to be good or bad, on registers. */
final class LinearizabilityCheckerTest {
  private static final long STEPS = 1_000_000;

  private sealed interface Op {
    String register();
  }

  private record Read(String register) implements Op {}

  private record Write(String register, int value) implements Op {}

  /** A register that holds 0 at first; a write is answered with what it replaced. */
  private static final SequentialModel<Integer, Op, Integer> REGISTER =
      new SequentialModel<>() {
        @Override
        public Integer initial() {
          return 0;
        }

        @Override
        public Step<Integer, Integer> apply(Integer state, Op operation) {
          return switch (operation) {
            case Read r -> new Step<>(state, state);
            case Write w -> new Step<>(w.value(), state);
          };
        }
      };

  private static RecordedCall<Op, Integer> read(int value, long began, long ended) {
    return answered("r", new Read("x"), value, began, ended);
  }

  private static RecordedCall<Op, Integer> write(int value, int replaced, long began, long ended) {
    return answered("w", new Write("x", value), replaced, began, ended);
  }

  @SafeVarargs
  @SuppressWarnings("varargs") // the array is only read
  private static LinearizabilityResult check(RecordedCall<Op, Integer>... calls) {
    return LinearizabilityChecker.check(REGISTER, List.of(calls), STEPS);
  }

  @Test
  void emptyHistoryIsLinearizable() {
    assertThat(check()).isEqualTo(LinearizabilityResult.LINEARIZABLE);
  }

  @Test
  void concurrentReadMaySeeEitherValue() {
    assertThat(check(write(1, 0, 1, 4), read(0, 2, 3)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
    assertThat(check(write(1, 0, 1, 4), read(1, 2, 3)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
  }

  @Test
  void readAfterWriteMustSeeIt() {
    assertThat(check(write(1, 0, 1, 2), read(1, 3, 4)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
    assertThat(check(write(1, 0, 1, 2), read(0, 3, 4))).isEqualTo(LinearizabilityResult.VIOLATED);
  }

  /** Each read alone could be explained. */
  @Test
  void readsMustBeMonotonic() {
    assertThat(check(write(1, 0, 1, 10), read(1, 2, 3), read(0, 4, 5)))
        .isEqualTo(LinearizabilityResult.VIOLATED);
    assertThat(check(write(1, 0, 1, 10), read(0, 2, 3), read(1, 4, 5)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
  }

  @Test
  void twoWritesCannotReplaceTheSameValue() {
    assertThat(check(write(1, 0, 1, 4), write(2, 0, 2, 3)))
        .isEqualTo(LinearizabilityResult.VIOLATED);
    assertThat(check(write(1, 2, 1, 4), write(2, 0, 2, 3)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
  }

  @Test
  void unansweredCallMayApplyLaterOrNever() {
    RecordedCall<Op, Integer> lost = unanswered("w", new Write("x", 1), 1);

    assertThat(check(lost, read(0, 2, 3))).isEqualTo(LinearizabilityResult.LINEARIZABLE);
    assertThat(check(lost, read(0, 2, 3), read(1, 4, 5)))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);
    assertThat(check(lost, read(1, 2, 3), read(0, 4, 5))).isEqualTo(LinearizabilityResult.VIOLATED);
    assertThat(check(read(1, 2, 3), unanswered("w", new Write("x", 1), 4)))
        .isEqualTo(LinearizabilityResult.VIOLATED);
  }

  @Test
  void keysAreCheckedIndependently() {
    List<RecordedCall<Op, Integer>> calls =
        List.of(
            answered("a", new Write("x", 1), 0, 1, 2),
            answered("a", new Read("y"), 0, 3, 4),
            answered("b", new Write("y", 5), 0, 5, 6),
            answered("b", new Read("x"), 1, 7, 8));

    assertThat(LinearizabilityChecker.checkEach(Op::register, REGISTER, calls, STEPS))
        .isEqualTo(LinearizabilityResult.LINEARIZABLE);

    List<RecordedCall<Op, Integer>> more = new ArrayList<>(calls);
    more.add(answered("b", new Read("y"), 0, 9, 10));
    assertThat(LinearizabilityChecker.checkEach(Op::register, REGISTER, more, STEPS))
        .isEqualTo(LinearizabilityResult.VIOLATED);
  }

  /** Thirty writes at a time in any order, and an answer that no order gives. */
  @Test
  void exhaustedSearchIsUndecided() {
    List<RecordedCall<Op, Integer>> calls = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      calls.add(unanswered("w" + i, new Write("x", i + 1), i));
    }
    calls.add(read(99, 100, 101));

    assertThat(LinearizabilityChecker.check(REGISTER, calls, 10_000))
        .isEqualTo(LinearizabilityResult.UNDECIDED);
  }

  /** Histories of a correct register pass with any timing, and fail with one forged reply. */
  @Test
  void distinguishesCorrectFromFaultyRegister() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      List<RecordedCall<Op, Integer>> calls = new ArrayList<>();
      int value = 0;
      for (int i = 1; i <= 40; i++) {
        long at = i * 1_000L; // the linearization point; other calls overlap it
        long began = at - random.nextInt(3_000) * 2L - 1;
        long ended = at + random.nextInt(3_000) * 2L + 1;
        boolean writes = random.nextBoolean();
        Op op = writes ? new Write("x", i) : new Read("x");
        calls.add(
            random.nextInt(10) == 0 && writes
                ? unanswered("c" + i, op, began)
                : answered("c" + i, op, value, began, ended));
        value = writes ? i : value;
      }
      assertThat(LinearizabilityChecker.check(REGISTER, calls, STEPS))
          .as("seed %d", seed)
          .isEqualTo(LinearizabilityResult.LINEARIZABLE);

      calls.add(answered("liar", new Read("x"), value + 1_000, 1, 100_000));
      assertThat(LinearizabilityChecker.check(REGISTER, calls, STEPS))
          .as("seed %d with a lie", seed)
          .isEqualTo(LinearizabilityResult.VIOLATED);
    }
  }
}

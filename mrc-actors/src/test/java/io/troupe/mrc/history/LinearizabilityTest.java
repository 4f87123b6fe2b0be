package io.troupe.mrc.history;

import static io.troupe.mrc.history.Call.answered;
import static io.troupe.mrc.history.Call.unanswered;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Histories that are known to be good or bad, on registers. */
final class LinearizabilityTest {
  private static final long STEPS = 1_000_000;

  private sealed interface Op {
    String register();
  }

  private record Read(String register) implements Op {}

  private record Write(String register, int value) implements Op {}

  /** A register that holds 0 at first; a write is answered with what it replaced. */
  private static final Model<Integer, Op, Integer> REGISTER =
      new Model<>() {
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

  private static Call<Op, Integer> read(int value, long began, long ended) {
    return answered("r", new Read("x"), value, began, ended);
  }

  private static Call<Op, Integer> write(int value, int replaced, long began, long ended) {
    return answered("w", new Write("x", value), replaced, began, ended);
  }

  @SafeVarargs
  @SuppressWarnings("varargs") // the array is only read
  private static Verdict check(Call<Op, Integer>... calls) {
    return Linearizability.check(REGISTER, List.of(calls), STEPS);
  }

  @Test
  void nothingIsLinearizable() {
    assertThat(check()).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void aReadBesideAWriteMaySeeEither() {
    assertThat(check(write(1, 0, 1, 4), read(0, 2, 3))).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(check(write(1, 0, 1, 4), read(1, 2, 3))).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void aReadBehindAWriteMustSeeIt() {
    assertThat(check(write(1, 0, 1, 2), read(1, 3, 4))).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(check(write(1, 0, 1, 2), read(0, 3, 4))).isEqualTo(Verdict.VIOLATED);
  }

  /** Each read alone could be explained. */
  @Test
  void whatOneHasReadNobodyReadsAsUndoneLater() {
    assertThat(check(write(1, 0, 1, 10), read(1, 2, 3), read(0, 4, 5))).isEqualTo(Verdict.VIOLATED);
    assertThat(check(write(1, 0, 1, 10), read(0, 2, 3), read(1, 4, 5)))
        .isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void twoWritesDoNotReplaceTheSame() {
    assertThat(check(write(1, 0, 1, 4), write(2, 0, 2, 3))).isEqualTo(Verdict.VIOLATED);
    assertThat(check(write(1, 2, 1, 4), write(2, 0, 2, 3))).isEqualTo(Verdict.LINEARIZABLE);
  }

  @Test
  void whatWasNotAnsweredMayHappenLaterOrNever() {
    Call<Op, Integer> lost = unanswered("w", new Write("x", 1), 1);

    assertThat(check(lost, read(0, 2, 3))).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(check(lost, read(0, 2, 3), read(1, 4, 5))).isEqualTo(Verdict.LINEARIZABLE);
    assertThat(check(lost, read(1, 2, 3), read(0, 4, 5))).isEqualTo(Verdict.VIOLATED);
    assertThat(check(read(1, 2, 3), unanswered("w", new Write("x", 1), 4)))
        .isEqualTo(Verdict.VIOLATED);
  }

  @Test
  void keysAreJudgedForThemselves() {
    List<Call<Op, Integer>> calls =
        List.of(
            answered("a", new Write("x", 1), 0, 1, 2),
            answered("a", new Read("y"), 0, 3, 4),
            answered("b", new Write("y", 5), 0, 5, 6),
            answered("b", new Read("x"), 1, 7, 8));

    assertThat(Linearizability.checkEach(Op::register, REGISTER, calls, STEPS))
        .isEqualTo(Verdict.LINEARIZABLE);

    List<Call<Op, Integer>> more = new ArrayList<>(calls);
    more.add(answered("b", new Read("y"), 0, 9, 10));
    assertThat(Linearizability.checkEach(Op::register, REGISTER, more, STEPS))
        .isEqualTo(Verdict.VIOLATED);
  }

  /** Thirty writes at a time in any order, and an answer that no order gives. */
  @Test
  void aSearchThatTakesTooLongSaysSo() {
    List<Call<Op, Integer>> calls = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      calls.add(unanswered("w" + i, new Write("x", i + 1), i));
    }
    calls.add(read(99, 100, 101));

    assertThat(Linearizability.check(REGISTER, calls, 10_000)).isEqualTo(Verdict.UNDECIDED);
  }

  /** Histories of a correct register pass with any timing, and fail with one forged reply. */
  @Test
  void tellsATrueRegisterFromOneThatLies() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      List<Call<Op, Integer>> calls = new ArrayList<>();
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
      assertThat(Linearizability.check(REGISTER, calls, STEPS))
          .as("seed %d", seed)
          .isEqualTo(Verdict.LINEARIZABLE);

      calls.add(answered("liar", new Read("x"), value + 1_000, 1, 100_000));
      assertThat(Linearizability.check(REGISTER, calls, STEPS))
          .as("seed %d with a lie", seed)
          .isEqualTo(Verdict.VIOLATED);
    }
  }
}

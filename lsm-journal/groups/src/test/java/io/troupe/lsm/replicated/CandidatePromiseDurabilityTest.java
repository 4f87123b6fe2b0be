package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A candidate whose own disk is slower than those of the others. */
final class CandidatePromiseDurabilityTest {
  private static final MemberId SELF = new MemberId("a");
  private static final List<MemberId> OTHERS = List.of(new MemberId("b"), new MemberId("c"));
  private static final Membership ALL = Membership.of(SELF, OTHERS.get(0), OTHERS.get(1));

  private final ReplicatedLog log =
      new ReplicatedLog(
          SELF, new LogReplicationSettings(100, 64), new LogSummary(Position.START, ALL), 0, 0);

  /** After a crash the candidate would otherwise reuse the epoch for different entries. */
  @Test
  void writesNothingInAnEpochThatIsNotOnItsDisk() {
    List<LogEffect> first = log.on(new LogInput.LeaseGained(), 0);
    var promise = (LogEffect.PersistPromise) first.getFirst();
    List<LogEffect> early = new ArrayList<>();
    for (MemberId other : OTHERS) {
      early.addAll(
          log.on(
              new LogInput.Received(
                  other, new LogMessage.Promised(promise.epoch(), Position.START, true)),
              1));
    }

    List<LogEffect> then = log.on(new LogInput.Persisted(promise.ticket()), 2);

    assertThat(early).noneMatch(LogEffect.Ship.class::isInstance);
    assertThat(then).anyMatch(LogEffect.Ship.class::isInstance);
  }
}

package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a master with a nearly full disk hands over if that helps. */
final class FullMasterHandOverTest {

  private static final GroupMemberId SELF = new GroupMemberId("a");
  private static final GroupMemberId B = new GroupMemberId("b");
  private static final GroupMemberId C = new GroupMemberId("c");
  private static final long EPOCH = 3;
  private static final long RETRY = 100;

  private final ReplicatedLogState state =
      new ReplicatedLogState(
          SELF,
          new LogReplicationSettings(RETRY, 64),
          new LogEpochIndex(LogPosition.START, VoterConfiguration.of(SELF, B, C)),
          EPOCH,
          0);
  private final ReplicatedLogMaster master = new ReplicatedLogMaster(state, EPOCH, 0);
  private final List<ReplicatedLogAction> released = new ArrayList<>();
  private long now;

  /** Advances time while the followers acknowledge every message. */
  private void advance(boolean spaceAtB, boolean spaceAtC) {
    for (int i = 0; i < 50; i++) {
      now += RETRY;
      state.now(now);
      master.onTick(now++);
      for (ReplicatedLogAction effect : state.takeEffects()) {
        switch (effect) {
          case ReplicatedLogAction.PersistEntries entries -> {
            state.persisted(entries.ticket());
            master.onPersisted();
          }
          case ReplicatedLogAction.Ship ship ->
              master.onAppended(
                  ship.to(),
                  new LogReplicationMessage.Appended(
                      EPOCH,
                      ship.upTo(),
                      state.committed(),
                      ship.to().equals(B) ? spaceAtB : spaceAtC),
                  now);
          case ReplicatedLogAction.ReleaseLease release -> released.add(release);
          default -> {}
        }
      }
    }
  }

  @Test
  void handsOverIfMajorityHasSpace() {
    advance(true, true);
    state.setHasSpace(false);
    advance(true, true);

    assertThat(released).isNotEmpty();
  }

  /** Writers retry during that time, and get an error in the end if no member takes over. */
  @Test
  void expectsTakeoverForLimitedTime() {
    advance(true, true);
    assertThat(master.isHandingOverForSpace()).isTrue();

    state.setHasSpace(false);
    state.now(now + 20 * RETRY);
    assertThat(master.isHandingOverForSpace()).isTrue();
    state.now(now + 30 * RETRY);
    assertThat(master.isHandingOverForSpace()).isFalse();
  }

  @Test
  void staysMasterIfOnlyMinorityHasSpace() {
    advance(true, false);
    state.setHasSpace(false);
    advance(true, false);

    assertThat(released).isEmpty();
    assertThat(master.quorumHasSpace(false)).isFalse();

    advance(true, true); // the master notices the freed space
    assertThat(released).contains(new ReplicatedLogAction.ReleaseLease(Optional.of(B)));
  }
}

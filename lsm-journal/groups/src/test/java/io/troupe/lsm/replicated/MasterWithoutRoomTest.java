package io.troupe.lsm.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that a master with a nearly full disk hands over if that helps. */
final class MasterWithoutRoomTest {

  private static final MemberId SELF = new MemberId("a");
  private static final MemberId B = new MemberId("b");
  private static final MemberId C = new MemberId("c");
  private static final long EPOCH = 3;
  private static final long RETRY = 100;

  private final LogState state =
      new LogState(
          SELF,
          new LogSettings(RETRY, 64),
          new Outline(Position.START, Membership.of(SELF, B, C)),
          EPOCH,
          0);
  private final Master master = new Master(state, EPOCH, 0);
  private final List<LogEffect> released = new ArrayList<>();
  private long now;

  /** Advances time while the followers acknowledge every message. */
  private void pass(boolean roomAtB, boolean roomAtC) {
    for (int i = 0; i < 50; i++) {
      now += RETRY;
      state.now(now);
      master.onTick(now++);
      for (LogEffect effect : state.takeEffects()) {
        switch (effect) {
          case LogEffect.PersistEntries entries -> {
            state.persisted(entries.ticket());
            master.onPersisted();
          }
          case LogEffect.Ship ship ->
              master.onAppended(
                  ship.to(),
                  new LogMessage.Appended(
                      EPOCH,
                      ship.upTo(),
                      state.committed(),
                      ship.to().equals(B) ? roomAtB : roomAtC),
                  now);
          case LogEffect.ReleaseLease release -> released.add(release);
          default -> {}
        }
      }
    }
  }

  @Test
  void toAMemberThatHasRoomWhereAMajorityDoes() {
    pass(true, true);
    state.room(false);
    pass(true, true);

    assertThat(released).isNotEmpty();
  }

  /** Writers retry during that time, and get an error in the end if no member takes over. */
  @Test
  void somebodyIsExpectedToHaveRoomForAWhile() {
    pass(true, true);
    assertThat(master.handsOverForRoom()).isTrue();

    state.room(false);
    state.now(now + 20 * RETRY);
    assertThat(master.handsOverForRoom()).isTrue();
    state.now(now + 30 * RETRY);
    assertThat(master.handsOverForRoom()).isFalse();
  }

  @Test
  void toNobodyWhereOnlyAMinorityHasRoom() {
    pass(true, false);
    state.room(false);
    pass(true, false);

    assertThat(released).isEmpty();
    assertThat(master.hasRoom(false)).isFalse();

    pass(true, true); // the master notices the freed space
    assertThat(released).contains(new LogEffect.ReleaseLease(Optional.of(B)));
  }
}

package io.troupe.mrc.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.session.SessionEvent;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

final class AdministrativeEvictionTest {
  private static final long HOLDER = 7;
  private static final List<Long> INODES = List.of(100L, 101L);
  private static final Set<DelegationSafetyRule> RULES = EnumSet.allOf(DelegationSafetyRule.class);

  private long millis;
  private final ExclusiveDelegationTable claims =
      new ExclusiveDelegationTable(Duration.ofHours(1), () -> millis, RULES, holder -> {});
  private final DelegationTable delegations =
      new DelegationTable(new NoEffects(), claims, () -> millis, 0, RULES);

  private static final class NoEffects implements DelegationTable.DelegationEffects {
    @Override
    public void recall(ActorRef<SessionEvent> session, DelegationRecall recall) {}

    @Override
    public void holderRecordChanged() {}

    @Override
    public void released(long holder) {}
  }

  @Test
  void aReaderThatWaitsForAnAbsentHolderGoesOnAfterItsEviction() {
    AtomicBoolean isRetried = new AtomicBoolean();
    claims.add(HOLDER, 1, INODES);
    claims.expired(HOLDER, millis, () -> {});
    assertThat(delegations.admits(0, INODES, () -> isRetried.set(true))).isFalse();
    millis += 5_000;
    delegations.tick();
    assertThat(delegations.usage()).containsExactly(new DelegationUsage(HOLDER, 5_000, 0, 2, 1));
    assertThat(isRetried).isFalse();

    delegations.evict(delegations.usage().getFirst());
    delegations.tick();

    assertThat(isRetried).isTrue();
    assertThat(delegations.admits(0, INODES, () -> {})).isTrue();
    assertThat(delegations.usage()).isEmpty();
  }

  @Test
  void aHolderWithoutClaimsKeepsItsLeaseUntilItExpires() {
    delegations.begin(Map.of(HOLDER, 1L));

    delegations.evict(delegations.usage().getFirst());

    assertThat(claims.isEvicted(HOLDER)).isFalse();
    assertThat(delegations.hasLease(HOLDER)).isTrue();
    millis += 3_001;
    delegations.tick();
    assertThat(delegations.usage()).isEmpty();
  }
}

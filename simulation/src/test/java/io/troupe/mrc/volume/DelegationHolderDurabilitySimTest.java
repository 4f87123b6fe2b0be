package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** A restarted MRC recalls delegations only from the holders that its records name. */
final class DelegationHolderDurabilitySimTest {
  private static final long HOLDER = 7;

  @Test
  void holderRecordSurvivesPowerLoss() {
    SeededSimulationRunner.each(
        20, DelegationHolderDurabilitySimTest::losePowerAfterLeaseIsGranted);
  }

  @Test
  void leaseContinuesAcrossRestartsButNotAcrossItsExpiry() {
    SimEventLoop events = new SimEventLoop(1);
    SimMrc mrc = startMrc(events);
    long first = acquireLease(events, mrc, HOLDER).continuityToken();
    for (int restart = 0; restart < 2; restart++) {
      mrc.kill();
      mrc.start();
      assertThat(acquireLease(events, mrc, HOLDER).continues(first)).isTrue();
    }

    events.runFor(Duration.ofSeconds(20));
    assertThat(mrc.namespace.holders()).as("the lease has expired").isEmpty();
    long second = acquireLease(events, mrc, HOLDER).continuityToken();
    mrc.kill();
    mrc.start();
    DelegationLease afterRestart = acquireLease(events, mrc, HOLDER);

    assertThat(afterRestart.recallsAll()).isTrue();
    assertThat(afterRestart.continues(second)).isTrue();
    assertThat(afterRestart.continues(first)).isFalse();
  }

  @Test
  void expiryIsDurableBeforeAnyLaterChange() {
    SimEventLoop events = new SimEventLoop(1);
    SimMrc mrc = startMrc(events);
    long expired = acquireLease(events, mrc, HOLDER).continuityToken();
    refuseRemovalAtExpiry(events, mrc);

    acquireLease(events, mrc, HOLDER + 1);
    mrc.losePower();
    mrc.start();

    assertThat(acquireLease(events, mrc, HOLDER).continues(expired)).isFalse();
  }

  @Test
  void refusedRemovalIsRetried() {
    SimEventLoop events = new SimEventLoop(1);
    SimMrc mrc = startMrc(events);
    acquireLease(events, mrc, HOLDER);
    refuseRemovalAtExpiry(events, mrc);

    events.runFor(Duration.ofSeconds(1));

    assertThat(mrc.namespace.holders()).isEmpty();
  }

  @Test
  void refusedRemovalDoesNotDeleteTheRecordOfTheNextLease() {
    SimEventLoop events = new SimEventLoop(1);
    SimMrc mrc = startMrc(events);
    acquireLease(events, mrc, HOLDER);
    refuseRemovalAtExpiry(events, mrc);

    long next = acquireLease(events, mrc, HOLDER).continuityToken();
    events.runFor(Duration.ofSeconds(1));

    assertThat(mrc.namespace.holders()).containsExactly(Map.entry(HOLDER, next));
  }

  private static void refuseRemovalAtExpiry(SimEventLoop events, SimMrc mrc) {
    mrc.refuseNextCommit();
    await(events, () -> !mrc.hasCommitsToRefuse(), Duration.ofSeconds(20));
    assertThat(mrc.namespace.holders()).containsKey(HOLDER);
  }

  private static void await(SimEventLoop events, BooleanSupplier isOver, Duration limit) {
    events.runUntil(isOver, limit.plusNanos(events.nanos()));
  }

  private static SimMrc startMrc(SimEventLoop events) {
    VolumePolicy policy =
        new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).with(MetadataDurability.INTERVAL);
    SimMrc mrc =
        new SimMrc(
            events,
            policy,
            (inode, copies) -> Result.failed(Errno.ENOSPC),
            EnumSet.allOf(DelegationSafetyRule.class),
            new SimMrc.Cluster() {});
    mrc.start();
    return mrc;
  }

  private static void losePowerAfterLeaseIsGranted(long seed) {
    SimEventLoop events = new SimEventLoop(seed);
    SimMrc mrc = startMrc(events);

    acquireLease(events, mrc, HOLDER - 1); // the first batch of an MRC is always synced
    acquireLease(events, mrc, HOLDER);
    mrc.losePower();

    assertThat(mrc.namespace.holders()).containsKey(HOLDER);
  }

  private static DelegationLease acquireLease(SimEventLoop events, SimMrc mrc, long holder) {
    CompletableFuture<Result<DelegationLease>> term = new CompletableFuture<>();
    mrc.ask(
        new VolumeCommand.RenewTerm(
            holder,
            1,
            SimActorRefs.session("mount-" + holder),
            100,
            List.of(),
            List.of(),
            false,
            SimActorRefs.to(term::complete),
            0,
            ""));
    await(events, term::isDone, Duration.ofSeconds(5));
    return term.join().orThrow();
  }
}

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
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A restarted MRC recalls delegations only from the holders that its records name. */
final class DelegationHolderDurabilitySimTest {
  private static final long HOLDER = 7;

  @Test
  void holderRecordSurvivesPowerLoss() {
    SeededSimulationRunner.each(
        20, DelegationHolderDurabilitySimTest::losePowerAfterLeaseIsGranted);
  }

  private static void losePowerAfterLeaseIsGranted(long seed) {
    SimEventLoop events = new SimEventLoop(seed);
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

    acquireLease(events, mrc, HOLDER - 1); // the first batch of an MRC is always synced
    acquireLease(events, mrc, HOLDER);
    mrc.losePower();

    assertThat(mrc.namespace.holders()).contains(HOLDER);
  }

  private static void acquireLease(SimEventLoop events, SimMrc mrc, long holder) {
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
            SimActorRefs.to(term::complete)));
    events.runUntil(term::isDone, Duration.ofSeconds(1));
    assertThat(term.join()).isInstanceOf(Result.Ok.class);
  }
}

package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test plays the coordinator of a real partition. */
class PartitionFreezeTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final long HOLD_MILLIS = 900;

  private final SimPartitionedVolume volume =
      new SimPartitionedVolume(new Random(1), 1, ProtocolVersions.NEWEST);
  private final List<Result<Attributes>> made = new ArrayList<>();

  @BeforeEach
  void initialize() {
    volume.runFor(100);
  }

  private <T> Result<T> ask(Function<ActorRef<Result<T>>, SnapshotRequest> request) {
    return volume.askAndWait(ROOT, r -> new VolumeCommand.Snapshots(request.apply(r)));
  }

  private Result<SnapshotRequest.Frozen> freeze(int attempt) {
    return ask(r -> new SnapshotRequest.Freeze(attempt, HOLD_MILLIS, 10, Set.of(), r));
  }

  private Result<Done> thaw(int attempt) {
    return ask(r -> new SnapshotRequest.Thaw(attempt, r));
  }

  private void startMkdir() {
    volume
        .node(ROOT)
        .process
        .server
        .handle(
            new VolumeCommand.MakeDirectory(
                ROOT, volume.name(), 0755, Caller.ROOT, SimActorRefs.to(made::add)));
  }

  private static void assertFails(Result<?> result, Errno errno) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @Test
  void waitsForTheBatchInFlightAndHoldsLaterChanges() {
    startMkdir();
    startMkdir();

    freeze(1).orThrow();
    assertThat(made).hasSize(1);
    volume.runFor(HOLD_MILLIS / 2);
    assertThat(made).hasSize(1);
    thaw(1).orThrow();
    volume.runFor(10);

    assertThat(made).hasSize(2);
  }

  @Test
  void failsIfItCannotQueueBehindTheBatchInFlight() {
    for (int i = 0; i <= 10_000; i++) {
      startMkdir();
    }

    assertFails(freeze(1), Errno.EAGAIN);
  }

  @Test
  void endsByItselfAndIsThenNotConfirmed() {
    freeze(1).orThrow();
    startMkdir();

    volume.runFor(HOLD_MILLIS + 10);

    assertThat(made).hasSize(1);
    assertFails(thaw(1), Errno.ETIMEDOUT);
  }

  @Test
  void isNotConfirmedAfterARestart() {
    freeze(1).orThrow();

    volume.node(ROOT).losePower();

    assertFails(thaw(1), Errno.ETIMEDOUT);
  }

  @Test
  void ignoresDelayedRequestsOfEarlierAttempts() {
    assertFails(thaw(1), Errno.ETIMEDOUT);
    assertFails(freeze(1), Errno.EAGAIN);
    freeze(2).orThrow();
    startMkdir();

    assertFails(thaw(1), Errno.ETIMEDOUT);
    volume.runFor(10);

    assertThat(made).isEmpty();
  }

  @Test
  void aScanForChangesNeedsAnOlderExistingSnapshot() {
    this.<Done>ask(
            r ->
                new SnapshotRequest.Install(
                    new SnapshotSet(1, 3, List.of(2, 3)), InformedStores.ALL, r))
        .orThrow();

    assertFails(scan(2, 3), Errno.EINVAL);
    assertFails(scan(2, 1), Errno.ESTALE);
    assertThat(scan(3, 2).orThrow().items()).isEmpty();
  }

  private Result<SnapshotScanPage<SnapshotInodeChange>> scan(int snapshot, int since) {
    return ask(r -> new SnapshotRequest.ScanInodes(snapshot, since, 0, Optional.empty(), r, true));
  }
}

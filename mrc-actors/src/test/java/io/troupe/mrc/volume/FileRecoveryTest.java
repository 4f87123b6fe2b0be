package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.file.FileEntity;
import io.troupe.mrc.file.FileState;
import io.troupe.mrc.file.UnfinishedFileWork;
import io.troupe.mrc.namespace.PersistenceIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real File beside a real Volume, both of which crash. The OSDs are scripted. */
final class FileRecoveryTest {
  private static final OsdId SOURCE = VolumeEntityFixture.OSD;
  private static final OsdId TARGET = new OsdId(new UUID(7, 2));
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @AutoClose private MrcNodeFixture node;
  private VolumeEntityFixture volume;
  private FileId id;
  private ActorRef<FileCommand> file;

  @BeforeEach
  void start(@TempDir Path dir) {
    node = MrcNodeFixture.start(dir);
    node.online(SOURCE);
    node.upgraded();
    volume =
        VolumeEntityFixture.serving(
            node, VolumeEntityFixture.settings(80, MetadataDurability.ALWAYS));
    id = new FileId(volume.partition().volume(), volume.file("a"));
    file = volume.startFile(id.inode());
  }

  @Test
  void aFileThatNeverPersistedHasItsState() {
    TestProbe<Result<FileState>> answer = node.probe();

    file.tell(new FileEntity.GetState(answer.ref()));

    answer.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(stored()));
    assertThat(stored().layout().orElseThrow().first().osds()).containsExactly(SOURCE);
    assertThat(wakeUps()).isEmpty();
  }

  @Test
  void truncateFinishesUnaskedAfterACrash() {
    var attempt = VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, 1), false);
    file.tell(
        new FileCommand.Truncate(
            attempt, 0, Optional.empty(), 0, node.system().ignoreRef(), Optional.empty(), 0, true));
    next(ReplicaCommand.Truncate.class).replyTo().tell(DONE);
    next(ReplicaCommand.Truncate.class);
    assertThat(stored().pendingTruncate()).contains(new PendingTruncate(1, 0));

    crashAndRecover();

    ReplicaCommand.Truncate repeated = next(ReplicaCommand.Truncate.class);
    assertThat(repeated.truncateEpoch()).isEqualTo(1);
    repeated.replyTo().tell(DONE);
    awaitStored(state -> state.pendingTruncate().isEmpty());
  }

  @Test
  void sizeRecoveryDoesNotWaitForAPartOnADecommissionedOsd() {
    OsdId lost = OsdId.of("3f2a9c1e-7b54-4d08-9e61-5c0a7d2b8f13");
    node.decommissioned(lost);
    TestProbe<Result<SyncedSizeAndMtime>> answer = node.probe();

    node.kit()
        .spawn(
            Behaviors.<VolumeCommand>setup(
                context -> {
                  new ActorBackedPartitionServices(
                          context,
                          volume.partition(),
                          volume.probes().entities(),
                          MrcNodeFixture.TIMEOUT)
                      .askSyncedEnd(lost.inPart(3), id.inode(), answer.ref()::tell);
                  return Behaviors.receiveMessage(
                      message -> {
                        ((ActorBackedPartitionServices.ScheduledAction) message).action().run();
                        return Behaviors.stopped();
                      });
                }));

    answer.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(SyncedSizeAndMtime.NONE));
  }

  @Test
  void migrationFinishesUnaskedAfterACrash() {
    beginMigration();

    crashAndRecover();

    answerMove(Result.ok(new FileMigrationProgress(Optional.of(TARGET), true, 9, List.of())));
    awaitStored(state -> state.migration().isEmpty());
    assertThat(stored().layout().orElseThrow().first().osds()).containsExactly(TARGET);
    assertThat(wakeUps()).isEmpty();
  }

  @Test
  void failureInTheBackgroundEndsTheMigrationAndReachesItsCaller() {
    TestProbe<Result<ReplicasStatus>> caller = beginMigration();
    passRetryDelay();

    answerMove(Result.failed(Errno.ENOSPC, "full"));
    file.tell(new FileCommand.SetReplicas(1, caller.ref()));

    caller.expectMessage(MrcNodeFixture.TIMEOUT, Result.failed(Errno.ENOSPC, "full"));
    assertThat(stored().migration()).isEmpty();
  }

  private TestProbe<Result<ReplicasStatus>> beginMigration() {
    node.draining(SOURCE, TARGET);
    TestProbe<Result<ReplicasStatus>> caller = node.probe();
    file.tell(new FileCommand.SetReplicas(1, caller.ref()));
    answerMove(Result.ok(new FileMigrationProgress(Optional.of(TARGET), false, 5, List.of())));
    caller.expectMessage(MrcNodeFixture.TIMEOUT, Result.ok(new ReplicasStatus(1, 0, 5)));
    assertThat(stored().migration()).hasValue(1);
    assertThat(wakeUps()).containsExactly(FileEntity.Resume.MIGRATION);
    return caller;
  }

  private void crashAndRecover() {
    node.kill(file);
    volume.restart();
    file = volume.startFile(id.inode());
    passRetryDelay();
  }

  private void passRetryDelay() {
    TestProbe<Result<FileState>> answer = node.probe();
    file.tell(new FileEntity.GetState(answer.ref())); // waits for the recovery, and for any write
    answer.receiveMessage(MrcNodeFixture.TIMEOUT);
    node.awaitHandled(file);
    node.advanceTime(Duration.ofSeconds(1));
  }

  private void answerMove(Result<FileMigrationProgress> progress) {
    next(ReplicaCommand.Move.class).replyTo().tell(progress);
  }

  private <C> C next(Class<C> command) {
    return command.cast(volume.probes().expectReplicaCommand().message());
  }

  private List<FileCommand> wakeUps() {
    List<FileCommand> sent = new ArrayList<>();
    UnfinishedFileWork.resume(node.store(), volume.partition(), (_, resume) -> sent.add(resume));
    return sent;
  }

  private void awaitStored(Predicate<FileState> condition) {
    node.probe().awaitAssert(MrcNodeFixture.TIMEOUT, () -> assertThat(stored()).matches(condition));
  }

  private FileState stored() {
    DurableStateStore<?> states =
        DurableStateStoreRegistry.get(node.system().classicSystem())
            .getDurableStateStoreFor(DurableStateStore.class, "lsm-journal.durable-state");
    return (FileState)
        states
            .getObject(PersistenceIds.ofFile(id))
            .toCompletableFuture()
            .join()
            .value()
            .orElseThrow();
  }
}

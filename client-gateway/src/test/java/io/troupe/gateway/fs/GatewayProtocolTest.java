package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.io.FileDataLocator;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIo;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The protocol of a real gateway actor. A probe plays the Volume, and no timer fires. */
final class GatewayProtocolTest {
  private static final ActorTestKit KIT =
      ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  /** No server knows of the locks of an inode that is not live. */
  private static final long NOT_LIVE = SnapshotInodeNumbers.snapshotsDirectoryOf(1);

  private final TestProbe<VolumeCommand> volume = KIT.createTestProbe();
  private final VolumeGatewayActor gateway = VolumeGatewayActor.spawn(KIT.system());

  @BeforeEach
  void openVolume() {
    SimTimer timer = new SimTimer(1);
    RetryExecutor retry = new RetryExecutor(timer, LIMIT);
    var cluster =
        new FakeSingleFileCluster(timer) {
          @Override
          public <T> CompletionStage<Result<T>> askVolume(
              PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
            return AskPattern.ask(volume.ref(), command::apply, LIMIT, KIT.scheduler());
          }
        };
    var unused =
        new VolumeFileSystem(
            new VolumeId(new UUID(0, 1)),
            cluster,
            new MetadataRpcClient(cluster, retry, MetadataDurability.ALWAYS).in(gateway),
            new StripedIo(new ThrottledObjectIo(cluster, retry, FileDataLocator.UNKNOWN)),
            retry,
            KIT.<SessionEvent>createTestProbe().ref(),
            timer,
            new WriteMemoryBudget(0, LIMIT, timer));
  }

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  private <T> Result<T> answer(GatewayRequest<T> request) {
    var reply = gateway.ask(request).toCompletableFuture();
    assertThat(reply).succeedsWithin(LIMIT);
    return reply.join();
  }

  private static GatewayRequest.SetLock lockFor(int owner) {
    Lock lock = new Lock(new LockOwner(0, owner, false), owner, true, 0, 9, owner);
    return new GatewayRequest.SetLock(NOT_LIVE, lock, true, owner);
  }

  @Test
  void aRequestThatWaitsForTheVolumeDelaysNoOther() {
    var slow = gateway.ask(new GatewayRequest.Lookup(1, Name.of("missing")));
    var lookup = volume.expectMessageClass(VolumeCommand.Lookup.class, LIMIT);
    var fast = gateway.ask(new GatewayRequest.ListXattrs(2));
    Result<List<Name>> names = Result.ok(List.of(Name.of("user.a")));

    volume.expectMessageClass(VolumeCommand.ListXattrs.class, LIMIT).replyTo().tell(names);

    assertThat(fast).succeedsWithin(LIMIT).isEqualTo(names);
    assertThat(slow).isNotDone();
    lookup.replyTo().tell(Result.failed(Errno.ENOENT));
    assertThat(slow).succeedsWithin(LIMIT).isEqualTo(Result.failed(Errno.ENOENT));
  }

  @Test
  void refusesInvalidRequestsItself() {
    assertThat(answer(new GatewayRequest.Read(7, 0, MemorySegment.ofArray(new byte[1]))))
        .isEqualTo(OpenFileTable.badHandle(7));
    assertThat(answer(new GatewayRequest.Unlink(NOT_LIVE, Name.of("a"))))
        .isEqualTo(Result.failed(Errno.EROFS, "snapshots are read-only"));
  }

  @Test
  void aReleasedLockPassesToTheWaiterThatWasNotCancelled() {
    answer(lockFor(1)).orThrow();
    var cancelled = gateway.ask(lockFor(2));
    var waiting = gateway.ask(lockFor(3));

    assertThat(answer(new GatewayRequest.CancelLock(2))).isEqualTo(DONE);
    assertThat(waiting).isNotDone();
    assertThat(answer(new GatewayRequest.UnlockHandle(NOT_LIVE, 1))).isEqualTo(DONE);

    assertThat(cancelled).succeedsWithin(LIMIT).isEqualTo(Result.failed(Errno.EINTR));
    assertThat(waiting).succeedsWithin(LIMIT).isEqualTo(Result.ok(false));
    assertThat(answer(new GatewayRequest.FindConflict(NOT_LIVE, lockFor(1).lock())).orThrow())
        .contains(lockFor(3).lock());
  }

  @Test
  void aCloseFailsWaitingLocksAndTheStoppedActorStillAnswers() {
    answer(lockFor(1)).orThrow();
    var waiting = gateway.ask(lockFor(2));
    assertThat(answer(new GatewayRequest.IsDone()).orThrow()).isFalse();

    gateway.tell(new GatewayCommand.Close());
    gateway.stop();

    assertThat(waiting).succeedsWithin(LIMIT).isEqualTo(Result.failed(Errno.EINTR));
    assertThat(answer(new GatewayRequest.IsDone()).orThrow()).isTrue();
  }

  @Test
  void pollsAChangeFeedForACallerOutsideTheActor() {
    CompletionStage<Object> notices = gateway.forward(new AdminRequest.PollFeed(0, 5, true));

    volume
        .expectMessageClass(VolumeCommand.Watch.class, LIMIT)
        .replyTo()
        .tell(Result.failed(Errno.ESTALE));

    assertThat(notices).succeedsWithin(LIMIT).isEqualTo(Result.failed(Errno.ESTALE));
  }
}

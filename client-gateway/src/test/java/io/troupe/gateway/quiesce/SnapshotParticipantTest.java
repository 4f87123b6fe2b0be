package io.troupe.gateway.quiesce;

import static io.troupe.actors.snapshot.QuiesceStep.Action.FLUSH;
import static io.troupe.actors.snapshot.QuiesceStep.Action.HOLD;
import static io.troupe.actors.snapshot.QuiesceStep.Action.RUN;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.ObjectIo;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import scala.runtime.BoxedUnit;

/** The test plays the coordinator, and answers one poll at a time. */
class SnapshotParticipantTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 7));
  private static final Result<Done> OK = Result.ok(Done.DONE);
  private static final long HOLD_MILLIS = 900;

  private final SimTimer timer = new SimTimer(1);
  private final List<SnapshotRequest> requests = new ArrayList<>();
  private final List<CompletableFuture<Result<Done>>> flushes = new ArrayList<>();
  private final List<String> started = new ArrayList<>();
  private int protocol = ProtocolVersions.RELEASE_0_3;
  private boolean isDone;
  private long steps;

  private final SnapshotParticipant participant =
      new SnapshotParticipant(
          VOLUME,
          new Cluster(),
          timer,
          new SnapshotParticipant.Client(1, "test", this::flush, () -> isDone));

  private final class Cluster extends StubClusterRpcClient {
    @Override
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      CompletableFuture<Result<T>> reply = new CompletableFuture<>();
      ActorRef<Result<T>> replyTo =
          new FunctionRef<>(
              new RootActorPath(Address.apply("pekko", "test"), "/").child("reply"),
              (message, self) -> {
                reply.complete(message);
                return BoxedUnit.UNIT;
              });
      requests.add(((VolumeCommand.Snapshots) command.apply(replyTo)).request());
      return reply;
    }

    @Override
    public ClusterView view() {
      return new ClusterView(
          ViewVersion.NONE, List.of(), List.of(), Optional.empty(), protocol, List.of());
    }
  }

  private CompletionStage<Result<Done>> flush() {
    flushes.add(new CompletableFuture<>());
    return flushes.getLast();
  }

  private SnapshotRequest.Poll poll() {
    return (SnapshotRequest.Poll) requests.getLast();
  }

  private void announce(QuiesceStep.Action action) {
    announce(action, InformedStores.ALL);
  }

  private void announce(QuiesceStep.Action action, InformedStores informed) {
    poll().replyTo().tell(Result.ok(new QuiesceStep(++steps, action, HOLD_MILLIS, informed)));
  }

  /** Submits a change, which runs until the test completes the result. */
  private CompletableFuture<Done> change(String name) {
    CompletableFuture<Done> end = new CompletableFuture<>();
    var unused =
        participant.change(
            () -> {
              started.add(name);
              return end;
            });
    return end;
  }

  private void register() {
    participant.register();
    announce(RUN);
  }

  private void runMillis(long millis) {
    timer.runFor(Duration.ofMillis(millis));
  }

  @Test
  void theFirstChangeWaitsUntilTheCoordinatorKnowsTheClient() {
    change("a").complete(Done.DONE);
    assertThat(started).isEmpty();
    assertThat(poll().hasChanged()).isFalse();

    announce(RUN);

    assertThat(started).containsExactly("a");
    assertThat(poll().hasChanged()).isTrue();
  }

  @Test
  void aClientThatJoinsDuringAHoldChangesNothing() {
    change("a").complete(Done.DONE);

    announce(HOLD);
    flushes.getLast().complete(OK);

    assertThat(started).isEmpty();
    assertThat(poll().hasChanged()).isFalse();
  }

  @Test
  void anUnreachableCoordinatorDelaysChangesOnlyOnce() {
    change("a").complete(Done.DONE);

    runMillis(1_300);
    change("b").complete(Done.DONE);
    runMillis(10_000);
    change("c").complete(Done.DONE);

    assertThat(started).containsExactly("a", "b", "c");
    assertThat(requests).hasSizeBetween(5, 12);
  }

  @Test
  void aChangeAfterASuspensionWaitsForANewLease() {
    register();
    timer.advance(QuiesceStep.SILENCE_LIMIT);

    change("a").complete(Done.DONE);
    announce(RUN);
    assertThat(started).as("after the reply to an old poll").isEmpty();
    announce(RUN);

    assertThat(started).containsExactly("a");
  }

  @Test
  void aFlushWaitsOnlyForEarlierChanges() {
    register();
    CompletableFuture<Done> earlier = change("earlier");

    announce(FLUSH);
    var unused = change("later");
    assertThat(flushes).isEmpty();
    earlier.complete(Done.DONE);
    assertThat(poll().outcome()).isEmpty();
    flushes.getLast().complete(Result.failed(Errno.EIO));

    assertThat(started).containsExactly("earlier", "later");
    assertThat(poll().outcome()).contains(Result.failed(Errno.EIO));
  }

  @Test
  void aHoldWaitsForAChangeThatHasOutlastedAnEarlierStep() {
    register();
    CompletableFuture<Done> slow = change("slow");
    announce(FLUSH);

    announce(HOLD);
    assertThat(flushes).isEmpty();
    slow.complete(Done.DONE);

    assertThat(flushes).isNotEmpty();
  }

  @Test
  void theFlushOfAnEarlierStepDoesNotCompleteAHold() {
    register();
    announce(FLUSH);
    announce(HOLD);

    flushes.getFirst().complete(OK);
    assertThat(poll().outcome()).isEmpty();
    flushes.getLast().complete(OK);

    assertThat(poll().outcome()).contains(OK);
  }

  @Test
  void heldCallsResumeInOrderAndTheHoldIsConfirmed() {
    register();
    announce(HOLD);

    change("write").complete(Done.DONE);
    var unused =
        participant.afterQueued(() -> CompletableFuture.completedFuture(started.add("close")));
    change("unlink").complete(Done.DONE);
    assertThat(started).isEmpty();
    announce(RUN);

    assertThat(started).containsExactly("write", "close", "unlink");
    assertThat(poll().outcome()).contains(OK);
  }

  @Test
  void aHoldEndsByItselfAndIsThenNotConfirmed() {
    register();
    announce(HOLD);
    change("a").complete(Done.DONE);

    runMillis(HOLD_MILLIS);
    assertThat(started).containsExactly("a");
    announce(RUN);

    assertThat(poll().outcome()).contains(Result.failed(Errno.ETIMEDOUT));
  }

  @Test
  void neitherAFailedPollNorAnEarlierTimerEndsAHold() {
    register();
    announce(HOLD);
    announce(RUN);
    runMillis(HOLD_MILLIS - 100);
    announce(HOLD);
    change("a").complete(Done.DONE);

    poll().refuse(Errno.EAGAIN, "no master");
    runMillis(500);

    assertThat(started).isEmpty();
  }

  @Test
  void anUninformedStoreGetsOnlyReads() {
    OsdId informed = new OsdId(new UUID(0, 1));
    OsdId other = new OsdId(new UUID(0, 2));
    ObjectIo io =
        participant.guard(
            (osd, request, memory, timeout) -> {
              started.add(request.kind() + (osd.equals(informed) ? " informed" : " other"));
              return new CompletableFuture<>();
            });
    register();
    announce(RUN, new InformedStores(false, Set.of(informed)));

    for (ObjectRequest.Kind kind :
        List.of(ObjectRequest.Kind.READ, ObjectRequest.Kind.WRITE, ObjectRequest.Kind.PUNCH)) {
      for (OsdId osd : List.of(informed, other)) {
        var unused =
            io.transfer(
                osd,
                ObjectRequest.of(
                    kind,
                    ObjectTarget.live(new FileId(VOLUME, 2), 0, 1),
                    new ObjectExtent(0, 0, 1)),
                MemorySegment.NULL,
                Duration.ZERO);
      }
    }

    assertThat(started)
        .containsExactly("READ informed", "READ other", "WRITE informed", "PUNCH informed");
    assertThat(participant.areAllStoresInformed()).isFalse();
  }

  @Test
  void leavingReleasesTheHeldCallsAndEndsThePolls() {
    register();
    announce(HOLD);
    change("a").complete(Done.DONE);

    var unused = participant.leave();
    runMillis(10_000);
    change("b").complete(Done.DONE);

    assertThat(started).containsExactly("a", "b");
    assertThat(requests.getLast()).isInstanceOf(SnapshotRequest.Leave.class);
  }

  @Test
  void leavingEndsOnlyWhenACoordinatorHasAnswered() {
    register();
    var unused = participant.leave();
    requests.getLast().refuse(Errno.EAGAIN, "no master");
    runMillis(1_000);
    CompletionStage<Result<Done>> left = participant.leave();
    assertThat(left).isNotDone();

    ((SnapshotRequest.Leave) requests.getLast()).replyTo().tell(OK);

    assertThat(left).isCompletedWithValue(OK);
  }

  @Test
  void aClosedVolumeLeavesByItself() {
    register();
    isDone = true;

    announce(RUN);

    assertThat(requests.getLast()).isInstanceOf(SnapshotRequest.Leave.class);
  }

  @Test
  void pollsOnlyAfterTheClusterIsUpgraded() {
    protocol = ProtocolVersions.RELEASE_0_2;
    change("a").complete(Done.DONE);
    assertThat(started).containsExactly("a");
    assertThat(requests).isEmpty();

    protocol = ProtocolVersions.RELEASE_0_3;
    change("b").complete(Done.DONE);

    assertThat(requests).hasSize(1);
  }
}

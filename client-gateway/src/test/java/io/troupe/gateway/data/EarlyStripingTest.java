package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** A writer asks for further replica sets only if that can make it faster. */
final class EarlyStripingTest {
  private static final int MIB = 1 << 20;
  private static final StripingPolicy STRIPING = new StripingPolicy(MIB, 1);
  private static final OsdId SET = OsdId.ofSet(1);

  private final SimTimer timer = new SimTimer(0);
  private final List<FileCommand.Grow> requests = new ArrayList<>();
  private int hosts = 3;
  private Result<ReplicaLocationList> reply =
      Result.ok(
          ReplicaLocationList.ofSpans(
              2,
              STRIPING,
              List.of(SET, OsdId.ofSet(2).inPart(1)),
              List.of(
                  new ReplicaLocationList.Span(4, List.of(0)),
                  new ReplicaLocationList.Span(256, List.of(0, 1)))));

  private final class Cluster extends StubClusterRpcClient {
    @Override
    public ClusterView view() {
      List<RegisteredNode> osds = IntStream.range(0, 3).mapToObj(this::osd).toList();
      var members = PartitionRecord.first(osds.stream().map(osd -> osd.record().node()).toList());
      return new ClusterView(
          ViewVersion.NONE,
          osds,
          List.of(),
          Optional.empty(),
          ProtocolVersions.NEWEST,
          List.of(new ReplicaSet(1, members, false, List.of(), 0)));
    }

    private RegisteredNode osd(int number) {
      var stream = new StreamEndpoint("host" + number % hosts, "", "");
      var record =
          NodeRegistrationFixtures.create(
              new NodeId(new UUID(0, number)),
              List.of(Role.OSD),
              "h:1",
              Optional.of(stream),
              1L << 40,
              1L << 40);
      return new RegisteredNode(record, true, 0, 0, false, false, 0, false);
    }

    @Override
    public <T> CompletionStage<Result<T>> askFile(
        FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
      TestInbox<Result<T>> inbox = TestInbox.create();
      FileCommand.Grow grow = (FileCommand.Grow) command.apply(inbox.getRef());
      requests.add(grow);
      grow.replyTo().tell(reply);
      return timer.delayed(Duration.ofMillis(1), inbox.receiveMessage());
    }
  }

  private final LayoutGrowthClient growth;
  private OpenInode open;

  EarlyStripingTest() {
    Cluster cluster = new Cluster();
    RetryExecutor retry = new RetryExecutor(timer, Duration.ofSeconds(5));
    MetadataRpcClient mrc = new MetadataRpcClient(cluster, retry, MetadataDurability.INTERVAL);
    growth =
        new LayoutGrowthClient(
            new FileAllocationQueries(cluster, mrc), timer, () -> AsyncResultCombinators.ok(0L));
    open = newFile(mrc);
  }

  private static OpenInode newFile(MetadataRpcClient mrc) {
    FileTime time = FileTime.EPOCH;
    var file =
        new AttributesAndLayout(
            new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, time, time, time),
            Optional.of(
                new ReplicaLocationList(1, List.of(new ReplicaLocation(STRIPING, List.of(SET))))),
            Optional.empty());
    return new OpenInode(
        new FileId(new VolumeId(new UUID(1, 1)), 9),
        file,
        new ClosedFileLossTracker(),
        new FileFlusher.FileEnvironment(mrc, 9),
        FlushSafetyRules.ALL);
  }

  private void append(int writes, int bytes, int millisEach) {
    for (int i = 0; i < writes; i++) {
      long end = open.content().sizeBytes() + bytes;
      if (!growth.admits(open, end - bytes, end)) {
        await(growth.extend(open, end));
      }
      await(
          growth.timed(
              open,
              bytes,
              () ->
                  timer.delayed(
                      Duration.ofMillis(millisEach),
                      Result.ok(
                          open.content()
                              .writeBuffered(open.content().target(), end, FileTime.EPOCH)))));
    }
  }

  private <T> void await(CompletionStage<Result<T>> stage) {
    CompletableFuture<Result<T>> result = stage.toCompletableFuture();
    timer.runUntil(result::isDone, Duration.ofHours(1));
    assertThat(result.join()).isInstanceOf(Result.Ok.class);
  }

  @Test
  void aWriterBehindAFullLinkReleasesTheRestOfItsFirstSpan() {
    append(30, MIB, 200);

    assertThat(requests).hasSize(1).allMatch(r -> r.releases() && r.writtenBytes() == 4L * MIB);
    assertThat(open.content().target().xlocs()).isEqualTo(reply.orThrow());
  }

  @Test
  void afterAFailureNoWritePassesThePossibleFence() {
    reply = Result.failed(Errno.EIO);
    append(4, MIB, 200);
    assertThat(growth.admits(open, 4L * MIB, 5L * MIB)).isFalse();

    await(timer.delayed(Duration.ofSeconds(2), Result.ok(0)));

    assertThat(growth.admits(open, 4L * MIB, 5L * MIB)).isFalse();
    assertThat(requests).hasSize(1);
  }

  @Test
  void replicasOnOneHostShareNoLink() {
    hosts = 1;

    append(30, MIB, 200);

    assertThat(requests).isEmpty();
  }

  @Test
  void neitherAFailoverNorSmallWritesLookLikeAFullLink() {
    append(8, MIB, 1);
    append(1, MIB, 4_000);
    append(1, MIB, 1);
    append(1_000, 4096, 10);

    assertThat(requests).isEmpty();
  }

  @Test
  void theNextFileExpectsAFullLinkForAWhile() {
    append(8, MIB, 200);
    open = newFile(growth.space().mrc());
    append(8, MIB, 1);
    assertThat(requests).hasSize(2);

    await(timer.delayed(Duration.ofSeconds(10), Result.ok(0)));
    open = newFile(growth.space().mrc());
    append(8, MIB, 1);

    assertThat(requests).hasSize(2);
  }
}

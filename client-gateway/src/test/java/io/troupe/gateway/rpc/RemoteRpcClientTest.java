package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.ClusterViewFixtures;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.relay.ClientReplyEnvelope;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.sharding.LatestClusterViewHolder;
import io.troupe.sharding.link.NodeHandshakeInfo;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Routing and failure handling, against nodes that answer at once or as the test says. */
@Timeout(60)
final class RemoteRpcClientTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(0, 1)), 0);

  private final KryoSerializer serializer = KryoSerializer.withoutActorSystem();
  private final FakeNode a = new FakeNode(1);
  private final FakeNode b = new FakeNode(2);
  private final FakeNode c = new FakeNode(3);
  private final List<FakeNode> nodes = List.of(a, b, c);
  private final LatestClusterViewHolder view = new LatestClusterViewHolder();
  private final SeedAddresses seedAddresses = new SeedAddresses("ip1:1");
  private final ClientRequestRouter links =
      new ClientRequestRouter(
          news -> this::dial,
          new ClientConnectionDependencies.Standalone(
              TlsContext.NONE, serializer, ConfigFactory.empty()),
          view::get,
          seedAddresses);

  @AutoClose
  private final RemoteRpcClient port =
      new RemoteRpcClient(links, view, Optional.empty(), LONG, LONG, LONG);

  private volatile FakeNode master = a;
  private volatile FakeNode namedAsMaster = a;
  private volatile boolean namesResolve = true;

  private final class FakeNode implements ClientToNodeConnection {
    final int number;
    final NodeId id;
    final List<Object> requests = new CopyOnWriteArrayList<>();
    final CompletableFuture<byte[]> late = new CompletableFuture<>();
    volatile boolean isDead;
    volatile boolean hangs;

    FakeNode(int number) {
      this.number = number;
      this.id = new NodeId(new UUID(0, number));
    }

    @Override
    public NodeHandshakeInfo peer() {
      return new NodeHandshakeInfo(id, Optional.empty(), true, "");
    }

    @Override
    public CompletableFuture<byte[]> ask(byte[] request, Duration limit) {
      Object command = serializer.fromBinary(request, new ReplyToPlaceholder<>());
      requests.add(command);
      if (hangs || isDead) {
        return hangs ? late : CompletableFuture.failedFuture(new IOException("reset"));
      }
      return CompletableFuture.completedFuture(
          encode(
              command instanceof ClientRequestEnvelope.ToDirectory(DirServiceCommand.GetNews g)
                  ? ClusterViewDelta.none(g.known())
                  : master == this
                      ? usageOf(this)
                      : Result.failed(Errno.EAGAIN, "not the master")));
    }

    @Override
    public boolean isClosed() {
      return isDead;
    }

    @Override
    public boolean isOverdue(long nowNanos) {
      return hangs && !requests.isEmpty();
    }

    @Override
    public boolean ping() {
      return !hangs;
    }

    @Override
    public void close() {
      late.completeExceptionally(new IOException("closed"));
    }
  }

  private byte[] encode(Object answer) {
    return serializer.toBinary(new ClientReplyEnvelope(answer, Optional.of(namedAsMaster.id)));
  }

  private CompletableFuture<ClientToNodeConnection> dial(String address) {
    return nodes.stream()
        .filter(
            n ->
                address.endsWith(n.number + ":1")
                    && !n.isDead
                    && (namesResolve || address.startsWith("ip")))
        .findAny()
        .map(CompletableFuture::<ClientToNodeConnection>completedFuture)
        .orElseGet(() -> CompletableFuture.failedFuture(new IOException("refused")));
  }

  @BeforeEach
  void register() {
    RegisteredVolume volume =
        new RegisteredVolume(
            PARTITION.volume(),
            "home",
            new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0),
            List.of(PartitionRecord.first(List.of(a.id, b.id, c.id))),
            VolumeRecord.State.ACTIVE);
    List<RegisteredNode> services =
        nodes.stream()
            .map(
                n ->
                    NodeRegistrationFixtures.create(
                        n.id, List.of(Role.MRC), "name" + n.number + ":1", Optional.empty(), 1, 1))
            .map(record -> new RegisteredNode(record, true, 0, 0, false, false, 0, false))
            .toList();
    view.update(ClusterViewFixtures.create(new ViewVersion(1, 1), services, List.of(volume)));
  }

  private static Result<VolumeUsage> usageOf(FakeNode node) {
    return Result.ok(new VolumeUsage(node.number, 0, 0, List.of(), List.of(), List.of()));
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(50, TimeUnit.SECONDS).join();
  }

  private Result<VolumeUsage> usage() {
    return get(port.<VolumeUsage>askVolume(PARTITION, VolumeCommand.GetUsage::new));
  }

  private static void assertFails(Result<?> result, Errno errno, String why) {
    assertThat(result)
        .isInstanceOfSatisfying(
            Result.Failed.class,
            f -> {
              assertThat(f.errno()).isEqualTo(errno);
              assertThat(f.detail()).contains(why);
            });
  }

  @Test
  void followsAHintAtOnceAndThenAsksOnlyTheMaster() {
    master = c;
    namedAsMaster = c;

    assertThat(List.of(usage(), usage(), usage())).containsOnly(usageOf(c));
    assertThat(a.requests).hasSize(1);
    assertThat(b.requests).isEmpty();
  }

  @Test
  void findsTheNewMasterWhileMembersStillNameTheDeadOne() {
    assertThat(usage()).isEqualTo(usageOf(a));

    a.isDead = true;
    master = c;

    assertThat(usage()).isEqualTo(usageOf(c));
  }

  @Test
  void leavesACutOffMasterThatStillNamesItself() {
    master = b;

    assertThat(List.of(usage(), usage())).containsOnly(usageOf(b));
    assertThat(a.requests).hasSize(1);
  }

  @Test
  void aLongRequestDoesNotWaitForAHungNode() {
    a.hangs = true;
    master = b;

    assertThat(usage()).isEqualTo(usageOf(b));
  }

  @Test
  void neverRepeatsAChange() {
    master = b;
    namedAsMaster = b;

    Result<Done> result =
        get(port.<Done>askVolume(PARTITION, r -> new VolumeCommand.Unlink(1, Name.of("a"), r)));

    assertFails(result, Errno.EAGAIN, "not the master");
    assertThat(b.requests).isEmpty();
  }

  @Test
  void aSlowGatewayIsReplacedButMayStillAnswer() {
    a.hangs = true;
    CompletionStage<Result<Done>> removed =
        port.askDirectory(r -> new DirServiceCommand.RemoveVolume("home", r));

    TestConditionPoller.holds(
        "another gateway is used",
        Duration.ofSeconds(50),
        () -> {
          port.refresh();
          return !seedAddresses.last().endsWith("1:1");
        });
    a.late.complete(encode(Result.ok(Done.DONE)));

    assertThat(get(removed)).isEqualTo(Result.ok(Done.DONE));
  }

  @Test
  void reachesANodeWhoseNameDoesNotResolveAtTheGivenAddress() {
    namesResolve = false;
    get(port.refresh());

    assertThat(usage()).isEqualTo(usageOf(a));
  }

  @Test
  void failsWithoutWaitingWhileAllNodesAreDownAndRecovers() {
    nodes.forEach(node -> node.isDead = true);
    assertFails(usage(), Errno.EAGAIN, "cannot connect");

    a.isDead = false;
    TestConditionPoller.holds(
        "it reconnects", Duration.ofSeconds(50), () -> usage().equals(usageOf(a)));
  }

  @Test
  void anUnansweredRequestTimesOut() {
    a.hangs = true;
    RemoteRpcClient hasty =
        new RemoteRpcClient(links, view, Optional.empty(), LONG, LONG, Duration.ofMillis(10));

    assertFails(
        get(hasty.<Done>askDirectory(r -> new DirServiceCommand.RemoveVolume("home", r))),
        Errno.EIO,
        "did not answer in time");
  }

  @Test
  void aRequestThatCannotBeSerializedFailsWithAValue() {
    Result<VolumeUsage> result =
        get(
            port.<VolumeUsage>askVolume(
                PARTITION, r -> new VolumeCommand.GetUsage(new ReplyToPlaceholder<>())));

    assertFails(result, Errno.EAGAIN, "failed in the client");
    assertThat(usage()).isEqualTo(usageOf(a));
  }

  @Test
  void doesNotWaitForARemovedVolume() {
    view.update(ClusterViewFixtures.create(new ViewVersion(1, 2), List.of(), List.of()));

    assertFails(usage(), Errno.ESTALE, "the volume was removed");
  }
}

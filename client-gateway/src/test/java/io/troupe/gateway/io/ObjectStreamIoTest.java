package io.troupe.gateway.io;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.ClusterViewFixtures;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.lang.foreign.MemorySegment;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ObjectStreamIoTest {
  private static final NodeId NODE = new NodeId(new UUID(0, 1));
  private static final OsdId SET = OsdId.ofSet(3);
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final Config CONFIG =
      ConfigFactory.parseString(
          """
              directory = "/dev/shm"
              window = 6MiB
              window-requests = 64
              max-queued = 4096
              request-timeout = 5s
              silence = 2s
              connect-timeout = 2s
              send-timeout = 1s
              keep-idle = 1m
              max-peers = 1024
              memory = 64MiB
              mtu = 1408
              udp-offload = on
              """);
  static final ObjectStreamSettings SETTINGS = ObjectStreamSettings.of(CONFIG);

  /** Whether a member that has refused a request counts as one that does not serve the set. */
  @ParameterizedTest
  @CsvSource({"EREMCHG, true", "EBUSY, false", "EIO, false"})
  void onlyEremchgMarksAMemberAsNotMaster(Errno answer, boolean refused) throws Exception {
    List<Boolean> reported = new ArrayList<>();
    try (ObjectStreamServer server =
            ObjectStreamServer.start(
                SETTINGS, "127.0.0.1", (request, payload, to) -> to.failed(answer, "no"));
        ObjectStreamClient client = ObjectStreamClient.startWithInProcessLinks(SETTINGS)) {
      StubClusterRpcClient cluster =
          new OneMember(server.endpoint()) {
            @Override
            public void asked(OsdId id, NodeId node, boolean hasRefused) {
              reported.add(hasRefused);
            }
          };

      var done = write(new ObjectStreamIo(cluster, client), Duration.ofSeconds(5));

      assertThat(done.get(20, TimeUnit.SECONDS))
          .isInstanceOfSatisfying(
              Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(answer));
    }
    assertThat(reported).containsExactly(refused);
  }

  /**
   * A client outside the cluster tries the members in turn, and reaches the dead one repeatedly.
   */
  @Test
  void aMemberThatWasSilentIsNotWaitedForAgain() throws Exception {
    try (DatagramSocket deaf = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        ObjectStreamClient client = ObjectStreamClient.start(SETTINGS)) {
      var endpoint = new StreamEndpoint("another", "/none", "127.0.0.1:" + deaf.getLocalPort());
      List<NodeId> passedOver = new CopyOnWriteArrayList<>();
      ObjectStreamIo io =
          new ObjectStreamIo(
              new OneMember(endpoint) {
                @Override
                public void refused(OsdId osd, NodeId by) {
                  passedOver.add(by);
                }
              },
              client);
      assertThat(write(io, Duration.ofMillis(100)).get(20, TimeUnit.SECONDS))
          .isInstanceOf(Result.Failed.class);

      assertThat(write(io, Duration.ofSeconds(30))).isDone();
      assertThat(passedOver).containsExactly(NODE, NODE);
    }
  }

  @Test
  @Timeout(120)
  void aMemberWhoseIdleStreamWasClosedIsNotSilent() {
    ObjectStreamSettings settings =
        ObjectStreamSettings.of(
            ConfigFactory.parseString("keep-idle = 1ms, connect-timeout = 1m, silence = 1m")
                .withFallback(CONFIG));
    try (ObjectStreamServer server =
            ObjectStreamServer.start(
                settings, "127.0.0.1", (request, payload, to) -> to.ok(MemorySegment.NULL, 1));
        ObjectStreamClient client = ObjectStreamClient.start(settings)) {
      ObjectStreamIo io = new ObjectStreamIo(new OneMember(server.endpoint()), client);
      for (int i = 0; i < 3; i++) {
        assertThat(write(io, Duration.ofMinutes(1)).join()).isInstanceOf(Result.Ok.class);
        while (client.isReachable(server.endpoint())) {
          Thread.onSpinWait();
        }
      }
    }
  }

  /** Otherwise its clients would wait as long as for a stalled disk. */
  @ParameterizedTest
  @CsvSource({"true, true", "false, false"})
  void setIsAliveWhileItHasAQuorum(boolean secondIsOnline, boolean isAlive) throws Exception {
    List<NodeId> members = List.of(NODE, new NodeId(new UUID(0, 2)), new NodeId(new UUID(0, 3)));
    NodeRegistration second =
        NodeRegistrationFixtures.create(
            members.get(1), List.of(Role.OSD), "h:2", Optional.empty(), 1, 1);
    try (ObjectStreamServer server =
            ObjectStreamServer.start(
                SETTINGS, "127.0.0.1", (request, payload, to) -> to.failed(Errno.EBUSY, "no"));
        ObjectStreamClient client = ObjectStreamClient.startWithInProcessLinks(SETTINGS)) {
      StubClusterRpcClient cluster =
          new OneMember(server.endpoint()) {
            @Override
            public ClusterView view() {
              return new ClusterView(
                  ViewVersion.NONE,
                  List.of(
                      super.view().services().getFirst(),
                      new RegisteredNode(second, secondIsOnline, 0, 0, false, false, 0, false)),
                  List.of(),
                  Optional.empty(),
                  ProtocolVersions.NEWEST,
                  List.of(
                      new ReplicaSet(
                          SET.set(), PartitionRecord.first(members), false, List.of(), 0)));
            }
          };
      ObjectStreamIo io = new ObjectStreamIo(cluster, client);
      assertThat(write(io, Duration.ofSeconds(5)).get(20, TimeUnit.SECONDS))
          .isInstanceOf(Result.Failed.class);

      assertThat(io.isAlive(SET)).isEqualTo(isAlive);
    }
  }

  private static CompletableFuture<Result<ObjectIoResult>> write(
      ObjectStreamIo io, Duration timeout) {
    var request = new ObjectRequest.Write(ObjectTarget.live(FILE, 0, 1), new ObjectExtent(0, 0, 1));
    return io.transfer(SET, request, MemorySegment.ofArray(new byte[1]), timeout)
        .toCompletableFuture();
  }

  private static class OneMember extends StubClusterRpcClient {
    private final NodeRegistration osd;

    OneMember(StreamEndpoint at) {
      this.osd =
          NodeRegistrationFixtures.create(NODE, List.of(Role.OSD), "h:1", Optional.of(at), 1, 1);
    }

    @Override
    public ClusterView view() {
      return ClusterViewFixtures.create(
          ViewVersion.NONE,
          List.of(new RegisteredNode(osd, true, 0, 0, false, false, 0, false)),
          List.of());
    }

    @Override
    public Optional<NodeId> nodeOf(OsdId id) {
      return Optional.of(NODE);
    }
  }
}

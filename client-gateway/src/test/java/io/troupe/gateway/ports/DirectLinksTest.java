package io.troupe.gateway.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Security;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.DirectAnswer;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.link.RequestServer;
import io.troupe.testkit.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class DirectLinksTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(0, 1)), 0);
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final ActorTestKit kit = ActorTestKit.create();
  private final KryoSerializer serializer = KryoSerializer.of(kit.system());
  private final List<RequestServer> servers = new ArrayList<>();
  private final List<ServiceStatus> nodes = new ArrayList<>();
  private final DirectLinks links =
      new DirectLinks(
          () -> new DirectoryView(new ViewVersion(1, 1), List.copyOf(nodes), List.of()));

  @AfterEach
  void stop() {
    links.close();
    servers.forEach(RequestServer::close);
    kit.shutdownTestKit();
  }

  /** One that says who has answered by the number of files, and who is to be asked next. */
  private NodeId node(int number, Optional<NodeId> serves) throws IOException {
    NodeId id = new NodeId(new UUID(0, number));
    RequestServer server =
        RequestServer.open(
            "127.0.0.1",
            Security.NONE,
            id,
            1 << 20,
            (request, limit, answer) -> {
              RelayCommand command =
                  (RelayCommand) serializer.fromBinary(request, kit.system().ignoreRef());
              assertThat(command).isInstanceOf(RelayCommand.ToVolume.class);
              answer.accept(
                  serializer.toBinary(
                      new DirectAnswer(Result.ok(new VolumeUsage(number, 0)), serves)));
            });
    servers.add(server);
    register(id, server.port());
    return id;
  }

  private NodeId silent(int number) throws IOException {
    NodeId id = new NodeId(new UUID(0, number));
    RequestServer server =
        RequestServer.open("127.0.0.1", Security.NONE, id, 1 << 20, (r, limit, answer) -> {});
    servers.add(server);
    register(id, server.port());
    return id;
  }

  private void register(NodeId id, int port) {
    nodes.add(
        new ServiceStatus(
            new ServiceRecord(
                id,
                List.of(Role.MRC),
                "127.0.0.1:1",
                Optional.empty(),
                1,
                1,
                Optional.empty(),
                "",
                Optional.empty(),
                Optional.empty(),
                0,
                port),
            true,
            0));
  }

  private Optional<CompletableFuture<Result<VolumeUsage>>> ask(
      List<NodeId> keepers, Duration limit) {
    return links.ask(
        kit.system(),
        PARTITION,
        keepers,
        r -> new RelayCommand.ToVolume(PARTITION, new VolumeCommand.GetUsage(r)),
        limit);
  }

  /** Asks until there is a connection, which is made beside. */
  private Result<VolumeUsage> answer(List<NodeId> keepers) throws Exception {
    List<CompletableFuture<Result<VolumeUsage>>> answers = new ArrayList<>();
    Eventually.holds(
        "a connection", LIMIT, () -> ask(keepers, LIMIT).map(answers::add).orElse(false));
    return answers.getFirst().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private static Result<VolumeUsage> by(int number) {
    return Result.ok(new VolumeUsage(number, 0));
  }

  @Test
  void goesToWhoServesFromTheSecondRequestOn() throws Exception {
    NodeId second = node(2, Optional.empty());
    NodeId first = node(1, Optional.of(second));
    assertThat(ask(List.of(first), LIMIT)).isEmpty();

    assertThat(answer(List.of(first))).isEqualTo(by(1));
    Eventually.holds("who serves is asked", LIMIT, () -> answer(List.of(first)).equals(by(2)));

    assertThat(links.used()).containsExactlyInAnyOrder(first, second);
  }

  @Test
  void aConnectionOverWhichNothingComesBackIsGivenUp() throws Exception {
    NodeId silent = silent(1);
    List<CompletableFuture<Result<VolumeUsage>>> answers = new ArrayList<>();
    Eventually.holds(
        "a connection",
        LIMIT,
        () -> ask(List.of(silent), Duration.ofMillis(100)).map(answers::add).orElse(false));

    assertThat(answers.getFirst().handle((answer, failure) -> failure).get(20, TimeUnit.SECONDS))
        .isInstanceOf(TimeoutException.class);
    Eventually.holds("it is given up", LIMIT, () -> links.used().isEmpty());
  }

  /** An fsync may wait for half a minute, and has to reach whoever takes over. */
  @Test
  void aNodeThatStandsStillIsNotWaitedForAsLongAsTheRequestMayTake() throws Exception {
    NodeId frozen = new NodeId(new UUID(0, 1));
    try (ServerSocketChannel server = ServerSocketChannel.open()) {
      server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      register(frozen, server.socket().getLocalPort());
      assertThat(ask(List.of(frozen), LIMIT)).isEmpty();
      try (SocketChannel end = server.accept()) {
        ByteBuffer greeting = ByteBuffer.allocate(Integer.BYTES + 2 * Long.BYTES);
        while (greeting.hasRemaining()) {
          end.read(greeting);
        }
        end.write(greeting.flip()); // and nothing more
        List<CompletableFuture<Result<VolumeUsage>>> answers = new ArrayList<>();
        Duration tenMinutes = Duration.ofMinutes(10);
        Eventually.holds(
            "a connection",
            LIMIT,
            () -> ask(List.of(frozen), tenMinutes).map(answers::add).orElse(false));

        Eventually.holds("it is given up", LIMIT, () -> links.used().isEmpty());

        assertThat(
                answers.getFirst().handle((answer, failure) -> failure).get(20, TimeUnit.SECONDS))
            .isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  void aNodeThatTakesNoneIsNotAsked() {
    NodeId old = new NodeId(new UUID(0, 1));
    register(old, 0);

    assertThat(ask(List.of(old), LIMIT)).isEmpty();
    assertThat(links.used()).isEmpty();
  }
}

package io.troupe.gateway.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryNews;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Security;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.relay.DirectAnswer;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.sharding.link.RequestServer;
import io.troupe.testkit.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class OutsidePortTest {
  private static final Duration TIMEOUT = Duration.ofMillis(200);
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(0, 1)), 0);

  private final ActorTestKit kit = ActorTestKit.create();

  /** What a look-up finds now. */
  private Optional<ActorRef<RelayCommand>> present = Optional.empty();

  private final AtomicInteger lookUps = new AtomicInteger();
  private final OutsidePort port =
      new OutsidePort(
          kit.system(), new GatewayLink("somewhere:1", this::lookUp), TIMEOUT, TIMEOUT, TIMEOUT);

  @AfterEach
  void stop() {
    port.close();
    kit.shutdownTestKit();
  }

  private CompletionStage<ActorRef<RelayCommand>> lookUp() {
    lookUps.incrementAndGet();
    return present
        .map(CompletableFuture::completedFuture)
        .orElseGet(() -> CompletableFuture.failedFuture(new TimeoutException("nobody")));
  }

  private static Behavior<RelayCommand> answering() {
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case RelayCommand.ToDirectory(DirectoryCommand.GetNews g) ->
                g.replyTo().tell(DirectoryNews.none(g.known()));
            case RelayCommand.ToVolume(var p, VolumeCommand.GetUsage g) ->
                g.replyTo().tell(Result.ok(new VolumeUsage(7, 0)));
            default -> throw new AssertionError(command);
          }
          return Behaviors.same();
        });
  }

  private CompletableFuture<Result<VolumeUsage>> usage() {
    CompletionStage<Result<VolumeUsage>> s = port.askVolume(PARTITION, VolumeCommand.GetUsage::new);
    return s.toCompletableFuture();
  }

  private static <T> T of(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(5, TimeUnit.SECONDS);
  }

  private void assertFails(Result<VolumeUsage> r, String why) {
    assertThat(r)
        .isInstanceOfSatisfying(
            Result.Failed.class,
            f -> {
              assertThat(f.errno()).isEqualTo(Errno.EAGAIN);
              assertThat(f.detail()).contains(why);
            });
  }

  @Test
  void asksThroughTheGateway() throws Exception {
    present = Optional.of(kit.spawn(answering()));

    of(port.refresh());

    assertThat(of(usage())).isEqualTo(Result.ok(new VolumeUsage(7, 0)));
  }

  @Test
  void failsAtOnceWhileTheGatewayIsAwayAndWorksWhenItIsBack() throws Exception {
    ActorRef<RelayCommand> first = kit.spawn(answering());
    present = Optional.of(first);
    of(port.refresh());
    kit.stop(first);
    present = Optional.empty();

    assertFails(of(usage()), "did not answer");
    CompletableFuture<Result<VolumeUsage>> next = usage();
    assertThat(next).isDone();
    assertFails(next.join(), "somewhere:1");
    assertThatThrownBy(() -> of(port.refresh())).isInstanceOf(ExecutionException.class);

    present = Optional.of(kit.spawn(answering()));
    of(port.refresh());

    assertThat(of(usage())).isEqualTo(Result.ok(new VolumeUsage(7, 0)));
  }

  /** A volume whose partition that node keeps, which takes connections of clients. */
  private static DirectoryNews news(NodeId node, int port) {
    ServiceRecord service =
        new ServiceRecord(
            node,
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
            port);
    VolumeRecord volume =
        new VolumeRecord(
            PARTITION.volume(),
            "home",
            new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0),
            List.of(PartitionRecord.first(List.of(node))),
            VolumeRecord.State.ACTIVE);
    return new DirectoryNews(
        ViewVersion.NONE,
        new ViewVersion(1, 1),
        List.of(new ServiceStatus(service, true, 0)),
        List.of(),
        List.of(volume),
        List.of(),
        Optional.empty());
  }

  @Test
  void nobodyIsWaitedForWhoKeptARemovedVolume() throws Exception {
    DirectoryNews news =
        new DirectoryNews(
            ViewVersion.NONE,
            new ViewVersion(1, 1),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Optional.empty());
    present =
        Optional.of(
            kit.spawn(
                Behaviors.receiveMessage(
                    command -> {
                      if (command instanceof RelayCommand.ToDirectory(DirectoryCommand.GetNews g)) {
                        g.replyTo().tell(news);
                      }
                      return Behaviors.same();
                    })));
    of(port.refresh());

    CompletableFuture<Result<VolumeUsage>> asked = usage();

    assertThat(asked).isCompletedWithValue(Result.failed(Errno.ESTALE, "the volume was removed"));
  }

  /** One that the others do not reach any more takes itself for the master for a while. */
  @Test
  void aNodeThatCannotServeIsNotAskedAgainAndAgain() throws Exception {
    NodeId node = new NodeId(new UUID(0, 1));
    KryoSerializer serializer = KryoSerializer.of(kit.system());
    AtomicInteger refused = new AtomicInteger();
    try (RequestServer cutOff =
        RequestServer.open(
            "127.0.0.1",
            Security.NONE,
            node,
            1 << 20,
            (request, limit, answer) -> {
              refused.incrementAndGet();
              answer.accept(
                  serializer.toBinary(
                      new DirectAnswer(
                          Result.failed(Errno.EAGAIN, "no majority"), Optional.of(node))));
            })) {
      DirectoryNews news = news(node, cutOff.port());
      present =
          Optional.of(
              kit.spawn(
                  Behaviors.receiveMessage(
                      command -> {
                        switch (command) {
                          case RelayCommand.ToDirectory(DirectoryCommand.GetNews g) ->
                              g.replyTo().tell(news);
                          case RelayCommand.ToVolume(var p, VolumeCommand.GetUsage g) ->
                              g.replyTo().tell(Result.ok(new VolumeUsage(7, 0)));
                          default -> throw new AssertionError(command);
                        }
                        return Behaviors.same();
                      })));
      of(port.refresh());
      Eventually.holds(
          "it is asked",
          Duration.ofSeconds(20),
          () -> of(usage()) instanceof Result.Failed<VolumeUsage>);

      for (int i = 0; i < 10; i++) {
        assertThat(of(usage())).isEqualTo(Result.ok(new VolumeUsage(7, 0)));
      }
      assertThat(refused.get()).isEqualTo(1);
    }
  }

  @Test
  void aSlowVolumeDoesNotMakeTheGatewayCountAsAway() throws Exception {
    present = Optional.of(kit.spawn(Behaviors.<RelayCommand>ignore()));
    GatewayLink link = new GatewayLink("somewhere:1", this::lookUp);
    of(link.suspect());
    OutsidePort slow = new OutsidePort(kit.system(), link, TIMEOUT, TIMEOUT, TIMEOUT);
    CompletionStage<Result<VolumeUsage>> s = slow.askVolume(PARTITION, VolumeCommand.GetUsage::new);

    assertFails(of(s), "did not answer");

    assertThat(link.now()).isEqualTo(present);
    assertThat(lookUps.get()).isEqualTo(2);
  }

  @Test
  void whatNodesBehindTheGatewayAreGreetedWithCanBeSent() {
    Identify greeting = GatewayConduit.greeting(new NodeId(new UUID(0, 1)));

    assertThat(
            SerializationExtension.get(kit.system().classicSystem())
                .serialize(greeting)
                .isSuccess())
        .isTrue();
  }
}

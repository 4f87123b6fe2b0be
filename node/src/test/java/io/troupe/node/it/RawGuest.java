package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Security;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.StreamSettings;
import io.troupe.actors.stream.Transfer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.ports.Entrances;
import io.troupe.gateway.ports.LinkContext;
import io.troupe.gateway.ports.NodeLinks;
import io.troupe.gateway.ports.OutsidePort;
import io.troupe.node.config.Configuration;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.NewestView;
import io.troupe.sharding.security.Artery;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.testkit.Eventually;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.SpawnProtocol;

/** An untrusted client that sends arbitrary requests, without the checks of the client library. */
final class RawGuest implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final Security security;
  private final ActorSystem<?> system;
  private final OutsidePort port;
  private final ObjectStreamClient streams;

  RawGuest(String node, Path key) throws IOException {
    Config config =
        Configuration.load(
            Optional.empty(),
            Map.of(KeyFile.KEY, key.toString(), "pekko.actor.provider", "local"),
            ConfigFactory.empty());
    security = LocalNodes.security(config);
    system =
        ActorSystem.create(
            SpawnProtocol.create(), ClusterNode.SYSTEM, Artery.setup(config, security));
    NewestView view = new NewestView();
    port =
        new OutsidePort(
            new NodeLinks(
                new LinkContext.OfSystem(system, system.settings().config()),
                view::get,
                new Entrances(node)),
            view,
            security.grant(),
            LIMIT,
            LIMIT,
            LIMIT);
    streams = ObjectStreamClient.start(StreamSettings.of(system));
    Eventually.holds(
        "it knows the cluster",
        LIMIT.multipliedBy(4),
        () -> !get(port.refresh()).services().isEmpty());
  }

  static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Asserts that the result is a failure, and returns its errno. */
  static Errno errno(Result<?> result) {
    assertThat(result).isInstanceOf(Result.Failed.class);
    return ((Result.Failed<?>) result).errno();
  }

  OutsidePort port() {
    return port;
  }

  Security security() {
    return security;
  }

  <T> Result<T> ask(FileId about, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return answered(() -> port.askVolume(about.partition(), command), Errno.EAGAIN);
  }

  Result<byte[]> capability(FileId file, int rights) {
    return answered(() -> port.askGate(file, OptionalInt.empty(), rights), Errno.EAGAIN);
  }

  private static <T> Result<T> answered(Supplier<CompletionStage<Result<T>>> ask, Errno silence) {
    List<Result<T>> answers = new ArrayList<>();
    Eventually.holds(
        "it is answered",
        LIMIT.multipliedBy(4),
        () ->
            answers.add(get(ask.get()))
                && !(answers.getLast() instanceof Result.Failed<T> f && f.errno() == silence));
    return answers.getLast();
  }

  Result<Transfer> show(FileId file, byte[] capability) {
    return transfer(ObjectRequest.Kind.SHOW, file, 0, capability);
  }

  /** Sends an object request to the cluster's only OSD. */
  Result<Transfer> transfer(ObjectRequest.Kind kind, FileId file, int view, byte[] bytes) {
    StreamEndpoint osd = port.view().online(Role.OSD).getFirst().record().stream().orElseThrow();
    return answered(
        () ->
            streams.transfer(
                osd,
                new ObjectRequest(kind, file, 0, 0, bytes.length, 0, view),
                MemorySegment.ofArray(bytes),
                LIMIT),
        Errno.ETIMEDOUT);
  }

  @Override
  public void close() {
    streams.close();
    port.close();
    system.terminate();
  }
}

package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.compat.LegacyFallbackNodeDialer;
import io.troupe.gateway.rpc.ClientConnectionDependencies;
import io.troupe.gateway.rpc.ClientRequestRouter;
import io.troupe.gateway.rpc.RemoteRpcClient;
import io.troupe.gateway.rpc.SeedAddresses;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.sharding.LatestClusterViewHolder;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.ArteryTlsProvider;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamSettings;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SpawnProtocol;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** An untrusted client that sends arbitrary requests, without the checks of the client library. */
final class RawProtocolClient implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final TlsContext tlsContext;
  private final ActorSystem<?> system;
  private final RemoteRpcClient port;
  private final ObjectStreamClient streams;

  RawProtocolClient(String node, Path key) throws IOException {
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(TlsKeyFile.KEY, key.toString(), "pekko.actor.provider", "local"),
            ConfigFactory.empty());
    tlsContext = LocalNodeKeyLocator.security(config);
    system =
        ActorSystem.create(
            SpawnProtocol.create(),
            NodeAddresses.SYSTEM,
            ArteryTlsProvider.setup(config, tlsContext));
    LatestClusterViewHolder view = new LatestClusterViewHolder();
    var context =
        new ClientConnectionDependencies.WithActorSystem(system, system.settings().config());
    port =
        new RemoteRpcClient(
            new ClientRequestRouter(
                sink -> new LegacyFallbackNodeDialer(context, sink),
                context,
                view::get,
                new SeedAddresses(node)),
            view,
            tlsContext.grant(),
            LIMIT,
            LIMIT,
            LIMIT);
    streams = ObjectStreamClient.start(ObjectStreamSettings.of(system));
    TestConditionPoller.holds(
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

  RemoteRpcClient port() {
    return port;
  }

  /** Returns a session that ignores its events. */
  ActorRef<SessionEvent> newSession() {
    return system.systemActorOf(Behaviors.ignore(), "session-" + UUID.randomUUID(), Props.empty());
  }

  TlsContext security() {
    return tlsContext;
  }

  <T> Result<T> request(FileId about, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return retryUntilAnswered(() -> port.askVolume(about.partition(), command), Errno.EAGAIN);
  }

  Result<byte[]> capability(FileId file, int rights) {
    return retryUntilAnswered(() -> port.askGate(file, OptionalInt.empty(), rights), Errno.EAGAIN);
  }

  private static <T> Result<T> retryUntilAnswered(
      Supplier<CompletionStage<Result<T>>> ask, Errno retriedErrno) {
    List<Result<T>> answers = new ArrayList<>();
    TestConditionPoller.holds(
        "it is answered",
        LIMIT.multipliedBy(4),
        () ->
            answers.add(get(ask.get()))
                && !(answers.getLast() instanceof Result.Failed<T> f && f.errno() == retriedErrno));
    return answers.getLast();
  }

  Result<ObjectIoResult> presentCapability(FileId file, byte[] capability) {
    return transfer(ObjectRequest.Kind.SHOW, file, 0, capability);
  }

  /** Sends an object request to the cluster's only OSD. */
  Result<ObjectIoResult> transfer(ObjectRequest.Kind kind, FileId file, int view, byte[] bytes) {
    StreamEndpoint osd = port.view().online(Role.OSD).getFirst().record().stream().orElseThrow();
    return retryUntilAnswered(
        () ->
            streams.transfer(
                osd,
                ObjectRequest.of(kind, targetOf(file, view), ObjectExtent.ofLength(bytes.length)),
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

  private static ObjectTarget targetOf(FileId file, int view) {
    OsdId owner = new OsdId(file.volume().uuid());
    return owner.isSet()
        ? ObjectTarget.ofSegmentId(owner.set(), (int) file.inode())
        : ObjectTarget.live(file, 0, view);
  }
}

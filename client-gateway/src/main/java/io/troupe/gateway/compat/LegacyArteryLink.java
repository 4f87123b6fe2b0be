package io.troupe.gateway.compat;

import io.troupe.actors.ask.InlineAskPattern;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientReplyEnvelope;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.rpc.ClientToNodeConnection;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.jspecify.annotations.Nullable;

/** A link to a node of release 0.2: does in the client what a newer node's gate would do. */
final class LegacyArteryLink implements ClientToNodeConnection {
  private static final int OVERDUE_PINGS = 2;
  private static final int MAX_PINGS = 4;

  private final LegacyArteryAdapter.Generation generation;
  private final ActorSystem<?> system;
  private final String address;
  private final NodeHandshakeInfo peer;
  private final ActorRef<ClientRequestEnvelope> gateway;
  private final ActorRef<ShardingEnvelope<VolumeCommand>> volumes;
  private final ActorRef<ShardingEnvelope<FileCommand>> files;
  private final Set<CompletableFuture<byte[]>> unanswered = ConcurrentHashMap.newKeySet();
  private final AtomicInteger unansweredPings = new AtomicInteger();

  /** The node's gateway actor, whose identity changes with a restart. */
  private final AtomicReference<@Nullable Object> incarnation = new AtomicReference<>();

  private volatile boolean closed;

  LegacyArteryLink(
      LegacyArteryAdapter.Generation generation, String address, NodeHandshakeInfo peer) {
    this.generation = generation;
    this.system = generation.system();
    this.address = address;
    this.peer = peer;
    ActorRefResolver resolver = ActorRefResolver.get(system);
    String root = NodeAddresses.address(address) + "/system/";
    this.gateway = resolver.resolveActorRef(root + ClientRequestEnvelope.RECEIVER);
    this.volumes = resolver.resolveActorRef(root + "sharding/" + ShardedEntityTypes.VOLUME.name());
    this.files = resolver.resolveActorRef(root + "sharding/" + ShardedEntityTypes.FILE.name());
    generation.recordReply();
  }

  @Override
  public NodeHandshakeInfo peer() {
    return peer;
  }

  @Override
  @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
  public CompletableFuture<byte[]> ask(byte[] request, Duration limit) {
    KryoSerializer serializer = KryoSerializer.of(system);
    CompletableFuture<ActorRef<Object>> replyTo = new CompletableFuture<>();
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    var unusedAsk =
        InlineAskPattern.<Boolean, Object>ask(system.ignoreRef(), replyTo::complete, limit, system)
            .thenAccept(
                a ->
                    answer.complete(
                        serializer.toBinary(new ClientReplyEnvelope(a, Optional.empty()))));
    send(
        (ClientRequestEnvelope)
            serializer.fromBinary(request, replyTo.resultNow(), generation::proxy),
        replyTo.resultNow());
    unanswered.add(answer);
    var unused = answer.whenComplete((bytes, failure) -> unanswered.remove(answer));
    return answer;
  }

  /**
   * Requests for a partition bypass the gateway actor. It might forward them to a newer master,
   * which would then know one session by two proxies.
   */
  private void send(ClientRequestEnvelope command, ActorRef<Object> replyTo) {
    switch (command) {
      case ClientRequestEnvelope.ToVolume c ->
          volumes.tell(
              new ShardingEnvelope<>(
                  ShardedEntityIds.volume(c.partition(), peer.node()), c.command()));
      case ClientRequestEnvelope.ToFile c ->
          files.tell(
              new ShardingEnvelope<>(ShardedEntityIds.file(c.file(), peer.node()), c.command()));
      case ClientRequestEnvelope.Stay _ ->
          replyTo.tell(Result.ok(List.of())); // the node watches the proxies
      default -> gateway.tell(command);
    }
  }

  @Override
  public boolean isClosed() {
    return closed || generation.isRetired();
  }

  @Override
  public boolean isOverdue(long nowNanos) {
    return unansweredPings.get() >= OVERDUE_PINGS;
  }

  /** Artery would survive the node's restart, but the link must end: the node may be upgraded. */
  @Override
  public boolean ping() {
    boolean isResponsive = unansweredPings.incrementAndGet() <= MAX_PINGS;
    NodeAddresses.systemActor(
            system, NodeAddresses.address(address), ClientRequestEnvelope.RECEIVER)
        .resolveOne(Duration.ofSeconds(MAX_PINGS))
        .thenAccept(
            actor -> {
              generation.recordReply();
              unansweredPings.set(0);
              Object before = incarnation.getAndSet(actor);
              if (before != null && !before.equals(actor)) {
                generation.retire();
              }
            });
    return isResponsive;
  }

  @Override
  public void close() {
    closed = true;
    unanswered.forEach(a -> a.completeExceptionally(new IOException("the connection is closed")));
  }
}

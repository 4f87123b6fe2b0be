package io.troupe.sharding.security;

import io.troupe.actors.access.CapabilitySigningKeyRequest;
import io.troupe.actors.access.FileCapabilityToken;
import io.troupe.actors.ask.InlineAskPattern;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.sharding.RemoteSystemActorRouter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;

/**
 * Signs capabilities, and fetches other nodes' signing keys over the cluster's connections.
 * Thread-safe.
 */
public final class CapabilitySigner {
  private static final String NAME = "signer";
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private record KeyId(NodeId signer, long number) {}

  private final ActorSystem<?> system;
  private final NodeId self;
  private final CapabilitySigningKeys keys = new CapabilitySigningKeys(System::nanoTime);
  private final RemoteSystemActorRouter<CapabilitySigningKeyRequest> others;
  private final Map<KeyId, CompletableFuture<Result<byte[]>>> fetched = new ConcurrentHashMap<>();

  private CapabilitySigner(ActorSystem<?> system, NodeId self) {
    this.system = system;
    this.self = self;
    this.others = new RemoteSystemActorRouter<>(system, NAME);
  }

  /** Starts a node's signer. */
  public static CapabilitySigner start(ActorSystem<?> system, NodeId self) {
    CapabilitySigner signer = new CapabilitySigner(system, self);
    var unused =
        system.systemActorOf(
            Behaviors.<CapabilitySigningKeyRequest>receiveMessage(
                wanted -> {
                  wanted.replyTo().tell(signer.answer(wanted));
                  return Behaviors.same();
                }),
            NAME,
            Props.empty());
    return signer;
  }

  /** Only OSDs verify capabilities. The refusal is temporary: gossip may not have a new OSD yet. */
  private Result<byte[]> answer(CapabilitySigningKeyRequest wanted) {
    Address requester = wanted.replyTo().path().address();
    for (Member member : Cluster.get(system.classicSystem()).state().getMembers()) {
      if (member.address().equals(requester) && member.hasRole(Role.OSD.label())) {
        return localSecret(wanted.keyNumber());
      }
    }
    return Result.failed(Errno.EAGAIN, requester + " is not a cluster node with role osd");
  }

  private Result<byte[]> localSecret(long number) {
    return keys.find(number).<Result<byte[]>>map(Result::ok).orElse(Result.failed(Errno.ENOENT));
  }

  /** Signs a capability for one snapshot, or for live data if the number is 0. */
  public byte[] sign(
      CertificateSubject certificateSubject,
      FileId file,
      int rights,
      List<ReplicaLocationList> locations,
      int snapshot) {
    CapabilitySigningKeys.Secret secret = keys.current();
    List<OsdId> osds = locations.stream().flatMap(x -> x.osds().stream()).distinct().toList();
    return new FileCapabilityToken(
            self,
            secret.number(),
            certificateSubject.uuid(),
            file,
            rights,
            locations.getFirst().version(),
            Instant.now().plus(FileCapabilityToken.VALIDITY),
            osds,
            locations.size(),
            snapshot)
        .signed(secret.bytes());
  }

  /**
   * Gets a node's signing secret. Fails with ENOENT if the node does not have it, or ETIMEDOUT if
   * it does not reply.
   */
  public CompletionStage<Result<byte[]>> secret(NodeId signer, long number) {
    if (signer.equals(self)) {
      return CompletableFuture.completedFuture(localSecret(number));
    }
    KeyId id = new KeyId(signer, number);
    CompletableFuture<Result<byte[]>> newFetch = new CompletableFuture<>();
    CompletableFuture<Result<byte[]>> known = fetched.putIfAbsent(id, newFetch);
    if (known != null) {
      return known;
    }
    var unused =
        fetch(id)
            .thenAccept(
                answer -> {
                  if (answer instanceof Result.Ok<byte[]>) {
                    system
                        .scheduler()
                        .scheduleOnce(
                            CapabilitySigningKeys.ROTATION_INTERVAL,
                            () -> fetched.remove(id),
                            system.executionContext());
                  } else {
                    fetched.remove(id);
                  }
                  newFetch.complete(answer);
                });
    return newFetch;
  }

  private CompletableFuture<Result<byte[]>> fetch(KeyId id) {
    Result<byte[]> timeout =
        Result.failed(
            Errno.ETIMEDOUT,
            "cannot verify the capability: the metadata server (MRC) that signed it does not answer");
    return others
        .to(id.signer())
        .map(
            to ->
                InlineAskPattern.<CapabilitySigningKeyRequest, Result<byte[]>>ask(
                        to, r -> new CapabilitySigningKeyRequest(id.number(), r), LIMIT, system)
                    .exceptionally(e -> timeout))
        .orElse(CompletableFuture.completedFuture(timeout));
  }
}

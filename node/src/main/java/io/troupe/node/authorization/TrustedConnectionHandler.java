package io.troupe.node.authorization;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.node.relay.ClientRequestDispatcher;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Handles one connection of a trusted client, without authorization. As for an untrusted client,
 * requests for a partition go to this node's own entities, because the session proxies are here.
 */
record TrustedConnectionHandler(
    Consumer<SessionEventEnvelope> eventSink,
    ActorRef<ClientRequestEnvelope> gateway,
    Entities entities,
    ClusterViewCache dirViewCache,
    TlsContext tlsContext,
    SessionProxyRegistry sessions)
    implements ClientRequestDispatcher.ConnectionHandler {
  /** Owns the sessions of all trusted clients, which may have no key. No issued key has this id. */
  private static final CertificateSubject TRUSTED =
      new CertificateSubject("trusted", Set.of(), "0".repeat(32), Optional.empty());

  @Override
  public ActorRef<?> resolve(String address) {
    return sessions.resolve(address, TRUSTED, eventSink);
  }

  @Override
  public void handle(ClientRequestEnvelope command, ActorRef<Object> replyTo) {
    switch (command) {
      case ClientRequestEnvelope.ToVolume c -> {
        if (UntrustedConnectionHandler.lockingSession(c).filter(sessions::hasEnded).isPresent()) {
          replyTo.tell(Result.failed(Errno.EAGAIN, "the client's session has expired"));
        } else if (checkMembership(c.partition(), replyTo)) {
          entities.tell(dirViewCache.self(), c.partition(), c.command());
        }
      }
      case ClientRequestEnvelope.ToFile c -> {
        if (checkMembership(c.file().partition(), replyTo)) {
          entities.tell(dirViewCache.self(), c.file(), c.command());
        }
      }
      case ClientRequestEnvelope.ToMember _,
          ClientRequestEnvelope.ToReplica _,
          ClientRequestEnvelope.GetActivity _,
          ClientRequestEnvelope.ToDirectory _ ->
          gateway.tell(command);
      case ClientRequestEnvelope.Stay c ->
          replyTo.tell(Result.ok(sessions.onHeartbeat(c, TRUSTED, eventSink)));
      case ClientRequestEnvelope.Use _ ->
          replyTo.tell(Result.ok(new byte[0])); // it needs no capability
    }
  }

  private boolean checkMembership(PartitionId partition, ActorRef<Object> replyTo) {
    boolean isMember = UntrustedConnectionHandler.isMemberOf(dirViewCache, partition);
    if (!isMember) {
      entities.askForNewer();
      replyTo.tell(
          Result.failed(
              Errno.EAGAIN, "this node has no replica of metadata partition " + partition));
    }
    return isMember;
  }

  @Override
  public Object filterReply(ClientRequestEnvelope command, Object answer) {
    return answer;
  }

  @Override
  public void onMalformedRequest() {
    tlsContext.logRefusedRequest(
        "a trusted client has sent a request that cannot be parsed; it may run a newer release");
  }
}

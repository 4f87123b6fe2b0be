package io.troupe.gateway.gate;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Security;
import io.troupe.gateway.relay.DirectRequests;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Handles one connection of a trusted client, without authorization. As for an untrusted client,
 * requests for a partition go to this node's own entities, because the session proxies are here.
 */
record TrustedVisit(
    Consumer<SessionNews> tell,
    ActorRef<RelayCommand> gateway,
    Entities entities,
    Registry registry,
    Security security,
    GuestSessions sessions)
    implements DirectRequests.Visit {
  /** Owns the sessions of all trusted clients, which may have no key. No issued key has this id. */
  private static final Bearer TRUSTED = new Bearer("trusted", Set.of(), "0".repeat(32));

  @Override
  public ActorRef<?> at(String address) {
    return sessions.at(address, TRUSTED, tell);
  }

  @Override
  public void take(RelayCommand command, ActorRef<Object> asker) {
    switch (command) {
      case RelayCommand.ToVolume c -> {
        if (GuestVisit.locksOf(c).filter(sessions::hasEnded).isPresent()) {
          asker.tell(Result.failed(Errno.EAGAIN, "the session has expired"));
        } else if (isMemberOrRefuses(c.partition(), asker)) {
          entities.tell(registry.self(), c.partition(), c.command());
        }
      }
      case RelayCommand.ToFile c -> {
        if (isMemberOrRefuses(c.file().partition(), asker)) {
          entities.tell(registry.self(), c.file(), c.command());
        }
      }
      case RelayCommand.ToMember _, RelayCommand.ToReplica _, RelayCommand.ToDirectory _ ->
          gateway.tell(command);
      case RelayCommand.Stay c -> asker.tell(Result.ok(sessions.stay(c, TRUSTED, tell)));
      case RelayCommand.Use _ -> asker.tell(Result.ok(new byte[0])); // it needs no capability
    }
  }

  private boolean isMemberOrRefuses(PartitionId partition, ActorRef<Object> asker) {
    boolean isMember = GuestVisit.keeps(registry, partition);
    if (!isMember) {
      entities.askForNewer();
      asker.tell(
          Result.failed(Errno.EAGAIN, "this node is not a member of partition " + partition));
    }
    return isMember;
  }

  @Override
  public Object shown(RelayCommand command, Object answer) {
    return answer;
  }

  @Override
  public void unreadable() {
    security.refusedRequest(
        "a trusted client has sent an unreadable request; is it of a newer release?");
  }
}

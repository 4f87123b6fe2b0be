package io.troupe.sharding;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseMessageBatch;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.lease.LeaseEntity;
import io.troupe.lease.LeaseNodeActor;
import io.troupe.lease.LeasePeerTransport;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;

/** Routes lease messages to other nodes. */
final class LeaseMessageRouter implements LeasePeerTransport {
  private final NodeId self;
  private final Entities entities;
  private final ClusterViewCache dirViewCache;
  private final RemoteSystemActorRouter<LeaseNodeCommand> routes;

  LeaseMessageRouter(ActorSystem<?> system, NodeId self, Entities entities) {
    this.self = self;
    this.entities = entities;
    this.dirViewCache = ClusterViewCache.get(system);
    this.routes = new RemoteSystemActorRouter<>(system, LeaseNodeActor.NAME);
  }

  @Override
  public void send(NodeId to, LeaseMessageBatch batch) {
    routes.send(to, batch);
  }

  @Override
  public void wake(LeasedResourceId cell) {
    entities.tell(self, cell, new LeaseEntity.Participate());
  }

  @Override
  public NetworkDistance distanceTo(List<NodeId> nodes) {
    return dirViewCache.distanceTo(nodes);
  }
}

package io.troupe.sharding.joining;

import io.troupe.actors.serialization.KryoRegistrations;
import io.troupe.sharding.DirRequestRelay;
import io.troupe.sharding.reachability.LinkProbe;

/** Kryo numbers 470–479. */
public final class JoinKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.add(470, PeerIdentityEndpoint.Hello.class);
    registrar.add(471, PeerProbeResult.Node.class);
    registrar.add(472, PeerProbeResult.Resident.class);
    registrar.add(473, ClusterJoinPhase.class);
    registrar.add(474, LinkProbe.class);
    registrar.add(475, LinkProbe.Reply.class);
    registrar.add(476, LinkProbe.Contact.class);
    registrar.add(477, DirRequestRelay.Request.class);
  }
}

package io.troupe.gateway.relay;

import io.troupe.actors.serialization.KryoRegistrations;

/** Registers the relay messages under the Kryo ids 480–529. */
public final class RelayKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.addAll(
        480,
        ClientRequestEnvelope.ToVolume.class,
        ClientRequestEnvelope.ToFile.class,
        ClientRequestEnvelope.ToReplica.class,
        ClientRequestEnvelope.ToDirectory.class,
        ClientRequestEnvelope.ToMember.class,
        ClientReplyEnvelope.class,
        ClientRequestEnvelope.Use.class,
        ClientRequestEnvelope.Stay.class,
        SessionEventEnvelope.class,
        ClientRequestEnvelope.GetActivity.class);
  }
}

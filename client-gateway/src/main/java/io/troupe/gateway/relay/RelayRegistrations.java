package io.troupe.gateway.relay;

import io.troupe.actors.serialization.KryoRegistrations;

/** Registers the relay messages under the Kryo ids 480–529. */
public final class RelayRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.addAll(
        480,
        RelayCommand.ToVolume.class,
        RelayCommand.ToFile.class,
        RelayCommand.ToReplica.class,
        RelayCommand.ToDirectory.class,
        RelayCommand.ToMember.class,
        DirectAnswer.class,
        RelayCommand.Use.class,
        RelayCommand.Stay.class,
        SessionNews.class);
  }
}

package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.lsm.Durability;
import io.troupe.lsm.pekko.RecordChange;
import java.util.List;

/** Like {@link VolumeCommitted}, for a batch that is acknowledged before it is synced. */
public record VolumeLogged(Epoch epoch, List<RecordChange> changes, boolean reclaims)
    implements VolumeEvent {
  @Override
  public Durability durability() {
    return Durability.INTERVAL;
  }
}

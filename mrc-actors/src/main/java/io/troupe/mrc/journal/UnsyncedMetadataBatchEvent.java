package io.troupe.mrc.journal;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.lsm.Durability;
import io.troupe.lsm.pekko.RecordChange;
import java.util.List;

/** Like {@link SyncedMetadataBatchEvent}, for a batch that is acknowledged before it is synced. */
public record UnsyncedMetadataBatchEvent(
    MasterEpoch epoch, List<RecordChange> changes, boolean reclaims) implements MetadataBatchEvent {
  @Override
  public Durability durability() {
    return Durability.INTERVAL;
  }
}

package io.troupe.mrc.journal;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.lsm.pekko.RecordedEvent;

/** The journal event of one batch of metadata changes. */
public sealed interface MetadataBatchEvent extends RecordedEvent, KryoSerializable
    permits SyncedMetadataBatchEvent, UnsyncedMetadataBatchEvent {
  /**
   * Returns the {@link io.troupe.mrc.volume.PartitionLeadership#logEpoch} in which the batch was
   * built.
   */
  MasterEpoch epoch();
}

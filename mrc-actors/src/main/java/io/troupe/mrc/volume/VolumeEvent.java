package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.lsm.pekko.RecordedEvent;

/** The journal event of one batch of metadata changes. */
public sealed interface VolumeEvent extends RecordedEvent, KryoSerializable
    permits VolumeCommitted, VolumeLogged {
  /** Returns the {@link PartitionLeadership#logEpoch} in which the batch was built. */
  Epoch epoch();
}

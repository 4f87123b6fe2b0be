package io.troupe.mrc;

import io.troupe.actors.serialization.KryoRegistrations;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.file.PersistedFileOpenState;
import io.troupe.mrc.journal.MetadataCommitterEmptyState;
import io.troupe.mrc.journal.SyncedMetadataBatchEvent;
import io.troupe.mrc.journal.UnsyncedMetadataBatchEvent;

/** Registers the MRC's persisted classes with Kryo, under the ids 300–349. */
public final class MrcKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.addAll(
        300,
        RecordChange.class,
        SyncedMetadataBatchEvent.class,
        MetadataCommitterEmptyState.class,
        UnsyncedMetadataBatchEvent.class);
    registrar.addAll(310, PersistedFileOpenState.class, PersistedFileOpenState.Holder.class);
  }
}

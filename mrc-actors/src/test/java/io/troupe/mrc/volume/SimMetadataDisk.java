package io.troupe.mrc.volume;

import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.MetadataTableId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The records of an unreplicated partition, and the log from which a power loss rebuilds them. */
final class SimMetadataDisk {
  final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private final List<List<RecordChange>> log = new ArrayList<>();
  private final InMemoryMetadataRecords durable = new InMemoryMetadataRecords();
  private int batchesInDurable;
  private int syncedBatches;

  void append(List<RecordChange> batch, boolean syncs) {
    records.commit(batch);
    log.add(batch);
    if (syncs) {
      syncedBatches = log.size();
    }
  }

  int batches() {
    return log.size();
  }

  int unsyncedBatches() {
    return log.size() - syncedBatches;
  }

  /** Keeps the synced batches, and so many of the others. */
  void losePower(int survivors) {
    syncedBatches += survivors;
    log.subList(syncedBatches, log.size()).clear();
    Arrays.stream(MetadataTableId.values()).forEach(table -> records.table(table).clear());
    log.forEach(records::commit);
  }

  /** Returns the records without the unsynced batches. */
  MetadataKeyValueReader durableRecords() {
    log.subList(batchesInDurable, syncedBatches).forEach(durable::commit);
    batchesInDurable = syncedBatches;
    return durable;
  }
}

package io.troupe.mrc.snapshot;

import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.mrc.namespace.SnapshotRecords;
import java.util.Optional;

/** Lists a volume's snapshots from a replica's records, without activating the volume. */
public final class StoredSnapshotReader {
  private StoredSnapshotReader() {}

  public static SnapshotList list(SnapshotRecords records) {
    SnapshotCatalog catalog = SnapshotCatalog.decode(records.catalog());
    return new SnapshotList(
        catalog.snapshots(),
        catalog.removing().size(),
        catalog.schedule(),
        Optional.empty(),
        Optional.empty());
  }
}

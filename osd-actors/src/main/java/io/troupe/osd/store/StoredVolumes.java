package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Cursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Finds the volumes that have data in an object store. */
public final class StoredVolumes {
  private StoredVolumes() {}

  /**
   * Takes one seek per volume, because the keys of block maps and of preserved versions begin with
   * the volume's id.
   *
   * @throws io.troupe.lsm.StoreException if the index cannot be read
   */
  public static List<VolumeId> in(ObjectStore store) {
    List<VolumeId> volumes = new ArrayList<>();
    byte[] from = new byte[0];
    while (true) {
      try (Cursor objects = store.index().objectsFrom(from)) {
        if (!objects.next()) {
          return volumes;
        }
        volumes.add(ObjectIndexKeys.fileIn(objects.key()).volume());
      }
      // Keys compare unsigned, so -1 is the highest inode.
      from = ObjectIndexKeys.lastOf(ObjectIndexKeys.file(new FileId(volumes.getLast(), -1)));
    }
  }

  /** Returns the unknown volumes of which the store has a list of snapshots, but no data. */
  public static List<VolumeId> abandonedIn(ObjectStore store, Predicate<VolumeId> isKnown) {
    return store.index().versions().recordedVolumes().stream()
        .filter(volume -> !isKnown.test(volume) && !in(store).contains(volume))
        .toList();
  }
}

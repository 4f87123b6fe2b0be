package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Durability;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the index update of one truncate, delete or purge step of a file. {@link FileDataHandle}
 * submits the update and applies its outcome. Not thread-safe.
 */
final class FileRemovalBuilder {
  /**
   * The commit of a truncate or delete.
   *
   * @param after the file's record after the commit
   * @param segments the segments to force before the commit
   */
  record Removal(
      PerFileObjectIndexUpdate change,
      OsdFileLifecycleRecord after,
      PurgeProgress progress,
      Set<Integer> segments,
      Durability durability) {}

  /**
   * The result of one purge step.
   *
   * @param freed the blocks of the purged objects
   * @param below objects from this one on have been examined
   * @param lastVersion preserved versions up to this one have been deleted
   * @param isLast no truncated object remains
   */
  record PurgeProgress(
      BlockExtentList freed, long below, Optional<VersionId> lastVersion, boolean isLast) {}

  private final ObjectStore store;
  private final FileId file;
  private final OsdFileLifecycleRecord record;
  private final DirtyBlockMapTracker maps;
  private final FileVersions versions;
  private final VersionCommit preserving;
  private final PerFileObjectIndexUpdate change;

  FileRemovalBuilder(
      ObjectStore store,
      FileId file,
      OsdFileLifecycleRecord record,
      DirtyBlockMapTracker maps,
      FileVersions versions,
      VersionCommit preserving) {
    this.store = store;
    this.file = file;
    this.record = record;
    this.maps = maps;
    this.versions = versions;
    this.preserving = preserving;
    this.change = PerFileObjectIndexUpdate.of(file, Optional.empty());
  }

  /** Records that the truncate empties a deleted file which snapshots still have. */
  void markRetained() throws ObjectStoreException {
    preserving.preserveLastSnapshot(change);
  }

  /** Builds a truncate that follows the given snapshot. */
  Removal truncate(
      ObjectBlockWriter writer, int epoch, long sizeBytes, int objectSize, int lastSnapshot)
      throws ObjectStoreException {
    long lastObject = sizeBytes == 0 ? -1 : (sizeBytes - 1) / objectSize;
    int keptInLast = sizeBytes == 0 ? 0 : (int) (sizeBytes - lastObject * objectSize);
    OsdFileLifecycleRecord before =
        record.mayMissTruncates() && epoch - 1 > record.truncateEpoch()
            ? record.missingTruncates()
            : record;
    OsdFileLifecycleRecord after =
        store
            .losses()
            .truncated(before.truncated(epoch, lastObject + 1, lastSnapshot), lastObject + 1);
    BlockExtentList freed = maps.replacedBlocks();
    Map<Long, BlockMap> changed = new HashMap<>(maps.dirty());
    if (lastObject >= 0 && keptInLast < objectSize) {
      BlockMap whole =
          before.equals(record) || maps.dirty().containsKey(lastObject)
              ? maps.peek(lastObject)
              : store.index().loadVisible(file, before, lastObject);
      if (!whole.isEmpty() || whole.isPossiblyIncomplete()) {
        changed.put(lastObject, writer.truncate(lastObject, whole, keptInLast, freed));
      }
    }
    return build(after, lastObject, changed, freed);
  }

  /** Builds the removal of all objects. */
  Removal removeAll(OsdFileLifecycleRecord after) throws ObjectStoreException {
    return build(after, -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  /** Adds to {@link #change} the purge step that follows an earlier {@link PurgeProgress}. */
  PurgeProgress purge(long below, Optional<VersionId> lastVersion) throws ObjectStoreException {
    return collectTruncated(
        record, below, lastVersion, maps.dirty().keySet(), new BlockExtentList());
  }

  PerFileObjectIndexUpdate change() {
    return change;
  }

  /**
   * Builds the commit of a truncate or delete.
   *
   * @param lastObject the last object to keep
   * @param changed the objects that differ from the index
   * @param freed the blocks that these objects no longer use
   */
  private Removal build(
      OsdFileLifecycleRecord after,
      long lastObject,
      Map<Long, BlockMap> changed,
      BlockExtentList freed)
      throws ObjectStoreException {

    if (store.losses().possibleLossFrom(file, record, lastObject + 1).isPresent()) {
      preserving.preservePossibleLoss(change);
    }
    for (Map.Entry<Long, BlockMap> next : changed.entrySet()) {
      preserving.preserve(
          record,
          next.getKey(),
          next.getKey() > lastObject ? BlockMap.create(0) : next.getValue(),
          change);
    }
    PurgeProgress purgeProgress =
        collectTruncated(after, Long.MAX_VALUE, Optional.empty(), changed.keySet(), freed);
    OsdFileLifecycleRecord last = purgeProgress.isLast() ? after.purged() : after;

    Set<Integer> segments = new HashSet<>();
    changed.forEach(
        (object, map) -> {
          if (object > lastObject) {
            map.addStoredTo(freed);
          }
          if (object > lastObject || map.isEmpty()) {
            change.delete(object, map);
          } else {
            map.segmentsToForce(maps.unforced(), segments);
            change.put(object, map, last.storesCreationEpochs());
          }
        });

    // The tombstone of a file without data need not be durable at once.
    boolean isIdle = last.isDeleted() && change.deletes().isEmpty() && freed.isEmpty();
    return new Removal(
        change.with(record, last),
        last,
        purgeProgress,
        segments,
        isIdle ? Durability.INTERVAL : Durability.SYNC);
  }

  /** Adds the deletion of one batch of truncated objects. */
  private PurgeProgress collectTruncated(
      OsdFileLifecycleRecord truncated,
      long below,
      Optional<VersionId> lastVersion,
      Set<Long> unsaved,
      BlockExtentList freed)
      throws ObjectStoreException {
    List<ObjectIndex.IndexedObject> found =
        store
            .index()
            .last(file, truncated.pendingTruncates().first(), below, store.objectsPerStep());
    for (ObjectIndex.IndexedObject s : found) {
      if (!unsaved.contains(s.object())
          && truncated.pendingTruncates().isTruncated(s.object(), s.map().creationEpoch())) {
        preserving.preserve(record, s.object(), BlockMap.create(0), change);
        change.delete(s.object(), s.map());
        s.map().addStoredTo(freed);
        if (preserving.isFull()) {
          return new PurgeProgress(freed, s.object(), lastVersion, false);
        }
      }
    }
    if (found.size() == store.objectsPerStep()) {
      return new PurgeProgress(freed, found.getLast().object(), lastVersion, false);
    }
    Optional<VersionId> unfinished =
        truncated.pendingTruncates().removesFile()
            ? versions.purge(lastVersion, change, freed)
            : Optional.empty();
    return new PurgeProgress(freed, below, unfinished, unfinished.isEmpty());
  }
}

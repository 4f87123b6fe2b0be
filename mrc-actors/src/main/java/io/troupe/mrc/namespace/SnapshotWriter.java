package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.volume.SnapshotRequest;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one batch that concern snapshots. It preserves the old value of each record that
 * changes for the first time after a snapshot, and deletes the versions that no snapshot needs.
 */
public final class SnapshotWriter {
  /** Deleting a version takes about 100 bytes of a proposal, or more for an extended attribute. */
  private static final int VERSIONS_PER_TRIM = 256;

  private static final long MAX_TRIM_BYTES = 96 << 10;

  /**
   * Keeps an install within one proposal. Any further ones appear in scans as empty directories
   * without a name.
   */
  private static final int MAX_HIDDEN_DIRECTORIES = 2_000;

  private static final Set<SnapshotSafetyRule> ALL_RULES = EnumSet.allOf(SnapshotSafetyRule.class);

  private final PartitionMetadataWriter tables;
  private final UncommittedRecordOverlay overlay;
  private final SnapshotRecords records;
  private final RecordVersions versions;
  private SnapshotRecords.@Nullable Installed installed;
  private boolean tracksTruncates;
  private Set<SnapshotSafetyRule> rules = ALL_RULES;

  SnapshotWriter(PartitionMetadataWriter tables, UncommittedRecordOverlay overlay) {
    this.tables = tables;
    this.overlay = overlay;
    this.records = new SnapshotRecords(tables.partition, overlay);
    this.versions = new RecordVersions(tables.partition, overlay);
  }

  /**
   * Starts to list pending truncates. Requires {@link
   * io.troupe.actors.directory.ProtocolVersions#SNAPSHOTS}.
   */
  public void enable(Set<SnapshotSafetyRule> followed) {
    tracksTruncates = true;
    rules = followed;
  }

  private SnapshotRecords.Installed installed() {
    if (installed == null) {
      installed = records.installed();
    }
    return installed;
  }

  SnapshotSet set() {
    return installed().set();
  }

  // ---- changes of the namespace

  /** Must precede each change of a versioned record. */
  void preserve(MetadataTableId table, byte[] key) {
    int snapshot = set().newest();
    if (snapshot != 0 && !versions.anyMatch(table, key, snapshot, set().last(), value -> true)) {
      // No path leads to an unlinked file, so the snapshot need not keep it.
      Optional<byte[]> old =
          overlay
              .get(table, key)
              .filter(
                  value ->
                      table != MetadataTableId.INODE
                          || InodeCodec.decode(NamespaceKeys.inodeIn(key), value)
                                  .attributes()
                                  .nlink()
                              > 0);
      putVersion(new RecordVersions.Id(table, key, snapshot), old);
    }
  }

  private void putVersion(RecordVersions.Id id, Optional<byte[]> value) {
    overlay.put(
        MetadataTableId.VERSION, versions.versionKey(id), RecordVersions.encode(id.table(), value));
    overlay.put(MetadataTableId.CHANGED, versions.changedKey(id), new byte[0]);
  }

  /**
   * A prepared mkdir has created its inode, but gets its name only after the snapshot, if at all.
   */
  private void hidePreparedDirectories() {
    for (TransactionId id :
        tables.preparedTransactions(Optional.empty(), MAX_HIDDEN_DIRECTORIES).keySet()) {
      long inode = tables.prepareRecord(id).orElseThrow().createdInode();
      if (inode != 0) {
        putVersion(
            new RecordVersions.Id(MetadataTableId.INODE, tables.keys.inode(inode), set().newest()),
            Optional.empty());
      }
    }
  }

  /** Whether a snapshot may have an inode that was just deleted. */
  boolean mustRetain(long inode) {
    return set().newest() != 0
        && rules.contains(SnapshotSafetyRule.RETAIN_DELETED_FILES)
        && isPreserved(inode);
  }

  private boolean isPreserved(long inode) {
    return versions.anyMatch(
        MetadataTableId.INODE, tables.keys.inode(inode), 1, set().last(), Optional::isPresent);
  }

  /** Whether all OSDs of a file would preserve what a truncate removes. */
  boolean mayTruncate(ReplicaLocationList xlocs) {
    return !rules.contains(SnapshotSafetyRule.WAIT_FOR_UNINFORMED_STORES)
        || xlocs.osdsInUse().stream().map(OsdId::store).allMatch(installed().informed()::contains);
  }

  void setTruncatePending(long inode, boolean isPending) {
    byte[] key = records.pendingTruncateKey(inode);
    if (isPending && tracksTruncates) {
      overlay.put(MetadataTableId.SNAPSHOT, key, new byte[0]);
    } else if (!isPending && overlay.get(MetadataTableId.SNAPSHOT, key).isPresent()) {
      overlay.delete(MetadataTableId.SNAPSHOT, key);
    }
  }

  // ---- requests of the coordinator

  private static <T> Result<T> volumeRemoved() {
    return Result.failed(Errno.ENOENT, "the volume is being removed");
  }

  /** See {@link SnapshotRequest.Install}. */
  public Result<Done> install(SnapshotRecords.Installed next) {
    if (!tables.isLive()) {
      return volumeRemoved();
    }
    if (next.set().version() > set().version()) {
      boolean isNewSnapshot = next.set().newest() > set().last();
      installed = next;
      overlay.put(MetadataTableId.SNAPSHOT, records.setKey(), next.encode());
      if (isNewSnapshot) {
        hidePreparedDirectories();
      }
    }
    return NamespaceReader.done();
  }

  /** Writes records of the coordinator; an empty value deletes one. */
  public Result<Done> updateCatalog(Map<Integer, Optional<byte[]>> changes) {
    if (!tables.isLive()) {
      return volumeRemoved();
    }
    changes.forEach(
        (number, value) ->
            value.ifPresentOrElse(
                v -> overlay.put(MetadataTableId.SNAPSHOT, records.catalogKey(number), v),
                () -> overlay.delete(MetadataTableId.SNAPSHOT, records.catalogKey(number))));
    return NamespaceReader.done();
  }

  /**
   * See {@link SnapshotRequest.Trim}.
   *
   * @param released receives each deleted inode whose last version is gone
   */
  Result<Optional<byte[]>> trim(int removed, Optional<byte[]> position, LongConsumer released) {
    if (removed > set().last() || set().contains(removed)) {
      return Result.failed(
          Errno.EAGAIN,
          "partition "
              + tables.partition
              + " has not heard that snapshot "
              + removed
              + " was removed");
    }
    long before = overlay.bytes();
    int reader =
        rules.contains(SnapshotSafetyRule.KEEP_SHARED_VERSIONS) ? set().newestUpTo(removed) : 0;
    List<RecordVersions.Id> page =
        versions.changed(removed, set().oldestAfter(removed), position, VERSIONS_PER_TRIM);
    for (RecordVersions.Id id : page) {
      if (reader == 0
          || versions.anyMatch(id.table(), id.key(), reader, id.snapshot() - 1, value -> true)) {
        overlay.delete(MetadataTableId.VERSION, versions.versionKey(id));
        overlay.delete(MetadataTableId.CHANGED, versions.changedKey(id));
        long inode = NamespaceKeys.inodeIn(id.key());
        if (id.table() == MetadataTableId.INODE
            && overlay.get(MetadataTableId.RETAINED, id.key()).isPresent()
            && !isPreserved(inode)) {
          released.accept(inode);
        }
      }
      if (overlay.bytes() - before > MAX_TRIM_BYTES) {
        return Result.ok(Optional.of(versions.changedKey(id)));
      }
    }
    return Result.ok(
        page.size() < VERSIONS_PER_TRIM
            ? Optional.empty()
            : Optional.of(versions.changedKey(page.getLast())));
  }
}

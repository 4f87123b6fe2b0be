package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.Optional;
import java.util.OptionalLong;

/** Initializes, reopens and removes a volume's partition. */
public record PartitionLifecycle(PartitionMetadataWriter tables, FileTime now) {
  /**
   * Exceeds the number of files that can be created within the longest sync interval. The 2^48
   * serials last for 67 million starts.
   */
  static final long SKIPPED_SERIALS = 1L << 22;

  /** The first partition has the root directory; the others begin empty. */
  public Result<Done> initialize(VolumePolicy policy) {
    Optional<MetadataPartitionHeader> head = tables.head();
    if (head.isPresent()) {
      return head.get().removing()
          ? Result.failed(Errno.EBUSY, "the volume is being removed")
          : NamespaceReader.done();
    }
    if (tables.partition.number() > 0) {
      tables.put(new MetadataPartitionHeader(policy, 1, 0, 0, false, false));
      return NamespaceReader.done();
    }
    Attributes root =
        new Attributes(
            FileId.ROOT_INODE,
            FileType.DIRECTORY.bits() | (policy.rootMode() & FileType.PERMISSION_MASK),
            2,
            policy.rootUid(),
            policy.rootGid(),
            0,
            0,
            0,
            now,
            now,
            now,
            Optional.of(now));
    tables.put(
        new InodeRecord(
            root,
            FileId.ROOT_INODE,
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty(),
            0,
            0));
    tables.put(new MetadataPartitionHeader(policy, FileId.ROOT_INODE + 1, 1, 0, false, false));
    return NamespaceReader.done();
  }

  /**
   * Skips the inode numbers of files that a power failure may have lost. OSDs may hold their
   * objects, and clients may have them open.
   *
   * @param mayLose whether future changes may be lost
   * @return whether a record was changed
   */
  public boolean skipLostSerials(boolean mayLose) {
    Optional<MetadataPartitionHeader> head = tables.head();
    if (head.isEmpty() || !(mayLose || head.get().mayLoseCommits())) {
      return false;
    }
    tables.put(head.get().skipSerials(head.get().mayLoseCommits() ? SKIPPED_SERIALS : 0, mayLose));
    return true;
  }

  /** Marks an empty volume for removal. If the root has no entries, nothing is reachable. */
  public Result<Done> retire() {
    Optional<MetadataPartitionHeader> head = tables.head();
    if (head.isEmpty() || tables.inode(FileId.ROOT_INODE).isEmpty()) {
      return Result.failed(Errno.ENOENT, "no root directory in partition " + tables.partition);
    }
    if (head.get().removing()) {
      return NamespaceReader.done();
    }
    if (tables.hasUnlockedEntry(FileId.ROOT_INODE)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (tables.hasTransactionLockWithin(FileId.ROOT_INODE)) {
      return NamespaceReader.lockedByTransaction("the root directory");
    }
    if (!tables.isEmpty(FileId.ROOT_INODE)) {
      return Result.failed(Errno.ENOTEMPTY);
    }
    if (tables.snapshots().set().newest() != 0) {
      return Result.failed(Errno.ENOTEMPTY, "it has snapshots");
    }
    tables.put(head.get().markRemoving());
    return NamespaceReader.done();
  }

  /**
   * Deletes some of the partition's records.
   *
   * @return where to continue; empty if no record was left from that position on, apart from
   *     garbage
   */
  public Optional<PurgePosition> destroyStep(PurgePosition from, int maxRecords) {
    Optional<MetadataPartitionHeader> head = tables.head();
    if (head.isEmpty()) {
      return Optional.empty();
    }
    if (!head.get().removing()) {
      tables.put(head.get().markRemoving());
    }
    return tables.clear(from, maxRecords);
  }
}

package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.AttributeUpdateRules;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Updates the metadata of a file's data: reported sizes, both phases of a truncate, and its
 * location.
 */
public record FileSizeLocationUpdater(PartitionMetadataWriter tables, FileTime now) {
  /** A range that one client has written completely in one truncate epoch. */
  record WrittenRun(int epoch, long from, long end) {
    boolean extendsGaplessLength(InodeRecord r) {
      Attributes a = r.attributes();
      return epoch == a.truncateEpoch()
          && r.gaplessBytes() == a.sizeBytes()
          && from <= a.sizeBytes()
          && end > a.sizeBytes();
    }
  }

  /**
   * Applies a writer's size report.
   *
   * @param mtime the time of the write; empty if the mtime has been set explicitly since
   * @param gaplessFrom see {@link VolumeCommand.ReportSize}
   */
  public Result<Attributes> reportSize(
      long inode,
      int epoch,
      long sizeBytes,
      Optional<FileTime> mtime,
      boolean clearPrivileges,
      Optional<Long> gaplessFrom) {
    Result<InodeRecord> found = regular(inode, sizeBytes);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    Attributes a = r.attributes();
    Attributes plain = clearPrivileges ? AttributeUpdateRules.withoutPrivileges(a) : a;
    if (epoch != a.truncateEpoch() && r.pendingTruncate().isPresent()) {
      return Result.failed(
          Errno.EAGAIN, "cannot store the file size yet: a truncate is still pending on an OSD");
    }
    if (epoch > a.truncateEpoch()) {
      // The records were rolled back, and the client must learn that this size is not stored.
      return Result.failed(
          Errno.EIO,
          "the size is not stored: a metadata rollback lost truncate number "
              + epoch
              + " of inode "
              + inode);
    }
    long gapless = gaplessFrom.isEmpty() ? 0 : r.gaplessBytes();
    if (epoch != a.truncateEpoch()) {
      // A later truncate has superseded this write, but not a hole that it has punched.
      if (plain.mode() != a.mode() || gapless != r.gaplessBytes()) {
        tables.put(r.with(plain).withGaplessBytes(gapless));
      }
      return Result.ok(plain);
    }
    Attributes next = AttributeUpdateRules.afterSizeReport(plain, sizeBytes, mtime, now);
    boolean isGapless =
        gaplessFrom
            .filter(
                from ->
                    from == VolumeCommand.ReportSize.NO_GAPS
                        ? sizeBytes == next.sizeBytes()
                        : new WrittenRun(epoch, from, next.sizeBytes()).extendsGaplessLength(r))
            .isPresent();
    resized(r, r.with(next).withGaplessBytes(isGapless ? next.sizeBytes() : gapless));
    return Result.ok(next);
  }

  /**
   * Starts a truncate. The OSDs truncate to the smaller of this size and any pending one.
   *
   * @param writtenBytes how far clients may have written beyond the recorded size. Data beyond both
   *     was left by a dead client, and is also discarded
   * @param kept the truncating client's writes, which it can no longer report in the new epoch
   */
  Result<AttributesAndLayout> beginTruncate(
      long inode, long sizeBytes, long writtenBytes, Optional<WrittenRun> kept) {
    Result<InodeRecord> found = regular(inode, sizeBytes);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    Attributes a = r.attributes();
    if (!r.xlocs().map(tables.snapshots()::mayTruncate).orElse(true)) {
      return Result.failed(
          Errno.EAGAIN, "an OSD of the file has not heard of the newest snapshot yet");
    }
    Optional<Result.Failed<Done>> quotaError = tables.accounts().checkGrowth(a, sizeBytes);
    if (quotaError.isPresent()) {
      return quotaError.get().as();
    }
    long dataEnd = Math.max(a.sizeBytes(), writtenBytes);
    long truncateAt =
        Math.min(Math.min(sizeBytes, dataEnd), r.pendingTruncate().orElse(Long.MAX_VALUE));
    Attributes truncated =
        a.withSize(sizeBytes, a.truncateEpoch() + 1).withTimes(a.atime(), now, now);
    long gapless =
        kept.filter(run -> run.extendsGaplessLength(r))
            .map(WrittenRun::end)
            .orElse(r.gaplessBytes());
    InodeRecord next =
        r.with(truncated)
            .withPendingTruncate(OptionalLong.of(truncateAt))
            .withGaplessBytes(Math.min(gapless, truncateAt));
    // The recorded size may lag: a truncate to what was written must still free the preallocation.
    boolean keepsCharge = sizeBytes > dataEnd && tables.accounts().isCounted(inode);
    long charged = keepsCharge ? tables.accounts().records().chargedBytes(a) : 0;
    resized(r, next);
    tables.snapshots().setTruncatePending(inode, true);
    if (charged > sizeBytes) {
      tables.accounts().preallocate(truncated, charged);
    }
    return Result.ok(next.describe());
  }

  Result<Attributes> endTruncate(long inode, int epoch) {
    Result<InodeRecord> found = NamespaceReader.existing(tables, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    if (r.pendingTruncate().isPresent() && r.attributes().truncateEpoch() == epoch) {
      tables.putWithoutRecall(r.withPendingTruncate(OptionalLong.empty()));
      tables.snapshots().setTruncatePending(inode, false);
    }
    return Result.ok(r.attributes());
  }

  /** Describes a file as the batch has it. */
  public Result<AttributesAndLayout> describe(long inode) {
    return NamespaceReader.existing(tables, inode).map(InodeRecord::describe);
  }

  /** Replaces the layout of an existing file. */
  public void setLayout(long inode, ReplicaLocationList layout) {
    tables.putWithoutRecall(tables.inode(inode).orElseThrow().locatedAt(layout));
  }

  Result<Done> relocate(long inode, int view, OsdId from, OsdId to, List<PartSplit> splits) {
    Optional<InodeRecord> retained = tables.retained(inode);
    Result<InodeRecord> found =
        retained.isPresent() ? Result.ok(retained.get()) : NamespaceReader.existing(tables, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return tables.garbage(inode).filter(g -> g.xlocs().has(from)).isPresent()
          ? Result.failed(Errno.EAGAIN, "inode " + inode + " is being deleted")
          : NamespaceReader.failure(found);
    }
    Optional<ReplicaLocationList> before = r.xlocs().filter(x -> x.has(from));
    if (before.isPresent() && before.get().version() != view) {
      return Result.failed(Errno.EAGAIN, "inode " + inode + " was migrated concurrently");
    }
    before
        .map(x -> x.moved(from, to, splits))
        .ifPresent(
            moved -> {
              if (retained.isEmpty()) {
                tables.putWithoutRecall(r.locatedAt(moved));
              } else {
                tables.putRetained(r.locatedAt(moved));
                tables
                    .garbage(inode)
                    .ifPresent(
                        g ->
                            tables.addGarbage(
                                new PartitionMetadataReader.DeletedFile(
                                    inode, moved, g.retention())));
              }
            });
    return NamespaceReader.done();
  }

  private Result<InodeRecord> regular(long inode, long sizeBytes) {
    Result<InodeRecord> found = NamespaceReader.existing(tables, inode);
    if (found instanceof Result.Ok<InodeRecord>(InodeRecord r)) {
      if (r.isDirectory()) {
        return Result.failed(Errno.EISDIR);
      }
      if (!r.attributes().isRegular() || sizeBytes < 0) {
        return Result.failed(Errno.EINVAL);
      }
      if (sizeBytes > Attributes.MAX_SIZE_BYTES) {
        return Result.failed(Errno.EFBIG);
      }
    }
    return found;
  }

  private void resized(InodeRecord before, InodeRecord after) {
    tables.put(after);
    tables.footprint().dataChanged(after.attributes().inode());
    long change = after.attributes().sizeBytes() - before.attributes().sizeBytes();
    if (change != 0) {
      tables.put(tables.head().orElseThrow().plusUsage(0, change));
    }
  }
}

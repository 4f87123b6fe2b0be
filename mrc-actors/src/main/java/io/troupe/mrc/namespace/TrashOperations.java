package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Restores and purges the contents of the trash. {@link UnlinkOperations} fills it. */
public record TrashOperations(
    PartitionMetadataWriter tables, FileTime now, UnlinkOperations unlinks, TrashWriter trash) {
  /** Keeps a step within one proposal, although an inode may have 256 extended attributes. */
  private static final long MAX_STEP_BYTES = 128 << 10;

  private static final int RECORDS_PER_STEP = 512;

  /** Chooses what a step of a purge deletes. */
  public interface PurgeRule {
    /** Whether the rule covers entries, and inodes other than regular files. */
    boolean purgesAll();

    /** Whether to delete a regular file that only the trash has. */
    boolean purges(ReplicaLocationList layout, long sizeBytes);

    /** Whether the step may end before the next record. */
    boolean isSatisfied();
  }

  /**
   * The end of a step.
   *
   * @param nextMicros the time from which the next step reads the queue
   * @param hasMore whether a further step has work to do at once
   */
  public record PurgeStep(long nextMicros, boolean hasMore) {}

  public Result<Done> setRetention(Duration retention) {
    if (!tables.isLive()) {
      return Result.failed(Errno.ENOENT, "the volume is being removed");
    }
    trash.setRetention(retention);
    return NamespaceReader.done();
  }

  // ---- restore

  /** Fails with EXDEV if the local checks pass and the inode is in another partition. */
  Result<Attributes> restore(VolumeCommand.Restore c, InodeCreateOperations creates) {
    if (!hasEntry(c.directory(), c.removedMicros(), c.inode())) {
      return notInTrash();
    }
    Result<InodeRecord> free = creates.checkNewName(c.directory(), c.name());
    if (!(free instanceof Result.Ok<InodeRecord>(InodeRecord directory))) {
      return NamespaceReader.failure(free);
    }
    if (!tables.isLocal(c.inode())) {
      return NamespaceReader.failure(NamespaceReader.existing(tables, c.inode()));
    }
    if (tables.hasTransactionLock(c.inode())) {
      return NamespaceReader.lockedByTransaction("inode " + c.inode());
    }
    List<Long> trees = directory.attributes().trees();
    Result<InodeRecord> found = checkRestorable(c.inode(), trees);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    if (!tables.addEntry(c.directory(), c.name(), c.inode())) {
      return Result.failed(Errno.ENOSPC, "too many name hash collisions");
    }
    trash.removeEntry(c.directory(), c.removedMicros());
    tables.put(directory.touched(r.isDirectory() ? 1 : 0, now));
    return Result.ok(relink(r, c.directory(), trees).attributes());
  }

  boolean hasEntry(long directory, long micros, long inode) {
    return trash.records().entry(directory, micros).filter(e -> e.inode() == inode).isPresent();
  }

  private static <T> Result<T> notInTrash() {
    return Result.failed(Errno.ENOENT, "it is no longer in the trash");
  }

  /** Returns a local inode if it can get a name in a directory of these subtrees. */
  Result<InodeRecord> checkRestorable(long inode, List<Long> trees) {
    Optional<InodeRecord> found = trash.records().restorable(inode);
    if (found.isEmpty()) {
      return notInTrash();
    }
    InodeRecord r = found.get();
    if (!trash.holds(inode)) {
      return InodeCreateOperations.checkLinkable(tables, r)
          .<Result<InodeRecord>>map(Result::failed)
          .orElseGet(
              () ->
                  tables.boundaryLinks().mayLink(r.attributes(), trees)
                      ? Result.ok(r)
                      : RenameChecks.crossSubtreeError());
    }
    Attributes placed = inSubtrees(r, trees).attributes();
    if (placed.trees().size() > Attributes.MAX_TREES) {
      return Result.failed(Errno.E2BIG, "too many subtrees would be nested");
    }
    return tables.inode(inode).isPresent() // an orphan is still charged
        ? Result.ok(r)
        : tables
            .accounts()
            .checkQuota(Account.of(placed), new Amount(r.fileBytes(), 1))
            .<Result<InodeRecord>>map(Result.Failed::as)
            .orElse(Result.ok(r));
  }

  /** The directory may have joined subtrees since the removal. The root of a subtree stays one. */
  private static InodeRecord inSubtrees(InodeRecord r, List<Long> trees) {
    Attributes a = r.attributes();
    Stream<Long> own = a.trees().stream().filter(top -> top == a.inode());
    return r.with(a.withTrees(Stream.concat(trees.stream(), own).sorted().toList()));
  }

  /** Counts a new name of an inode that has passed {@link #checkRestorable}. */
  InodeRecord relink(InodeRecord r, long directory, List<Long> trees) {
    long inode = r.attributes().inode();
    if (!trash.release(inode)) {
      return InodeCreateOperations.addLink(tables, r, directory, trees, now);
    }
    if (tables.inode(inode).isEmpty()) {
      tables.reviveRetained(r);
      trash.count(r, -1);
      tables.put(tables.head().orElseThrow().plusUsage(1, r.fileBytes()));
    }
    InodeRecord placed = inSubtrees(r, trees);
    if (!r.isDirectory()) {
      return InodeCreateOperations.addLink(tables, placed, directory, trees, now);
    }
    Attributes a = placed.attributes();
    InodeRecord revived =
        placed.with(a.withSize(0, a.truncateEpoch() + 1)).inDirectory(directory).linked(0, now);
    tables.put(revived);
    return revived;
  }

  // ---- purge

  /** Fails with ENOENT if the entry is not in the trash. */
  public Result<Done> checkEntry(VolumeCommand.PurgeTrash c) {
    return hasEntry(c.directory(), c.removedMicros(), c.inode())
        ? NamespaceReader.done()
        : notInTrash();
  }

  /** Leaves an inode of another partition to the caller. */
  Result<Done> purge(VolumeCommand.PurgeTrash c) {
    if (!hasEntry(c.directory(), c.removedMicros(), c.inode())) {
      return notInTrash();
    }
    Result<Done> result =
        tables.isLocal(c.inode()) ? purgeInode(c.inode(), c.directory()) : NamespaceReader.done();
    if (result instanceof Result.Ok<Done>) {
      trash.removeEntry(c.directory(), c.removedMicros());
    }
    return result;
  }

  /**
   * Deletes an inode because a user has purged its entry in a directory. A file with hard links
   * goes only with the name that was removed last, as it would without a trash.
   */
  public Result<Done> purgeInode(long inode, long directory) {
    return trash.records().wasLastIn(inode, directory) ? purgeInode(inode) : NamespaceReader.done();
  }

  /** Deletes an inode if the trash holds it. An orphan is deleted at its last close. */
  private Result<Done> purgeInode(long inode) {
    if (tables.hasTransactionLock(inode)) {
      return NamespaceReader.lockedByTransaction("inode " + inode); // it may be about to get a name
    }
    if (trash.release(inode)) {
      tables
          .retained(inode)
          .ifPresent(
              r -> {
                trash.count(r, -1);
                tables.deleteRetained(inode);
                unlinks.dispose(r);
              });
    }
    return NamespaceReader.done();
  }

  /** Purges some of the oldest records from one time up to, but not including, another. */
  public PurgeStep purge(long fromMicros, long toMicros, PurgeRule rule) {
    long maxBytes = tables.changedBytes() + MAX_STEP_BYTES;
    List<TrashRecords.Queued> oldest =
        tables.isLive() ? trash.records().queue(fromMicros, toMicros, RECORDS_PER_STEP) : List.of();
    for (TrashRecords.Queued item : oldest) {
      if (tables.changedBytes() > maxBytes) {
        return new PurgeStep(item.micros(), true);
      }
      if (rule.isSatisfied() || !purge(item, rule)) {
        return new PurgeStep(item.micros(), false);
      }
    }
    return oldest.size() < RECORDS_PER_STEP
        ? new PurgeStep(Math.max(fromMicros, toMicros), false)
        : new PurgeStep(oldest.getLast().micros(), true);
  }

  /** Returns false if the record has to wait for a transaction. */
  private boolean purge(TrashRecords.Queued item, PurgeRule rule) {
    if (item.isEntry()) {
      if (rule.purgesAll()) {
        trash.removeEntry(item.number(), item.micros());
      }
      return true;
    }
    boolean isChosen =
        rule.purgesAll()
            || tables
                .retained(item.number())
                .filter(r -> r.xlocs().filter(x -> rule.purges(x, r.fileBytes())).isPresent())
                .isPresent();
    return !isChosen || purgeInode(item.number()) instanceof Result.Ok<Done>;
  }
}

package io.troupe.gateway.fs;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.snapshot.SnapshotDirectorySetting;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Adds {@code .snapshots} to each directory of a {@link VolumeFileSystem}. It passes each read to
 * the {@link InodeReader} of the inode, and refuses all changes of snapshots. Confined to the
 * gateway actor.
 */
final class SnapshotRouter {
  private final GatewayMailbox gateway;
  private final SnapshotDirectorySetting directoryName;
  private final InodeReader live;
  private final InodeReader directories;
  private final InodeReader past;

  SnapshotRouter(
      InodeReader live, SnapshotInodeReader past, SnapshotDirectorySetting directoryName) {
    this.directoryName = directoryName;
    this.gateway = past.rpc().mrc().mailbox();
    this.live = live;
    this.directories = new SnapshotsDirectoryReader(live, past, past.catalog());
    this.past = past;
  }

  static <T> CompletionStage<Result<T>> readOnly() {
    return AsyncResultCombinators.failed(Errno.EROFS, "snapshots are read-only");
  }

  InodeReader readerOf(long inode) {
    return SnapshotInodeNumbers.isLive(inode)
        ? live
        : SnapshotInodeNumbers.isInSnapshot(inode) ? past : directories;
  }

  /** A stored entry with the name of the snapshot directory hides the snapshots. */
  CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    InodeReader reader = readerOf(parent);
    return SnapshotInodeNumbers.isLive(parent) && name.length() > 0 && name.bytes()[0] == '.'
        ? AsyncResultCombinators.recover(
            reader.lookup(parent, name),
            Errno.ENOENT,
            missing ->
                AsyncResultCombinators.then(
                    directoryName.matches(name),
                    matches ->
                        matches
                            ? directories.getAttributes(
                                SnapshotInodeNumbers.snapshotsDirectoryOf(parent))
                            : AsyncResultCombinators.failed(Errno.ENOENT)))
        : reader.lookup(parent, name);
  }

  /** Starts a change of an inode if the inode is live. */
  <T> CompletionStage<Result<T>> change(long inode, Supplier<CompletionStage<Result<T>>> change) {
    return SnapshotInodeNumbers.isLive(inode) ? change.get() : readOnly();
  }

  /** Starts a change that creates or replaces an entry. */
  <T> CompletionStage<Result<T>> add(
      long parent, Name name, Supplier<CompletionStage<Result<T>>> change) {
    return changeEntry(parent, name, Errno.EEXIST, change);
  }

  /** Starts a change that removes or moves an entry. */
  <T> CompletionStage<Result<T>> remove(
      long parent, Name name, Supplier<CompletionStage<Result<T>>> change) {
    return changeEntry(parent, name, Errno.EROFS, change);
  }

  /** Starts a hard link. After EXDEV, programs copy a snapshot's file instead. */
  <T> CompletionStage<Result<T>> link(
      long inode, long parent, Name name, Supplier<CompletionStage<Result<T>>> link) {
    return add(
        parent,
        name,
        () ->
            SnapshotInodeNumbers.isLive(inode)
                ? link.get()
                : AsyncResultCombinators.failed(
                    Errno.EXDEV, "a file in a snapshot cannot be linked; copy it instead"));
  }

  <T> CompletionStage<Result<T>> rename(
      long parent,
      Name name,
      long newParent,
      Name newName,
      Supplier<CompletionStage<Result<T>>> rename) {
    return remove(parent, name, () -> add(newParent, newName, rename));
  }

  private <T> CompletionStage<Result<T>> changeEntry(
      long parent, Name name, Errno ifReserved, Supplier<CompletionStage<Result<T>>> change) {
    if (!SnapshotInodeNumbers.isLive(parent) || !directoryName.matchesCached(name)) {
      return change(parent, change);
    }
    Supplier<CompletionStage<Result<T>>> withMemo = gateway.withCurrentMemo(change);
    return lookup(parent, name)
        .thenCompose(
            found ->
                switch (found) {
                  case Result.Ok<Attributes>(Attributes a)
                      when !SnapshotInodeNumbers.isLive(a.inode()) ->
                      AsyncResultCombinators.failed(
                          ifReserved,
                          "the name "
                              + name
                              + " is reserved for the directory's snapshots; troupe chvol --snapshot-dir changes it");
                  case Result.Failed<Attributes> f when f.errno() != Errno.ENOENT ->
                      AsyncResultCombinators.failed(f.errno(), f.detail());
                  default -> withMemo.get();
                });
  }
}

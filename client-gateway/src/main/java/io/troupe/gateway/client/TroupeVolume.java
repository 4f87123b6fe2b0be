package io.troupe.gateway.client;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.CheckedContent;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.RecursiveDelete;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.fs.VolumeQuotas;
import io.troupe.gateway.fs.VolumeStatistics;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.watch.DirectoryTreeWatcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Path-based access to a volume. Paths start at the volume's root, with or without a leading slash.
 * "." and ".." are resolved, but symlinks are not followed. Stages fail with an {@link FsException}
 * that names the path.
 */
public final class TroupeVolume implements AutoCloseable {
  private static final int PAGE_ENTRIES = 512;

  private final String name;
  private final VolumeFileSystem fs;
  private final Caller caller;

  TroupeVolume(String name, VolumeFileSystem fs) {
    this(name, fs, Caller.ROOT);
  }

  private TroupeVolume(String name, VolumeFileSystem fs, Caller caller) {
    this.name = name;
    this.fs = fs;
    this.caller = caller;
  }

  public String name() {
    return name;
  }

  public VolumeId id() {
    return fs.volume();
  }

  /** Returns a view of this volume whose new files belong to the given user and group. */
  public TroupeVolume as(int uid, int gid) {
    return new TroupeVolume(name, fs, new Caller(uid, gid));
  }

  /**
   * Closes the volume, including all views from {@link #as}, and returns at once. Files that are
   * still open are flushed and closed in the background; close them first to see any errors.
   */
  @Override
  public void close() {
    fs.close();
  }

  /** Completes when all earlier changes are on stable storage. */
  public CompletionStage<Done> sync() {
    return unwrap("sync", fs.sync());
  }

  /**
   * Watches a directory tree, from the time that the stage completes. The watch first lists the
   * tree and keeps its names in memory. Fails with E2BIG beyond a million names.
   */
  public CompletionStage<TroupeWatch> watch(String path) {
    return watch(path, Optional.empty());
  }

  /**
   * Resumes watching a directory tree.
   *
   * @param cursor the position of an earlier watch; EINVAL if it is not a cursor of this volume
   */
  public CompletionStage<TroupeWatch> watch(String path, String cursor) {
    return watch(path, Optional.of(cursor));
  }

  private CompletionStage<TroupeWatch> watch(String path, Optional<String> cursor) {
    return stat(path)
        .thenCompose(
            top ->
                !SnapshotInodeNumbers.isLive(top.inode())
                    ? CompletableFuture.failedFuture(
                        new FsException(
                            Errno.EINVAL, path + ": snapshots never change, and cannot be watched"))
                    : top.isDirectory()
                        ? TroupeWatch.begin(
                            () -> new DirectoryTreeWatcher(fs.feeds(), top.inode(), cursor))
                        : CompletableFuture.failedFuture(
                            new FsException(
                                Errno.ENOTDIR, path + ": only directories can be watched")));
  }

  /** A directory, and a name in it that need not exist. */
  private record ParentAndName(long directory, Name name) {}

  private static List<String> parts(String path) {
    List<String> parts = new ArrayList<>();
    for (String p : path.split("/", -1)) {
      if (!p.isEmpty() && !p.equals(".")) {
        parts.add(p);
      }
    }
    return parts;
  }

  private CompletionStage<Long> walk(String path, List<String> parts) {
    CompletionStage<Long> at = CompletableFuture.completedFuture(fs.root());
    Deque<CompletionStage<Long>> parents = new ArrayDeque<>();
    for (String part : parts) {
      Function<Long, CompletionStage<Long>> lookup =
          inode -> unwrap(path, fs.lookup(inode, Name.of(part))).thenApply(Attributes::inode);
      if (!part.equals("..")) {
        parents.push(at);
        at = at.thenCompose(lookup);
      } else {
        // A directory in a snapshot has several paths, so its parent is the one on this path.
        CompletionStage<Long> parent = parents.isEmpty() ? at : parents.pop();
        at =
            at.thenCompose(
                inode -> SnapshotInodeNumbers.isInSnapshot(inode) ? parent : lookup.apply(inode));
      }
    }
    return at;
  }

  private CompletionStage<Long> inodeOf(String path) {
    return walk(path, parts(path));
  }

  private CompletionStage<ParentAndName> resolveParent(String path) {
    List<String> parts = parts(path);
    if (parts.isEmpty()) {
      return CompletableFuture.failedFuture(
          new FsException(
              Errno.EINVAL, path + ": this operation is not possible on the root directory"));
    }
    return walk(path, parts.subList(0, parts.size() - 1))
        .thenApply(directory -> new ParentAndName(directory, Name.of(parts.getLast())));
  }

  /** The value, or the failure with the path in front of its detail. */
  private static <T> CompletionStage<T> unwrap(String path, CompletionStage<Result<T>> stage) {
    // On the common pool, see TroupeClient.unwrap.
    return stage.thenApplyAsync(
        result ->
            switch (result) {
              case Result.Ok<T>(T value) -> value;
              case Result.Failed<T>(Errno errno, String detail) ->
                  // ESTALE means that a path component was removed during the resolution.
                  throw new FsException(
                      errno == Errno.ESTALE ? Errno.ENOENT : errno,
                      detail.isEmpty() ? path : path + ": " + detail);
            });
  }

  private <T> CompletionStage<T> onInode(
      String path, Function<Long, CompletionStage<Result<T>>> operation) {
    return inodeOf(path).thenCompose(inode -> unwrap(path, asCaller(() -> operation.apply(inode))));
  }

  private <T> CompletionStage<T> inParent(
      String path, Function<ParentAndName, CompletionStage<Result<T>>> operation) {
    return resolveParent(path)
        .thenCompose(parentAndName -> unwrap(path, asCaller(() -> operation.apply(parentAndName))));
  }

  private <T> T asCaller(Supplier<T> call) {
    return IdempotencyRecord.NONE.by(caller.uid()).during(call);
  }

  public CompletionStage<Attributes> stat(String path) {
    return onInode(path, fs::getAttributes);
  }

  public CompletionStage<Attributes> makeDirectory(String path) {
    return inParent(path, p -> fs.makeDirectory(p.directory(), p.name(), 0755, caller));
  }

  /** Creates the directory and any missing parents. Succeeds if it already exists. */
  public CompletionStage<Done> makeDirectories(String path) {
    CompletionStage<Done> created = CompletableFuture.completedFuture(Done.DONE);
    String prefix = "";
    for (String part : parts(path)) {
      prefix = prefix + "/" + part;
      String next = prefix;
      created =
          created.thenCompose(
              d ->
                  resolveParent(next)
                      .thenCompose(p -> fs.makeDirectory(p.directory(), p.name(), 0755, caller))
                      .thenApply(
                          r -> {
                            if (r instanceof Result.Failed<Attributes>(Errno errno, String detail)
                                && errno != Errno.EEXIST) {
                              throw new FsException(errno, next + ": " + detail);
                            }
                            return Done.DONE;
                          }));
    }
    return created;
  }

  public CompletionStage<Attributes> makeSymlink(String path, String target) {
    byte[] bytes = Name.of(target).bytes();
    return inParent(path, p -> fs.makeSymlink(p.directory(), p.name(), bytes, caller));
  }

  public CompletionStage<String> readLink(String path) {
    return onInode(path, fs::readLink).thenApply(bytes -> Name.of(bytes).toString());
  }

  /** Creates a hard link to {@code existing}. */
  public CompletionStage<Attributes> link(String existing, String path) {
    return inodeOf(existing)
        .thenCompose(inode -> inParent(path, p -> fs.link(inode, p.directory(), p.name())));
  }

  /** Renames, replacing an existing file or empty directory. */
  public CompletionStage<Done> rename(String from, String to) {
    return resolveParent(from)
        .thenCompose(
            f ->
                resolveParent(to)
                    .thenCompose(
                        t ->
                            unwrap(
                                from + " to " + to,
                                asCaller(
                                    () ->
                                        fs.rename(
                                            f.directory(),
                                            f.name(),
                                            t.directory(),
                                            t.name(),
                                            RenameMode.REPLACE)))));
  }

  /** Unlinks a file, or removes an empty directory. */
  public CompletionStage<Done> delete(String path) {
    return inParent(
        path,
        p ->
            fs.unlink(p.directory(), p.name())
                .thenCompose(
                    r ->
                        r instanceof Result.Failed<Done> f && f.errno() == Errno.EISDIR
                            ? asCaller(() -> fs.removeDirectory(p.directory(), p.name()))
                            : CompletableFuture.completedFuture(r)));
  }

  /**
   * Deletes a file or a directory tree, with little memory for directories of any size. Fails with
   * ENOENT if the path does not exist. Entries created concurrently are deleted too, or cause
   * ENOTEMPTY. After a failure the tree may be partly deleted.
   */
  public CompletionStage<Done> deleteTree(String path) {
    return inParent(
        path,
        parentAndName ->
            new RecursiveDelete(fs, IdempotencyRecord.NONE)
                .remove(parentAndName.directory(), parentAndName.name()));
  }

  /**
   * Scrubs a file: reads its synced data from the disks of all its OSDs, and repairs damaged
   * replicas. The call has no overall time limit. A directory has no data to scrub.
   */
  public CompletionStage<CheckedContent> check(String path) {
    return onInode(path, fs::check);
  }

  /**
   * Changes a file's replica count, 1 to 7, while the file stays usable. Completes when all its
   * data has that many replicas. The change continues if the caller stops waiting, and repeating
   * the call reports its progress.
   *
   * @param progress called periodically, on any thread
   */
  public CompletionStage<Done> setReplicas(
      String path, int copies, Consumer<ReplicasStatus> progress) {
    return copies > Redundancy.MAX_COPIES
        ? tooManyCopies(path, copies)
        : migrate(path, copies, progress);
  }

  /**
   * Like {@link #setReplicas}, with an erasure code. Completes when the data has moved; it is coded
   * in the background afterwards. Fails with EINVAL if the cluster has too few OSDs.
   */
  public CompletionStage<Done> setCode(
      String path, ErasureCode code, Consumer<ReplicasStatus> progress) {
    return migrate(path, Redundancy.of(code).number(), progress);
  }

  private CompletionStage<Done> migrate(
      String path, int redundancy, Consumer<ReplicasStatus> progress) {
    return unwrap(path, fs.prepareReplicas(redundancy))
        .thenCompose(ready -> onInode(path, inode -> fs.setReplicas(inode, redundancy, progress)));
  }

  private CompletionStage<Done> tooManyCopies(String path, int copies) {
    return unwrap(
        path,
        AsyncResultCombinators.<Done>failed(
            Errno.EINVAL, "replicas must be 1 to " + Redundancy.MAX_COPIES + ", not " + copies));
  }

  /**
   * Sets the replica count, 1 to 7, for future files in a directory and in its future
   * subdirectories. Existing files are unchanged.
   */
  public CompletionStage<Done> setNewFileReplicas(String directory, int copies) {
    return copies > Redundancy.MAX_COPIES
        ? tooManyCopies(directory, copies)
        : setNewFileRedundancy(directory, copies);
  }

  /** Like {@link #setNewFileReplicas}, with an erasure code. */
  public CompletionStage<Done> setNewFileCode(String directory, ErasureCode code) {
    return setNewFileRedundancy(directory, Redundancy.of(code).number());
  }

  private CompletionStage<Done> setNewFileRedundancy(String directory, int redundancy) {
    return unwrap(directory, fs.prepareReplicas(redundancy))
        .thenCompose(ready -> onInode(directory, inode -> fs.setNewFileReplicas(inode, redundancy)))
        .thenApply(changed -> Done.DONE);
  }

  /** Returns the volume's space and file counts. */
  public CompletionStage<VolumeStatistics> statistics() {
    return unwrap("statistics", fs.statistics());
  }

  /** Returns the space and file counts, limited by the directory quotas that apply to a path. */
  public CompletionStage<VolumeStatistics> statistics(String path) {
    return onInode(path, fs::statistics);
  }

  /** Returns the interface for setting and listing the volume's quotas. */
  public VolumeQuotas quotas() {
    return fs.quotas();
  }

  /**
   * Returns all operations on the volume's snapshots. Their files are also visible as {@code
   * DIR/.snapshots/NAME/}.
   */
  public VolumeSnapshots snapshots() {
    return fs.snapshots();
  }

  /**
   * Takes a snapshot of the whole volume. For the errors, see {@link VolumeSnapshots#create}.
   *
   * @param snapshotName empty to name the snapshot after the current time in UTC
   */
  public CompletionStage<SnapshotInfo> createSnapshot(String snapshotName) {
    return TroupeClient.unwrap(snapshots().create(snapshotName, SnapshotInfo.Origin.MANUAL));
  }

  /** Returns the volume's snapshots, oldest first. */
  public CompletionStage<List<SnapshotInfo>> listSnapshots() {
    return TroupeClient.unwrap(snapshots().list()).thenApply(SnapshotList::snapshots);
  }

  /**
   * Removes a snapshot, whose space is then freed in the background; ENOENT if it does not exist.
   */
  public CompletionStage<Done> removeSnapshot(String snapshotName) {
    return TroupeClient.unwrap(snapshots().remove(snapshotName));
  }

  public CompletionStage<Attributes> truncate(String path, long sizeBytes) {
    return onInode(path, inode -> fs.truncate(inode, sizeBytes));
  }

  public CompletionStage<Attributes> setAttributes(String path, AttributeChange change) {
    return onInode(path, inode -> fs.setAttributes(inode, change));
  }

  public CompletionStage<byte[]> getXattr(String path, String attribute) {
    return onInode(path, inode -> fs.getXattr(inode, Name.of(attribute)));
  }

  public CompletionStage<Done> setXattr(String path, String attribute, byte[] value) {
    return onInode(path, inode -> fs.setXattr(inode, Name.of(attribute), value, XattrMode.SET));
  }

  public CompletionStage<Done> removeXattr(String path, String attribute) {
    return onInode(path, inode -> fs.removeXattr(inode, Name.of(attribute)));
  }

  public CompletionStage<List<String>> listXattrs(String path) {
    return onInode(path, fs::listXattrs)
        .thenApply(names -> names.stream().map(Name::toString).toList());
  }

  /** Creates a file or opens the existing one, like {@code O_CREAT}. */
  public CompletionStage<TroupeFile> create(String path) {
    return inParent(path, p -> fs.create(p.directory(), p.name(), 0644, caller, false, false))
        .thenApply(o -> file(path, o));
  }

  /** Creates a file. Fails with EEXIST if the name exists. */
  public CompletionStage<TroupeFile> createNew(String path) {
    return inParent(path, p -> fs.create(p.directory(), p.name(), 0644, caller, true, false))
        .thenApply(o -> file(path, o));
  }

  /** Opens an existing file. */
  public CompletionStage<TroupeFile> open(String path) {
    return onInode(
            path,
            inode ->
                fs.mayOpen(inode, caller.uid(), PermissionBits.READ)
                    .thenCompose(
                        authorization ->
                            authorization instanceof Result.Failed<Done> f
                                ? CompletableFuture.completedFuture(f.<OpenedFile>as())
                                : fs.open(inode, false)))
        .thenApply(o -> file(path, o));
  }

  private TroupeFile file(String path, OpenedFile o) {
    return TroupeFile.of(path, fs, o);
  }

  /**
   * A directory as a stream; pages are fetched as the subscriber asks for more, so that a directory
   * of any size needs little memory. One subscriber.
   */
  public Flow.Publisher<DirectoryEntry> list(String path) {
    return subscriber ->
        inodeOf(path)
            .whenComplete(
                (inode, failure) -> {
                  SubmissionPublisher<DirectoryEntry> out =
                      new SubmissionPublisher<>(Runnable::run, PAGE_ENTRIES);
                  out.subscribe(subscriber);
                  if (failure == null) {
                    page(path, inode, 0, out);
                  } else {
                    out.closeExceptionally(failure);
                  }
                });
  }

  private void page(String path, long inode, long after, SubmissionPublisher<DirectoryEntry> out) {
    unwrap(path, fs.readDirectory(inode, after, PAGE_ENTRIES))
        .whenCompleteAsync(
            (DirectoryPage page, Throwable failure) -> {
              if (failure != null) {
                out.closeExceptionally(failure);
                return;
              }
              page.entries().forEach(out::submit);
              if (page.last() || !out.hasSubscribers()) {
                out.close();
              } else {
                page(path, inode, page.entries().getLast().cookie(), out);
              }
            });
  }

  /** All entries of a directory at once; for directories known to be small. */
  public CompletionStage<List<DirectoryEntry>> listAll(String path) {
    return inodeOf(path).thenCompose(inode -> collect(path, inode, 0, new ArrayList<>()));
  }

  private CompletionStage<List<DirectoryEntry>> collect(
      String path, long inode, long after, List<DirectoryEntry> entries) {
    return unwrap(path, fs.readDirectory(inode, after, PAGE_ENTRIES))
        .thenCompose(
            page -> {
              entries.addAll(page.entries());
              return page.last()
                  ? CompletableFuture.completedFuture(entries)
                  : collect(path, inode, page.entries().getLast().cookie(), entries);
            });
  }
}

package io.troupe.gateway.client;

import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.CheckedContent;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.fs.VolumeQuotas;
import io.troupe.gateway.fs.VolumeStatistics;
import io.troupe.gateway.succession.Memo;
import io.troupe.gateway.watch.TreeWatch;
import java.util.ArrayList;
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
 * A volume by paths. Paths begin at the volume's root, with or without a slash; "." and ".." are
 * understood, symlinks are not followed. Failed stages carry an {@link FsException} that names the
 * path.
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

  /** The same volume, where what is made belongs to this user and group. */
  public TroupeVolume as(int uid, int gid) {
    return new TroupeVolume(name, fs, new Caller(uid, gid));
  }

  /**
   * Gives the volume back, under all users that it was asked {@link #as}: it opens nothing more.
   * Files that are still open are flushed and closed behind the caller's back; who wants to know
   * whether that went well closes them first. Returns at once.
   */
  @Override
  public void close() {
    fs.close();
  }

  /** All that was done so far is on stable storage when the stage completes. */
  public CompletionStage<Done> sync() {
    return named("sync", fs.sync());
  }

  /**
   * Watches all below a directory, from when the stage completes. That lists it first, and keeps
   * its names in memory: E2BIG beyond a million.
   */
  public CompletionStage<TroupeWatch> watch(String path) {
    return watch(path, Optional.empty());
  }

  /**
   * The same from where an earlier watch was.
   *
   * @param cursor EINVAL where it is none of this volume
   */
  public CompletionStage<TroupeWatch> watch(String path, String cursor) {
    return watch(path, Optional.of(cursor));
  }

  private CompletionStage<TroupeWatch> watch(String path, Optional<String> cursor) {
    return stat(path)
        .thenCompose(
            top ->
                top.isDirectory()
                    ? TroupeWatch.begin(() -> new TreeWatch(fs.feeds(), top.inode(), cursor))
                    : CompletableFuture.failedFuture(
                        new FsException(Errno.ENOTDIR, path + ": only directories are watched")));
  }

  /** A directory, and a name in it that may or may not be there. */
  private record Place(long directory, Name name) {}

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
    for (String part : parts) {
      at =
          at.thenCompose(
              inode -> named(path, fs.lookup(inode, Name.of(part))).thenApply(Attributes::inode));
    }
    return at;
  }

  private CompletionStage<Long> inodeOf(String path) {
    return walk(path, parts(path));
  }

  private CompletionStage<Place> placeOf(String path) {
    List<String> parts = parts(path);
    if (parts.isEmpty()) {
      return CompletableFuture.failedFuture(new FsException(Errno.EINVAL, path + ": the root"));
    }
    return walk(path, parts.subList(0, parts.size() - 1))
        .thenApply(directory -> new Place(directory, Name.of(parts.getLast())));
  }

  /** The value, or the failure with the path in front of its detail. */
  private static <T> CompletionStage<T> named(String path, CompletionStage<Result<T>> stage) {
    // On the common pool, see TroupeClient.unwrap.
    return stage.thenApplyAsync(
        result ->
            switch (result) {
              case Result.Ok<T>(T value) -> value;
              case Result.Failed<T>(Errno errno, String detail) ->
                  // What a part of the path led to went while the rest was looked up.
                  throw new FsException(
                      errno == Errno.ESTALE ? Errno.ENOENT : errno,
                      detail.isEmpty() ? path : path + ": " + detail);
            });
  }

  private <T> CompletionStage<T> at(
      String path, Function<Long, CompletionStage<Result<T>>> operation) {
    return inodeOf(path).thenCompose(inode -> named(path, asCaller(() -> operation.apply(inode))));
  }

  private <T> CompletionStage<T> in(
      String path, Function<Place, CompletionStage<Result<T>>> operation) {
    return placeOf(path).thenCompose(place -> named(path, asCaller(() -> operation.apply(place))));
  }

  private <T> T asCaller(Supplier<T> call) {
    return Memo.NONE.by(caller.uid()).during(call);
  }

  public CompletionStage<Attributes> stat(String path) {
    return at(path, fs::getAttributes);
  }

  public CompletionStage<Attributes> makeDirectory(String path) {
    return in(path, p -> fs.makeDirectory(p.directory(), p.name(), 0755, caller));
  }

  /** Makes the directory with all that are missing above it; succeeds where it is there. */
  public CompletionStage<Done> makeDirectories(String path) {
    CompletionStage<Done> made = CompletableFuture.completedFuture(Done.DONE);
    String so = "";
    for (String part : parts(path)) {
      so = so + "/" + part;
      String next = so;
      made =
          made.thenCompose(
              d ->
                  placeOf(next)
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
    return made;
  }

  public CompletionStage<Attributes> makeSymlink(String path, String target) {
    byte[] bytes = Name.of(target).bytes();
    return in(path, p -> fs.makeSymlink(p.directory(), p.name(), bytes, caller));
  }

  public CompletionStage<String> readLink(String path) {
    return at(path, fs::readLink).thenApply(bytes -> Name.of(bytes).toString());
  }

  /** Another name for what is at {@code existing}. */
  public CompletionStage<Attributes> link(String existing, String path) {
    return inodeOf(existing)
        .thenCompose(inode -> in(path, p -> fs.link(inode, p.directory(), p.name())));
  }

  /** Renames, replacing a file or an empty directory that is there. */
  public CompletionStage<Done> rename(String from, String to) {
    return placeOf(from)
        .thenCompose(
            f ->
                placeOf(to)
                    .thenCompose(
                        t ->
                            named(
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

  /** Removes a name of a file, or an empty directory. */
  public CompletionStage<Done> delete(String path) {
    return in(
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
   * Removes what is there, a directory with all that is in it; ENOENT where there is nothing.
   * Directories of any size need little memory. What others make in there meanwhile goes, too, or
   * has it fail with ENOTEMPTY; then, and after any other failure, a part is gone.
   */
  public CompletionStage<Done> deleteTree(String path) {
    return in(path, place -> new TreeRemoval(fs).remove(place.directory(), place.name()));
  }

  /**
   * Reads a file's content from the disks of all OSDs that have it, as far as it was synced, and
   * mends what is damaged in some copies. Takes as long as that takes; a directory has none.
   */
  public CompletionStage<CheckedContent> check(String path) {
    return at(path, fs::check);
  }

  /**
   * Has the content of a file kept on so many OSDs, 1 to 7, while it is in use. Done when all of it
   * is. Who does not wait for that loses nothing: what was begun goes on, and who asks again hears
   * how far it is.
   *
   * @param progress is told now and then, by some thread
   */
  public CompletionStage<Done> setReplicas(
      String path, int copies, Consumer<ReplicasStatus> progress) {
    return named(path, fs.prepareReplicas(copies))
        .thenCompose(ready -> at(path, inode -> fs.setReplicas(inode, copies, progress)));
  }

  /**
   * Has each file kept on so many OSDs, 1 to 7, that is made in a directory from now on, or in
   * directories that are made there. What is there stays as it is.
   */
  public CompletionStage<Done> setNewFileReplicas(String directory, int copies) {
    return named(directory, fs.prepareReplicas(copies))
        .thenCompose(ready -> at(directory, inode -> fs.setNewFileReplicas(inode, copies)))
        .thenApply(changed -> Done.DONE);
  }

  /** How much space there is, and how many files. */
  public CompletionStage<VolumeStatistics> statistics() {
    return named("statistics", fs.statistics());
  }

  /** The same within the quotas of the directories around a path. */
  public CompletionStage<VolumeStatistics> statistics(String path) {
    return at(path, fs::statistics);
  }

  /** Sets and lists its quotas. */
  public VolumeQuotas quotas() {
    return fs.quotas();
  }

  public CompletionStage<Attributes> truncate(String path, long sizeBytes) {
    return at(path, inode -> fs.truncate(inode, sizeBytes));
  }

  public CompletionStage<Attributes> setAttributes(String path, AttributeChange change) {
    return at(path, inode -> fs.setAttributes(inode, change));
  }

  public CompletionStage<byte[]> getXattr(String path, String attribute) {
    return at(path, inode -> fs.getXattr(inode, Name.of(attribute)));
  }

  public CompletionStage<Done> setXattr(String path, String attribute, byte[] value) {
    return at(path, inode -> fs.setXattr(inode, Name.of(attribute), value, XattrMode.SET));
  }

  public CompletionStage<Done> removeXattr(String path, String attribute) {
    return at(path, inode -> fs.removeXattr(inode, Name.of(attribute)));
  }

  public CompletionStage<List<String>> listXattrs(String path) {
    return at(path, fs::listXattrs).thenApply(names -> names.stream().map(Name::toString).toList());
  }

  /** Creates a file, or opens the one that is there, as {@code O_CREAT} does. */
  public CompletionStage<TroupeFile> create(String path) {
    return in(path, p -> fs.create(p.directory(), p.name(), 0644, caller, false, false))
        .thenApply(o -> file(path, o));
  }

  /** Creates a file; EEXIST where there is anything of that name. */
  public CompletionStage<TroupeFile> createNew(String path) {
    return in(path, p -> fs.create(p.directory(), p.name(), 0644, caller, true, false))
        .thenApply(o -> file(path, o));
  }

  /** Opens a file that is there. */
  public CompletionStage<TroupeFile> open(String path) {
    return at(
            path,
            inode ->
                fs.mayOpen(inode, caller.uid(), Rights.READ)
                    .thenCompose(
                        may ->
                            may instanceof Result.Failed<Done> f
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
    named(path, fs.readDirectory(inode, after, PAGE_ENTRIES))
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
      String path, long inode, long after, List<DirectoryEntry> so) {
    return named(path, fs.readDirectory(inode, after, PAGE_ENTRIES))
        .thenCompose(
            page -> {
              so.addAll(page.entries());
              return page.last()
                  ? CompletableFuture.completedFuture(so)
                  : collect(path, inode, page.entries().getLast().cookie(), so);
            });
  }
}

package io.troupe.s3.store;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.FetchedFile;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Blocking access to a volume as the user of an access key. Errors are {@link FsException}s. */
public record UserVolume(
    VolumeFileSystem fs,
    AccessKey key,
    BufferPool buffers,
    SharedReads<Entry, Result<Attributes>> directories) {
  /** Bounds the retries of an operation whose names other clients keep changing. */
  static final int MAX_ATTEMPTS = 100;

  static final int FILE_MODE = 0644;
  static final int DIRECTORY_MODE = 0755;

  /** A default ACL restores these permissions. */
  private static final int UMASK = 022;

  private static final int PAGE_ENTRIES = 1_000;
  private static final int PARALLEL_CALLS = 64;

  /** Enough to index 20 million entries with the longest names. */
  private static final int MAX_EMPTY_PAGES = 100_000;

  /** A name in a directory. */
  record Entry(long directory, Name name) {}

  public UserVolume(VolumeFileSystem fs, AccessKey key, BufferPool buffers) {
    this(fs, key, buffers, new SharedReads<>());
  }

  Caller caller() {
    return new Caller(key.uid(), key.gid(), UMASK);
  }

  <T> CompletableFuture<Result<T>> start(Supplier<CompletionStage<Result<T>>> call) {
    return IdempotencyRecord.NONE.by(key.uid()).during(call).toCompletableFuture();
  }

  <T> Result<T> attempt(Supplier<CompletionStage<Result<T>>> call) {
    return start(call).join();
  }

  /** Runs a call, and returns empty if it fails with one of the expected errors. */
  <T> Optional<T> unless(Supplier<CompletionStage<Result<T>>> call, Errno... expected) {
    return valueUnless(attempt(call), expected);
  }

  static <T> Optional<T> valueUnless(Result<T> result, Errno... expected) {
    return failedWith(result, expected) ? Optional.empty() : Optional.of(result.orThrow());
  }

  static boolean failedWith(Result<?> result, Errno... errors) {
    return result instanceof Result.Failed<?> f && List.of(errors).contains(f.errno());
  }

  <T> T call(Supplier<CompletionStage<Result<T>>> call) {
    return attempt(call).orThrow();
  }

  /** Runs a call for each item, several at a time, and returns the results in order. */
  <I, T> List<Result<T>> attemptAll(List<I> items, Function<I, CompletionStage<Result<T>>> call) {
    List<Result<T>> results = new ArrayList<>(items.size());
    for (int from = 0; from < items.size(); from += PARALLEL_CALLS) {
      items.subList(from, Math.min(items.size(), from + PARALLEL_CALLS)).stream()
          .map(item -> start(() -> call.apply(item)))
          .toList()
          .forEach(started -> results.add(started.join()));
    }
    return results;
  }

  static S3Exception contended() {
    return S3Error.SLOW_DOWN.because(
        "other clients keep changing this key or its directories; try again");
  }

  /** Whether keys can lead through an inode, unlike a symbolic link or the snapshots' directory. */
  static boolean isPlainDirectory(Attributes a) {
    return a.isDirectory() && SnapshotInodeNumbers.isLive(a.inode());
  }

  Optional<Attributes> lookup(long directory, Name name) {
    return unless(() -> fs.lookup(directory, name), Errno.ENOENT, Errno.ESTALE);
  }

  /** Like {@link #lookup}, for a bucket or directory, which many requests pass at the same time. */
  Optional<Attributes> lookupOnPath(long directory, Name name) {
    return valueUnless(
        directories
            .read(new Entry(directory, name), _ -> start(() -> fs.lookup(directory, name)))
            .join(),
        Errno.ENOENT,
        Errno.ESTALE);
  }

  Optional<Attributes> attributes(long inode) {
    return unless(() -> fs.getAttributes(inode), Errno.ENOENT, Errno.ESTALE);
  }

  /** Returns empty if the name exists, or the parent does not. */
  Optional<Attributes> makeDirectory(long parent, Name name, int mode, Caller owner) {
    return unless(
        () -> fs.makeDirectory(parent, name, mode, owner),
        Errno.EEXIST,
        Errno.ENOENT,
        Errno.ESTALE);
  }

  /**
   * Links a file in place of any other. A policy that forbids deletions still allows a new name.
   */
  Result<Attributes> linkOver(long inode, long directory, Name name) {
    Result<Attributes> replaced =
        attempt(() -> fs.linkReplacing(inode, directory, name, ExpectedInode.ANY));
    if (!failedWith(replaced, Errno.EACCES, Errno.EPERM)) {
      return replaced;
    }
    Result<Attributes> added = attempt(() -> fs.link(inode, directory, name));
    return failedWith(added, Errno.EEXIST) ? replaced : added;
  }

  /** Fails with ENOENT if the inode no longer exists. */
  Optional<byte[]> xattr(long inode, Name name) {
    return unless(() -> fs.getXattr(inode, name), Errno.ENODATA);
  }

  void setXattr(long inode, Name name, byte[] value) {
    call(() -> fs.setXattr(inode, name, value, XattrMode.SET));
  }

  void removeXattr(long inode, Name name) {
    unless(() -> fs.removeXattr(inode, name), Errno.ENODATA);
  }

  /** Returns a page that is empty only if it is the last. A removed directory has no entries. */
  DirectoryPage pageByName(long directory, Name from, int maxEntries) {
    for (int i = 0; i < MAX_EMPTY_PAGES; i++) {
      DirectoryPage page =
          orEmpty(attempt(() -> fs.readDirectoryByName(directory, from, maxEntries)));
      if (page.last() || !page.entries().isEmpty()) {
        return page;
      }
    }
    throw contended();
  }

  private static DirectoryPage orEmpty(Result<DirectoryPage> page) {
    return valueUnless(page, Errno.ENOENT).orElse(new DirectoryPage(List.of(), 0, true));
  }

  /** Returns the entries in any order, and reads them as the stream is consumed. */
  Stream<DirectoryEntry> entries(long directory) {
    LongFunction<DirectoryPage> after =
        cookie -> orEmpty(attempt(() -> fs.readDirectory(directory, cookie, PAGE_ENTRIES)));
    return Stream.iterate(
            Optional.of(after.apply(0)),
            Optional::isPresent,
            page -> page.filter(p -> !p.last()).map(p -> after.apply(p.next())))
        .flatMap(page -> page.orElseThrow().entries().stream());
  }

  /** Returns false also if the user may not list the directory. */
  boolean isKnownEmpty(long directory) {
    Result<DirectoryPage> page = attempt(() -> fs.readDirectory(directory, 0, 1));
    return !failedWith(page, Errno.EACCES) && orEmpty(page).entries().isEmpty();
  }

  /** Returns false if the directory has entries, or the name is no directory any more. */
  boolean removeIfEmpty(long parent, Name name) {
    return unless(
            () -> fs.removeDirectory(parent, name),
            Errno.ENOTEMPTY,
            Errno.ENOENT,
            Errno.ESTALE,
            Errno.ENOTDIR)
        .isPresent();
  }

  /** Opens a file; empty if it has been removed. */
  Optional<OpenFile> open(long inode, int rights) {
    CompletableFuture<Result<Done>> asked = start(() -> fs.mayOpen(inode, key.uid(), rights));
    Optional<OpenFile> file =
        unless(() -> fs.open(inode, false), Errno.ENOENT, Errno.ESTALE)
            .map(opened -> new OpenFile(this, opened));
    Result<Done> allowed = asked.join();
    if (allowed instanceof Result.Failed<Done>) {
      file.ifPresent(OpenFile::close);
    }
    return valueUnless(allowed, Errno.ENOENT, Errno.ESTALE).flatMap(_ -> file);
  }

  /**
   * See {@link VolumeFileSystem#fetch}. An object's metadata is set before its name, so it can be
   * read before the file is open.
   */
  Result<FetchedFile> fetch(long directory, Name name, int maxBytes) {
    return attempt(() -> fs.fetch(directory, name, key.uid(), Xattrs.OBJECT, maxBytes));
  }

  /** Creates a file that vanishes at its close unless it is linked; empty without the directory. */
  Optional<OpenFile> createUnnamed(long directory) {
    return unless(
            () -> fs.create(directory, Name.NONE, FILE_MODE, caller(), true, false),
            Errno.ENOENT,
            Errno.ESTALE)
        .map(opened -> new OpenFile(this, opened));
  }
}

package io.troupe.gateway.fs;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.snapshot.SnapshotCatalog;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Presents {@code DIR/.snapshots}, which no server stores. It has the owner and the current read
 * and search permissions of {@code DIR}, and an entry for each snapshot that has {@code DIR}'s
 * inode.
 */
record SnapshotsDirectoryReader(InodeReader live, SnapshotInodeReader past, SnapshotCatalog catalog)
    implements InodeReader {
  private static final int WRITE_BITS = 0222;

  /** An entry's cookie is this plus the number of its snapshot. */
  private static final long COOKIE_BASE = 256;

  /** Each entry costs a request to the MRC. */
  private static final int MAX_PAGE_ENTRIES = 64;

  /** The snapshot lacks the directory, was removed, or is closed to the key. */
  private static final Set<Errno> NOT_LISTED = EnumSet.of(Errno.ENOENT, Errno.ESTALE, Errno.EACCES);

  private static long directoryOf(long inode) {
    return SnapshotInodeNumbers.inVolume(inode);
  }

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    if (name.isDots()) {
      return name.length() == 1 ? getAttributes(parent) : live.getAttributes(directoryOf(parent));
    }
    // The cached list may lack a new snapshot, or have a removed one of the same name.
    return AsyncResultCombinators.recover(
        enter(catalog.cached(), parent, name),
        Errno.ESTALE,
        outdated ->
            AsyncResultCombinators.then(
                catalog.refresh(),
                all ->
                    AsyncResultCombinators.recover(
                        enter(all, parent, name),
                        Errno.ESTALE,
                        missing -> AsyncResultCombinators.failed(Errno.ENOENT))));
  }

  /** Fails with ESTALE if the list has no existing snapshot of that name. */
  private CompletionStage<Result<Attributes>> enter(
      List<SnapshotInfo> snapshots, long parent, Name name) {
    return snapshots.stream()
        .filter(s -> Name.of(s.name()).equals(name))
        .findAny()
        .map(s -> past.enter(s.number(), directoryOf(parent)))
        .orElseGet(() -> AsyncResultCombinators.failed(Errno.ESTALE));
  }

  /** Reports one link, which tells programs that the number of subdirectories is unknown. */
  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return AsyncResultCombinators.map(
        live.getAttributes(directoryOf(inode)),
        a -> SnapshotInodeNumbers.renumber(a.withMode(a.mode() & ~WRITE_BITS).withLinks(1), inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return AsyncResultCombinators.then(
        catalog.refresh(),
        all ->
            page(
                directoryOf(inode),
                all.stream().filter(s -> cookieOf(s) > afterCookie).toList(),
                Math.clamp(maxEntries, 1, MAX_PAGE_ENTRIES)));
  }

  private static long cookieOf(SnapshotInfo snapshot) {
    return COOKIE_BASE + snapshot.number();
  }

  /** Returns the first entries among the snapshots. Only the last page may be empty. */
  private CompletionStage<Result<DirectoryPage>> page(
      long directory, List<SnapshotInfo> snapshots, int maxEntries) {
    List<SnapshotInfo> asked = snapshots.subList(0, Math.min(snapshots.size(), MAX_PAGE_ENTRIES));
    List<SnapshotInfo> later = snapshots.subList(asked.size(), snapshots.size());
    List<DirectoryEntry> found = new ArrayList<>();
    return AsyncResultCombinators.then(
        AsyncResultCombinators.allOf(
            asked.stream().map(s -> addEntry(s, directory, found)).toList()),
        all -> {
          if (found.isEmpty() && !later.isEmpty()) {
            return page(directory, later, maxEntries);
          }
          List<DirectoryEntry> entries =
              found.stream()
                  .sorted(Comparator.comparingLong(DirectoryEntry::cookie))
                  .limit(maxEntries)
                  .toList();
          return AsyncResultCombinators.ok(
              new DirectoryPage(
                  entries, directory, later.isEmpty() && entries.size() == found.size()));
        });
  }

  private CompletionStage<Result<Done>> addEntry(
      SnapshotInfo snapshot, long directory, List<DirectoryEntry> entries) {
    return past.enter(snapshot.number(), directory)
        .thenApply(
            found ->
                found instanceof Result.Failed<Attributes> f && NOT_LISTED.contains(f.errno())
                    ? Result.ok(Done.DONE)
                    : found.map(
                        a -> {
                          entries.add(
                              new DirectoryEntry(Name.of(snapshot.name()), cookieOf(snapshot), a));
                          return Done.DONE;
                        }));
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return AsyncResultCombinators.failed(Errno.EINVAL, "not a symbolic link");
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    if (!name.equals(Acl.ACCESS)) {
      return AsyncResultCombinators.failed(Errno.ENODATA);
    }
    return AsyncResultCombinators.then(
        live.getXattr(directoryOf(inode), name),
        value ->
            AsyncResultCombinators.map(
                getAttributes(inode),
                a -> Acl.decode(value).map(acl -> acl.withMode(a.mode()).encode()).orElse(value)));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return AsyncResultCombinators.map(
        live.listXattrs(directoryOf(inode)),
        names -> names.stream().filter(Acl.ACCESS::equals).toList());
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return (rights & PermissionBits.WRITE) != 0
        ? SnapshotRouter.readOnly()
        : live.mayOpen(directoryOf(inode), uid, rights);
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode) {
    return AsyncResultCombinators.failed(Errno.EISDIR, "not a regular file");
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return AsyncResultCombinators.ok(0L);
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return AsyncResultCombinators.ok(
        InodeInfoFormatter.describeSnapshotsDirectory(directoryOf(inode)));
  }
}

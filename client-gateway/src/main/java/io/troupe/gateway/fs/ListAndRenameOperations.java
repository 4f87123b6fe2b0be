package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Implements the listings and renames of {@link InodeFileSystem}, which must take open and unsynced
 * files into account.
 */
record ListAndRenameOperations(
    VolumeId volume,
    MetadataRpcClient mrc,
    CachingMetadataReader reads,
    MetadataChangeRouter changes,
    OpenFileTable files,
    FileOpener opener,
    FileHandleOperations calls) {
  /** Errors that mean the data could not be synced. The rename detects all other errors itself. */
  private static final Set<Errno> SYNC_FAILURES = EnumSet.of(Errno.EIO, Errno.ENOSPC);

  CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    var listed =
        files.overlaid(
            () -> reads.list(inode, afterCookie, maxEntries), ListAndRenameOperations::overlay);
    // An empty page before the last one means that all of its entries were just removed.
    return then(
        listed,
        page ->
            page.entries().isEmpty() && !page.last()
                ? readDirectory(inode, page.next(), maxEntries)
                : ok(page));
  }

  CompletionStage<Result<DirectoryPage>> readDirectoryByName(
      long inode, Name from, int maxEntries) {
    return files.overlaid(
        () ->
            mrc.<DirectoryPage>ask(
                PartitionId.ofInode(volume, inode),
                r -> new VolumeCommand.ReadDirectory(inode, 0, maxEntries, r, Optional.of(from))),
        ListAndRenameOperations::overlay);
  }

  private static DirectoryPage overlay(DirectoryPage page, UnaryOperator<Attributes> overlay) {
    List<DirectoryEntry> entries = new ArrayList<>(page.entries().size());
    for (DirectoryEntry e : page.entries()) {
      entries.add(new DirectoryEntry(e.name(), e.cookie(), overlay.apply(e.attributes())));
    }
    return new DirectoryPage(entries, page.parent(), page.last(), page.next());
  }

  CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    IdempotencyRecord idempotency = mrc.mailbox().memo();
    Supplier<CompletionStage<Result<Done>>> rename =
        () ->
            changes.rename(
                parent,
                name,
                newParent,
                newName,
                mode,
                idempotency,
                () -> opener.flushCloses(parent));
    return mode.mayReplace() && calls.mayHaveUnsynced(mrc.syncsLater())
        ? syncBeforeReplace(parent, name, newParent, newName)
            .thenCompose(
                synced ->
                    synced instanceof Result.Failed<Done> f && SYNC_FAILURES.contains(f.errno())
                        ? CompletableFuture.completedFuture(synced)
                        : rename.get())
        : rename.get();
  }

  /**
   * Syncs a file's data before the file replaces another. Otherwise a power loss could destroy
   * both, since the MRC's disk may be faster. Programs often omit the fsync because local file
   * systems do this too. If the sync fails, the old file stays.
   */
  private CompletionStage<Result<Done>> syncBeforeReplace(
      long parent, Name name, long newParent, Name newName) {
    var replaced = lookupStrict(newParent, newName);
    var source = then(replaced, old -> lookupStrict(parent, name));
    return then(
        source, a -> a.isRegular() ? calls.syncWritten(new FileId(volume, a.inode())) : done());
  }

  /** Avoids a relaxed read, which may miss a name that another client has just created. */
  private CompletionStage<Result<Attributes>> lookupStrict(long parent, Name name) {
    return mrc.isRelaxed()
        ? mrc.ask(
            PartitionId.ofInode(volume, parent), r -> new VolumeCommand.Lookup(parent, name, r))
        : reads.lookup(parent, name);
  }
}

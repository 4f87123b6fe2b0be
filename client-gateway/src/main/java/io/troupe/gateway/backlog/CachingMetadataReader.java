package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.metadata.MetadataRpcClient;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Serves metadata reads from the delegation cache, or else from the MRC after the buffered changes
 * that they depend on.
 */
public record CachingMetadataReader(
    VolumeId volume, MetadataRpcClient mrc, DelegationClient holder) {
  /** The kernel asks for about 25 entries at a time; the rest is kept for its next requests. */
  private static final int READ_AHEAD_ENTRIES = 128;

  private PartitionId partition(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  /** Sends a read request about one inode to the MRC. */
  public <T> CompletionStage<Result<T>> readInode(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Read> command) {
    return mrc.about(inode).read(partition(inode), command);
  }

  public CompletionStage<Result<Attributes>> attributes(long inode) {
    Optional<Attributes> held = holder.attributes(inode);
    return held.isPresent()
        ? ok(held.get())
        : readInode(inode, r -> new VolumeCommand.GetAttributes(inode, r));
  }

  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    OptionalLong target = holder.target(parent, name);
    if (target.isPresent() && target.getAsLong() == 0) {
      return failed(Errno.ENOENT);
    }
    Optional<Attributes> held =
        target.isPresent() ? holder.attributes(target.getAsLong()) : Optional.empty();
    if (held.isPresent()) {
      return ok(held.get());
    }
    return mrc.about(DelegationCacheKeys.ofName(parent, name))
        .read(
            partition(parent),
            r -> new VolumeCommand.Lookup(parent, name, r),
            (Result<Attributes> found) ->
                switch (found) {
                  case Result.Ok<Attributes>(Attributes a) -> LongStream.of(a.inode());
                  // The MRC may not have the directory yet.
                  case Result.Failed<Attributes> f ->
                      f.errno() == Errno.ENOENT ? LongStream.empty() : LongStream.of(parent);
                });
  }

  public CompletionStage<Result<DirectoryPage>> list(
      long directory, long afterCookie, int maxEntries) {
    Optional<DirectoryPage> held = holder.page(directory, afterCookie, maxEntries);
    if (held.isPresent()) {
      return ok(held.get());
    }
    int pageSize = Math.max(1, maxEntries);
    int fetchSize =
        holder.keepsListing(directory) ? Math.max(pageSize, READ_AHEAD_ENTRIES) : pageSize;
    return map(listAtMrc(directory, afterCookie, fetchSize), p -> first(p, pageSize));
  }

  private static DirectoryPage first(DirectoryPage page, int entries) {
    return page.entries().size() <= entries
        ? page
        : new DirectoryPage(page.entries().subList(0, entries), page.parent(), false);
  }

  private CompletionStage<Result<DirectoryPage>> listAtMrc(
      long directory, long afterCookie, int maxEntries) {
    return mrc.about(directory)
        .read(
            partition(directory),
            r -> new VolumeCommand.ReadDirectory(directory, afterCookie, maxEntries, r),
            (Result<DirectoryPage> found) ->
                found instanceof Result.Ok<DirectoryPage>(DirectoryPage page)
                    ? page.entries().stream().mapToLong(e -> e.attributes().inode())
                    : LongStream.empty());
  }
}

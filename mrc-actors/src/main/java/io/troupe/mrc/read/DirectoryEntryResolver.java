package io.troupe.mrc.read;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.LatencyRecordingReplyRef;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Answers a partition's lookups and listings, and fetches the attributes of inodes in other
 * partitions.
 */
public final class DirectoryEntryResolver {
  /** Reads the volume's other partitions with the freshness that the reader requires. */
  public interface RemotePartitions {
    /**
     * Forwards a read, which the target answers directly. It is lost if the target is unreachable.
     */
    void forward(PartitionId partition, VolumeCommand.Read read);

    /** Fetches the attributes of several inodes, omitting missing ones. */
    CompletionStage<Result<List<Attributes>>> attributes(PartitionId partition, List<Long> inodes);
  }

  private final PartitionId partition;
  private final RemotePartitions remotes;

  public DirectoryEntryResolver(PartitionId partition, RemotePartitions remotes) {
    this.partition = partition;
    this.remotes = remotes;
  }

  /**
   * Answers a lookup, unless the interceptor handles the result.
   *
   * @param interceptor receives a local result, such as a refusal caused by a transaction, and
   *     returns whether it has handled it
   */
  public void lookup(
      NamespaceReader namespace, VolumeCommand.Lookup c, Predicate<Result<?>> interceptor) {
    Result<Attributes> found = namespace.lookup(c.parent(), c.name());
    if (found instanceof Result.Failed<Attributes> f && f.errno() == Errno.EXDEV) {
      follow(namespace.target(c.parent(), c.name()), c.replyTo());
    } else if (!interceptor.test(found)) {
      c.replyTo().tell(found);
    }
  }

  /** Forwards the request to the inode's partition, which replies. */
  private void follow(long inode, ActorRef<Result<Attributes>> replyTo) {
    remotes.forward(
        PartitionId.ofInode(partition.volume(), inode),
        new VolumeCommand.Follow(inode, LatencyRecordingReplyRef.forwarded(replyTo)));
  }

  /** Answers a listing, given the local page, unless the interceptor handles the result. */
  public void readDirectory(
      Result<DirectoryPage> found,
      ActorRef<Result<DirectoryPage>> replyTo,
      Predicate<Result<?>> interceptor) {
    if (!interceptor.test(found)) {
      readDirectory(found, replyTo, false);
    }
  }

  /**
   * Answers a listing, given the local page.
   *
   * @param keepsReplaced whether a missing inode causes EAGAIN, because its name may have another
   *     now
   */
  public void readDirectory(
      Result<DirectoryPage> found, ActorRef<Result<DirectoryPage>> replyTo, boolean keepsReplaced) {
    if (found instanceof Result.Ok<DirectoryPage>(DirectoryPage page)) {
      Map<Integer, List<Long>> remoteInodes =
          page.entries().stream()
              .map(e -> e.attributes().inode())
              .filter(inode -> PartitionId.numberOf(inode) != partition.number())
              .collect(Collectors.groupingBy(PartitionId::numberOf));
      if (!remoteInodes.isEmpty()) {
        complete(page, remoteInodes, replyTo, keepsReplaced);
        return;
      }
    }
    replyTo.tell(found);
  }

  /** Adds the remote attributes, and omits inodes that have been deleted meanwhile. */
  private void complete(
      DirectoryPage page,
      Map<Integer, List<Long>> remoteInodes,
      ActorRef<Result<DirectoryPage>> replyTo,
      boolean keepsReplaced) {
    List<CompletableFuture<Result<List<Attributes>>>> requests = new ArrayList<>();
    remoteInodes.forEach(
        (number, inodes) ->
            requests.add(
                remotes
                    .attributes(new PartitionId(partition.volume(), number), inodes)
                    .toCompletableFuture()));
    var unused =
        CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new))
            .handle(
                (all, failure) -> {
                  Map<Long, Attributes> known = new HashMap<>();
                  for (CompletableFuture<Result<List<Attributes>>> answer : requests) {
                    if (failure != null
                        || !(answer.join()
                            instanceof Result.Ok<List<Attributes>>(List<Attributes> some))) {
                      replyTo.tell(
                          Result.failed(Errno.EAGAIN, "a partition of the volume did not answer"));
                      return false;
                    }
                    some.forEach(a -> known.put(a.inode(), a));
                  }
                  DirectoryPage completed = completed(page, known);
                  replyTo.tell(
                      keepsReplaced && completed.entries().size() < page.entries().size()
                          ? Result.failed(Errno.EAGAIN, "an entry has changed during the listing")
                          : Result.ok(completed));
                  return true;
                });
  }

  private DirectoryPage completed(DirectoryPage page, Map<Long, Attributes> known) {
    List<DirectoryEntry> entries = new ArrayList<>(page.entries().size());
    for (DirectoryEntry e : page.entries()) {
      long inode = e.attributes().inode();
      if (PartitionId.numberOf(inode) == partition.number()) {
        entries.add(e);
      } else if (known.containsKey(inode)) {
        entries.add(new DirectoryEntry(e.name(), e.cookie(), known.get(inode)));
      }
    }
    return new DirectoryPage(entries, page.parent(), page.last(), page.next());
  }
}

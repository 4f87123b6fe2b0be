package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Answers a partition's {@link TrashRequest}s.
 *
 * @param cached see {@link CacheMissLoader#records}
 */
record PartitionTrashService(
    PartitionId partition,
    NamespaceReader namespace,
    NamespaceReader cached,
    PartitionGrowth growth,
    PartitionRuntimeServices context,
    Consumer<QueuedMetadataChange<?>> changes) {
  void handle(TrashRequest request) {
    switch (request) {
      case TrashRequest.SetRetention c -> setRetention(c);
      case TrashRequest.GetUsage c -> c.replyTo().tell(Result.ok(cached.trashUsage()));
      case TrashRequest.ListEntries c ->
          addRemoteAttributes(
              readPage(n -> n.listTrash(c.directory(), c.beforeMicros(), c.maxEntries())),
              c.replyTo());
      case TrashRequest.Describe c ->
          c.replyTo().tell(Result.ok(readPage(n -> n.restorable(c.inodes()))));
      case TrashRequest.GetProtection c -> c.replyTo().tell(cached.protectionWithTrash(c.inode()));
      case TrashRequest.PurgeInode c ->
          changes.accept(
              QueuedMetadataChange.<Done>reclaiming(
                      n -> n.trash().purgeInode(c.inode(), c.directory()), c.replyTo()::tell)
                  .unordered()
                  .synced());
    }
  }

  private <T> T readPage(Function<NamespaceReader, T> read) {
    return CacheMissLoader.readPage(cached, namespace, read);
  }

  private void setRetention(TrashRequest.SetRetention c) {
    Duration retention = c.retention();
    if (retention.isNegative() || retention.compareTo(TrashRequest.MAX_RETENTION) > 0) {
      c.replyTo()
          .tell(
              Result.failed(
                  Errno.EINVAL,
                  "the trash can keep files for at most "
                      + TrashRequest.MAX_RETENTION.toDays()
                      + " days"));
      return;
    }
    Runnable setHere =
        () ->
            changes.accept(
                QueuedMetadataChange.<Done>reclaiming(
                        n -> n.trash().setRetention(retention), c.replyTo()::tell)
                    .synced());
    if (partition.number() == 0) {
      growth.setTrashInOthers(c, setHere);
    } else {
      setHere.run();
    }
  }

  private void addRemoteAttributes(TrashPage page, ActorRef<Result<TrashPage>> replyTo) {
    Map<Integer, List<Long>> remote =
        page.entries().stream()
            .map(TrashEntry::inode)
            .filter(inode -> PartitionId.numberOf(inode) != partition.number())
            .collect(
                Collectors.groupingBy(PartitionId::numberOf, TreeMap::new, Collectors.toList()));
    if (remote.isEmpty()) {
      replyTo.tell(Result.ok(page));
    }
    List<Result<List<Attributes>>> replies = new ArrayList<>();
    remote.forEach(
        (number, inodes) ->
            context.<List<Attributes>>ask(
                number,
                r -> new VolumeCommand.Trash(new TrashRequest.Describe(inodes, r)),
                reply -> {
                  if (replies.add(reply) && replies.size() == remote.size()) {
                    replyTo.tell(merge(page, replies));
                  }
                }));
  }

  private static Result<TrashPage> merge(TrashPage page, List<Result<List<Attributes>>> replies) {
    Map<Long, Attributes> found = new HashMap<>();
    for (Result<List<Attributes>> reply : replies) {
      if (reply instanceof Result.Failed<List<Attributes>> f) {
        return f.as();
      }
      reply.orThrow().forEach(a -> found.put(a.inode(), a));
    }
    return Result.ok(
        page.with(
            page.entries().stream()
                .map(
                    e ->
                        e.with(
                            e.attributes().or(() -> Optional.ofNullable(found.get(e.inode()))),
                            e.isNameInUse()))
                .toList()));
  }
}

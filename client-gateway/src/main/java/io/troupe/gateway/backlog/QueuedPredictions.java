package io.troupe.gateway.backlog;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.BufferedMetadataChange.Mutation;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The predicted results of the changes in one write-back queue. Unlike the cache, they outlast a
 * recall. Queries take linear time, and serve only a queue that waits for space. Not thread-safe.
 */
final class QueuedPredictions {
  private final Deque<PredictedMetadataChange> newestFirst = new ArrayDeque<>();

  void add(PredictedMetadataChange change) {
    newestFirst.addFirst(change);
  }

  void keepNewest(int count) {
    while (newestFirst.size() > count) {
      newestFirst.removeLast();
    }
  }

  /** Returns the inode of a name that the queue changes; 0 if the name is removed. */
  Optional<Long> target(long directory, Name name) {
    return newestFirst.stream().flatMap(c -> c.targetOf(directory, name).stream()).findFirst();
  }

  Optional<Attributes> attributes(long inode) {
    return newestFirst.stream().flatMap(c -> c.attributesOf(inode).stream()).findFirst();
  }

  /** Returns the attributes of an inode that the queue creates, which no other client knows. */
  Optional<Attributes> newInode(long inode) {
    return creation(inode).flatMap(made -> attributes(inode)).filter(a -> a.nlink() > 0);
  }

  Optional<Mutation> creation(long inode) {
    return mutationsOf(inode).filter(BufferedMetadataChange.Make.class::isInstance).findFirst();
  }

  /** Whether the inode is a directory of which the queue changes entries, and nothing else. */
  boolean changesOnlyEntriesOf(long inode) {
    return attributes(inode).filter(Attributes::isDirectory).isPresent()
        && mutationsOf(inode).findAny().isEmpty();
  }

  private Stream<Mutation> mutationsOf(long inode) {
    return newestFirst.stream()
        .flatMap(
            c ->
                c.change() instanceof Mutation m && m.inode() == inode
                    ? Stream.of(m)
                    : Stream.empty());
  }
}

package io.troupe.gateway.backlog;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.BufferedMetadataChange.Mutation;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
    return Optional.ofNullable(targets(directory).get(name));
  }

  /** Like {@link #target}, for all changed names of a directory. */
  Map<Name, Long> targets(long directory) {
    Map<Name, Long> targets = new HashMap<>();
    newestFirst.forEach(c -> c.forEachEntry(directory, targets::putIfAbsent));
    return targets;
  }

  QueuedPredictions copy() {
    QueuedPredictions copy = new QueuedPredictions();
    copy.newestFirst.addAll(newestFirst);
    return copy;
  }

  /**
   * Applies the queued changes to a page of the MRC's listing.
   *
   * @return empty if the queue changes a listed file that other clients may have changed since
   */
  Optional<DirectoryPage> overlay(long directory, long afterCookie, DirectoryPage page) {
    Map<Name, Long> targets = targets(directory);
    List<DirectoryEntry> entries = new ArrayList<>();
    for (DirectoryEntry entry : page.entries()) {
      if (!targets.containsKey(entry.name())) {
        if (!entry.attributes().isDirectory()
            && attributes(entry.attributes().inode()).isPresent()) {
          return Optional.empty();
        }
        entries.add(
            new DirectoryEntry(
                entry.name(),
                entry.cookie(),
                attributes(entry.attributes().inode()).orElse(entry.attributes())));
      }
    }
    for (Map.Entry<Name, Long> target : targets.entrySet()) {
      long cookie = DirectoryCookies.first(target.getKey());
      if (target.getValue() != 0
          && cookie > afterCookie
          && (page.last() || cookie <= page.next())) {
        Optional<Attributes> created = newInode(target.getValue());
        if (created.isEmpty()) {
          return Optional.empty();
        }
        entries.add(new DirectoryEntry(target.getKey(), cookie, created.get()));
      }
    }
    entries.sort(Comparator.comparingLong(DirectoryEntry::cookie));
    long next = Math.max(page.next(), entries.isEmpty() ? 0 : entries.getLast().cookie());
    return Optional.of(new DirectoryPage(entries, page.parent(), page.last(), next));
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

  /** Whether the queue changes nothing of the inode, except for the entries of a directory. */
  boolean changesAtMostEntriesOf(long inode) {
    return attributes(inode).isEmpty() || changesOnlyEntriesOf(inode);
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

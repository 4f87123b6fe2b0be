package io.troupe.gateway.backlog;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * The metadata write-back queue of one client in one partition: the changes that were completed
 * locally and that the MRC may not have on disk yet, in order. One batch is in flight at a time.
 * The queue tracks which of its new files are open, because the MRC cannot count those opens before
 * it has the files. Not thread-safe; no I/O, no clock.
 */
final class MetadataWriteBackQueue {
  /** A batch of this size is sent even if no caller waits for it. */
  static final int FULL_BATCH = VolumeCommand.MAX_HANDED_OVER;

  private static final int MAX_CHANGES = 1_024;

  /** No changes are accepted while the oldest is older, so that programs notice a stalled flush. */
  private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

  /** A program that copies small files closes each within this time. */
  private static final long CLOSE_WITHIN_NANOS = Duration.ofMillis(20).toNanos();

  private record QueuedChange(
      BacklogFile.LoggedChange logged, List<Long> subjects, long sinceNanos) {}

  /**
   * Consecutive changes that are sent in one request.
   *
   * @param opens maps each open new inode to the number of the change that creates it
   */
  record Batch(long first, List<BufferedMetadataChange> changes, Map<Long, Long> opens) {
    long last() {
      return first + changes.size() - 1;
    }

    /** Returns the mutations whose numbers lie in the inclusive range. */
    List<BufferedMetadataChange.Mutation> mutations(long from, long to) {
      List<BufferedMetadataChange.Mutation> found = new ArrayList<>();
      for (int i = 0; i < changes.size(); i++) {
        if (first + i >= from
            && first + i <= to
            && changes.get(i) instanceof BufferedMetadataChange.Mutation c) {
          found.add(c);
        }
      }
      return found;
    }

    /** The files that the batch creates or gives a size. */
    List<Long> writtenFiles() {
      List<Long> inodes = new ArrayList<>();
      for (BufferedMetadataChange change : changes) {
        if (change instanceof BufferedMetadataChange.Make made && made.xlocs().isPresent()) {
          inodes.add(made.inode());
        } else if (change instanceof BufferedMetadataChange.ReportSize report) {
          inodes.add(report.inode());
        }
      }
      return inodes;
    }
  }

  /**
   * The consequences of the MRC's reply to a batch.
   *
   * @param subjects the cache keys of the changes that the MRC now has
   * @param closed files whose open the MRC has counted, and that were closed meanwhile
   */
  record BatchOutcome(List<Long> subjects, List<Long> closed) {}

  private final BacklogFile file;
  private final Deque<QueuedChange> waiting = new ArrayDeque<>();

  /** Open files that the MRC has not counted, with the number of the change that creates each. */
  private final Map<Long, Long> open = new HashMap<>();

  /** The subset of {@link #open} that was sent to the MRC, which may have counted them. */
  private final Set<Long> sent = new HashSet<>();

  /** Further opens that share the one of a file's create, also after the MRC has counted that. */
  private final Map<Long, Integer> sharedOpens = new HashMap<>();

  private final Set<Long> closed = new HashSet<>();

  /** The numbers of the queued unlinks that have discarded their file's data, by inode. */
  private final Map<Long, Long> discardingUnlinks = new HashMap<>();

  private Optional<Batch> inFlight = Optional.empty();
  private long last;

  /** The number of the last change that has been part of a batch. */
  private long lastBatched;

  /** Loads the changes in the file, and treats all files that they create as open. */
  MetadataWriteBackQueue(BacklogFile file, long nanos) {
    this.file = file;
    for (BacklogFile.LoggedChange logged : file.readAll()) {
      enqueue(logged, List.of(), true, nanos);
    }
  }

  private void enqueue(
      BacklogFile.LoggedChange logged, List<Long> subjects, boolean opens, long nanos) {
    last = logged.number();
    waiting.add(new QueuedChange(logged, subjects, nanos));
    if (logged.change() instanceof BufferedMetadataChange.Make made
        && opens
        && made.xlocs().isPresent()) {
      open.put(made.inode(), last);
    }
  }

  /**
   * Appends a change; returns false if the write-back queue is full or overdue.
   *
   * @param opens whether the change creates a file and leaves it open
   * @param before receives the change's number before the record becomes valid
   */
  boolean add(
      BufferedMetadataChange change,
      List<Long> subjects,
      boolean opens,
      long nanos,
      LongConsumer before) {
    return !isFull()
        && nanosUntilOverdue(nanos) >= 0
        && addBeyondLimits(change, subjects, opens, nanos, before);
  }

  /** Like {@link #add}, for a change that may end the stall of the write-back queue. */
  boolean addBeyondLimits(
      BufferedMetadataChange change,
      List<Long> subjects,
      boolean opens,
      long nanos,
      LongConsumer before) {
    Optional<BacklogFile.LoggedChange> logged =
        file.add(last + 1, change, () -> before.accept(last + 1));
    logged.ifPresent(n -> enqueue(n, subjects, opens, nanos));
    return logged.isPresent();
  }

  boolean isFull() {
    return waiting.size() >= MAX_CHANGES;
  }

  /** The time until the oldest change is overdue; negative once it is. */
  long nanosUntilOverdue(long nanos) {
    return MAX_AGE_NANOS - (waiting.isEmpty() ? 0 : nanos - waiting.getFirst().sinceNanos());
  }

  /** The number of the oldest change. The write-back queue must not be empty. */
  long first() {
    return waiting.getFirst().logged().number();
  }

  int size() {
    return waiting.size();
  }

  /** The number of the last change. */
  long last() {
    return last;
  }

  Optional<FileTime> lastTime() {
    return Optional.ofNullable(waiting.peekLast()).map(w -> w.logged().change().at());
  }

  /** Whether the MRC has all changes up to that number. */
  boolean isFlushed(long number) {
    return waiting.isEmpty() || first() > number;
  }

  /** Whether some change is neither flushed nor in flight. */
  boolean hasUnsentChanges() {
    return !waiting.isEmpty() && inFlight.filter(batch -> batch.last() == last).isEmpty();
  }

  /** Returns the open files that the MRC has not counted. */
  Set<Long> uncountedOpens() {
    return Set.copyOf(open.keySet());
  }

  /** Whether the file is open and its create has not been part of a batch yet. */
  boolean isUnsent(long inode) {
    return open.containsKey(inode) && !sent.contains(inode);
  }

  /**
   * Whether a batch with the create of an open file and one more change can leave now, without the
   * file's data. A later change, such as a rename over another file, must follow that data.
   */
  boolean maySendCreateEarly(long inode) {
    if (inFlight.isPresent() || waiting.size() + 1 >= FULL_BATCH || !isUnsent(inode)) {
      return false;
    }
    for (QueuedChange queued : waiting.reversed()) {
      if (queued.logged().change() instanceof BufferedMetadataChange.Mutation newest) {
        return newest instanceof BufferedMetadataChange.Make && newest.inode() == inode;
      }
    }
    return false;
  }

  /** Opens a regular file and returns its layout, unless its create has been part of a batch. */
  Optional<ReplicaLocationList> reopenLocally(long inode) {
    for (QueuedChange queued : waiting.reversed()) {
      long number = queued.logged().number();
      if (number <= lastBatched) {
        break;
      }
      if (queued.logged().change() instanceof BufferedMetadataChange.Make made
          && made.inode() == inode
          && made.xlocs().isPresent()) {
        if (open.putIfAbsent(inode, number) != null) {
          sharedOpens.merge(inode, 1, Integer::sum);
        }
        return made.xlocs();
      }
    }
    return Optional.empty();
  }

  /**
   * Closes an open that the MRC has not counted; returns false if the caller must notify the MRC.
   */
  boolean closeLocally(long inode) {
    if (sharedOpens.containsKey(inode)) {
      sharedOpens.computeIfPresent(inode, (_, count) -> count > 1 ? count - 1 : null);
      return true;
    }
    if (sent.contains(inode)) {
      return closed.add(inode);
    }
    return open.remove(inode) != null;
  }

  /** Returns the next batch, unless one is in flight. The caller then calls {@link #onReply}. */
  Optional<Batch> nextBatch() {
    return nextBatch(Long.MAX_VALUE);
  }

  /**
   * Like {@link #nextBatch()}, but leaves a file that is just being written for the next batch. Its
   * close would otherwise wait for the data of this whole batch.
   */
  Optional<Batch> nextBatchWithoutOpenFile(long nanos) {
    long end = Long.MAX_VALUE;
    for (QueuedChange queued : waiting.reversed()) {
      if (nanos - queued.sinceNanos() > CLOSE_WITHIN_NANOS) {
        break;
      }
      if (queued.logged().change() instanceof BufferedMetadataChange.Make made) {
        end = isUnsent(made.inode()) ? queued.logged().number() : end;
        break;
      }
    }
    return nextBatch(end);
  }

  /** The buffered writes of a file were discarded, because a queued unlink has deleted it. */
  void onDataDiscarded(long inode) {
    for (QueuedChange queued : waiting.reversed()) {
      if (queued.logged().change() instanceof BufferedMetadataChange.Unlink unlink
          && unlink.inode() == inode) {
        discardingUnlinks.put(inode, queued.logged().number());
        return;
      }
    }
  }

  /**
   * Replaces the batch that is about to be sent by a longer one, so that the size of discarded data
   * travels with its unlink. An unlink beyond the largest batch is left behind. The caller must
   * wait for the data of the longer batch.
   */
  Optional<Batch> extendOverDiscardingUnlinks() {
    if (discardingUnlinks.isEmpty()) {
      return Optional.empty();
    }
    Batch batch = inFlight.orElseThrow();
    int most = Math.min(waiting.size(), VolumeCommand.MAX_HANDED_OVER);
    int least = batch.changes().size();
    for (long inode : batch.writtenFiles()) {
      long length = discardingUnlinks.getOrDefault(inode, 0L) - batch.first() + 1;
      if (length > least && length <= most) {
        least = (int) length;
      }
    }
    if (least == batch.changes().size()) {
      return Optional.empty();
    }
    // No longer than necessary, because the batch waits for the data of every file in it.
    lastBatched = batch.first() + WriteBackBatchBoundary.shortest(changes(), least, most) - 1;
    inFlight = Optional.empty();
    return nextBatch(lastBatched + 1);
  }

  private List<BufferedMetadataChange> changes() {
    return waiting.stream().map(w -> w.logged().change()).toList();
  }

  /** The batch ends before the change with that number, if it can. */
  private Optional<Batch> nextBatch(long end) {
    if (inFlight.isPresent() || waiting.isEmpty()) {
      return Optional.empty();
    }
    long first = first();
    List<BufferedMetadataChange> all = changes();
    int least = (int) Math.max(1, lastBatched - first + 1); // a batch that is resent never shrinks
    int most = Math.min(all.size(), VolumeCommand.MAX_HANDED_OVER);
    List<BufferedMetadataChange> changes =
        List.copyOf(
            all.subList(
                0,
                WriteBackBatchBoundary.length(
                    all, least, end - first < least ? most : (int) Math.min(most, end - first))));
    lastBatched = first + changes.size() - 1;
    Map<Long, Long> opens = new HashMap<>(open);
    opens.values().removeIf(number -> number >= first + changes.size());
    sent.addAll(opens.keySet());
    inFlight = Optional.of(new Batch(first, changes, opens));
    return inFlight;
  }

  /**
   * Completes the batch in flight.
   *
   * @param upTo the MRC has all changes up to this number; 0 if unknown
   */
  BatchOutcome onReply(long upTo) {
    Batch batch = inFlight.orElseThrow();
    long end = Math.min(upTo, batch.last());
    List<Long> subjects = new ArrayList<>();
    while (!isFlushed(end)) {
      QueuedChange dequeued = waiting.remove();
      subjects.addAll(dequeued.subjects());
      file.removeThrough(dequeued.logged());
    }
    open.values().removeIf(number -> number <= end);
    discardingUnlinks.values().removeIf(number -> number <= end);
    sent.retainAll(open.keySet());
    BatchOutcome outcome =
        new BatchOutcome(subjects, closed.stream().filter(inode -> !sent.contains(inode)).toList());
    closed.retainAll(sent);
    inFlight = Optional.empty();
    return outcome;
  }
}

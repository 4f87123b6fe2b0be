package io.troupe.gateway.backlog;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.fs.FileTime;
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
 * The changes that a holder has answered in one partition and the MRC may not have, in their order;
 * one batch of them is on its way at a time. It knows which of its new files are open, since the
 * MRC cannot count these before it has them. Not thread-safe; no I/O, no clock.
 */
final class Backlog {
  /** So many are sent though nobody waits for them. */
  static final int FULL_BATCH = VolumeCommand.MAX_HANDED_OVER;

  private static final int MAX_CHANGES = 1_024;

  /** Where they do not get through, programs are to notice. */
  private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

  private record Waiting(BacklogFile.Noted noted, List<Long> subjects, long sinceNanos) {}

  /**
   * @param opens by inode the number of the change that makes it
   */
  record Batch(long first, List<Deferred> changes, Map<Long, Long> opens) {
    /** Its mutations with numbers in that range, both ends included. */
    List<Deferred.Mutation> mutations(long from, long to) {
      List<Deferred.Mutation> found = new ArrayList<>();
      for (int i = 0; i < changes.size(); i++) {
        if (first + i >= from && first + i <= to && changes.get(i) instanceof Deferred.Mutation c) {
          found.add(c);
        }
      }
      return found;
    }

    /** The files that the batch creates or gives a size. */
    List<Long> writtenFiles() {
      List<Long> inodes = new ArrayList<>();
      for (Deferred change : changes) {
        if (change instanceof Deferred.Make made && made.xlocs().isPresent()) {
          inodes.add(made.inode());
        } else if (change instanceof Deferred.ReportSize report) {
          inodes.add(report.inode());
        }
      }
      return inodes;
    }
  }

  /**
   * What follows from an answer.
   *
   * @param subjects of the changes that the MRC has now
   * @param closed files whose open it has counted, and that were closed meanwhile
   */
  record Over(List<Long> subjects, List<Long> closed) {}

  private final BacklogFile file;
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /** Those that the MRC has not counted, with the number of the change that makes them. */
  private final Map<Long, Long> open = new HashMap<>();

  /** Of these: it was asked to, and may have. */
  private final Set<Long> sent = new HashSet<>();

  private final Set<Long> closed = new HashSet<>();
  private Optional<Batch> underWay = Optional.empty();
  private long last;

  /** With what is in the file: all files that it makes may be open. */
  Backlog(BacklogFile file, long nanos) {
    this.file = file;
    for (BacklogFile.Noted noted : file.all()) {
      enter(noted, List.of(), true, nanos);
    }
  }

  private void enter(BacklogFile.Noted noted, List<Long> subjects, boolean opens, long nanos) {
    last = noted.number();
    waiting.add(new Waiting(noted, subjects, nanos));
    if (noted.change() instanceof Deferred.Make made && opens && made.xlocs().isPresent()) {
      open.put(made.inode(), last);
    }
  }

  /**
   * False where it takes no more now.
   *
   * @param opens it makes a file that is open then
   * @param before is told its number before it counts
   */
  boolean add(
      Deferred change, List<Long> subjects, boolean opens, long nanos, LongConsumer before) {
    if (isFull() || nanosUntilOverdue(nanos) < 0) {
      return false;
    }
    Optional<BacklogFile.Noted> noted = file.add(last + 1, change, () -> before.accept(last + 1));
    noted.ifPresent(n -> enter(n, subjects, opens, nanos));
    return noted.isPresent();
  }

  boolean isFull() {
    return waiting.size() >= MAX_CHANGES;
  }

  /** The time until the oldest change is overdue; negative once it is. */
  long nanosUntilOverdue(long nanos) {
    return MAX_AGE_NANOS - (waiting.isEmpty() ? 0 : nanos - waiting.getFirst().sinceNanos());
  }

  /** The number of the oldest change. The backlog must not be empty. */
  long first() {
    return waiting.getFirst().noted().number();
  }

  int size() {
    return waiting.size();
  }

  /** The number of the last change. */
  long last() {
    return last;
  }

  Optional<FileTime> lastTime() {
    return Optional.ofNullable(waiting.peekLast()).map(w -> w.noted().change().at());
  }

  /** Whether the MRC has all up to that number. */
  boolean isTaken(long number) {
    return waiting.isEmpty() || first() > number;
  }

  /** Those that are open, and not counted. */
  Set<Long> uncounted() {
    return Set.copyOf(open.keySet());
  }

  /** Whether the file is open and its create has not been part of a batch yet. */
  boolean isUnsent(long inode) {
    return open.containsKey(inode) && !sent.contains(inode);
  }

  /** The first open of a file ends; false where the MRC has to be told now. */
  boolean closes(long inode) {
    if (sent.contains(inode)) {
      return closed.add(inode);
    }
    return open.remove(inode) != null;
  }

  /** What to send, unless something is on its way; {@link #answered} follows. */
  Optional<Batch> next() {
    if (underWay.isPresent() || waiting.isEmpty()) {
      return Optional.empty();
    }
    long first = first();
    List<Deferred> changes =
        waiting.stream().limit(VolumeCommand.MAX_HANDED_OVER).map(w -> w.noted().change()).toList();
    Map<Long, Long> opens = new HashMap<>(open);
    opens.values().removeIf(number -> number >= first + changes.size());
    sent.addAll(opens.keySet());
    underWay = Optional.of(new Batch(first, changes, opens));
    return underWay;
  }

  /**
   * @param upTo the MRC has all up to that number; 0 where it has not said
   */
  Over answered(long upTo) {
    Batch batch = underWay.orElseThrow();
    long end = Math.min(upTo, batch.first() + batch.changes().size() - 1);
    List<Long> subjects = new ArrayList<>();
    while (!isTaken(end)) {
      Waiting taken = waiting.remove();
      subjects.addAll(taken.subjects());
      file.remove(taken.noted());
    }
    open.values().removeIf(number -> number <= end);
    sent.retainAll(open.keySet());
    Over over = new Over(subjects, closed.stream().filter(inode -> !sent.contains(inode)).toList());
    closed.retainAll(sent);
    underWay = Optional.empty();
    return over;
  }
}

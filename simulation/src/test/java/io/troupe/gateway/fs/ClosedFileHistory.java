package io.troupe.gateway.fs;

import io.troupe.actors.fs.Name;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Records what the programs of a {@link ClosedFileSim} did, and checks two invariants against it.
 *
 * <ul>
 *   <li>No read returns a byte that nobody wrote. Each write has a value of its own, and none is
 *       zero. Programs leave no gaps, so only a concurrent truncate explains a zero.
 *   <li>A closed file is lost only with its client's machine. Each of its bytes must be in some
 *       file at the end, unless a write, truncate, unlink or rename that did not end before the
 *       file was looked up has replaced it.
 * </ul>
 *
 * <p>No fault of a server, a disk or the network waives either invariant.
 */
final class ClosedFileHistory {
  /** Stands for a byte whose read has failed. No write has this value. */
  static final byte UNREADABLE = -1;

  private static final long NEVER = Long.MAX_VALUE;

  /** A name in a directory. */
  record Path(long directory, Name name) {}

  /** A file at the end of a run. */
  record Found(String path, long inode, byte[] content) {}

  /** The moments between which a call may have taken effect. */
  static final class Interval {
    private final long began;
    private long ended = NEVER;

    private Interval(long began) {
      this.began = began;
    }

    private boolean overlaps(Interval other) {
      return began < other.ended && other.began < ended;
    }
  }

  /** One use of a file by a writer, from the lookup of its name to its close. */
  static final class Session {
    private final int mount;
    private final Path path;
    private final Interval interval;
    private long inode;
    private boolean isSynced;
    private boolean hasLostMachine;

    private Session(int mount, Path path, Interval interval) {
      this.mount = mount;
      this.path = path;
      this.interval = interval;
    }

    private boolean isClosed() {
      return interval.ended != NEVER;
    }

    @Override
    public String toString() {
      return "%s (inode %d) on mount %d".formatted(path, inode, mount);
    }
  }

  private record Write(Session session, byte value, int from, int to) {
    boolean covers(int offset) {
      return from <= offset && offset < to;
    }
  }

  private record Truncate(Session session, Interval interval) {}

  /** An unlink of the target, or a rename onto it. */
  private record Removal(Optional<Path> source, Path target, Interval interval) {}

  /** The inode that a program found under a name just before it removed that name. */
  private record Victim(long inode, Interval removal) {}

  /** An inode's creation. */
  private record Origin(int mount, Path path, long moment) {}

  private final LongSupplier clock;
  private final List<Session> sessions = new ArrayList<>();
  private final List<Write> writes = new ArrayList<>();
  private final List<Truncate> truncates = new ArrayList<>();
  private final List<Removal> removals = new ArrayList<>();
  private final List<Victim> victims = new ArrayList<>();
  private final Map<Long, Origin> origins = new HashMap<>();
  private final Map<Integer, Long> lastCrashes = new HashMap<>();

  /** Whether the MRC may lose a create that only a crashed machine could have resent. */
  private final boolean mrcLosesPower;

  ClosedFileHistory(LongSupplier clock, boolean mrcLosesPower) {
    this.clock = clock;
    this.mrcLosesPower = mrcLosesPower;
  }

  // ---- calls

  /** A program looks up a name in order to write the file. */
  Session begin(int mount, Path path) {
    sessions.add(new Session(mount, path, new Interval(clock.getAsLong())));
    return sessions.getLast();
  }

  void created(Session session, long inode) {
    session.inode = inode;
    origins.putIfAbsent(inode, new Origin(session.mount, session.path, session.interval.began));
  }

  void createdDirectory(int mount, Path path, long inode) {
    origins.putIfAbsent(inode, new Origin(mount, path, clock.getAsLong()));
  }

  void found(Session session, long inode) {
    session.inode = inode;
  }

  /** Records the start of a truncate to zero. */
  Interval truncate(Session session) {
    truncates.add(new Truncate(session, new Interval(clock.getAsLong())));
    return truncates.getLast().interval();
  }

  /** Records the start of a write, and returns its data. */
  byte[] write(Session session, int from, int to) {
    byte value = (byte) (writes.size() + 1);
    if (value == UNREADABLE) {
      throw new IllegalStateException("the workload has too many writes");
    }
    writes.add(new Write(session, value, from, to));
    byte[] data = new byte[to - from];
    Arrays.fill(data, value);
    return data;
  }

  /** All calls of a session have succeeded, up to its close. */
  void closed(Session session, boolean wasFsynced) {
    end(session.interval);
    session.isSynced = wasFsynced;
  }

  /** Records the start of an unlink. */
  Interval unlink(Path path) {
    return remove(Optional.empty(), path);
  }

  /** Records the start of a rename. */
  Interval rename(Path source, Path target) {
    return remove(Optional.of(source), target);
  }

  private Interval remove(Optional<Path> source, Path target) {
    removals.add(new Removal(source, target, new Interval(clock.getAsLong())));
    return removals.getLast().interval();
  }

  /**
   * Records which inode a removal aims at. The calls alone do not always show that, because the
   * rename of an evicted mount takes effect long after it has returned.
   */
  Interval aimedAt(long inode, Interval removal) {
    victims.add(new Victim(inode, removal));
    return removal;
  }

  /** A call has returned, with or without an error. */
  void end(Interval call) {
    call.ended = clock.getAsLong();
  }

  /** A sync of the whole mount that began at that moment has succeeded. */
  void synced(int mount, long began) {
    sessions.stream()
        .filter(s -> s.mount == mount && s.interval.ended < began && !s.hasLostMachine)
        .forEach(s -> s.isSynced = true);
  }

  void machineDied(int mount) {
    lastCrashes.put(mount, clock.getAsLong());
    sessions.stream()
        .filter(s -> s.mount == mount && !s.isSynced)
        .forEach(s -> s.hasLostMachine = true);
  }

  // ---- no read returns a byte that nobody wrote

  /** Checks what a read from the start of a file has returned. */
  void checkRead(long inode, byte[] content) {
    checkBytes(inode, content, false);
  }

  private void checkBytes(long inode, byte[] content, boolean hasFailedReads) {
    int from = 0;
    for (int to = 1; to <= content.length; to++) {
      byte value = content[from];
      if (to == content.length || content[to] != value) {
        if (!(hasFailedReads && value == UNREADABLE) && !isExplained(inode, value, from, to)) {
          throw new AssertionError(
              "nobody wrote %d to bytes %d-%d of inode %d"
                  .formatted(Byte.toUnsignedInt(value), from, to, inode));
        }
        from = to;
      }
    }
  }

  private boolean isExplained(long inode, byte value, int from, int to) {
    return writes.stream()
        .filter(w -> w.session().inode == inode || !origins.containsKey(inode))
        .anyMatch(
            w ->
                value == 0
                    ? to <= w.from() && mayFollowATruncate(w)
                    : w.value() == value && w.from() <= from && to <= w.to());
  }

  /** Whether another program may have emptied the file after the writer chose its offset. */
  private boolean mayFollowATruncate(Write write) {
    Session writer = write.session();
    return truncates.stream()
        .anyMatch(
            t ->
                t.session().inode == writer.inode
                    && !t.session().equals(writer)
                    && t.interval().overlaps(writer.interval));
  }

  // ---- a closed file is lost only with its client's machine

  /** Returns the offsets at which the writes to a file begin and end, in no order. */
  IntStream writeBounds(long inode) {
    return writes.stream()
        .filter(w -> w.session().inode == inode)
        .flatMapToInt(w -> IntStream.of(w.from(), w.to()));
  }

  /** Checks all files of the volume, and returns the number of writes that had to be there. */
  int checkEnd(Collection<Found> files) {
    files.forEach(file -> checkBytes(file.inode(), file.content(), true));
    List<Write> promised = writes.stream().filter(w -> mustSurvive(w.session())).toList();
    for (Write write : promised) {
      List<Found> candidates = files.stream().filter(file -> mayHave(file, write)).toList();
      for (int at = write.from(); at < write.to(); at++) {
        if (!survives(write, at, candidates)) {
          throw new AssertionError(
              "the closed file %s has lost byte %d, of value %d"
                  .formatted(write.session(), at, Byte.toUnsignedInt(write.value())));
        }
      }
    }
    return promised.size();
  }

  /** A conflict may have moved a write to a file that no program has created. */
  private boolean mayHave(Found file, Write write) {
    return file.inode() == write.session().inode || !origins.containsKey(file.inode());
  }

  private boolean mustSurvive(Session session) {
    return session.isClosed()
        && !session.hasLostMachine
        && !mayBeUncreated(session.inode, session.mount)
        && !mayBeTruncated(session)
        && !mayBeRemoved(session);
  }

  private boolean survives(Write write, int offset, Collection<Found> files) {
    for (Found file : files) {
      byte value = offset < file.content().length ? file.content()[offset] : UNREADABLE;
      if (value == write.value()
          || (file.inode() == write.session().inode && mayOverwrite(value, write, offset))) {
        return true;
      }
    }
    return false;
  }

  private boolean mayOverwrite(byte value, Write write, int offset) {
    if (value == 0 || value == UNREADABLE) {
      return false;
    }
    Write other = writes.get(Byte.toUnsignedInt(value) - 1);
    return other.covers(offset) && other.session().interval.ended > write.session().interval.began;
  }

  /** Whether the inode or a directory above it may have been lost with another client's machine. */
  private boolean mayBeUncreated(long inode, int writer) {
    Origin origin = origins.get(inode);
    return mrcLosesPower
        && origin != null
        && ((origin.mount() != writer
                && lastCrashes.getOrDefault(origin.mount(), 0L) > origin.moment())
            || mayBeUncreated(origin.path().directory(), writer));
  }

  private boolean mayBeTruncated(Session session) {
    return truncates.stream()
        .anyMatch(
            t ->
                t.session().inode == session.inode
                    && !t.session().equals(session)
                    && t.interval().ended > session.interval.began);
  }

  private boolean mayBeRemoved(Session session) {
    return victims.stream()
            .anyMatch(v -> v.inode() == session.inode && v.removal().ended > session.interval.began)
        || removals.stream()
            .anyMatch(
                r ->
                    r.interval().ended > session.interval.began
                        && namesOf(session, r).getOrDefault(r.target(), NEVER)
                            < r.interval().ended);
  }

  /**
   * Returns each name that a session's file may have had, and the earliest moment for it.
   *
   * @param except is left out, because a rename does not remove the file that it moves
   */
  private Map<Path, Long> namesOf(Session session, Removal except) {
    Map<Path, Long> names = new HashMap<>(Map.of(session.path, session.interval.began));
    for (boolean hasGrown = true; hasGrown; ) {
      hasGrown = false;
      for (Removal rename : removals) {
        long since = rename.source().map(names::get).orElse(NEVER);
        long moved = Math.max(since, rename.interval().began);
        if (since < rename.interval().ended
            && moved < names.getOrDefault(rename.target(), NEVER)
            && !rename.equals(except)) {
          names.put(rename.target(), moved);
          hasGrown = true;
        }
      }
    }
    return names;
  }
}

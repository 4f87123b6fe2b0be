package io.troupe.gateway.fs;

import io.troupe.actors.fs.Name;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * The history of one file of a {@link SnapshotSim}. Its calls never overlap, so it is a sequence of
 * states.
 */
final class TrackedFile {
  static final long NEVER = Long.MAX_VALUE;

  /** Which call makes a change durable. */
  enum SyncedBy {
    /** An fsync of the file, on any mount. */
    FILE,
    /** An fsync of the file or of its directory, on the same mount. */
    FILE_OR_DIRECTORY,
    /** An fsync of the directory, on the same mount. */
    DIRECTORY
  }

  /** The file after one call, with the moments of that call. */
  static final class State {
    /** Empty if the file has no name. */
    final Optional<Name> name;

    final byte[] content;
    private final int mount;
    private final SyncedBy syncedBy;
    private final long began;
    long returned = NEVER;
    private long synced = NEVER;

    private State(Optional<Name> name, byte[] content, int mount, SyncedBy syncedBy, long began) {
      this.name = name;
      this.content = content;
      this.mount = mount;
      this.syncedBy = syncedBy;
      this.began = began;
    }

    @Override
    public String toString() {
      return name.map(Name::toString).orElse("unnamed")
          + " "
          + runsOf(content)
          + " at "
          + began
          + ".."
          + returned;
    }
  }

  /** A range of moments, both inclusive. */
  record Period(long from, long to) {
    Optional<Period> intersection(Period other) {
      return Optional.of(new Period(Math.max(from, other.from), Math.min(to, other.to)))
          .filter(p -> p.from <= p.to);
    }
  }

  /** A file as a reader has found it. */
  record Found(long inode, Name name, byte[] content) {
    @Override
    public String toString() {
      return name + " (inode " + inode + ") " + runsOf(content);
    }
  }

  final Name firstName;

  /** 0 until the create has returned. */
  long inode;

  private final List<State> states = new ArrayList<>();

  /** The moment of the first fault that may have lost one of its changes. */
  private long atRiskSince = NEVER;

  TrackedFile(Name firstName) {
    this.firstName = firstName;
    State absent = new State(Optional.empty(), new byte[0], 0, SyncedBy.FILE, 0);
    absent.returned = 0;
    absent.synced = 0;
    states.add(absent);
  }

  State last() {
    return states.getLast();
  }

  /** Records the start of a call. */
  State change(
      Optional<Name> name, byte[] content, SimMount mount, SyncedBy syncedBy, long moment) {
    states.add(new State(name, content, mount.number, syncedBy, moment));
    return last();
  }

  /** Records a successful fsync of the file or the directory. */
  void synced(SimMount mount, SyncedBy call, long began, long moment) {
    for (State state : states) {
      boolean isCovered =
          state.syncedBy == SyncedBy.FILE
              ? call == SyncedBy.FILE
              : state.mount == mount.number
                  && (state.syncedBy == call || state.syncedBy == SyncedBy.FILE_OR_DIRECTORY);
      if (isCovered && state.returned < began && !isAtRisk()) {
        state.synced = Math.min(state.synced, moment);
      }
    }
  }

  boolean isCreationSynced() {
    return states.get(1).synced != NEVER;
  }

  boolean isSynced() {
    return states.stream().allMatch(state -> state.synced != NEVER);
  }

  /** From now on the file's true state is unknown. */
  void markAtRisk(long moment) {
    atRiskSince = Math.min(atRiskSince, moment);
  }

  boolean isAtRisk() {
    return isAtRiskBefore(NEVER);
  }

  boolean isAtRiskBefore(long moment) {
    return atRiskSince < moment;
  }

  /**
   * Returns when the file may have been as it was found. A call in flight may count as done or as
   * not begun.
   */
  List<Period> periodsOf(Optional<Found> found) {
    List<Period> periods = new ArrayList<>();
    for (int i = 0; i < states.size(); i++) {
      State state = states.get(i);
      if (state.name.equals(found.map(Found::name))
          && found.stream().allMatch(f -> Arrays.equals(f.content(), state.content))) {
        periods.add(
            new Period(state.began, i + 1 < states.size() ? states.get(i + 1).returned : NEVER));
      }
    }
    return periods;
  }

  /**
   * Returns the last state that was durable when a period began, and all later ones up to its end.
   */
  List<State> possibleStates(Period period) {
    int durable = 0;
    while (durable + 1 < states.size() && states.get(durable + 1).synced < period.from()) {
      durable++;
    }
    return states.stream().skip(durable).filter(state -> state.began <= period.to()).toList();
  }

  /**
   * Whether everything that was synced before the period is there, unless a later call has replaced
   * it.
   */
  boolean hasSyncedData(Optional<Found> found, Period period) {
    List<State> possible = possibleStates(period);
    if (possible.stream().noneMatch(state -> state.name.equals(found.map(Found::name)))) {
      return false;
    }
    int kept =
        found.isEmpty()
            ? 0
            : possible.stream().mapToInt(state -> state.content.length).min().orElseThrow();
    byte[] content = found.map(Found::content).orElseGet(() -> new byte[0]);
    if (content.length < kept) {
      return false;
    }
    for (int at = 0; at < kept; ) {
      int end = endOfLongestMatch(possible, content, at, kept);
      if (end == at) {
        return false;
      }
      at = end;
    }
    return true;
  }

  private static int endOfLongestMatch(List<State> possible, byte[] content, int from, int to) {
    int end = from;
    for (State state : possible) {
      int mismatch = Arrays.mismatch(state.content, from, to, content, from, to);
      end = Math.max(end, mismatch < 0 ? to : from + mismatch);
    }
    return end;
  }

  /** Describes content as the value and the end of each run of equal bytes. */
  private static String runsOf(byte[] content) {
    StringJoiner runs = new StringJoiner(" ", "[", "]");
    for (int end = 1; end <= content.length; end++) {
      if (end == content.length || content[end] != content[end - 1]) {
        runs.add(content[end - 1] + "<" + end);
      }
    }
    return runs.toString();
  }
}

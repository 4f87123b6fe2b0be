package io.troupe.node.cli.volume;

import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.node.cli.cluster.CodedSetsReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/**
 * Tracks one request to code all data written so far. The goal of each set is fixed by its first
 * answer, so that later writes do not prolong the run, and is repeated in each request, so that a
 * new master learns it. Has no I/O.
 */
public final class CodingRun {
  /** Outlasts a failover and the new master's scan of its index. */
  static final Duration MAX_SILENCE = Duration.ofMinutes(2);

  /** A master's reason may be older than the request, or than an OSD that has just returned. */
  static final Duration MAX_BLOCKED = Duration.ofSeconds(5);

  private static final int MAX_REASONS = 3;

  /**
   * The state of one set.
   *
   * @param goal 0 until the set has answered
   * @param answeredAt the time of the last answer
   * @param unblockedAt the time of the last answer without a reason, or with progress
   */
  private record SetState(
      int goal, boolean isDone, long waitingBytes, Duration answeredAt, Duration unblockedAt) {}

  private final Map<Integer, SetState> sets = new HashMap<>();
  private final Map<Integer, String> failures = new TreeMap<>();
  private long totalBytes;

  /** Returns the {@link ReplicaCommand.Coding#codeBelow} of the next request. */
  public int goal(int set) {
    return Optional.ofNullable(sets.get(set)).map(SetState::goal).orElse(0);
  }

  /**
   * Records the answers to one round of requests.
   *
   * @param hasQuorum by set. One without a quorum is not waited for as long as one that fails over
   * @param now the time since the start of the run
   */
  public void update(CodedSetsReport report, IntPredicate hasQuorum, Duration now) {
    failures.clear();
    report.answered().forEach((set, status) -> onAnswer(set, status, now));
    report
        .unanswered()
        .forEach(
            (set, cause) -> {
              SetState state = stateOf(set, now);
              if (!state.isDone()
                  && now.minus(state.answeredAt())
                          .compareTo(hasQuorum.test(set) ? MAX_SILENCE : MAX_BLOCKED)
                      > 0) {
                failures.put(
                    set, "a replica set does not answer (%s), see troupe status".formatted(cause));
              }
            });
  }

  private SetState stateOf(int set, Duration now) {
    return sets.computeIfAbsent(set, unknown -> new SetState(0, false, 0, now, now));
  }

  private void onAnswer(int set, CodingStatus status, Duration now) {
    SetState before = stateOf(set, now);
    boolean isFirst = before.goal() == 0;
    int goal = isFirst ? status.openSegment() + 1 : before.goal();
    boolean isDone = before.isDone() || status.codedBelow() >= goal;
    boolean advances =
        isFirst || status.blocked().isEmpty() || status.waitingBytes() < before.waitingBytes();
    SetState state =
        new SetState(
            goal,
            isDone,
            isDone ? 0 : status.waitingBytes(),
            now,
            advances ? now : before.unblockedAt());
    sets.put(set, state);
    totalBytes += isFirst ? status.waitingBytes() : 0;
    if (!isDone && now.minus(state.unblockedAt()).compareTo(MAX_BLOCKED) > 0) {
      failures.put(set, status.blocked().orElseThrow());
    }
  }

  /** Whether every set is done or cannot progress. */
  public boolean hasEnded() {
    return sets.entrySet().stream()
        .allMatch(e -> e.getValue().isDone() || failures.containsKey(e.getKey()));
  }

  /** Returns why sets cannot progress, if there are any. */
  public Optional<String> failure() {
    return failures.values().stream().distinct().limit(MAX_REASONS).reduce((a, b) -> a + "; " + b);
  }

  /** Returns the data that was waiting at the start. */
  long totalBytes() {
    return totalBytes;
  }

  long doneBytes() {
    return Math.max(0, totalBytes - sets.values().stream().mapToLong(SetState::waitingBytes).sum());
  }
}

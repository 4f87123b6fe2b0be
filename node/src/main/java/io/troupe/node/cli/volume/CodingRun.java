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

  /** Outlasts the restart of an OSD, during which a set may lack a quorum or a place for shards. */
  static final Duration MAX_BLOCKED = Duration.ofSeconds(30);

  /** An older answer says nothing about the present state of a set. */
  private static final Duration MAX_ANSWER_AGE = Duration.ofSeconds(10);

  private static final int MAX_REASONS = 3;

  /**
   * The state of one set.
   *
   * @param goal 0 until the set has answered
   * @param answeredAt the time of the last answer
   * @param blockedSince the time of the first of the latest answers that all have a reason and show
   *     no progress; empty if the last answer is not one of them
   */
  private record SetState(
      int goal,
      boolean isDone,
      long waitingBytes,
      Duration answeredAt,
      Optional<Duration> blockedSince) {}

  private final Map<Integer, SetState> sets = new HashMap<>();
  private final Map<Integer, String> failures = new TreeMap<>();

  /** By set, the start of its current period without a quorum. */
  private final Map<Integer, Duration> noQuorumSince = new HashMap<>();

  private final Map<Integer, CodingStatus> lastAnswers = new HashMap<>();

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
    report.unanswered().forEach((set, cause) -> onSilence(set, cause, hasQuorum.test(set), now));
  }

  private void onSilence(int set, String cause, boolean hasQuorum, Duration now) {
    SetState state = stateOf(set, now);
    if (now.minus(state.answeredAt()).compareTo(MAX_ANSWER_AGE) > 0) {
      lastAnswers.remove(set);
    }
    if (hasQuorum) {
      noQuorumSince.remove(set);
    } else {
      noQuorumSince.putIfAbsent(set, now);
    }
    boolean isOverdue =
        now.minus(state.answeredAt()).compareTo(MAX_SILENCE) > 0
            || now.minus(noQuorumSince.getOrDefault(set, now)).compareTo(MAX_BLOCKED) > 0;
    if (!state.isDone() && isOverdue) {
      failures.put(set, "a replica set does not answer (%s), see troupe status".formatted(cause));
    }
  }

  private SetState stateOf(int set, Duration now) {
    return sets.computeIfAbsent(set, unknown -> new SetState(0, false, 0, now, Optional.empty()));
  }

  private void onAnswer(int set, CodingStatus status, Duration now) {
    noQuorumSince.remove(set);
    SetState before = stateOf(set, now);
    boolean isFirst = before.goal() == 0;
    int goal = isFirst ? status.openSegment() + 1 : before.goal();
    boolean isDone = before.isDone() || status.codedBelow() >= goal;
    boolean advances = status.waitingBytes() < before.waitingBytes();
    boolean wasSilent = lastAnswers.put(set, status) == null;
    Duration silence = wasSilent ? now.minus(before.answeredAt()) : Duration.ZERO;
    Duration blockedSince = advances ? now : before.blockedSince().map(silence::plus).orElse(now);
    SetState state =
        new SetState(
            goal,
            isDone,
            isDone ? 0 : status.waitingBytes(),
            now,
            status.blocked().map(reason -> blockedSince));
    sets.put(set, state);
    totalBytes += isFirst ? status.waitingBytes() : 0;
    if (!isDone && now.minus(blockedSince).compareTo(MAX_BLOCKED) > 0) {
      status.blocked().ifPresent(reason -> failures.put(set, reason));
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

  /**
   * Completes a report with the recent answers of the sets that are done but have missed that
   * round.
   */
  CodedSetsReport withFinishedSets(CodedSetsReport report) {
    Map<Integer, CodingStatus> answered = new HashMap<>(report.answered());
    Map<Integer, String> unanswered = new HashMap<>(report.unanswered());
    lastAnswers.forEach(
        (set, status) -> {
          if (stateOf(set, Duration.ZERO).isDone() && unanswered.remove(set) != null) {
            answered.put(set, status);
          }
        });
    return new CodedSetsReport(answered, unanswered, Map.of());
  }

  /** Returns the data that was waiting at the start. */
  long totalBytes() {
    return totalBytes;
  }

  long doneBytes() {
    return Math.max(0, totalBytes - sets.values().stream().mapToLong(SetState::waitingBytes).sum());
  }
}

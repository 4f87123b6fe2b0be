package io.troupe.mrc.delegation;

import io.troupe.actors.session.SessionEvent;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.apache.pekko.actor.typed.ActorRef;

/** One term of one mount. */
final class Holder {
  final long id;
  final long term;

  /** Shared by all subjects that nobody else holds. */
  final List<Holder> sole = List.of(this);

  /** True of those that it holds alone. What was asked for least lately comes first. */
  final Map<Long, Boolean> subjects = new LinkedHashMap<>(16, 0.75f, true);

  /** How many of them are names, by {@link Subjects#firstBeside}. */
  final Map<Long, Integer> names = new HashMap<>();

  /** The oldest first. */
  final SequencedMap<Long, OpenRecall> recalls = new LinkedHashMap<>();

  /** Empty while only the records know of it. */
  Optional<ActorRef<SessionEvent>> session = Optional.empty();

  boolean isNoted;
  long number = Long.MIN_VALUE;
  long renewedMillis;
  int most;

  /** Until then it is known to be at work on a recall. */
  long handsOverUntil;

  Holder(long id, long term, long nowMillis) {
    this.id = id;
    this.term = term;
    this.renewedMillis = nowMillis;
  }

  /** Since when it owes an answer; now where it owes none. */
  long owesSince(long nowMillis) {
    return recalls.isEmpty() ? nowMillis : recalls.firstEntry().getValue().sentMillis;
  }
}

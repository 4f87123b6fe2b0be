package io.troupe.mrc.delegation;

import io.troupe.actors.session.SessionEvent;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.apache.pekko.actor.typed.ActorRef;

/** The state of one mount during one delegation lease. */
final class Holder {
  final long id;
  final long term;

  /** The holder list shared by all cache keys that only this mount holds. */
  final List<Holder> sole = List.of(this);

  /** The delegated cache keys, least recently used first. The value is true if exclusive. */
  final Map<Long, Boolean> subjects = new LinkedHashMap<>(16, 0.75f, true);

  /** The number of delegated names per directory, keyed by {@link Subjects#firstBeside}. */
  final Map<Long, Integer> names = new HashMap<>();

  /** The pending recalls, oldest first. */
  final SequencedMap<Long, OpenRecall> recalls = new LinkedHashMap<>();

  /** Empty while the holder is known only from the records. */
  Optional<ActorRef<SessionEvent>> session = Optional.empty();

  boolean isNoted;
  long number = Long.MIN_VALUE;
  long renewedMillis;
  int most;

  /** The time until which the holder counts as flushing in response to a recall. */
  long handsOverUntil;

  Holder(long id, long term, long nowMillis) {
    this.id = id;
    this.term = term;
    this.renewedMillis = nowMillis;
  }

  /** Returns when the oldest pending recall was sent, or the current time if there is none. */
  long owesSince(long nowMillis) {
    return recalls.isEmpty() ? nowMillis : recalls.firstEntry().getValue().sentMillis;
  }
}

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
final class DelegationHolder {
  final long id;
  final long leaseId;

  /** See {@link io.troupe.actors.delegation.DelegationLease#origin}. */
  long origin;

  /** The holder list shared by all cache keys that only this mount holds. */
  final List<DelegationHolder> singletonList = List.of(this);

  /** The delegated cache keys, least recently used first. The value is true if exclusive. */
  final Map<Long, Boolean> cacheKeys = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * The number of delegated names per directory, keyed by {@link
   * io.troupe.actors.delegation.DelegationCacheKeys#prefixOf}.
   */
  final Map<Long, Integer> nameCounts = new HashMap<>();

  /** The pending recalls, oldest first. */
  final SequencedMap<Long, PendingRecall> recalls = new LinkedHashMap<>();

  /** Empty while the holder is known only from the records. */
  Optional<ActorRef<SessionEvent>> session = Optional.empty();

  boolean isRecorded;
  long lastRenewalNumber = Long.MIN_VALUE;
  long renewedMillis;
  int maxDelegations;

  /** The time until which the holder counts as flushing in response to a recall. */
  long flushingUntilMillis;

  DelegationHolder(long id, long leaseId, long nowMillis) {
    this.id = id;
    this.leaseId = leaseId;
    this.origin = leaseId;
    this.renewedMillis = nowMillis;
  }

  /** Returns when the oldest pending recall was sent, or the current time if there is none. */
  long oldestRecallMillis(long nowMillis) {
    return recalls.isEmpty() ? nowMillis : recalls.firstEntry().getValue().sentMillis;
  }
}

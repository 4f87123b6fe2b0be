package io.troupe.mrc.volume;

import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;

/** One partition's state of a durable session; {@link ClientSessionTable} has the logic. */
final class ClientSession {
  /** A requested lock record. Each request after an unlock creates a new instance. */
  static final class LockRecord {
    boolean isStored;
  }

  final UUID id;
  final Optional<NodeProcess> host;

  /** Open files that have no record yet, with the time of their open, oldest first. */
  final SequencedMap<Long, Long> unrecordedOpens = new LinkedHashMap<>();

  /** Files that are to have a record. */
  final Set<Long> recorded = new HashSet<>();

  /** The recorded files on which the session may have locks. */
  final Map<Long, LockRecord> locked = new HashMap<>();

  /** Files whose record has to be written or deleted. */
  final Set<Long> dirty = new LinkedHashSet<>();

  /** The actor under which the opens and locks are counted. */
  Optional<ActorRef<SessionEvent>> actor = Optional.empty();

  /** The client's id as a delegation holder; 0 if it has not named it to this Volume. */
  long holder;

  /** Whether the client runs release 0.4 or later. */
  boolean knowsSpans;

  long epoch;
  long renewedMillis;
  int writesInFlight;

  /** After an eviction, the time until which the client may not know of it. */
  OptionalLong noticeEndNanos = OptionalLong.empty();

  /** The client has reported all its state since it was attached. */
  boolean hasReported;

  /** See {@link io.troupe.actors.session.SessionLease#isLate}. */
  boolean isLate;

  ClientSession(UUID id, Optional<NodeProcess> host, long nowMillis) {
    this.id = id;
    this.host = host;
    this.renewedMillis = nowMillis;
  }

  boolean isAttachedTo(ActorRef<SessionEvent> other) {
    return actor.isPresent() && actor.get().equals(other);
  }

  void record(long inode) {
    unrecordedOpens.remove(inode);
    if (recorded.add(inode)) {
      dirty.add(inode);
    }
  }

  void unrecord(long inode) {
    unrecordedOpens.remove(inode);
    locked.remove(inode);
    if (recorded.remove(inode)) {
      dirty.add(inode);
    }
  }

  /** Returns whether the file had a lock record. */
  boolean unlock(long inode) {
    boolean wasLocked = locked.remove(inode) != null;
    if (wasLocked) {
      dirty.add(inode);
    }
    return wasLocked;
  }

  boolean isEmpty() {
    return unrecordedOpens.isEmpty()
        && recorded.isEmpty()
        && dirty.isEmpty()
        && writesInFlight == 0;
  }
}

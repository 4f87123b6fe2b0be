package io.troupe.mrc.file;

import io.troupe.actors.session.SessionEvent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;

/** Counts each session's opens of one file. */
public final class FileOpenCounts {
  private final Map<ActorRef<SessionEvent>, Integer> opens = new LinkedHashMap<>();

  void restore(PersistedFileOpenState state) {
    opens.clear();
    state.holders().forEach(h -> opens.put(h.session(), h.opens()));
  }

  PersistedFileOpenState snapshot() {
    return new PersistedFileOpenState(
        opens.entrySet().stream()
            .map(e -> new PersistedFileOpenState.Holder(e.getKey(), e.getValue()))
            .toList());
  }

  /** Counts an open; true for the session's first. */
  public boolean open(ActorRef<SessionEvent> session) {
    return opens.merge(session, 1, Integer::sum) == 1;
  }

  /** Raises the session's count to at least the given value; true if it had no opens. */
  public boolean atLeast(ActorRef<SessionEvent> session, int times) {
    int known = opens(session);
    opens.put(session, Math.max(known, times));
    return known == 0;
  }

  public int opens(ActorRef<SessionEvent> session) {
    return opens.getOrDefault(session, 0);
  }

  /** Whether no other session has the file open. */
  public boolean isOpenOnlyBy(ActorRef<SessionEvent> session) {
    return opens.isEmpty() || (opens.size() == 1 && opens.containsKey(session));
  }

  public boolean isHeldByAny(Predicate<ActorRef<SessionEvent>> sessionFilter) {
    return opens.keySet().stream().anyMatch(sessionFilter);
  }

  public boolean holds(ActorRef<SessionEvent> session) {
    return opens.containsKey(session);
  }

  /** Counts a close, and returns whether it was the session's last. An excess close is ignored. */
  public boolean close(ActorRef<SessionEvent> session) {
    Integer n = opens.get(session);
    if (n == null) {
      return false;
    }
    if (n > 1) {
      opens.put(session, n - 1);
      return false;
    }
    opens.remove(session);
    return true;
  }

  public void forget(ActorRef<SessionEvent> session) {
    opens.remove(session);
  }

  public boolean isEmpty() {
    return opens.isEmpty();
  }

  List<ActorRef<SessionEvent>> sessions() {
    return List.copyOf(opens.keySet());
  }
}

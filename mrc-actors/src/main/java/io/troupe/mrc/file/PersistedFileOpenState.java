package io.troupe.mrc.file;

import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.session.SessionEvent;
import io.troupe.lsm.pekko.Essential;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A file's open counts. They are persisted only while the file is unlinked or its entity is
 * passivated.
 */
public record PersistedFileOpenState(List<Holder> holders) implements KryoSerializable, Essential {
  static final PersistedFileOpenState EMPTY = new PersistedFileOpenState(List.of());

  /**
   * A session with its opens.
   *
   * @param opens at least 1
   */
  public record Holder(ActorRef<SessionEvent> session, int opens) implements KryoSerializable {}

  public PersistedFileOpenState {
    holders = List.copyOf(holders);
  }
}

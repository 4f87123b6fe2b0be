package io.troupe.mrc.file;

import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.actors.session.SessionEvent;
import io.troupe.lsm.pekko.Essential;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A file's open counts. They are persisted only while the file is unlinked or its entity is
 * passivated.
 */
public record FileState(List<Holder> holders) implements KryoSerializable, Essential {
  static final FileState EMPTY = new FileState(List.of());

  /**
   * A session with its opens.
   *
   * @param opens at least 1
   */
  public record Holder(ActorRef<SessionEvent> session, int opens) implements KryoSerializable {}

  public FileState {
    holders = List.copyOf(holders);
  }
}

package io.troupe.mrc.file;

import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.session.SessionEvent;
import io.troupe.lsm.pekko.Essential;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The open counts that File entities stored until release 0.3. They stay readable, but are not
 * needed, because clients report their opens to a restarted MRC.
 */
public record PersistedFileOpenState(List<Holder> holders) implements KryoSerializable, Essential {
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

package io.troupe.sharding.joining;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * What a node waits for that has started and does not serve yet, for people who ask it.
 * Thread-safe.
 */
public final class Waiting implements Extension {
  private static final Id ID = new Id();

  private volatile String what = "";

  private Waiting() {}

  public static Waiting get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Tells who asks; empty: it waits no more. */
  public void becomes(String now) {
    what = now;
  }

  String what() {
    return what;
  }

  private static final class Id extends ExtensionId<Waiting> {
    @Override
    public Waiting createExtension(ActorSystem<?> system) {
      return new Waiting();
    }
  }
}

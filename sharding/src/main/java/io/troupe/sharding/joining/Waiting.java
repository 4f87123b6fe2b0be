package io.troupe.sharding.joining;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/** Holds the operator-readable reason why a started node does not serve yet. Thread-safe. */
public final class Waiting implements Extension {
  private static final Id ID = new Id();

  private volatile String what = "";

  private Waiting() {}

  public static Waiting get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Sets the reason; empty once the node no longer waits. */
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

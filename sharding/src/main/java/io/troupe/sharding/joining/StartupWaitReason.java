package io.troupe.sharding.joining;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/** Holds the operator-readable reason why a started node does not serve yet. Thread-safe. */
public final class StartupWaitReason implements Extension {
  private static final Id ID = new Id();

  private volatile String reason = "";

  private StartupWaitReason() {}

  public static StartupWaitReason get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Sets the reason; empty once the node no longer waits. */
  public void set(String now) {
    reason = now;
  }

  String reason() {
    return reason;
  }

  private static final class Id extends ExtensionId<StartupWaitReason> {
    @Override
    public StartupWaitReason createExtension(ActorSystem<?> system) {
      return new StartupWaitReason();
    }
  }
}

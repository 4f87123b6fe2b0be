package io.troupe.sharding.joining;

import io.troupe.actors.time.Deadline;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the operator-readable reason why a started node does not serve yet. Thread-safe. */
public final class StartupWaitReason implements Extension {
  private static final Id ID = new Id();

  private static final Logger LOG = LoggerFactory.getLogger(StartupWaitReason.class);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

  private volatile String reason = "";
  private String logged = "";
  private Deadline quiet = Deadline.after(LOG_INTERVAL);

  private StartupWaitReason() {}

  public static StartupWaitReason get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Sets the reason; empty once the node no longer waits. */
  public void set(String now) {
    reason = now;
  }

  /**
   * Sets the reason and logs it if it is new, unless the node has only just started or has just
   * logged another one. Call it repeatedly while you wait.
   */
  public synchronized void report(String now) {
    set(now);
    if (quiet.hasExpired() && !now.equals(logged)) {
      logged = now;
      quiet = Deadline.after(LOG_INTERVAL);
      LOG.info("event=waiting for=\"{}\"", now);
    }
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

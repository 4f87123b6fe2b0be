package io.troupe.sharding.joining;

import io.troupe.actors.time.Deadline;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the operator-readable reason why a started node does not serve yet. Thread-safe. */
public final class StartupWaitReason implements Extension {
  private static final Id ID = new Id();

  private static final Logger LOG = LoggerFactory.getLogger(StartupWaitReason.class);

  /** Every start passes through several short waits, which need no operator. */
  static final Duration LOG_DELAY = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;
  private final Consumer<String> log;
  private volatile String reason = "";
  private boolean logged;
  private Deadline logAt;

  StartupWaitReason(LongSupplier nanoClock, Consumer<String> log) {
    this.nanoClock = nanoClock;
    this.log = log;
    this.logAt = Deadline.after(LOG_DELAY, nanoClock);
  }

  public static StartupWaitReason get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Sets the reason; empty once the node no longer waits. */
  public synchronized void set(String now) {
    if (!now.equals(reason)) {
      reason = now;
      logged = false;
      logAt = Deadline.after(LOG_DELAY, nanoClock);
    }
  }

  /** Sets the reason, and logs it once it has lasted a while. Call it repeatedly while you wait. */
  public synchronized void report(String now) {
    set(now);
    if (!logged && logAt.hasExpired()) {
      logged = true;
      log.accept(now);
    }
  }

  String reason() {
    return reason;
  }

  private static final class Id extends ExtensionId<StartupWaitReason> {
    @Override
    public StartupWaitReason createExtension(ActorSystem<?> system) {
      return new StartupWaitReason(
          System::nanoTime, text -> LOG.info("event=waiting for=\"{}\"", text));
    }
  }
}

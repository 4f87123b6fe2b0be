package io.troupe.gateway.io;

import io.troupe.gateway.actor.GatewayMailbox;
import java.time.Duration;

/** Delivers timeouts to a gateway actor. */
public record GatewayActorTimer(Timer delegate, GatewayMailbox mailbox) implements Timer {
  @Override
  public long nanos() {
    return delegate.nanos();
  }

  @Override
  public long awakeNanos() {
    return delegate.awakeNanos();
  }

  @Override
  public void after(Duration delay, Runnable action) {
    delegate.after(delay, () -> mailbox.deliver(action));
  }
}

package io.troupe.sharding.downing;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.FailureDetectorWithAddress;
import org.jspecify.annotations.Nullable;

/**
 * A failure detector for one member that combines heartbeats with a TCP probe ({@link Door}).
 * Heartbeats alone cannot distinguish a dead process from a starved one, so a timeout that
 * tolerates starvation would detect crashes late. Thread-safe.
 */
public final class KnockingDetector implements FailureDetector, FailureDetectorWithAddress {
  private final Duration knockAfter;
  private final Duration longest;
  private final Function<Address, Door> doors;
  private final LongSupplier nanos;
  private @Nullable Door door;
  private boolean heard;
  private long heardAt;

  /** Called by Pekko, according to the failure detector's {@code implementation-class}. */
  public KnockingDetector(Config config, EventStream events) {
    this(
        config.getDuration("knock-after"),
        config.getDuration("acceptable-heartbeat-pause"),
        a -> Door.of(a.getHost().orElseThrow(), a.getPort().orElseThrow()),
        System::nanoTime);
  }

  /**
   * Creates a detector with injected dependencies.
   *
   * @param knockAfter silence after which the port is probed
   * @param longest silence after which the member is unreachable even if its port is open
   */
  KnockingDetector(
      Duration knockAfter, Duration longest, Function<Address, Door> doors, LongSupplier nanos) {
    this.knockAfter = knockAfter;
    this.longest = longest;
    this.doors = doors;
    this.nanos = nanos;
  }

  @Override
  public synchronized void setAddress(String address) {
    door = doors.apply(AddressFromURIString.parse(address));
  }

  @Override
  public synchronized boolean isAvailable() {
    long silent = nanos.getAsLong() - heardAt;
    if (!heard || silent < knockAfter.toNanos()) {
      return true;
    }
    boolean refused = door != null && door.since(heardAt) == Door.Answer.REFUSED;
    return !refused && silent < longest.toNanos();
  }

  @Override
  public synchronized boolean isMonitoring() {
    return heard;
  }

  @Override
  public synchronized void heartbeat() {
    heard = true;
    heardAt = nanos.getAsLong();
  }
}

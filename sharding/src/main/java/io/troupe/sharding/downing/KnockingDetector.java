package io.troupe.sharding.downing;

import com.typesafe.config.Config;
import io.troupe.sharding.link.TcpLivenessProbe;
import io.troupe.sharding.reachability.MonitoredPeer;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.FailureDetectorWithAddress;
import org.jspecify.annotations.Nullable;

/**
 * A failure detector for one member that combines heartbeats with a TCP probe ({@link
 * TcpLivenessProbe}). Heartbeats alone cannot distinguish a dead process from a starved one, so a
 * timeout that tolerates starvation would detect crashes late. A member that still answers the DIR
 * stays available ({@link MonitoredPeer}). Thread-safe.
 */
public final class KnockingDetector implements FailureDetector, FailureDetectorWithAddress {
  private final Duration probeAfter;
  private final Duration maxPause;
  private final Function<Address, TcpLivenessProbe> probes;
  private final Consumer<MonitoredPeer> publisher;
  private final LongSupplier nanos;
  private @Nullable TcpLivenessProbe probe;
  private @Nullable MonitoredPeer peer;
  private boolean hasHeartbeat;
  private long lastHeartbeatAt;

  /** Called by Pekko, according to the failure detector's {@code implementation-class}. */
  public KnockingDetector(Config config, EventStream events) {
    this(
        config.getDuration("knock-after"),
        config.getDuration("acceptable-heartbeat-pause"),
        a -> TcpLivenessProbe.of(a.getHost().orElseThrow(), a.getPort().orElseThrow()),
        events::publish,
        System::nanoTime);
  }

  /**
   * Creates a detector with injected dependencies.
   *
   * @param probeAfter silence after which the port is probed
   * @param maxPause silence after which the member is unreachable even if its port is open
   */
  KnockingDetector(
      Duration probeAfter,
      Duration maxPause,
      Function<Address, TcpLivenessProbe> probes,
      Consumer<MonitoredPeer> publisher,
      LongSupplier nanos) {
    this.probeAfter = probeAfter;
    this.maxPause = maxPause;
    this.probes = probes;
    this.publisher = publisher;
    this.nanos = nanos;
  }

  @Override
  public synchronized void setAddress(String address) {
    Address parsed = AddressFromURIString.parse(address);
    probe = probes.apply(parsed);
    peer = new MonitoredPeer(parsed);
    publisher.accept(peer);
  }

  @Override
  public synchronized boolean isAvailable() {
    long aliveAt = peer == null ? lastHeartbeatAt : peer.aliveAt().orElse(lastHeartbeatAt);
    long aliveAfterHeartbeat = Math.max(0, aliveAt - lastHeartbeatAt);
    long silent = nanos.getAsLong() - lastHeartbeatAt - aliveAfterHeartbeat;
    // A helper's later contact delays the verdict, but not the probe.
    if (!hasHeartbeat || silent + aliveAfterHeartbeat < probeAfter.toNanos()) {
      return true;
    }
    // On a broken link, a refusal may come from a firewall.
    boolean refused =
        aliveAfterHeartbeat < probeAfter.toNanos()
            && probe != null
            && probe.outcomeSince(lastHeartbeatAt) == TcpLivenessProbe.Outcome.REFUSED;
    return silent < probeAfter.toNanos() || (!refused && silent < maxPause.toNanos());
  }

  @Override
  public synchronized boolean isMonitoring() {
    return hasHeartbeat;
  }

  @Override
  public synchronized void heartbeat() {
    lastHeartbeatAt = nanos.getAsLong();
    // Pekko makes up the first heartbeat of a member that does not answer.
    if (hasHeartbeat && peer != null) {
      peer.recordHeartbeat(lastHeartbeatAt);
    }
    hasHeartbeat = true;
  }
}

package io.troupe.transport;

import io.troupe.actors.directory.StreamEndpoint;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection to one OSD: an {@link ObjectStreamClientProtocol} on a {@link
 * ClientStreamPair}. Only the polling thread may use it, except where {@link OsdLink} says
 * otherwise.
 *
 * <p>Aeron cannot resize a stream. The link therefore opens a standby connection of the new size
 * while requests continue, {@linkplain FrameBody.Swap swaps} streams with it, and closes it.
 * Requests in flight stay in flight, and new ones wait for one round trip.
 */
final class AeronOsdLink implements OsdLink {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The idle timeout while the OSD is short of shared memory. */
  private static final long SHORTAGE_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** How long requests fail immediately after a failed connection attempt. */
  private static final long RECONNECT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The same after the OSD's process has exited. Its restart takes longer than this. */
  private static final long CLOSED_PORT_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Enlarged streams hold up to 96 MiB at each end, and grow again within two seconds. */
  private static final long SHRINK_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final long client;
  private final LongSupplier numbers;
  private final StreamEndpoint osd;
  private final ClientReceiveLane lane;
  private final UnreachableOsdLogger unreachable;
  private final ObjectStreamClientProtocol protocol;
  private final ClosedPortProbe portProbe;
  private final StreamSizePolicy sizePolicy;
  private final boolean isResizable;
  private final boolean followsIdleLink;
  private volatile ClientStreamPair streams;
  private @Nullable ClientStreamPair standby;
  private volatile long backoffUntil = System.nanoTime();
  private volatile boolean waitsForMemory;
  private boolean isPortClosed;
  private volatile long tickedNanos = System.nanoTime();

  /**
   * Creates a link, which queues requests until it is {@linkplain #connect connected}.
   *
   * @param client the client's id; the OSD serves only its connection with the highest number
   * @param numbers supplies increasing connection numbers
   */
  AeronOsdLink(
      long client,
      LongSupplier numbers,
      StreamEndpoint osd,
      ClientReceiveLane lane,
      UnreachableOsdLogger unreachable,
      boolean followsIdleLink) {
    this.followsIdleLink = followsIdleLink;
    this.client = client;
    this.numbers = numbers;
    this.osd = osd;
    this.lane = lane;
    this.unreachable = unreachable;
    this.portProbe = new ClosedPortProbe(osd.udp(), lane.blocking());
    this.sizePolicy =
        new StreamSizePolicy(
            Math.min(SHRINK_AFTER_NANOS, lane.settings().keepIdle().toNanos()), tickedNanos);
    this.isResizable = MediaDriverDirectories.isResizable(osd.driverDirectory());
    this.streams = new ClientStreamPair(client, numbers.getAsLong(), osd, lane);
    this.protocol = streams.protocol();
  }

  void connect() {
    streams.connect(this::reserveFirst);
  }

  private int reserveFirst(Path directory) {
    waitsForMemory = true;
    try {
      return lane.memory().reserveFirst(directory, isResizable, () -> !hasEnded());
    } finally {
      waitsForMemory = false;
    }
  }

  // ---- any thread

  @Override
  public boolean submit(PendingClientObjectRequest pending) {
    switch (protocol.submit(pending, System.nanoTime())) {
      case UNDER_WAY -> {
        if (!streams.serverWakes()) {
          lane.idle().wakeFromLongSleep();
        }
      }
      case QUEUED -> lane.idle().wakeFromLongSleep();
      case REFUSED, ENDED -> {}
      case RETIRED -> {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean hasEnded() {
    return protocol.hasEnded();
  }

  @Override
  public boolean isOpen() {
    return protocol.isOpen() && !hasEnded();
  }

  @Override
  public long roundTripNanos() {
    return protocol.roundTripNanos();
  }

  @Override
  public String endReason() {
    return protocol.endReason();
  }

  @Override
  public boolean isReplaceable(long now) {
    return protocol.isRetired() || (hasEnded() && now - backoffUntil >= 0);
  }

  @Override
  public long idleNanos(long now) {
    return isOpen() ? protocol.window().idleNanos(now) : 0;
  }

  @Override
  public void retireIfIdle(long now) {
    boolean unused = protocol.window().retire(now, 0);
  }

  @Override
  public boolean wasRecentlyRetired(long now) {
    return protocol.isRetired() && now - tickedNanos < RECENT_NANOS;
  }

  @Override
  public boolean isIntact() {
    return hasEnded() ? protocol.isRetired() : followsIdleLink || protocol.isOpen();
  }

  @Override
  public boolean isEnlarged() {
    return isResizable && !hasEnded() && streams.termBytes() > TermLengths.LIGHT;
  }

  // ---- the polling thread

  @Override
  public long poll(long now) {
    if (hasEnded()) {
      return 0;
    }
    long work = streams.poll(now);
    if (standby != null && !hasEnded()) {
      work += advanceResize(standby, now);
    }
    if (now - tickedNanos > TICK_NANOS) {
      tickedNanos = now;
      if (waitsForMemory) {
        protocol.restartConnectTimeout(now);
      }
      protocol.tick(now);
      streams.checkDriverAlive(now);
      checkPortOpen(now);
      if (isResizable && isOpen()) {
        checkSize(now);
      }
    }
    return work;
  }

  private void checkSize(long now) {
    sizePolicy.observe(protocol.window().takeBulkBytes(), protocol.roundTripNanos(), now);
    if (standby != null
        || (protocol.allowedTermBytes() == 0
            && protocol.window().retire(now, SHORTAGE_IDLE_NANOS))) {
      return;
    }
    ClientStreamMemory memory = lane.memory();
    int current = streams.termBytes();
    int wanted =
        sizePolicy.wanted(
            current, Math.min(protocol.allowedTermBytes(), memory.fairShare(current)), now);
    if (wanted != current && !memory.hasWaiters()) {
      standby =
          new ClientStreamPair(
              FrameBody.Swap.standbyClient(client), numbers.getAsLong(), osd, lane);
      standby.connect(directory -> memory.reserveReplacement(directory, current, wanted));
    }
  }

  private long advanceResize(ClientStreamPair next, long now) {
    return switch (protocol.swapState()) {
      case NONE -> openStandby(next, now);
      // The standby is not polled, so that replies on it wait for those on the old stream.
      case UNSENT, SENT -> 0;
      case ACCEPTED -> {
        ClientStreamPair former = streams;
        ObjectStreamClientProtocol spare = next.protocol();
        next.carry(protocol);
        former.carry(spare);
        streams = next;
        endResize(former, now);
        yield 1;
      }
      case REFUSED -> {
        streams.carry(protocol);
        endResize(next, now);
        yield 1;
      }
    };
  }

  private long openStandby(ClientStreamPair next, long now) {
    long work = next.poll(now);
    next.protocol().tick(now);
    if (next.protocol().hasEnded()) {
      endResize(next, now);
    } else if (next.protocol().isOpen()) {
      protocol.beginSwap(next.protocol());
      work++;
    }
    return work;
  }

  private void endResize(ClientStreamPair surplus, long now) {
    standby = null;
    sizePolicy.onAttemptEnded(now);
    surplus.close("its streams are not needed");
  }

  /** Ends the connection to a killed OSD early, so that its requests can go to the next master. */
  private void checkPortOpen(long now) {
    if (!streams.isRemote() || !protocol.isOverdue(now)) {
      portProbe.reset();
    } else if (portProbe.poll()) {
      isPortClosed = true;
      backoffUntil = now + CLOSED_PORT_BACKOFF_NANOS;
      protocol.fail(
          "its UDP port is closed; check that the OSD runs and that no firewall rejects it");
    }
  }

  @Override
  public PollerIdleStrategy.Urgency urgency() {
    PollerIdleStrategy.Urgency urgency = streams.urgency();
    return standby == null || urgency == PollerIdleStrategy.Urgency.PRESSING
        ? urgency
        : PollerIdleStrategy.Urgency.OPEN;
  }

  private void reportFailure() {
    if (protocol.hasTimedOut()) {
      unreachable.report(osd.udp(), endReason() + ": " + streams.diagnosis());
    } else if (isPortClosed || (hasEnded() && !protocol.isOpen())) {
      unreachable.report(osd.udp(), endReason());
    }
  }

  @Override
  public void close(String reason, Executor blocking) {
    reportFailure();
    if (!protocol.isOpen() && !isPortClosed) {
      backoffUntil = System.nanoTime() + RECONNECT_BACKOFF_NANOS;
    }
    streams.close(reason);
    if (standby != null) {
      standby.close(reason);
    }
  }
}

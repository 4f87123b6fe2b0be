package io.troupe.bench.wan;

import io.troupe.bench.cluster.StampedFiles;
import java.time.Duration;
import java.util.random.RandomGenerator;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableRingBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * One direction of the connection between two sites: a drop-tail queue, a transmitter with a fixed
 * rate, random loss, and a fixed delay, in this order. It does no I/O and reads no clock.
 * Thread-safe.
 */
final class WanLink {
  static final int MTU = 1500;

  /** Keeps a link with a very short round trip usable. */
  private static final int MIN_QUEUE_BYTES = 64 * MTU;

  /** The round trip and the rate of each direction. The queue holds one bandwidth-delay product. */
  record Shape(Duration roundTrip, long bitsPerSecond) {
    long transmissionNanos(int bytes) {
      return bytes * 8_000_000_000L / bitsPerSecond;
    }
  }

  /**
   * What the sender has sent. Bytes include the IP headers, and the packets that were dropped.
   *
   * @param overflowed the packets that found the queue full
   * @param lost the packets that were dropped at random, or because the link was cut
   */
  record Traffic(long bytes, long packets, long overflowed, long lost) {
    static final Traffic NONE = new Traffic(0, 0, 0, 0);

    Traffic plus(Traffic other) {
      return new Traffic(
          bytes + other.bytes,
          packets + other.packets,
          overflowed + other.overflowed,
          lost + other.lost);
    }

    Traffic minus(Traffic other) {
      return new Traffic(
          bytes - other.bytes,
          packets - other.packets,
          overflowed - other.overflowed,
          lost - other.lost);
    }

    double mib() {
      return (double) bytes / StampedFiles.MIB;
    }

    String describe() {
      return "%.1f MiB in %d packets, %d overflowed, %d lost"
          .formatted(mib(), packets, overflowed, lost);
    }
  }

  /** Takes a packet, which is in native memory and valid during the call. */
  interface Receiver {
    void receive(DirectBuffer buffer, int offset, int length);
  }

  private final Shape shape;
  private final long delayNanos;
  private final long queueNanos;
  private final RandomGenerator random;

  /** The arrival time and the bytes of each packet. The queue and the delay bound its size. */
  private final ExpandableRingBuffer inTransit = new ExpandableRingBuffer();

  private final UnsafeBuffer entry = new UnsafeBuffer(new byte[Long.BYTES + MTU]);
  private long busyUntilNanos;
  private long nextArrivalNanos;
  private double lossProbability;
  private boolean isCut;
  private long bytes;
  private long packets;
  private long overflowed;
  private long lost;

  WanLink(Shape shape, RandomGenerator random) {
    this.shape = shape;
    this.random = random;
    this.delayNanos = shape.roundTrip().toNanos() / 2;
    this.queueNanos =
        Math.max(shape.roundTrip().toNanos(), shape.transmissionNanos(MIN_QUEUE_BYTES));
  }

  /** Accepts the packet at the start of a buffer. Times must not be negative or decrease. */
  synchronized void send(DirectBuffer packet, int length, long nowNanos) {
    bytes += length;
    packets++;
    if (busyUntilNanos - nowNanos >= queueNanos) {
      overflowed++;
      return;
    }
    busyUntilNanos = Math.max(busyUntilNanos, nowNanos) + shape.transmissionNanos(length);
    if (isCut || random.nextDouble() < lossProbability) {
      lost++;
      return;
    }
    entry.putLong(0, busyUntilNanos + delayNanos);
    entry.putBytes(Long.BYTES, packet, 0, length);
    if (!inTransit.append(entry, 0, Long.BYTES + length)) {
      overflowed++;
    }
  }

  /**
   * Delivers the packets that have arrived, and returns the time of the next arrival, or {@link
   * Long#MAX_VALUE}.
   */
  synchronized long deliver(long nowNanos, Receiver receiver) {
    nextArrivalNanos = Long.MAX_VALUE;
    if (!inTransit.isEmpty()) {
      inTransit.consume(
          (buffer, offset, length, _) -> {
            long arrivalNanos = buffer.getLong(offset);
            if (arrivalNanos > nowNanos) {
              nextArrivalNanos = arrivalNanos;
              return false;
            }
            receiver.receive(buffer, offset + Long.BYTES, length - Long.BYTES);
            return true;
          },
          Integer.MAX_VALUE);
    }
    return nextArrivalNanos;
  }

  synchronized void setLoss(double probability) {
    lossProbability = probability;
  }

  /** A cut link drops all new packets. */
  synchronized void setCut(boolean isCut) {
    this.isCut = isCut;
  }

  synchronized Traffic traffic() {
    return new Traffic(bytes, packets, overflowed, lost);
  }
}

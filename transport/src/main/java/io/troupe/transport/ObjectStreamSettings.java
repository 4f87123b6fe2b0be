package io.troupe.transport;

import com.typesafe.config.Config;
import io.troupe.actors.security.TlsContext;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The settings of object streams.
 *
 * @param directory where media drivers keep their shared memory; best on a tmpfs
 * @param windowBytes the payload that a client may have in flight to one OSD, if the OSD has the
 *     memory
 * @param windowRequests the number of requests that a client may have in flight to one OSD
 * @param maxQueued how many requests may wait for the window; further ones fail with EBUSY
 * @param requestTimeout the time that an OSD has to finish a started request
 * @param silenceTimeout a peer that sends nothing for this long is considered dead
 * @param connectTimeout requests to an OSD that was not reached within this time fail
 * @param sendTimeout a peer that accepts nothing for this long is considered dead
 * @param keepIdle a connection is closed after this idle time. Enlarged streams shrink after the
 *     same time without bulk traffic, at most 10 s
 * @param maxPeers the maximum number of clients of an OSD
 * @param memoryBytes an OSD's payload memory for all its clients
 * @param mtuBytes the size of datagrams to other hosts
 * @param udpOffload whether sockets use segmentation and receive offload where the system has them
 * @param tlsContext secures streams between hosts; shared memory is then restricted to its owner
 */
public record ObjectStreamSettings(
    Path directory,
    int windowBytes,
    int windowRequests,
    int maxQueued,
    Duration requestTimeout,
    Duration silenceTimeout,
    Duration connectTimeout,
    Duration sendTimeout,
    Duration keepIdle,
    int maxPeers,
    long memoryBytes,
    int mtuBytes,
    boolean udpOffload,
    TlsContext tlsContext) {
  /**
   * Below the publication window, half of a 16 MiB term, so that a full request window fits into
   * it.
   */
  private static final int MAX_WINDOW_BYTES = 7 << 20;

  /**
   * The size that every IPv4 host accepts, and the largest datagram. Aeron needs multiples of 32.
   */
  private static final int MIN_MTU = 576;

  private static final int MAX_MTU = 65_504;

  public ObjectStreamSettings {
    if (windowBytes < 2 << 20 || windowBytes > MAX_WINDOW_BYTES) {
      throw new IllegalArgumentException(
          "troupe.stream.window must be 2 MiB to 7 MiB, not " + windowBytes + " bytes");
    }
    if (memoryBytes < windowBytes) {
      throw new IllegalArgumentException(
          "troupe.stream.memory must be at least troupe.stream.window, not "
              + memoryBytes
              + " bytes");
    }
    if (mtuBytes < MIN_MTU || mtuBytes > MAX_MTU || mtuBytes % 32 != 0) {
      throw new IllegalArgumentException(
          "troupe.stream.mtu must be a multiple of 32 from 576 to 65504, not " + mtuBytes);
    }
    positive("window-requests", windowRequests);
    positive("max-queued", maxQueued);
    positive("max-peers", maxPeers);
    positive("request-timeout", requestTimeout.toMillis());
    positive("silence", silenceTimeout.toMillis());
    positive("connect-timeout", connectTimeout.toMillis());
    positive("send-timeout", sendTimeout.toMillis());
    positive("keep-idle", keepIdle.toMillis());
  }

  private static void positive(String key, long value) {
    if (value < 1) {
      throw new IllegalArgumentException("troupe.stream." + key + " must be more than 0");
    }
  }

  DatagramSize datagram() {
    return new DatagramSize(mtuBytes);
  }

  Duration pingInterval() {
    return silenceTimeout.dividedBy(3);
  }

  /** Returns the settings of an ActorSystem's process. */
  public static ObjectStreamSettings of(ActorSystem<?> system) {
    return of(system.settings().config().getConfig("troupe.stream"), TlsContext.of(system));
  }

  /** Reads {@code troupe.stream}, for streams without TLS. */
  public static ObjectStreamSettings of(Config c) {
    return of(c, TlsContext.NONE);
  }

  /** Reads {@code troupe.stream}. */
  public static ObjectStreamSettings of(Config c, TlsContext tlsContext) {
    return new ObjectStreamSettings(
        Path.of(c.getString("directory")),
        Math.toIntExact(c.getBytes("window")),
        c.getInt("window-requests"),
        c.getInt("max-queued"),
        c.getDuration("request-timeout"),
        c.getDuration("silence"),
        c.getDuration("connect-timeout"),
        c.getDuration("send-timeout"),
        c.getDuration("keep-idle"),
        c.getInt("max-peers"),
        c.getBytes("memory"),
        Math.toIntExact(c.getBytes("mtu")),
        !c.hasPath("udp-offload") || c.getBoolean("udp-offload"),
        tlsContext);
  }
}

package io.troupe.actors.stream;

import com.typesafe.config.Config;
import io.troupe.actors.security.Security;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Of object streams.
 *
 * @param directory where media drivers keep their shared memory; best on a tmpfs
 * @param windowBytes payload that a client may have under way to one OSD, if that has the memory
 * @param windowRequests requests likewise
 * @param maxQueued requests that may wait for the window; beyond it they are refused with EBUSY
 * @param requestTimeout an OSD has so long to answer what it has begun
 * @param silence after so long without a word the other end counts as dead
 * @param connectTimeout requests to an OSD that was not reached within this time fail
 * @param sendTimeout an end that takes in nothing for this long counts as dead
 * @param keepIdle a connection that was not used for this long is given up: each has buffers of up
 *     to 96 MiB in shared memory, and a node may know a thousand OSDs
 * @param maxPeers clients of an OSD; more are refused
 * @param memoryBytes for the payloads that an OSD holds, of all its clients
 * @param mtuBytes of datagrams to other hosts
 * @param security of streams between hosts; shared memory is then for its owner alone
 */
public record StreamSettings(
    Path directory,
    int windowBytes,
    int windowRequests,
    int maxQueued,
    Duration requestTimeout,
    Duration silence,
    Duration connectTimeout,
    Duration sendTimeout,
    Duration keepIdle,
    int maxPeers,
    long memoryBytes,
    int mtuBytes,
    Security security) {
  /**
   * Less than the publication window, which is half a term of 16 MiB: so an offer of what the
   * window allows finds room.
   */
  private static final int MAX_WINDOW_BYTES = 7 << 20;

  /** What any IPv4 host takes in, and the largest datagram; Aeron wants multiples of 32. */
  private static final int MIN_MTU = 576;

  private static final int MAX_MTU = 65_504;

  public StreamSettings {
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
    positive("silence", silence.toMillis());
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

  /** How often a client makes itself heard. */
  Duration pingInterval() {
    return silence.dividedBy(3);
  }

  /** Of the process that has this ActorSystem. */
  public static StreamSettings of(ActorSystem<?> system) {
    return of(system.settings().config().getConfig("troupe.stream"), Security.of(system));
  }

  /** Reads {@code troupe.stream}, for streams without TLS. */
  public static StreamSettings of(Config c) {
    return of(c, Security.NONE);
  }

  /** Reads {@code troupe.stream}. */
  public static StreamSettings of(Config c, Security security) {
    return new StreamSettings(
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
        security);
  }
}

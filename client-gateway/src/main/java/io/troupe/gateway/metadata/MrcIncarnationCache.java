package io.troupe.gateway.metadata;

import static io.troupe.actors.ask.AsyncResultCombinators.map;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.transport.RemoteClockLowerBound;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the serving incarnation of each Volume and the offset of its MRC's clock, because each
 * change carries its target incarnation and a deadline. Thread-safe, because all volumes of a
 * client share it.
 */
final class MrcIncarnationCache {
  /** After this time, clock drift may exceed the safety margin. */
  private static final Duration MAX_AGE = Duration.ofMinutes(5);

  private final Timer timer;
  private final Map<PartitionId, Entry> byPartition = new ConcurrentHashMap<>();

  /** An incarnation that has replied. */
  static final class Entry {
    private final PartitionServerIncarnation incarnation;
    private final RemoteClockLowerBound clock = new RemoteClockLowerBound();

    /** How far the MRC's clock is ahead of this client's timer, published for all threads. */
    private volatile long offsetNanos;

    private volatile long answeredNanos;

    private Entry(PartitionServerIncarnation incarnation) {
      this.incarnation = incarnation;
    }

    long incarnation() {
      return incarnation.number();
    }

    /**
     * Converts a time of the client's timer to a value that the MRC's clock has reached by then, in
     * microseconds since 1970. Returns 0 if the MRC does not report its time.
     */
    long micros(long nanos) {
      return incarnation.toldMicros() == 0 ? 0 : (nanos + offsetNanos) / 1_000;
    }

    private synchronized void updateClock(
        PartitionServerIncarnation reported, long sentNanos, long now) {
      clock.onReply(reported.toldMicros() * 1_000, sentNanos, now);
      offsetNanos = clock.toRemoteTime(0);
      answeredNanos = now;
    }
  }

  MrcIncarnationCache(Timer timer) {
    this.timer = timer;
  }

  /** Returns the incarnation that replied last, unless that was too long ago. */
  Optional<Entry> last(PartitionId partition) {
    return Optional.ofNullable(byPartition.get(partition))
        .filter(s -> timer.nanos() - s.answeredNanos < MAX_AGE.toNanos());
  }

  /**
   * The reply to an incarnation query.
   *
   * @param entry the incarnation that replied; a newer one may already be the {@linkplain #last
   *     last}
   */
  record Reply(PartitionServerIncarnation reported, Entry entry) {}

  /** Queries the incarnation, without retries. */
  CompletionStage<Result<Reply>> query(ClusterRpcClient cluster, PartitionId partition) {
    long sentNanos = timer.nanos();
    CompletionStage<Result<PartitionServerIncarnation>> answer =
        cluster.askVolume(partition, VolumeCommand.GetIncarnation::new);
    return map(answer, reported -> onReply(partition, reported, sentNanos));
  }

  private Reply onReply(
      PartitionId partition, PartitionServerIncarnation reported, long sentNanos) {
    Entry entry =
        byPartition.compute(
            partition,
            (p, last) ->
                last != null && last.incarnation.equals(reported) ? last : new Entry(reported));
    entry.updateClock(reported, sentNanos, timer.nanos());
    return new Reply(reported, entry);
  }
}

package io.troupe.gateway.ports;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.stream.ClockBound;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the serving incarnation of each Volume and the offset of its MRC's clock, because each
 * change carries its target incarnation and a deadline. Thread-safe.
 */
final class ServingVolumes {
  /** After this time, clock drift may exceed the safety margin. */
  private static final Duration OLD = Duration.ofMinutes(5);

  private final ClusterPort cluster;
  private final Timer timer;
  private final Map<PartitionId, Serving> known = new ConcurrentHashMap<>();

  /** An incarnation that has replied. */
  static final class Serving {
    private final Incarnation incarnation;
    private final ClockBound clock = new ClockBound();

    /** How far the MRC's clock is ahead of this client's timer, published for all threads. */
    private volatile long aheadNanos;

    private volatile long answeredNanos;

    private Serving(Incarnation incarnation) {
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
      return incarnation.toldMicros() == 0 ? 0 : (nanos + aheadNanos) / 1_000;
    }

    private synchronized void answered(Incarnation told, long asked, long now) {
      clock.answered(told.toldMicros() * 1_000, asked, now);
      aheadNanos = clock.there(0);
      answeredNanos = now;
    }
  }

  ServingVolumes(ClusterPort cluster, Timer timer) {
    this.cluster = cluster;
    this.timer = timer;
  }

  /** Returns the incarnation that replied last, unless that was too long ago. */
  Optional<Serving> last(PartitionId partition) {
    return Optional.ofNullable(known.get(partition))
        .filter(s -> timer.nanos() - s.answeredNanos < OLD.toNanos());
  }

  /**
   * The reply to an incarnation query.
   *
   * @param by the incarnation that replied; a newer one may already be the {@linkplain #last last}
   */
  record Answer(Incarnation told, Serving by) {}

  /** Queries the incarnation, without retries. */
  CompletionStage<Result<Answer>> ask(PartitionId partition) {
    long asked = timer.nanos();
    CompletionStage<Result<Incarnation>> answer =
        cluster.askVolume(partition, VolumeCommand.GetIncarnation::new);
    return answer.thenApply(result -> result.map(told -> heard(partition, told, asked)));
  }

  private Answer heard(PartitionId partition, Incarnation told, long asked) {
    Serving by =
        known.compute(
            partition,
            (p, last) -> last != null && last.incarnation.equals(told) ? last : new Serving(told));
    by.answered(told, asked, timer.nanos());
    return new Answer(told, by);
  }
}

package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StripeHealth;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.osd.coding.CodingSafetyRule;
import io.troupe.osd.coding.ErasureCoder;
import io.troupe.osd.coding.ShardClient;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link ErasureCoder} of a set that this OSD serves, and redirects reads to shards.
 * Thread-safe.
 */
final class SetCoder {
  private static final Logger LOG = LoggerFactory.getLogger(SetCoder.class);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);
  private static final Duration NOT_SERVING = Duration.ofMillis(100);
  private static final long WARN_NANOS = Duration.ofMinutes(10).toNanos();

  /** What the coders of all sets of an OSD share, and the client of one set. */
  record Environment(OsdSettings settings, ShardClient client, SharedSetResources shared) {}

  private final int set;
  private final ErasureCode code;
  private final Environment environment;
  private final ObjectIndexRecordStore records;
  private final CodedDisk disk;

  private final Runnable slotOwner = this::wake;

  private volatile Optional<MaintenanceScheduler.Loop> loop = Optional.empty();
  private volatile boolean isStopped;
  private volatile Optional<ErasureCoder> coder = Optional.empty();
  private long warnedAt = System.nanoTime() - WARN_NANOS;

  SetCoder(
      int set,
      ErasureCode code,
      Environment environment,
      SegmentDisk replicated,
      ObjectIndexRecordStore records) {
    this.set = set;
    this.code = code;
    this.environment = environment;
    this.records = records;
    this.disk =
        new CodedDisk(
            replicated,
            records,
            environment.client(),
            environment.shared().shardBuffers,
            EnumSet.allOf(CodingSafetyRule.class));
  }

  /** Returns the disk on which the set's store must be opened. */
  CodedDisk disk() {
    return disk;
  }

  /** Works until {@link #stop}, or until the leadership ends. */
  void start(ObjectStore store, long segmentBytes, GroupLeadershipTerm leadership) {
    OsdSettings settings = environment.settings();
    ErasureCoder started =
        new ErasureCoder(
            new ErasureCoder.Settings(
                code, settings.codeAfter(), segmentBytes, settings.scrubInterval()),
            disk,
            records,
            store.allocations());
    coder = Optional.of(started);
    loop =
        Optional.of(
            environment
                .shared()
                .scheduler
                .loop(() -> work(started, leadership), () -> releaseSlot(started)));
    wake();
  }

  /** Does not wait for the current step. Its commit is refused once another member serves. */
  void stop() {
    isStopped = true;
    loop.ifPresent(MaintenanceScheduler.Loop::stop);
  }

  private void wake() {
    loop.ifPresent(MaintenanceScheduler.Loop::wake);
  }

  private Duration work(ErasureCoder started, GroupLeadershipTerm leadership) {
    if (leadership.hasEnded()) {
      stop();
    }
    if (!leadership.serves()) {
      return NOT_SERVING;
    }
    WorkSlots slots = environment.shared().coding;
    if (started.hasJob() && !slots.tryAcquire(slotOwner, System.nanoTime())) {
      started.postponeJob(System.currentTimeMillis());
      return WorkSlots.RETRY;
    }
    Duration pause = step(started, leadership);
    if (!started.hasJob() && (slots.isContended() || !started.hasBuffers())) {
      releaseSlot(started);
    }
    return pause;
  }

  private void releaseSlot(ErasureCoder started) {
    started.releaseBuffers();
    environment.shared().coding.release(slotOwner, System.nanoTime());
  }

  private Duration step(ErasureCoder started, GroupLeadershipTerm leadership) {
    long startedAt = System.nanoTime();
    try {
      ErasureCoder.Step step = started.step(System.currentTimeMillis());
      // An idle coder asks too, so that the throttle has a recent sample of the clients' activity
      // when a job starts.
      Duration throttled =
          started.isShortOfSpace()
              ? environment
                  .shared()
                  .pace
                  .pauseAfterUrgentCoding(step.bytes(), startedAt, System.nanoTime())
              : environment
                  .shared()
                  .pace
                  .pauseAfterCoding(step.bytes(), startedAt, System.nanoTime());
      return step.bytes() == 0 ? step.pause() : throttled;
    } catch (IOException
        | RuntimeException
        | OutOfMemoryError e) { // without the coder no shard is rebuilt
      if (!isStopped && leadership.serves() && startedAt - warnedAt >= WARN_NANOS) {
        warnedAt = startedAt;
        LOG.warn("set={} event=coding-failed cause=\"{}\"", set, e.toString());
      }
      return AFTER_FAILURE;
    }
  }

  /** Answers a {@link ReplicaCommand.Coding}. */
  Result<CodingStatus> request(int codeBelow) {
    if (coder.map(c -> c.codeBelow(codeBelow)).orElse(false)) {
      wake();
    }
    return published(ErasureCoder::status);
  }

  Result<StripeHealth> stripeHealth() {
    return published(ErasureCoder::stripeHealth);
  }

  private <T> Result<T> published(Function<ErasureCoder, Optional<T>> report) {
    return coder
        .flatMap(report)
        .map(Result::ok)
        .orElseGet(
            () ->
                Result.failed(Errno.EAGAIN, "replica set " + set + " is still scanning its index"));
  }

  /**
   * Sends the reader to the OSD that has the blocks, even if that is this one: no thread then waits
   * for the read.
   */
  static Optional<ReadRedirect> redirect(
      CodedDisk.ShardRuns found, ObjectIoResult.Read reply, ReadLoadBalancer sharing) {
    if (!sharing.allowsRedirectTo(found.osd(), System.nanoTime())) {
      return Optional.empty();
    }
    return Optional.of(
        new ReadRedirect(
            found.osd(),
            ReadLoadBalancer.UNLIMITED_LOAD,
            reply,
            found.runs().stream()
                .map(
                    run ->
                        new ReadRedirect.BlockRun(
                            ReplicaSetSegmentId.ofShard(run.segment()),
                            run.firstBlock(),
                            run.checksums()))
                .toList()));
  }
}

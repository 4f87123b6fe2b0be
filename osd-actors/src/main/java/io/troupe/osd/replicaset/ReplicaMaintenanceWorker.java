package io.troupe.osd.replicaset;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that heals this node's copy of a set, frees its space, and verifies its index. */
final class ReplicaMaintenanceWorker {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMaintenanceWorker.class);
  private static final Duration IDLE = Duration.ofMillis(250);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(2);
  private static final long WARN_NANOS = Duration.ofMinutes(10).toNanos();

  private interface Step {
    /** Returns the pause before the next step. */
    Duration run() throws IOException;
  }

  /** Tasks pause and fail independently: a full disk fails healing until reclaiming has run. */
  private final class Task {
    private final String failureEvent;
    private final Step step;
    private long dueAt = System.nanoTime();
    private long warnedAt = dueAt - WARN_NANOS;

    Task(String failureEvent, Step step) {
      this.failureEvent = failureEvent;
      this.step = step;
    }

    void run() {
      Duration pause = AFTER_FAILURE;
      try {
        pause = step.run();
      } catch (IOException | RuntimeException | OutOfMemoryError e) { // the thread must survive
        if (e instanceof StoreException s && s.kind() == StoreException.Kind.OVERLOADED) {
          pause = IDLE;
        } else if (stopping.getCount() > 0 && System.nanoTime() - warnedAt >= WARN_NANOS) {
          warnedAt = System.nanoTime();
          LOG.warn("set={} event={} cause=\"{}\"", set, failureEvent, e.toString());
        }
      }
      dueAt = System.nanoTime() + pause.toNanos();
    }
  }

  /** Opens the member, which can fail as long as its disk does. */
  interface MemberSupplier {
    LocalReplicaMaintainer member() throws IOException;
  }

  private final int set;
  private final ReplicationGroupHandle group;
  private final MemberSupplier memberSupplier;
  private final BooleanSupplier storesBlocks;
  private final ObjectIndexSstableScrubber tables;
  private final BackgroundDataScrubber scrubber;
  private final CountDownLatch stopping = new CountDownLatch(1);
  private @Nullable LocalReplicaMaintainer member;

  ReplicaMaintenanceWorker(
      int set,
      ReplicationGroupHandle group,
      MemberSupplier memberSupplier,
      BooleanSupplier storesBlocks,
      ObjectIndexSstableScrubber tables,
      BackgroundDataScrubber scrubber) {
    this.set = set;
    this.group = group;
    this.memberSupplier = memberSupplier;
    this.storesBlocks = storesBlocks;
    this.tables = tables;
    this.scrubber = scrubber;
  }

  void start() {
    Thread.ofPlatform().name("osd-heal-" + set).daemon().start(this::work);
  }

  /** Does not wait for the current step. */
  void stop() {
    stopping.countDown();
  }

  private LocalReplicaMaintainer member() throws IOException {
    if (member == null) {
      LocalReplicaMaintainer opened = memberSupplier.member();
      group.observe(opened::applying);
      scrubber.add(opened.stored());
      member = opened;
    }
    return member;
  }

  private void work() {
    List<Task> tasks =
        List.of(
            new Task("not-healed", this::heal),
            new Task("not-reclaimed", this::reclaim),
            new Task("not-checked", this::verifyTable));
    try {
      while (true) {
        long now = System.nanoTime();
        Task next = Collections.min(tasks, Comparator.comparingLong(task -> task.dueAt - now));
        if (stopping.await(next.dueAt - now, TimeUnit.NANOSECONDS)) {
          return;
        }
        next.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      if (member != null) {
        scrubber.remove(member.stored());
      }
    }
  }

  private Duration heal() throws IOException {
    return storesBlocks.getAsBoolean() ? member().heal().orElse(IDLE) : IDLE;
  }

  /** Leaves half of the time to clients. */
  private Duration reclaim() throws IOException {
    long startNanos = System.nanoTime();
    return storesBlocks.getAsBoolean() && member().reclaim()
        ? Duration.ofNanos(System.nanoTime() - startNanos)
        : Duration.ofSeconds(1);
  }

  private Duration verifyTable() throws IOException {
    try {
      tables.step(System.nanoTime());
    } catch (CorruptionException e) {
      memberSupplier.member().indexDamaged(e);
    }
    return Duration.ofSeconds(1);
  }
}

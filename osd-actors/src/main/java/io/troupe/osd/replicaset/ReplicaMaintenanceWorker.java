package io.troupe.osd.replicaset;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Heals this node's copy of a set, frees its space, and verifies its index. */
final class ReplicaMaintenanceWorker {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMaintenanceWorker.class);
  private static final Duration IDLE = Duration.ofMillis(250);

  /** The pause of healing while the set's log applies nothing. */
  private static final Duration QUIET = Duration.ofSeconds(1);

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
      } catch (IOException | RuntimeException | OutOfMemoryError e) { // the other tasks must run
        if (e instanceof StoreException s && s.kind() == StoreException.Kind.OVERLOADED) {
          pause = IDLE;
        } else if (!loop.isStopped() && System.nanoTime() - warnedAt >= WARN_NANOS) {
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
  private final WorkSlots slots;
  private final MaintenanceScheduler.Loop loop;
  private final Runnable slotOwner;
  private final Task healing = new Task("not-healed", this::heal);
  private final List<Task> tasks =
      List.of(
          healing,
          new Task("not-reclaimed", this::reclaim),
          new Task("not-checked", this::verifyTable));

  /** Whether the log has applied a batch since healing last found nothing to do. */
  private final AtomicBoolean hasChanged = new AtomicBoolean(true);

  /** Whether healing waits for a change or a slot. Nothing may shorten the throttle's pauses. */
  private volatile boolean isWaiting;

  private @Nullable LocalReplicaMaintainer member;

  ReplicaMaintenanceWorker(
      int set,
      ReplicationGroupHandle group,
      MemberSupplier memberSupplier,
      BooleanSupplier storesBlocks,
      ObjectIndexSstableScrubber tables,
      BackgroundDataScrubber scrubber,
      SharedSetResources shared) {
    this.set = set;
    this.group = group;
    this.memberSupplier = memberSupplier;
    this.storesBlocks = storesBlocks;
    this.tables = tables;
    this.scrubber = scrubber;
    this.slots = shared.healing;
    this.loop = shared.scheduler.loop(this::step, this::onEnd);
    this.slotOwner = loop::wake;
  }

  void start() {
    loop.wake();
  }

  /** Does not wait for the current step. */
  void stop() {
    loop.stop();
  }

  private LocalReplicaMaintainer member() throws IOException {
    if (member == null) {
      LocalReplicaMaintainer opened = memberSupplier.member();
      group.observe(
          batch -> {
            opened.applying(batch);
            if (!hasChanged.getAndSet(true) && isWaiting) {
              loop.wake();
            }
          });
      scrubber.add(opened.stored());
      member = opened;
    }
    return member;
  }

  private Duration step() {
    for (Task task : tasks) {
      boolean isDue = System.nanoTime() - task.dueAt >= 0 || (isWaiting && task.equals(healing));
      if (isDue && !loop.isStopped()) {
        task.run();
      }
    }
    long now = System.nanoTime();
    return Duration.ofNanos(tasks.stream().mapToLong(task -> task.dueAt - now).min().orElseThrow());
  }

  private void onEnd() {
    slots.release(slotOwner, System.nanoTime());
    if (member != null) {
      scrubber.remove(member.stored());
    }
  }

  private Duration heal() throws IOException {
    isWaiting = false;
    if (!storesBlocks.getAsBoolean()) {
      return IDLE;
    }
    if (member().hasBacklog() && !slots.tryAcquire(slotOwner, System.nanoTime())) {
      isWaiting = true;
      return WorkSlots.RETRY;
    }
    try {
      return member().heal().orElseGet(this::idlePause);
    } finally {
      slots.release(slotOwner, System.nanoTime());
    }
  }

  private Duration idlePause() {
    isWaiting = !hasChanged.getAndSet(false);
    return isWaiting ? QUIET : IDLE;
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

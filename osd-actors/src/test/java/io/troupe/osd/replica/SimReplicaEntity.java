package io.troupe.osd.replica;

import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.transport.ObjectResponder;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** One run of a file's real {@link PerFileRequestScheduler}, in place of {@link ReplicaEntity}. */
final class SimReplicaEntity implements PerFileRequestScheduler.ReplicaEffects {
  /** Schedules the entity's events, and observes it. */
  interface Host {
    void soon(Runnable event);

    /** Replaces the entity's timer. */
    void setTimer(Duration delay, Runnable event);

    /** Runs a disk read later, and then reports its end to the core. */
    void read(Runnable read, Runnable done);

    default void commitStarted() {}

    /** The disk has failed, and the entity is about to stop. */
    default void failed() {}

    default void unsyncedDataDropped() {}
  }

  final PerFileRequestScheduler core;
  private final Host host;
  private boolean isStopping;

  SimReplicaEntity(
      FileDataHandle objects,
      int maxWaiting,
      Host host,
      Set<WriteSequenceTracker.ReplaySafetyRule> rules) {
    this.host = host;
    this.core =
        new PerFileRequestScheduler(
            objects,
            settings(maxWaiting),
            this,
            rules,
            MigrationTransport.NONE,
            MigrationSafetyRules.ALL);
  }

  SimReplicaEntity(
      FileDataHandle objects, Host host, MigrationTransport transport, MigrationSafetyRules rules) {
    this.host = host;
    this.core =
        new PerFileRequestScheduler(
            objects,
            settings(50),
            this,
            EnumSet.allOf(WriteSequenceTracker.ReplaySafetyRule.class),
            transport,
            rules);
  }

  private static OsdSettings settings(int maxWaiting) {
    return new OsdSettings(
        1 << 20,
        0,
        1 << 20,
        Duration.ofSeconds(5),
        4,
        maxWaiting,
        10,
        Duration.ofSeconds(3),
        Duration.ZERO,
        true,
        Long.MAX_VALUE,
        100,
        Duration.ZERO,
        0);
  }

  void stop() {
    isStopping = true;
    core.stop();
  }

  /** Whether the core was told to stop and has finished its work. */
  boolean hasStopped() {
    return isStopping && core.isIdle();
  }

  @Override
  public void read(ObjectReadPlan range, ObjectResponder answer) {
    host.read(() -> readNow(range, answer), core::readDone);
  }

  private static void readNow(ObjectReadPlan range, ObjectResponder answer) {
    try {
      if (answer.begin()) {
        MemorySegment scratch = MemorySegment.ofArray(new byte[range.scratchBytes()]);
        answer.ok(range.read(scratch), range.replyMetadata());
      }
    } catch (ObjectStoreException e) {
      answer.failed(e.errno(), e.detail());
    }
  }

  @Override
  public void watchCommit(CompletionStage<Void> commit) {
    host.commitStarted();
    var unused =
        commit.whenComplete((nothing, failure) -> host.soon(() -> core.commitDone(failure)));
  }

  @Override
  public void wakeAfter(Duration delay) {
    host.setTimer(delay, core::onTimer);
  }

  @Override
  public void scheduleResume() {
    host.soon(core::resume);
  }

  @Override
  public void failed(Throwable why) {
    host.failed();
    host.soon(this::stop);
  }

  @Override
  public void unsyncedDataDropped(int lost) {
    host.unsyncedDataDropped();
  }

  @Override
  public String toString() {
    return (isStopping ? "stopping " : "") + core;
  }
}

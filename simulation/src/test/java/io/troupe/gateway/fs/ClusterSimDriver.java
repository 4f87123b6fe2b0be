package io.troupe.gateway.fs;

import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimEventLoop;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Runs a workload with its own faults and checker on a {@link ClusterSim} of Java clients, and lets
 * it inspect one file on the servers. The network starts without faults.
 */
final class ClusterSimDriver {
  private static final int MAX_STEPS = 1_000_000;

  final ClusterSim cluster;
  final SimEventLoop events;

  /** A file that is striped over all OSDs. */
  final long inode;

  /** The workload's calls and steps that have not finished. */
  private int pending;

  private long progressNanos;

  ClusterSimDriver(
      long seed,
      ClusterSimSafetyRules rules,
      ClusterSimSettings settings,
      ClusterSimScenario scenario)
      throws IOException {
    cluster = new ClusterSim(seed, rules, settings, _ -> scenario);
    events = cluster.events;
    inode = cluster.sharedFiles.getFirst();
    cluster.setNetwork(SimNetworkLink.Profile.RELIABLE);
    cluster.mrc.start();
  }

  static ClusterSimScenario javaClients(
      int clients, MetadataDurability durability, int sets, long unsyncedMemoryBytes) {
    List<SimMount.Kind> kinds = Collections.nCopies(clients, SimMount.Kind.CLOSE_TO_OPEN);
    return ClusterSimScenario.quiet(
        durability, ClusterSimScenario.OSDS, sets, unsyncedMemoryBytes, kinds, false);
  }

  VolumeFileSystem client(int number) {
    return cluster.mounts.get(number).fs();
  }

  // ---- the workload

  /** Continues at the instant at which a call returns. An exception fails the run. */
  <T> void then(CompletionStage<T> call, Consumer<T> next) {
    pending++;
    var unused =
        call.thenAccept(next)
            .whenComplete(
                (done, failure) -> {
                  pending--;
                  if (failure != null) {
                    within(
                        1,
                        () -> {
                          throw new AssertionError(failure);
                        });
                  }
                });
  }

  /** Schedules a step that {@link #settle} waits for. */
  void within(int millis, Runnable step) {
    pending++;
    events.within(
        millis,
        () -> {
          pending--;
          step.run();
        });
  }

  /** Schedules the next step of a background loop, which slows down while the writers wait. */
  void repeat(int millis, Runnable step) {
    within(millis + (int) ((events.nanos() - progressNanos) / 1_000_000), step);
  }

  /** A writer has begun its next change. */
  void madeProgress() {
    progressNanos = events.nanos();
  }

  /** Runs until all calls have returned and all steps have run. */
  void settle() {
    for (int steps = 0; pending > 0; steps++) {
      if (steps == MAX_STEPS) {
        throw new AssertionError(pending + " calls or steps never finish");
      }
      events.runNext();
    }
  }

  /** Returns the result of a call, after {@link #settle}. */
  <T> T await(CompletionStage<T> call) {
    then(call, _ -> {});
    settle();
    return call.toCompletableFuture().join();
  }

  long open(VolumeFileSystem fs) {
    return await(fs.open(inode, false)).orThrow().handle();
  }

  /** Runs until a closed client has nothing left to send. */
  void awaitDone(VolumeFileSystem fs) {
    events.runUntil(fs::isDone, Duration.ofSeconds(10).plusNanos(events.nanos()));
  }

  // ---- the servers

  void restartMrc(boolean losesPower) {
    if (losesPower) {
      cluster.mrc.losePower();
    } else {
      cluster.mrc.kill();
    }
    cluster.mrc.start();
  }

  /** Ends the faults of the network and of the OSDs' disks. */
  void stopFaults() {
    cluster.repairNetwork();
    cluster.busyPercent = 0;
    cluster.errorPercent = 0;
    cluster.clusterFaultInjector.stop();
  }

  private SimOsd osdOf(long object) {
    return cluster.osds.get(Math.floorMod(inode + object, ClusterSimScenario.OSDS));
  }

  private FileId file() {
    return new FileId(SimMrc.PARTITION.volume(), inode);
  }

  /** Returns an object's data at its OSD, durable or not; empty if it cannot be read. */
  Optional<byte[]> content(long object) {
    return osdOf(object).content(file(), object, ClusterSim.OBJECT_BYTES);
  }

  /** Returns the file's first bytes as the worst power loss of all OSDs would leave them. */
  byte[] durableContent(int length) {
    int size = ClusterSim.OBJECT_BYTES;
    ByteBuffer all = ByteBuffer.allocate(length);
    for (SimOsd osd : cluster.osds) {
      List<Long> objects =
          LongStream.range(0, length / size).filter(o -> osdOf(o).equals(osd)).boxed().toList();
      osd.durableContent(file(), objects, size, cluster.mrc.describeDurable(inode).pendingCut())
          .forEach((o, bytes) -> all.put(o.intValue() * size, bytes));
    }
    return all.array();
  }
}

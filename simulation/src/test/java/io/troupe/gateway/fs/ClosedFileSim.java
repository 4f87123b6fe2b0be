package io.troupe.gateway.fs;

import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.CUT_OFF_MOUNT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.DISK_FAULT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.MRC_LOSES_POWER;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.OSD_LOSES_POWER;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.PAUSE_MOUNT;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.fs.ClosedFileHistory.Found;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Runs a {@link ClosedFileWorkload} on a {@link ClusterSim} with long outages. Once the faults have
 * ended and the clients have had time to resend their changes, a new client reads the whole volume,
 * and the {@link ClosedFileHistory} checks what it finds.
 */
final class ClosedFileSim {
  private static final Duration LIMIT = Duration.ofHours(2);

  /** The default of {@code troupe.mrc}. Most runs keep the shorter timeout of the simulated MRC. */
  private static final Duration REAL_CLAIM_TIMEOUT = Duration.ofSeconds(30);

  /** Enough for a client to notice that the servers are back, and to send all that it has kept. */
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(15);

  /** A sync may first report the errors of earlier calls. */
  private static final int MAX_SYNC_ATTEMPTS = 4;

  /** Every run has one of these faults, and perhaps any others. */
  private static final List<ClusterFaultInjector.Kind> MAIN_FAULTS =
      List.of(PAUSE_MOUNT, CUT_OFF_MOUNT, OSD_LOSES_POWER, DISK_FAULT, MRC_LOSES_POWER);

  /**
   * The statistics of a run.
   *
   * @param keptWrites the writes that had to be in the volume at the end
   * @param setAside the files in {@code lost+found}
   */
  record Counts(int keptWrites, int setAside, long moments) {}

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final ClosedFileHistory history;
  private final ClosedFileWorkload workload;

  /** The busy mount goes silent with buffered changes, and the others write to the same names. */
  private final boolean seeksConflicts;

  ClosedFileSim(long seed, ClusterSimSafetyRules rules) throws IOException {
    cluster = new ClusterSim(seed, rules, ClosedFileSim::draw);
    events = cluster.events;
    history =
        new ClosedFileHistory(events::moment, cluster.scenario.faults().contains(MRC_LOSES_POWER));
    seeksConflicts = events.oneIn(3);
    workload = new ClosedFileWorkload(cluster, history, seeksConflicts);
    cluster.clusterFaultInjector.setWorkload(workload);
    cluster.clusterFaultInjector.preferLongOutages();
    if (events.oneIn(5)) {
      cluster.mrc.setClaimTimeout(REAL_CLAIM_TIMEOUT);
    }
  }

  private static ClusterSimScenario draw(SimEventLoop events) {
    List<SimMount.Kind> kinds = List.of(SimMount.Kind.values());
    List<SimMount.Kind> mounts = new ArrayList<>();
    mounts.add(events.oneIn(4) ? events.oneOf(kinds) : SimMount.Kind.DEFERRING);
    for (int others = events.random.nextInt(1, 3); others > 0; others--) {
      mounts.add(events.oneOf(kinds));
    }
    List<ClusterFaultInjector.Kind> faults = new ArrayList<>(List.of(events.oneOf(MAIN_FAULTS)));
    Arrays.stream(ClusterFaultInjector.Kind.values())
        .filter(kind -> events.chance(15))
        .forEach(faults::add);
    return new ClusterSimScenario(
        events.oneIn(8) ? MetadataDurability.ALWAYS : MetadataDurability.INTERVAL,
        Set.of(),
        events.random.nextInt(1, ClusterSimScenario.OSDS + 1),
        events.oneIn(4) ? events.random.nextInt(1, ClusterSimScenario.OSDS + 1) : 0,
        events.oneIn(8) ? 32 << 10 : 1 << 20,
        mounts,
        !events.oneIn(3),
        false,
        !events.oneIn(3),
        events.oneIn(8),
        true,
        List.of(),
        faults,
        events.oneIn(2) ? 30 : 80);
  }

  Counts run() {
    cluster.startServers();
    cluster.mounts.forEach(workload::start);
    if (seeksConflicts) {
      events.within(1_500, this::silenceWithBacklog);
    }
    events.runUntil(workload::isDone, LIMIT);
    events.runFor(Duration.ofMillis(300)); // the faults that follow the last calls
    cluster.clusterFaultInjector.stop();
    cluster.repairNetwork();
    events.runUntil(() -> workload.isDone() && cluster.isEverythingUp(), LIMIT);
    if (events.oneIn(2)) {
      events.runFor(RECOVERY_TIME);
    } else {
      cluster.mounts.forEach(this::sync);
      cluster.clusterFaultInjector.blackout();
      events.runUntil(() -> workload.isDone() && cluster.isEverythingUp(), LIMIT);
    }
    events.trace("a new client reads the volume");
    SimMount auditor = new SimMount(cluster.mounts.size(), SimMount.Kind.CLOSE_TO_OPEN, cluster);
    auditor.link.makeReliable();
    List<Found> files = new ArrayList<>();
    readTree(auditor, "", FileId.ROOT_INODE, files);
    int setAside = (int) files.stream().filter(f -> f.path().contains("lost+found")).count();
    return new Counts(history.checkEnd(files), setAside, events.moment());
  }

  /** Random faults rarely meet buffered changes, which exist for a fraction of a second. */
  private void silenceWithBacklog() {
    SimMount busy = cluster.mounts.getFirst();
    if (busy.hasBacklog()) {
      events.within(50, () -> cluster.clusterFaultInjector.silence(busy));
    } else if (!workload.isDone()) {
      events.after(Duration.ofMillis(100), this::silenceWithBacklog);
    }
  }

  private <T> Result<T> call(
      SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    CompletableFuture<Result<T>> reply = new CompletableFuture<>();
    mount.call(call, reply::complete);
    events.runUntil(reply::isDone, LIMIT);
    return reply.join();
  }

  private void sync(SimMount mount) {
    for (int attempt = 1; ; attempt++) {
      long began = events.moment();
      Result<Done> result = call(mount, VolumeFileSystem::sync);
      events.trace(mount, "last sync ->", result);
      if (result instanceof Result.Ok<Done>) {
        history.synced(mount.number, began);
        return;
      }
      if (attempt == MAX_SYNC_ATTEMPTS) {
        throw new AssertionError(mount + " cannot sync on a healthy cluster: " + result);
      }
      events.runFor(Duration.ofSeconds(2));
    }
  }

  private void readTree(SimMount auditor, String path, long directory, List<Found> files) {
    DirectoryPage page = new DirectoryPage(List.of(), 0, false);
    while (!page.last()) {
      long cookie = page.next();
      page = call(auditor, fs -> fs.readDirectory(directory, cookie, 100)).orThrow();
      for (DirectoryEntry entry : page.entries()) {
        String child = path + "/" + entry.name();
        long inode = entry.attributes().inode();
        events.trace(child, entry.attributes());
        if (entry.attributes().isDirectory()) {
          readTree(auditor, child, inode, files);
        } else {
          files.add(new Found(child, inode, readFile(auditor, inode)));
        }
      }
    }
  }

  private byte[] readFile(SimMount auditor, long inode) {
    OpenedFile file = call(auditor, fs -> fs.open(inode, false)).orThrow();
    byte[] content = new byte[(int) file.attributes().sizeBytes()];
    if (!read(auditor, file, content, 0, content.length)) {
      // Some writes may have been lost with their machine, so each has to be read on its own.
      int[] bounds =
          IntStream.concat(history.writeBounds(inode), IntStream.of(0, content.length))
              .filter(offset -> offset <= content.length)
              .distinct()
              .sorted()
              .toArray();
      for (int i = 1; i < bounds.length; i++) {
        if (!read(auditor, file, content, bounds[i - 1], bounds[i])) {
          Arrays.fill(content, bounds[i - 1], bounds[i], ClosedFileHistory.UNREADABLE);
        }
      }
    }
    call(auditor, fs -> fs.release(file.handle())).orThrow();
    return content;
  }

  private boolean read(SimMount auditor, OpenedFile file, byte[] content, int from, int to) {
    MemorySegment range = MemorySegment.ofArray(content).asSlice(from, to - from);
    return call(auditor, fs -> fs.read(file.handle(), from, range)).equals(Result.ok(to - from));
  }
}

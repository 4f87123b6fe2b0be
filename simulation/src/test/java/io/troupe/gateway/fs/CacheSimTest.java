package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.gateway.cache.ReplicaCompleteness;
import io.troupe.osd.cache.CacheCounters;
import io.troupe.osd.cache.SimCaches;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the workloads of {@link ClusterSim} and {@link SnapshotSim} through caches that crash,
 * shrink, are damaged and are cut off with their site.
 */
final class CacheSimTest {
  @Test
  void readsThroughCachesReturnWhatTheMasterHas() {
    AtomicLong served = new AtomicLong();
    SeededSimulationRunner.each(
        2_000, seed -> served.addAndGet(run(seed, ClusterSimSafetyRules.ALL).servedBytes()));

    assertThat(served).hasPositiveValue();
  }

  @Test
  void snapshotsAndMigratedFilesReadTheSameThroughCaches() {
    AtomicLong served = new AtomicLong();
    SeededSimulationRunner.each(
        400,
        seed -> {
          List<SimCaches> caches = new ArrayList<>();
          new SnapshotSim(
                  seed,
                  ClusterSimSafetyRules.ALL,
                  SnapshotSimFocus.of(seed),
                  ClusterSimSettings.DEFAULT,
                  cluster -> caches.add(addFaultyCaches(cluster)))
              .run();
          served.addAndGet(caches.getFirst().counters.servedBytes());
        });

    assertThat(served).hasPositiveValue();
  }

  /** {@link CacheScenarioSimTest} detects the other rules. */
  @ParameterizedTest
  @CsvSource({
    "SERVE_NAMED_VERSION, 1",
    "FETCH_NAMED_VERSION, 1",
    "VERIFY_CACHED_BLOCKS, 1",
    "RELIST_AFTER_RECALL, 235",
    "READ_OWN_WRITES_FROM_MASTER, 1799"
  })
  void detectsADisabledRule(CacheSafetyRule rule, int firstSeed) throws IOException {
    ClusterSimSafetyRules.assertDetected(rule.name(), firstSeed, CacheSimTest::run);
  }

  /** In this seed, an fsync reports the loss of a write that still waits for its size report. */
  @Test
  void aWriteThatIsLostBeforeItReturnsFails() {
    assertThatCode(() -> run(1789, ClusterSimSafetyRules.ALL)).doesNotThrowAnyException();
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    for (long seed = 1; seed <= 4; seed++) {
      assertThat(run(seed, ClusterSimSafetyRules.ALL).servedBytes())
          .isEqualTo(run(seed, ClusterSimSafetyRules.ALL).servedBytes());
    }
  }

  @Test
  void cachesServeThePartsOfGrownFiles() {
    ClusterSimSettings settings = ClusterSimSettings.DEFAULT.withShortSpans();
    SeededSimulationRunner.each(
        40,
        seed ->
            run(
                seed,
                new ClusterSim(seed, ClusterSimSafetyRules.ALL, settings, CacheSimTest::draw)));
  }

  private static SimCaches addFaultyCaches(ClusterSim cluster) {
    SimCaches caches =
        cluster.addCaches(cluster.events.random.nextInt(1, 4), cluster.events.random.nextInt(1, 3));
    caches.injectFaults();
    return caches;
  }

  private static CacheCounters run(long seed, ClusterSimSafetyRules rules) throws IOException {
    return run(seed, new ClusterSim(seed, rules, CacheSimTest::draw));
  }

  private static CacheCounters run(long seed, ClusterSim cluster) {
    SimCaches caches = addFaultyCaches(cluster);
    fillNowAndThen(cluster, caches);
    if (seed % 4 == 0) {
      cluster.sites.spread(Duration.ofMillis(50));
      SiteSimTest.cutOffSitesInTurn(cluster, 2);
    }
    cluster.run();
    return caches.counters;
  }

  /** Most runs use only the shared files, in which one mount's writes meet the others' reads. */
  private static ClusterSimScenario draw(SimEventLoop events) {
    ClusterSimScenario any = ClusterSimScenario.draw(events);
    return events.oneIn(4)
        ? any
        : any.focusedOn(
            ClusterSimWorkload.Task.SHARED_FILE,
            events.oneIn(2) ? List.of() : any.faults(),
            events.oneIn(5));
  }

  /** A fill may fail, since the files keep changing. */
  private static void fillNowAndThen(ClusterSim cluster, SimCaches caches) {
    SimEventLoop events = cluster.events;
    events.within(
        6_000,
        () -> {
          long inode = events.oneOf(cluster.sharedFiles);
          String site = caches.siteName(events.random.nextInt(3));
          events
              .oneOf(cluster.mounts)
              .<ReplicaCompleteness>call(
                  fs ->
                      fs.readOnlyReplicas()
                          .fill(inode, site, events.instant().plusSeconds(5), bytes -> {}),
                  result -> {});
          fillNowAndThen(cluster, caches);
        });
  }
}

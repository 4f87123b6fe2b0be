package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.MetadataDurability;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A mount falls silent with buffered changes, on the parts of a {@link ClusterSim}. */
final class SilentMountSimTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name LOCK = Name.of("lock");
  private static final Name OTHER = Name.of("other");
  private static final Duration LIMIT = Duration.ofHours(1);

  private final ClusterSim cluster;
  private final SimMount silent;
  private final SimMount active;
  private final long directory;
  private final OpenedFile unrelated;
  private final OpenedFile lock;

  /** The first mount has buffered the creation of two files. */
  SilentMountSimTest() throws IOException {
    List<SimMount.Kind> mounts = List.of(SimMount.Kind.DEFERRING, SimMount.Kind.STRICT);
    ClusterSimScenario quiet =
        ClusterSimScenario.quiet(MetadataDurability.INTERVAL, 1, 0, 1 << 20, mounts, true);
    cluster = new ClusterSim(1, ClusterSimSafetyRules.ALL, events -> quiet);
    cluster.mrc.setClaimTimeout(Duration.ofSeconds(30));
    cluster.mrc.setTickDelay(Duration.ofMillis(500)); // as with Pekko's scheduler
    cluster.startServers();
    silent = cluster.mounts.getFirst();
    active = cluster.mounts.getLast();
    directory = cluster.directory;
    unrelated = call(silent, fs -> fs.open(cluster.sharedFiles.getFirst(), false)).orThrow();
    silent.opened(unrelated.handle(), unrelated.attributes().inode());
    pass(1);
    call(silent, fs -> fs.readDirectory(directory, 0, 10)).orThrow();
    create(silent, OTHER).orThrow();
    lock = create(silent, LOCK).orThrow();
    silent.opened(lock.handle(), lock.attributes().inode());
    assertThat(cluster.mrc.exists(lock.attributes().inode())).isFalse();
  }

  private <T> Result<T> call(
      SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    CompletableFuture<Result<T>> reply = new CompletableFuture<>();
    mount.call(call, reply::complete);
    cluster.events.runUntil(reply::isDone, LIMIT);
    return reply.join();
  }

  private Result<OpenedFile> create(SimMount mount, Name name) {
    return call(mount, fs -> fs.create(directory, name, 0644, Caller.ROOT, true, false));
  }

  private long in(int seconds) {
    return cluster.events.nanos() + Duration.ofSeconds(seconds).toNanos();
  }

  private void pass(int seconds) {
    long end = in(seconds);
    cluster.events.after(Duration.ofSeconds(seconds), () -> {});
    cluster.events.runUntil(() -> cluster.events.nanos() >= end, LIMIT);
  }

  private long simulatedSeconds(Runnable action) {
    long began = cluster.events.nanos();
    action.run();
    return Duration.ofNanos(cluster.events.nanos() - began).toSeconds();
  }

  private void restartMrcIf(boolean restarts) {
    if (restarts) {
      pass(1);
      cluster.mrc.kill();
      cluster.mrc.start();
    }
  }

  private List<Name> names() {
    return call(active, fs -> fs.readDirectory(directory, 0, 10)).orThrow().entries().stream()
        .map(DirectoryEntry::name)
        .toList();
  }

  private static void assertFails(Errno errno, Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void othersWaitForItsExclusiveDelegations(boolean restarts) {
    silent.link.cutUntil(in(25));
    restartMrcIf(restarts);

    assertFails(Errno.EEXIST, create(active, LOCK));

    call(silent, fs -> fs.fsync(lock.handle())).orThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itLosesNothingIfOthersNeedOnlyWhatItHasRead(boolean restarts) {
    silent.pauseUntil(in(600));
    restartMrcIf(restarts);
    long read = unrelated.attributes().inode();
    AttributeChange chmod = AttributeChange.NONE.withMode(0600);

    long waited =
        simulatedSeconds(() -> call(active, fs -> fs.setAttributes(read, chmod)).orThrow());
    pass(60);
    restartMrcIf(restarts);

    assertThat(waited).isLessThan(5);
    call(silent, fs -> fs.fsync(lock.handle())).orThrow();
    assertThat(names()).containsExactlyInAnyOrder(LOCK, OTHER);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true"})
  void afterAnEvictionExactlyTheConflictingInodesFail(boolean restarts, boolean dies) {
    silent.link.cutUntil(in(40));

    assertThat(simulatedSeconds(() -> create(active, LOCK).orThrow())).isBetween(28L, 31L);
    restartMrcIf(restarts);
    if (dies) {
      silent.kill(1);
    }
    pass(20);

    assertThat(names()).containsExactlyInAnyOrder(LOCK, OTHER);
    call(silent, fs -> fs.fsync(unrelated.handle())).orThrow();
    call(silent, fs -> fs.fsyncDirectory(ROOT)).orThrow();
    assertFails(Errno.EIO, call(silent, fs -> fs.flush(lock.handle())));
    assertFails(Errno.EIO, call(silent, fs -> fs.fsync(lock.handle())));
    assertFails(Errno.EIO, call(silent, fs -> fs.fsyncDirectory(directory)));
    MemorySegment data = MemorySegment.ofArray(new byte[1]);
    call(silent, fs -> fs.write(lock.handle(), 0, data, false)).orThrow();
    call(silent, fs -> fs.fsync(lock.handle())).orThrow();
    call(silent, fs -> fs.fsyncDirectory(directory)).orThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIdleMountDelaysOthersByOneLease(boolean restarts) {
    pass(4);
    silent.pauseUntil(in(600));
    restartMrcIf(restarts);

    assertThat(simulatedSeconds(() -> assertFails(Errno.EEXIST, create(active, LOCK))))
        .isEqualTo(3);

    call(silent, fs -> fs.fsync(lock.handle())).orThrow();
  }

  @Test
  void changesAfterAnIdlePeriodAreProtectedAgain() {
    Name later = Name.of("later");
    pass(4);
    create(silent, later).orThrow();
    assertThat(silent.hasBacklog()).isTrue();
    silent.link.cutUntil(in(25));

    assertFails(Errno.EEXIST, create(active, later));
  }

  @Test
  void aPauseOfTheMrcsTimerEvictsNobody() {
    silent.link.cutUntil(in(45));
    pass(12);
    cluster.mrc.setTickDelay(Duration.ofSeconds(25));

    assertFails(Errno.EEXIST, create(active, LOCK));
  }

  @Test
  void aRefusalIsReportedAfterARemount() {
    silent.link.cutUntil(in(40));
    create(active, LOCK).orThrow();
    pass(20);

    call(silent, fs -> fs.succession().orElseThrow().flushBuffers()).orThrow();
    silent.kill(1);

    assertFails(Errno.EIO, call(silent, fs -> fs.fsyncDirectory(directory)));
    call(silent, fs -> fs.fsyncDirectory(directory)).orThrow();
  }

  @Test
  void theLoserDoesNotRemoveTheWinnersLockFile() {
    silent.link.cutUntil(in(40));
    create(active, LOCK).orThrow();

    assertFails(Errno.EIO, call(silent, fs -> fs.unlink(directory, LOCK)));

    assertThat(names()).containsExactlyInAnyOrder(LOCK, OTHER);
  }

  @Test
  void anEvictedMountBuffersChangesAgain() {
    silent.link.cutUntil(in(40));
    create(active, LOCK).orThrow();
    pass(20);
    long own =
        call(silent, fs -> fs.makeDirectory(ROOT, OTHER, 0755, Caller.ROOT)).orThrow().inode();

    call(silent, fs -> fs.makeDirectory(own, OTHER, 0755, Caller.ROOT)).orThrow();

    assertThat(silent.hasBacklog()).isTrue();
    call(silent, fs -> fs.fsyncDirectory(own)).orThrow();
  }

  @Test
  void aMountThatIsLongGoneCostsNoFullTimeoutAfterARestart() {
    silent.losePower(1, () -> {});
    pass(60);
    restartMrcIf(true);

    assertThat(simulatedSeconds(() -> create(active, LOCK).orThrow())).isLessThan(5);
  }

  @Test
  void aSuccessorReleasesTheClaims() {
    silent.kill(2_000);

    assertThat(simulatedSeconds(() -> assertFails(Errno.EEXIST, create(active, LOCK))))
        .isLessThan(5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextMountReleasesTheClaimsAfterEverythingRestarted(boolean isFlushed) {
    if (isFlushed) {
      pass(1);
    }
    silent.link.cutUntil(in(1));
    restartMrcIf(true);

    silent.mountAgain();

    assertThat(simulatedSeconds(() -> assertFails(Errno.EEXIST, create(active, LOCK))))
        .isLessThan(5);
  }
}

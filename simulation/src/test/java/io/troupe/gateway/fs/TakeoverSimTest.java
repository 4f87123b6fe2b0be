package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.VolumeCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a takeover delays other mounts, in simulated time. */
final class TakeoverSimTest {
  @ParameterizedTest
  @ValueSource(longs = {0, 500, 1000})
  void aChangeWaitsUntilTheKernelCacheOfAKilledMountExpires(long cacheMillis) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    Name name = Name.of("shared-0");
    run.call(run.first, fs -> fs.getAttributes(FileId.ROOT_INODE)).orThrow();
    run.pass(1);
    run.call(run.first, fs -> fs.lookup(FileId.ROOT_INODE, name)).orThrow();
    run.first.cachesExpireIn = Duration.ofMillis(cacheMillis);
    long killedNanos = run.in(0);

    run.first.killFor(Duration.ZERO);
    run.call(run.second, fs -> fs.unlink(FileId.ROOT_INODE, name)).orThrow();

    assertThat(Duration.ofNanos(run.in(0) - killedNanos).toMillis())
        .isBetween(cacheMillis, cacheMillis + 400);
  }

  @Test
  void aTakeoverThatOutlastsTheLeaseSendsTheBufferedWritesWithoutAnFsync() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    run.pass(120); // during the MRC's grace period, a mount buffers no writes
    ScriptedClusterSim.File file = run.open(run.second);
    run.pass(1); // the mount gets its lease
    file.store(1);
    run.pass(1);
    file.store(1); // the mount learns that no other client has the file open
    run.await(file.write(2)).orThrow();

    run.second.killFor(Duration.ofSeconds(10));
    ScriptedClusterSim.File reader = run.open(run.first);
    assertThat(run.await(reader.read()).orThrow()).isEqualTo(1);
    run.await(reader.close()).orThrow();
    run.pass(20);

    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  /**
   * The first takeover gets a new lease, and dies at some point. The restarted MRC continues that
   * lease, which the next takeover must not mistake for the expired lease of the buffered write.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 5, 34})
  void aSecondTakeoverKeepsAWriteThatWasSyncedAfterTheLeaseExpired(long millis) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    run.pass(120);
    ScriptedClusterSim.File file = run.open(run.second);
    run.pass(1); // the mount gets its lease
    file.store(1);
    run.pass(1);
    file.store(1);
    run.await(file.write(2)).orThrow();
    long takeoverNanos = run.in(10);
    run.second.killFor(Duration.ofSeconds(10));
    ScriptedClusterSim.File other = run.open(run.first);
    other.store(3);
    run.await(other.close()).orThrow();

    run.cluster.events.runFor(Duration.ofMillis(millis).plusNanos(takeoverNanos - run.in(0)));
    run.second.killFor(Duration.ofMillis(500));
    run.cluster.events.runFor(Duration.ofMillis(200));
    run.restartMrc();
    run.pass(20);

    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(3);
  }

  /** In some of the seeds the power failure loses the size, which the close has not synced. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void aTakeoverRepeatsTheSizeOfAClosedFileAfterAPowerFailureOfTheMrc(long seed)
      throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(seed, true);
    ScriptedClusterSim.File file = run.open(run.second);
    run.await(file.write(2)).orThrow();
    run.call(run.second, fs -> fs.flush(file.handle)).orThrow();
    run.await(file.close()).orThrow();

    run.second.killFor(Duration.ofMillis(100));
    run.restartMrc();
    run.pass(10);

    assertThat(run.cluster.mrc.describeDurable(run.inode).attributes().sizeBytes()).isOne();
  }

  @Test
  void writesAreRecoveredWhileTheKernelCacheExpires() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File file = run.open(run.first);
    file.store(1);
    run.await(file.write(2)).orThrow();
    run.first.cachesExpireIn = Duration.ofSeconds(2);
    List<VolumeCommand> requests = new ArrayList<>();

    run.first.killFor(Duration.ZERO);
    run.cluster.mrc.rewriteRequests(
        request -> {
          requests.add(request instanceof VolumeCommand.Once once ? once.command() : request);
          return request;
        });
    run.pass(1);

    assertThat(requests)
        .hasAtLeastOneElementOfType(VolumeCommand.ReportSize.class)
        .noneMatch(
            r ->
                r instanceof VolumeCommand.EndTerm end
                    && end.number() != VolumeCommand.EndTerm.CLAIMS_ONLY);
    assertThat(run.await(run.open(run.second).read()).orThrow()).isEqualTo(2);
  }
}

package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.osd.replica.SimOsd;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The OSDs crash after the MRC has committed a truncate, and before they have applied it. */
final class PendingTruncateSimTest {
  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4, 5, 6, 7, 8})
  void anotherClientsWriteAfterTheTruncateSurvives(long outageSeconds) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(outageSeconds, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);

    truncateDuringOutage(run, outageSeconds).orThrow();
    writer.store(2);

    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void ownWriteAfterATruncateThatTimedOutSurvives(long seed) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(seed, true);
    run.open(run.cluster.mounts.getLast());
    ScriptedClusterSim.File file = run.open(run.second);
    file.store(1);

    assertThat(truncateDuringOutage(run, 3_600)).isInstanceOf(Result.Failed.class);
    restartOsdsAfter(run, 0);
    file.store(2);

    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void writeToAFileOpenedDuringATruncateThatTimedOutSurvives(long seed) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(seed, true);
    SimMount client = run.cluster.mounts.getLast();
    restartOsdsAfter(run, 5); // delays the commit
    var truncate = run.start(client, fs -> fs.truncate(run.inode, 0));
    run.pass(1);
    ScriptedClusterSim.File file = run.open(client);

    awaitCommit(run);
    restartOsdsAfter(run, 3_600);
    assertThat(run.await(truncate)).isInstanceOf(Result.Failed.class);
    restartOsdsAfter(run, 0);
    file.store(2);

    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void anotherClientsWriteAfterATruncateThatFailedSurvives(long seed) throws IOException {
    assertThat(writeAfterFailedTruncate(seed, ClusterSimSafetyRules.ALL)).isEqualTo(2);
  }

  @Test
  void detectsAWriterThatDoesNotCheckForTruncates() throws IOException {
    assertThat(writeAfterFailedTruncate(1, new ClusterSimSafetyRules("CHECK_FOR_TRUNCATES")))
        .isZero();
  }

  @Test
  void aWriteWaitsForTheMrcIfRestartedOsdsMayHaveForgottenATruncate() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    assertThat(truncateDuringOutage(run, 3_600)).isInstanceOf(Result.Failed.class);
    run.cluster.mrc.kill();
    restartOsdsAfter(run, 0);

    assertWriteWaitsForTheMrcAndSurvives(run, writer);
  }

  @Test
  void aWriteWaitsForTheMrcIfATruncateWasAnnouncedToTheOsds() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    var truncate = run.start(run.second, fs -> fs.truncate(run.inode, 0));
    awaitCommit(run);
    run.cluster.mrc.kill();
    assertThat(run.await(truncate)).isInstanceOf(Result.Failed.class);

    assertWriteWaitsForTheMrcAndSurvives(run, writer);
  }

  private static void assertWriteWaitsForTheMrcAndSurvives(
      ScriptedClusterSim run, ScriptedClusterSim.File writer) {
    var write = writer.write(2);
    run.pass(5);
    assertThat(write).isNotDone();
    run.cluster.mrc.start();

    run.await(write).orThrow();
    run.await(writer.fsync()).orThrow();
    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  @Test
  void aWriteFailsIfNobodyRulesOutATruncateInTime() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    run.cluster.mrc.kill();
    restartOsdsAfter(run, 0);
    run.pass(10);

    assertThat(run.await(writer.write(2))).isInstanceOf(Result.Failed.class);
  }

  @Test
  void writesContinueWithoutAnMrcAfterACompletedTruncate() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    run.call(run.second, fs -> fs.truncate(run.inode, 0)).orThrow();
    writer.store(2);
    run.cluster.mrc.kill();

    for (int value = 3; value <= 5; value++) {
      run.pass(100);
      run.await(writer.write(value)).orThrow();
    }

    run.cluster.mrc.start();
    run.await(writer.fsync()).orThrow();
    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(5);
  }

  @Test
  void aWriteThatWaitsForTheMrcAfterAnOwnFailedTruncateIsNotReportedLost() throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    run.open(run.second);
    SimMount client = run.cluster.mounts.getLast();
    ScriptedClusterSim.File file = run.open(client);
    file.store(1);
    var truncate = run.start(client, fs -> fs.truncate(run.inode, 0));
    awaitCommit(run);
    restartOsdsAfter(run, 3_600);
    assertThat(run.await(truncate)).isInstanceOf(Result.Failed.class);
    run.cluster.mrc.kill();
    restartOsdsAfter(run, 0);

    var write = file.write(2);
    run.pass(3);
    run.cluster.mrc.start();

    run.await(write).orThrow();
    run.await(file.fsync()).orThrow();
    assertThat(run.await(run.open(run.first).read()).orThrow()).isEqualTo(2);
  }

  private static int writeAfterFailedTruncate(long seed, ClusterSimSafetyRules rules)
      throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(seed, true, rules, ClusterSimSettings.DEFAULT);
    ScriptedClusterSim.File writer = run.open(run.cluster.mounts.getLast());
    writer.store(1);
    assertThat(truncateDuringOutage(run, 3_600)).isInstanceOf(Result.Failed.class);
    restartOsdsAfter(run, 0);

    writer.store(2);

    return run.await(run.open(run.first).read()).orThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theTruncateOfAnUnsharedFileDoesNotWaitForTheOsd(boolean staysOpen) throws IOException {
    ScriptedClusterSim run = new ScriptedClusterSim(1, true);
    ScriptedClusterSim.File file = run.open(run.second);
    file.store(1);
    if (!staysOpen) {
      run.await(file.close()).orThrow();
    }
    run.pass(120); // during the MRC's grace period, every file counts as open

    assertThat(truncateDuringOutage(run, 600).orThrow().sizeBytes()).isZero();

    assertThat(run.cluster.mrc.describe(run.inode).truncatePending()).isTrue();
  }

  private static Result<Attributes> truncateDuringOutage(ScriptedClusterSim run, long seconds) {
    CompletableFuture<Result<Attributes>> truncate =
        run.start(run.second, fs -> fs.truncate(run.inode, 0));
    awaitCommit(run);
    restartOsdsAfter(run, seconds);
    return run.await(truncate);
  }

  private static void awaitCommit(ScriptedClusterSim run) {
    run.cluster.events.runUntil(
        () -> run.cluster.mrc.describe(run.inode).truncatePending(), Duration.ofNanos(run.in(60)));
  }

  /** Kills all OSDs now. */
  private static void restartOsdsAfter(ScriptedClusterSim run, long seconds) {
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      run.cluster.crashOsd(osd, SimOsd::kill, run.in(seconds));
    }
  }
}

package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Durable sessions, with the real client, MRC and OSDs in simulated time. */
final class SessionSimTest {
  private final ScriptedClusterSim run;
  private final ScriptedClusterSim.File mine;

  SessionSimTest() throws IOException {
    run = new ScriptedClusterSim(1, true);
    mine = run.open(run.first);
    mine.store(1);
  }

  /** How the first mount falls silent. */
  enum Absence {
    SLEEP,
    TAKEOVER,
    SLEEP_AND_MRC_RESTART,
    TAKEOVER_AND_MRC_RESTART
  }

  private void leave(Absence how, int seconds) {
    switch (how) {
      case SLEEP, SLEEP_AND_MRC_RESTART -> run.first.pauseUntil(run.in(seconds));
      case TAKEOVER, TAKEOVER_AND_MRC_RESTART -> run.first.killFor(Duration.ofSeconds(seconds));
    }
    run.pass(6);
    if (how == Absence.SLEEP_AND_MRC_RESTART || how == Absence.TAKEOVER_AND_MRC_RESTART) {
      run.call(run.second, fs -> fs.fsyncDirectory(FileId.ROOT_INODE)).orThrow();
      run.restartMrc();
    }
  }

  private void unlink() {
    run.call(run.second, fs -> fs.unlink(FileId.ROOT_INODE, Name.of("shared-0"))).orThrow();
  }

  private static void assertFails(Errno errno, Result<?> result) {
    assertThat(result)
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @ParameterizedTest
  @EnumSource
  void anUnlinkedFileStaysOpen(Absence how) {
    leave(how, 300);
    unlink();
    run.pass(300);

    assertThat(run.await(mine.read())).isEqualTo(Result.ok(1));
    run.await(mine.close());
    run.pass(5);
    assertThat(run.cluster.mrc.exists(run.inode)).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void aWantedLockIsKeptDuringTheGrace(Absence how) {
    mine.tryLock(0).orThrow();
    var waiting = run.open(run.second).lock(0, true);
    run.pass(1);

    leave(how, 45);
    run.pass(100);

    assertThat(waiting).isNotDone();
    mine.store(2);
    run.await(mine.unlock());
    run.await(waiting).orThrow();
  }

  @ParameterizedTest
  @EnumSource
  void anUnwantedLockOutlastsTheGrace(Absence how) {
    mine.tryLock(0).orThrow();

    leave(how, 200);
    run.pass(200);

    mine.store(2);
    assertFails(Errno.EAGAIN, run.open(run.second).tryLock(0));
  }

  @ParameterizedTest
  @EnumSource
  void aRevokedLockFailsItsFileAndDiscardsItsWrites(Absence how) {
    mine.tryLock(0).orThrow();
    mine.store(1);
    run.first.link.cutUntil(run.in(1));
    run.await(mine.write(2)).orThrow();
    leave(how, 150);
    ScriptedClusterSim.File theirs = run.open(run.second);
    run.await(theirs.lock(0, true)).orThrow();
    assertThat(run.await(theirs.read())).isEqualTo(Result.ok(1));
    run.await(theirs.close());

    assertFails(Errno.EIO, run.await(mine.write(3)));
    assertFails(Errno.EIO, run.await(mine.read()));
    assertFails(Errno.EIO, mine.tryLock(0));
    assertFails(Errno.EIO, run.call(run.first, fs -> fs.flush(mine.handle)));
    run.first.killFor(Duration.ofSeconds(1));
    assertFails(Errno.EIO, run.await(mine.fsync()));
    assertFails(Errno.EIO, run.await(mine.read()));

    var unused = run.call(run.first, fs -> fs.flush(mine.handle)); // close(2) gets the last error
    run.await(mine.close());
    ScriptedClusterSim.File again = run.open(run.first);
    again.tryLock(0).orThrow();
    assertThat(run.await(again.read())).isEqualTo(Result.ok(1));
    again.store(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEvictedClientCannotWriteOnceAnotherHasItsLock(boolean isSuspended) {
    mine.tryLock(0).orThrow();
    var waiting = run.open(run.second).lock(0, true);
    run.pass(2);
    if (isSuspended) {
      run.first.suspendUntil(run.in(20));
    }
    CompletableFuture<Result<List<ClientStatus>>> listed = new CompletableFuture<>();
    run.cluster.mrc.ask(
        new VolumeCommand.ListClients("", false, SimActorRefs.to(listed::complete)));
    ClientStatus holder =
        run.await(listed).orThrow().stream().filter(c -> c.lockCount() > 0).findAny().orElseThrow();

    run.cluster.mrc.ask(new VolumeCommand.EvictClient(holder.id(), SimActorRefs.to(r -> {})));
    run.await(waiting).orThrow();

    assertThat(run.first.isResponsive()).isEqualTo(!isSuspended);
    assertFails(Errno.EIO, run.await(mine.write(2)));
  }

  @Test
  void aSuspendedClientKeepsItsLocks() {
    mine.tryLock(0).orThrow();

    run.first.suspendUntil(run.in(20));

    mine.store(2);
    assertFails(Errno.EAGAIN, run.open(run.second).tryLock(0));
  }

  @Test
  void attemptsThatDieDuringATakeoverKeepTheSession() {
    mine.tryLock(0).orThrow();
    var waiting = run.open(run.second).lock(0, true);
    unlink();
    run.pass(1);

    for (int i = 0; i < 30; i++) { // each attempt lives longer than the one before
      run.cluster.events.after(
          Duration.ofNanos(50_000L * i * i * i), () -> run.first.killFor(Duration.ZERO));
    }
    run.pass(100);

    assertThat(waiting).isNotDone();
    assertThat(run.await(mine.read())).isEqualTo(Result.ok(1));
    run.await(mine.unlock());
    run.await(waiting).orThrow();
  }

  @Test
  void aLockOnAnotherRangeRevokesNothing() {
    mine.tryLock(0).orThrow();
    ScriptedClusterSim.File theirs = run.open(run.second);
    theirs.tryLock(1).orThrow();
    leave(Absence.SLEEP, 100);
    run.pass(80);

    theirs.tryLock(2).orThrow();

    mine.store(2);
  }

  @Test
  void aNonBlockingRequestIsRefusedDuringTheGraceAndGrantedAfterIt() {
    mine.tryLock(0).orThrow();
    run.first.losePower(1, () -> {});
    ScriptedClusterSim.File theirs = run.open(run.second);

    assertFails(Errno.EAGAIN, theirs.tryLock(0));
    run.pass(60);
    theirs.tryLock(0).orThrow();
  }

  @Test
  void theNextProcessInheritsAClaimWithAnyNumberOfLocks() {
    for (int i = 0; i <= 3 * VolumeCommand.MAX_LOCKS; i++) {
      mine.tryLock(2L * i).orThrow();
    }

    leave(Absence.TAKEOVER, 1);

    mine.tryLock(10_000).orThrow();
    assertThat(mine.tryLock(10_002)).as("granted locally").isEqualTo(Result.ok(false));
    assertThat(run.open(run.second).tryLock(0)).isInstanceOf(Result.Failed.class);
  }

  @Test
  void locksDoNotWaitForTheReopenGrace() {
    mine.tryLock(0).orThrow();
    ScriptedClusterSim.File theirs = run.open(run.second);
    theirs.tryLock(1).orThrow();

    run.restartMrc();
    var locked = theirs.lock(2, false);
    run.pass(5);

    assertThat(locked).isCompletedWithValue(Result.ok(true));
  }

  @Test
  void aCloseFromBeforeAnMrcRestartReleasesNoLaterLock() {
    ScriptedClusterSim.File theirs = run.open(run.second);
    theirs.tryLock(1).orThrow();
    run.cluster.mrc.rewriteRequests(
        c ->
            c instanceof VolumeCommand.CloseFiles
                ? new VolumeCommand.Sync(SimActorRefs.to(r -> {}))
                : c);
    mine.tryLock(0).orThrow();
    run.await(mine.close());
    run.restartMrc();
    var first = run.open(run.first).lock(0, true);
    run.pass(5);
    var second = theirs.lock(0, true);
    run.pass(1);

    run.cluster.mrc.rewriteRequests(UnaryOperator.identity());
    run.pass(10);

    assertThat(first.isDone()).isNotEqualTo(second.isDone());
  }

  @Test
  void aCleanEndReleasesEverythingAtOnce() {
    mine.tryLock(0).orThrow();
    ScriptedClusterSim.File theirs = run.open(run.second);
    unlink();

    run.call(run.first, VolumeFileSystem::endSession).orThrow();

    theirs.tryLock(0).orThrow();
    run.await(theirs.close());
    run.pass(2);
    assertThat(run.cluster.mrc.exists(run.inode)).isFalse();
  }

  @Test
  void aClientInsideTheMrcsNodeEndsWithIt() {
    run.call(
        run.second,
        fs -> {
          fs.hostedBy(run.cluster.mrc.process());
          return fs.sync();
        });
    run.open(run.second).tryLock(0).orThrow();

    run.second.losePower(1, () -> {});
    run.restartMrc();

    mine.tryLock(0).orThrow();
  }

  @Test
  void aSilentSessionExpires() {
    mine.tryLock(0).orThrow();
    unlink();
    run.cluster.mounts.forEach(mount -> mount.pauseUntil(run.in(13 * 3_600)));

    run.pass(11 * 3_600);
    assertThat(run.cluster.mrc.exists(run.inode)).isTrue();
    run.pass(2 * 3_600);
    assertThat(run.cluster.mrc.exists(run.inode)).isFalse();
    assertFails(Errno.EIO, run.await(mine.fsync()));
  }

  @Test
  void renewalsAndClosesSurviveExceptions() {
    unlink();
    run.pass(2);
    run.first.throwUntil(run.in(1));
    run.await(mine.close());

    run.pass(10);

    assertThat(run.cluster.mrc.exists(run.inode)).isFalse();
    long leaseNanos =
        run.call(
                run.first,
                fs ->
                    fs.getAttributes(FileId.ROOT_INODE)
                        .thenApply(r -> r.map(a -> fs.delegations().validNanos(a))))
            .orThrow();
    assertThat(leaseNanos).isPositive();
  }

  @Test
  void aLockHasOneOwnerWhateverFails() {
    SeededSimulationRunner.each(
        400, seed -> new SessionSim(new ScriptedClusterSim(seed, seed % 2 == 0)).run());
  }

  /** The safety rules, each disabled by falsifying the renewals. */
  enum Rule {
    VERIFY_LOCKS_IN_A_NEW_EPOCH,
    STOP_AT_THE_END_OF_THE_LEASE,
    RESERVE_UNTIL_REPORTED
  }

  @ParameterizedTest
  @EnumSource
  void aDisabledRuleIsDetected(Rule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                200,
                seed -> {
                  ScriptedClusterSim faulty = new ScriptedClusterSim(seed, true);
                  faulty.cluster.mrc.rewriteRequests(
                      c ->
                          c instanceof VolumeCommand.RenewSession r ? without(rule, faulty, r) : c);
                  new SessionSim(faulty).run();
                }))
        .isTrue();
  }

  private static VolumeCommand.Asked without(
      Rule rule, ScriptedClusterSim faulty, VolumeCommand.RenewSession c) {
    UnaryOperator<SessionLease> falsify =
        l -> {
          if (rule == Rule.RESERVE_UNTIL_REPORTED && c.reportedEpoch() != l.epoch()) {
            faulty.cluster.mrc.ask(
                new VolumeCommand.RenewSession(
                    c.id(),
                    c.session(),
                    c.host(),
                    List.of(),
                    l.epoch(),
                    SimActorRefs.to(r -> {}),
                    0,
                    ""));
          }
          return new SessionLease(
              l.incarnation(),
              l.epoch(),
              l.lockGraceMillis() * (rule == Rule.STOP_AT_THE_END_OF_THE_LEASE ? 100 : 1),
              rule == Rule.VERIFY_LOCKS_IN_A_NEW_EPOCH ? List.of() : l.lost(),
              l.isLate());
        };
    return new VolumeCommand.RenewSession(
        c.id(),
        c.session(),
        c.host(),
        c.verify(),
        c.reportedEpoch(),
        SimActorRefs.to(reply -> c.replyTo().tell(reply.map(falsify))),
        0,
        "");
  }
}

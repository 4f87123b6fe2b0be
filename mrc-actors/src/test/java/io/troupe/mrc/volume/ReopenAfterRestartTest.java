package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.assertFailed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.SessionOpenCountFixtures;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how clients report opens and locks to a restarted Volume, and how files are kept until
 * then.
 */
final class ReopenAfterRestartTest {

  private static final MrcSettings SETTINGS =
      VolumeEntityFixture.settings(80, MetadataDurability.ALWAYS);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  @AutoClose private VolumeEntityFixture volume;
  private OpenFileDriver clients;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir, "lsm-journal.query-index = off");
    node.online(VolumeEntityFixture.OSD);
  }

  @BeforeEach
  void spawn() {
    volume = VolumeEntityFixture.serving(node, SETTINGS);
    clients = new OpenFileDriver(volume);
  }

  @Test
  void eachStartHasItsOwnStableIncarnation() {
    PartitionServerIncarnation first = volume.askOk(VolumeCommand.GetIncarnation::new);
    volume.file("a");
    assertThat(volume.<PartitionServerIncarnation>askOk(VolumeCommand.GetIncarnation::new))
        .isEqualTo(first);

    volume.restart();

    assertThat(volume.<PartitionServerIncarnation>askOk(VolumeCommand.GetIncarnation::new))
        .isNotEqualTo(first);
    volume.<Done>assertRefused(
        Errno.ESTALE,
        r -> new VolumeCommand.Reopen(first, 1, node.<SessionEvent>probe().ref(), List.of(), r, 0));
  }

  @Test
  void unlinkedFileStaysUntilGracePeriodEnds() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    long b = volume.file("b");
    volume.restart();

    clients.unlink("a");
    clients.unlink("b");
    assertThat(volume.attributes(a).orThrow().nlink()).isZero();
    assertThat(volume.attributes(b).orThrow().nlink()).isZero();
    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 1));
    volume.probes().file.expectNoMessage(Duration.ZERO);
    volume.probes().replicas.expectNoMessage(Duration.ZERO);

    volume.endGracePeriod();

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(b));
    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void allClosedOrphansAreDeletedAfterGracePeriod() {
    for (int i = 0; i < 300; i++) {
      volume.file("f" + i);
    }
    volume.restart();
    for (int i = 0; i < 300; i++) {
      clients.unlink("f" + i);
    }
    assertThat(volume.<VolumeUsage>askOk(VolumeCommand.GetUsage::new).inodes()).isEqualTo(301);
    int before = volume.events();

    volume.endGracePeriod();

    node.<Done>probe()
        .awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              VolumeUsage usage = volume.askOk(VolumeCommand.GetUsage::new);
              assertThat(usage.inodes()).isEqualTo(1);
              return usage;
            });
    assertThat(volume.events() - before).as("commits").isLessThan(20);
    volume.probes().file.expectNoMessage(Duration.ZERO);
    volume.expectDelete();
  }

  @Test
  void newVolumeHasNoGracePeriod() {
    long a = volume.file("a");

    clients.unlink("a");

    assertFailed(Errno.ENOENT, volume.attributes(a));
    volume.expectDelete();
  }

  @Test
  void firstAttemptAfterItsRetryOpensNothing() {
    TestProbe<SessionEvent> session = node.probe();
    OperationId id = new OperationId(new UUID(9, 9), 0, 1);
    long a = createOnce(VolumeCommandFixtures.attempt(id, true), session);
    clients.close(a, session);
    volume.restart();

    assertThat(createOnce(VolumeCommandFixtures.attempt(id, false), session)).isEqualTo(a);
    volume.endGracePeriod();
    clients.unlink("a");

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  @Test
  void openForEarlierIncarnationIsNotCounted() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    long first =
        volume.<PartitionServerIncarnation>askOk(VolumeCommand.GetIncarnation::new).number();
    volume.restart();

    volume.<AttributesAndLayout>assertRefused(
        Errno.EAGAIN,
        r ->
            new VolumeCommand.Once(
                VolumeCommandFixtures.attempt(
                    new OperationId(new UUID(9, 9), 0, 1), true, first, 0),
                new VolumeCommand.OpenFile(a, session.ref(), r, true)));
    volume.endGracePeriod();
    clients.unlink("a");

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  private long createOnce(RequestAttemptContext attempt, TestProbe<SessionEvent> session) {
    return volume
        .<CreateFileReply>askOk(
            r ->
                new VolumeCommand.Once(
                    attempt,
                    new VolumeCommand.CreateFile(
                        BlockingVolumeClient.ROOT,
                        Name.of("a"),
                        0644,
                        Caller.ROOT,
                        true,
                        Optional.of(session.ref()),
                        r)))
        .file()
        .attributes()
        .inode();
  }

  @Test
  void repeatedReportCountsOnce() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    volume.restart();

    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 2));
    clients.reopen(2, session, SessionOpenCountFixtures.create(a, 2));
    clients.open(a, session);
    clients.reopen(3, session, SessionOpenCountFixtures.create(a, 3));
    volume.endGracePeriod();
    clients.unlink("a");

    clients.close(a, session);
    clients.close(a, session);
    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void oneClientAtATimeClaimsFileLocks() {
    TestProbe<SessionEvent> one = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.createAndOpen("a", one);
    assertFailed(Errno.EAGAIN, clients.claimLocks(a, other));
    clients.open(a, one);
    clients.open(a, other);

    clients.claimLocks(a, one).orThrow();
    clients.claimLocks(a, one).orThrow();
    assertFailed(Errno.ENOLCK, clients.claimLocks(a, other));
    clients.close(a, one);
    assertFailed(Errno.ENOLCK, clients.claimLocks(a, other));
    clients.close(a, one);

    clients.claimLocks(a, other).orThrow();
    clients.open(a, one);
    assertFailed(Errno.ENOLCK, clients.claimLocks(a, one));
    other.stop();
    node.<Done>probe()
        .awaitAssert(MrcNodeFixture.TIMEOUT, () -> clients.claimLocks(a, one).orThrow());
  }

  private static Lock lock(long start, long end) {
    return new Lock(new LockOwner(0, 1, false), 1, true, start, end, 1);
  }

  @Test
  void volumeArbitratesLocksOfSeveralClients() {
    TestProbe<SessionEvent> one = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.createAndOpen("a", one);
    clients.open(a, other);
    clients.claimLocks(a, one).orThrow();
    volume.startFile(a);
    FileLockRequest taken = new FileLockRequest(1, lock(5, 9), true);
    FileLockRequest free = new FileLockRequest(2, lock(10, 19), false);
    SessionEvent reportRequest =
        new SessionEvent.LocksWanted(new FileId(volume.partition().volume(), a));

    assertThat(clients.reportLocks(1, a, other, List.of(), taken, free))
        .isEqualTo(FileLockReply.UNSETTLED);
    one.expectMessage(MrcNodeFixture.TIMEOUT, reportRequest);
    clients.reportLocks(1, a, one, List.of(lock(0, 9)));
    other.expectMessage(MrcNodeFixture.TIMEOUT, reportRequest);
    assertThat(clients.reportLocks(2, a, other, List.of(), taken, free))
        .isEqualTo(new FileLockReply(true, List.of(2L), List.of(1L), List.of()));
    assertFailed(Errno.ENOLCK, clients.claimLocks(a, one));

    one.stop();
    other.expectMessage(MrcNodeFixture.TIMEOUT, reportRequest);
    assertThat(clients.reportLocks(3, a, other, List.of(free.lock()), taken).granted())
        .containsExactly(1L);
  }

  @Test
  void lockClaimSurvivesRestart() {
    TestProbe<SessionEvent> one = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.createAndOpen("a", one);
    long b = clients.createAndOpen("b", one);
    clients.claimLocks(a, one).orThrow();
    clients.claimLocks(b, one).orThrow();
    clients.close(b, one);
    awaitLockMarkerRemoval(b);
    volume.restart();
    clients.reopen(
        1, other, SessionOpenCountFixtures.create(a, 1), SessionOpenCountFixtures.create(b, 1));
    assertFailed(Errno.EAGAIN, clients.claimLocks(a, other));
    clients.claimLocks(b, other).orThrow(); // b was not locked

    clients.reopen(1, one, SessionOpenCountFixtures.create(a, 1, true));

    clients.claimLocks(a, one).orThrow();
    volume.endGracePeriod();
    assertFailed(Errno.ENOLCK, clients.claimLocks(a, other));
  }

  @Test
  void sessionEndRemovesLockMarker() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.claimLocks(a, session).orThrow();
    assertThat(stored().isLocked(a)).isTrue();

    session.stop();

    awaitLockMarkerRemoval(a);
  }

  /** Waits, because the marker is removed only after the reply to the call that released it. */
  private void awaitLockMarkerRemoval(long inode) {
    NamespaceReader stored = stored();
    TestConditionPoller.holds(
        "the note that somebody had locks is gone",
        MrcNodeFixture.TIMEOUT,
        () -> !stored.isLocked(inode));
  }

  private NamespaceReader stored() {
    return new NamespaceReader(
        volume.partition(), new LsmMetadataReader(node.store(), volume.partition()));
  }

  @Test
  void delayedReportDoesNotReopenClosedFile() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    volume.restart();
    clients.reopen(2, session, SessionOpenCountFixtures.create(a, 1));
    clients.close(a, session);

    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 1));
    clients.unlink("a");
    volume.endGracePeriod();

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  @Test
  void reportPagesAccumulate() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    long b = volume.file("b");
    volume.restart();

    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 1));
    clients.reopen(2, session, SessionOpenCountFixtures.create(b, 1));
    volume.endGracePeriod();

    clients.unlink("a");
    clients.assertOrphan(a);
    clients.unlink("b");
    clients.assertOrphan(b);
    volume.<Done>assertRefused(
        Errno.EINVAL,
        r ->
            new VolumeCommand.Reopen(
                volume.askOk(VolumeCommand.GetIncarnation::new),
                3,
                session.ref(),
                Collections.nCopies(
                    VolumeCommand.MAX_REOPENED + 1, SessionOpenCountFixtures.create(a, 1)),
                r,
                0));
  }

  @Test
  void sessionEndReleasesReportedOpens() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    volume.restart();
    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 3));
    clients.unlink("a");

    session.stop();
    volume.endGracePeriod();

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  @Test
  void orphanSurvivesRestartIfReportedOpen() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.unlink("a");
    volume.restart();

    clients.reopen(1, session, SessionOpenCountFixtures.create(a, 1));
    volume.endGracePeriod();
    volume.tell(new VolumeEntity.RecheckOrphan(a));
    volume.<Done>askOk(VolumeCommand.Sync::new);

    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void orphanOpenedDuringGracePeriodStays() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    volume.restart();
    clients.unlink("a");
    clients.open(a, session);

    volume.endGracePeriod();

    clients.assertDeletedOnClose(a, session);
  }
}

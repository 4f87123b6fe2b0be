package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static io.troupe.mrc.volume.BlockingVolumeClient.assertFailed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests open counts and the deletion of unlinked files. */
final class PartitionOpenFileTrackerTest {

  private static final long HOLDER = 7;
  private static final MrcSettings SETTINGS =
      VolumeEntityFixture.settings(80, MetadataDurability.ALWAYS);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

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
  void orphanIsDeletedOnLastClose() {
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.open(a, session);
    clients.open(a, other);

    clients.unlink("a");

    clients.close(a, other);
    clients.close(a, session);
    volume.tell(new VolumeEntity.RecheckOrphan(a));
    volume.<Done>askOk(VolumeCommand.Sync::new);
    clients.assertDeletedOnClose(a, session);
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  /** Otherwise the file's writes would be synchronous for the whole grace period. */
  @Test
  void aFileCreatedInTheGracePeriodIsKnownToHaveNoOtherOpener() {
    TestProbe<SessionEvent> own = node.probe();
    renewLease(own);

    long a = clients.createAndOpen("a", own);

    assertThat(describedToHolder(a).hasNoOtherOpener()).isTrue();
    clients.open(a, node.probe());
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();
  }

  @Test
  void aCreateThatIsRepeatedAfterARestartDoesNotRuleOutOtherOpeners() {
    TestProbe<SessionEvent> own = node.probe();
    long a = createOnce(false, own);
    clients.open(a, node.probe());
    volume.restart();

    assertThat(createOnce(true, own)).isEqualTo(a);

    renewLease(own);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();
    long b = clients.createAndOpen("b", own);
    assertThat(describedToHolder(b).hasNoOtherOpener()).isTrue();
  }

  private long createOnce(boolean isRetry, TestProbe<SessionEvent> session) {
    RequestAttemptContext attempt =
        VolumeCommandFixtures.attempt(new OperationId(new UUID(9, 9), 0, 1), isRetry, 0, 0);
    return volume
        .<CreateFileReply>askOk(
            r ->
                new VolumeCommand.Once(
                    attempt,
                    new VolumeCommand.CreateFile(
                        FileId.ROOT_INODE,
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
  void aHolderLearnsWhetherAnotherClientHasTheFileOpen() {
    TestProbe<SessionEvent> own = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    volume.endGracePeriod();
    long a = clients.createAndOpen("a", other);
    renewLease(own);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();

    clients.open(a, own);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();

    clients.close(a, other);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isTrue();
  }

  private void renewLease(TestProbe<SessionEvent> session) {
    volume.<DelegationLease>askOk(
        r ->
            new VolumeCommand.RenewTerm(
                HOLDER, 1, session.ref(), 100, List.of(), List.of(), false, r, 0, ""));
  }

  private AttributesAndLayout describedToHolder(long inode) {
    return volume.askOk(r -> new VolumeCommand.Held(HOLDER, new VolumeCommand.Describe(inode, r)));
  }

  @Test
  void tmpfileIsDeletedOnLastClose() {
    TestProbe<SessionEvent> session = node.probe();

    long a = clients.createAndOpen(Name.NONE.toString(), session);

    clients.assertOrphan(a);
    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void tmpfileCanBeLinkedButUnlinkedFileCannot() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen(Name.NONE.toString(), session);

    Attributes named = volume.askOk(r -> new VolumeCommand.Link(a, ROOT, Name.of("a"), r));
    assertThat(named.nlink()).isEqualTo(1);
    clients.close(a, session);
    assertThat(volume.lookup("a").orThrow().inode()).isEqualTo(a);

    clients.open(a, session);
    clients.unlink("a");
    volume.<Attributes>assertRefused(
        Errno.ENOENT, r -> new VolumeCommand.Link(a, ROOT, Name.of("b"), r));
    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void migrationSourceIsNeededWhileFileIsOpen() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    ReplicaLocationList before = located(a);
    OsdId from = before.first().osds().getFirst();
    OsdId to = OsdId.ofSet(7);

    assertThat(
            volume.<FileLocationUpdateAck>askOk(
                r -> new VolumeCommand.Relocate(a, before.version(), from, to, r, List.of())))
        .isEqualTo(new FileLocationUpdateAck(true));
    assertThat(located(a)).isEqualTo(before.moved(from, to, List.of()));
    clients.close(a, session);
    assertThat(
            volume.<FileLocationUpdateAck>askOk(
                r -> new VolumeCommand.Relocate(a, before.version(), from, to, r, List.of())))
        .isEqualTo(new FileLocationUpdateAck(false));
    assertThat(located(a)).isEqualTo(before.moved(from, to, List.of()));

    clients.unlink("a");
    volume.<FileLocationUpdateAck>assertRefused(
        Errno.ENOENT, r -> new VolumeCommand.Relocate(a, before.version(), from, to, r, List.of()));
    volume.<FileLocationUpdateAck>assertRefused(
        Errno.EAGAIN, r -> new VolumeCommand.Relocate(a, 9, to, from, r, List.of()));
  }

  @Test
  void staleMigrationNoticeChangesNothing() {
    long a = clients.createAndOpen("a", node.probe());
    ReplicaLocationList before = located(a);
    int view = before.version();
    OsdId home = before.first().osds().getFirst();
    OsdId other = OsdId.ofSet(7);
    volume.<FileLocationUpdateAck>askOk(
        r -> new VolumeCommand.Relocate(a, view, home, other, r, List.of()));
    volume.<FileLocationUpdateAck>askOk(
        r -> new VolumeCommand.Relocate(a, view + 1, other, home, r, List.of()));

    volume.<FileLocationUpdateAck>assertRefused(
        Errno.EAGAIN, r -> new VolumeCommand.Relocate(a, view, home, other, r, List.of()));

    assertThat(located(a).first().osds()).containsExactly(home);
  }

  private ReplicaLocationList located(long inode) {
    return volume
        .<AttributesAndLayout>askOk(r -> new VolumeCommand.Describe(inode, r))
        .xlocs()
        .orElseThrow();
  }

  @Test
  void aCloseThatIsRepeatedCountsOnce() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.open(a, session);
    clients.open(a, session);
    clients.unlink("a");
    clients.numberOfLastClose(2);

    clients.close(2, a, session);
    clients.close(1, a, session); // overtaken
    clients.close(2, a, session);
    clients.close(1, a, session);

    clients.assertDeletedOnClose(a, session);
  }

  @Test
  void closeForEarlierIncarnationIsRefused() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    PartitionServerIncarnation first = volume.askOk(VolumeCommand.GetIncarnation::new);
    volume.restart();

    volume.<Done>assertRefused(
        Errno.ESTALE, r -> new VolumeCommand.CloseFiles(first, 1, List.of(a), session.ref(), r));
  }

  @Test
  void orphanCanBeOpenedUntilDeleted() {
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.unlink("a");

    clients.open(a, other);
    clients.close(a, session);

    clients.assertDeletedOnClose(a, other);
  }

  @Test
  void openDoesNotWaitForPendingTruncate() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    beginTruncate(a);

    AttributesAndLayout opened =
        volume.askOk(r -> new VolumeCommand.OpenFile(a, session.ref(), r, true));

    assertThat(opened.truncatePending()).isTrue();
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void openDuringExtensionSeesPendingTruncate() {
    long a = volume.file("a");
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<Result<AttributesAndLayout>> begun = node.probe();
    TestProbe<Result<AttributesAndLayout>> opened = node.probe();

    volume.tell(VolumeCommandFixtures.beginTruncate(a, 5, Optional.empty(), 0, begun.ref()));
    volume.tell(new VolumeCommand.OpenFile(a, session.ref(), opened.ref(), true));

    Optional<PendingTruncate> cut = Optional.of(new PendingTruncate(1, 0));
    assertThat(begun.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().pendingCut()).isEqualTo(cut);
    assertThat(opened.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().pendingCut()).isEqualTo(cut);

    volume.tell(VolumeCommandFixtures.beginTruncate(a, 9, Optional.empty(), 0, begun.ref()));
    assertThat(begun.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().attributes().sizeBytes())
        .isEqualTo(9);
  }

  @Test
  void staleSizeReportTriggersPendingTruncate() {
    long a = volume.file("a");
    beginTruncate(a);

    volume.<Attributes>assertRefused(
        Errno.EAGAIN, r -> VolumeCommandFixtures.reportSize(a, 0, 900, FileTime.EPOCH, false, r));

    volume.probes().expectFileCommand(FileCommand.FinishCut.class);
  }

  private void beginTruncate(long inode) {
    TestProbe<SessionEvent> session = node.probe();
    volume.<AttributesAndLayout>askOk(
        r -> VolumeCommandFixtures.beginTruncate(inode, 5, Optional.of(session.ref()), 0, r));
  }

  @Test
  void theOpensOfASessionEndWithIt() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.open(a, session);
    clients.unlink("a");
    clients.assertOrphan(a);

    session.stop();

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }

  @Test
  void onlyRegularFilesAreCounted() {
    TestProbe<SessionEvent> session = node.probe();
    AttributesAndLayout root =
        volume.askOk(r -> new VolumeCommand.OpenFile(ROOT, session.ref(), r, true));
    assertThat(root.xlocs()).isEmpty();
    assertFailed(Errno.EAGAIN, clients.claimLocks(ROOT, session));
  }

  @Test
  void closedFileIsDeletedWithLastLink() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.close(a, session);
    int before = volume.events();

    clients.unlink("a");

    volume.expectDelete().replyTo().tell(DONE);
    volume.<Attributes>assertRefused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(a, r));
    assertThat(volume.<VolumeUsage>askOk(VolumeCommand.GetUsage::new).inodes()).isEqualTo(1);
    volume.probes().file.expectNoMessage(Duration.ZERO);
    volume.destroy();
    assertThat(volume.events() - before).as("commits").isLessThanOrEqualTo(5);
  }

  @Test
  void replacedFileIsDeletedImmediately() {
    long a = volume.file("a");
    long b = volume.file("b");

    volume.<Done>askOk(
        r ->
            new VolumeCommand.Rename(
                ROOT, Name.of("a"), ROOT, Name.of("b"), RenameMode.REPLACE, r));

    volume.expectDelete();
    volume.<Attributes>assertRefused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(b, r));
    assertThat(volume.lookup("b").orThrow().inode()).isEqualTo(a);
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  /** All requests wait for the lease, and then form one batch. */
  @Test
  void aFileThatIsOpenedAndUnlinkedInOneBatchStays() {
    volume.close();
    volume = VolumeEntityFixture.waiting(node, SETTINGS);
    clients = new OpenFileDriver(volume);
    TestProbe<Result<CreateFileReply>> creates = node.probe();
    TestProbe<Result<Done>> others = node.probe();
    TestProbe<SessionEvent> session = node.probe();
    volume.tell(new VolumeCommand.Initialize(VolumeEntityFixture.POLICY, others.ref()));
    volume.tell(
        new VolumeCommand.CreateFile(
            ROOT,
            Name.of("a"),
            0644,
            Caller.ROOT,
            false,
            Optional.of(session.ref()),
            creates.ref()));
    volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a"), others.ref()));

    volume.grantLease();

    long a = creates.receiveMessage(MrcNodeFixture.TIMEOUT).orThrow().file().attributes().inode();
    others.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
    others.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
    clients.assertDeletedOnClose(a, session);
  }

  /**
   * The open arrives while the unlink is being persisted, and must not succeed on a deleted file.
   */
  @Test
  void openWaitsForDeletionInFlight() {
    for (int i = 0; i < 20; i++) {
      long a = volume.file("a" + i);
      TestProbe<Result<Done>> unlinked = node.probe();
      TestProbe<Result<AttributesAndLayout>> opened = node.probe();
      volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a" + i), unlinked.ref()));
      volume.tell(
          new VolumeCommand.OpenFile(a, node.<SessionEvent>probe().ref(), opened.ref(), true));

      unlinked.expectMessage(MrcNodeFixture.TIMEOUT, DONE);
      assertFailed(Errno.ENOENT, opened.receiveMessage(MrcNodeFixture.TIMEOUT));
    }
    volume.probes().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void fileWithPendingTruncateIsDeletedWithLastLink() {
    long a = volume.file("a");
    beginTruncate(a);

    clients.unlink("a");

    volume.expectDelete();
  }

  @Test
  void deletesAreRetriedAcrossRestarts() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.createAndOpen("a", session);
    clients.unlink("a");
    clients.assertDeletedOnClose(a, session);

    volume.restart();
    volume.expectDelete().replyTo().tell(Result.failed(Errno.EIO, "disk"));
    volume.restart();
    volume.expectDelete().replyTo().tell(DONE);

    // The garbage record is gone: the volume can be removed, and a third start sends no delete.
    volume.destroy();
    volume.restart();
    volume.probes().replicas.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void unreportedOrphanIsDeletedAfterRestart() {
    long a = clients.createAndOpen("a", node.probe());
    clients.unlink("a");
    volume.restart();
    clients.assertOrphan(a);

    volume.endGracePeriod();

    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(a));
  }
}

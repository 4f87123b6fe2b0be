package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.Asking.ROOT;
import static io.troupe.mrc.volume.Asking.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.Term;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.Noted;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.PendingCut;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests open counts and the deletion of unlinked files. */
final class OpensTest {
  private static final int MAX_OPENS = 3;
  private static final long HOLDER = 7;
  private static final VolumeSettings SETTINGS =
      ServedVolume.settings(80, MAX_OPENS, MetadataDurability.ALWAYS);
  private static final Result<Done> DONE = Result.ok(Done.DONE);

  @TempDir static Path dir;
  private static TestNode node;

  private ServedVolume volume;
  private Openers clients;

  @BeforeAll
  static void start() {
    node = TestNode.start(dir, "lsm-journal.query-index = off");
    node.online(ServedVolume.OSD);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void spawn() {
    volume = ServedVolume.serving(node, SETTINGS);
    clients = new Openers(volume);
  }

  @AfterEach
  void kill() {
    volume.close();
  }

  @Test
  void aFileWithoutANameGoesWithItsLastClose() {
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.created("a", session);
    clients.open(a, session);
    clients.open(a, other);

    clients.unlink("a");

    clients.close(a, other);
    clients.close(a, session);
    // A release request from a caller that does not know of the open.
    volume.<Done>refused(Errno.EAGAIN, r -> new VolumeCommand.ReleaseOrphan(a, r));
    clients.goesWithTheCloseOf(a, session);
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void aHolderLearnsWhetherAnotherClientHasTheFileOpen() {
    TestProbe<SessionEvent> own = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    volume.passGrace();
    long a = clients.created("a", other);
    volume.<Term>done(
        r ->
            new VolumeCommand.RenewTerm(HOLDER, 1, own.ref(), 100, List.of(), List.of(), false, r));
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();

    clients.open(a, own);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isFalse();

    clients.close(a, other);
    assertThat(describedToHolder(a).hasNoOtherOpener()).isTrue();
  }

  private FileDescription describedToHolder(long inode) {
    return volume.done(r -> new VolumeCommand.Held(HOLDER, new VolumeCommand.Describe(inode, r)));
  }

  @Test
  void aFileThatNeverGotANameGoesWithItsLastClose() {
    TestProbe<SessionEvent> session = node.probe();

    long a = clients.created(Name.NONE.toString(), session);

    clients.isThereWithoutAName(a);
    clients.goesWithTheCloseOf(a, session);
  }

  @Test
  void aFileGetsItsFirstNameAndNoneAfterItsLast() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created(Name.NONE.toString(), session);

    Attributes named = volume.done(r -> new VolumeCommand.Link(a, ROOT, Name.of("a"), r));
    assertThat(named.nlink()).isEqualTo(1);
    clients.close(a, session);
    assertThat(volume.lookup("a").orThrow().inode()).isEqualTo(a);

    clients.open(a, session);
    clients.unlink("a");
    volume.<Attributes>refused(Errno.ENOENT, r -> new VolumeCommand.Link(a, ROOT, Name.of("b"), r));
    clients.goesWithTheCloseOf(a, session);
  }

  @Test
  void theOldPlaceOfContentIsNeededAsLongAsTheFileIsOpen() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    XLocSet before = located(a);
    OsdId from = before.first().osds().getFirst();
    OsdId to = OsdId.ofSet(7);

    assertThat(
            volume.<Noted>done(r -> new VolumeCommand.Relocate(a, before.version(), from, to, r)))
        .isEqualTo(new Noted(true));
    assertThat(located(a)).isEqualTo(before.moved(from, to));
    clients.close(a, session);
    assertThat(
            volume.<Noted>done(r -> new VolumeCommand.Relocate(a, before.version(), from, to, r)))
        .isEqualTo(new Noted(false));
    assertThat(located(a)).isEqualTo(before.moved(from, to));

    clients.unlink("a");
    volume.<Noted>refused(
        Errno.ENOENT, r -> new VolumeCommand.Relocate(a, before.version(), from, to, r));
    volume.<Noted>refused(Errno.EAGAIN, r -> new VolumeCommand.Relocate(a, 9, to, from, r));
  }

  @Test
  void whatIsToldLateOfAMoveChangesNothing() {
    long a = clients.created("a", node.probe());
    XLocSet before = located(a);
    int view = before.version();
    OsdId home = before.first().osds().getFirst();
    OsdId other = OsdId.ofSet(7);
    volume.<Noted>done(r -> new VolumeCommand.Relocate(a, view, home, other, r));
    volume.<Noted>done(r -> new VolumeCommand.Relocate(a, view + 1, other, home, r));

    volume.<Noted>refused(Errno.EAGAIN, r -> new VolumeCommand.Relocate(a, view, home, other, r));

    assertThat(located(a).first().osds()).containsExactly(home);
  }

  private XLocSet located(long inode) {
    return volume
        .<FileDescription>done(r -> new VolumeCommand.Describe(inode, r))
        .xlocs()
        .orElseThrow();
  }

  @Test
  void aCloseThatIsRepeatedCountsOnce() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    clients.open(a, session);
    clients.open(a, session);
    clients.unlink("a");
    clients.numberOfLastClose(2);

    clients.close(2, a, session);
    clients.close(1, a, session); // overtaken
    clients.close(2, a, session);
    clients.close(1, a, session);

    clients.goesWithTheCloseOf(a, session);
  }

  @Test
  void aCloseOfAnEarlierBeginIsRefused() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    Incarnation first = volume.done(VolumeCommand.GetIncarnation::new);
    volume.restart();

    volume.<Done>refused(
        Errno.ESTALE, r -> new VolumeCommand.CloseFiles(first, 1, List.of(a), session.ref(), r));
  }

  @Test
  void aFileWithoutANameCanBeOpenedAsLongAsItIsThere() {
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<SessionEvent> other = node.probe();
    long a = clients.created("a", session);
    clients.unlink("a");

    clients.open(a, other);
    clients.close(a, session);

    clients.goesWithTheCloseOf(a, other);
  }

  @Test
  void anOpenDoesNotWaitForACut() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    beginTruncate(a);

    FileDescription opened = volume.done(r -> new VolumeCommand.OpenFile(a, session.ref(), r));

    assertThat(opened.truncatePending()).isTrue();
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void whoOpensAFileWhileItGrowsLearnsOfItsCut() {
    long a = volume.file("a");
    TestProbe<SessionEvent> session = node.probe();
    TestProbe<Result<FileDescription>> begun = node.probe();
    TestProbe<Result<FileDescription>> opened = node.probe();

    volume.tell(new VolumeCommand.BeginTruncate(a, 5, Optional.empty(), 0, begun.ref()));
    volume.tell(new VolumeCommand.OpenFile(a, session.ref(), opened.ref()));

    Optional<PendingCut> cut = Optional.of(new PendingCut(1, 0));
    assertThat(begun.receiveMessage(TestNode.LIMIT).orThrow().pendingCut()).isEqualTo(cut);
    assertThat(opened.receiveMessage(TestNode.LIMIT).orThrow().pendingCut()).isEqualTo(cut);

    volume.tell(new VolumeCommand.BeginTruncate(a, 9, Optional.empty(), 0, begun.ref()));
    assertThat(begun.receiveMessage(TestNode.LIMIT).orThrow().attributes().sizeBytes())
        .isEqualTo(9);
  }

  @Test
  void whoReportsWhatAnOsdHasStillToCutHasItCut() {
    long a = volume.file("a");
    beginTruncate(a);

    volume.<Attributes>refused(
        Errno.EAGAIN, r -> new VolumeCommand.ReportSize(a, 0, 900, FileTime.EPOCH, false, r));

    volume.around().fileGets(FileCommand.FinishCut.class);
  }

  private void beginTruncate(long inode) {
    TestProbe<SessionEvent> session = node.probe();
    volume.<FileDescription>done(
        r -> new VolumeCommand.BeginTruncate(inode, 5, Optional.of(session.ref()), 0, r));
  }

  @Test
  void opensBeyondTheLimitAreTheirEntitys() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    clients.open(a, session);
    clients.open(a, session);

    volume.tell(
        new VolumeCommand.OpenFile(a, session.ref(), node.<Result<FileDescription>>probe().ref()));
    volume.around().fileGets(FileCommand.Open.class);
    TestProbe<Result<CreatedFile>> creates = node.probe();
    volume.tell(
        new VolumeCommand.CreateFile(
            ROOT,
            Name.of("b"),
            0644,
            Caller.ROOT,
            false,
            Optional.of(session.ref()),
            creates.ref()));
    FileCommand.Open counted = volume.around().fileGets(FileCommand.Open.class);
    assertThat(counted.session()).isEqualTo(session.ref());
    creates.expectNoMessage(Duration.ZERO);
    long b = volume.lookup("b").orThrow().inode();
    counted.replyTo().tell(volume.ask(r -> new VolumeCommand.Describe(b, r)));
    creates.receiveMessage(TestNode.LIMIT).orThrow();

    clients.close(a, session);
    clients.open(b, session);
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void theOpensOfASessionEndWithIt() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    clients.open(a, session);
    clients.unlink("a");
    clients.isThereWithoutAName(a);

    session.stop();

    volume.deleteAsked();
    failed(Errno.ENOENT, volume.attributes(a));
  }

  @Test
  void whatIsNoRegularFileIsNotCounted() {
    TestProbe<SessionEvent> session = node.probe();
    for (int i = 0; i < MAX_OPENS + 1; i++) {
      FileDescription root = volume.done(r -> new VolumeCommand.OpenFile(ROOT, session.ref(), r));
      assertThat(root.xlocs()).isEmpty();
    }
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void aFileThatNobodyHasOpenGoesWithItsLastName() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    clients.close(a, session);
    int before = volume.events();

    clients.unlink("a");

    volume.deleteAsked().replyTo().tell(DONE);
    volume.<Attributes>refused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(a, r));
    assertThat(volume.<VolumeUsage>done(VolumeCommand.GetUsage::new).inodes()).isEqualTo(1);
    volume.around().file.expectNoMessage(Duration.ZERO);
    volume.destroyed();
    assertThat(volume.events() - before).as("commits").isLessThanOrEqualTo(5);
  }

  @Test
  void aFileThatIsReplacedGoesAtOnceToo() {
    long a = volume.file("a");
    long b = volume.file("b");

    volume.<Done>done(
        r ->
            new VolumeCommand.Rename(
                ROOT, Name.of("a"), ROOT, Name.of("b"), RenameMode.REPLACE, r));

    volume.deleteAsked();
    volume.<Attributes>refused(Errno.ENOENT, r -> new VolumeCommand.GetAttributes(b, r));
    assertThat(volume.lookup("b").orThrow().inode()).isEqualTo(a);
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  /** All requests wait for the lease, and then form one batch. */
  @Test
  void aFileThatIsOpenedAndUnlinkedInOneBatchStays() {
    volume.close();
    volume = ServedVolume.waiting(node, SETTINGS);
    clients = new Openers(volume);
    TestProbe<Result<CreatedFile>> creates = node.probe();
    TestProbe<Result<Done>> others = node.probe();
    TestProbe<SessionEvent> session = node.probe();
    volume.tell(new VolumeCommand.Initialize(ServedVolume.POLICY, others.ref()));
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

    volume.grant();

    long a = creates.receiveMessage(TestNode.LIMIT).orThrow().file().attributes().inode();
    others.expectMessage(TestNode.LIMIT, DONE);
    others.expectMessage(TestNode.LIMIT, DONE);
    clients.goesWithTheCloseOf(a, session);
  }

  /**
   * The open arrives while the unlink is being persisted, and must not succeed on a deleted file.
   */
  @Test
  void whoOpensAFileThatGoesWaitsForItsEnd() {
    for (int i = 0; i < 20; i++) {
      long a = volume.file("a" + i);
      TestProbe<Result<Done>> unlinked = node.probe();
      TestProbe<Result<FileDescription>> opened = node.probe();
      volume.tell(new VolumeCommand.Unlink(ROOT, Name.of("a" + i), unlinked.ref()));
      volume.tell(new VolumeCommand.OpenFile(a, node.<SessionEvent>probe().ref(), opened.ref()));

      unlinked.expectMessage(TestNode.LIMIT, DONE);
      failed(Errno.ENOENT, opened.receiveMessage(TestNode.LIMIT));
    }
    volume.around().file.expectNoMessage(Duration.ZERO);
  }

  @Test
  void whereTheEntityMayCountOpensItIsAsked() {
    TestProbe<SessionEvent> session = node.probe();
    long a = volume.file("a");
    long b = clients.created("b", session);
    clients.open(b, session);
    clients.open(b, session);
    volume.tell(
        new VolumeCommand.OpenFile(a, session.ref(), node.<Result<FileDescription>>probe().ref()));
    volume.around().fileGets(FileCommand.Open.class);
    volume.restart(); // the File entity survives this
    volume.passGrace();

    clients.unlink("a");
    volume.around().fileGets(FileCommand.Unlinked.class);
    volume.<Done>done(r -> new VolumeCommand.ReleaseOrphan(a, r));

    volume.deleteAsked();
  }

  @Test
  void aFileThatIsBeingCutGoesWithItsLastName() {
    long a = volume.file("a");
    beginTruncate(a);

    clients.unlink("a");

    volume.deleteAsked();
  }

  @Test
  void deletesAreAskedForUntilAnsweredOverRestarts() {
    TestProbe<SessionEvent> session = node.probe();
    long a = clients.created("a", session);
    clients.unlink("a");
    clients.goesWithTheCloseOf(a, session);

    volume.restart();
    volume.deleteAsked().replyTo().tell(Result.failed(Errno.EIO, "disk"));
    volume.restart();
    volume.deleteAsked().replyTo().tell(DONE);

    // The garbage record is gone: the volume can be removed, and a third start sends no delete.
    volume.destroyed();
    volume.restart();
    volume.around().replicas.expectNoMessage(Duration.ofMillis(20));
  }

  @Test
  void afterARestartAFileWithoutANameGoesThatNobodyHasOpen() {
    long a = clients.created("a", node.probe());
    clients.unlink("a");
    volume.restart();
    clients.isThereWithoutAName(a);

    volume.passGrace();

    volume.deleteAsked();
    failed(Errno.ENOENT, volume.attributes(a));
  }
}

package io.troupe.gateway.content;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.volume.FileDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the order of a file's flushes, and which callers wait for which flush. */
final class FlushCoreTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final FileTime TIME = new FileTime(10, 0);
  private static final Result<Done> OK = Result.ok(Done.DONE);

  private final KnownContent content =
      new KnownContent(
          new FileDescription(
              new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME),
              Optional.of(
                  new XLocSet(
                      1, List.of(new ReplicaLocation(new StripingPolicy(4096, 1), List.of(OSD))))),
              Optional.empty()),
          Rules.ALL);
  private final TestEnvironment environment = new TestEnvironment();
  private FlushCore core = core(false);
  private final List<String> answers = new ArrayList<>();

  private FlushCore core(boolean syncsLater) {
    FileId file = new FileId(new VolumeId(new UUID(0, 1)), 9);
    environment.syncsLater = syncsLater;
    return new FlushCore(file, content, new Leftovers(), environment, Rules.ALL);
  }

  private List<FlushStep> flush(String who, Flushing how) {
    return core.flush(how, outcome -> answers.add(who + (outcome.equals(OK) ? "" : " failed")));
  }

  private void carryOut(List<FlushStep> steps) {
    for (FlushStep step : steps) {
      if (step instanceof FlushStep.Answer(var to, var outcome)) {
        to.accept(outcome);
      }
    }
  }

  private void write() {
    content.writeBegins(List.of(OSD), 1);
    content.acknowledged(OSD, 5);
  }

  @Test
  void whoAsksWhileOneIsUnderWayWaitsForAnother() {
    write();
    assertThat(flush("first", Flushing.CLOSE)).containsExactly(new FlushStep.Sync(OSD, false));

    assertThat(flush("second", Flushing.CLOSE)).isEmpty();
    assertThat(flush("third", Flushing.CLOSE)).isEmpty();
    List<FlushStep> next = core.synced(OSD, Result.failed(Errno.EIO));
    carryOut(next);

    assertThat(answers).containsExactly("first failed");
    assertThat(next).contains(new FlushStep.Sync(OSD, false));
    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));
    assertThat(answers).containsExactly("first failed", "second", "third");
    assertThat(core.isIdle()).isTrue();
  }

  @Test
  void aFileThatIsOpenGoesByAChangeOfTheDurability() {
    environment.syncsLater = true;
    write();
    assertThat(flush("relaxed", Flushing.CLOSE)).containsExactly(new FlushStep.Sync(OSD, true));
    core.synced(OSD, Result.ok(new Synced(5, 1)));

    environment.syncsLater = false;
    write();
    assertThat(flush("strict", Flushing.CLOSE)).containsExactly(new FlushStep.Sync(OSD, false));
  }

  /** Other clients may have seen a different durability setting. */
  @Test
  void anFsyncAsksForWhatOthersHaveClosedThoughOwnClosesWait() {
    content.reaches(new Attributes(9, 0100644, 1, 0, 0, 0, 100, 0, TIME, TIME, TIME));

    assertThat(flush("fsync", Flushing.FSYNC))
        .containsExactly(new FlushStep.Sync(OSD, false), new FlushStep.SyncMetadata());
  }

  @Test
  void anFsyncDoesNotTakeACloseForItself() {
    write();
    flush("first", Flushing.CLOSE);
    flush("close", Flushing.CLOSE);
    flush("fsync", Flushing.FSYNC);
    flush("another close", Flushing.CLOSE);
    write();

    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));
    assertThat(answers).containsExactly("first");

    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));
    assertThat(answers).containsExactly("first", "close");

    carryOut(core.metadataSynced(Result.ok(Done.DONE)));
    carryOut(
        core.attributes(Result.ok(new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME))));
    assertThat(answers).containsExactly("first", "close", "fsync", "another close");
  }

  @Test
  void whileAFlushWaitsForADiskTheMrcHearsOfLaterWrites() {
    write();
    flush("close", Flushing.CLOSE);
    assertThat(core.reportBeside()).isEmpty();
    write();
    content.writeEnds(content.target(), 1, true, TIME);

    assertThat(core.reportBeside())
        .singleElement()
        .isInstanceOfSatisfying(
            FlushStep.Report.class, r -> assertThat(r.report().sizeBytes()).isEqualTo(1));
    assertThat(core.reportBeside()).isEmpty();

    core.reported(Result.failed(Errno.EIO));
    assertThat(content.hasReport()).isTrue();
    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));
    assertThat(answers).containsExactly("close");
    assertThat(core.isClean()).isFalse();
  }

  private void grow(int toBytes) {
    write();
    content.writeEnds(content.target(), toBytes, true, TIME);
  }

  private static Result<Attributes> told(int sizeBytes) {
    return Result.ok(new Attributes(9, 0100644, 1, 0, 0, 0, sizeBytes, 0, TIME, TIME, TIME));
  }

  @Test
  void whileAnFsyncWaitsForADiskTheMrcHearsOfLaterWritesWhenItHasSyncedWhatItHad() {
    core = core(true);
    assertThat(flush("fsync", Flushing.FSYNC)).contains(new FlushStep.SyncMetadata());
    grow(1);
    assertThat(core.reportBeside()).isEmpty();
    core.metadataSynced(OK);
    assertThat(core.reportBeside()).isEmpty();

    core.attributes(told(4096)); // another client's data, which its OSD is now asked to sync

    assertThat(core.reportBeside()).singleElement().isInstanceOf(FlushStep.Report.class);
  }

  private void syncAsSoleWriter(int sizeBytes) {
    environment.aloneSince = 1;
    grow(sizeBytes);
    flush("first", Flushing.DATASYNC);
    core.synced(OSD, Result.ok(new Synced(5, 1)));
    carryOut(core.reported(told(sizeBytes)));
  }

  @Test
  void anFdatasyncOfAnOverwriteAsksOnlyTheOsd() {
    syncAsSoleWriter(100);
    grow(50);

    assertThat(flush("second", Flushing.DATASYNC)).containsExactly(new FlushStep.Sync(OSD, false));
    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));

    assertThat(answers).containsExactly("first", "second");
    assertThat(content.hasReport()).isTrue();
  }

  @Test
  void anFsyncWhoseWriteCarriesTheSyncTakesOneRoundOfRequests() {
    syncAsSoleWriter(100);
    content.writeBuffered(content.target(), 50, TIME);

    assertThat(flush("second", Flushing.FSYNC))
        .hasExactlyElementsOfTypes(FlushStep.AwaitBufferedWrites.class, FlushStep.Report.class);
    content.bufferDrained();
    assertThat(core.drained(OK)).isEmpty();
    carryOut(core.reported(told(100)));

    assertThat(answers).containsExactly("first", "second");
  }

  @Test
  void anFdatasyncMakesANewSizeDurable() {
    syncAsSoleWriter(100);
    grow(200);

    assertThat(flush("second", Flushing.DATASYNC))
        .containsExactly(
            new FlushStep.Sync(OSD, false),
            new FlushStep.Report(
                new KnownContent.Report(
                    0,
                    200,
                    content.overlay(told(0).orThrow()).mtime(),
                    false,
                    Optional.empty(),
                    Optional.empty()),
                true));
  }

  @Test
  void anFdatasyncMakesASizeDurableThatWasOnlyReported() {
    syncAsSoleWriter(100);
    grow(200);
    flush("report", Flushing.REPORT);
    core.reported(told(200));

    assertThat(flush("second", Flushing.DATASYNC)).contains(new FlushStep.SyncMetadata());
  }

  @Test
  void aSoleWriterWithoutNewWritesAsksNobodyForAnFdatasyncAndTheMrcOnceForAnFsync() {
    syncAsSoleWriter(100);

    carryOut(flush("fdatasync", Flushing.DATASYNC));
    assertThat(flush("fsync", Flushing.FSYNC)).containsExactly(new FlushStep.SyncMetadata());
    carryOut(core.metadataSynced(OK));

    assertThat(answers).containsExactly("first", "fdatasync", "fsync");
  }

  @Test
  void aCloseThatJoinsAnFdatasyncStillWaitsForTheReport() {
    syncAsSoleWriter(100);
    grow(50);
    flush("running", Flushing.DATASYNC);
    flush("queued", Flushing.DATASYNC);
    flush("close", Flushing.CLOSE);

    List<FlushStep> next = core.synced(OSD, Result.ok(new Synced(5, 1)));
    carryOut(next);

    assertThat(answers).containsExactly("first", "running");
    assertThat(next).hasAtLeastOneElementOfType(FlushStep.Report.class);
    carryOut(core.reported(told(100)));
    assertThat(answers).containsExactly("first", "running", "queued", "close");
  }

  @Test
  void anFdatasyncCoversOtherClientsAfterARecall() {
    syncAsSoleWriter(100);
    environment.aloneSince = 2;

    assertThat(flush("second", Flushing.DATASYNC))
        .containsExactly(new FlushStep.Sync(OSD, false), new FlushStep.SyncMetadata());
  }

  @Test
  void anFdatasyncOfASoleWriterCoversItsOwnClose() {
    environment.syncsLater = true;
    syncAsSoleWriter(100);
    grow(50);
    flush("close", Flushing.CLOSE);
    core.synced(OSD, Result.ok(new Synced(5, 1)));
    core.reported(told(100));

    assertThat(flush("second", Flushing.DATASYNC)).containsExactly(new FlushStep.Sync(OSD, false));
  }

  @Test
  void aCloseDoesNotWaitForWhatIsReportedBeside() {
    write();
    flush("close", Flushing.CLOSE);
    grow(1);
    assertThat(core.reportBeside()).hasSize(1);

    carryOut(core.synced(OSD, Result.ok(new Synced(5, 1))));

    assertThat(answers).containsExactly("close");
    assertThat(core.isIdle()).isFalse();
    assertThat(flush("next", Flushing.FSYNC)).isEmpty(); // it must not miss that report
    assertThat(core.reported(Result.failed(Errno.EIO)))
        .hasSize(2)
        .contains(new FlushStep.Sync(OSD, false));
  }

  @Test
  void noFlushRunsBesideAnotherTurn() {
    Runnable other = () -> {};
    assertThat(core.inTurn(other)).containsExactly(new FlushStep.Begin(other));
    write();

    assertThat(flush("first", Flushing.CLOSE)).isEmpty();

    assertThat(core.turnEnds()).containsExactly(new FlushStep.Sync(OSD, false));
  }

  @Test
  void afterALossWasToldTheRestIsStillWrittenAgain() {
    content.writeBegins(List.of(OSD), 1);
    content.acknowledged(OSD, 5, true);
    flush("first", Flushing.CLOSE);
    Result<Synced> anew = Result.ok(new Synced(6, 1, true));
    assertThat(core.synced(OSD, anew)).containsExactly(new FlushStep.Rewrite(OSD, 6));
    carryOut(core.rewritten(OSD, Result.failed(Errno.EEXIST, "one is taken, others wait")));
    assertThat(answers).containsExactly("first failed");

    flush("second", Flushing.CLOSE);
    assertThat(core.synced(OSD, anew)).containsExactly(new FlushStep.Rewrite(OSD, 6));
    assertThat(core.rewritten(OSD, Result.ok(6L))).containsExactly(new FlushStep.Sync(OSD, false));
    carryOut(core.synced(OSD, anew));
    assertThat(answers).containsExactly("first failed", "second");
  }

  @Test
  void whatWasWrittenAgainIsNotLostWithAnOsdThatHasLeftTheFileToAnother() {
    content.writeBegins(List.of(OSD), 1);
    // then replayed to incarnation 6, so no retained write is older
    content.acknowledged(OSD, 5, true);
    flush("close", Flushing.CLOSE);
    Result<Synced> left = Result.ok(new Synced(6, 1));

    assertThat(core.synced(OSD, left)).containsExactly(new FlushStep.Rewrite(OSD, 6));
    core.rewritten(OSD, Result.ok(6L));
    carryOut(core.synced(OSD, left));
    assertThat(answers).containsExactly("close");
  }
}

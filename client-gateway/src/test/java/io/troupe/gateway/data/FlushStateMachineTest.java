package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.volume.AttributesAndLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the order of a file's flushes, and which callers wait for which flush. */
final class FlushStateMachineTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final FileTime TIME = new FileTime(10, 0);
  private static final Result<Done> OK = Result.ok(Done.DONE);

  private final FileWriteState content =
      new FileWriteState(
          new AttributesAndLayout(
              new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME),
              Optional.of(
                  new ReplicaLocationList(
                      1, List.of(new ReplicaLocation(new StripingPolicy(4096, 1), List.of(OSD))))),
              Optional.empty()),
          FlushSafetyRules.ALL);
  private final FakeFlushEnvironment environment = new FakeFlushEnvironment();
  private FlushStateMachine core = core(false);
  private final List<String> answers = new ArrayList<>();

  private FlushStateMachine core(boolean syncsLater) {
    FileId file = new FileId(new VolumeId(new UUID(0, 1)), 9);
    environment.syncsLater = syncsLater;
    return new FlushStateMachine(
        file, content, new ClosedFileLossTracker(), environment, FlushSafetyRules.ALL);
  }

  private List<FlushAction> flush(String caller, FlushDurabilityLevel level) {
    return core.flush(
        level, 0, outcome -> answers.add(caller + (outcome.equals(OK) ? "" : " failed")));
  }

  private void execute(List<FlushAction> steps) {
    for (FlushAction step : steps) {
      if (step instanceof FlushAction.Complete(var to, var outcome)) {
        to.accept(outcome);
      }
    }
  }

  private void write() {
    content.beginWrite(List.of(OSD), 1);
    content.acknowledged(OSD, 5);
  }

  @Test
  void flushRequestedDuringAFlushWaitsForTheNext() {
    write();
    assertThat(flush("first", FlushDurabilityLevel.CLOSE))
        .containsExactly(new FlushAction.Sync(OSD, false));

    assertThat(flush("second", FlushDurabilityLevel.CLOSE)).isEmpty();
    assertThat(flush("third", FlushDurabilityLevel.CLOSE)).isEmpty();
    List<FlushAction> next = core.onSynced(OSD, Result.failed(Errno.EIO));
    execute(next);

    assertThat(answers).containsExactly("first failed");
    assertThat(next).contains(new FlushAction.Sync(OSD, false));
    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));
    assertThat(answers).containsExactly("first failed", "second", "third");
    assertThat(core.isIdle()).isTrue();
  }

  @Test
  void openFileFollowsADurabilityChange() {
    environment.syncsLater = true;
    write();
    assertThat(flush("relaxed", FlushDurabilityLevel.CLOSE))
        .containsExactly(new FlushAction.Sync(OSD, true));
    core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false)));

    environment.syncsLater = false;
    write();
    assertThat(flush("strict", FlushDurabilityLevel.CLOSE))
        .containsExactly(new FlushAction.Sync(OSD, false));
  }

  /** Other clients may have seen a different durability setting. */
  @Test
  void fsyncCoversOtherClientsEvenIfOwnClosesAreDurable() {
    content.applyAttributes(new Attributes(9, 0100644, 1, 0, 0, 0, 100, 0, TIME, TIME, TIME));

    assertThat(flush("fsync", FlushDurabilityLevel.FSYNC))
        .containsExactly(new FlushAction.Sync(OSD, false), new FlushAction.SyncMetadata());
  }

  @ParameterizedTest
  @CsvSource({"100, false", "99, true"})
  void aWriteDuringAnFsyncIsNotTakenForALostSize(int sizeAtMrc, boolean warns) {
    content.applyAttributes(attributesWithSize(100).orThrow());
    flush("fsync", FlushDurabilityLevel.FSYNC);
    core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false)));
    assertThat(core.onMetadataSynced(OK)).containsExactly(new FlushAction.GetAttributes());
    content.endWrite(content.target(), 200, true, TIME);

    List<FlushAction> steps = core.onAttributes(attributesWithSize(sizeAtMrc));

    assertThat(steps.contains(new FlushAction.LogRepeatedReport(200))).isEqualTo(warns);
  }

  @Test
  void fsyncDoesNotJoinAQueuedClose() {
    write();
    flush("first", FlushDurabilityLevel.CLOSE);
    flush("close", FlushDurabilityLevel.CLOSE);
    flush("fsync", FlushDurabilityLevel.FSYNC);
    flush("another close", FlushDurabilityLevel.CLOSE);
    write();

    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));
    assertThat(answers).containsExactly("first");

    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));
    assertThat(answers).containsExactly("first", "close");

    execute(core.onMetadataSynced(Result.ok(Done.DONE)));
    execute(
        core.onAttributes(
            Result.ok(new Attributes(9, 0100644, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME))));
    assertThat(answers).containsExactly("first", "close", "fsync", "another close");
  }

  @Test
  void reportsLaterWritesWhileAFlushWaitsForADisk() {
    write();
    flush("close", FlushDurabilityLevel.CLOSE);
    assertThat(core.reportDuringFlush()).isEmpty();
    write();
    content.endWrite(content.target(), 1, true, TIME);

    assertThat(core.reportDuringFlush())
        .singleElement()
        .isInstanceOfSatisfying(
            FlushAction.Report.class, r -> assertThat(r.report().sizeBytes()).isEqualTo(1));
    assertThat(core.reportDuringFlush()).isEmpty();

    core.onReported(Result.failed(Errno.EIO));
    assertThat(content.hasReport()).isTrue();
    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));
    assertThat(answers).containsExactly("close");
    assertThat(core.isClean()).isFalse();
  }

  private void grow(int toBytes) {
    write();
    content.endWrite(content.target(), toBytes, true, TIME);
  }

  private static Result<Attributes> attributesWithSize(int sizeBytes) {
    return Result.ok(new Attributes(9, 0100644, 1, 0, 0, 0, sizeBytes, 0, TIME, TIME, TIME));
  }

  @Test
  void reportsLaterWritesDuringAnFsyncOnceTheMrcHasSynced() {
    core = core(true);
    assertThat(flush("fsync", FlushDurabilityLevel.FSYNC)).contains(new FlushAction.SyncMetadata());
    grow(1);
    assertThat(core.reportDuringFlush()).isEmpty();
    core.onMetadataSynced(OK);
    assertThat(core.reportDuringFlush()).isEmpty();

    core.onAttributes(
        attributesWithSize(4096)); // another client's data, which its OSD is now asked to sync

    assertThat(core.reportDuringFlush()).singleElement().isInstanceOf(FlushAction.Report.class);
  }

  private void syncAsSoleWriter(int sizeBytes) {
    environment.soleWriterSince = 1;
    grow(sizeBytes);
    flush("first", FlushDurabilityLevel.DATASYNC);
    core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false)));
    execute(core.onReported(attributesWithSize(sizeBytes)));
  }

  @Test
  void anFdatasyncOfAnOverwriteAsksOnlyTheOsd() {
    syncAsSoleWriter(100);
    grow(50);

    assertThat(flush("second", FlushDurabilityLevel.DATASYNC))
        .containsExactly(new FlushAction.Sync(OSD, false));
    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));

    assertThat(answers).containsExactly("first", "second");
    assertThat(content.hasReport()).isTrue();
  }

  @Test
  void anFsyncWhoseWriteCarriesTheSyncTakesOneRoundOfRequests() {
    syncAsSoleWriter(100);
    content.writeBuffered(content.target(), 50, TIME);

    assertThat(flush("second", FlushDurabilityLevel.FSYNC))
        .hasExactlyElementsOfTypes(FlushAction.AwaitBufferedWrites.class, FlushAction.Report.class);
    content.bufferDrained();
    assertThat(core.onDrained(OK)).isEmpty();
    execute(core.onReported(attributesWithSize(100)));

    assertThat(answers).containsExactly("first", "second");
  }

  @Test
  void anFdatasyncMakesANewSizeDurable() {
    syncAsSoleWriter(100);
    grow(200);

    assertThat(flush("second", FlushDurabilityLevel.DATASYNC))
        .containsExactly(
            new FlushAction.Sync(OSD, false),
            new FlushAction.Report(
                new FileWriteState.SizeReport(
                    0,
                    200,
                    content.overlay(attributesWithSize(0).orThrow()).mtime(),
                    false,
                    Optional.empty(),
                    Optional.empty(),
                    200),
                true));
  }

  @Test
  void anFdatasyncMakesASizeDurableThatWasOnlyReported() {
    syncAsSoleWriter(100);
    grow(200);
    flush("report", FlushDurabilityLevel.REPORT);
    core.onReported(attributesWithSize(200));

    assertThat(flush("second", FlushDurabilityLevel.DATASYNC))
        .contains(new FlushAction.SyncMetadata());
  }

  @Test
  void cleanSoleWriterSendsNothingForFdatasyncAndOneMrcSyncForFsync() {
    syncAsSoleWriter(100);

    execute(flush("fdatasync", FlushDurabilityLevel.DATASYNC));
    assertThat(flush("fsync", FlushDurabilityLevel.FSYNC))
        .containsExactly(new FlushAction.SyncMetadata());
    execute(core.onMetadataSynced(OK));

    assertThat(answers).containsExactly("first", "fdatasync", "fsync");
  }

  @Test
  void aCloseThatJoinsAnFdatasyncStillWaitsForTheReport() {
    syncAsSoleWriter(100);
    grow(50);
    flush("running", FlushDurabilityLevel.DATASYNC);
    flush("queued", FlushDurabilityLevel.DATASYNC);
    flush("close", FlushDurabilityLevel.CLOSE);

    List<FlushAction> next = core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false)));
    execute(next);

    assertThat(answers).containsExactly("first", "running");
    assertThat(next).hasAtLeastOneElementOfType(FlushAction.Report.class);
    execute(core.onReported(attributesWithSize(100)));
    assertThat(answers).containsExactly("first", "running", "queued", "close");
  }

  @Test
  void anFdatasyncCoversOtherClientsAfterARecall() {
    syncAsSoleWriter(100);
    environment.soleWriterSince = 2;

    assertThat(flush("second", FlushDurabilityLevel.DATASYNC))
        .containsExactly(new FlushAction.Sync(OSD, false), new FlushAction.SyncMetadata());
  }

  @Test
  void anFdatasyncOfASoleWriterCoversItsOwnClose() {
    environment.syncsLater = true;
    syncAsSoleWriter(100);
    grow(50);
    flush("close", FlushDurabilityLevel.CLOSE);
    core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false)));
    core.onReported(attributesWithSize(100));

    assertThat(flush("second", FlushDurabilityLevel.DATASYNC))
        .containsExactly(new FlushAction.Sync(OSD, false));
  }

  @Test
  void closeDoesNotWaitForAConcurrentReport() {
    write();
    flush("close", FlushDurabilityLevel.CLOSE);
    grow(1);
    assertThat(core.reportDuringFlush()).hasSize(1);

    execute(core.onSynced(OSD, Result.ok(new DataSyncReply(5, 1, false))));

    assertThat(answers).containsExactly("close");
    assertThat(core.isIdle()).isFalse();
    assertThat(flush("next", FlushDurabilityLevel.FSYNC)).isEmpty(); // it must not miss that report
    assertThat(core.onReported(Result.failed(Errno.EIO)))
        .hasSize(2)
        .contains(new FlushAction.Sync(OSD, false));
  }

  @Test
  void noFlushRunsDuringAnExclusiveAction() {
    Runnable other = () -> {};
    assertThat(core.runExclusively(other)).containsExactly(new FlushAction.RunExclusive(other));
    write();

    assertThat(flush("first", FlushDurabilityLevel.CLOSE)).isEmpty();

    assertThat(core.endExclusive()).containsExactly(new FlushAction.Sync(OSD, false));
  }

  @Test
  void replaysRemainingWritesAfterAReportedLoss() {
    content.beginWrite(List.of(OSD), 1);
    content.acknowledged(OSD, 5, true);
    flush("first", FlushDurabilityLevel.CLOSE);
    Result<DataSyncReply> restarted = Result.ok(new DataSyncReply(6, 1, true));
    assertThat(core.onSynced(OSD, restarted)).containsExactly(new FlushAction.Replay(OSD, 6));
    execute(core.onReplayed(OSD, Result.failed(Errno.EEXIST, "one is taken, others wait")));
    assertThat(answers).containsExactly("first failed");

    flush("second", FlushDurabilityLevel.CLOSE);
    assertThat(core.onSynced(OSD, restarted)).containsExactly(new FlushAction.Replay(OSD, 6));
    assertThat(core.onReplayed(OSD, Result.ok(6L)))
        .containsExactly(new FlushAction.Sync(OSD, false));
    execute(core.onSynced(OSD, restarted));
    assertThat(answers).containsExactly("first failed", "second");
  }

  @Test
  void replayedWritesAreNotReportedLostAfterAMigration() {
    content.beginWrite(List.of(OSD), 1);
    // then replayed to incarnation 6, so no retained write is older
    content.acknowledged(OSD, 5, true);
    flush("close", FlushDurabilityLevel.CLOSE);
    Result<DataSyncReply> migrated = Result.ok(new DataSyncReply(6, 1, false));

    assertThat(core.onSynced(OSD, migrated)).containsExactly(new FlushAction.Replay(OSD, 6));
    core.onReplayed(OSD, Result.ok(6L));
    execute(core.onSynced(OSD, migrated));
    assertThat(answers).containsExactly("close");
  }
}

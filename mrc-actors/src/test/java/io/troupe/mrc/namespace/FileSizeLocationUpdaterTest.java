package io.troupe.mrc.namespace;

import static io.troupe.mrc.namespace.NamespaceFixture.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests size reports, truncates and a volume's used bytes. */
class FileSizeLocationUpdaterTest {
  private static final Name FILE = Name.of("file");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long file = volume.file("file");

  private Attributes attributes() {
    return volume.namespace().attributes(file).orThrow();
  }

  private PendingTruncate pendingTruncate() {
    return volume.namespace().describe(file).orThrow().pendingCut().orElseThrow();
  }

  @Test
  void truncateSupersedesPendingOneWithTheSmallerSize() {
    volume.grow(file, 10_000);
    volume.commit(n -> n.sizes().beginTruncate(file, 700, Long.MAX_VALUE, Optional.empty()));

    volume.commit(n -> n.sizes().beginTruncate(file, 9_000, Long.MAX_VALUE, Optional.empty()));
    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(2, 700));
    assertThat(attributes().sizeBytes()).isEqualTo(9_000);

    volume.commit(n -> n.sizes().beginTruncate(file, 5, Long.MAX_VALUE, Optional.empty()));
    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(3, 5));
  }

  @Test
  void theGaplessLengthFollowsTheSizeUntilTheFirstGap() {
    assertThat(gaplessAfterReport(0, 100, Optional.of(0L))).isEqualTo(100);
    assertThat(gaplessAfterReport(0, 200, Optional.of(100L))).isEqualTo(200);
    assertThat(gaplessAfterReport(0, 400, Optional.of(300L))).isEqualTo(200);
    assertThat(gaplessAfterReport(0, 500, Optional.of(0L))).isEqualTo(200);

    volume.commit(n -> n.sizes().beginTruncate(file, 150, 0, Optional.empty()));
    assertThat(gaplessAfterReport(1, 160, Optional.of(150L))).isEqualTo(160);
  }

  @Test
  void aReportOfNoGapsCountsOnlyForTheWholeFileInItsEpoch() {
    Optional<Long> noGaps = Optional.of(VolumeCommand.ReportSize.NO_GAPS);
    assertThat(gaplessAfterReport(0, 400, Optional.of(300L))).isZero();

    assertThat(gaplessAfterReport(0, 300, noGaps)).isZero();
    assertThat(gaplessAfterReport(0, 400, noGaps)).isEqualTo(400);

    volume.commit(n -> n.sizes().beginTruncate(file, 0, 0, Optional.empty()));
    volume.commit(n -> n.endTruncate(file, 1));
    assertThat(gaplessAfterReport(1, 400, Optional.of(300L))).isZero();
    assertThat(gaplessAfterReport(0, 400, noGaps)).isZero();
  }

  @Test
  void aClientThatMayHavePunchedHolesResetsTheGaplessLengthInAnyEpoch() {
    assertThat(gaplessAfterReport(0, 100, Optional.of(0L))).isEqualTo(100);
    volume.commit(n -> n.sizes().beginTruncate(file, 50, 0, Optional.empty()));
    volume.commit(n -> n.endTruncate(file, 1));

    assertThat(gaplessAfterReport(0, 100, Optional.empty())).isZero();
  }

  private long gaplessAfterReport(int epoch, long sizeBytes, Optional<Long> gaplessFrom) {
    volume.commit(
        n -> n.sizes().reportSize(file, epoch, sizeBytes, Optional.empty(), false, gaplessFrom));
    return volume.namespace().describe(file).orThrow().gaplessBytes();
  }

  @Test
  void reportAfterLostTruncateFails() {
    volume.assertRefused(
        Errno.EIO,
        n -> n.sizes().reportSize(file, 1, 4_096, Optional.empty(), false, Optional.empty()));
  }

  @Test
  void extensionWithoutWritersDiscardsDataBeyondOldSize() {
    volume.grow(file, 4_096);

    volume.commit(n -> n.sizes().beginTruncate(file, 16_384, 0, Optional.empty()));

    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(1, 4_096));
    assertThat(attributes().sizeBytes()).isEqualTo(16_384);
  }

  @Test
  void extensionKeepsUnreportedWrites() {
    volume.grow(file, 4_096);

    volume.commit(n -> n.sizes().beginTruncate(file, 16_384, 9_000, Optional.empty()));

    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(1, 9_000));
  }

  @Test
  void staleReportWaitsForPendingTruncate() {
    volume.grow(file, 10_000);
    volume.commit(n -> n.sizes().beginTruncate(file, 0, Long.MAX_VALUE, Optional.empty()));

    volume.assertRefused(
        Errno.EAGAIN,
        n -> n.sizes().reportSize(file, 0, 20_000, Optional.empty(), false, Optional.empty()));
  }

  @Test
  void laterWriteKeepsPendingTruncateSize() {
    volume.grow(file, 10_000);
    volume.commit(n -> n.sizes().beginTruncate(file, 0, Long.MAX_VALUE, Optional.empty()));

    volume.grow(file, 5_000);

    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(1, 0));
    assertThat(attributes().sizeBytes()).isEqualTo(5_000);
  }

  @Test
  void endOfOlderTruncateKeepsNewerOnePending() {
    volume.commit(n -> n.sizes().beginTruncate(file, 1, Long.MAX_VALUE, Optional.empty()));
    volume.commit(n -> n.endTruncate(file, 1));
    volume.commit(n -> n.sizes().beginTruncate(file, 2, Long.MAX_VALUE, Optional.empty()));

    volume.commit(n -> n.endTruncate(file, 1));

    assertThat(pendingTruncate()).isEqualTo(new PendingTruncate(2, 2));
  }

  @Test
  void reportFromBeforeTruncateIsIgnored() {
    volume.grow(file, 10_000);
    volume.commit(n -> n.sizes().beginTruncate(file, 0, Long.MAX_VALUE, Optional.empty()));
    volume.commit(n -> n.endTruncate(file, 1));
    Attributes before = attributes();

    FileTime later = new FileTime(1_000_000, 0);
    Attributes answered =
        volume.commit(
            n ->
                n.sizes().reportSize(file, 0, 20_000, Optional.of(later), false, Optional.empty()));

    assertThat(answered).isEqualTo(before);
    assertThat(attributes()).isEqualTo(before);
  }

  @Test
  void lateReportDoesNotRewindMtime() {
    FileTime earlier = volume.now();
    volume.file("another");
    FileTime later = volume.now();
    volume.commit(
        n -> n.sizes().reportSize(file, 0, 20, Optional.of(later), false, Optional.empty()));

    volume.commit(
        n -> n.sizes().reportSize(file, 0, 10, Optional.of(earlier), false, Optional.empty()));

    assertThat(attributes().mtime()).isEqualTo(later);
  }

  /** The writer's clock is behind that of the previous writer. */
  @Test
  void overwriteWithOlderMtimeAdvancesCtime() {
    FileTime behind = volume.now();
    volume.file("another");
    FileTime ahead = new FileTime(volume.now().seconds() + 1, 0);
    volume.commit(
        n -> n.sizes().reportSize(file, 0, 20, Optional.of(ahead), false, Optional.empty()));
    Attributes copied = attributes();

    volume.commit(
        n -> n.sizes().reportSize(file, 0, 20, Optional.of(behind), false, Optional.empty()));

    assertThat(attributes().mtime()).isEqualTo(copied.mtime());
    assertThat(attributes().ctime()).isGreaterThan(copied.ctime());

    Attributes after = attributes();
    volume.commit(
        n ->
            n.sizes()
                .reportSize(
                    file,
                    0,
                    30,
                    Optional.of(after.mtime()),
                    false,
                    Optional.empty())); // changes only the size
    assertThat(attributes()).isEqualTo(after.withSize(30, 0));
  }

  /** This happens with two clients whose clocks lag, or a write superseded by an explicit mtime. */
  @Test
  void overwriteWithoutNewMtimeAdvancesCtime() {
    volume.grow(file, 20);
    Attributes copied = attributes();

    volume.commit(
        n ->
            n.sizes()
                .reportSize(file, 0, 20, Optional.of(copied.mtime()), false, Optional.empty()));
    Attributes sameTime = attributes();
    volume.commit(
        n -> n.sizes().reportSize(file, 0, 20, Optional.empty(), false, Optional.empty()));

    assertThat(sameTime.mtime()).isEqualTo(copied.mtime());
    assertThat(sameTime.ctime()).isGreaterThan(copied.ctime());
    assertThat(attributes().mtime()).isEqualTo(copied.mtime());
    assertThat(attributes().ctime()).isGreaterThan(sameTime.ctime());
  }

  @Test
  void writeResetsFutureMtime() {
    volume.commit(
        n ->
            n.attributes()
                .setAttributes(
                    file,
                    AttributeChange.NONE.withMtime(new FileTime(volume.now().seconds() + 99, 0))));
    FileTime written = volume.now();

    volume.commit(
        n -> n.sizes().reportSize(file, 0, 10, Optional.of(written), false, Optional.empty()));

    assertThat(attributes().mtime()).isEqualTo(written);
  }

  @Test
  void staleReportStillClearsPrivileges() {
    long program =
        volume
            .commit(n -> n.creates().createFile(ROOT, Name.of("program"), 06755, Caller.ROOT, true))
            .file()
            .attributes()
            .inode();
    volume.commit(n -> n.sizes().beginTruncate(program, 0, Long.MAX_VALUE, Optional.empty()));
    FileTime truncated = volume.now();
    volume.commit(n -> n.endTruncate(program, 1));

    Attributes a =
        volume.commit(
            n ->
                n.sizes()
                    .reportSize(
                        program, 0, 9, Optional.of(new FileTime(1, 0)), true, Optional.empty()));

    assertThat(a.mode()).isEqualTo(0100755);
    assertThat(a.mtime()).isEqualTo(truncated);
    assertThat(volume.namespace().attributes(program).orThrow()).isEqualTo(a);
  }

  @Test
  void lateAtimeUpdateDoesNotRewindCtime() {
    Attributes read = attributes();
    Attributes changed =
        volume.commit(n -> n.attributes().setAttributes(file, AttributeChange.NONE.withMode(0600)));

    FileTime access = volume.now();
    volume.commit(
        n ->
            n.attributes()
                .setAttributes(
                    file, AttributeChange.NONE.withAtime(access).withCtime(read.ctime())));

    assertThat(attributes().atime()).isEqualTo(access);
    assertThat(attributes().ctime()).isEqualTo(changed.ctime());
  }

  @Test
  void setGidIsClearedOnRequestWithoutGroupExecute() {
    AttributeChange taking = AttributeChange.NONE.withClearPrivileges();
    volume.commit(n -> n.attributes().setAttributes(file, AttributeChange.NONE.withMode(02644)));

    assertThat(volume.commit(n -> n.attributes().setAttributes(file, taking)).mode())
        .isEqualTo(0102644);
    assertThat(
            volume.commit(n -> n.attributes().setAttributes(file, taking.withClearSetGid())).mode())
        .isEqualTo(0100644);
  }

  @Test
  void usedBytesFollowSizes() {
    volume.grow(file, 10_000);
    volume.grow(volume.file("other"), 500);
    assertThat(volume.usedBytes()).isEqualTo(10_500);

    volume.commit(n -> n.sizes().beginTruncate(file, 3_000, Long.MAX_VALUE, Optional.empty()));
    assertThat(volume.usedBytes()).isEqualTo(3_500);
  }

  @Test
  void usedBytesAreFreeOnceAFileIsGone() {
    volume.grow(file, 10_000);
    volume.grow(volume.file("other"), 500);

    volume.commit(n -> n.unlinks().unlink(ROOT, FILE));
    assertThat(volume.usedBytes()).as("it may still be open").isEqualTo(10_500);

    volume.commit(n -> n.unlinks().releaseOrphan(file));
    assertThat(volume.usedBytes()).isEqualTo(500);
    volume.commit(n -> n.unlinks().releaseOrphan(file));
    assertThat(volume.usedBytes()).as("of a repeated release").isEqualTo(500);
  }

  @Test
  void usedBytesAreFreeOnceARenameHasReplacedAFile() {
    volume.grow(file, 10_000);
    volume.grow(volume.file("other"), 500);

    volume.commit(n -> n.renames().rename(ROOT, Name.of("other"), ROOT, FILE, RenameMode.REPLACE));
    volume.commit(n -> n.unlinks().releaseOrphan(file));

    assertThat(volume.usedBytes()).isEqualTo(500);
  }

  @Test
  void targetsOfSymlinksAreNotCounted() {
    Name name = Name.of("link");
    volume.commit(n -> n.creates().makeSymlink(ROOT, name, new byte[100], Caller.ROOT));
    volume.grow(file, 7);

    volume.commit(n -> n.unlinks().unlink(ROOT, name));

    assertThat(volume.usedBytes()).isEqualTo(7);
  }
}

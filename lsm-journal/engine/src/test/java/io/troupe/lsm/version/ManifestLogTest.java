package io.troupe.lsm.version;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Index;
import io.troupe.lsm.disk.SimLsmDisk;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManifestLogTest {

  private final SimLsmDisk disk = new SimLsmDisk(1, 1L << 30);

  @Test
  void readsWhatWasWritten() throws IOException {
    write();

    LsmTreeVersion version = ManifestLog.load(disk).orElseThrow();

    assertThat(version.indices()).containsExactly(new Index("näme", 0));
    assertThat(version.flushedSequence()).isEqualTo(20);
    assertThat(version.walFrom()).isEqualTo(4);
    assertThat(version.nextFile()).isEqualTo(9);
    assertThat(version.level(0, 0)).isEmpty();
    SstableMetadata table = version.level(0, 1).getFirst();
    assertThat(table.number()).isEqualTo(6);
    assertThat(table.smallest()).isEqualTo(new byte[] {1, 2});
    assertThat(table.largest()).isEqualTo(new byte[4096]);
    assertThat(table.highestSequence()).isEqualTo(17);
  }

  @Test
  void discardsTornTailButRejectsEarlierCorruption() throws IOException {
    int[] ends = write();
    String file = ManifestFormat.fileName(1);

    disk.corrupt(file, ends[1] + 40);
    assertThat(ManifestLog.load(disk).orElseThrow().level(0, 0)).hasSize(1);

    disk.corrupt(file, ends[1] + 40);
    disk.corrupt(file, ends[0] + 40);
    assertThatThrownBy(() -> ManifestLog.load(disk))
        .isInstanceOfSatisfying(
            CorruptionException.class,
            e -> {
              assertThat(e.file()).isEqualTo(file);
              assertThat(e.offset()).isEqualTo(ends[0]);
            });
  }

  /** Any subset of the unsynced directory changes may survive. */
  @Test
  void manifestSwitchIsAtomicUnderPowerLoss() throws IOException {
    write();
    LsmTreeVersion next =
        LsmTreeVersion.empty().apply(new VersionEdit(List.of(), List.of(), List.of(), 21, 5, 9));
    boolean interrupted = true;
    for (long at = 0; interrupted; at++) {
      for (int outcome = 0; outcome < 60; outcome++) {
        SimLsmDisk each = disk.afterPowerLoss().losePowerAt(at);
        try {
          ManifestLog.create(each, next, 2).close();
          interrupted = false;
        } catch (SimLsmDisk.PowerLoss e) {
          interrupted = true;
        }
        LsmTreeVersion found = ManifestLog.load(each.afterPowerLoss()).orElseThrow();
        assertThat(found.flushedSequence()).isIn(20L, 21L);
        assertThat(found.flushedSequence() == 21 || interrupted).isTrue();
      }
    }
  }

  /** Writes three edits and returns the offsets of the second and third. */
  private int[] write() throws IOException {
    var table =
        new SstableMetadata(6, 0, 100, 10, 3, 0, 11, 17, new byte[] {1, 2}, new byte[4096], false);
    var first = LsmTreeVersion.empty().asEdit();
    var second =
        new VersionEdit(
            List.of(new Index("näme", 0)),
            List.of(new VersionEdit.Added(0, table)),
            List.of(),
            20,
            3,
            9);
    var third =
        new VersionEdit(
            List.of(),
            List.of(new VersionEdit.Added(1, table)),
            List.of(new VersionEdit.Removed(0, 0, 6)),
            0,
            4,
            0);
    try (ManifestLog manifest = ManifestLog.create(disk, LsmTreeVersion.empty(), 1)) {
      manifest.append(second);
      manifest.append(third);
    }
    int secondAt = ManifestFormat.encode(first, 1, 0).remaining();
    return new int[] {secondAt, secondAt + ManifestFormat.encode(second, 1, 1).remaining()};
  }
}

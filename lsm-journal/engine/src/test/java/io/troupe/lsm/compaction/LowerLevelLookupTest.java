package io.troupe.lsm.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that exactly the lower levels are consulted before a tombstone is dropped. */
class LowerLevelLookupTest {

  private static final byte[] BEFORE = {1};
  private static final byte[] KEY = {5};
  private static final byte[] AFTER = {9};

  @Test
  void checksKeysOnlyInLowerLevels() throws IOException {
    for (int below = -1; below < LsmTreeVersion.LEVELS; below++) {
      for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
        LowerLevelKeyProbe deeper = deeper(level, below, true);

        assertThat(deeper.mayHave(BEFORE, 1)).isFalse();
        assertThat(deeper.mayHave(KEY, 1))
            .as("level %s, below %s", level, below)
            .isEqualTo(level > below);
        assertThat(deeper.mayHave(AFTER, 1)).isFalse();
      }
    }
  }

  @Test
  void checksRangesOnlyInLowerLevels() {
    for (int below = -1; below < LsmTreeVersion.LEVELS; below++) {
      for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
        LowerLevelKeyProbe deeper = deeper(level, below, false);

        assertThat(deeper.overlaps(BEFORE, KEY)).isFalse();
        assertThat(deeper.overlaps(BEFORE, AFTER))
            .as("level %s, below %s", level, below)
            .isEqualTo(level > below);
        assertThat(deeper.overlaps(KEY, AFTER)).isEqualTo(level > below);
        assertThat(deeper.overlaps(new byte[] {6}, AFTER)).isFalse();
      }
    }
  }

  @Test
  void ignoresTableWhoseFilterRejectsKey() throws IOException {
    assertThat(deeper(LsmTreeVersion.LEVELS - 1, 3, false).mayHave(KEY, 1)).isFalse();
  }

  /** Creates a checker over a single table with a single key. */
  private static LowerLevelKeyProbe deeper(int level, int below, boolean has) {
    var table = new SstableMetadata(1, 0, 100, 1, 0, 0, 1, 9, KEY, KEY, false);
    LsmTreeVersion version =
        LsmTreeVersion.empty()
            .apply(
                new VersionEdit(
                    List.of(), List.of(new VersionEdit.Added(level, table)), List.of(), 0, 0, 0));
    return new LowerLevelKeyProbe(version, 0, below, (number, key, length) -> has);
  }
}

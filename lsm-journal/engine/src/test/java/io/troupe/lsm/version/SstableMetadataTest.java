package io.troupe.lsm.version;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SstableMetadataTest {

  @Test
  void classifiesKeysAgainstTableBounds() {
    for (boolean openEnd : new boolean[] {false, true}) {
      var table =
          new SstableMetadata(1, 0, 9, 2, 0, 1, 1, 2, new byte[] {2}, new byte[] {5}, openEnd);
      for (byte i = 0; i < 8; i++) {
        byte[] key = {i};
        assertThat(table.endsBefore(key)).isEqualTo(openEnd ? i >= 5 : i > 5);
        assertThat(table.covers(key)).isEqualTo(i >= 2 && !table.endsBefore(key));
      }
    }
  }
}

package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RecordChangeSetTest {
  private record Large(int values) implements RecordedEvent {
    private static final byte[] VALUE = new byte[WriteBatch.MAX_VALUE_BYTES];

    @Override
    public List<RecordChange> changes() {
      return Collections.nCopies(values, RecordChange.put("t", new byte[] {1}, VALUE));
    }
  }

  @Test
  void oversizedWriteIsRejectedBeforeCommit(@TempDir Path dir) throws Exception {
    int most = WriteBatch.MAX_BYTES / WriteBatch.MAX_VALUE_BYTES - 1;
    try (Store store = Store.open(dir, StoreOptions.small())) {
      var changes = new RecordChangeSet(store);
      changes.add(new Large(most));

      assertThatThrownBy(() -> changes.add(new Large(1)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("in one atomic write");
    }
  }
}

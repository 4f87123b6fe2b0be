package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that a cursor never skips past a read error. */
class CursorFailureTest {

  private static final int KEYS = 400;

  @Test
  void everyLaterMoveRepeatsTheError() throws IOException {
    for (boolean descending : new boolean[] {false, true}) {
      SimLsmDisk disk = store();
      SstableMetadata table = ManifestLog.load(disk).orElseThrow().all().getFirst();
      disk.corrupt(SstableFormat.fileName(table.number()), (int) table.bytes() / 3);
      try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small());
          Cursor cursor = engine.cursor(engine.index("a"), KeyRange.all(), -1, descending)) {
        int last = descending ? KEYS : -1;
        StoreException first = null;
        while (first == null) {
          try {
            assertThat(cursor.next()).as("a move behind key %s", last).isTrue();
            last += descending ? -1 : 1;
            assertThat(cursor.key()).isEqualTo(key(last));
          } catch (StoreException e) {
            first = e;
          }
        }
        assertThat(first.kind()).isEqualTo(StoreException.Kind.CORRUPT);
        for (int i = 0; i < 3; i++) {
          assertThatThrownBy(cursor::next).hasMessage(first.getMessage());
          assertThatThrownBy(cursor::value).isInstanceOf(IllegalStateException.class);
        }
      }
    }
  }

  /** Creates a store with one table of many blocks. */
  private static SimLsmDisk store() throws IOException {
    var disk = new SimLsmDisk(1, 1L << 30);
    try (LsmEngine engine = SingleThreadedEngineDriver.open(disk, StoreOptions.small())) {
      for (int i = 0; i < KEYS; i++) {
        var batch = new WriteBatch().put(engine.index("a"), key(i), new byte[500]);
        SingleThreadedEngineDriver.write(engine, List.of(batch), Durability.OS);
      }
      engine.rotate();
      SingleThreadedEngineDriver.runBackgroundWork(engine);
    }
    return disk;
  }

  private static byte[] key(int number) {
    return bytes(String.format("%04d", number));
  }
}

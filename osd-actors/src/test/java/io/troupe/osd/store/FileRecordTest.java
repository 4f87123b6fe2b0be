package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.Synced;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class FileRecordTest {
  static Stream<FileRecord> records() {
    FileRecord cut = FileRecord.NEW.truncated(3, 7).truncated(4, 9);
    return Stream.of(
            FileRecord.NEW,
            cut,
            cut.cleared(),
            cut.wholeFrom(5),
            cut.missingTruncates(),
            cut.mayMissTruncates(true),
            cut.missingTruncates().mayMissTruncates(true),
            cut.deleted(1_000))
        .flatMap(
            r ->
                Stream.of(
                    r,
                    r.residing(new Residence.Here(2)),
                    r.residing(new Residence.Comes(3, Optional.empty())),
                    r.residing(new Residence.Comes(3, Optional.of(OsdId.ofSet(4)))),
                    r.residing(new Residence.Goes(4, OsdId.ofSet(5))),
                    r.residing(new Residence.Gone(6, OsdId.ofSet(7), new Synced(-8, 9), false)),
                    r.residing(
                        new Residence.Gone(6, OsdId.ofSet(7), new Synced(-8, 9), true),
                        List.of(
                            new FormerOsd(OsdId.ofSet(8), new Synced(1, -2)),
                            new FormerOsd(OsdId.ofSet(9), new Synced(3, 4))))));
  }

  @ParameterizedTest
  @MethodSource("records")
  void areReadAsTheyWereWritten(FileRecord record) {
    assertThat(FileRecord.decode(record.encode())).isEqualTo(record);
  }

  /** Older releases must be able to read the records of files that never migrated. */
  @Test
  void areAsEverWhereNothingMoved() {
    assertThat(HexFormat.of().formatHex(FileRecord.NEW.truncated(3, 7).cleared().encode()))
        .isEqualTo("0100000003");
    assertThat(HexFormat.of().formatHex(FileRecord.NEW.truncated(3, 7).encode()))
        .isEqualTo("0200000003ffffffffffffffffffffffffffffffff01" + "000000000000000700000003");
  }
}

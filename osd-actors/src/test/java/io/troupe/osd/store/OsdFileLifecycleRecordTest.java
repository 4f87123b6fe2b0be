package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class OsdFileLifecycleRecordTest {
  static Stream<OsdFileLifecycleRecord> records() {
    OsdFileLifecycleRecord truncated =
        OsdFileLifecycleRecord.NEW.truncated(3, 7, 0).truncated(4, 9, 0);
    OsdFileLifecycleRecord afterSnapshot = OsdFileLifecycleRecord.NEW.truncated(3, 7, 70_000);
    return Stream.of(
            OsdFileLifecycleRecord.NEW,
            truncated,
            truncated.purged(),
            truncated.intactFrom(5),
            truncated.missingTruncates(),
            truncated.mayMissTruncates(true),
            truncated.missingTruncates().mayMissTruncates(true),
            afterSnapshot,
            afterSnapshot.missingTruncates(),
            afterSnapshot.mayMissTruncates(true),
            afterSnapshot.missingTruncates().mayMissTruncates(true),
            truncated.deleted(1_000))
        .flatMap(
            r ->
                Stream.of(
                    r,
                    r.withMigrationState(new MigrationState.Local(2), r.formerOsds()),
                    r.withMigrationState(
                        new MigrationState.Incoming(3, Optional.empty()), r.formerOsds()),
                    r.withMigrationState(
                        new MigrationState.Incoming(3, Optional.of(OsdId.ofSet(4))),
                        r.formerOsds()),
                    r.withMigrationState(
                        new MigrationState.Outgoing(4, OsdId.ofSet(5), List.of()), r.formerOsds()),
                    r.withMigrationState(
                        new MigrationState.Migrated(
                            6, OsdId.ofSet(7), new DataSyncReply(-8, 9, false), false, List.of()),
                        r.formerOsds()),
                    r.withMigrationState(
                        new MigrationState.Migrated(
                            6,
                            OsdId.ofSet(7),
                            new DataSyncReply(-8, 9, false),
                            true,
                            List.of(
                                new PartSplit(5, OsdId.ofSet(2).inPart(9)),
                                new PartSplit(1L << 40, OsdId.ofSet(3).inPart(31)))),
                        List.of(
                            new MigrationSourceOsd(OsdId.ofSet(8), new DataSyncReply(1, -2, false)),
                            new MigrationSourceOsd(
                                OsdId.ofSet(9), new DataSyncReply(3, 4, false))))))
        .flatMap(
            r ->
                Stream.of(
                    r, r.withFences(List.of(new LayoutFence(2, 7), new LayoutFence(5, 1L << 33)))));
  }

  @ParameterizedTest
  @MethodSource("records")
  void encodingRoundTrips(OsdFileLifecycleRecord record) {
    assertThat(OsdFileLifecycleRecord.decode(record.encode())).isEqualTo(record);
  }

  @Test
  void theRecordsCoverEveryFormat() {
    assertThat(records().map(r -> (int) r.encode()[0]).distinct().sorted())
        .isEqualTo(IntStream.rangeClosed(1, 33).boxed().toList());
  }

  /** Older releases must be able to read the records of files that never migrated. */
  @Test
  void unmigratedFilesKeepTheOldFormat() {
    assertThat(
            HexFormat.of()
                .formatHex(OsdFileLifecycleRecord.NEW.truncated(3, 7, 0).purged().encode()))
        .isEqualTo("0100000003");
    assertThat(HexFormat.of().formatHex(OsdFileLifecycleRecord.NEW.truncated(3, 7, 0).encode()))
        .isEqualTo("0200000003ffffffffffffffffffffffffffffffff01" + "000000000000000700000003");
  }
}

package io.troupe.node.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.gateway.history.PathChange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SnapshotOutputTest {
  @Test
  void theListShowsWhatNeedsAttention() {
    SnapshotList list =
        new SnapshotList(
            List.of(
                new SnapshotInfo(
                    1,
                    "monday",
                    FileTime.EPOCH,
                    SnapshotInfo.Origin.MANUAL,
                    List.of("mount\033[2J"))),
            2,
            Optional.of(
                new SnapshotSchedule(Duration.ofMinutes(90), RetentionPolicy.parse("24h,7d"))),
            Optional.of("no space"),
            Optional.empty());

    assertThat(SnapshotListCommand.toText(list, Optional.of(Map.of(1, 2048L))))
        .containsExactly(
            "NAME    CREATED               ORIGIN    EXCLUSIVE",
                "monday  1970-01-01T00:00:00Z  manual      2.0 KiB",
            "snapshot monday may lack the latest changes of mount\\x1b[2J, which did not respond in time",
                "schedule: every 90min, keep 24h,7d",
            "the last scheduled snapshot failed: no space",
                "still freeing the space of 2 removed snapshots");
    assertThat(SnapshotListCommand.toText(list, Optional.empty()).get(1)).endsWith(" -");
  }

  @Test
  void pathsAreEscaped() {
    assertThat(
            SnapshotDiffCommand.toText(
                new PathChange(
                    PathChange.Kind.RENAMED,
                    FileType.DIRECTORY,
                    "/new\nline",
                    Optional.of("/old"))))
        .isEqualTo("renamed   /old/ -> /new\\x0aline/");
  }

  @Test
  void intervalsNeedAnUnambiguousUnit() {
    assertThat(new IntervalConverter().convert("15min")).hasMinutes(15);
    for (String wrong : List.of("5m", "0s", "60", "-1h", "", "99999999999999999999w")) {
      assertThatThrownBy(() -> new IntervalConverter().convert(wrong))
          .hasMessageContaining("is not an interval");
    }
  }

  @Test
  void aPolicyMustLeaveRoomForTheNextSnapshot() {
    assertThat(new SnapshotScheduleCommand.RetentionConverter().convert("999").maxKept())
        .isEqualTo(999);
    assertThatThrownBy(() -> new SnapshotScheduleCommand.RetentionConverter().convert("900h,100d"))
        .hasMessageContaining("at most 999");
  }
}

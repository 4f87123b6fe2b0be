package io.troupe.node.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.Requester;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MergingAuditLogReaderTest {
  private final List<List<AuditEntry>> logs = List.of(new ArrayList<>(), new ArrayList<>());
  private final List<Long> lost = new ArrayList<>();
  private int dropped;

  private MergingAuditLogReader reader() {
    return new MergingAuditLogReader(
        logs.size(),
        (partition, from) -> {
          List<AuditEntry> log = logs.get(partition);
          int first = (int) Math.max(from, partition == 0 ? dropped + 1 : 1);
          return new AuditPage(
              first, log.subList(first - 1, Math.min(log.size(), first + 1)), log.size() + 1);
        },
        lost::add);
  }

  private void append(int partition, int... seconds) {
    Arrays.stream(seconds)
        .forEach(
            s ->
                logs.get(partition)
                    .add(
                        AuditEntry.ofUse(Requester.UNKNOWN, 2, PermissionBits.READ)
                            .at(new FileTime(s, 0))));
  }

  private static List<Long> readRemaining(MergingAuditLogReader reader)
      throws InterruptedException {
    List<Long> seconds = new ArrayList<>();
    for (Optional<AuditEntry> e = reader.next(); e.isPresent(); e = reader.next()) {
      seconds.add(e.get().at().seconds());
    }
    return seconds;
  }

  @Test
  void mergesPartitionsByTimeAndResumesAfterCursor() throws InterruptedException {
    append(0, 1, 4, 5, 6);
    append(1, 2, 3, 7);
    MergingAuditLogReader first = reader();
    assertThat(readRemaining(first)).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);

    append(1, 8);
    MergingAuditLogReader second = reader();
    second.seek(first.cursor());

    assertThat(readRemaining(second)).containsExactly(8L);
    assertThat(readRemaining(first)).containsExactly(8L);
  }

  @Test
  void reportsNumberOfDroppedEntries() throws InterruptedException {
    append(0, 1, 2, 3);
    dropped = 2;

    assertThat(readRemaining(reader())).containsExactly(3L);
    assertThat(lost).containsExactly(2L);
  }
}

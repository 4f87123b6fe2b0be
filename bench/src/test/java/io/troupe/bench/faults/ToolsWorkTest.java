package io.troupe.bench.faults;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.bench.report.WrongResult;
import io.troupe.testkit.Prerequisite;
import io.troupe.testkit.Requires;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the Git and SQLite workloads detect lost data. */
final class ToolsWorkTest {
  private static final long SECONDS = 60;

  @TempDir Path dir;

  @Test
  @Requires(Prerequisite.SQLITE)
  void aDatabaseThatHasLostARowIsFound() throws Exception {
    SqliteWork work =
        SqliteWork.start(List.of(dir.resolve("sqlite")), Duration.ofMillis(1)).getFirst();
    work.awaitProgress(SECONDS);
    work.stop();

    work.pause(SECONDS);
    work.verify(dir);
    work.goOn();
    String ignored =
        Tool.run(
            dir.resolve("sqlite"),
            List.of("sqlite3", "numbers.db", "delete from numbers where n = 1"));

    assertThatThrownBy(() -> work.compare(dir.resolve("sqlite")))
        .isInstanceOf(WrongResult.class)
        .hasMessageContaining("missing [1]");
  }

  @Test
  @Requires(Prerequisite.GIT)
  void aRepositoryThatHasLostItsLastCommitIsFound() throws Exception {
    GitWork work = GitWork.start(List.of(dir.resolve("git")), Duration.ofMillis(1));
    work.awaitProgress(SECONDS);
    work.stop();

    work.pause(SECONDS);
    work.verify(dir);
    work.goOn();
    String ignored =
        Tool.run(dir.resolve("git"), List.of("git", "reset", "--quiet", "--soft", "HEAD~1"));

    assertThatThrownBy(() -> work.compare(dir.resolve("git")))
        .isInstanceOf(WrongResult.class)
        .hasMessageContaining("missing [change");
    Files.delete(dir.resolve("git/.git/HEAD"));
    assertThatThrownBy(() -> work.compare(dir.resolve("git"))).hasMessageContaining("git");
  }
}

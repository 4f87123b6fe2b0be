package io.troupe.bench.faults;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the Git and SQLite workloads detect lost data. */
final class ExternalToolWorkloadTest {
  private static final long SECONDS = 60;

  @TempDir Path dir;

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SQLITE)
  void detectsLostSqliteRow() throws Exception {
    SqliteInsertWorkload work =
        SqliteInsertWorkload.start(List.of(dir.resolve("sqlite")), Duration.ofMillis(1)).getFirst();
    work.awaitProgress(SECONDS);
    work.stop();

    work.pause(SECONDS);
    work.verify(dir);
    work.resume();
    String ignored =
        ExternalToolRunner.run(
            dir.resolve("sqlite"),
            List.of("sqlite3", "numbers.db", "delete from numbers where n = 1"));

    assertThatThrownBy(() -> work.compare(dir.resolve("sqlite")))
        .isInstanceOf(DataMismatchException.class)
        .hasMessageContaining("missing [1]");
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.GIT)
  void detectsLostGitCommit() throws Exception {
    GitCommitWorkload work =
        GitCommitWorkload.start(List.of(dir.resolve("git")), Duration.ofMillis(1));
    work.awaitProgress(SECONDS);
    work.stop();

    work.pause(SECONDS);
    work.verify(dir);
    work.resume();
    String ignored =
        ExternalToolRunner.run(
            dir.resolve("git"), List.of("git", "reset", "--quiet", "--soft", "HEAD~1"));

    assertThatThrownBy(() -> work.compare(dir.resolve("git")))
        .isInstanceOf(DataMismatchException.class)
        .hasMessageContaining("missing [change");
    Files.delete(dir.resolve("git/.git/HEAD"));
    assertThatThrownBy(() -> work.compare(dir.resolve("git"))).hasMessageContaining("git");
  }
}

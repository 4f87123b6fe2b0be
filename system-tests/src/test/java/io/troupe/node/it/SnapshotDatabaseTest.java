package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * SQLite and PostgreSQL commit transactions on a mount while snapshots are taken. A copy of each
 * snapshot must open by crash recovery, with all transactions that were committed before it.
 */
@LongTest
@RequiresMount
@RequiresTestPrerequisite({TestPrerequisite.SQLITE, TestPrerequisite.POSTGRESQL})
@Timeout(1800)
final class SnapshotDatabaseTest {
  private static final int SNAPSHOTS = TestSizeSelector.of(3, 100);
  private static final int COMMITS_BETWEEN_SNAPSHOTS = 10;

  /** The last transaction of each database before a snapshot was requested. */
  private record Acknowledged(String snapshot, int wal, int journal, int postgres) {}

  @TempDir Path dir;

  @Test
  void eachSnapshotRecoversWithAllEarlierTransactions() throws Exception {
    Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwxr-xr-x"));
    try (MultiMountFixture volume = new MultiMountFixture(dir);
        TroupeClient client = volume.client();
        TroupeVolume home = client.openVolume("home").toCompletableFuture().get()) {
      Path mount = volume.mount("home");
      PostgreSqlServer.initialize(dir.resolve("postgres"));
      ShellRunner.run(dir, "cp -a postgres '" + mount + "'");

      List<Acknowledged> snapshots = takeUnderLoad(mount, home.snapshots());

      for (Acknowledged snapshot : snapshots) {
        verify(volume.first(), snapshot);
      }
    }
  }

  private List<Acknowledged> takeUnderLoad(Path mount, VolumeSnapshots snapshots) throws Exception {
    List<Acknowledged> taken = new ArrayList<>();
    try (PostgreSqlServer server =
            new PostgreSqlServer(mount.resolve("postgres"), dir.resolve("run"), "");
        SqlTransactionWriter postgres =
            new SqlTransactionWriter(server.client(), "CREATE EXTENSION amcheck;", "CHECKPOINT;");
        SqlTransactionWriter wal = sqlite(mount.resolve("wal.db"), "WAL");
        SqlTransactionWriter journal = sqlite(mount.resolve("journal.db"), "DELETE")) {
      for (int i = 0; i < SNAPSHOTS; i++) {
        for (SqlTransactionWriter writer : List.of(postgres, wal, journal)) {
          writer.awaitCommits(COMMITS_BETWEEN_SNAPSHOTS);
        }
        Acknowledged before =
            new Acknowledged(
                "s" + i, wal.acknowledged(), journal.acknowledged(), postgres.acknowledged());
        assertThat(
                snapshots
                    .create(before.snapshot(), SnapshotInfo.Origin.MANUAL)
                    .toCompletableFuture()
                    .get()
                    .orThrow()
                    .leftOut())
            .isEmpty();
        taken.add(before);
      }
    }
    return taken;
  }

  /**
   * The WAL database never calls fsync, so only the snapshot keeps its writes complete and in
   * order.
   */
  private static SqlTransactionWriter sqlite(Path file, String journalMode) throws IOException {
    return new SqlTransactionWriter(
        List.of("sqlite3", "-bail", file.toString()),
        "PRAGMA journal_mode="
            + journalMode
            + "; PRAGMA synchronous="
            + (journalMode.equals("WAL") ? "OFF" : "FULL")
            + ";",
        "PRAGMA wal_checkpoint(RESTART);");
  }

  private void verify(Path mount, Acknowledged expected) throws IOException {
    Path copy = dir.resolve("copy");
    // The process in postmaster.pid has ended, but another one may have its number.
    ShellRunner.run(
        dir,
        "rm -rf copy && cp -a '"
            + mount.resolve(".snapshots").resolve(expected.snapshot())
            + "' copy && rm copy/postgres/postmaster.pid");
    verifySqlite(copy, "wal.db", expected.snapshot(), expected.wal());
    verifySqlite(copy, "journal.db", expected.snapshot(), expected.journal());
    try (PostgreSqlServer server =
        new PostgreSqlServer(copy.resolve("postgres"), dir.resolve("run"), "-c fsync=off")) {
      assertThat(server.log()).contains("automatic recovery in progress");
      assertThat(
              server.query(
                  "SELECT bt_index_parent_check('log_pkey', true), bt_index_parent_check('by_text', true), count(*) FROM verify_heapam('log');"))
          .isEqualTo("||0\n");
      assertComplete(
          server.query(SqlTransactionWriter.COUNTS),
          "PostgreSQL in " + expected.snapshot(),
          expected.postgres());
    }
  }

  private static void verifySqlite(Path directory, String file, String snapshot, int acknowledged) {
    assertThat(ShellRunner.run(directory, "sqlite3 " + file + " 'PRAGMA integrity_check'"))
        .as(file + " in " + snapshot)
        .isEqualTo("ok\n");
    assertComplete(
        ShellRunner.run(directory, "sqlite3 " + file + " '" + SqlTransactionWriter.COUNTS + "'"),
        file + " in " + snapshot,
        acknowledged);
  }

  private static void assertComplete(String counts, String database, int acknowledged) {
    List<Integer> numbers =
        Stream.of(counts.strip().split("\\|", -1)).map(Integer::valueOf).toList();
    assertThat(numbers).as(database).hasSize(3).containsOnly(numbers.getFirst());
    assertThat(numbers.getFirst()).as(database).isGreaterThanOrEqualTo(acknowledged);
  }
}

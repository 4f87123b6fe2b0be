package io.troupe.backup;

import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.FaultyS3Server.error;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.maintenance.BackupVerifier;
import io.troupe.backup.repository.FileFault;
import io.troupe.backup.restore.RestoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An object that is archived, or that the server has lost, costs only the files that need it. */
@Timeout(300)
final class S3UnreadableObjectTest {
  private static final FaultyS3Server.Fault ARCHIVED = error(403, "InvalidObjectState");

  private final List<String> notices = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final MemoryVolume volume = new MemoryVolume();
  @AutoClose private final FaultyS3Server server;
  @AutoClose private final S3Destination destination;
  private final BackupFixture backups;
  private final long oldFile;
  private final String oldPack;

  S3UnreadableObjectTest() throws IOException {
    server = new FaultyS3Server();
    destination =
        server.connect(
            new S3RetryPolicy(
                S3RetryPolicy.JOB_LIMIT,
                Duration.ofMinutes(1),
                notices::add,
                nanos::get,
                _ -> nanos.addAndGet(S3RetryPolicy.JOB_LIMIT.toNanos())));
    backups = new BackupFixture(volume, destination);
    oldFile = volume.addFile(ROOT, "old", randomBytes(1, 100_000));
    volume.addFile(ROOT, "small", randomBytes(2, 10_000));
    backups.backUp();
    oldPack =
        destination.list("packs").stream()
            .max(Comparator.comparingLong(Destination.StoredFile::sizeBytes))
            .orElseThrow()
            .name();
    volume.addFile(ROOT, "new", randomBytes(3, 1000));
    backups.backUp();
  }

  private void archive(String folder) {
    destination.list(folder).forEach(file -> server.readFaults.put(file.name(), ARCHIVED));
  }

  @ParameterizedTest
  @CsvSource({"403, InvalidObjectState, ARCHIVED", "500, InternalError, DAMAGED"})
  void restoreAndVerifyContinue(int status, String code, FileFault fault)
      throws InterruptedException {
    server.readFaults.put(oldPack, error(status, code));
    MemoryRestoreTarget target = new MemoryRestoreTarget();

    Set<AffectedPath> affected = backups.restore("2", target, RestoreOptions.DEFAULT);

    assertThat(affected).extracting(AffectedPath::path).containsExactlyInAnyOrder("/old", "/small");
    assertThat(target.tree()).containsOnlyKeys("", "/new");
    assertThat(volume.tree()).containsAllEntriesOf(target.tree());
    assertThat(backups.verify().problems())
        .containsExactly(
            new BackupVerifier.Problem(
                oldPack, fault, List.of(backups.find("1").name(), backups.find("2").name())));
    assertThat(Duration.ofNanos(nanos.get())).isLessThanOrEqualTo(S3RetryPolicy.JOB_LIMIT);
  }

  @Test
  void aRestoreIntoAnotherVolumeFetchesWhatAPartialOutageLeftOut() throws InterruptedException {
    server.readFaults.put(oldPack, error(500, "InternalError"));
    assertThat(backups.restore("2", new MemoryRestoreTarget(), RestoreOptions.DEFAULT)).hasSize(2);
    server.readFaults.clear();
    MemoryRestoreTarget target = new MemoryRestoreTarget();

    assertThat(backups.restore("2", target, RestoreOptions.DEFAULT)).isEmpty();

    assertThat(target.tree()).isEqualTo(volume.tree());
  }

  @Test
  void anOutageBeyondTheLimitIsNoDamage() {
    server.readFaults.put(oldPack, error(500, "InternalError"));
    server.readFaults.put("config", error(500, "InternalError"));

    assertThatThrownBy(
            () -> backups.restore("2", new MemoryRestoreTarget(), RestoreOptions.DEFAULT))
        .hasMessageContaining("InternalError");
  }

  @ParameterizedTest
  @CsvSource({"packs", "manifests"})
  void archivedBackupsAreNotGivenUp(String folder) {
    archive(folder);

    assertThat(backups.verify().problems())
        .extracting(BackupVerifier.Problem::fault)
        .containsOnly(FileFault.ARCHIVED);
    assertThatThrownBy(() -> backups.prune("1", true))
        .hasMessageEndingWith("a storage class that can be read");

    assertThat(notices).singleElement().asString().contains("is archived");
    assertThat(destination.list("manifests")).hasSize(2);
  }

  @Test
  void aBackupDoesNotBuildOnAnArchivedCatalog() {
    archive("packs");

    backups.backUp();

    assertThat(backups.tree("3")).isEqualTo(volume.tree());
  }

  @ParameterizedTest
  @CsvSource({"403, InvalidObjectState, is archived", "500, InternalError, check the destination"})
  void aPruneKeepsAnUnreadableBackupThatMayHoldTheLastWholeCopy(
      int status, String code, String message) {
    archive("packs");
    volume.badBytes.put(oldFile, 0L);
    assertThat(backups.backUp().unreadablePaths()).containsExactly("/old");
    server.readFaults.replaceAll((_, _) -> error(status, code));

    assertThatThrownBy(() -> backups.prune("1")).hasMessageContaining(message);

    assertThat(destination.list("manifests")).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource({"403, InvalidObjectState", "500, InternalError"})
  void aPruneKeepsTheDataOfAnUnreadableCheckpoint(int status, String code) {
    backups.backUp(new Share(1, 2));
    List<Destination.StoredFile> checkpoints = destination.list("checkpoints");
    List<Destination.StoredFile> packs = destination.list("packs");
    checkpoints.forEach(file -> server.readFaults.put(file.name(), error(status, code)));

    assertThatThrownBy(() -> backups.prune("1")).hasMessageContaining("an unfinished backup needs");

    assertThat(destination.list("checkpoints")).isEqualTo(checkpoints);
    assertThat(destination.list("packs")).isEqualTo(packs);
  }

  @Test
  void aPruneKeepsASparsePackThatIsArchived() {
    volume.write(oldFile, 0, randomBytes(4, 100_000));
    backups.backUp();
    server.readFaults.put(oldPack, ARCHIVED);

    assertThat(backups.prune("1").damagedPacks()).containsExactly(oldPack);

    server.readFaults.clear();
    assertThat(backups.tree("3")).isEqualTo(volume.tree());
  }
}

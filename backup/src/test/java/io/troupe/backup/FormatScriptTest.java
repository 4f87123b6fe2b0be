package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.backup.catalog.Share;
import io.troupe.backup.destination.DirectoryDestination;
import io.troupe.backup.repository.Repository;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the documented format with an independent reader. */
@RequiresTestPrerequisite(TestPrerequisite.PYTHON_BACKUP_LIBRARIES)
final class FormatScriptTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aScriptExtractsTheNewestBackup(boolean isEncrypted, @TempDir Path dir) throws Exception {
    MemoryVolume volume = BackupFixture.sampleVolume();
    Path password = Files.writeString(dir.resolve("password"), "pässword\n");
    BackupFixture backups =
        new BackupFixture(
            volume,
            Repository.openOrCreate(
                new DirectoryDestination(dir.resolve("dest")),
                Optional.of("pässword").filter(_ -> isEncrypted),
                "v"));
    backups.backUp();
    byte[] large = randomBytes(1, 2 * MIB + 7);
    volume.addFile(ROOT, "large", large);
    backups.backUp(new Share(1, 2));
    backups.backUp(new Share(2, 2));
    try (InputStream script =
        Objects.requireNonNull(getClass().getResourceAsStream("/read_backup.py"))) {
      Files.copy(script, dir.resolve("read_backup.py"));
    }

    Process python =
        new ProcessBuilder("/usr/bin/python3", "read_backup.py", "dest", "out", password.toString())
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(python.getInputStream().readAllBytes(), UTF_8);

    Path out = dir.resolve("out");
    assertThat(python.waitFor()).as(output).isZero();
    assertThat(output).contains("user.colour 726564");
    assertThat(Files.readAllBytes(out.resolve("large"))).isEqualTo(large);
    assertThat(out.resolve("dir/link")).isSymbolicLink().hasContent("secret words ".repeat(500));
    assertThat(Files.isSameFile(out.resolve("hard"), out.resolve("dir/text"))).isTrue();
    assertThat(Files.readAllBytes(out.resolve("sparse")))
        .hasSize(6 * MIB)
        .satisfies(
            bytes ->
                assertThat(Arrays.copyOfRange(bytes, 2 * MIB - 9, 2 * MIB + 91))
                    .isEqualTo(randomBytes(1, 100)));
    try (Stream<Path> paths = Files.walk(out)) {
      assertThat(paths.count()).isEqualTo(volume.tree().size());
    }
  }
}

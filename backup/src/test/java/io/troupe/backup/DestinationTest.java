package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DirectoryDestination;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.destination.S3Settings;
import io.troupe.backup.repository.Repository;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.SeaweedFsServer;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

final class DestinationTest {
  private static final S3RetryPolicy NO_RETRIES = new S3RetryPolicy(Duration.ZERO, _ -> {});

  @TempDir Path dir;

  private static void checkContract(Destination destination) {
    assertThat(destination.read("a/b/c")).isEmpty();
    assertThat(destination.read("a/b/c", 0, 5)).isEmpty();
    assertThat(destination.list("a")).isEmpty();
    assertThat(destination.create("a/b/c", new byte[] {1, 2, 3, 4}, 3)).isTrue();
    assertThat(destination.create("a/b/c", new byte[] {9})).isFalse();
    assertThat(destination.create("a/empty", new byte[0])).isTrue();
    assertThat(destination.create("ab/other", new byte[1])).isTrue();
    assertThat(destination.read("a/b/c").orElseThrow()).containsExactly(1, 2, 3);
    assertThat(destination.read("a/b/c", 1, 100).orElseThrow()).containsExactly(2, 3);
    assertThat(destination.read("a/b/c", 7, 1).orElseThrow()).isEmpty();
    assertThat(destination.list("a"))
        .containsExactly(
            new Destination.StoredFile("a/b/c", 3), new Destination.StoredFile("a/empty", 0));
    destination.replace("a/b/c", new byte[] {7});
    assertThat(destination.read("a/b/c").orElseThrow()).containsExactly(7);
    destination.delete("a/b/c");
    destination.delete("a/b/c");
    assertThat(destination.list("a")).hasSize(1);

    MemoryVolume volume = BackupFixture.sampleVolume();
    BackupFixture backups = new BackupFixture(volume, destination);
    volume.addFile(ROOT, "large", randomBytes(1, 5 * MIB));
    backups.backUp();
    volume.unlink(ROOT, "large");
    backups.backUp();
    assertThat(backups.prune("1").freedBytes()).isGreaterThan(4 * MIB);
    assertThat(backups.verify().problems()).isEmpty();
    assertThat(backups.tree("latest")).isEqualTo(volume.tree());
  }

  @Test
  void memory() {
    checkContract(new MemoryDestination());
  }

  @Test
  void directory() throws IOException {
    checkContract(new DirectoryDestination(dir.resolve("new/dest")));
    assertThat(dir.resolve("new/dest/tmp")).isEmptyDirectory();
    assertThat(Files.getPosixFilePermissions(dir.resolve("new/dest")))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.SEAWEEDFS)
  void s3() throws IOException {
    try (SeaweedFsServer server = new SeaweedFsServer(dir)) {
      server.createBucket("backups");
      try (Destination destination =
              new S3Destination(
                  "s3://backups/some/prefix/",
                  settings(server.port(), SeaweedFsServer.SECRET),
                  NO_RETRIES);
          Destination noBucket =
              new S3Destination(
                  "s3://missing/x", settings(server.port(), SeaweedFsServer.SECRET), NO_RETRIES);
          Destination denied =
              new S3Destination("s3://backups/x", settings(server.port(), "wrong"), NO_RETRIES)) {
        checkContract(destination);
        assertThatThrownBy(() -> Repository.open(noBucket, Optional.empty()))
            .hasMessageEndingWith("has no bucket missing; create the bucket first");
        assertThatThrownBy(() -> Repository.open(denied, Optional.empty()))
            .hasMessageContaining("denied access to s3://backups/x");
      }
    }
  }

  @Test
  void explainsAnUnreachableBucket()
      throws IOException { // The socket is bound but does not listen, so it refuses connections.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      try (Destination destination =
          new S3Destination(
              "s3://backups/x", settings(reserved.getLocalPort(), "secret"), NO_RETRIES)) {
        assertThatThrownBy(() -> Repository.open(destination, Optional.empty()))
            .isInstanceOf(BackupException.class)
            .hasMessageStartingWith("cannot reach s3://backups/x at http://127.0.0.1:")
            .hasMessageContaining("Connection refused");
      }
    }
  }

  @Test
  void hidesPacksInAnExistingDirectoryFromOtherUsers() throws IOException {
    Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwxr-xr-x"));

    new DirectoryDestination(dir).create("packs/ab/file", new byte[1]);

    for (String folder : List.of("packs", "tmp")) {
      assertThat(Files.getPosixFilePermissions(dir.resolve(folder)))
          .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }
  }

  @Test
  void aReplacedFileKeepsItsMode() throws IOException {
    DirectoryDestination destination = new DirectoryDestination(dir);
    destination.create("config", new byte[1]);
    Files.setPosixFilePermissions(
        dir.resolve("config"), PosixFilePermissions.fromString("r--r-----"));

    destination.replace("config", new byte[2]);

    assertThat(Files.getPosixFilePermissions(dir.resolve("config")))
        .isEqualTo(PosixFilePermissions.fromString("r--r-----"));
  }

  @Test
  void refusesAnEndpointWithCredentialsWithoutShowingThem() {
    assertThatThrownBy(
            () -> S3Settings.fromEnvironment(Optional.of("http://name:hunter2@127.0.0.1:9")))
        .hasMessageContaining("must not contain credentials")
        .hasMessageNotContaining("hunter2");
  }

  private static S3Settings settings(int port, String secret) {
    return new S3Settings(
        Optional.of(URI.create("http://127.0.0.1:" + port)),
        "us-east-1",
        StaticCredentialsProvider.create(
            AwsBasicCredentials.create(SeaweedFsServer.ACCESS_KEY, secret)));
  }
}

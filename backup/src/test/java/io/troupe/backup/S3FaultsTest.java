package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.FaultyS3Server.cutAfter;
import static io.troupe.backup.FaultyS3Server.error;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.backup.catalog.Share;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class S3FaultsTest {
  private final List<String> notices = new CopyOnWriteArrayList<>();
  @AutoClose private final FaultyS3Server server;
  @AutoClose private final S3Destination destination;

  S3FaultsTest() throws IOException {
    server = new FaultyS3Server();
    destination = server.connect(new S3RetryPolicy(S3RetryPolicy.JOB_LIMIT, notices::add));
  }

  @Test
  void outlastsMoreFailuresThanTheSdkDoes() {
    server.faults.addAll(Collections.nCopies(7, error(500, "InternalError")));

    assertThat(destination.create("a/b", new byte[] {1})).isTrue();

    assertThat(destination.read("a/b").orElseThrow()).containsExactly(1);
    assertThat(notices)
        .singleElement()
        .asString()
        .endsWith("(InternalError: the reason); retrying for up to 10 min");
  }

  @Test
  void givesUpAtTheLimit() {
    server.faults.addAll(Collections.nCopies(1000, error(500, "InternalError")));

    try (S3Destination impatient =
        server.connect(new S3RetryPolicy(Duration.ofMillis(300), _ -> {}))) {
      assertThatThrownBy(() -> impatient.read("a/b")).hasMessageContaining("InternalError");
    }
  }

  @Test
  void repeatsAWriteAfterAConflictWithoutAnObject() {
    server.faults.add(error(409, "ConditionalRequestConflict"));

    assertThat(destination.create("a/b", new byte[] {1})).isTrue();
  }

  @Test
  void takesNoCutReplyForAShortFileOrAnEmptyFolder() {
    byte[] content = randomBytes(1, 1000);
    destination.create("a/b", content);

    server.faults.add(cutAfter(200, 500));
    assertThat(destination.read("a/b", 0, 1000).orElseThrow()).isEqualTo(content);
    server.faults.add(cutAfter(200, 0));
    assertThat(destination.list("a")).hasSize(1);
  }

  @Test
  void repeatsAnUploadThatTheServerStopsReading() {
    byte[] content = randomBytes(1, 24 * MIB);
    server.faults.add(_ -> {});

    try (S3Destination watched =
        server.connect(
            new S3RetryPolicy(
                S3RetryPolicy.JOB_LIMIT,
                Duration.ofSeconds(2),
                _ -> {},
                System::nanoTime,
                Futures::pause))) {
      watched.create("a/b", content);
    }

    assertThat(destination.read("a/b").orElseThrow()).isEqualTo(content);
  }

  @Test
  void aDeletionSucceedsIfTheObjectIsGone() {
    server.faults.add(error(404, "NoSuchKey"));

    assertThatCode(() -> destination.delete("a/b")).doesNotThrowAnyException();
  }

  @Test
  void namesTheRemedyForLastingFailures() {
    server.faults.add(
        exchange -> {
          exchange.getResponseHeaders().set("x-amz-bucket-region", "eu-central-1");
          error(400, "AuthorizationHeaderMalformed").answer(exchange);
        });
    assertThatThrownBy(() -> destination.read("a")).hasMessageEndingWith("AWS_REGION=eu-central-1");
    server.faults.add(error(403, "InvalidObjectState"));
    assertThatThrownBy(() -> destination.read("a")).hasMessageContaining("is archived");
    server.faults.addAll(Collections.nCopies(10, error(403, "RequestTimeTooSkewed")));
    assertThatThrownBy(() -> destination.read("a")).hasMessageContaining("set the clock");
  }

  @Test
  void aBackupNeedsNoRightToDelete() {
    MemoryVolume volume = new MemoryVolume();
    BackupFixture backups = new BackupFixture(volume, destination);
    server.mayDelete = false;

    for (int i = 0; i < 2; i++) {
      volume.addFile(MemoryVolume.ROOT, "file" + i, randomBytes(i, 100));
      backups.backUp(
          BackupFixture.options(Share.WHOLE, Duration.ZERO), BackupFixture.CLOCK, notices::add);
    }

    assertThat(backups.tree("2")).isEqualTo(volume.tree());
    assertThat(volume.snapshotNames()).hasSize(1);
    assertThat(notices).hasSize(2).allMatch(line -> line.startsWith("old checkpoints stay"));
  }
}

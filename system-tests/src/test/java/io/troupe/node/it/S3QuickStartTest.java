package io.troupe.node.it;

import static io.troupe.node.it.S3Clients.randomBytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumMode;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Tag;

/** Tests {@code troupe up --s3} and {@code troupe s3 serve} as processes, beside a mount. */
@RequiresMount
final class S3QuickStartTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path dir;

  @AfterEach
  void detach() {
    TroupeProcess.detach(dir.resolve("mnt"));
  }

  private TroupeProcess up(int port) throws IOException {
    Path mount = dir.resolve("mnt");
    if (!mount.toFile().mkdir()) {
      detach();
    }
    String command =
        "up --mount %s --data %s --port %d --s3 127.0.0.1:0"
            .formatted(mount, dir.resolve("data"), port);
    return TroupeProcess.start(
        "Stop with", List.of((command + " " + TroupeProcess.localNodes(dir)).split(" ", -1)));
  }

  private static S3Client connect(TroupeProcess up) {
    return S3Clients.connect(
        S3Clients.endpointIn(up.output()), S3Clients.credentialsIn(up.output()));
  }

  @Test
  void servesTheObjectsOfDataFormat6() throws Exception {
    ReleasedDataTest.unpack("protocol-22/trash-and-s3", Files.createDirectory(dir.resolve("data")));

    try (TroupeProcess up = up(0);
        S3Client s3 = connect(up)) {
      ResponseBytes<GetObjectResponse> small =
          s3.getObjectAsBytes(
              r -> r.bucket("bucket").key("a/small").checksumMode(ChecksumMode.ENABLED));
      assertThat(small.asUtf8String()).isEqualTo("hello");
      assertThat(small.response().eTag()).isEqualTo("\"5d41402abc4b2a76b9719d911017c592\"");
      assertThat(small.response().checksumSHA256())
          .isEqualTo("LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=");
      assertThat(small.response().contentType()).isEqualTo("text/plain");
      assertThat(small.response().metadata()).isEqualTo(Map.of("colour", "blue"));
      assertThat(s3.getObjectTagging(r -> r.bucket("bucket").key("a/small")).tagSet())
          .containsExactly(Tag.builder().key("kind").value("test").build());

      ResponseBytes<GetObjectResponse> parts =
          s3.getObjectAsBytes(r -> r.bucket("bucket").key("parts"));
      assertThat(parts.asUtf8String().equals("x".repeat(9 << 20))).isTrue();
      assertThat(parts.response().eTag()).isEqualTo("\"8c27296670c54bce6066b66d6735bf4b-2\"");

      assertThat(
              s3.listObjectsV2(r -> r.bucket("bucket").prefix("many/").startAfter("many/1098"))
                  .contents())
          .extracting(S3Object::key)
          .containsExactly("many/1099", "many/1100");
    }
  }

  private static byte[] contentOf(String key) {
    return randomBytes(1 + 30_011 * (Integer.parseInt(key) % 50));
  }

  @Test
  void aKillLosesNoAcknowledgedPutAndLeavesNoPartialObject() throws Exception {
    Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    AtomicInteger next = new AtomicInteger();
    AwsBasicCredentials first;
    try (TroupeProcess up = up(0);
        S3Client s3 = connect(up);
        ExecutorService writers = Executors.newFixedThreadPool(4)) {
      first = S3Clients.credentialsIn(up.output());
      s3.createBucket(r -> r.bucket("data"));
      for (int i = 0; i < 4; i++) {
        writers.execute(() -> putUntilFailure(s3, next, acknowledged));
      }
      TestConditionPoller.holds("objects are stored", LIMIT, () -> acknowledged.size() >= 40);
      up.kill();
    }

    try (TroupeProcess up = up(0);
        S3Client s3 = connect(up)) {
      assertThat(S3Clients.credentialsIn(up.output())).isEqualTo(first);
      List<String> stored =
          s3.listObjectsV2(r -> r.bucket("data")).contents().stream().map(S3Object::key).toList();
      assertThat(stored).containsAll(acknowledged);
      for (String key : stored) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("data").key(key)).asByteArray())
            .isEqualTo(contentOf(key));
        assertThat(dir.resolve("mnt/data/" + key)).hasBinaryContent(contentOf(key));
      }
      up.terminate();
    }
  }

  private static void putUntilFailure(S3Client s3, AtomicInteger next, Set<String> acknowledged) {
    try {
      while (next.get() < 900) {
        String key = Integer.toString(next.incrementAndGet());
        s3.putObject(r -> r.bucket("data").key(key), RequestBody.fromBytes(contentOf(key)));
        acknowledged.add(key);
      }
    } catch (SdkException | UncheckedIOException killed) {
      // The test checks the PUTs before this one.
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.RCLONE)
  void rcloneAndAMountSeeEachOthersFilesAtOnce() throws IOException {
    int port = FreePortFinder.find();
    String serve =
        "s3 serve --listen 127.0.0.1:0 --node 127.0.0.1:%d --keys %s"
            .formatted(port, dir.resolve("data/s3-keys"));
    try (TroupeProcess up = up(port);
        TroupeProcess gateway = TroupeProcess.start("Stop with", List.of(serve.split(" ", -1)))) {
      AwsBasicCredentials key = S3Clients.credentialsIn(up.output());
      Files.writeString(
          dir.resolve("rclone.conf"),
          "[t]\ntype = s3\nprovider = Other\nendpoint = %s\naccess_key_id = %s\nsecret_access_key = %s\n"
              .formatted(
                  S3Clients.endpointIn(gateway.output()),
                  key.accessKeyId(),
                  key.secretAccessKey()));

      ShellRunner.run(
          dir,
          """
          set -e
          unset AWS_CA_BUNDLE
          export RCLONE_CONFIG=rclone.conf RCLONE_RETRIES=1
          mkdir -p tree/a/b && seq 2000000 > tree/a/large && seq 5 > 'tree/a/b/c d' && : > tree/a.txt
          rclone copy tree t:data --s3-upload-cutoff 5M
          diff -r tree mnt/data
          rclone check tree t:data
          cp -r tree mnt/other && echo more >> mnt/other/a.txt && echo more >> tree/a.txt
          rclone copy t:other back
          diff -r tree back
          rclone delete t:data
          [ -z "$(ls -A mnt/data)" ]
          """);

      assertThat(gateway.terminate()).isEqualTo(143);
      assertThat(gateway.output() + up.output()).doesNotContain("event=s3-");
      up.terminate();
    }
  }
}

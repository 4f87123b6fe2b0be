package io.troupe.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3Settings;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** A SeaweedFS process with an S3 server on loopback. */
public final class SeaweedFsServer implements AutoCloseable {
  static final String SECRET = "secret";
  private static final String ACCESS_KEY = "tester";
  private static final List<String> SERVERS = List.of("s3", "master", "volume", "filer");
  private final Process process;
  private final int port;

  public SeaweedFsServer(Path dir) throws IOException {
    Files.writeString(
        dir.resolve("s3.json"),
"""
{"identities": [{"name": "tester", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin", "Read", "Write", "List"]}]}
"""
            .formatted(ACCESS_KEY, SECRET));
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.raftHashicorp",
                "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=32",
                "-volume.minFreeSpace=0",
                "-s3",
                "-s3.config=s3.json",
                "-s3.port.iceberg=0",
                "-s3.localSocket=s3.sock",
                "-filer.localSocket=filer.sock"));
    List<Integer> ports = freePorts(2 * SERVERS.size());
    for (int i = 0; i < SERVERS.size(); i++) {
      command.add("-" + SERVERS.get(i) + ".port=" + ports.get(2 * i));
      command.add("-" + SERVERS.get(i) + ".port.grpc=" + ports.get(2 * i + 1));
    }
    port = ports.getFirst();
    process =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("weed.log").toFile())
            .start();
  }

  /** Returns ports below the ephemeral range, and below those of the system tests' nodes. */
  static List<Integer> freePorts(int count) {
    return IntStream.range(ThreadLocalRandom.current().nextInt(12_000, 19_000), 20_000)
        .filter(SeaweedFsServer::isFree)
        .limit(count)
        .boxed()
        .toList();
  }

  private static boolean isFree(int port) {
    try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  static S3Settings settings(int port, String secret) {
    return new S3Settings(
        Optional.of(URI.create("http://127.0.0.1:" + port)),
        "us-east-1",
        StaticCredentialsProvider.create(AwsBasicCredentials.create(ACCESS_KEY, secret)));
  }

  S3Settings settings(String secret) {
    return settings(port, secret);
  }

  /** Returns the variables, as {@code NAME=value}, that direct a process to this server. */
  public List<String> environment() {
    String endpoint = "http://127.0.0.1:" + port;
    return List.of(
        "AWS_ENDPOINT_URL_S3=" + endpoint,
        "AWS_REGION=us-east-1",
        "AWS_ACCESS_KEY_ID=" + ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY=" + SECRET);
  }

  /** Creates a bucket, and waits until it accepts data. */
  public void createBucket(String bucket) {
    S3Settings settings = settings(SECRET);
    try (S3Client client =
            S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .endpointOverride(settings.endpoint().orElseThrow())
                .forcePathStyle(true)
                .region(Region.of(settings.region()))
                .credentialsProvider(settings.credentials())
                .build();
        Destination probe = new S3Destination("s3://" + bucket, settings)) {
      TestConditionPoller.holds(
          "the bucket exists",
          Duration.ofSeconds(60),
          () ->
              client
                  .createBucket(request -> request.bucket(bucket))
                  .sdkHttpResponse()
                  .isSuccessful());
      TestConditionPoller.holds(
          "the bucket accepts data",
          Duration.ofSeconds(60),
          () -> probe.create("probe-" + UUID.randomUUID(), new byte[1 << 20]));
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

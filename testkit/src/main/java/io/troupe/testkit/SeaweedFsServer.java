package io.troupe.testkit;

import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A SeaweedFS process with an S3 server on loopback. */
public final class SeaweedFsServer implements AutoCloseable {
  public static final String SECRET = "secret";
  public static final String ACCESS_KEY = "tester";
  private static final List<String> SERVERS = List.of("s3", "master", "volume", "filer");
  private final Process process;
  private final int port;
  private final int filerPort;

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
    List<Integer> ports = Stream.generate(FreePortFinder::find).limit(2L * SERVERS.size()).toList();
    for (int i = 0; i < SERVERS.size(); i++) {
      command.add("-" + SERVERS.get(i) + ".port=" + ports.get(2 * i));
      command.add("-" + SERVERS.get(i) + ".port.grpc=" + ports.get(2 * i + 1));
    }
    port = ports.getFirst();
    filerPort = ports.get(2 * SERVERS.indexOf("filer"));
    process =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("weed.log").toFile())
            .start();
  }

  /** Returns the port of the S3 server. */
  public int port() {
    return port;
  }

  /** Returns the variables, as {@code NAME=value}, that direct a process to this server. */
  public List<String> environment() {
    String endpoint = "http://127.0.0.1:" + port;
    return List.of(
        "AWS_ENDPOINT_URL_S3=" + endpoint,
        "AWS_REGION=us-east-1",
        "AWS_EC2_METADATA_DISABLED=true",
        "AWS_ACCESS_KEY_ID=" + ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY=" + SECRET);
  }

  /** Creates a bucket, and waits until it accepts data. */
  public void createBucket(String bucket) {
    // The filer needs no signed requests, and creates the bucket together with its first file.
    TestConditionPoller.holds(
        "the bucket accepts data",
        Duration.ofSeconds(60),
        () -> {
          HttpURLConnection upload = connect(filerPort, "/buckets/" + bucket + "/probe");
          upload.setRequestMethod("PUT");
          upload.setDoOutput(true);
          try (OutputStream body = upload.getOutputStream()) {
            body.write(new byte[1 << 20]);
          }
          return upload.getResponseCode() == HttpURLConnection.HTTP_CREATED;
        });
    TestConditionPoller.holds(
        "the S3 server answers",
        Duration.ofSeconds(60),
        () -> connect(port, "/" + bucket).getResponseCode() == HttpURLConnection.HTTP_FORBIDDEN);
  }

  private static HttpURLConnection connect(int port, String path) throws IOException {
    var connection =
        (HttpURLConnection) URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
    connection.setReadTimeout(20_000);
    return connection;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

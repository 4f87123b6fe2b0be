package io.troupe.bench.s3;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.JvmCommandLine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** An S3 server in one process on loopback. */
record S3Server(Process process, URI endpoint, AwsBasicCredentials key) implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Pattern TROUPE_READY =
      Pattern.compile(
          "(?s)aws_access_key_id = (\\w+)\\s+aws_secret_access_key = (\\w+).*Stop with");
  private static final Pattern NODE_ADDRESS = Pattern.compile("address=(\\S+) event=started");
  private static final Pattern GATEWAY_READY = Pattern.compile("Stop with");
  private static final Pattern MINIO_READY = Pattern.compile("API: http");

  /** Runs {@code troupe up} with its data in a new directory. */
  static S3Server troupe(Path directory, Path mount) throws IOException, InterruptedException {
    String address = freeAddress();
    List<String> command = new ArrayList<>(JvmCommandLine.build("up", false));
    command.addAll(
        List.of(
            "up", "--mount", mount.toString(), "--data", "data", "--port", "0", "--s3", address));
    Process process =
        start(
            directory,
            command,
            Map.of("XDG_CONFIG_HOME", directory.toString(), "XDG_DATA_HOME", directory.toString()));
    MatchResult key = await(process, directory, TROUPE_READY);
    return new S3Server(
        process,
        URI.create("http://" + address),
        AwsBasicCredentials.create(key.group(1), key.group(2)));
  }

  /** Runs {@code troupe s3 serve} in a new directory, for the {@link #troupe} in another. */
  S3Server separateGateway(Path directory, Path ofNode) throws IOException, InterruptedException {
    String address = freeAddress();
    String node = await(process, ofNode, NODE_ADDRESS).group(1);
    String keys = ofNode.resolve("data/s3-keys").toString();
    List<String> command = new ArrayList<>(JvmCommandLine.build("s3", false));
    command.addAll(List.of("s3", "serve", "--node", node, "--keys", keys, "--listen", address));
    Process gateway = start(directory, command, Map.of("XDG_CONFIG_HOME", directory.toString()));
    await(gateway, directory, GATEWAY_READY);
    return new S3Server(gateway, URI.create("http://" + address), key);
  }

  /** Runs MinIO with one drive in a new directory. */
  static S3Server minio(Path directory) throws IOException, InterruptedException {
    String address = freeAddress();
    AwsBasicCredentials key = AwsBasicCredentials.create("bench", UUID.randomUUID().toString());
    Process process =
        start(
            directory,
            List.of("minio", "server", "--address", address, "data"),
            Map.of(
                "HOME",
                directory.toString(),
                "MINIO_ROOT_USER",
                key.accessKeyId(),
                "MINIO_ROOT_PASSWORD",
                key.secretAccessKey(),
                "MINIO_UPDATE",
                "off",
                "MINIO_CALLHOME_ENABLE",
                "off",
                "MINIO_BROWSER",
                "off"));
    await(process, directory, MINIO_READY);
    return new S3Server(process, URI.create("http://" + address), key);
  }

  private static String freeAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private static Process start(
      Path directory, List<String> command, Map<String, String> environment) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(Files.createDirectory(directory).toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
    return process;
  }

  private static MatchResult await(Process process, Path directory, Pattern ready)
      throws IOException, InterruptedException {
    Path log = directory.resolve("log");
    Deadline deadline = Deadline.after(LIMIT);
    while (!deadline.hasExpired() && !process.waitFor(Duration.ofMillis(100))) {
      List<MatchResult> found = ready.matcher(Files.readString(log)).results().toList();
      if (!found.isEmpty()) {
        return found.getFirst();
      }
    }
    process.destroy();
    throw new IOException("the server did not start: " + Files.readString(log));
  }

  /** Returns a client with the SDK's default checksums, and without retries. */
  S3Client connect() {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .credentialsProvider(StaticCredentialsProvider.create(key))
        .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(Duration.ofMinutes(10)))
        .overrideConfiguration(c -> c.retryStrategy(AwsRetryStrategy.doNotRetry()))
        .build();
  }

  /** Returns the start of a command line of the AWS CLI for this server, with default settings. */
  List<String> awsCommand() {
    return List.of(
        "env",
        "--unset=AWS_PROFILE",
        "--unset=AWS_DEFAULT_PROFILE",
        "--unset=AWS_SESSION_TOKEN",
        "no_proxy=127.0.0.1",
        "AWS_CONFIG_FILE=/dev/null",
        "AWS_EC2_METADATA_DISABLED=true",
        "AWS_DEFAULT_REGION=us-east-1",
        "AWS_ACCESS_KEY_ID=" + key.accessKeyId(),
        "AWS_SECRET_ACCESS_KEY=" + key.secretAccessKey(),
        "aws",
        "--endpoint-url=" + endpoint);
  }

  /** Returns the bytes that the process has caused to be written to disks. */
  long writtenBytes() throws IOException {
    String field = "write_bytes: ";
    return Files.readAllLines(Path.of("/proc/" + process.pid() + "/io")).stream()
        .filter(line -> line.startsWith(field))
        .mapToLong(line -> Long.parseLong(line.substring(field.length())))
        .sum();
  }

  @Override
  public void close() {
    process.destroy();
    process
        .onExit()
        .completeOnTimeout(process, LIMIT.toSeconds(), TimeUnit.SECONDS)
        .join()
        .destroyForcibly();
  }
}

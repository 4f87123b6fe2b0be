package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.io.ByteArrayInputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A destination below a prefix of an S3 bucket. The SDK retries transient failures. */
public final class S3Destination implements Destination {
  public static final String SCHEME = "s3://";
  private static final int FORBIDDEN = 403;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int NOT_IMPLEMENTED = 501;
  private static final int INSUFFICIENT_STORAGE = 507;
  private final String url;
  private final String bucket;
  private final String prefix;
  private final String server;
  private final S3Client client;

  /** False once the server has rejected {@code If-None-Match}. */
  private volatile boolean hasConditionalWrites = true;

  /** Creates a client for {@code s3://bucket/prefix}, without contacting the server. */
  public S3Destination(String url, S3Settings settings) {
    String[] parts = url.substring(SCHEME.length()).replaceAll("/+$", "").split("/+", 2);
    if (parts[0].isEmpty()) {
      throw new BackupException(url + " names no bucket; use s3://BUCKET/PREFIX");
    }
    try {
      var unused = settings.credentials().resolveCredentials();
    } catch (SdkException e) {
      throw new BackupException(
          "no credentials for "
              + url
              + "; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE",
          e);
    }
    this.url = url;
    this.bucket = parts[0];
    this.prefix = parts.length == 1 ? "" : parts[1] + "/";
    this.server =
        settings.endpoint().map(URI::toString).orElse("Amazon S3 in " + settings.region());
    // Many S3 servers support neither the newer checksums nor chunked uploads, so uploads carry an
    // MD5.
    S3ClientBuilder builder =
        S3Client.builder()
            .defaultsMode(DefaultsMode.STANDARD)
            .region(Region.of(settings.region()))
            .credentialsProvider(settings.credentials())
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .connectionTimeout(Duration.ofSeconds(10))
                    .socketTimeout(Duration.ofSeconds(60)))
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false));
    settings
        .endpoint()
        .ifPresent(endpoint -> builder.endpointOverride(endpoint).forcePathStyle(true));
    this.client = builder.build();
  }

  @Override
  public boolean create(String name, byte[] content, int length) {
    boolean isConditional = hasConditionalWrites;
    PutObjectRequest.Builder request =
        PutObjectRequest.builder()
            .bucket(bucket)
            .key(prefix + name)
            .contentMD5(md5(content, length));
    if (isConditional) {
      request.ifNoneMatch("*");
    } else if (read(name, 0, 1).isPresent()) {
      return false;
    }
    try {
      client.putObject(
          request.build(),
          RequestBody.fromContentProvider(
              () -> new ByteArrayInputStream(content, 0, length),
              length,
              "application/octet-stream"));
      return true;
    } catch (SdkException | UncheckedIOException e) {
      // Amazon S3 reports a conflict to the loser of two simultaneous conditional writes.
      if (statusOf(e) == PRECONDITION_FAILED
          || (statusOf(e) == CONFLICT && read(name, 0, 1).isPresent())) {
        return false;
      }
      if (statusOf(e) == NOT_IMPLEMENTED && isConditional) {
        hasConditionalWrites = false;
        return create(name, content, length);
      }
      throw failure(e);
    }
  }

  private static String md5(byte[] content, int length) {
    try {
      MessageDigest digest = MessageDigest.getInstance("MD5");
      digest.update(content, 0, length);
      return Base64.getEncoder().encodeToString(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public Optional<byte[]> read(String name) {
    return get(name, GetObjectRequest.builder());
  }

  @Override
  public Optional<byte[]> read(String name, long offset, int length) {
    return get(
        name, GetObjectRequest.builder().range("bytes=" + offset + "-" + (offset + length - 1)));
  }

  private Optional<byte[]> get(String name, GetObjectRequest.Builder request) {
    try {
      return Optional.of(
          client
              .getObjectAsBytes(request.bucket(bucket).key(prefix + name).build())
              .asByteArrayUnsafe());
    } catch (NoSuchKeyException e) {
      return Optional.empty();
    } catch (SdkException | UncheckedIOException e) {
      if (statusOf(e) == RANGE_NOT_SATISFIABLE) {
        return Optional.of(new byte[0]);
      }
      throw failure(e);
    }
  }

  @Override
  public List<StoredFile> list(String folder) {
    try {
      return client
          .listObjectsV2Paginator(request -> request.bucket(bucket).prefix(prefix + folder + "/"))
          .contents()
          .stream()
          .filter(object -> !object.key().endsWith("/"))
          .map(object -> new StoredFile(object.key().substring(prefix.length()), object.size()))
          .sorted(Comparator.comparing(StoredFile::name))
          .toList();
    } catch (SdkException | UncheckedIOException e) {
      throw failure(e);
    }
  }

  @Override
  public void delete(String name) {
    try {
      client.deleteObject(request -> request.bucket(bucket).key(prefix + name));
    } catch (SdkException | UncheckedIOException e) {
      throw failure(e);
    }
  }

  private static int statusOf(RuntimeException e) {
    return e instanceof S3Exception reply ? reply.statusCode() : 0;
  }

  private BackupException failure(RuntimeException e) {
    if (!(e instanceof S3Exception reply)) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      return new BackupException(
          "cannot reach %s at %s: %s; check the endpoint and the network, and run the command again"
              .formatted(
                  url,
                  server,
                  cause instanceof UnknownHostException ? "unknown host" : cause.getMessage()),
          e);
    }
    String code =
        Optional.ofNullable(reply.awsErrorDetails())
            .map(details -> details.errorCode())
            .orElse("HTTP " + reply.statusCode());
    if (reply.statusCode() == INSUFFICIENT_STORAGE || code.contains("QuotaExceeded")) {
      return new DestinationFullException(this, e);
    }
    if (code.equals("NoSuchBucket")) {
      return new BackupException(
          "%s has no bucket %s; create the bucket first".formatted(server, bucket), e);
    }
    return new BackupException(
        reply.statusCode() == FORBIDDEN
            ? "%s denied access to %s (%s); check the credentials and the bucket's policy"
                .formatted(server, url, code)
            : "%s failed a request for %s (%s); check the server, the region and the free space, and run the command again"
                .formatted(server, url, code),
        e);
  }

  @Override
  public void close() {
    client.close();
  }

  @Override
  public String toString() {
    return url;
  }
}

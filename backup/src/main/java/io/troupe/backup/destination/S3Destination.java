package io.troupe.backup.destination;

import static io.troupe.backup.destination.S3FailureClassifier.CONFLICT;
import static io.troupe.backup.destination.S3FailureClassifier.NOT_IMPLEMENTED;
import static io.troupe.backup.destination.S3FailureClassifier.PRECONDITION_FAILED;
import static io.troupe.backup.destination.S3FailureClassifier.RANGE_NOT_SATISFIABLE;

import io.troupe.actors.errors.Done;
import io.troupe.backup.BackupException;
import java.net.URI;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A destination below a prefix of an S3 bucket. A request outlasts transient failures. */
public final class S3Destination implements Destination {
  public static final String SCHEME = "s3://";
  private final String url;
  private final String bucket;
  private final String prefix;
  private final Duration stallTimeout;
  private final S3RequestRetrier retrier;
  private final S3Client client;
  private final Consumer<String> notices;
  private final AtomicBoolean isArchiveReported = new AtomicBoolean();

  /**
   * The objects whose reads have failed up to the limit. Their other blobs get one attempt each.
   */
  private final Set<String> failingObjects = ConcurrentHashMap.newKeySet();

  /** False once the server has rejected {@code If-None-Match}. */
  private volatile boolean hasConditionalWrites = true;

  /** Creates a client for {@code s3://bucket/prefix}, without contacting the server. */
  public S3Destination(String url, S3Settings settings, S3RetryPolicy retries) {
    String[] parts = url.substring(SCHEME.length()).replaceAll("/+$", "").split("/+", 2);
    if (parts[0].isEmpty()) {
      throw new BackupException(url + " names no bucket; use s3://BUCKET/PREFIX");
    }
    settings.requireCredentials(url);
    this.url = url;
    this.bucket = parts[0];
    this.prefix = parts.length == 1 ? "" : parts[1] + "/";
    this.stallTimeout = retries.stallTimeout();
    this.notices = retries.notices();
    String server =
        settings.endpoint().map(URI::toString).orElse("Amazon S3 in " + settings.region());
    this.retrier =
        new S3RequestRetrier(
            retries, new S3FailureClassifier(this, server, bucket, settings.region()));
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
                    .socketTimeout(stallTimeout))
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
    if (!hasConditionalWrites && exists(name)) {
      return false;
    }
    return retrier.run(() -> tryCreate(name, content, length));
  }

  private boolean tryCreate(String name, byte[] content, int length) {
    boolean isConditional = hasConditionalWrites;
    try {
      put(name, content, length, isConditional);
      return true;
    } catch (S3Exception e) {
      // Amazon S3 reports a conflict to the loser of two simultaneous conditional writes. If the
      // other write has not stored the object, the request is repeated.
      if (e.statusCode() == PRECONDITION_FAILED || (e.statusCode() == CONFLICT && exists(name))) {
        return false;
      }
      if (e.statusCode() == NOT_IMPLEMENTED && isConditional) {
        hasConditionalWrites = false;
        return !exists(name) && tryCreate(name, content, length);
      }
      throw e;
    }
  }

  @Override
  public void replace(String name, byte[] content) {
    var unused =
        retrier.run(
            () -> {
              put(name, content, content.length, false);
              return Done.DONE;
            });
  }

  private void put(String name, byte[] content, int length, boolean isConditional) {
    PutObjectRequest.Builder request =
        PutObjectRequest.builder()
            .bucket(bucket)
            .key(prefix + name)
            .contentMD5(md5(content, length));
    if (isConditional) {
      request.ifNoneMatch("*");
    }
    new UploadWatchdog(stallTimeout)
        .upload(content, length, body -> client.putObject(request.build(), body));
  }

  private boolean exists(String name) {
    try {
      return read(name, 0, 1).isPresent();
    } catch (ArchivedFileException e) {
      return true;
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
      Optional<byte[]> bytes =
          retrier.run(
              () -> tryGet(name, request.bucket(bucket).key(prefix + name).build()),
              e -> failingObjects.contains(name) && S3FailureClassifier.isServerError(e));
      failingObjects.remove(name);
      return bytes;
    } catch (BackupException e) {
      if (!S3FailureClassifier.isServerError(e.getCause())) {
        throw e;
      }
      // The repository tells one lost object from an outage, by reading its config.
      failingObjects.add(name);
      throw new UnreadableFileException(String.valueOf(e.getMessage()), e);
    }
  }

  private Optional<byte[]> tryGet(String name, GetObjectRequest request) {
    try {
      ResponseBytes<GetObjectResponse> reply = client.getObjectAsBytes(request);
      byte[] bytes = reply.asByteArrayUnsafe();
      Long announced = reply.response().contentLength();
      // The HTTP client takes a closed connection for the end, which would look like a short file.
      if (announced != null && bytes.length < announced) {
        throw SdkClientException.create("a download was cut short");
      }
      return Optional.of(bytes);
    } catch (NoSuchKeyException e) {
      return Optional.empty();
    } catch (S3Exception e) {
      if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
        return Optional.of(new byte[0]);
      }
      if (S3FailureClassifier.isArchived(e)) {
        ArchivedFileException archived = new ArchivedFileException(this, name, e);
        if (isArchiveReported.compareAndSet(false, true)) {
          notices.accept(String.valueOf(archived.getMessage()));
        }
        throw archived;
      }
      throw e;
    }
  }

  @Override
  public List<StoredFile> list(String folder) {
    List<StoredFile> files = new ArrayList<>();
    ListObjectsV2Request.Builder request =
        ListObjectsV2Request.builder().bucket(bucket).prefix(prefix + folder + "/");
    ListObjectsV2Response page;
    do {
      page = retrier.run(() -> tryList(request.build()));
      page.contents().stream()
          .filter(object -> !object.key().endsWith("/"))
          .map(object -> new StoredFile(object.key().substring(prefix.length()), object.size()))
          .forEach(files::add);
      request.continuationToken(page.nextContinuationToken());
    } while (page.isTruncated());
    files.sort(Comparator.comparing(StoredFile::name));
    return files;
  }

  private ListObjectsV2Response tryList(ListObjectsV2Request request) {
    ListObjectsV2Response page = client.listObjectsV2(request);
    // The SDK takes a reply that has lost its body for an empty listing.
    if (page.isTruncated() == null
        || (page.isTruncated() && page.nextContinuationToken() == null)) {
      throw SdkClientException.create("a listing was cut short");
    }
    return page;
  }

  @Override
  public void delete(String name) {
    var unused = retrier.run(() -> tryDelete(name));
  }

  private Done tryDelete(String name) {
    try {
      client.deleteObject(request -> request.bucket(bucket).key(prefix + name));
    } catch (NoSuchKeyException e) {
      // Some servers answer so if an earlier attempt has deleted the object, and its reply was
      // lost.
    }
    return Done.DONE;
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

package io.troupe.node.training;

import io.troupe.actors.time.Deadline;
import java.net.URI;
import java.time.Duration;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Stores, lists and reads objects, to train the JVM of an S3 gateway. */
public final class S3TrainingWorkload {
  private static final String BUCKET = "training";
  private static final int CALLERS = 5; // as many connections as the JDK keeps open
  private static final int OBJECTS = 200;
  private static final int READS = 3;
  private static final int MAX_ROUNDS = 20;

  private S3TrainingWorkload() {}

  /**
   * Takes an endpoint, and the seconds after which no further round begins. The access key is in
   * the environment.
   */
  public static void main(String[] args) {
    Deadline deadline = Deadline.after(Duration.ofSeconds(Long.parseLong(args[1])));
    try (S3Client s3 = connect(URI.create(args[0]))) {
      s3.createBucket(r -> r.bucket(BUCKET));
      for (int round = 0; round < MAX_ROUNDS && !deadline.hasExpired(); round++) {
        String prefix = round + "/";
        var unused =
            IntStream.range(0, OBJECTS)
                .boxed()
                .gather(
                    Gatherers.mapConcurrent(
                        CALLERS, i -> transfer(s3, prefix + i, i == 0 ? 3 << 20 : 40 * i)))
                .toList();
        s3.listObjectsV2(r -> r.bucket(BUCKET).prefix(prefix));
        s3.deleteObject(r -> r.bucket(BUCKET).key(prefix + 0));
      }
    }
  }

  private static S3Client connect(URI endpoint) {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .fipsEnabled(false)
        .dualstackEnabled(false)
        .credentialsProvider(EnvironmentVariableCredentialsProvider.create())
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .proxyConfiguration(
                    proxy ->
                        proxy.useEnvironmentVariablesValues(false).useSystemPropertyValues(false)))
        .build();
  }

  private static String transfer(S3Client s3, String key, int bytes) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(new byte[bytes]));
    for (int i = 0; i < READS; i++) {
      s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key));
    }
    return key;
  }
}

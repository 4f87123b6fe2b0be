package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;

/**
 * How to reach an S3 server.
 *
 * @param endpoint empty for Amazon S3
 */
public record S3Settings(
    Optional<URI> endpoint, String region, AwsCredentialsProvider credentials) {
  private static final String DEFAULT_REGION = "us-east-1";

  /**
   * Uses the standard environment variables and profile files, and the role of the container or the
   * instance.
   *
   * @param endpoint overrides {@code AWS_ENDPOINT_URL}
   */
  public static S3Settings fromEnvironment(Optional<String> endpoint) {
    return new S3Settings(
        endpoint
            .or(() -> variable("AWS_ENDPOINT_URL_S3"))
            .or(() -> variable("AWS_ENDPOINT_URL"))
            .map(S3Settings::parseEndpoint),
        variable("AWS_REGION")
            .or(() -> variable("AWS_DEFAULT_REGION"))
            .orElseGet(S3Settings::profileRegion),
        // A named profile that fails must not be replaced by another identity.
        variable("AWS_PROFILE").isPresent() && variable("AWS_ACCESS_KEY_ID").isEmpty()
            ? ProfileCredentialsProvider.create()
            : DefaultCredentialsProvider.builder().build());
  }

  /** Throws if there are no credentials for the destination with this URL. */
  void requireCredentials(String url) {
    try {
      var unused = credentials.resolveCredentials();
    } catch (SdkException
        | IllegalArgumentException
        | IllegalStateException
        | UncheckedIOException e) {
      throw new BackupException(
          credentials instanceof ProfileCredentialsProvider
              ? "no credentials for %s: %s; check the profile that AWS_PROFILE names"
                  .formatted(url, S3FailureClassifier.oneLine(e.getMessage()))
              : "no credentials for %s; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"
                  .formatted(url),
          e);
    }
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank());
  }

  private static String profileRegion() {
    try {
      return new AwsProfileRegionProvider().getRegion().id();
    } catch (SdkClientException e) {
      return DEFAULT_REGION;
    }
  }

  private static URI parseEndpoint(String text) {
    if (text.contains("@")) {
      // Messages show the endpoint, so it must not hold a secret.
      throw new BackupException(
          "the S3 endpoint must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead");
    }
    if (!text.matches("https?://[^\\s/]+(/\\S*)?")) {
      throw new BackupException(
          "the S3 endpoint must be a URL such as https://s3.example.org, not " + text);
    }
    return URI.create(text);
  }
}

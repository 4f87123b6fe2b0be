package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.net.URI;
import java.util.Optional;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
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
   * Uses the standard environment variables and profile files. The instance metadata service is
   * never asked.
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
        AwsCredentialsProviderChain.of(
            EnvironmentVariableCredentialsProvider.create(), ProfileCredentialsProvider.create()));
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

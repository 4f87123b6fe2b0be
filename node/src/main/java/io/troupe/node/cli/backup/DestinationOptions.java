package io.troupe.node.cli.backup;

import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DirectoryDestination;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.destination.S3Settings;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a backup destination is opened. */
public final class DestinationOptions {
  static final String DESCRIPTION = "a directory, or s3://BUCKET/PREFIX";

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description =
          "file whose first line is the password of the backups; the first backup decides whether DEST is encrypted")
  private @Nullable Path passwordFile;

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description =
          "address of the S3 server (default: AWS_ENDPOINT_URL, or else Amazon S3); credentials and region come from the AWS_* variables or ~/.aws")
  private @Nullable String endpoint;

  /** Whether any of these options was given. */
  public boolean areGiven() {
    return passwordFile != null || endpoint != null;
  }

  /** Returns the destination, which the caller closes. */
  public Destination destination(String location) {
    return destination(location, S3RetryPolicy.JOB_LIMIT);
  }

  /** Returns a destination that repeats a failing S3 request for the given time. */
  Destination destination(String location, Duration retryLimit) {
    if (location.startsWith(S3Destination.SCHEME)) {
      return new S3Destination(
          location,
          S3Settings.fromEnvironment(Optional.ofNullable(endpoint)),
          new S3RetryPolicy(retryLimit, DestinationOptions::warn));
    }
    if (location.isEmpty() || location.matches("(?i)([a-z][a-z0-9]*://|s3:).*")) {
      throw new CommandFailedException(
          "the destination must be " + DESCRIPTION + ", not '" + location + "'");
    }
    return new DirectoryDestination(Path.of(location));
  }

  public Optional<String> password() throws IOException {
    return readPasswordFile().map(PasswordFile::password);
  }

  Optional<PasswordFile> readPasswordFile() throws IOException {
    return passwordFile == null ? Optional.empty() : Optional.of(PasswordFile.read(passwordFile));
  }

  boolean hasEndpoint() {
    return endpoint != null;
  }

  static void warn(String line) {
    System.err.println("troupe: " + line);
  }
}

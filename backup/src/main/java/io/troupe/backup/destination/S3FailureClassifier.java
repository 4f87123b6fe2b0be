package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Tells transient failures of S3 requests from lasting ones, and explains them to the user. */
record S3FailureClassifier(Destination destination, String server, String bucket, String region) {
  static final int CONFLICT = 409;
  static final int PRECONDITION_FAILED = 412;
  static final int RANGE_NOT_SATISFIABLE = 416;
  static final int NOT_IMPLEMENTED = 501;
  private static final int BAD_REQUEST = 400;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int REQUEST_TIMEOUT = 408;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int FIRST_SERVER_ERROR = 500;
  private static final int INSUFFICIENT_STORAGE = 507;
  private static final int MAX_MESSAGE_CHARS = 300;

  /** With these codes and status 400, a server reports an upload that did not arrive intact. */
  private static final Set<String> BROKEN_UPLOAD_CODES =
      Set.of("RequestTimeout", "IncompleteBody", "BadDigest");

  /**
   * Whether a repetition of the request may succeed.
   *
   * @param isServerKnown whether the server has answered before, so that its name is no typo
   */
  static boolean isTransient(RuntimeException e, boolean isServerKnown) {
    if (!(e instanceof S3Exception reply)) {
      return isServerKnown
          || causes(e)
              .noneMatch(
                  c -> c instanceof UnknownHostException || c instanceof CertificateException);
    }
    int status = reply.statusCode();
    // The reply has lost its body, or comes from a proxy whose server is restarting.
    if ((status == BAD_REQUEST || status == NOT_FOUND)
        && detail(reply, AwsErrorDetails::errorCode).isEmpty()) {
      return isServerKnown;
    }
    return !isFull(reply)
        && (status == REQUEST_TIMEOUT
            || status == CONFLICT
            || status == TOO_MANY_REQUESTS
            || (status >= FIRST_SERVER_ERROR && status != NOT_IMPLEMENTED)
            || BROKEN_UPLOAD_CODES.contains(codeOf(reply)));
  }

  static boolean isArchived(S3Exception reply) {
    return codeOf(reply).equals("InvalidObjectState");
  }

  /** Whether the server has failed a request as it does for an object that it has lost. */
  static boolean isServerError(@Nullable Throwable e) {
    return e instanceof S3Exception reply
        && reply.statusCode() >= FIRST_SERVER_ERROR
        && isTransient(reply, true)
        && !reply.isThrottlingException();
  }

  /** Describes what has happened, without a remedy. */
  String cause(RuntimeException e) {
    if (!(e instanceof S3Exception reply)) {
      Throwable root = causes(e).toList().getLast();
      return "cannot reach %s at %s: %s"
          .formatted(
              destination,
              server,
              root instanceof UnknownHostException ? "unknown host" : oneLine(root.getMessage()));
    }
    return "%s %s %s (%s%s)"
        .formatted(
            server,
            reply.statusCode() == FORBIDDEN ? "denied access to" : "failed a request for",
            destination,
            codeOf(reply),
            detail(reply, AwsErrorDetails::errorMessage).map(text -> ": " + text).orElse(""));
  }

  /** Returns the failure to throw. */
  BackupException failure(RuntimeException e) {
    if (!(e instanceof S3Exception reply)) {
      return new BackupException(
          cause(e) + "; check the endpoint and the network, and run the command again", e);
    }
    if (isFull(reply)) {
      return new DestinationFullException(destination, e);
    }
    return new BackupException(
        codeOf(reply).equals("NoSuchBucket")
            ? "%s has no bucket %s; create the bucket first".formatted(server, bucket)
            : cause(e) + "; " + remedy(reply),
        e);
  }

  private String remedy(S3Exception reply) {
    Optional<String> rightRegion =
        Optional.ofNullable(reply.awsErrorDetails())
            .map(AwsErrorDetails::sdkHttpResponse)
            .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
            .filter(named -> !named.equals(region));
    if (rightRegion.isPresent()) {
      return "the bucket is in another region, so set AWS_REGION=" + oneLine(rightRegion.get());
    }
    return switch (codeOf(reply)) {
      case "RequestTimeTooSkewed" -> "set the clock of this machine";

      default ->
          reply.statusCode() == FORBIDDEN
              ? "check the credentials and the bucket's policy"
              : "check the server, and run the command again";
    };
  }

  private static boolean isFull(S3Exception reply) {
    return reply.statusCode() == INSUFFICIENT_STORAGE || codeOf(reply).contains("QuotaExceeded");
  }

  private static String codeOf(S3Exception reply) {
    return detail(reply, AwsErrorDetails::errorCode).orElse("HTTP " + reply.statusCode());
  }

  private static Optional<String> detail(
      S3Exception reply, Function<AwsErrorDetails, String> part) {
    return Optional.ofNullable(reply.awsErrorDetails())
        .map(part)
        .map(S3FailureClassifier::oneLine)
        .filter(text -> !text.isEmpty());
  }

  private static Stream<Throwable> causes(Throwable e) {
    return Stream.iterate(e, Objects::nonNull, Throwable::getCause);
  }

  /** Makes a server's text safe to print as part of one line. */
  static String oneLine(@Nullable String text) {
    String line = String.valueOf(text).replaceAll("[\\p{Cc}\\s]+", " ").strip();
    return line.substring(0, Math.min(line.length(), MAX_MESSAGE_CHARS));
  }
}

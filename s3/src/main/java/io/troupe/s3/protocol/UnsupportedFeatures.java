package io.troupe.s3.protocol;

import io.troupe.s3.checksum.ChecksumAlgorithm;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Refuses the parameters and headers whose effect the gateway would otherwise silently omit. */
public final class UnsupportedFeatures {
  /** Reads ignore other unknown parameters, which browsers and proxies add. */
  private static final Set<String> SUBRESOURCES =
      Set.of(
          "abac",
          "accelerate",
          "analytics",
          "annotation",
          "encryption",
          "intelligent-tiering",
          "inventory",
          "legal-hold",
          "lifecycle",
          "logging",
          "metadataConfiguration",
          "metadataTable",
          "metrics",
          "notification",
          "object-lock",
          "ownershipControls",
          "policy",
          "policyStatus",
          "publicAccessBlock",
          "replication",
          "requestPayment",
          "retention",
          "session",
          "torrent",
          "website");

  private static final Set<String> PARAMETERS_OF_CHANGES =
      Set.of("x-id", "versionId", "AWSAccessKeyId", "Signature", "Expires");

  private static final List<String> HEADER_PREFIXES =
      List.of(
          "x-amz-server-side-encryption",
          "x-amz-copy-source-server-side-encryption",
          "x-amz-object-lock-",
          "x-amz-grant-",
          "x-amz-website-",
          "x-amz-write-offset-",
          "x-amz-rename-",
          "x-amz-if-",
          "x-amz-expected-",
          "x-amz-source-expected-",
          "x-amz-security-token",
          "x-amz-mfa");

  /** Headers that are accepted only with a value that asks for what Troupe does anyway. */
  private static final Map<String, Set<String>> NEUTRAL_VALUES =
      Map.of(
          "x-amz-acl", Set.of("", "private", "bucket-owner-full-control"),
          "x-amz-storage-class", Set.of("", "STANDARD"),
          "x-amz-bucket-object-lock-enabled", Set.of("false", "False"));

  private static final Set<String> CHECKSUM_OPTIONS = Set.of("algorithm", "mode", "type");

  private UnsupportedFeatures() {}

  static void refuse(S3Request request, Operation operation) {
    for (String name : request.parameters().keySet()) {
      if (!isSupportedParameter(name, operation)) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "Troupe does not support the parameter " + name + " here");
      }
    }
    request
        .headers()
        .forEach(
            (name, value) -> {
              if (!isSupportedHeader(name, value, operation)) {
                throw S3Error.NOT_IMPLEMENTED.because(
                    "Troupe does not support this use of the header " + name);
              }
            });
    if (request.parameter("versionId").filter(id -> !id.equals("null")).isPresent()) {
      throw versions();
    }
  }

  public static S3Exception versions() {
    return S3Error.NOT_IMPLEMENTED.because("Troupe keeps no versions of objects; use snapshots");
  }

  private static boolean isSupportedParameter(String name, Operation operation) {
    if (operation.isRead()) {
      return !SUBRESOURCES.contains(name);
    }
    return name.equals(operation.subresource())
        || PARAMETERS_OF_CHANGES.contains(name)
        || S3Request.standsForHeader(name)
        || (name.equals("partNumber")
            && (operation == Operation.UPLOAD_PART || operation == Operation.COPY_PART));
  }

  private static boolean isSupportedHeader(String name, String value, Operation operation) {
    if (name.startsWith("if-")) {
      return evaluates(operation, name);
    }
    if (!name.startsWith("x-amz-")) {
      return !name.equals("content-range");
    }
    if (name.startsWith(Conditions.COPY_SOURCE + "if-")) {
      return operation == Operation.COPY_OBJECT || operation == Operation.COPY_PART;
    }
    if (name.equals(Conditions.COPY_SOURCE + "range")) {
      return operation == Operation.COPY_PART;
    }
    if (name.startsWith(ChecksumAlgorithm.HEADER_PREFIX)) {
      String rest = name.substring(ChecksumAlgorithm.HEADER_PREFIX.length());
      return CHECKSUM_OPTIONS.contains(rest)
          || ChecksumAlgorithm.named(rest).filter(ChecksumAlgorithm::isAvailable).isPresent();
    }
    Set<String> neutral = NEUTRAL_VALUES.get(name);
    return neutral != null
        ? neutral.contains(value)
        : HEADER_PREFIXES.stream().noneMatch(name::startsWith);
  }

  private static boolean evaluates(Operation operation, String condition) {
    return switch (operation) {
      case GET_OBJECT, HEAD_OBJECT -> true;
      case PUT_OBJECT, COPY_OBJECT, COMPLETE_UPLOAD ->
          condition.equals("if-match") || condition.equals("if-none-match");
      default -> false;
    };
  }
}

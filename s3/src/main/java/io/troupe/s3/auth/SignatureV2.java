package io.troupe.s3.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.UriEncoding;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Verifies presigned URLs of AWS Signature Version 2, which boto3 makes by default. */
final class SignatureV2 {
  static final String KEY_PARAMETER = "AWSAccessKeyId";

  /** These parameters select an operation, so a URL is valid only for those that it has signed. */
  private static final Set<String> SIGNED_PARAMETERS =
      Set.of(
          "acl",
          "attributes",
          "cors",
          "delete",
          "location",
          "partNumber",
          "tagging",
          "uploadId",
          "uploads",
          "versionId",
          "versioning",
          "versions");

  private SignatureV2() {}

  static void verify(S3Request request, String secret) {
    StringBuilder text = new StringBuilder(request.method()).append('\n');
    text.append(request.header("content-md5").orElse("")).append('\n');
    text.append(request.header("content-type").orElse("")).append('\n');
    text.append(request.parameter("Expires").orElse("")).append('\n');
    request
        .headers()
        .forEach(
            (name, value) -> {
              if (name.startsWith("x-amz-")) {
                text.append(name).append(':').append(value).append('\n');
              }
            });
    String path = (request.isVirtualHosted() ? "/" + request.bucket() : "") + request.rawPath();
    // Signers differ in whether the path of a bucket ends in a slash.
    List<String> paths =
        request.key().isEmpty() && !request.bucket().isEmpty()
            ? List.of("/" + request.bucket(), "/" + request.bucket() + "/")
            : List.of(path);
    for (String candidate : paths) {
      String resource = UriEncoding.toByteString(candidate + subresources(request));
      byte[] signature = Hmac.of("HmacSHA1", secret.getBytes(UTF_8), text + resource);
      if (Hmac.areEqual(
          Base64.getEncoder().encodeToString(signature),
          request.parameter("Signature").orElse(""))) {
        return;
      }
    }
    throw Hmac.mismatch();
  }

  private static String subresources(S3Request request) {
    String joined =
        request.parameters().entrySet().stream()
            .filter(
                p -> SIGNED_PARAMETERS.contains(p.getKey()) || p.getKey().startsWith("response-"))
            .map(p -> p.getValue().isEmpty() ? p.getKey() : p.getKey() + "=" + p.getValue())
            .collect(Collectors.joining("&"));
    return joined.isEmpty() ? "" : "?" + joined;
  }
}

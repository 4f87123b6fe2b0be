package io.troupe.s3.auth;

import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.UriEncoding;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The fields of an AWS Signature Version 4, from the {@code Authorization} header or a presigned
 * URL.
 *
 * @param scope {@code DATE/REGION/s3/aws4_request}; any region is accepted
 * @param timestamp the time as the signature covers it
 * @param expires empty for a signature in a header
 */
record SignatureV4(
    String keyId,
    String scope,
    Instant time,
    String timestamp,
    List<String> signedHeaders,
    String value,
    Optional<Duration> expires) {
  static final String ALGORITHM = "AWS4-HMAC-SHA256";

  private static final Duration MAX_EXPIRY = Duration.ofDays(7);
  private static final Pattern CREDENTIAL =
      Pattern.compile("([^/]*)/(([0-9]{8})/[^/]*/s3/aws4_request)");
  private static final Pattern HEADER =
      Pattern.compile(
          ALGORITHM + " +Credential=([^,]*), *SignedHeaders=([^, ]*), *Signature=(\\w*)");
  private static final Pattern BLANKS = Pattern.compile("[ \\t]+");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  static SignatureV4 ofHeader(S3Request request, String authorization) {
    S3Error error = S3Error.AUTHORIZATION_HEADER_MALFORMED;
    Matcher m = HEADER.matcher(authorization);
    if (!m.matches()) {
      throw error.because("the header must have Credential, SignedHeaders and Signature");
    }
    return of(request, m.group(1), m.group(2), m.group(3), Optional.empty(), error);
  }

  static SignatureV4 ofQuery(S3Request request) {
    S3Error error = S3Error.AUTHORIZATION_QUERY_MALFORMED;
    long seconds = request.numberParameter("X-Amz-Expires").orElse(Long.MAX_VALUE);
    if (!request.parameter("X-Amz-Algorithm").equals(Optional.of(ALGORITHM))
        || seconds > MAX_EXPIRY.toSeconds()) {
      throw error.because("a presigned URL must use " + ALGORITHM + ", and expire within a week");
    }
    return of(
        request,
        request.parameter("X-Amz-Credential").orElse(""),
        request.parameter("X-Amz-SignedHeaders").orElse(""),
        request.parameter("X-Amz-Signature").orElse(""),
        Optional.of(Duration.ofSeconds(seconds)),
        error);
  }

  private static SignatureV4 of(
      S3Request request,
      String credential,
      String signed,
      String value,
      Optional<Duration> expires,
      S3Error error) {
    Instant time =
        timeOf(request).orElseThrow(() -> error.because("the request needs a valid X-Amz-Date"));
    String timestamp = TIME.format(time);
    Matcher m = CREDENTIAL.matcher(credential);
    if (!m.matches() || !timestamp.startsWith(m.group(3))) {
      throw error.because(
          "the credential must be KEY/DATE/REGION/s3/aws4_request, with the request's date");
    }
    List<String> names = List.of(signed.split(";", -1));
    // Repeated names would make the canonical request thousands of times larger than the request.
    if (Set.copyOf(names).size() < names.size()) {
      throw error.because("SignedHeaders names a header twice");
    }
    return new SignatureV4(m.group(1), m.group(2), time, timestamp, names, value, expires);
  }

  private static Optional<Instant> timeOf(S3Request request) {
    try {
      return request
          .header("x-amz-date")
          .map(text -> TIME.parse(text, Instant::from))
          .or(() -> request.header("date").flatMap(Timestamps::parseHeader));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /** Throws unless the signing key has signed the request, and returns the signer of its chunks. */
  ChunkSigner verify(S3Request request, byte[] key, String payloadHash) {
    for (String name : request.sentHeaders().keySet()) {
      boolean mustBeSigned =
          name.equals("host")
              || (name.startsWith("x-amz-") && !name.equals(RequestBody.HASH_HEADER));
      if (mustBeSigned && !signedHeaders.contains(name)) {
        throw S3Error.ACCESS_DENIED.because("the header " + name + " is not signed");
      }
    }
    ChunkSigner signer = new ChunkSigner(key, timestamp + "\n" + scope, value);
    // Most clients sign the canonical encoding of the path, and some the path as they send it.
    String canonicalPath = UriEncoding.encodePath(UriEncoding.decodePath(request.rawPath()));
    for (String path : List.of(canonicalPath, UriEncoding.toByteString(request.rawPath()))) {
      String hash = ChunkSigner.sha256(canonicalRequest(request, path, payloadHash));
      if (Hmac.areEqual(signer.sign(ALGORITHM, hash), value)) {
        return signer;
      }
    }
    throw Hmac.mismatch();
  }

  private String canonicalRequest(S3Request request, String path, String payloadHash) {
    SortedMap<String, String> encoded = new TreeMap<>();
    request
        .parameters()
        .forEach((name, text) -> encoded.put(UriEncoding.encode(name), UriEncoding.encode(text)));
    if (expires.isPresent()) {
      encoded.remove("X-Amz-Signature");
    }
    StringBuilder headers = new StringBuilder();
    for (String name : signedHeaders) {
      String text = request.sentHeaders().getOrDefault(name, "");
      boolean hasBlanks = text.indexOf(' ') >= 0 || text.indexOf('\t') >= 0;
      headers
          .append(name)
          .append(':')
          .append(hasBlanks ? BLANKS.matcher(text).replaceAll(" ").trim() : text)
          .append('\n');
    }
    return String.join(
        "\n",
        request.method(),
        path,
        encoded.entrySet().stream()
            .map(p -> p.getKey() + "=" + p.getValue())
            .collect(Collectors.joining("&")),
        headers,
        String.join(";", signedHeaders),
        payloadHash);
  }
}

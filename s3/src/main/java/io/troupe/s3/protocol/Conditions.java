package io.troupe.s3.protocol;

import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/** The conditional headers of a request, evaluated in the order of RFC 9110, section 13.2.2. */
public record Conditions(
    Optional<String> ifMatch,
    Optional<String> ifNoneMatch,
    Optional<Instant> ifModifiedSince,
    Optional<Instant> ifUnmodifiedSince) {
  public static final String COPY_SOURCE = "x-amz-copy-source-";

  /**
   * Reads the conditions.
   *
   * @param prefix empty, or {@link #COPY_SOURCE}
   */
  public static Conditions of(S3Request request, String prefix) {
    return new Conditions(
        request.header(prefix + "if-match"),
        request.header(prefix + "if-none-match"),
        date(request, prefix + "if-modified-since"),
        date(request, prefix + "if-unmodified-since"));
  }

  private static Optional<Instant> date(S3Request request, String name) {
    return request
        .header(name)
        .map(
            text ->
                Timestamps.parseHeader(text)
                    .orElseThrow(
                        () -> S3Error.INVALID_ARGUMENT.because(name + " must be an HTTP date")));
  }

  public boolean concernEtag() {
    return ifMatch.isPresent() || ifNoneMatch.isPresent();
  }

  /** Throws if a read must fail, and returns false if the client's copy is current. */
  public boolean isModified(String etag, Instant lastModified) {
    boolean holds =
        ifMatch.isPresent()
            ? matches(ifMatch.get(), etag)
            : ifUnmodifiedSince.filter(lastModified::isAfter).isEmpty();
    if (!holds) {
      throw failed();
    }
    return ifNoneMatch.isPresent()
        ? !matches(ifNoneMatch.get().replace("W/", ""), etag)
        : ifModifiedSince.map(lastModified::isAfter).orElse(true);
  }

  /** Throws unless a write may replace the object with this ETag, or create a missing one. */
  public void checkWrite(Optional<String> etag) {
    if (etag.isEmpty() && ifMatch.isPresent()) {
      throw S3Error.NO_SUCH_KEY.because("If-Match needs an existing object");
    }
    if (etag.isPresent() && !isModified(etag.get(), Instant.EPOCH)) {
      throw failed();
    }
  }

  public static S3Exception failed() {
    return S3Error.PRECONDITION_FAILED.because("the object does not meet the request's conditions");
  }

  /** Clients send an ETag with or without its quotation marks. */
  public static String unquoted(String etag) {
    return etag.strip().replace("\"", "");
  }

  private static boolean matches(String list, String etag) {
    return list.strip().equals("*")
        || Arrays.stream(list.split(",", -1)).map(Conditions::unquoted).anyMatch(etag::equals);
  }
}

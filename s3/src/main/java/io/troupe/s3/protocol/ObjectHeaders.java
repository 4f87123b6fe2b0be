package io.troupe.s3.protocol;

import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The headers that are stored with an object and returned with its content. */
public final class ObjectHeaders {
  public static final List<String> STANDARD =
      List.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type",
          "expires");

  private static final String USER_PREFIX = "x-amz-meta-";
  private static final int MAX_USER_BYTES = 2 << 10;

  private ObjectHeaders() {}

  public static boolean isStored(String name, String value) {
    return (STANDARD.contains(name) || name.startsWith(USER_PREFIX))
        && S3Request.isValidHeader(name, value);
  }

  public static SortedMap<String, String> of(S3Request request) {
    SortedMap<String, String> stored = new TreeMap<>(request.headers());
    stored.entrySet().removeIf(h -> !isStored(h.getKey(), h.getValue()));
    stored.computeIfPresent("content-encoding", (_, codings) -> withoutChunking(codings));
    stored.entrySet().removeIf(h -> h.getValue().isEmpty() && STANDARD.contains(h.getKey()));
    int userBytes =
        stored.entrySet().stream()
            .filter(h -> h.getKey().startsWith(USER_PREFIX))
            .mapToInt(h -> h.getKey().length() - USER_PREFIX.length() + h.getValue().length())
            .sum();
    if (userBytes > MAX_USER_BYTES) {
      throw S3Error.METADATA_TOO_LARGE.because(
          "user metadata is limited to " + MAX_USER_BYTES + " bytes");
    }
    return stored;
  }

  /** The coding aws-chunked describes the transfer, not the object. */
  private static String withoutChunking(String codings) {
    return Arrays.stream(codings.split(",", -1))
        .filter(coding -> !coding.strip().equalsIgnoreCase("aws-chunked"))
        .collect(Collectors.joining(","))
        .strip();
  }
}

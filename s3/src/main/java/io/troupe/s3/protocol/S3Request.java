package io.troupe.s3.protocol;

import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The line and the headers of a request.
 *
 * @param rawPath as sent
 * @param sentHeaders by lower-case name, with commas between repeated values
 * @param headers also has those that a presigned URL carries as parameters
 * @param bucket empty for a request to the service
 * @param key empty for a request to a bucket
 */
public record S3Request(
    String method,
    String rawPath,
    SortedMap<String, String> parameters,
    SortedMap<String, String> sentHeaders,
    SortedMap<String, String> headers,
    boolean isVirtualHosted,
    String bucket,
    String key) {
  private static final String NAME_SYMBOLS = "-!#$%&'*+.^_`|~";
  private static final Pattern PORT = Pattern.compile(":[0-9]*$");
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  /**
   * Parses a request.
   *
   * @param domain a host name that ends in a dot and this domain names a bucket
   */
  public static S3Request parse(
      String method,
      String rawPath,
      String rawQuery,
      SortedMap<String, String> sent,
      String domain) {
    if (!rawPath.startsWith("/")) {
      throw S3Error.INVALID_URI.because("the path must start with a slash");
    }
    SortedMap<String, String> parameters = UriEncoding.decodeQuery(rawQuery);
    SortedMap<String, String> headers = new TreeMap<>(sent);
    parameters.forEach(
        (name, value) -> {
          String bytes = UriEncoding.toByteString(value);
          if (standsForHeader(name)
              && !headers
                  .computeIfAbsent(name.toLowerCase(Locale.ROOT), _ -> bytes)
                  .equals(bytes)) {
            throw S3Error.INVALID_ARGUMENT.because(
                "the parameter " + name + " contradicts a header");
          }
        });
    if (!headers.entrySet().stream().allMatch(h -> isValidHeader(h.getKey(), h.getValue()))) {
      throw S3Error.INVALID_ARGUMENT.because("a header has a control character or an invalid name");
    }
    String host =
        PORT.matcher(sent.getOrDefault("host", "")).replaceFirst("").toLowerCase(Locale.ROOT);
    String path = UriEncoding.decodePath(rawPath.substring(1));
    boolean isVirtual = !domain.isEmpty() && host.endsWith("." + domain);
    String[] target =
        isVirtual
            ? new String[] {host.substring(0, host.length() - domain.length() - 1), path}
            : path.split("/", 2);
    return new S3Request(
        method,
        rawPath,
        parameters,
        sent,
        headers,
        isVirtual,
        target[0],
        target.length == 1 ? "" : target[1]);
  }

  /** Whether a parameter is one that signers move from the headers into a URL. */
  static boolean standsForHeader(String parameter) {
    return parameter.regionMatches(true, 0, "x-amz-", 0, 6)
        || parameter.equals("content-type")
        || parameter.equals("content-md5");
  }

  /** Whether a lower-case name and a value can be sent as a header. */
  public static boolean isValidHeader(String name, String value) {
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if ((c < ' ' && c != '\t') || c == 0x7f || c > 0xff) {
        return false;
      }
    }
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && NAME_SYMBOLS.indexOf(c) < 0) {
        return false;
      }
    }
    return !name.isEmpty();
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  public Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name));
  }

  public OptionalLong numberHeader(String name) {
    return number(name, header(name));
  }

  public OptionalLong numberParameter(String name) {
    return number(name, parameter(name));
  }

  private static OptionalLong number(String name, Optional<String> text) {
    if (text.isEmpty()) {
      return OptionalLong.empty();
    }
    if (!NUMBER.matcher(text.get()).matches()) {
      throw S3Error.INVALID_ARGUMENT.because(name + " must be a whole number, 0 or more");
    }
    return OptionalLong.of(Long.parseLong(text.get()));
  }
}

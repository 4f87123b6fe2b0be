package io.troupe.s3.protocol;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The tags of an object or a bucket. */
public record Tags(SortedMap<String, String> values) {
  public static final Tags NONE = new Tags(Collections.emptySortedMap());
  public static final int MAX_PER_OBJECT = 10;
  public static final int MAX_PER_BUCKET = 50;

  private static final int MAX_KEY_CHARS = 128;
  private static final int MAX_VALUE_CHARS = 256;

  /** Reads the header {@code x-amz-tagging}. */
  public static Tags of(S3Request request) {
    return decode(UriEncoding.fromByteString(request.header("x-amz-tagging").orElse("")))
        .checked(MAX_PER_OBJECT);
  }

  public static Tags of(XmlElement tagging, int max) {
    SortedMap<String, String> values = new TreeMap<>();
    for (XmlElement set : tagging.all("TagSet")) {
      for (XmlElement tag : set.all("Tag")) {
        if (values.put(tag.required("Key"), tag.optional("Value").orElse("")) != null) {
          throw S3Error.INVALID_TAG.because("two tags have the same key");
        }
      }
    }
    return new Tags(values).checked(max);
  }

  private Tags checked(int max) {
    if (values.size() > max) {
      throw S3Error.INVALID_TAG.because("at most " + max + " tags are allowed");
    }
    values.forEach(
        (key, value) -> {
          if (key.isEmpty() || key.length() > MAX_KEY_CHARS || value.length() > MAX_VALUE_CHARS) {
            throw S3Error.INVALID_TAG.because(
                "a tag's key has 1 to %d characters, and its value at most %d"
                    .formatted(MAX_KEY_CHARS, MAX_VALUE_CHARS));
          }
        });
    return this;
  }

  /** Parses the result of {@link #encode}. */
  public static Tags decode(String query) {
    return new Tags(UriEncoding.decodeQuery(query));
  }

  /** Returns the tags as a URL query. */
  public String encode() {
    return values.entrySet().stream()
        .map(tag -> UriEncoding.encode(tag.getKey()) + "=" + UriEncoding.encode(tag.getValue()))
        .collect(Collectors.joining("&"));
  }

  public XmlWriter toXml() {
    XmlWriter xml = XmlWriter.of("Tagging").open("TagSet");
    values.forEach((key, value) -> xml.open("Tag").add("Key", key).add("Value", value).close());
    return xml;
  }
}

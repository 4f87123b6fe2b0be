package io.troupe.s3.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.SortedMap;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Builds requests and checks errors. */
public final class Requests {
  private Requests() {}

  /** Parses a line such as {@code GET /bucket?acl}, and headers as {@code name: value}. */
  public static S3Request of(String line, String... headers) {
    String[] words = line.split("[ ?]", 3);
    SortedMap<String, String> sent = new TreeMap<>();
    for (String header : headers) {
      sent.put(header.split(": ", 2)[0], header.split(": ", 2)[1]);
    }
    return S3Request.parse(
        words[0], words[1], words.length > 2 ? words[2] : "", sent, "s3.amazonaws.com");
  }

  public static void assertFails(S3Error error, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(S3Exception.class, e -> assertThat(e.error()).isEqualTo(error));
  }
}

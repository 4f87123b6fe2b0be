package io.troupe.s3.auth;

import static io.troupe.s3.protocol.Requests.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.Requests;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The keys and signatures are the examples in the Amazon S3 API Reference. */
final class AuthenticatorTest {
  private static final AccessKey KEY =
      new AccessKey(
          "AKIAIOSFODNN7EXAMPLE",
          "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
          "a",
          "v",
          "/",
          1,
          1,
          true);
  private static final String CREDENTIAL = KEY.id() + "/20130524/us-east-1/s3/aws4_request";
  private static final String LINK =
      "GET /test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential="
          + CREDENTIAL
          + "&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
          + "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404";
  private static final String HOST = "host: examplebucket.s3.amazonaws.com";
  private static final String CHUNKS =
      "10000;chunk-signature=ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648\r\n"
          + "a".repeat(65_536)
          + "\r\n400;chunk-signature=0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497\r\n"
          + "a".repeat(1_024)
          + "\r\n0;chunk-signature=b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9\r\n\r\n";

  private Instant now = Instant.parse("2013-05-24T00:00:00Z");

  private Authenticator.Authenticated authenticate(S3Request request, String body) {
    return new Authenticator(id -> Optional.of(KEY).filter(key -> key.id().equals(id)), () -> now)
        .authenticate(request, new ByteArrayInputStream(body.getBytes(UTF_8)));
  }

  private static ContentDigest read(RequestBody body, S3Request request) throws IOException {
    DigestingStream in = body.open(ChecksumClaim.of(request), 1 << 20);
    in.transferTo(OutputStream.nullOutputStream());
    return in.finish();
  }

  private ContentDigest putChunks(String body) throws IOException {
    S3Request request =
        Requests.of(
            "PUT /examplebucket/chunkObject.txt",
            "host: s3.amazonaws.com",
            "x-amz-date: 20130524T000000Z",
            "x-amz-storage-class: REDUCED_REDUNDANCY",
            "x-amz-content-sha256: STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
            "content-encoding: aws-chunked",
            "x-amz-decoded-content-length: 66560",
            "content-length: 66824",
            "authorization: AWS4-HMAC-SHA256 Credential="
                + CREDENTIAL
                + ",SignedHeaders=content-encoding;content-length;host;x-amz-content-sha256;x-amz-date;"
                + "x-amz-decoded-content-length;x-amz-storage-class,"
                + "Signature=4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9");
    return read(authenticate(request, body).body(), request);
  }

  @Test
  void aLinkIsValidOnlyUnchangedAndUntilItExpires() {
    assertThat(authenticate(Requests.of(LINK, HOST), "").key()).isEqualTo(KEY);

    assertFails(
        S3Error.SIGNATURE_DOES_NOT_MATCH, () -> authenticate(Requests.of(LINK + "&acl", HOST), ""));
    assertFails(
        S3Error.SIGNATURE_DOES_NOT_MATCH,
        () -> authenticate(Requests.of(LINK.replace("GET", "PUT"), HOST), ""));
    assertFails(
        S3Error.ACCESS_DENIED,
        () -> authenticate(Requests.of(LINK, HOST, "x-amz-copy-source: a/b"), ""));
    assertFails(
        S3Error.INVALID_ACCESS_KEY_ID,
        () -> authenticate(Requests.of(LINK.replace("AKIA", "BKIA"), HOST), ""));
    assertFails(
        S3Error.AUTHORIZATION_QUERY_MALFORMED,
        () -> authenticate(Requests.of(LINK.replace("=host", "=host;host"), HOST), ""));
    now = now.plusSeconds(86_401);
    assertFails(S3Error.ACCESS_DENIED, () -> authenticate(Requests.of(LINK, HOST), ""));
  }

  @Test
  void aVersion2LinkIsValidOnlyUnchangedAndUntilItExpires() {
    String link =
        "GET /photos/puppy.jpg?AWSAccessKeyId="
            + KEY.id()
            + "&Signature=NpgCjnDzrM%2BWFzoENXmpNDUsSn8%3D&Expires=1175139620";
    String host = "host: johnsmith.s3.amazonaws.com";
    assertFails(S3Error.ACCESS_DENIED, () -> authenticate(Requests.of(link, host), ""));

    now = Instant.ofEpochSecond(1175139620);

    assertThat(authenticate(Requests.of(link, host), "").key()).isEqualTo(KEY);
    for (String more :
        List.of("&tagging", "&x-amz-copy-source=a/b", "&response-content-type=text/html")) {
      assertFails(
          S3Error.SIGNATURE_DOES_NOT_MATCH, () -> authenticate(Requests.of(link + more, host), ""));
    }
  }

  @Test
  void thereIsNoAnonymousAccess() {
    assertFails(S3Error.ACCESS_DENIED, () -> authenticate(Requests.of("GET /", HOST), ""));
  }

  @Test
  void verifiesEachChunkAndTheTime() throws IOException {
    assertThat(putChunks(CHUNKS).sizeBytes()).isEqualTo(66_560);

    assertFails(
        S3Error.SIGNATURE_DOES_NOT_MATCH, () -> putChunks(CHUNKS.replace("a\r\n0;", "b\r\n0;")));
    assertFails(
        S3Error.INCOMPLETE_BODY, () -> putChunks(CHUNKS.substring(0, CHUNKS.indexOf("400;"))));
    now = now.plusSeconds(901);
    assertFails(S3Error.REQUEST_TIME_TOO_SKEWED, () -> putChunks(CHUNKS));
  }

  private static ContentDigest putWithTrailer(String body) throws IOException {
    S3Request request =
        Requests.of(
            "PUT /b/k", "x-amz-trailer: x-amz-checksum-crc32", "x-amz-decoded-content-length: 9");
    InputStream in = new ByteArrayInputStream(body.getBytes(UTF_8));
    return read(
        new RequestBody(request, in, "STREAMING-UNSIGNED-PAYLOAD-TRAILER", Optional.empty()),
        request);
  }

  @Test
  void verifiesTheTrailerAndTheLength() throws IOException {
    String body = "4\r\n1234\r\n5\r\n56789\r\n0\r\nx-amz-checksum-crc32:y/Q5Jg==\r\n\r\n";
    assertThat(putWithTrailer(body).md5()).isEqualTo("25f9e794323b453885f5181f1b624d0b");

    assertFails(S3Error.BAD_DIGEST, () -> putWithTrailer(body.replace("1234", "4321")));
    assertFails(S3Error.INCOMPLETE_BODY, () -> putWithTrailer("1\r\n0\r\n" + body));
    assertFails(S3Error.INCOMPLETE_BODY, () -> putWithTrailer(body.substring(9)));
    assertFails(
        S3Error.INVALID_REQUEST, () -> putWithTrailer(body.substring(0, body.indexOf("x-amz"))));
  }
}

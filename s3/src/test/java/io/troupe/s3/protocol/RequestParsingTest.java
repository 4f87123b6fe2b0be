package io.troupe.s3.protocol;

import static io.troupe.s3.protocol.Requests.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RequestParsingTest {
  @Test
  void bothAddressingStylesNameTheSameObject() {
    for (S3Request request :
        List.of(
            Requests.of("GET /photos/a+b%2F%C3%BC"),
            Requests.of("GET /a+b%2F%C3%BC", "host: photos.s3.amazonaws.com:9000"))) {
      assertThat(List.of(request.bucket(), request.key())).containsExactly("photos", "a+b/ü");
    }
  }

  @Property
  void anyTextSurvivesItsEncoding(@ForAll byte[] bytes) {
    String text = new String(bytes, UTF_8);

    assertThat(UriEncoding.decodePath(UriEncoding.encodePath(text))).isEqualTo(text);
    assertThat(UriEncoding.decodeQuery("k=" + UriEncoding.encode(text))).containsEntry("k", text);
  }

  @Test
  void refusesAmbiguousAndInvalidText() {
    assertFails(S3Error.INVALID_URI, () -> Requests.of("GET /b/%4"));
    assertFails(S3Error.INVALID_URI, () -> Requests.of("GET /b/%ff"));
    assertFails(S3Error.INVALID_ARGUMENT, () -> Requests.of("GET /b?prefix=a&prefix=b"));
    assertFails(S3Error.INVALID_ARGUMENT, () -> Requests.of("PUT /b/k?x-amz-meta-a=1%0Aetag%202"));
    assertFails(S3Error.INVALID_ARGUMENT, () -> Requests.of("PUT /b/k?x-amz-meta-a%20b=1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PUT /b/k | x-amz-server-side-encryption: AES256",
        "GET /b/k | x-amz-server-side-encryption-customer-key: a",
        "PUT /b/k?X-Amz-Server-Side-Encryption=AES256 | a: b",
        "PUT /b/k | x-amz-acl: public-read",
        "PUT /b/k | x-amz-storage-class: GLACIER",
        "PUT /b/k | x-amz-checksum-unknown: a",
        "PUT /b/k | if-unmodified-since: Sat, 29 Oct 1994 19:43:31 GMT",
        "PUT /b/k | content-range: bytes 0-1/2",
        "PUT /b/k?partNumber=1&uploadId=1 | if-match: a",
        "PUT /b/k?partNumber=1 | a: b",
        "PUT /b/k?renameObject | a: b",
        "DELETE /b/k | if-match: a",
        "DELETE /b/k?versionId=3 | a: b",
        "DELETE /b?policy | a: b",
        "PUT /b?versioning | a: b",
        "GET /b?lifecycle | a: b",
        "POST /b | a: b"
      })
  void refusesWhatItWouldOtherwiseIgnore(String line, String header) {
    assertFails(S3Error.NOT_IMPLEMENTED, () -> Operation.of(Requests.of(line, header)));
  }

  @ParameterizedTest
  @CsvSource({"2-4, 2, 3", "7-, 7, 3", "-3, 7, 3", "-30, 0, 10", "0-9999999999999999999, 0, 10"})
  void rangesEndWithTheObject(String range, long offset, long length) {
    assertThat(ByteRange.parse("bytes=" + range, 10)).contains(new ByteRange(offset, length));
  }

  @Test
  void limitsTheDepthAndSizeOfDocumentsAndRefusesEntities() {
    for (String document :
        List.of(
            "<a>".repeat(9) + "</a>".repeat(9),
            "<a>" + "<b/>".repeat(60_000) + "</a>",
            "<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>",
            "<a></a><a></a>",
            "<b/>",
            "")) {
      assertFails(S3Error.MALFORMED_XML, () -> XmlElement.parse(document.getBytes(UTF_8), "a"));
    }
  }

  @Test
  void textStaysTextInDocuments() {
    String text = " </Key><Key>&amp;\"\r\n\t ü]]> ";

    XmlElement parsed =
        XmlElement.parse(XmlWriter.of("a").add("Key", text).finish().getBytes(UTF_8), "a");

    assertThat(parsed.texts("Key")).containsExactly(text);
  }
}

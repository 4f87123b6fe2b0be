package io.troupe.s3.operations;

import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.CorsRules;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.XmlElement;
import io.troupe.s3.protocol.XmlWriter;
import java.io.IOException;

/** Creates and deletes buckets, and serves their settings. */
record BucketOperations(S3Call call) {
  /** Troupe has no regions, and accepts signatures for any. This is the default of clients. */
  private static final String REGION = "us-east-1";

  void create() throws IOException {
    byte[] document = call.document(ChecksumClaim.of(call.request()));
    if (document.length > 0
        && XmlElement.parse(document, "CreateBucketConfiguration").children().stream()
            .anyMatch(
                child ->
                    !child.name().equals("LocationConstraint") && !child.children().isEmpty())) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Troupe supports no settings of a new bucket; set tags afterwards");
    }
    call.buckets().create(call.request().bucket());
    call.response().header("Location", "/" + call.request().bucket()).sendEmpty(200);
  }

  void head() throws IOException {
    call.bucket();
    call.response().header("x-amz-bucket-region", REGION).sendEmpty(200);
  }

  void delete() throws IOException {
    call.buckets().remove(call.bucket());
    call.response().sendEmpty(204);
  }

  void sendEmptySetting(String root) throws IOException {
    call.bucket();
    call.response().sendXml(XmlWriter.of(root));
  }

  void getCors() throws IOException {
    CorsRules rules =
        call.bucket()
            .cors()
            .orElseThrow(
                () -> S3Error.NO_SUCH_CORS_CONFIGURATION.because("the bucket has no CORS rules"));
    call.response().sendXml(rules.toXml());
  }

  void putCors() throws IOException {
    call.bucket().setCors(CorsRules.of(call.xml(CorsRules.ROOT)));
    call.response().sendEmpty(200);
  }

  void deleteCors() throws IOException {
    call.bucket().removeCors();
    call.response().sendEmpty(204);
  }
}

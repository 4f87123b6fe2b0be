package io.troupe.s3.operations;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.ObjectHeaders;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.Tags;
import io.troupe.s3.protocol.Timestamps;
import io.troupe.s3.protocol.XmlElement;
import io.troupe.s3.protocol.XmlWriter;
import io.troupe.s3.store.CompletionRequest;
import io.troupe.s3.store.MultipartUpload;
import io.troupe.s3.store.ObjectMetadata;
import io.troupe.s3.store.ObjectWriter;
import io.troupe.s3.store.OpenObject;
import io.troupe.s3.store.RangeReader;
import io.troupe.s3.store.UploadCompletion;
import io.troupe.s3.store.UploadDirectory;
import io.troupe.s3.store.UploadManifest;
import java.io.IOException;
import java.util.Optional;

/** The operations that change a multipart upload. */
record MultipartOperations(S3Call call) {
  static MultipartUpload uploadOf(S3Call call) {
    return new UploadDirectory(call.bucket())
        .get(call.request().parameter("uploadId").orElseThrow(), call.request().key());
  }

  void create() throws IOException {
    S3Request request = call.request();
    Optional<ChecksumAlgorithm> algorithm = ChecksumClaim.requestedAlgorithm(request);
    Checksum.Type type =
        ChecksumClaim.multipartType(algorithm, request.header("x-amz-checksum-type"));
    if (ChecksumClaim.of(request).flatMap(ChecksumClaim::value).isPresent()) {
      throw S3Error.INVALID_REQUEST.because(
          "send the object's checksum when you complete the upload");
    }
    UploadManifest manifest =
        new UploadManifest(
            request.key(), ObjectHeaders.of(request), Tags.of(request), algorithm, type);
    String id = new UploadDirectory(call.bucket()).create(manifest).id();
    algorithm.ifPresent(
        a ->
            call.response()
                .header("x-amz-checksum-algorithm", a)
                .header("x-amz-checksum-type", type));
    call.response()
        .sendXml(
            XmlWriter.of("InitiateMultipartUploadResult")
                .add("Bucket", request.bucket())
                .add("Key", request.key())
                .add("UploadId", id));
  }

  private int partNumber() {
    long number = call.request().numberParameter("partNumber").orElse(0);
    if (number < 1 || number > MultipartUpload.MAX_PARTS) {
      throw S3Error.INVALID_ARGUMENT.because(
          "partNumber must be 1 to " + MultipartUpload.MAX_PARTS);
    }
    return (int) number;
  }

  void putPart() throws IOException {
    MultipartUpload upload = uploadOf(call);
    Optional<ChecksumAlgorithm> required = upload.manifest().algorithm();
    Optional<ChecksumClaim> claim =
        ChecksumClaim.of(call.request())
            .or(() -> required.map(a -> new ChecksumClaim(a, Optional.empty(), false)));
    if (required.isPresent() && required.get() != claim.orElseThrow().algorithm()) {
      throw S3Error.INVALID_REQUEST.because(
          "the upload was created with the checksum algorithm " + required.get());
    }
    ContentDigest part =
        upload.putPart(partNumber(), call.body().open(claim, MultipartUpload.MAX_PART_BYTES));
    call.sendChecksum(part.checksum());
    call.response().header("ETag", '"' + part.md5() + '"').sendEmpty(200);
  }

  void copyPart() throws IOException {
    MultipartUpload upload = uploadOf(call);
    CopySource source = CopySource.of(call);
    call.response().sendXmlWhenDone(() -> copyPart(source, upload));
  }

  private XmlWriter copyPart(CopySource source, MultipartUpload upload) throws IOException {
    try (OpenObject open = source.open()) {
      long size = open.object().sizeBytes();
      ByteRange range =
          call.request()
              .header("x-amz-copy-source-range")
              .map(r -> ByteRange.parseExact(r, size))
              .orElse(new ByteRange(0, size));
      if (range.length() > MultipartUpload.MAX_PART_BYTES) {
        throw S3Error.ENTITY_TOO_LARGE.because("a part is limited to 5 GiB");
      }
      try (RangeReader in = open.read(range)) {
        ContentDigest part =
            upload.putPart(
                partNumber(), CopySource.content(in, range, upload.manifest().algorithm()));
        XmlWriter xml =
            XmlWriter.of("CopyPartResult")
                .add("ETag", '"' + part.md5() + '"')
                .add(
                    "LastModified",
                    Timestamps.forXml(call.buckets().volume().fs().clock().instant()));
        return S3Call.addChecksum(xml, part.checksum());
      }
    }
  }

  void complete() throws IOException {
    S3Request request = call.request();
    ObjectWriter writer = call.writer();
    // The checksum headers of this request describe the object, not the body.
    XmlElement parts = XmlElement.parse(call.document(Optional.empty()), "CompleteMultipartUpload");
    UploadCompletion completion =
        new UploadCompletion(
            writer,
            request.parameter("uploadId").orElseThrow(),
            CompletionRequest.of(request, parts));
    call.response()
        .sendXmlWhenDone(
            () -> {
              ObjectMetadata metadata = completion.run().metadata();
              XmlWriter xml =
                  XmlWriter.of("CompleteMultipartUploadResult")
                      .add("Location", request.rawPath())
                      .add("Bucket", request.bucket())
                      .add("Key", request.key())
                      .add("ETag", metadata.quotedEtag());
              return S3Call.addChecksum(xml, metadata.checksum())
                  .addIfPresent("ChecksumType", metadata.checksum().map(Checksum::type));
            });
  }

  void abort() throws IOException {
    uploadOf(call).remove();
    call.response().sendEmpty(204);
  }
}

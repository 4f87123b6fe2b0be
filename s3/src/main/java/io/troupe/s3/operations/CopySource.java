package io.troupe.s3.operations;

import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.protocol.ByteRange;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.Conditions;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.UnsupportedFeatures;
import io.troupe.s3.protocol.UriEncoding;
import io.troupe.s3.store.Bucket;
import io.troupe.s3.store.ObjectReader;
import io.troupe.s3.store.OpenObject;
import io.troupe.s3.store.RangeReader;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** The object that the header {@code x-amz-copy-source} names. */
record CopySource(Bucket bucket, String key, Conditions conditions) {
  static CopySource of(S3Call call) throws IOException {
    String header =
        UriEncoding.fromByteString(call.request().header("x-amz-copy-source").orElseThrow());
    String[] pathAndVersion = header.split("\\?versionId=", 2);
    if (pathAndVersion.length == 2 && !pathAndVersion[1].equals("null")) {
      throw UnsupportedFeatures.versions();
    }
    String[] names = UriEncoding.decodePath(pathAndVersion[0]).replaceFirst("^/", "").split("/", 2);
    if (names.length < 2 || names[1].isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.because("x-amz-copy-source must be BUCKET/KEY");
    }
    if (call.document(Optional.empty()).length > 0
        || ChecksumClaim.of(call.request()).flatMap(ChecksumClaim::value).isPresent()) {
      throw S3Error.INVALID_REQUEST.because("a copy has no body, and no checksum of one");
    }
    return new CopySource(
        call.buckets().get(names[0]),
        names[1],
        Conditions.of(call.request(), Conditions.COPY_SOURCE));
  }

  /** Opens the object if it meets the conditions. */
  OpenObject open() {
    OpenObject open = new ObjectReader(bucket).open(key);
    try {
      if (!conditions.isModified(open.object().metadata().etag(), open.object().lastModified())) {
        throw Conditions.failed();
      }
      return open;
    } catch (S3Exception e) {
      open.close();
      throw e;
    }
  }

  static DigestingStream content(
      RangeReader in, ByteRange range, Optional<ChecksumAlgorithm> algorithm) {
    return new DigestingStream(in, OptionalLong.of(range.length()), algorithm, _ -> {});
  }
}

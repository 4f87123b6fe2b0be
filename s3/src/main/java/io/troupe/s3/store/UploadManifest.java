package io.troupe.s3.store;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.protocol.Tags;
import io.troupe.s3.protocol.UriEncoding;
import java.util.Optional;
import java.util.SortedMap;

/** What a client has stated when it created a multipart upload. */
public record UploadManifest(
    String key,
    SortedMap<String, String> headers,
    Tags tags,
    Optional<ChecksumAlgorithm> algorithm,
    Checksum.Type checksumType) {
  byte[] encode() {
    return new Fields()
        .with("key", UriEncoding.encodePath(key))
        .with("tags", tags.encode())
        .withIfPresent("algorithm", algorithm)
        .with("type", checksumType)
        .withHeaders(headers)
        .encode();
  }

  static Optional<UploadManifest> decode(byte[] bytes) {
    Fields fields = Fields.decode(bytes);
    boolean isComposite = fields.text("type").equals(Optional.of(Checksum.Type.COMPOSITE.name()));
    return fields
        .text("key")
        .map(
            key ->
                new UploadManifest(
                    UriEncoding.decodePath(key),
                    fields.headers(),
                    Tags.decode(fields.text("tags").orElse("")),
                    fields.text("algorithm").flatMap(ChecksumAlgorithm::named),
                    isComposite ? Checksum.Type.COMPOSITE : Checksum.Type.FULL_OBJECT));
  }
}

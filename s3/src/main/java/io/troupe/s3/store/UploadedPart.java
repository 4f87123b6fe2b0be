package io.troupe.s3.store;

import io.troupe.actors.fs.Attributes;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ContentDigest;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A part that is verified and durable.
 *
 * @param record the file that has this record, and also the content unless that is in place
 * @param offset where the content is in the upload's data file; empty for a side file
 */
public record UploadedPart(
    int number, Attributes record, ContentDigest content, Optional<Long> offset) {
  private static final Pattern MD5 = Pattern.compile("[0-9a-f]{32}");

  static byte[] encode(ContentDigest content, Optional<Long> offset) {
    return new Fields()
        .with("size", content.sizeBytes())
        .with("etag", content.md5())
        .withIfPresent("checksum", content.checksum())
        .withIfPresent("offset", offset)
        .encode();
  }

  static Optional<UploadedPart> decode(int number, Attributes record, byte[] bytes) {
    Fields fields = Fields.decode(bytes);
    Optional<Checksum> checksum = fields.text("checksum").flatMap(Checksum::parse);
    return fields
        .text("etag")
        .filter(MD5.asMatchPredicate())
        .flatMap(md5 -> fields.number("size").map(size -> new ContentDigest(size, md5, checksum)))
        .map(content -> new UploadedPart(number, record, content, fields.number("offset")));
  }
}

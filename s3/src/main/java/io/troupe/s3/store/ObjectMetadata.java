package io.troupe.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.Attributes;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;

/**
 * What S3 knows about an object beyond the attributes of its file.
 *
 * @param etag without quotation marks
 * @param upload the multipart upload that has produced the content
 */
public record ObjectMetadata(
    String etag,
    Optional<Checksum> checksum,
    Optional<String> upload,
    SortedMap<String, String> headers) {
  static final String EMPTY_ETAG = "d41d8cd98f00b204e9800998ecf8427e";

  private static final Pattern ETAG = Pattern.compile("[0-9a-f]{32}(-[0-9]{1,5})?");

  static ObjectMetadata of(ContentDigest content, SortedMap<String, String> headers) {
    return new ObjectMetadata(content.md5(), content.checksum(), Optional.empty(), headers);
  }

  /** The stamp omits the inode number, so that a restored or copied file keeps its ETag. */
  private static String stamp(Attributes file) {
    return file.sizeBytes() + " " + file.mtime().seconds() + " " + file.mtime().nanos();
  }

  byte[] encode(Attributes file) {
    return new Fields()
        .with("stamp", stamp(file))
        .with("etag", etag)
        .withIfPresent("checksum", checksum)
        .withIfPresent("upload", upload)
        .withHeaders(headers)
        .encode();
  }

  /**
   * Returns the metadata of a file or directory. A file that was written through a mount gets an
   * ETag from its attributes, whose suffix keeps clients from taking it for an MD5 digest.
   */
  static ObjectMetadata decode(Optional<byte[]> xattr, Attributes file) {
    Fields fields = xattr.map(Fields::decode).orElseGet(Fields::new);
    if (file.isDirectory()) {
      return new ObjectMetadata(EMPTY_ETAG, Optional.empty(), Optional.empty(), fields.headers());
    }
    Optional<String> etag = fields.text("etag").filter(ETAG.asMatchPredicate());
    if (etag.isPresent() && fields.text("stamp").equals(Optional.of(stamp(file)))) {
      return new ObjectMetadata(
          etag.get(),
          fields.text("checksum").flatMap(Checksum::parse),
          fields.text("upload"),
          fields.headers());
    }
    String identity = file.inode() + " " + file.truncateEpoch() + " " + stamp(file);
    String derived =
        HexFormat.of().formatHex(ChecksumAlgorithm.MD5.hash(identity.getBytes(UTF_8))) + "-1";
    return new ObjectMetadata(derived, Optional.empty(), Optional.empty(), fields.headers());
  }

  public String quotedEtag() {
    return '"' + etag + '"';
  }
}

package io.troupe.s3.store;

import static io.troupe.s3.protocol.Requests.assertFails;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.protocol.S3Error;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class StoredFormatsTest {
  private static final String MD5 = "9dd4e461268c8034f5c8564e155c67a6";
  private static final Attributes FILE =
      new Attributes(
          7,
          FileType.REGULAR.bits(),
          1,
          0,
          0,
          0,
          1,
          0,
          FileTime.EPOCH,
          new FileTime(5, 6),
          FileTime.EPOCH);
  private static final String STORED =
      "troupe-s3 1\n:checksum CRC32:jNwWgw==\n:etag "
          + MD5
          + "\n:stamp 1 5 6\ncontent-type text/plain; a=b\n";

  private static ObjectMetadata decode(String text, Attributes file) {
    return ObjectMetadata.decode(Optional.of(text.getBytes(ISO_8859_1)), file);
  }

  @Test
  void metadataKeepsItsFormat() {
    ObjectMetadata metadata = decode(STORED, FILE);

    assertThat(metadata.etag()).isEqualTo(MD5);
    assertThat(metadata.encode(FILE)).asString(ISO_8859_1).isEqualTo(STORED);
  }

  @Test
  void aChangedFileLosesItsChecksumAndGetsAnotherEtag() {
    ObjectMetadata grown = decode(STORED, FILE.withSize(2, 0));
    ObjectMetadata touched =
        decode(STORED, FILE.withTimes(FileTime.EPOCH, new FileTime(5, 7), FileTime.EPOCH));

    assertThat(List.of(grown.etag(), touched.etag()))
        .doesNotHaveDuplicates()
        .allMatch(etag -> etag.endsWith("-1"));
    assertThat(grown.checksum()).isEmpty();
    assertThat(grown.headers()).containsOnlyKeys("content-type");
  }

  @ParameterizedTest
  @CsvSource({
    "755, 2001, 100, 2001, true",
    "755, 65534, 65534, 200, true",
    "755, 65534, 65534, 2001, false",
    "755, 65534, 101, 2002, false",
    "755, 0, 100, 2001, false",
    "775, 2001, 100, 2001, false"
  })
  void aMarkHoldsForAllUsersUntilTheDirectoryChanges(
      String mode, int uid, int gid, int keyUid, boolean holds) {
    Attributes seen =
        new Attributes(
            7,
            FileType.DIRECTORY.bits() | Integer.parseInt(mode, 8),
            2,
            uid,
            gid,
            0,
            0,
            0,
            FileTime.EPOCH,
            FileTime.EPOCH,
            FileTime.EPOCH);

    assertThat(Xattrs.isImplicit(Name.of("user.troupe.s3.implicit.755.2001.100"), seen, keyUid, 7))
        .isEqualTo(holds);
  }

  @ParameterizedTest
  @CsvSource({
    "65534.65534, 2001, true",
    "0.7, 65534, false",
    "2002.7, 65534, true",
    "2002.7, 2001, false"
  })
  void aMarkFromAnotherKeyHolds(String ids, int uid, boolean holds) {
    Attributes seen =
        new Attributes(
            7,
            FileType.DIRECTORY.bits() | 0755,
            2,
            uid,
            7,
            0,
            0,
            0,
            FileTime.EPOCH,
            FileTime.EPOCH,
            FileTime.EPOCH);

    assertThat(Xattrs.isImplicit(Name.of("user.troupe.s3.implicit.755." + ids), seen, 2001, 7))
        .isEqualTo(holds);
  }

  @Test
  void aUserCannotPlantOtherHeaders() {
    assertThat(decode(STORED + "set-cookie a\nx-amz-meta-a b\rc\nx-amz-meta-: d\n", FILE).headers())
        .containsOnlyKeys("content-type");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_771, 1_772, MultipartUpload.MAX_PARTS})
  void thePartsOfAnyObjectFitIntoAnAttribute(int count) {
    Optional<Checksum> checksum = Optional.of(Checksum.of(ChecksumAlgorithm.SHA256, new byte[32]));
    PartTable table =
        PartTable.of(
            Collections.nCopies(
                count, new ContentDigest(MultipartUpload.MAX_PART_BYTES, MD5, checksum)));
    long size = count * MultipartUpload.MAX_PART_BYTES;

    byte[] encoded = table.encode(true);
    PartTable.Part last =
        PartTable.decode(encoded, size, Optional.of(ChecksumAlgorithm.SHA256))
            .orElseThrow()
            .parts()
            .getLast();

    assertThat(encoded.length).isLessThanOrEqualTo(Xattrs.MAX_VALUE_BYTES);
    assertThat(last)
        .isEqualTo(
            new PartTable.Part(
                table.parts().getLast().range(), checksum.filter(_ -> count <= 1_771)));
    assertThat(PartTable.decode(encoded, size + 1, Optional.empty())).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/a", "a//b", "a//", "..", "a/../b", "a/./b", "a\0", "a/.troupe-uploads-0/x"})
  void refusesKeysThatAreNoPaths(String key) {
    assertFails(S3Error.INVALID_ARGUMENT, () -> ObjectKey.forWriting(key));
  }
}

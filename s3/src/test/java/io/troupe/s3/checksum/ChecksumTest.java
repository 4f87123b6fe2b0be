package io.troupe.s3.checksum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ChecksumTest {
  @ParameterizedTest
  @CsvSource({
    "CRC32, cbf43926",
    "CRC32C, e3069283",
    "CRC64NVME, ae8b14860a799888",
    "XXHASH64, 8cb841db40e6ae83",
    "XXHASH3, 72dcb18b67a17dff",
    "XXHASH128, 33119477ede5dcd5e9716427681d5860"
  })
  void algorithmsHaveTheirCheckValues(ChecksumAlgorithm algorithm, String expected) {
    assertThat(algorithm.hash("123456789".getBytes(UTF_8)))
        .asHexString()
        .isEqualToIgnoringCase(expected);
  }

  @Property
  void theCrcOfAnObjectFollowsFromThoseOfItsParts(@ForAll byte[] first, @ForAll byte[] second) {
    byte[] whole = ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();

    for (ChecksumAlgorithm crc :
        Arrays.stream(ChecksumAlgorithm.values()).filter(ChecksumAlgorithm::isCrc).toList()) {
      assertThat(
              Checksum.of(crc, crc.hash(first))
                  .followedBy(Checksum.of(crc, crc.hash(second)), second.length))
          .isEqualTo(Checksum.of(crc, crc.hash(whole)));
    }
  }

  @Property
  void storedChecksumsAreReadBack(@ForAll ChecksumAlgorithm algorithm, @ForAll byte[] content) {
    Checksum full = Checksum.of(algorithm, algorithm.hash(content));
    Checksum composite = Checksum.composite(List.of(full, full));

    assertThat(Checksum.parse(full.toString())).contains(full);
    assertThat(Checksum.parse(composite.toString())).contains(composite);
    assertThat(composite.value()).endsWith("-2");
    assertThat(Checksum.parse(full + "\r\nx: y")).isEmpty();
  }
}

package io.troupe.backup.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class VolumeDescriptionTest {
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 1, 2, Optional.empty(), 3);
  private static final VolumeDescription PLAIN =
      new VolumeDescription(
          "home",
          POLICY,
          2,
          3,
          List.of(),
          VolumePolicyNames.DEFAULT,
          SnapshotDirectoryNames.DEFAULT);
  private static final VolumeDescription WITH_POLICIES =
      new VolumeDescription(
          "home",
          POLICY,
          2,
          3,
          List.of(),
          new VolumePolicyNames("label:disk=ssd", "", "no-delete"),
          ".snapshots");

  private static byte[] encode(VolumeDescription volume) {
    Encoder out = new Encoder();
    volume.encode(out);
    return out.toBytes();
  }

  @Test
  void recordsPoliciesAfterTheFieldsThatOlderReadersKnow() {
    assertThat(VolumeDescription.decode(new Decoder(encode(WITH_POLICIES))))
        .isEqualTo(WITH_POLICIES);
    assertThat(encode(WITH_POLICIES)).startsWith(encode(PLAIN));
  }

  @Test
  void readsADescriptionWithoutPolicies() {
    byte[] old = HexFormat.of().parseHex("04686f6d65" + "802001ed030102" + "000300" + "020300");

    assertThat(VolumeDescription.decode(new Decoder(old))).isEqualTo(PLAIN);
  }

  @Test
  void recordsTheSnapshotDirectoryAfterThePolicies() {
    VolumeDescription hidden =
        new VolumeDescription("home", POLICY, 2, 3, List.of(), WITH_POLICIES.policies(), "");

    assertThat(VolumeDescription.decode(new Decoder(encode(hidden)))).isEqualTo(hidden);
    assertThat(encode(hidden)).startsWith(encode(WITH_POLICIES));
  }
}

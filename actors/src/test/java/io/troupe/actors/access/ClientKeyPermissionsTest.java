package io.troupe.actors.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.security.auth.x500.X500Principal;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClientKeyPermissionsTest {
  @Property
  void roundTripsThroughCertificateSubject(
      @ForAll String label, @ForAll long root, @ForAll boolean writes) {
    String text = new String(label.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    ClientKeyPermissions grant =
        new ClientKeyPermissions(
            writes,
            Optional.of(new ClientKeyPermissions.Place(new VolumeId(new UUID(1, 2)), root, text)),
            Optional.of(
                new ClientKeyPermissions.Users(
                    UidGidMap.parse("1000=2001,5-9"), UidGidMap.WITHOUT_ROOT)),
            !writes);
    CertificateSubject certificateSubject = CertificateSubject.newUntrustedClient("laptop", grant);

    assertThat(
            CertificateSubject.of(
                new X500Principal(certificateSubject.distinguishedName()).getName()))
        .contains(certificateSubject);
  }

  @Test
  void mapsRangesBothWaysAndAllOthersToNobody() {
    UidGidMap map = UidGidMap.parse("1000-1009=5000, 4000000000=7, 1000=9");

    assertThat(IntStream.of(1000, 1009, 1010, 0, (int) 4_000_000_000L).map(map::toCluster))
        .containsExactly(5000, 5009, UidGidMap.NOBODY, UidGidMap.NOBODY, 7);
    assertThat(IntStream.of(5001, 9, 1000).map(map::toClient))
        .containsExactly(1001, 1000, UidGidMap.NOBODY);
    assertThat(UidGidMap.WITHOUT_ROOT.reaches(0)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "alice", "9-5", "1=", "-1", "4294967295", "1-10=4294967290", "1,,2"})
  void rejectsMalformedIdMap(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> UidGidMap.parse(text));
  }
}

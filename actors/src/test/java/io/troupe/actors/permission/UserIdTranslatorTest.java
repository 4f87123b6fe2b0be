package io.troupe.actors.permission;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.fs.Caller;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Uses a login key whose client group maps to two cluster groups. */
final class UserIdTranslatorTest {
  private final UidGidMap groups = UidGidMap.parse("1000=100,1000=5000,0=100");
  private final UserIdTranslator translator =
      UserIdTranslator.of(
              new ClientKeyPermissions(
                  true,
                  Optional.empty(),
                  Optional.of(new ClientKeyPermissions.Users(UidGidMap.parse("1000=2001"), groups)),
                  true))
          .orElseThrow();

  @Test
  void unmappedGroupFallsBackToPrimaryGroup() {
    assertThat(translator.toCluster(new Caller(1000, 77))).isEqualTo(new Caller(2001, 100));
    assertThat(translator.toCluster(new Caller(1001, 77)))
        .isEqualTo(new Caller(UidGidMap.NOBODY, UidGidMap.NOBODY));
  }

  @Test
  void aclCannotNameAmbiguousGroup() {
    assertThat(translator.toCluster(aclWithGroup(1000))).isEmpty();
    assertThat(translator.toCluster(aclWithGroup(0)).orElseThrow()).isEqualTo(aclWithGroup(100));
  }

  /** Builds an ACL in the kernel's format: owner, owning group, the given group, mask, others. */
  private static byte[] aclWithGroup(int group) {
    ByteBuffer acl = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
    for (int tag : new int[] {0x01, 0x04, 0x08, 0x10, 0x20}) {
      acl.putShort((short) tag).putShort((short) 7).putInt(tag == 0x08 ? group : -1);
    }
    return acl.array();
  }
}

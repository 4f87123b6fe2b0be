package io.troupe.actors.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Caller;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Uses a login key whose client group maps to two cluster groups. */
final class RenumberingTest {
  private final IdMap groups = IdMap.parse("1000=100,1000=5000,0=100");
  private final Renumbering numbers =
      Renumbering.of(
              new Grant(
                  true,
                  Optional.empty(),
                  Optional.of(new Grant.Users(IdMap.parse("1000=2001"), groups)),
                  true))
          .orElseThrow();

  @Test
  void whatIsMadeInAnotherGroupGetsThePrimaryOne() {
    assertThat(numbers.in(new Caller(1000, 77))).isEqualTo(new Caller(2001, 100));
    assertThat(numbers.in(new Caller(1001, 77))).isEqualTo(new Caller(IdMap.NOBODY, IdMap.NOBODY));
  }

  @Test
  void aListCannotNameAGroupThatStandsForSeveral() {
    assertThat(numbers.in(naming(1000))).isEmpty();
    assertThat(numbers.in(naming(0)).orElseThrow()).isEqualTo(naming(100));
  }

  /** Builds an ACL in the kernel's format: owner, owning group, the given group, mask, others. */
  private static byte[] naming(int group) {
    ByteBuffer acl = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
    for (int tag : new int[] {0x01, 0x04, 0x08, 0x10, 0x20}) {
      acl.putShort((short) tag).putShort((short) 7).putInt(tag == 0x08 ? group : -1);
    }
    return acl.array();
  }
}

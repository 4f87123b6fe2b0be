package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class EvictionQueryTest {
  private static boolean saysEvicted(int... suffix) throws IOException {
    var reply = new ByteArrayOutputStream();
    reply.write(
        new NodeHandshakeInfo(new NodeId(new UUID(0, 1)), Optional.empty(), true, "").encode());
    IntStream.of(suffix).forEach(reply::write);
    return EvictionQuery.saysEvicted(reply.toByteArray());
  }

  @Test
  void theVerdictIsTheLastByteAfterTheHandshakeOfAnyRelease() throws IOException {
    assertThat(saysEvicted()).isFalse();
    assertThat(saysEvicted(1)).isTrue();
    assertThat(saysEvicted(1, 0)).isFalse();
    assertThat(saysEvicted(0, 1)).isTrue();
  }
}

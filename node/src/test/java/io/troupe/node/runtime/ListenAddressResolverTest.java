package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ListenAddressResolverTest {
  private static final Config AUTO =
      ConfigFactory.parseString("troupe.node { host = auto, port = 0 }");

  /** A node that does not recognize itself as the first seed would not bootstrap the cluster. */
  @Test
  void usesItsNameFromTheSeedList() throws IOException {
    assertThat(
            ListenAddressResolver.resolve(AUTO, List.of("localhost:0", "127.0.0.2:1"), List.of()))
        .isEqualTo("localhost");
    assertThat(ListenAddressResolver.resolve(AUTO, List.of("localhost:1"), List.of()))
        .isEqualTo("127.0.0.1");
    assertThat(ListenAddressResolver.resolve(AUTO, List.of(), List.of())).isEqualTo("127.0.0.1");
  }

  /** This happens if /etc/hosts maps the host name to 127.0.1.1. */
  @Test
  void rejectsLoopbackAddressWithRemoteSeeds() {
    assertThatThrownBy(
            () ->
                ListenAddressResolver.resolve(
                    AUTO, List.of("127.0.1.1:1", "192.0.2.1:2551"), List.of()))
        .hasMessageContaining("192.0.2.1:2551 cannot reach this node at 127.0.")
        .hasMessageContaining("--host");
  }
}

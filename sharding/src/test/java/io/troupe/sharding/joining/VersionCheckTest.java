package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.Valid$;
import org.junit.jupiter.api.Test;

class VersionCheckTest {
  private final VersionCheck check = new VersionCheck();
  private final Config own = ConfigFactory.load();

  @Test
  void acceptsNodeWithVersionKey() {
    Config sent = own.withOnlyPath(check.requiredKeys().head());

    assertThat(check.check(sent, own)).isEqualTo(Valid$.MODULE$);
  }

  @Test
  void rejectsNodeWithoutVersionKey() {
    assertThat(check.check(ConfigFactory.empty(), own)).isInstanceOf(Invalid.class);
  }
}

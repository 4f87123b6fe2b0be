package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.GatewaySettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ClientConfigLoaderTest {
  @Test
  void aProgramNeedsNoConfiguration() {
    Config config = ClientConfigLoader.load();

    assertThat(config.getDuration("troupe.gateway.metadata-timeout"))
        .isGreaterThan(Duration.ofSeconds(1));
    // Troupe's own value, not that of the library.
    assertThat(config.getString("pekko.actor.allow-java-serialization")).isEqualTo("off");
  }

  @Test
  void addsDefaultsToAProgramsConfiguration() {
    Config own =
        ConfigFactory.parseString("troupe.gateway.metadata-timeout = 7s\npekko.loglevel = ERROR")
            .withFallback(ConfigFactory.load());

    Config config = ClientConfigLoader.complete(own);

    assertThat(config.getDuration("troupe.gateway.metadata-timeout"))
        .isEqualTo(Duration.ofSeconds(7));
    assertThat(config.getString("pekko.loglevel")).isEqualTo("ERROR");
    assertThat(config.getValue("pekko.cluster.gossip-interval"))
        .isEqualTo(ClientConfigLoader.load().getValue("pekko.cluster.gossip-interval"));
    assertThat(ClientConfigLoader.complete(config)).isEqualTo(config);
  }

  @Test
  void aWholeConfigurationOfAnEarlierVersionIsCompleted() {
    Config earlier = ClientConfigLoader.load().withoutPath("troupe.gateway.disk-timeout");

    assertThat(GatewaySettings.of(ClientConfigLoader.complete(earlier).getConfig("troupe.gateway")))
        .isEqualTo(GatewaySettings.of(ClientConfigLoader.load().getConfig("troupe.gateway")));
  }
}

package io.troupe.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryScaledDefaultsTest {
  private final Config defaults =
      ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());

  @Test
  void oneGibibyteKeepsTheDocumentedValues() {
    assertThat(MemoryScaledDefaults.of(defaults, 1024).isEmpty()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {128, 777, 2048, 9000, 30720})
  void offHeapUsersFitIntoTheMemory(int mib) {
    Config scaled = MemoryScaledDefaults.of(defaults, mib);

    long bytes =
        scaled.getBytes("lsm-journal.store.block-cache-size")
            + 3 * scaled.getBytes("lsm-journal.store.memtable-size")
            + scaled.getBytes("troupe.stream.memory");

    assertThat(bytes >> 20).isBetween(mib * 2L / 5, mib * 3L / 4);
  }
}

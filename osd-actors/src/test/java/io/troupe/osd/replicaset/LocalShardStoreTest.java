package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.osd.store.BackgroundDataScrubber;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalShardStoreTest {
  @Test
  void findsTheShardsOfAnEarlierProcessUntilTheyAreDeleted(@TempDir Path dir) throws IOException {
    try (BackgroundDataScrubber scrubber =
        new BackgroundDataScrubber(Duration.ZERO, InstantSource.system(), file -> {})) {
      LocalShardStore store = new LocalShardStore(dir.resolve("shards"), 0, scrubber);
      assertThat(store.hasShards()).isFalse();

      Path shard = Files.createDirectories(dir.resolve("shards/22001")).resolve("segment-00000007");
      Files.write(shard, new byte[1]);
      assertThat(store.hasShards()).isTrue();

      Files.delete(shard);
      assertThat(store.hasShards()).isFalse();
    }
  }
}

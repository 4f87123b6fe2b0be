package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.LongTest;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Quota rules that depend on what the client reports to the MRC. */
@LongTest
@Timeout(180)
final class ClientQuotasTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final long QUOTA_BYTES = 1 << 20;
  private static final Name LINKED = Name.of("linked");

  private static <T> T await(CompletionStage<Result<T>> stage) {
    return stage.toCompletableFuture().join().orThrow();
  }

  @Test
  void aQuotaCoversEarlierHardLinksAndPreallocation(@TempDir Path dir) throws Exception {
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of("troupe.node.port", "0", "troupe.security", "none"),
            ConfigFactory.empty());
    try (NodeRuntime node =
        NodeRuntime.start(
            new NodeOptions(EnumSet.allOf(Role.class), dir, List.of(), config, Optional.empty()))) {
      node.makeVolumeIfMissing("home");
      try (VolumeFileSystem fs = node.client().openFileSystem("home").toCompletableFuture().get()) {
        long limited = await(fs.makeDirectory(ROOT, Name.of("q"), 0755, Caller.ROOT)).inode();
        long file = await(fs.makeNode(limited, LINKED, 0100644, 0, Caller.ROOT)).inode();
        await(fs.link(file, ROOT, LINKED));

        fs.quotas().set(Account.ofDirectory(limited), Amount.ofBytes(QUOTA_BYTES));

        assertAll(
            () -> assertLeavesWithItsLastName(fs, limited, file),
            () -> assertLimitsPreallocation(fs, limited));
      }
    }
  }

  private static void assertLeavesWithItsLastName(VolumeFileSystem fs, long limited, long file) {
    await(fs.link(file, ROOT, Name.of("another")));
    await(fs.unlink(limited, LINKED));
    assertThat(await(fs.getAttributes(file)).trees()).isEmpty();
  }

  private static void assertLimitsPreallocation(VolumeFileSystem fs, long limited) {
    OpenedFile log = await(fs.create(limited, Name.of("log"), 0644, Caller.ROOT, true, false));
    await(fs.allocate(log.handle(), 0, QUOTA_BYTES / 2, true, false));
    assertThat(
            fs.allocate(log.handle(), 0, 2 * QUOTA_BYTES, true, false).toCompletableFuture().join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EDQUOT));
  }
}

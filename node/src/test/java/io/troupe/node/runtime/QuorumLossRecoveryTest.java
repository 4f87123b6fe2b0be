package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.lsm.tool.Repair;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.group.DamagedGroupMemberTracker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the recovery of a node whose repaired store has a gap in the DIR's replicated log. */
final class QuorumLossRecoveryTest {
  private static final ReplicationGroupId GROUP = ReplicationGroupIdFactory.DIR;

  @TempDir Path dir;

  @BeforeEach
  void createRepairedStoreWithGap() throws IOException {
    try (DataDirectory data = DataDirectory.open(dir, true, "")) {
      try (Store store = Store.open(data.lsm(), StoreOptions.small())) {
        GroupMemberStorageLifecycle.adopt(
            ReplicationGroupBackingStore.of(store),
            GROUP,
            "directory",
            VoterConfiguration.of(new GroupMemberId(data.node().toString())));
        byte[] afterGap = ByteBuffer.allocate(16).putLong(GROUP.value()).putLong(3).array();
        store.commitAndWait(
            new WriteBatch().put(store.index("group.log"), afterGap, new byte[1]), Durability.SYNC);
      }
      data.recordOwnership(true, false);
      Files.write(data.lsm().resolve("LOSSES"), new byte[] {1}); // corrupt, so anything may be lost
      assertThat(Repair.run(data.lsm(), false, Map.of()).losses()).isNotEmpty();
    }
  }

  @Test
  void refusesTheGapAndNamesTheSetting() throws IOException {
    try (QuorumLossRecovery recovery = open(false)) {
      assertThatThrownBy(recovery::catalog)
          .isInstanceOf(StoreException.class)
          .hasMessageContaining("entry 3 follows 1")
          .hasMessageContaining("add -Dtroupe.node.trust-repaired=on");
    }
  }

  @Test
  void trustRepairedClosesTheGap() throws IOException {
    try (QuorumLossRecovery recovery = open(true)) {
      assertThat(recovery.catalog()).as("the store never had a catalog").isEmpty();
    }

    try (Store store = Store.open(dir.resolve("lsm"), StoreOptions.small())) {
      var groups = ReplicationGroupBackingStore.of(store);
      assertThat(GroupMemberStorageLifecycle.newestView(groups, GROUP)).isOne();
    }
  }

  private QuorumLossRecovery open(boolean trustsRepaired) throws IOException {
    return QuorumLossRecovery.open(
        dir,
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(DamagedGroupMemberTracker.TRUST_REPAIRED_KEY, String.valueOf(trustsRepaired)),
            ConfigFactory.empty()));
  }
}

package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.tool.Repair;
import io.troupe.lsm.tool.RepairReport;
import io.troupe.node.runtime.NodeRuntime;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a three-node cluster in which one node's store was repaired with data loss. */
@LongTest
final class RepairedMemberTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path dir;

  /** Corrupts the middle of the write-ahead log. */
  private static void damage(Path store) throws Exception {
    Path log = store.resolve("wal-0000000000000001.log");
    try (FileChannel file = FileChannel.open(log, StandardOpenOption.WRITE)) {
      file.write(
          ByteBuffer.wrap("damaged".getBytes(java.nio.charset.StandardCharsets.UTF_8)), 200_000);
    }
  }

  private static boolean hasRejoinedAsVoter(PartitionStatus partition, NodeId node) {
    // Removing the old member and adding the new one each create a view.
    return partition.view() >= 3 && partition.members().contains(new MemberStatus(node, true, 100));
  }

  @Test
  void repairedNodeRejoinsItsGroupsAsANewMember() throws Exception {
    ReleasedDataTest.unpack("1ef71b5/three", dir);
    Path repaired = dir.resolve("n3");
    NodeId node = NodeId.of(Files.readString(repaired.resolve("node.id")).strip());
    damage(repaired.resolve("lsm"));
    RepairReport report = Repair.run(repaired.resolve("lsm"), false, Map.of());
    assertThat(report.losses()).isNotEmpty();

    List<NodeRuntime> running = new ArrayList<>();
    try {
      ReleasedDataTest.startThree(dir, Map.of(), running);
      TestConditionPoller.holds(
          "all partitions to have it again",
          LIMIT,
          () -> {
            List<PartitionStatus> all =
                running
                    .getFirst()
                    .client()
                    .partitions()
                    .toCompletableFuture()
                    .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            return all.size() == 4 && all.stream().allMatch(p -> hasRejoinedAsVoter(p, node));
          });
    } finally {
      running.forEach(NodeRuntime::close);
    }

    try (Store store = Store.open(repaired.resolve("lsm"), StoreOptions.small())) {
      ReplicationGroupBackingStore groups = ReplicationGroupBackingStore.of(store);
      assertThat(GroupMemberStorageLifecycle.names(groups).keySet())
          .hasSize(5)
          .allSatisfy(
              group -> assertThat(GroupMemberStorageLifecycle.member(groups, group)).isPresent());
      assertThat(store.losses("group.")).isEmpty();
    }
  }
}

package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.NodeRegistrationFixtures;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A mount buffers writes to a replica set only if no member is about to refuse them. */
final class FileAllocationQueriesTest {
  private static final NodeId MASTER = new NodeId(new UUID(0, 1));
  private static final NodeId SECOND = new NodeId(new UUID(0, 2));
  private static final NodeId THIRD = new NodeId(new UUID(0, 3));
  private static final long CAPACITY_BYTES = 1L << 40;

  private static RegisteredNode osd(NodeId node, long freeBytes, boolean isOnline) {
    return new RegisteredNode(
        NodeRegistrationFixtures.create(
            node, List.of(Role.OSD), "h:1", Optional.empty(), CAPACITY_BYTES, freeBytes),
        isOnline,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  /** Asks about a set whose master and second member are empty. */
  private static boolean hasAmpleSpace(RegisteredNode third, List<NodeId> witnesses) {
    return queries(third, witnesses).hasAmpleSpace(OsdId.ofSet(1));
  }

  private static FileAllocationQueries queries(RegisteredNode third, List<NodeId> witnesses) {
    ReplicaSet set =
        new ReplicaSet(
            1, PartitionRecord.first(List.of(MASTER, SECOND, THIRD)), false, witnesses, 0);
    ClusterView view =
        new ClusterView(
            ViewVersion.NONE,
            List.of(osd(MASTER, CAPACITY_BYTES, true), osd(SECOND, CAPACITY_BYTES, true), third),
            List.of(),
            Optional.empty(),
            ProtocolVersions.NEWEST,
            List.of(set));
    StubClusterRpcClient cluster =
        new StubClusterRpcClient() {
          @Override
          public ClusterView view() {
            return view;
          }

          @Override
          public Optional<NodeId> nodeOf(OsdId id) {
            return Optional.of(MASTER);
          }
        };
    RetryExecutor retry = new RetryExecutor(new SimTimer(0), Duration.ofSeconds(5));
    MetadataRpcClient mrc = new MetadataRpcClient(cluster, retry, MetadataDurability.INTERVAL);
    return new FileAllocationQueries(cluster, mrc);
  }

  @Test
  void aSetOfEmptyMembersHasSpace() {
    assertThat(hasAmpleSpace(osd(THIRD, CAPACITY_BYTES, true), List.of())).isTrue();
  }

  @Test
  void oneFullFollowerFillsTheSet() {
    assertThat(hasAmpleSpace(osd(THIRD, 0, true), List.of())).isFalse();
  }

  @Test
  void aFullFollowerThatIsOfflineDoesNotCount() {
    assertThat(hasAmpleSpace(osd(THIRD, 0, false), List.of())).isTrue();
  }

  @Test
  void aFullWitnessDoesNotCount() {
    assertThat(hasAmpleSpace(osd(THIRD, 0, true), List.of(THIRD))).isTrue();
  }

  @Test
  void partsOnTheSameDisksShareTheirSpace() {
    FileAllocationQueries queries = queries(osd(THIRD, 10 << 20, true), List.of());
    ReplicaLocationList layout =
        ReplicaLocationList.ofSpans(
            2,
            new StripingPolicy(1 << 20, 1),
            List.of(OsdId.ofSet(1), OsdId.ofSet(1).inPart(1)),
            List.of(
                new ReplicaLocationList.Span(1, List.of(0)),
                new ReplicaLocationList.Span(100, List.of(0, 1))));

    assertThat(queries.fits(layout, 0, 10 << 20)).isTrue();
    assertThat(queries.fits(layout, 0, 12 << 20)).isFalse();
  }
}

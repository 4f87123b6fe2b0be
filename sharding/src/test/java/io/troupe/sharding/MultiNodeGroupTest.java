package io.troupe.sharding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ProposalException;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.group.ReplicationGroupSpec;
import io.troupe.sharding.group.ReplicationGroupSpecFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests groups on three nodes in this JVM, with a real network and real stores. Each test creates a
 * new group on the same nodes.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class MultiNodeGroupTest {
  private static final String CONFIG =
      """
      troupe.lease { duration = 2s, clock-drift = 20ms, message-timeout = 250ms }
      troupe.node.down-after = 1h
      """;

  private static final int LAST = Integer.MAX_VALUE;

  @TempDir static Path dir;
  private static final List<ClusterNodeFixture> nodes = new ArrayList<>();
  private static final List<ReplicationGroupHost> all = new ArrayList<>();
  private static final List<FaultInjectingGroupStore> stores = new ArrayList<>();
  private static int tests;

  private final ReplicationGroupSpec spec = spec(++tests);
  private final List<ReplicationGroupHandle> members = new ArrayList<>();

  /** The acknowledged writes. */
  private final Map<String, String> written = new TreeMap<>();

  private static ReplicationGroupSpec spec(int number) {
    return ReplicationGroupSpecFixtures.create(
        new ReplicationGroupId(number),
        new LeasedResourceId("partition/" + number),
        List.of(node(0), node(1), node(2)),
        new GroupRanges(List.of(new GroupRanges.Owned("t", KeyRange.all()))),
        Duration.ofSeconds(2));
  }

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  @BeforeAll
  static void start() throws Exception {
    for (int i = 0; i < 3; i++) {
      ClusterNodeFixture n = started(i);
      nodes.add(n);
      FaultInjectingGroupStore store = new FaultInjectingGroupStore(store(n.system));
      stores.add(store);
      all.add(ReplicationGroupHost.start(n.system, n.id, n.entities, store));
    }
  }

  @BeforeEach
  void join() throws Exception {
    for (ReplicationGroupHost replicationGroupHost : all) {
      members.add(
          replicationGroupHost
              .join(spec, () -> {})
              .toCompletableFuture()
              .get(ClusterNodeFixture.LIMIT.toSeconds(), TimeUnit.SECONDS));
    }
    // The shard coordinator may be on the node that crashes, which this test never evicts.
    eventually(
        "a place for the leases",
        () -> nodes.stream().allMatch(n -> n.hosts(ShardedEntityTypes.LEASE)));
  }

  private static ClusterNodeFixture started(int i) throws InterruptedException {
    Set<Role> roles = i == 0 ? Set.of(Role.DIR, Role.OSD) : Set.of(Role.OSD);
    String[] seeds = i == 0 ? new String[0] : new String[] {nodes.getFirst().address()};
    return new ClusterNodeFixture(i, roles, dir, 0, CONFIG, seeds);
  }

  /** Removes the group before the next test. */
  @AfterEach
  void leave() {
    for (int i = 0; i < 3; i++) {
      stores.get(i).resume();
      stores.get(i).full(false);
      if (!nodes.get(i).isTerminated()) {
        assertThat(all.get(i).leave(spec.id(), spec.ranges(), Integer.MAX_VALUE))
            .succeedsWithin(ClusterNodeFixture.LIMIT)
            .isEqualTo(true);
      }
    }
  }

  @AfterAll
  static void stop() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private static Store store(ActorSystem<?> system) {
    return LsmStores.get(system).store();
  }

  private static void eventually(String what, BooleanSupplier condition) throws Exception {
    long end = System.nanoTime() + ClusterNodeFixture.LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("waited for " + what).isLessThan(end);
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private Optional<Integer> master(int except) {
    for (int i = 0; i < members.size(); i++) {
      if (i != except && members.get(i).mastership().isValid(Instant.now())) {
        return Optional.of(i);
      }
    }
    return Optional.empty();
  }

  private int awaitMaster(int except) throws Exception {
    eventually("a master", () -> master(except).isPresent());
    return master(except).orElseThrow();
  }

  private CompletableFuture<Long> propose(int at, String key, String value) {
    return propose(at, key, value, members.get(at).mastership().epoch());
  }

  private CompletableFuture<Long> propose(int at, String key, String value, MasterEpoch epoch) {
    Index index = store(nodes.get(at).system).index("t");
    return members
        .get(at)
        .propose(new WriteBatch().put(index, key.getBytes(UTF_8), value.getBytes(UTF_8)), epoch)
        .toCompletableFuture();
  }

  private void write(int at, String prefix, int count) throws Exception {
    List<CompletableFuture<Long>> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(propose(at, prefix + i, prefix));
    }
    for (int i = 0; i < count; i++) {
      all.get(i).get(ClusterNodeFixture.LIMIT.toSeconds(), TimeUnit.SECONDS);
      written.put(prefix + i, prefix);
    }
  }

  private Map<String, String> contents(int at) {
    Store store = store(nodes.get(at).system);
    Map<String, String> found = new TreeMap<>();
    try (Cursor c = store.cursor(store.index("t"), KeyRange.all())) {
      while (c.next()) {
        found.put(new String(c.key(), UTF_8), new String(c.value(), UTF_8));
      }
    }
    return found;
  }

  @Test
  void proposalsReachAllMembers() throws Exception {
    int master = awaitMaster(-1);

    write(master, "a", 200);

    assertThat(contents(master)).isEqualTo(written);
    for (int i = 0; i < 3; i++) {
      int at = i;
      eventually("the state at " + i, () -> contents(at).equals(written));
    }
  }

  @Test
  void whenTheDiskOfTheMasterHangsAnotherServes() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 20);

    stores.get(first).hang();
    CompletableFuture<Long> waits = propose(first, "x", "x");
    int second = awaitMaster(first);

    assertThat(contents(second)).containsAllEntriesOf(written);
    write(second, "b", 20);
    eventually("the pending proposal to fail", waits::isCompletedExceptionally);
    stores.get(first).resume();
    eventually(
        "the state at the first", () -> contents(first).entrySet().containsAll(written.entrySet()));
  }

  @Test
  void fullMasterHandsOverToMemberWithSpace() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 20);

    stores.get(first).full(true);

    write(awaitMaster(first), "b", 20);
  }

  @Test
  void deletesSucceedWhenMajorityIsFull() throws Exception {
    int master = awaitMaster(-1);
    write(master, "a", 20);
    for (int i = 0; i < 3; i++) {
      stores.get(i).full(i != master);
    }

    write(master, "b", 1); // in flight when they became full
    eventually("the master to know", () -> !members.get(master).hasSpace());
    assertThat(propose(master, "c", "c"))
        .failsWithin(ClusterNodeFixture.LIMIT)
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("nearly full");
    Index index = store(nodes.get(master).system).index("t");
    WriteBatch delete = new WriteBatch().delete(index, "a0".getBytes(UTF_8));
    assertThat(members.get(master).propose(delete, members.get(master).mastership().epoch()))
        .succeedsWithin(ClusterNodeFixture.LIMIT);

    stores.forEach(s -> s.full(false));
    eventually("room", () -> members.get(master).hasSpace());
    write(master, "d", 20);
  }

  @Test
  void failedMemberRestartsAndCatchesUp() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 20);

    stores.get(first).breakOnce();
    assertThat(propose(first, "x", "x")).failsWithin(ClusterNodeFixture.LIMIT);
    write(awaitMaster(first), "b", 20);

    eventually("the state at the first", () -> contents(first).equals(written));
  }

  @Test
  void failedMemberLeavesDeletedGroup() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 20);

    stores.get(first).breakOnce();
    assertThat(propose(first, "x", "x")).failsWithin(ClusterNodeFixture.LIMIT);

    assertThat(all.get(first).leave(spec.id(), spec.ranges(), Integer.MAX_VALUE))
        .succeedsWithin(ClusterNodeFixture.LIMIT)
        .isEqualTo(true);
    assertThat(contents(first)).isEmpty();
  }

  @Test
  void nodeReportsMembersAsCaughtUp() throws Exception {
    write(awaitMaster(-1), "a", 20);

    for (ReplicationGroupHost replicationGroupHost : all) {
      eventually("a complete member", () -> replicationGroupHost.progress().getFirst().complete());
    }
  }

  @Test
  @Order(LAST) // the other tests need all nodes
  void newMasterHasAllAcknowledgedWrites() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 200);
    GroupMasterLease before = members.get(first).mastership();

    // The crashed node may be the DIR node, which this test does not need.
    nodes.get(first).crash();
    int second = awaitMaster(first);

    assertThat(members.get(second).mastership().epoch()).isGreaterThan(before.epoch());
    assertThat(contents(second)).isEqualTo(written);
    write(second, "b", 200);
    int third = 3 - first - second;
    eventually("the state at the third", () -> contents(third).equals(written));
  }

  @Test
  void proposalIsRefusedByFollowerOrInWrongEpoch() throws Exception {
    int master = awaitMaster(-1);
    int other = (master + 1) % 3;

    CompletableFuture<Long> refused = propose(other, "a", "a");

    assertThat(refused)
        .failsWithin(ClusterNodeFixture.LIMIT)
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("is not the master");
    long epoch = members.get(master).mastership().epoch().number();
    for (long another : new long[] {epoch - 1, epoch + 1}) {
      assertThat(propose(master, "b", "b", new MasterEpoch(another)))
          .failsWithin(ClusterNodeFixture.LIMIT)
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("not served under epoch " + another)
          .havingCause()
          .isInstanceOfSatisfying(
              ProposalException.class,
              e -> assertThat(e.kind()).isEqualTo(ProposalException.Kind.NOT_MASTER));
    }
    assertThat(contents(master)).isEmpty();
  }

  @Test
  void oneLeadershipServesAndTheNextFencesItsWrites() throws Exception {
    int first = awaitMaster(-1);
    int second = (first + 1) % 3;
    List<GroupLeadershipTerm> leaderships =
        members.stream()
            .map(m -> new GroupLeadershipTerm(() -> m, InstantSource.system()))
            .toList();
    GroupLeadershipTerm old = leaderships.get(first);
    GroupLeadershipTerm next = leaderships.get(second);
    assertThat(leaderships).filteredOn(GroupLeadershipTerm::tryBegin).containsExactly(old);
    assertThat(commit(first, "a", old)).succeedsWithin(ClusterNodeFixture.LIMIT);
    eventually("the successor to catch up", () -> contents(second).containsKey("a"));

    old.group().moveTo(node(second), () -> {});
    eventually("the next leadership", next::tryBegin);

    assertThat(leaderships).filteredOn(GroupLeadershipTerm::serves).containsExactly(next);
    for (int at : List.of(first, second)) {
      assertThat(commit(at, "late", old))
          .failsWithin(ClusterNodeFixture.LIMIT)
          .withThrowableOfType(ExecutionException.class);
    }
    assertThat(commit(second, "b", next)).succeedsWithin(ClusterNodeFixture.LIMIT);
    assertThat(contents(second)).containsOnlyKeys("a", "b");
  }

  private CompletionStage<Long> commit(int at, String key, GroupLeadershipTerm writer) {
    Index index = store(nodes.get(at).system).index("t");
    WriteBatch batch = new WriteBatch().put(index, key.getBytes(UTF_8), key.getBytes(UTF_8));
    return members.get(at).commitRoute().orElseThrow().commit(batch, writer.epoch().number());
  }

  @Test
  void theMastershipMovesOnRequest() throws Exception {
    int first = awaitMaster(-1);
    write(first, "a", 50);
    int second = (first + 1) % 3;

    CompletableFuture<Boolean> declined = new CompletableFuture<>();
    members.get(first).moveTo(new NodeId(new UUID(0, 99)), () -> declined.complete(true));
    assertThat(declined)
        .as("a handover to a node that cannot serve")
        .succeedsWithin(Duration.ofMinutes(1));
    members.get(first).moveTo(node(second), () -> {});
    eventually("the other to serve", () -> members.get(second).mastership().isValid(Instant.now()));

    assertThat(members.get(first).mastership().isValid(Instant.now())).isFalse();
    write(second, "b", 50);
    assertThat(contents(second)).isEqualTo(written);
  }
}

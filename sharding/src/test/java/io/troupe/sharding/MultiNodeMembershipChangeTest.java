package io.troupe.sharding;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Role;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupHost;
import io.troupe.sharding.group.ReplicationGroupSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding members to a single node's data, with a real network and real stores. */
final class MultiNodeMembershipChangeTest {
  private static final String CONFIG =
      """
      troupe.lease { duration = 2s, clock-drift = 20ms, message-timeout = 250ms }
      troupe.node.down-after = 1h
      """;

  private static final ReplicationGroupId ID = new ReplicationGroupId(7);
  private static final GroupRanges RANGES =
      new GroupRanges(List.of(new GroupRanges.Owned("t", KeyRange.all())));

  /** Allows for several timeouts and retries on a busy machine. */
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path dir;
  private final List<ClusterNodeFixture> nodes = new ArrayList<>();
  private final List<ReplicationGroupHost> groups = new ArrayList<>();
  private final List<ReplicationGroupHandle> members = new ArrayList<>();
  private final Map<String, String> written = new TreeMap<>();

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  @BeforeEach
  void start() throws Exception {
    for (int i = 0; i < 3; i++) {
      Set<Role> roles = i == 0 ? Set.of(Role.DIR, Role.OSD) : Set.of(Role.OSD);
      String[] seeds = i == 0 ? new String[0] : new String[] {nodes.getFirst().address()};
      ClusterNodeFixture n = new ClusterNodeFixture(i, roles, dir, 0, CONFIG, seeds);
      nodes.add(n);
      groups.add(ReplicationGroupHost.start(n.system, n.id, n.entities, store(i)));
    }
  }

  @AfterEach
  void stop() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private Store store(int at) {
    return LsmStores.get(nodes.get(at).system).store();
  }

  private void join(int at, ReplicationGroupSpec.StartMode startMode, NodeId... known)
      throws Exception {
    ReplicationGroupSpec spec =
        new ReplicationGroupSpec(
            ID,
            "seven",
            new LeasedResourceId("partition/7"),
            startMode,
            List.of(known),
            RANGES,
            Duration.ofSeconds(2));
    members.add(
        groups
            .get(at)
            .join(spec, () -> {})
            .toCompletableFuture()
            .get(LIMIT.toSeconds(), TimeUnit.SECONDS));
  }

  private static void eventually(String what, BooleanSupplier condition) throws Exception {
    long end = System.nanoTime() + LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("waited for " + what).isLessThan(end);
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private void want(NodeId... wanted) {
    members.forEach(m -> m.setDesiredMembers(List.of(node(0), node(1), node(2)), List.of(wanted)));
  }

  private boolean isMaster(ReplicationGroupHandle member) {
    return member.mastership().isValid(Instant.now());
  }

  /** The voters according to the master; empty if there is no master. */
  private List<NodeId> voters() {
    return members.stream()
        .filter(this::isMaster)
        .flatMap(m -> m.status().members().stream())
        .filter(m -> m.votes())
        .map(m -> m.node())
        .toList();
  }

  private static WriteBatch put(Store store, String key) {
    return new WriteBatch().put(store.index("t"), key.getBytes(UTF_8), key.getBytes(UTF_8));
  }

  /** Writes through the current master, retrying until it succeeds. */
  private void write(String key) throws Exception {
    boolean[] done = {false};
    eventually(
        "a write",
        () -> {
          for (int i = 0; i < members.size() && !done[0]; i++) {
            ReplicationGroupHandle m = members.get(i);
            if (isMaster(m)) {
              CompletableFuture<Long> proposed =
                  m.propose(put(store(i), key), m.mastership().epoch()).toCompletableFuture();
              try {
                proposed.get(5, TimeUnit.SECONDS);
                done[0] = true;
              } catch (ExecutionException | TimeoutException e) {
                // The master is changing; retry.
              } catch (InterruptedException e) {
                throw new AssertionError(e);
              }
            }
          }
          return done[0];
        });
    written.put(key, key);
  }

  private Map<String, String> contents(int at) {
    Store store = store(at);
    Map<String, String> found = new TreeMap<>();
    try (Cursor c = store.cursor(store.index("t"), KeyRange.all())) {
      while (c.next()) {
        found.put(new String(c.key(), UTF_8), new String(c.value(), UTF_8));
      }
    }
    return found;
  }

  @Test
  void unreplicatedDataMovesToNewMembers() throws Exception {
    for (int i = 0; i < 100; i++) {
      store(0).commitAndWait(put(store(0), "alone" + i), Durability.OS);
      written.put("alone" + i, "alone" + i);
    }

    join(0, ReplicationGroupSpec.StartMode.ADOPTING, node(0));
    write("a");
    join(1, ReplicationGroupSpec.StartMode.JOINING, node(0));
    join(2, ReplicationGroupSpec.StartMode.JOINING, node(0));
    want(node(0), node(1), node(2));
    eventually("three members", () -> voters().size() == 3);
    write("b");
    want(node(1), node(2));
    eventually("the first to be none", () -> Set.copyOf(voters()).equals(Set.of(node(1), node(2))));
    write("c");

    assertThat(groups.getFirst().leave(ID, RANGES, 5).toCompletableFuture())
        .succeedsWithin(LIMIT)
        .isEqualTo(true);
    assertThat(contents(0)).isEmpty();
    assertThat(GroupMemberStorageLifecycle.exists(ReplicationGroupBackingStore.of(store(0)), ID))
        .isFalse();
    eventually(
        "the state at both", () -> contents(1).equals(written) && contents(2).equals(written));
  }

  @Test
  void jointlyBootstrappedGroupSurvivesCrash() throws Exception {
    for (int i = 0; i < 3; i++) {
      join(i, ReplicationGroupSpec.StartMode.ADOPTING, node(0), node(1), node(2));
    }
    write("a");
    // The shard coordinator is on the node that crashes, which this test never evicts.
    eventually(
        "the lease shards of all nodes",
        () -> nodes.stream().allMatch(n -> n.hosts(ShardedEntityTypes.LEASE)));

    nodes.getFirst().crash();
    write("b");

    eventually(
        "the state at both", () -> contents(1).equals(written) && contents(2).equals(written));
  }
}

package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import io.troupe.lsm.pekko.LsmStores;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests a DIR replicated on three nodes in this JVM, with a fourth node that uses it. */
@Execution(ExecutionMode.CONCURRENT)
final class ReplicatedDirClusterTest {
  private static final Set<Role> ROLES = Set.of(Role.DIR, Role.MRC, Role.OSD);
  private static final String CONFIG =
      """
      troupe.directory { replicas = 3, lease-duration = 2s }
      troupe.lease { duration = 2s, clock-drift = 20ms, message-timeout = 250ms }
      """;

  @TempDir Path dir;
  private final List<ClusterNodeFixture> nodes = new ArrayList<>();

  @AfterEach
  void stopAll() {
    ClusterNodeFixture.closeAll(nodes);
  }

  private ClusterNodeFixture node(int number, Set<Role> roles, String... seeds)
      throws InterruptedException {
    ClusterNodeFixture n = new ClusterNodeFixture(number, roles, dir, 0, CONFIG, seeds);
    nodes.add(n);
    return n;
  }

  private static void eventually(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + ClusterNodeFixture.LIMIT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as(what).isLessThan(end);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }

  private static boolean participates(ClusterNodeFixture n) {
    return n.dirJoined.toCompletableFuture().isDone();
  }

  private static boolean reachesDir(ClusterNodeFixture n) {
    try {
      n.refreshed();
      return true;
    } catch (CompletionException e) {
      return false;
    }
  }

  /**
   * Requests a volume until the master has had heartbeats from OSDs and MRCs. The record appears
   * even though no MRC initializes the volume.
   */
  private static void create(ClusterNodeFixture n, String name) {
    eventually(
        "volume " + name,
        () -> {
          var unused =
              n.entities.ask(
                  (ActorRef<Result<RegisteredVolume>> r) ->
                      new DirServiceCommand.CreateVolume(
                          name,
                          new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
                          1,
                          1,
                          r,
                          0,
                          Optional.empty()),
                  Duration.ofSeconds(1));
          return reachesDir(n) && has(n.registry().view(), name);
        });
  }

  private static boolean has(ClusterView view, String volume) {
    return view.volume(volume).isPresent();
  }

  private ClusterNodeFixture master(ClusterNodeFixture asker) {
    List<NodeId> ids = nodes.stream().map(n -> n.id).toList();
    List<NodeId> found = new ArrayList<>();
    // The cached announcement expires during a stall, and the next one arrives asynchronously.
    eventually(
        "a known master",
        () -> {
          asker.entities.masters().of(ReplicationGroupIdFactory.DIR, ids).ifPresent(found::add);
          return !found.isEmpty();
        });
    NodeId id = found.getFirst();
    return nodes.stream().filter(n -> n.id.equals(id)).findFirst().orElseThrow();
  }

  private ClusterNodeFixture startCluster() throws InterruptedException {
    ClusterNodeFixture first = node(1, ROLES);
    node(2, ROLES, first.address());
    assertThat(participates(first)).isFalse();
    node(3, ROLES, first.address());
    ClusterNodeFixture user = node(4, Set.of(Role.OSD), first.address());
    eventually("all are registered", () -> reachesDir(user) && online(user) == 4);
    // A majority can serve before the third member has finished joining.
    eventually(
        "all members participate",
        () -> nodes.subList(0, 3).stream().allMatch(ReplicatedDirClusterTest::participates));
    return user;
  }

  private static long online(ClusterNodeFixture n) {
    return n.registry().view().services().stream().filter(RegisteredNode::online).count();
  }

  @Test
  void newMasterHasFullCatalogAfterFailover() throws Exception {
    ClusterNodeFixture user = startCluster();
    create(user, "a");
    ClusterView before = user.awaitFreshView();

    long died = System.nanoTime();
    master(user).crash();
    eventually(
        "another answers",
        () ->
            reachesDir(user)
                && user.registry().view().version().incarnation() > incarnation(before));
    assertThat(Duration.ofNanos(System.nanoTime() - died)).isLessThan(Duration.ofSeconds(10));

    ClusterView after = user.registry().view();
    assertThat(after.version()).isGreaterThan(before.version());
    assertThat(after.volumes()).isEqualTo(before.volumes());
    assertThat(after.services()).hasSize(4).allMatch(RegisteredNode::online);
    create(user, "b");
    ViewVersion last = user.awaitFreshView().version();
    eventually("the dead one is offline", () -> reachesDir(user) && online(user) == 3);
    assertThat(user.registry().view().version()).isGreaterThanOrEqualTo(last);
    assertThat(has(user.registry().view(), "a") && has(user.registry().view(), "b")).isTrue();
  }

  private static long incarnation(ClusterView view) {
    return view.version().incarnation();
  }

  @Test
  void majorityServesAfterFullOutage() throws Exception {
    ClusterNodeFixture user = startCluster();
    create(user, "a");
    ViewVersion before = user.awaitFreshView().version();
    nodes.forEach(ClusterNodeFixture::crash);
    nodes.clear();

    ClusterNodeFixture second = node(2, ROLES);
    node(3, ROLES, second.address());

    eventually("the directory is served", () -> reachesDir(second));
    assertThat(has(second.registry().view(), "a")).isTrue();
    assertThat(second.registry().view().version()).isGreaterThan(before);
  }

  /** Retries a change until it is accepted, and waits for the DIR to have the given members. */
  private void change(ClusterNodeFixture asker, PartitionChange change, NodeId... members) {
    boolean[] noted = {false};
    eventually(
        change + " to have been done",
        () -> {
          noted[0] |= isAccepted(asker, change);
          Optional<PartitionRecord> now = asker.registry().view().keepers();
          return noted[0]
              && now.filter(k -> k.isSettled() && Set.copyOf(k.members()).equals(Set.of(members)))
                  .isPresent();
        });
  }

  private static boolean isAccepted(ClusterNodeFixture asker, PartitionChange change) {
    CompletionStage<Result<Done>> answer =
        asker.entities.ask(
            (ActorRef<Result<Done>> r) -> new DirServiceCommand.ChangeKeepers(change, r),
            Duration.ofSeconds(2));
    return answer.exceptionally(e -> Result.failed(Errno.EIO)).toCompletableFuture().join()
        instanceof Result.Ok;
  }

  private static boolean hasGroup(ClusterNodeFixture n) {
    return GroupMemberStorageLifecycle.exists(
        ReplicationGroupBackingStore.of(LsmStores.get(n.system).store()),
        ReplicationGroupIdFactory.DIR);
  }

  @Test
  void replacingLostNodeRestoresFaultTolerance() throws Exception {
    ClusterNodeFixture user = startCluster();
    create(user, "a");
    ClusterNodeFixture lost = master(user);
    lost.crash();
    ClusterNodeFixture fresh = node(5, ROLES, user.address());
    eventually("it waits", () -> participates(fresh));
    assertThat(hasGroup(fresh)).isFalse();
    List<ClusterNodeFixture> left = nodes.subList(0, 3).stream().filter(n -> n != lost).toList();

    change(
        user,
        new PartitionChange.Replace(lost.id, fresh.id),
        left.get(0).id,
        left.get(1).id,
        fresh.id);
    create(user, "b");
    master(user).crash();

    create(user, "c");
    assertThat(has(user.registry().view(), "a") && has(user.registry().view(), "b")).isTrue();

    // The returning node missed the change, and its log still lists it as a member.
    ClusterNodeFixture back =
        node((int) lost.id.uuid().getLeastSignificantBits(), ROLES, user.address());
    eventually("it has nothing of the directory any more", () -> !hasGroup(back));
    create(user, "d");
    assertThat(user.registry().view().keepers().orElseThrow().members()).doesNotContain(back.id);
  }

  @Test
  void membershipChangeSurvivesMasterFailure() throws Exception {
    ClusterNodeFixture user = startCluster();
    ClusterNodeFixture serves = master(user);
    List<ClusterNodeFixture> others =
        nodes.subList(0, 3).stream().filter(n -> n != serves).toList();
    ClusterNodeFixture fresh = node(5, ROLES, user.address());
    eventually("it is registered", () -> reachesDir(user) && online(user) == 5);
    PartitionChange change = new PartitionChange.Replace(others.getFirst().id, fresh.id);
    eventually("it is noted", () -> isAccepted(user, change));

    serves.crash();

    change(user, change, serves.id, others.getLast().id, fresh.id);
  }

  @Test
  void singleNodeDirGrowsToThreeMembers() throws Exception {
    ClusterNodeFixture alone =
        new ClusterNodeFixture(1, ROLES, dir, 0, CONFIG + "troupe.directory.replicas = 1");
    nodes.add(alone);
    create(alone, "a");
    alone.crash();
    ClusterNodeFixture first = node(1, ROLES);
    ClusterNodeFixture waiting = node(2, ROLES, first.address());
    ClusterNodeFixture another = node(3, ROLES, first.address());
    ClusterNodeFixture user = node(4, Set.of(Role.OSD), first.address());
    eventually("they wait", () -> participates(waiting) && participates(another));

    // They are not members yet, so the only DIR member can evict them alone.
    waiting.crash();
    another.crash();
    eventually("they are taken out", () -> !first.sees(2) && !first.sees(3));
    ClusterNodeFixture second = node(2, ROLES, first.address());
    ClusterNodeFixture third = node(3, ROLES, first.address());

    change(user, new PartitionChange.Add(second.id), first.id, second.id);
    change(user, new PartitionChange.Add(third.id), first.id, second.id, third.id);
    first.crash();

    create(user, "b");
    assertThat(has(user.registry().view(), "a")).isTrue();
  }

  @Test
  void refusesMismatchedReplicaCount() throws Exception {
    ClusterNodeFixture first = node(1, ROLES);
    assertThatThrownBy(
            () ->
                nodes.add(
                    new ClusterNodeFixture(
                        2, ROLES, dir, 0, "troupe.directory.replicas = 5", first.address())))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("troupe.directory.replicas is 5 here, but 3 on node");
    assertThatThrownBy(
            () ->
                new ClusterNodeFixture(
                    2, ROLES, dir, 0, "troupe.directory.replicas = 2", first.address()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("must be 1, 3, 5 or 7, not 2");
  }
}

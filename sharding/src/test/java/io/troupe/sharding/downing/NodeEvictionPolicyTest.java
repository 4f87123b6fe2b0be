package io.troupe.sharding.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.downing.NodeEvictionPolicy.Peer;
import io.troupe.sharding.downing.QuarantinePolicy.Quarantine;
import io.troupe.sharding.link.TcpLivenessProbe;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.Test;

final class NodeEvictionPolicyTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private static Address address(int port) {
    return new Address("pekko", "troupe", "h", port);
  }

  private static Peer peer(int port, String node, boolean reachable) {
    return new Peer(
        address(port), Optional.of(node), false, reachable, TcpLivenessProbe.Outcome.NONE);
  }

  private static Peer dir(int port, boolean reachable) {
    return new Peer(
        address(port), Optional.of("dir" + port), true, reachable, TcpLivenessProbe.Outcome.NONE);
  }

  private static NodeEvictionPolicy rule(int self) {
    return new NodeEvictionPolicy(
        address(self),
        new NodeEvictionPolicy.Timeouts(Duration.ofSeconds(10), Duration.ofSeconds(40)));
  }

  /** The members that a node evicts after seeing this state for ten seconds. */
  private static Set<Address> evictedBy(int self, int directories, Peer... peers) {
    NodeEvictionPolicy rule = rule(self);
    rule.toEvict(List.of(peers), directories, 0);
    return rule.toEvict(List.of(peers), directories, 10 * SECOND);
  }

  @Test
  void onlyDirNodeEvictsSilentMember() {
    NodeEvictionPolicy dir = rule(1);
    NodeEvictionPolicy other = rule(3);
    List<Peer> peers = List.of(dir(1, true), peer(2, "b", false), peer(3, "c", true));

    assertThat(dir.toEvict(peers, 1, 5)).isEmpty();
    assertThat(dir.toEvict(peers, 1, 5 + 9 * SECOND)).isEmpty();
    assertThat(dir.toEvict(peers, 1, 5 + 10 * SECOND)).containsExactly(address(2));
    assertThat(other.toEvict(peers, 1, 5)).isEmpty();
    assertThat(other.toEvict(peers, 1, 5 + 100 * SECOND)).isEmpty();
  }

  private static Quarantine quarantine(int by, int of) {
    return new Quarantine(address(by), address(of));
  }

  private static QuarantinePolicy quarantinePolicy(Address self) {
    return new QuarantinePolicy(self, Duration.ofSeconds(15));
  }

  /** Runs the policy of each member for 40 seconds, and returns the ports that restart. */
  private static List<Integer> restarts(
      List<Peer> members, int dirMemberCount, Quarantine... quarantines) {
    Map<Address, QuarantinePolicy> policies = new HashMap<>();
    Set<Quarantine> all = Set.copyOf(List.of(quarantines));
    List<Integer> restarted = new ArrayList<>();
    for (long now = 0; now < 40 * SECOND; now += SECOND) {
      List<Peer> up = members.stream().filter(p -> !restarted.contains(port(p.address()))).toList();
      for (Peer p : up) {
        boolean decides = rule(port(p.address())).decides(up, dirMemberCount, now);
        policies
            .computeIfAbsent(p.address(), NodeEvictionPolicyTest::quarantinePolicy)
            .toRestart(all, up, dirMemberCount, decides, now)
            .ifPresent(a -> restarted.add(port(a)));
      }
    }
    return restarted;
  }

  private static int port(Address address) {
    return address.getPort().orElseThrow();
  }

  /** The first members belong to the DIR. */
  private static List<Peer> cluster(int dirMembers, int size) {
    return IntStream.rangeClosed(1, size)
        .mapToObj(port -> port <= dirMembers ? dir(port, true) : peer(port, "n" + port, true))
        .toList();
  }

  @Test
  void aQuarantineRestartsOneNodeOfThePairWhateverTheSizeOfTheCluster() {
    assertThat(restarts(cluster(1, 3), 1, quarantine(3, 2))).containsExactly(3);
    assertThat(restarts(cluster(1, 50), 1, quarantine(49, 50))).containsExactly(50);
  }

  @Test
  void theNodeWithTheMostQuarantinesRestartsAndItsPeersDoNot() {
    SeededSimulationRunner.each(
        100,
        seed -> {
          Random random = new Random(seed);
          int size = 4 + random.nextInt(30);
          int faulty = 1 + random.nextInt(size);
          Quarantine[] quarantines =
              random
                  .ints(1, size + 1)
                  .filter(n -> n != faulty)
                  .distinct()
                  .limit(2L + random.nextInt(size - 2))
                  .mapToObj(
                      n -> random.nextBoolean() ? quarantine(n, faulty) : quarantine(faulty, n))
                  .toArray(Quarantine[]::new);

          assertThat(restarts(cluster(3, size), 3, quarantines)).containsExactly(faulty);
        });
    Quarantine[] manyAgainstThree =
        IntStream.rangeClosed(5, 44)
            .boxed()
            .flatMap(by -> Stream.of(2, 3, 4).map(of -> quarantine(by, of)))
            .toArray(Quarantine[]::new);
    assertThat(restarts(cluster(1, 44), 1, manyAgainstThree)).containsExactly(4, 3, 2);
  }

  @Test
  void quarantinesNeverCostTheDirItsQuorum() {
    List<Peer> members = cluster(3, 20);

    assertThat(restarts(members, 3, quarantine(2, 1))).containsExactly(2);
    assertThat(restarts(members, 3, quarantine(3, 2))).containsExactly(3);
    assertThat(restarts(members, 3, quarantine(4, 1), quarantine(5, 2), quarantine(6, 3)))
        .containsExactly(6, 5, 4);
    assertThat(
            restarts(
                members, 3, quarantine(2, 4), quarantine(2, 5), quarantine(3, 6), quarantine(3, 7)))
        .containsExactly(3, 5, 4);
  }

  @Test
  void aDirMemberRestartsItselfRatherThanEvictTheMajority() {
    assertThat(restarts(cluster(3, 20), 3, quarantine(1, 2), quarantine(1, 3))).containsExactly(1);
  }

  @Test
  void anOsdRestartsBeforeADirMemberWithAHigherAddress() {
    List<Peer> members = List.of(peer(1, "a", true), dir(2, true), dir(3, true), dir(4, true));

    assertThat(restarts(members, 3, quarantine(1, 4))).containsExactly(1);
  }

  @Test
  void aQuarantineOfAFailedOrEvictedProcessCausesNoRestart() {
    List<Peer> members = List.of(dir(1, true), peer(2, "b", false), peer(3, "c", true));

    assertThat(restarts(members, 1, quarantine(3, 2), quarantine(3, 4))).isEmpty();
  }

  @Test
  void aNodeRestartsItselfOnlyAfterTheDirHasHadTimeToDecide() {
    QuarantinePolicy policy = quarantinePolicy(address(3));
    Set<Quarantine> own = Set.of(quarantine(3, 2));
    List<Peer> withoutDir = List.of(dir(1, false), peer(2, "b", true), peer(3, "c", true));

    assertThat(policy.toRestart(own, withoutDir, 1, false, 0)).isEmpty();
    assertThat(policy.toRestart(own, cluster(1, 3), 1, false, 500 * SECOND)).isEmpty();
    assertThat(policy.toRestart(own, cluster(1, 3), 1, false, 679 * SECOND)).isEmpty();
    assertThat(policy.toRestart(own, cluster(1, 3), 1, false, 680 * SECOND)).contains(address(3));
  }

  @Test
  void votesOfRestartedDirMembersCompleteTheMajorityUntilTheyExpire() {
    List<Peer> withDir = List.of(dir(1, false), dir(2, true));
    NodeEvictionPolicy survivor = rule(2);
    survivor.onVote("dir2", 0);
    assertThat(survivor.decides(withDir, 3, 0)).isFalse();
    survivor.onVote("dir3", 0);
    assertThat(survivor.decides(withDir, 3, SECOND)).isTrue();
    assertThat(survivor.decides(withDir, 3, 3 * SECOND)).isFalse();

    List<Peer> withoutDir = List.of(dir(1, false), peer(4, "d", true));
    NodeEvictionPolicy osd = rule(4);
    osd.onVote("dir2", 0);
    assertThat(osd.decides(withoutDir, 3, 0)).isFalse();
    osd.onVote("dir3", 0);
    assertThat(osd.decides(withoutDir, 3, 0)).isTrue();
  }

  private static Peer silent(TcpLivenessProbe.Outcome probe) {
    return new Peer(address(2), Optional.of("b"), false, false, probe);
  }

  @Test
  void exitedProcessIsEvictedImmediately() {
    assertThat(
            rule(1).toEvict(List.of(dir(1, true), silent(TcpLivenessProbe.Outcome.REFUSED)), 1, 5))
        .containsExactly(address(2));
  }

  @Test
  void hungProcessHasLongerTimeout() {
    NodeEvictionPolicy dir = rule(1);
    List<Peer> peers = List.of(dir(1, true), silent(TcpLivenessProbe.Outcome.OPENED));

    assertThat(dir.toEvict(peers, 1, 5)).isEmpty();
    assertThat(dir.toEvict(peers, 1, 5 + 39 * SECOND)).isEmpty();
    assertThat(dir.toEvict(peers, 1, 5 + 40 * SECOND)).containsExactly(address(2));
  }

  /**
   * The DIR node's own network is down. The others are healthy, and would exit if it evicted them.
   */
  @Test
  void isolatedDirNodeEvictsNoMember() {
    Peer[] all = {dir(1, true), peer(2, "b", false), peer(3, "c", false), peer(4, "d", true)};

    assertThat(evictedBy(1, 1, dir(1, true), peer(2, "b", false))).isEmpty();
    assertThat(evictedBy(1, 1, all)).isEmpty();
    assertThat(evictedBy(1, 1, dir(1, true), peer(2, "b", false), peer(4, "d", true)))
        .containsExactly(address(2));
  }

  @Test
  void remoteContactDisprovesIsolation() {
    NodeEvictionPolicy dir = rule(1);
    List<Peer> peers = List.of(dir(1, true), peer(2, "b", false));
    dir.toEvict(peers, 1, 0);

    dir.onRemoteContact(20 * SECOND);

    assertThat(dir.toEvict(peers, 1, 21 * SECOND)).containsExactly(address(2));
    assertThat(dir.toEvict(peers, 1, 30 * SECOND)).isEmpty();
  }

  @Test
  void reachabilityResetsTimeout() {
    NodeEvictionPolicy dir = rule(1);
    Peer third = peer(3, "c", true);
    dir.toEvict(List.of(dir(1, true), peer(2, "b", false), third), 1, 0);
    dir.toEvict(List.of(dir(1, true), peer(2, "b", true), third), 1, 9 * SECOND);

    assertThat(dir.toEvict(List.of(dir(1, true), peer(2, "b", false), third), 1, 10 * SECOND))
        .isEmpty();
  }

  @Test
  void anyNodeEvictsPreviousIncarnation() {
    List<Peer> peers = List.of(peer(2, "b", false), peer(3, "b", true), peer(4, "c", false));

    assertThat(rule(5).toEvict(peers, 1, 0)).containsExactly(address(2));
    assertThat(rule(5).toEvict(peers, 3, 0)).containsExactly(address(2));
  }

  @Test
  void dirNodeWithLowestAddressDecides() {
    Peer[] seen = {dir(1, true), dir(2, true), dir(10, true), peer(4, "d", false)};

    assertThat(evictedBy(1, 3, seen)).containsExactly(address(4));
    assertThat(evictedBy(2, 3, seen)).isEmpty();
    assertThat(evictedBy(10, 3, seen)).isEmpty();
  }

  @Test
  void nextDirNodeEvictsUnreachableDecider() {
    Peer[] seen = {dir(1, false), dir(2, true), dir(10, true)};

    assertThat(evictedBy(2, 3, seen)).containsExactly(address(1));
    assertThat(evictedBy(10, 3, seen)).isEmpty();
  }

  @Test
  void onlyMajoritySideEvicts() {
    Peer[] few = {dir(1, true), dir(2, false), dir(3, false), peer(4, "d", true)};
    Peer[] many = {dir(1, false), dir(2, true), dir(3, true), peer(4, "d", false)};

    assertThat(evictedBy(1, 3, few)).isEmpty();
    assertThat(evictedBy(4, 3, few)).isEmpty();
    assertThat(evictedBy(2, 3, many)).containsExactlyInAnyOrder(address(1), address(4));
  }

  @Test
  void evictionNeedsThreeOfFiveDirNodes() {
    assertThat(
            evictedBy(
                1, 5, dir(1, true), dir(2, true), dir(3, false), dir(4, false), dir(5, false)))
        .isEmpty();
    assertThat(
            evictedBy(1, 5, dir(1, true), dir(2, true), dir(3, true), dir(4, false), dir(5, false)))
        .containsExactlyInAnyOrder(address(4), address(5));
  }

  @Test
  void noEvictionBeforeDirMajorityHasJoined() {
    assertThat(evictedBy(1, 3, dir(1, true), peer(2, "b", false))).isEmpty();
  }

  @Test
  void quarantineBySoleDirNodeMeansEviction() {
    List<Peer> peers = List.of(dir(1, true), peer(2, "b", true), peer(3, "c", true));

    assertThat(rule(3).isEvictedBy(address(1), peers, 1)).isTrue();
    assertThat(rule(3).isEvictedBy(address(2), peers, 1)).isFalse();
  }

  @Test
  void quarantineIsIgnoredIfOtherDirNodesFormMajority() {
    List<Peer> alone = List.of(dir(1, true), dir(2, false), dir(3, false), peer(4, "d", true));
    List<Peer> most = List.of(dir(1, true), dir(2, true), dir(3, true), peer(4, "d", true));

    assertThat(rule(1).isEvictedBy(address(2), alone, 3)).isTrue();
    assertThat(rule(4).isEvictedBy(address(2), alone, 3)).isTrue();
    assertThat(rule(1).isEvictedBy(address(4), alone, 3)).isFalse();
    assertThat(rule(4).isEvictedBy(address(1), most, 3)).isFalse();
  }
}

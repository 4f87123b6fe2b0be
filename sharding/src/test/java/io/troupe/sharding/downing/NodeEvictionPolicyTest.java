package io.troupe.sharding.downing;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.downing.NodeEvictionPolicy.Peer;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.remote.UniqueAddress;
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

  /** Two nodes of which one has quarantined the other. */
  private record Quarantine(int by, int of, boolean isKnownToBoth) {
    Quarantine(int by, int of) {
      this(by, of, true);
    }
  }

  /**
   * Runs the policy of each member for five minutes, and returns the restarts as "PORT at SECOND".
   * Members learn of a restart 5 s later, and cannot reach the other node of a quarantine.
   */
  private static List<String> restarts(
      List<Peer> members, int dirMemberCount, Quarantine... quarantines) {
    Map<Address, NodeEvictionPolicy> rules = new HashMap<>();
    members.forEach(p -> rules.put(p.address(), rule(p.address().getPort().orElseThrow())));
    Set<List<Address>> cut = new HashSet<>();
    for (Quarantine q : quarantines) {
      cut.add(List.of(address(q.by()), address(q.of())));
      cut.add(List.of(address(q.of()), address(q.by())));
      requireNonNull(rules.get(address(q.by()))).onQuarantine(process(q.of()), 0);
      if (q.isKnownToBoth()) {
        requireNonNull(rules.get(address(q.of()))).onQuarantine(process(q.by()), 0);
      }
    }
    Map<Address, Long> restartedAt = new LinkedHashMap<>();
    for (long second = 0; second < 300; second++) {
      long now = second;
      Predicate<Address> isUp = a -> now < restartedAt.getOrDefault(a, now) + 5;
      List<Peer> up = members.stream().filter(p -> isUp.test(p.address())).toList();
      for (Peer p : up) {
        List<Peer> peers =
            up.stream()
                .map(
                    other ->
                        cut.contains(List.of(p.address(), other.address()))
                            ? unreachable(other)
                            : other)
                .toList();
        NodeEvictionPolicy rule = requireNonNull(rules.get(p.address()));
        rule.toEvict(peers, dirMemberCount, now * SECOND)
            .forEach(a -> restartedAt.putIfAbsent(a, now));
        rule.toRestart(peers, dirMemberCount, process -> isUp.test(process.address()), now * SECOND)
            .forEach(a -> restartedAt.putIfAbsent(a, now));
      }
    }
    return restartedAt.entrySet().stream()
        .map(e -> e.getKey().getPort().orElseThrow() + " at " + e.getValue())
        .toList();
  }

  private static Peer unreachable(Peer peer) {
    return new Peer(
        peer.address(), peer.node(), peer.isDirMember(), false, TcpLivenessProbe.Outcome.OPENED);
  }

  private static UniqueAddress process(int port) {
    return new UniqueAddress(address(port), 7);
  }

  /** The first members belong to the DIR. */
  private static List<Peer> cluster(int dirMembers, int size) {
    return IntStream.rangeClosed(1, size)
        .mapToObj(port -> port <= dirMembers ? dir(port, true) : peer(port, "n" + port, true))
        .toList();
  }

  @Test
  void aQuarantineRestartsOneNodeOfThePairWhateverTheSizeOfTheCluster() {
    assertThat(restarts(cluster(1, 3), 1, new Quarantine(3, 2))).containsExactly("3 at 115");
    assertThat(restarts(cluster(1, 50), 1, new Quarantine(49, 50))).containsExactly("50 at 115");
    assertThat(restarts(cluster(1, 3), 1, new Quarantine(2, 3, false))).containsExactly("2 at 130");
  }

  @Test
  void theNodeWithTheMostQuarantinesRestartsAndItsPeersDoNot() {
    List<Peer> members = cluster(1, 6);

    assertThat(restarts(members, 1, new Quarantine(3, 2), new Quarantine(4, 2)))
        .containsExactly("2 at 93");
    assertThat(
            restarts(members, 1, new Quarantine(2, 3), new Quarantine(2, 4), new Quarantine(2, 5)))
        .containsExactly("2 at 85");
    Quarantine[] manyAgainstThree =
        IntStream.rangeClosed(5, 44)
            .boxed()
            .flatMap(by -> Stream.of(2, 3, 4).map(of -> new Quarantine(by, of)))
            .toArray(Quarantine[]::new);
    assertThat(restarts(cluster(1, 44), 1, manyAgainstThree))
        .containsExactly("2 at 72", "3 at 72", "4 at 72");
  }

  @Test
  void quarantinesNeverCostTheDirItsQuorum() {
    List<Peer> members = cluster(3, 7);

    assertThat(restarts(members, 3, new Quarantine(2, 1))).containsExactly("2 at 40");
    assertThat(restarts(members, 3, new Quarantine(3, 2))).containsExactly("3 at 160");
    assertThat(
            restarts(members, 3, new Quarantine(2, 4), new Quarantine(2, 5), new Quarantine(3, 6)))
        .containsExactly("4 at 115", "5 at 115", "6 at 115");
    assertThat(restarts(members, 3, new Quarantine(3, 4, false))).containsExactly("4 at 175");
  }

  /** In a large cluster, members that do not monitor each other look reachable. */
  @Test
  void aDirMemberRestartsItselfRatherThanEvictTheMajority() {
    NodeEvictionPolicy rule = rule(1);
    rule.onQuarantine(process(2), 0);
    rule.onQuarantine(process(3), 0);

    assertThat(rule.toRestart(cluster(3, 20), 3, process -> true, 500 * SECOND))
        .containsExactly(address(1));
  }

  @Test
  void anOsdRestartsBeforeADirMemberWithAHigherAddress() {
    List<Peer> members = List.of(peer(1, "a", true), dir(2, true), dir(3, true), dir(4, true));

    assertThat(restarts(members, 3, new Quarantine(1, 4))).containsExactly("1 at 115");
  }

  @Test
  void aQuarantineOfAnEvictedProcessCausesNoRestart() {
    NodeEvictionPolicy rule = rule(3);
    rule.onQuarantine(process(2), 0);

    assertThat(rule.toRestart(cluster(1, 3), 1, process -> false, 500 * SECOND)).isEmpty();
  }

  @Test
  void aQuarantineCausesNoRestartBeforeTheDirCouldEvictThePeer() {
    NodeEvictionPolicy rule = rule(3);
    rule.onQuarantine(process(2), 0);
    List<Peer> withoutDir = List.of(dir(1, false), peer(2, "b", true), peer(3, "c", true));

    assertThat(rule.toRestart(withoutDir, 1, process -> true, 500 * SECOND)).isEmpty();
    assertThat(rule.toRestart(cluster(1, 3), 1, process -> true, 614 * SECOND)).isEmpty();
    assertThat(rule.toRestart(cluster(1, 3), 1, process -> true, 615 * SECOND))
        .containsExactly(address(3));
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

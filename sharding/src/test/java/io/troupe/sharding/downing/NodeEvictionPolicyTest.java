package io.troupe.sharding.downing;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.downing.NodeEvictionPolicy.Peer;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

  private static final UniqueAddress QUARANTINED = new UniqueAddress(address(2), 7);

  private static NodeEvictionPolicy afterQuarantine(int self) {
    NodeEvictionPolicy rule = rule(self);
    rule.onQuarantine(QUARANTINED, 0);
    return rule;
  }

  @Test
  void aQuarantineBetweenRunningMembersRestartsOneThatDoesNotDecideEvictions() {
    List<Peer> peers = List.of(dir(1, true), peer(2, "b", true), peer(3, "c", true));

    assertThat(afterQuarantine(3).toRestart(peers, 1, QUARANTINED::equals, 89 * SECOND)).isEmpty();
    assertThat(afterQuarantine(3).toRestart(peers, 1, QUARANTINED::equals, 90 * SECOND))
        .containsExactly(address(3));
    assertThat(afterQuarantine(1).toRestart(peers, 1, QUARANTINED::equals, 70 * SECOND))
        .containsExactly(address(2));
    assertThat(afterQuarantine(3).toRestart(peers, 1, process -> false, 90 * SECOND))
        .as("the process was evicted")
        .isEmpty();
  }

  @Test
  void aDirMemberRestartsTheOsdThatItHasQuarantined() {
    List<Peer> peers = List.of(dir(1, true), peer(2, "b", true), dir(3, true), dir(4, false));

    assertThat(afterQuarantine(3).toRestart(peers, 3, QUARANTINED::equals, 90 * SECOND))
        .containsExactly(address(2));
  }

  @Test
  void aQuarantineCausesNoRestartBeforeTheDirCouldEvictThePeer() {
    NodeEvictionPolicy rule = afterQuarantine(3);
    List<Peer> withoutDir = List.of(dir(1, false), peer(2, "b", true), peer(3, "c", true));
    List<Peer> withDir = List.of(dir(1, true), peer(2, "b", true), peer(3, "c", true));

    assertThat(rule.toRestart(withoutDir, 1, QUARANTINED::equals, 500 * SECOND)).isEmpty();
    assertThat(rule.toRestart(withDir, 1, QUARANTINED::equals, 589 * SECOND)).isEmpty();
    assertThat(rule.toRestart(withDir, 1, QUARANTINED::equals, 590 * SECOND))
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

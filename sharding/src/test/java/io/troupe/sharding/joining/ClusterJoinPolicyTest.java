package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.joining.ClusterJoinPolicy.Action;
import io.troupe.sharding.joining.PeerProbeResult.Resident;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClusterJoinPolicyTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final UUID OURS = new UUID(7, 7);
  private static final NodeId SELF = node(1);

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static ClusterJoinPolicy policy(
      List<String> seeds, List<String> peers, String... former) {
    return new ClusterJoinPolicy(
        new ClusterJoinPolicy.LocalNode(
            SELF, "a:1", 100, Optional.of(OURS), seeds, peers, Set.of(former), List.of()),
        new ClusterJoinPolicy.Timeouts(Duration.ofSeconds(5), Duration.ofSeconds(60)),
        0);
  }

  /** Returns the next action. After an announcement it repeats the same probe results first. */
  private static Action after(
      ClusterJoinPolicy clusterJoinPolicy, long now, Map<String, PeerProbeResult> others) {
    others.forEach(clusterJoinPolicy::onProbeResult);
    Action action = clusterJoinPolicy.next(now);
    if (action instanceof Action.Announce) {
      assertThat(clusterJoinPolicy.stage()).isEqualTo(ClusterJoinPhase.BEGINS);
      assertThat(clusterJoinPolicy.next(now)).isInstanceOf(Action.KeepProbing.class);
      others.forEach(clusterJoinPolicy::onProbeResult);
      action = clusterJoinPolicy.next(now);
    }
    return action;
  }

  private static PeerProbeResult member(int number, UUID cluster, Resident... others) {
    return new PeerProbeResult.Node(
        node(number),
        number,
        ClusterJoinPhase.JOINS,
        Optional.of(cluster),
        List.of(others),
        1,
        "",
        List.of(),
        false,
        List.of());
  }

  private static PeerProbeResult waiting(int number, ClusterJoinPhase stage) {
    return new PeerProbeResult.Node(
        node(number),
        number,
        stage,
        Optional.empty(),
        List.of(),
        1,
        "",
        List.of(),
        false,
        List.of());
  }

  private static Resident resident(int number, String address) {
    return new Resident(node(number), address);
  }

  @Test
  void bootstrapsImmediatelyWithoutPeers() {
    assertThat(policy(List.of(), List.of()).next(0)).isEqualTo(new Action.Bootstrap());
    assertThat(policy(List.of("a:1"), List.of()).next(0)).isEqualTo(new Action.Bootstrap());
  }

  /** A single node restarts on another port, because a foreign program has taken its old one. */
  @Test
  void ignoresForeignProcessAtFormerAddress() {
    ClusterJoinPolicy a = policy(List.of(), List.of("a:2"), "a:2");
    Map<String, PeerProbeResult> others = Map.of("a:2", new PeerProbeResult.NoReply());

    assertThat(after(a, 0, others)).isInstanceOf(Action.KeepProbing.class); // it may be busy
    assertThat(after(a, 2 * SECOND, others)).isInstanceOf(Action.KeepProbing.class);
    assertThat(after(a, 4 * SECOND, others)).isEqualTo(new Action.Bootstrap());
  }

  /** The launcher allows half a minute, which is less than the rejoin timeout. */
  @Test
  void nodeThatRanAloneUsesShortTimeout() {
    Map<String, PeerProbeResult> others =
        Map.of("b:1", new PeerProbeResult.Unreachable(), "a:2", new PeerProbeResult.NotListening());
    for (String own : List.of("a:1", "a:2")) { // where it ran last
      ClusterJoinPolicy a = policy(List.of("a:1", "b:1"), List.of(own), own);

      assertThat(after(a, 4 * SECOND, others)).isInstanceOf(Action.KeepProbing.class);
      assertThat(after(a, 5 * SECOND, others)).isEqualTo(new Action.Bootstrap());
    }
  }

  @Test
  void joinsAMemberOfItsCluster() {
    ClusterJoinPolicy a = policy(List.of(), List.of("b:1", "c:1"));
    assertThat(a.next(0)).isInstanceOf(Action.KeepProbing.class);

    a.onProbeResult("c:1", member(3, OURS, resident(3, "c:1")));

    assertThat(a.next(0)).isEqualTo(new Action.Join(List.of("c:1")));
  }

  @Test
  void doesNotJoinOtherClusterAtKnownAddress() {
    ClusterJoinPolicy a = policy(List.of(), List.of("b:1"));
    assertThat(after(a, 0, Map.of("b:1", member(2, new UUID(8, 8), resident(2, "b:1")))))
        .isEqualTo(new Action.Bootstrap());

    ClusterJoinPolicy seeded = policy(List.of("b:1"), List.of());
    seeded.onProbeResult("b:1", member(2, new UUID(8, 8), resident(2, "b:1")));
    assertThat(seeded.next(0))
        .isInstanceOfSatisfying(
            Action.Refuse.class, r -> assertThat(r.why()).contains("b:1 is a node of another"));
  }

  private Action afterMemberReports(int protocol) {
    ClusterJoinPolicy a = policy(List.of("b:1"), List.of());
    a.onProbeResult(
        "b:1",
        new PeerProbeResult.Node(
            node(2),
            2,
            ClusterJoinPhase.JOINS,
            Optional.of(OURS),
            List.of(resident(2, "b:1")),
            protocol,
            "",
            List.of(),
            false,
            List.of()));
    return a.next(0);
  }

  @Test
  void refusesClusterWithNewerProtocol() {
    assertThat(afterMemberReports(ProtocolVersions.NEWEST + 1))
        .isInstanceOfSatisfying(
            Action.Refuse.class, r -> assertThat(r.why()).contains("b:1 uses protocol"));
  }

  @Test
  void refusesRunningClusterFromBeforeRelease02() {
    assertThat(afterMemberReports(ProtocolVersions.RELEASE_0_2 - 1))
        .isInstanceOfSatisfying(
            Action.Refuse.class, r -> assertThat(r.why()).contains("stop all nodes"));
  }

  @Test
  void joinsUpgradedNodeWhateverProtocolItsClusterStores() {
    for (int stored = ProtocolVersions.FIRST; stored <= ProtocolVersions.NEWEST; stored++) {
      assertThat(afterMemberReports(PeerProbeResult.Node.reportedProtocol(stored)))
          .isEqualTo(new Action.Join(List.of("b:1")));
    }
  }

  @Test
  void refusesToBeASecondProcessOfANode() {
    ClusterJoinPolicy direct = policy(List.of("b:1"), List.of());
    direct.onProbeResult("b:1", member(1, OURS, resident(1, "b:1")));
    assertThat(direct.next(0)).isInstanceOf(Action.Refuse.class);

    ClusterJoinPolicy seeded = policy(List.of("b:1"), List.of());
    seeded.onProbeResult("b:1", member(2, OURS, resident(2, "b:1"), resident(1, "x:9")));
    assertThat(seeded.addresses()).contains("x:9");
    assertThat(seeded.next(0)).isInstanceOf(Action.KeepProbing.class);
    seeded.onProbeResult("x:9", new PeerProbeResult.NoReply());
    assertThat(seeded.next(0)).isInstanceOf(Action.KeepProbing.class);
    seeded.onProbeResult("x:9", member(1, OURS, resident(1, "x:9")));
    assertThat(seeded.next(0))
        .isInstanceOfSatisfying(Action.Refuse.class, r -> assertThat(r.why()).contains("x:9"));
  }

  @Test
  void rejoinsImmediatelyAtNewAddress() {
    for (PeerProbeResult gone :
        List.of(
            new PeerProbeResult.NotListening(),
            new PeerProbeResult.Unreachable(),
            waiting(9, ClusterJoinPhase.LOOKS))) {
      ClusterJoinPolicy a = policy(List.of("b:1"), List.of());
      a.onProbeResult("b:1", member(2, OURS, resident(2, "b:1"), resident(1, "x:9")));
      a.onProbeResult("x:9", gone);

      assertThat(a.next(0)).isEqualTo(new Action.Join(List.of("b:1")));
    }
  }

  @Test
  void recognizesOwnAlias() {
    ClusterJoinPolicy a = policy(List.of("localhost:1", "b:1"), List.of());

    a.onProbeResult(
        "localhost:1",
        new PeerProbeResult.Node(
            SELF,
            100,
            ClusterJoinPhase.LOOKS,
            Optional.empty(),
            List.of(),
            1,
            "",
            List.of(),
            false,
            List.of()));

    assertThat(a.addresses()).containsExactly("b:1");
  }

  @Test
  void usesLongTimeoutIfPeerIsUnreachable() {
    ClusterJoinPolicy a = policy(List.of("a:1", "b:1"), List.of("b:1", "c:1"));
    Map<String, PeerProbeResult> found =
        Map.of("b:1", new PeerProbeResult.NotListening(), "c:1", new PeerProbeResult.Unreachable());
    assertThat(after(a, 59 * SECOND, found)).isInstanceOf(Action.KeepProbing.class);
    assertThat(after(a, 60 * SECOND, found)).isEqualTo(new Action.Bootstrap());

    ClusterJoinPolicy sure = policy(List.of("a:1", "b:1"), List.of("b:1", "c:1"));
    found =
        Map.of(
            "b:1", new PeerProbeResult.NotListening(), "c:1", new PeerProbeResult.NotListening());
    assertThat(after(sure, SECOND, found)).isEqualTo(new Action.Bootstrap());
  }

  @Test
  void doesNotWaitForFormerMember() {
    ClusterJoinPolicy a = policy(List.of(), List.of("b:1"), "b:1");
    assertThat(a.next(0)).isInstanceOf(Action.KeepProbing.class);

    assertThat(after(a, 0, Map.of("b:1", new PeerProbeResult.Unreachable())))
        .isEqualTo(new Action.Bootstrap());
  }

  @Test
  void resumesDiscoveryIfContactStops() {
    ClusterJoinPolicy a = policy(List.of("a:1", "b:1"), List.of("b:1"));
    a.onProbeResult("b:1", member(2, OURS, resident(2, "b:1"), resident(3, "c:1")));
    assertThat(a.next(100 * SECOND)).isInstanceOf(Action.Join.class);

    // Another member exists but has not replied yet.
    a.onProbeResult("b:1", new PeerProbeResult.NotListening());
    a.onProbeResult("c:1", new PeerProbeResult.NoReply());
    assertThat(a.next(101 * SECOND)).isInstanceOf(Action.KeepProbing.class);
    a.onProbeResult("c:1", member(3, OURS, resident(3, "c:1")));
    assertThat(a.next(102 * SECOND)).isEqualTo(new Action.Join(List.of("c:1")));
  }

  @Test
  void onlyFirstSeedBootstraps() {
    ClusterJoinPolicy a = policy(List.of("b:1", "a:1"), List.of());
    a.onProbeResult("b:1", new PeerProbeResult.NotListening());

    assertThat(a.next(1000 * SECOND))
        .isEqualTo(new Action.KeepProbing("b:1 (no process listens there)"));
  }

  @Test
  void lowestAddressBootstraps() {
    ClusterJoinPolicy low = policy(List.of(), List.of("b:1"));
    assertThat(after(low, 0, Map.of("b:1", waiting(2, ClusterJoinPhase.MAY_BEGIN))))
        .isEqualTo(new Action.Bootstrap());

    ClusterJoinPolicy high = policy(List.of(), List.of("Z:1"));
    high.onProbeResult("Z:1", waiting(2, ClusterJoinPhase.MAY_BEGIN));
    assertThat(high.next(100 * SECOND)).isInstanceOf(Action.KeepProbing.class);
    low.onProbeResult("b:1", waiting(2, ClusterJoinPhase.BEGINS));
    assertThat(low.next(0)).isInstanceOf(Action.KeepProbing.class);
  }

  /** Probes interleave randomly, and each returns the peer's current stage. */
  @Test
  void twoNodesNeverBothBootstrap() {
    SeededSimulationRunner.each(
        2_000,
        seed -> {
          Random random = new Random(seed);
          List<String> names = List.of("a:1", "b:1", "c:1");
          Map<String, ClusterJoinPolicy> nodes = new TreeMap<>();
          Set<String> members = new TreeSet<>();
          for (int step = 0; step < 5_000 && members.size() < 3; step++) {
            String name = names.get(random.nextInt(3));
            if (members.contains(name)) {
              continue;
            }
            ClusterJoinPolicy a = nodes.get(name);
            if (a == null) { // the node starts now; its port was closed before
              int number = names.indexOf(name) + 1;
              List<String> others = names.stream().filter(n -> !n.equals(name)).toList();
              nodes.put(
                  name,
                  new ClusterJoinPolicy(
                      new ClusterJoinPolicy.LocalNode(
                          node(number),
                          name,
                          number,
                          Optional.of(OURS),
                          List.of(),
                          others,
                          Set.of(),
                          List.of()),
                      new ClusterJoinPolicy.Timeouts(Duration.ofHours(1), Duration.ofHours(1)),
                      0));
              continue;
            }
            if (random.nextInt(3) > 0) {
              String other = names.get(random.nextInt(3));
              if (!other.equals(name)) {
                a.onProbeResult(other, answer(other, names.indexOf(other) + 1, nodes, members));
              }
              continue;
            }
            switch (a.next(step)) {
              case Action.Bootstrap b -> {
                assertThat(members).isEmpty();
                members.add(name);
              }
              case Action.Join j -> members.add(name);
              case Action.Refuse r -> throw new AssertionError(r.why());
              case Action.KeepProbing l -> {}
              case Action.Announce n -> {}
            }
          }
          assertThat(members).hasSize(3);
        });
  }

  private static PeerProbeResult answer(
      String name, int number, Map<String, ClusterJoinPolicy> nodes, Set<String> members) {
    if (members.contains(name)) {
      return member(number, OURS, resident(number, name));
    }
    ClusterJoinPolicy a = nodes.get(name);
    return a == null ? new PeerProbeResult.NotListening() : waiting(number, a.stage());
  }

  private static PeerProbeResult cutOffMember(int number, Resident... others) {
    return new PeerProbeResult.Node(
        node(number),
        number,
        ClusterJoinPhase.JOINS,
        Optional.of(OURS),
        List.of(others),
        1,
        "",
        List.of(),
        true,
        List.of());
  }

  @Test
  void prefersMembersThatReachTheDirToNearOnesThatAreCutOff() {
    ClusterJoinPolicy policy = policy(List.of(), List.of("near:1", "far:1"));

    assertThat(after(policy, 0, Map.of("near:1", cutOffMember(2, resident(2, "near:1")))))
        .isInstanceOf(Action.KeepProbing.class);
    assertThat(after(policy, 0, Map.of("far:1", member(3, OURS, resident(3, "far:1")))))
        .isEqualTo(new Action.Join(List.of("far:1")));
  }

  @Test
  void joinsMembersThatAreCutOffIfNoOtherAnswers() {
    ClusterJoinPolicy policy = policy(List.of(), List.of("near:1", "far:1"));

    Action action =
        after(
            policy,
            0,
            Map.of(
                "near:1",
                cutOffMember(2, resident(2, "near:1")),
                "far:1",
                new PeerProbeResult.Unreachable()));

    assertThat(action).isEqualTo(new Action.Join(List.of("near:1")));
  }

  /** A restarted DIR member at {@code hNUMBER:1}, whose seed is the first member. */
  private static ClusterJoinPolicy dirMember(int number, int size) {
    return new ClusterJoinPolicy(
        new ClusterJoinPolicy.LocalNode(
            node(number),
            host(number),
            number,
            Optional.of(OURS),
            List.of(host(1)),
            IntStream.rangeClosed(1, Math.max(3, size)).mapToObj(n -> host(n)).toList(),
            Set.of(),
            IntStream.rangeClosed(1, size).mapToObj(n -> node(n)).toList()),
        new ClusterJoinPolicy.Timeouts(Duration.ofHours(1), Duration.ofHours(1)),
        0);
  }

  private static String host(int number) {
    return "h" + number + ":1";
  }

  @Test
  void anyMajorityOfTheDirFormsOneClusterWithoutATimeoutAndNoMinorityDoes() {
    SeededSimulationRunner.each(
        300,
        seed -> {
          Random random = new Random(seed);
          int size = 3 + 2 * random.nextInt(3);
          Map<String, ClusterJoinPolicy> nodes = new TreeMap<>();
          Set<String> members = new TreeSet<>();
          for (int started : random.ints(1, size + 1).distinct().limit(size).toArray()) {
            nodes.put(host(started), dirMember(started, size));
            boolean settles = nodes.size() == size || random.nextBoolean();
            for (int left = settles ? 4_000 : random.nextInt(100); left > 0; left--) {
              step(host(1 + random.nextInt(size)), 1 + random.nextInt(size), nodes, members);
            }
            if (settles) {
              assertThat(members).hasSize(nodes.size() > size / 2 ? nodes.size() : 0);
            }
          }
        });
  }

  /** Lets a waiting node probe another node, or decide if that is the node itself. */
  private static void step(
      String name, int other, Map<String, ClusterJoinPolicy> nodes, Set<String> members) {
    ClusterJoinPolicy policy = nodes.get(name);
    if (policy == null || members.contains(name)) {
      return;
    }
    String peer = host(other);
    if (!peer.equals(name)) {
      policy.onProbeResult(
          peer,
          nodes.containsKey(peer)
              ? answer(peer, other, nodes, members)
              : new PeerProbeResult.Unreachable());
      return;
    }
    Action action = policy.next(0);
    if (action instanceof Action.Bootstrap || action instanceof Action.Join) {
      assertThat(members.isEmpty()).isEqualTo(action instanceof Action.Bootstrap);
      members.add(name);
    }
  }

  @Test
  void aSoleDirBootstrapsOnceAnotherHostIsWaiting() {
    ClusterJoinPolicy policy = dirMember(1, 1);
    PeerProbeResult off = new PeerProbeResult.Unreachable();

    assertThat(after(policy, 0, Map.of(host(2), off, host(3), off)))
        .isInstanceOf(Action.KeepProbing.class);
    assertThat(after(policy, 0, Map.of(host(2), waiting(2, ClusterJoinPhase.LOOKS), host(3), off)))
        .isEqualTo(new Action.Bootstrap());
  }

  @Test
  void aDirMemberVotesForOneOfTheMembersThatAreCutOffAndJoinsThroughIt() {
    ClusterJoinPolicy policy = dirMember(3, 3);
    Resident[] both = {resident(2, host(2)), resident(1, host(1))};

    Action action =
        after(policy, 0, Map.of(host(1), cutOffMember(1, both), host(2), cutOffMember(2, both)));

    assertThat(action).isEqualTo(new Action.Join(List.of(host(1))));
    assertThat(policy.sponsor()).contains(host(1));
  }

  @Test
  void staysOutUntilItReachesAMemberOfTheRunningDir() {
    ClusterJoinPolicy policy = policy(List.of("b:1"), List.of());
    var osd =
        new PeerProbeResult.Node(
            node(2),
            2,
            ClusterJoinPhase.JOINS,
            Optional.of(OURS),
            List.of(resident(2, "b:1"), resident(3, "c:1")),
            1,
            "",
            List.of(),
            false,
            List.of(node(3)));

    assertThat(after(policy, 0, Map.of("b:1", osd, "c:1", new PeerProbeResult.Unreachable())))
        .isInstanceOf(Action.KeepProbing.class);
    assertThat(after(policy, 0, Map.of("c:1", member(3, OURS, resident(3, "c:1")))))
        .isInstanceOf(Action.Join.class);
  }
}

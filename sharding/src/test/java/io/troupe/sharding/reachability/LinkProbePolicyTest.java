package io.troupe.sharding.reachability;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.sharding.PeerLinks.State;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LinkProbePolicyTest {
  private static final long TICK = Duration.ofMillis(500).toNanos();

  /** Nodes that each monitor two others. The first ones belong to the DIR. */
  private static final class Network {
    final List<LinkProbePolicy> nodes = new ArrayList<>();
    final Set<Set<Long>> broken = new HashSet<>();
    final Set<Long> dead = new HashSet<>();
    final int dirMembers;
    final Random random;
    long now;
    int probes;

    Network(int size, int dirMembers, Random random) {
      this.dirMembers = dirMembers;
      this.random = random;
      this.now = random.nextLong();
      for (int n = 0; n < size; n++) {
        nodes.add(new LinkProbePolicy(n, Duration.ofMillis(1500), Duration.ofSeconds(10)));
      }
    }

    LinkProbePolicy node(long n) {
      return nodes.get((int) n);
    }

    boolean works(long a, long b) {
      return !dead.contains(a) && !dead.contains(b) && !broken.contains(Set.of(a, b));
    }

    Set<Long> othersBelow(long self, int limit) {
      return LongStream.range(0, limit).filter(n -> n != self).boxed().collect(Collectors.toSet());
    }

    /** Runs the nodes in random order, and checks after each step that none has lost these. */
    void run(int seconds, Set<Long> healthy) {
      List<Long> order = new ArrayList<>(othersBelow(-1, nodes.size()));
      for (int i = 0; i < 2 * seconds; i++) {
        Collections.shuffle(order, random);
        for (long n : order) {
          now += TICK / nodes.size();
          tick(n);
          assertThat(
                  healthy.contains(n)
                      && healthy.stream().anyMatch(p -> p != n && state(n, p) == State.LOST))
              .isFalse();
        }
      }
    }

    void tick(long n) {
      Set<Long> monitored = Set.of((n + 1) % nodes.size(), (n + 2) % nodes.size());
      monitored.stream().filter(p -> works(n, p)).forEach(p -> node(n).onAnswer(p, now));
      var peers =
          new LinkProbePolicy.Peers(
              othersBelow(n, nodes.size()),
              othersBelow(n, dirMembers),
              monitored,
              n == 0 && dirMembers == 1);
      node(n)
          .tick(peers, now)
          .forEach(
              (to, probe) -> {
                probes++;
                if (works(n, to)) {
                  node(n).onReply(node(to).onProbe(probe, now));
                }
              });
    }

    State state(long observer, long peer) {
      return node(observer).stateOf(peer, now);
    }
  }

  @Test
  void nodesThatReachTheDirNeverLoseEachOtherAndFindEveryFault() {
    SeededSimulationRunner.each(
        40,
        seed -> {
          Random random = new Random(seed);
          int size = 5 + random.nextInt(12);
          Network net = new Network(size, 3, random);
          long victim = size - 1L;
          Set<Long> healthy = net.othersBelow(victim, size);
          net.run(5, healthy);
          for (long a = 1; a < size; a++) {
            long kept = random.nextLong(Math.min(a, 3));
            for (long b = 0; b < a; b++) {
              if (b != kept && random.nextInt(3) == 0) {
                net.broken.add(Set.of(a, b));
              }
            }
          }
          net.run(20, healthy);
          net.dead.add(victim);
          long diedAt = net.now;

          net.run(22, healthy);

          for (long a : healthy) {
            assertThat(net.state(a, victim)).isEqualTo(State.LOST);
            assertThat(net.node(a).aliveAt(victim) - diedAt).isNotPositive();
            for (long b : net.othersBelow(a, size - 1)) {
              assertThat(net.state(a, b) == State.BROKEN).isEqualTo(!net.works(a, b));
            }
          }
        });
  }

  @Test
  void otherMembersHelpWhileTheDirIsDown() {
    Network net = new Network(4, 1, new Random(1));
    net.dead.add(0L);
    net.broken.add(Set.of(1L, 2L));

    net.run(20, Set.of(1L, 2L, 3L));

    assertThat(net.state(1, 2)).isEqualTo(State.BROKEN);
  }

  @Test
  void theDirLosesANodeThatReachesOnlyOtherNodes() {
    Network net = new Network(4, 1, new Random(1));
    net.broken.add(Set.of(0L, 3L));

    net.run(20, Set.of(0L, 1L, 2L));

    assertThat(net.state(0, 3)).isEqualTo(State.LOST);
  }

  @Test
  void probesEndOnceTheLinkWorksAgain() {
    Network net = new Network(3, 3, new Random(1));
    net.broken.add(Set.of(0L, 1L));
    net.run(20, Set.of());
    net.broken.clear();
    net.run(5, Set.of());
    net.probes = 0;

    net.run(5, Set.of());

    assertThat(net.probes).isZero();
    assertThat(net.state(0, 1)).isEqualTo(State.ALIVE);
  }
}

package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.joining.Arrival.Next;
import io.troupe.sharding.joining.Found.Resident;
import io.troupe.testkit.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ArrivalTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();
  private static final UUID OURS = new UUID(7, 7);
  private static final NodeId SELF = node(1);

  private static NodeId node(int number) {
    return new NodeId(new UUID(0, number));
  }

  private static Arrival arrival(List<String> seeds, List<String> peers, String... former) {
    return new Arrival(
        new Arrival.Self(SELF, "a:1", 100, Optional.of(OURS), seeds, peers, Set.of(former)),
        new Arrival.Patience(Duration.ofSeconds(5), Duration.ofSeconds(60)),
        0);
  }

  /** Returns the next action. After an announcement it repeats the same probe results first. */
  private static Next after(Arrival arrival, long now, Map<String, Found> others) {
    others.forEach(arrival::found);
    Next next = arrival.next(now);
    if (next instanceof Next.Announce) {
      assertThat(arrival.stage()).isEqualTo(Stage.BEGINS);
      assertThat(arrival.next(now)).isInstanceOf(Next.Look.class);
      others.forEach(arrival::found);
      next = arrival.next(now);
    }
    return next;
  }

  private static Found member(int number, UUID cluster, Resident... others) {
    return new Found.Node(
        node(number), number, Stage.JOINS, Optional.of(cluster), List.of(others), 1, "");
  }

  private static Found waiting(int number, Stage stage) {
    return new Found.Node(node(number), number, stage, Optional.empty(), List.of(), 1, "");
  }

  private static Resident resident(int number, String address) {
    return new Resident(node(number), address);
  }

  @Test
  void beginsAtOnceWhereItKnowsNobody() {
    assertThat(arrival(List.of(), List.of()).next(0)).isEqualTo(new Next.Begin());
    assertThat(arrival(List.of("a:1"), List.of()).next(0)).isEqualTo(new Next.Begin());
  }

  /** A single node restarts on another port, because a foreign program has taken its old one. */
  @Test
  void waitsForNobodyAtAFormerAddressWhoIsNoNode() {
    Arrival a = arrival(List.of(), List.of("a:2"), "a:2");
    Map<String, Found> others = Map.of("a:2", new Found.Silence());

    assertThat(after(a, 0, others)).isInstanceOf(Next.Look.class); // it may be busy
    assertThat(after(a, 2 * SECOND, others)).isInstanceOf(Next.Look.class);
    assertThat(after(a, 4 * SECOND, others)).isEqualTo(new Next.Begin());
  }

  /** The launcher allows half a minute, which is less than the rejoin timeout. */
  @Test
  void looksNoLongerThanTheFirstTimeWhereItWasAlone() {
    Map<String, Found> others = Map.of("b:1", new Found.NoWay(), "a:2", new Found.Nobody());
    for (String own : List.of("a:1", "a:2")) { // where it ran last
      Arrival a = arrival(List.of("a:1", "b:1"), List.of(own), own);

      assertThat(after(a, 4 * SECOND, others)).isInstanceOf(Next.Look.class);
      assertThat(after(a, 5 * SECOND, others)).isEqualTo(new Next.Begin());
    }
  }

  @Test
  void joinsAMemberOfItsCluster() {
    Arrival a = arrival(List.of(), List.of("b:1", "c:1"));
    assertThat(a.next(0)).isInstanceOf(Next.Look.class);

    a.found("c:1", member(3, OURS, resident(3, "c:1")));

    assertThat(a.next(0)).isEqualTo(new Next.Join(List.of("c:1")));
  }

  @Test
  void joinsNoOtherClusterThatHasComeToAnAddress() {
    Arrival a = arrival(List.of(), List.of("b:1"));
    assertThat(after(a, 0, Map.of("b:1", member(2, new UUID(8, 8), resident(2, "b:1")))))
        .isEqualTo(new Next.Begin());

    Arrival told = arrival(List.of("b:1"), List.of());
    told.found("b:1", member(2, new UUID(8, 8), resident(2, "b:1")));
    assertThat(told.next(0))
        .isInstanceOfSatisfying(
            Next.Refuse.class, r -> assertThat(r.why()).contains("b:1 is a node of another"));
  }

  @Test
  void joinsNoClusterThatUsesWhatItDoesNotKnow() {
    Arrival a = arrival(List.of("b:1"), List.of());
    a.found(
        "b:1",
        new Found.Node(
            node(2),
            2,
            Stage.JOINS,
            Optional.of(OURS),
            List.of(resident(2, "b:1")),
            Protocol.NEWEST + 1,
            ""));

    assertThat(a.next(0))
        .isInstanceOfSatisfying(
            Next.Refuse.class, r -> assertThat(r.why()).contains("b:1 uses protocol"));
  }

  @Test
  void refusesToBeASecondProcessOfANode() {
    Arrival direct = arrival(List.of("b:1"), List.of());
    direct.found("b:1", member(1, OURS, resident(1, "b:1")));
    assertThat(direct.next(0)).isInstanceOf(Next.Refuse.class);

    Arrival told = arrival(List.of("b:1"), List.of());
    told.found("b:1", member(2, OURS, resident(2, "b:1"), resident(1, "x:9")));
    assertThat(told.addresses()).contains("x:9");
    assertThat(told.next(0)).isInstanceOf(Next.Look.class);
    told.found("x:9", new Found.Silence());
    assertThat(told.next(0)).isInstanceOf(Next.Look.class);
    told.found("x:9", member(1, OURS, resident(1, "x:9")));
    assertThat(told.next(0))
        .isInstanceOfSatisfying(Next.Refuse.class, r -> assertThat(r.why()).contains("x:9"));
  }

  @Test
  void comesBackAtOnceUnderAnotherAddress() {
    for (Found gone : List.of(new Found.Nobody(), new Found.NoWay(), waiting(9, Stage.LOOKS))) {
      Arrival a = arrival(List.of("b:1"), List.of());
      a.found("b:1", member(2, OURS, resident(2, "b:1"), resident(1, "x:9")));
      a.found("x:9", gone);

      assertThat(a.next(0)).isEqualTo(new Next.Join(List.of("b:1")));
    }
  }

  @Test
  void knowsItselfUnderAnotherName() {
    Arrival a = arrival(List.of("localhost:1", "b:1"), List.of());

    a.found(
        "localhost:1", new Found.Node(SELF, 100, Stage.LOOKS, Optional.empty(), List.of(), 1, ""));

    assertThat(a.addresses()).containsExactly("b:1");
  }

  @Test
  void looksLongForAClusterThatItMayNotSee() {
    Arrival a = arrival(List.of("a:1", "b:1"), List.of("b:1", "c:1"));
    Map<String, Found> found = Map.of("b:1", new Found.Nobody(), "c:1", new Found.NoWay());
    assertThat(after(a, 59 * SECOND, found)).isInstanceOf(Next.Look.class);
    assertThat(after(a, 60 * SECOND, found)).isEqualTo(new Next.Begin());

    Arrival sure = arrival(List.of("a:1", "b:1"), List.of("b:1", "c:1"));
    found = Map.of("b:1", new Found.Nobody(), "c:1", new Found.Nobody());
    assertThat(after(sure, SECOND, found)).isEqualTo(new Next.Begin());
  }

  @Test
  void waitsForNobodyWhoWasNoMemberAnyMore() {
    Arrival a = arrival(List.of(), List.of("b:1"), "b:1");
    assertThat(a.next(0)).isInstanceOf(Next.Look.class);

    assertThat(after(a, 0, Map.of("b:1", new Found.NoWay()))).isEqualTo(new Next.Begin());
  }

  @Test
  void looksAgainWhenThoseWhoWereToLetItInAreGone() {
    Arrival a = arrival(List.of("a:1", "b:1"), List.of("b:1"));
    a.found("b:1", member(2, OURS, resident(2, "b:1"), resident(3, "c:1")));
    assertThat(a.next(100 * SECOND)).isInstanceOf(Next.Join.class);

    // Another member exists but has not replied yet.
    a.found("b:1", new Found.Nobody());
    a.found("c:1", new Found.Silence());
    assertThat(a.next(101 * SECOND)).isInstanceOf(Next.Look.class);
    a.found("c:1", member(3, OURS, resident(3, "c:1")));
    assertThat(a.next(102 * SECOND)).isEqualTo(new Next.Join(List.of("c:1")));
  }

  @Test
  void beginsNoClusterWhereAnotherIsToldTo() {
    Arrival a = arrival(List.of("b:1", "a:1"), List.of());
    a.found("b:1", new Found.Nobody());

    assertThat(a.next(1000 * SECOND)).isEqualTo(new Next.Look("b:1 (no process listens there)"));
  }

  @Test
  void ofSeveralThatMayBeginOneDoes() {
    Arrival low = arrival(List.of(), List.of("b:1"));
    assertThat(after(low, 0, Map.of("b:1", waiting(2, Stage.MAY_BEGIN))))
        .isEqualTo(new Next.Begin());

    Arrival high = arrival(List.of(), List.of("Z:1"));
    high.found("Z:1", waiting(2, Stage.MAY_BEGIN));
    assertThat(high.next(100 * SECOND)).isInstanceOf(Next.Look.class);
    low.found("b:1", waiting(2, Stage.BEGINS));
    assertThat(low.next(0)).isInstanceOf(Next.Look.class);
  }

  /** Probes interleave randomly, and each returns the peer's current stage. */
  @Test
  void neverDoTwoBegin() {
    Seeds.each(
        2_000,
        seed -> {
          Random random = new Random(seed);
          List<String> names = List.of("a:1", "b:1", "c:1");
          Map<String, Arrival> nodes = new TreeMap<>();
          Set<String> members = new TreeSet<>();
          for (int step = 0; step < 5_000 && members.size() < 3; step++) {
            String name = names.get(random.nextInt(3));
            if (members.contains(name)) {
              continue;
            }
            Arrival a = nodes.get(name);
            if (a == null) { // the node starts now; its port was closed before
              int number = names.indexOf(name) + 1;
              List<String> others = names.stream().filter(n -> !n.equals(name)).toList();
              nodes.put(
                  name,
                  new Arrival(
                      new Arrival.Self(
                          node(number),
                          name,
                          number,
                          Optional.of(OURS),
                          List.of(),
                          others,
                          Set.of()),
                      new Arrival.Patience(Duration.ofHours(1), Duration.ofHours(1)),
                      0));
              continue;
            }
            if (random.nextInt(3) > 0) {
              String other = names.get(random.nextInt(3));
              if (!other.equals(name)) {
                a.found(other, answer(other, names.indexOf(other) + 1, nodes, members));
              }
              continue;
            }
            switch (a.next(step)) {
              case Next.Begin b -> {
                assertThat(members).isEmpty();
                members.add(name);
              }
              case Next.Join j -> members.add(name);
              case Next.Refuse r -> throw new AssertionError(r.why());
              case Next.Look l -> {}
              case Next.Announce n -> {}
            }
          }
          assertThat(members).hasSize(3);
        });
  }

  private static Found answer(
      String name, int number, Map<String, Arrival> nodes, Set<String> members) {
    if (members.contains(name)) {
      return member(number, OURS, resident(number, name));
    }
    Arrival a = nodes.get(name);
    return a == null ? new Found.Nobody() : waiting(number, a.stage());
  }
}

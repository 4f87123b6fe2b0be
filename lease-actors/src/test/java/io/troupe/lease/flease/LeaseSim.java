package io.troupe.lease.flease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.Lease;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseMessage;
import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one cell on several nodes in virtual time. Faults include clock jumps within the drift
 * bound; messages lost, duplicated or delayed by up to three leases; one-way partitions; crashes;
 * hand-overs; and view changes that some nodes miss. After each step it checks that at most one
 * node holds the lease by its own clock, and that each new holder has a higher epoch.
 *
 * <p>Fault phases alternate with stable phases, in which some node must acquire the lease in
 * bounded time and keep it.
 */
final class LeaseSim {
  static final LeaseTimingParameters TIMING = new LeaseTimingParameters(800_000, 60_000, 60_000, 3);
  private static final LeaseResourceLimits LIMITS = new LeaseResourceLimits(10, 10, 100, 8);
  private static final long HOUR = 3_600_000_000L;
  private static final LeasedResourceId CELL = new LeasedResourceId("file/7");

  /** A violation of a protocol invariant. */
  static final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    Violation(String what) {
      super(what);
    }

    /** Whether safety was violated, rather than only liveness. */
    boolean isSafetyViolation() {
      String what = String.valueOf(getMessage());
      return what.contains("two holders") || what.contains("after Lease");
    }
  }

  /** One node across its restarts. */
  private final class Node {
    final NodeId id;
    final int index;
    @Nullable LeaseStateMachine core;
    int incarnation;
    long ballotIncarnation;
    long offset;

    /** Clock error beyond the drift bound. */
    long ahead;

    /** The persisted view; older views are closed. */
    long viewOnDisk;

    /** The last epoch granted while this node was the only participant. */
    MasterEpoch epochOnDisk = MasterEpoch.NONE;

    /** The view that the node knows, which may be stale. */
    LeaseGroupMembership view;

    Node(int index, LeaseGroupMembership view) {
      this.view = view;
      this.index = index;
      this.id = new NodeId(new UUID(0, index));
    }

    boolean up() {
      return core != null;
    }

    LeaseStateMachine running() {
      return Objects.requireNonNull(core);
    }

    long clock() {
      return events.epochMicros() + offset + ahead;
    }

    void start() {
      incarnation++;
      ballotIncarnation = random.nextLong();
      core =
          new LeaseStateMachine(
              id,
              ballotIncarnation,
              TIMING,
              LIMITS,
              rules,
              e -> onEvent(this, incarnation, e),
              clock());
      tick(incarnation);
    }

    void tick(int expectedIncarnation) {
      if (up() && incarnation == expectedIncarnation) {
        running().tick(clock());
        flush(this);
        events.afterMicros(5_000 + random.nextLong(20_000), () -> tick(expectedIncarnation));
      }
    }

    void open() {
      running().open(CELL, viewOnDisk, epochOnDisk, clock());
    }

    Optional<Lease> held() {
      return core == null ? Optional.empty() : core.held(CELL, clock());
    }
  }

  private final SplittableRandom random;
  private final LeaseSafetyRules rules;
  private final boolean jumps;
  private final List<Node> nodes = new ArrayList<>();
  private final SimEventLoop events;
  private final boolean[][] partitioned;
  private long steps;

  // Fault parameters.
  private boolean stable;
  private int crashPerMille;
  private int lossPercent;
  private int repeatPercent;
  private int latePerMille;
  private long delay;
  private boolean quiet;

  // The current view, and the progress of a view change.
  private LeaseGroupMembership view;
  private boolean changing;
  private final List<NodeId> closers = new ArrayList<>();
  private long freeAt;

  // Observed history.
  private Lease last = new Lease(new NodeId(new UUID(9, 9)), MasterEpoch.NONE, 0);
  private long holders;
  private long lastHeld;

  /**
   * Creates a cell on three to five nodes.
   *
   * @param jumps whether clocks may temporarily be an hour ahead; two holders are then allowed, but
   *     there must soon be a holder again
   */
  LeaseSim(long seed, LeaseSafetyRules rules, boolean jumps) {
    this.jumps = jumps;
    this.random = new SplittableRandom(seed);
    this.events = new SimEventLoop(random);
    this.rules = rules;
    int count = 3 + random.nextInt(3);
    this.partitioned = new boolean[count][count];
    view = new LeaseGroupMembership(1, List.of(new NodeId(new UUID(0, 0))));
    for (int i = 0; i < count; i++) {
      nodes.add(new Node(i, view));
    }
    view = new LeaseGroupMembership(1, randomMembers());
    for (Node n : nodes) {
      n.offset = drift();
      n.view = view;
      n.start();
    }
    startFaultPhase();
  }

  /** Runs at least the given number of steps. */
  void run(long howMany) {
    long end = steps + howMany;
    while (steps < end) {
      step();
    }
  }

  long steps() {
    return steps;
  }

  /** The number of holder changes. */
  long holders() {
    return holders;
  }

  private void step() {
    events.runNext();
    steps++;
    check();
  }

  private void check() {
    if (jumps) {
      nodes.stream()
          .filter(n -> n.held().isPresent())
          .forEach(n -> lastHeld = events.epochMicros());
      return;
    }
    Lease holding = null;
    for (Node n : nodes) {
      Optional<Lease> held = n.held();
      if (held.isEmpty()) {
        continue;
      }
      if (holding != null) {
        throw new Violation("two holders at step " + steps + ": " + holding + " and " + held.get());
      }
      holding = held.get();
    }
    if (holding != null) {
      lastHeld = events.epochMicros();
      if (!holding.isSameAs(last)) {
        if (holding.epoch().compareTo(last.epoch()) <= 0) {
          throw new Violation("step " + steps + ": after " + last + " came " + holding);
        }
        last = holding;
        holders++;
      }
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private long drift() {
    return switch (random.nextInt(4)) {
      case 0 -> -TIMING.drift();
      case 1 -> TIMING.drift();
      default -> random.nextLong(-TIMING.drift(), TIMING.drift() + 1);
    };
  }

  private List<NodeId> randomMembers() {
    List<NodeId> members = new ArrayList<>();
    while (members.isEmpty()) {
      for (Node n : nodes) {
        if (chance(75)) {
          members.add(n.id);
        }
      }
    }
    return members;
  }

  // ---- the network

  private void flush(Node from) {
    from.running()
        .flush(
            (to, batch) -> {
              List<LeaseMessage> copy = List.copyOf(batch);
              transmit(from, to, copy);
              if (adoptsAnothersLease(from, copy) && !stable && chance(30)) {
                events.afterMicros(
                    0, () -> crash(from)); // too rare a moment for the random crashes
              }
              if (!stable && chance(repeatPercent)) {
                transmit(from, to, copy);
              }
            });
  }

  private static boolean adoptsAnothersLease(Node n, List<LeaseMessage> batch) {
    return batch.stream()
        .anyMatch(m -> m instanceof LeaseMessage.Accept a && !a.lease().holder().equals(n.id));
  }

  private void transmit(Node from, NodeId to, List<LeaseMessage> batch) {
    int target = (int) to.uuid().getLeastSignificantBits();
    if (!stable && (chance(lossPercent) || partitioned[from.index][target])) {
      return;
    }
    long takes = 100 + random.nextLong(delay);
    if (!stable && random.nextInt(1000) < latePerMille) {
      takes = random.nextLong(3 * TIMING.maxLease());
    }
    events.afterMicros(
        takes,
        () -> {
          Node n = nodes.get(target);
          if (n.up()) {
            n.running().receive(from.id, batch, n.clock());
            flush(n);
          }
        });
  }

  private void onEvent(Node n, int incarnation, LeaseEvent event) {
    if (event instanceof LeaseEvent.Unopened) {
      events.afterMicros(
          random.nextLong(2_000),
          () -> {
            if (n.up() && n.incarnation == incarnation) {
              n.open();
              flush(n);
            }
          });
    }
    if (event instanceof LeaseEvent.Granted granted && n.view.isAlone()) {
      n.epochOnDisk = granted.epoch();
    }
    if (event instanceof LeaseEvent.Granted || event instanceof LeaseEvent.Lost) {
      confirm(n, incarnation);
    }
    if (event instanceof LeaseEvent.ClockSkew apart && !jumps) {
      throw new Violation("clocks are within their bounds, but " + apart);
    }
  }

  /** Confirms the lease after a random delay. In a fault phase the holder may hang. */
  private void confirm(Node n, int incarnation) {
    events.afterMicros(
        random.nextLong(stable || chance(70) ? TIMING.maxLease() / 3 : 3 * TIMING.maxLease()),
        () -> {
          if (n.up() && n.incarnation == incarnation) {
            n.running().confirm(CELL, n.clock());
            flush(n);
          }
        });
  }

  /** All clocks, or one, are far ahead for a while. */
  private void jump() {
    List<Node> wrong = chance(50) ? nodes : List.of(events.oneOf(nodes));
    wrong.forEach(n -> n.ahead = HOUR);
    events.afterMicros(
        random.nextLong(5 * TIMING.maxLease()), () -> wrong.forEach(n -> n.ahead = 0));
  }

  // ---- fault phase

  private void startFaultPhase() {
    stable = false;
    crashPerMille = chance(30) ? 0 : 1 + random.nextInt(chance(70) ? 10 : 60);
    lossPercent = chance(50) ? 0 : random.nextInt(30);
    repeatPercent = chance(50) ? 0 : random.nextInt(30);
    latePerMille = chance(50) ? 0 : random.nextInt(100);
    delay = 200 + random.nextLong(chance(70) ? 10_000 : 50_000);
    long ends = events.epochMicros() + (5 + random.nextInt(40)) * TIMING.maxLease();
    long pace = 5_000 + random.nextLong(chance(50) ? 40_000 : 400_000);
    injectFault(pace, ends);
  }

  private void injectFault(long pace, long ends) {
    if (events.epochMicros() >= ends) {
      startStablePhase();
      return;
    }
    events.afterMicros(1 + random.nextLong(pace), () -> injectFault(pace, ends));
    Node n = events.oneOf(nodes);
    if (random.nextInt(1000) < crashPerMille) {
      crash(n);
    }
    switch (random.nextInt(16)) {
      case 0, 1, 2 -> n.offset = drift();
      case 15 -> {
        if (jumps && chance(3)) {
          jump();
        }
      }
      case 3 -> partitioned[random.nextInt(nodes.size())][random.nextInt(nodes.size())] = true;
      case 4 -> isolate(n);
      case 5 -> {
        if (chance(30)) {
          healPartitions();
        }
      }
      case 6 -> {
        if (random.nextInt(20) == 0) {
          quiet = !quiet;
          nodes.forEach(this::withdraw);
        }
      }
      case 7 -> {
        if (!changing && chance(10)) {
          changing = true;
          closers.clear();
          freeAt = 0;
        }
      }
      case 8, 9 -> changeView();
      case 10 -> {
        if (chance(30)) {
          handOver(n);
        }
      }
      case 11 -> {
        if (chance(30)) {
          withdraw(n);
        }
      }
      default -> {
        if (chance(60)) {
          n.view = view;
        }
        requestLease(n, chance(80));
      }
    }
  }

  /** Isolates the holder, or else the given node, possibly long enough for a takeover. */
  private void isolate(Node n) {
    Node cutOff = nodes.stream().filter(o -> o.held().isPresent()).findAny().orElse(n);
    boolean hears = chance(20);
    for (Node o : nodes) {
      if (o != cutOff) {
        partitioned[cutOff.index][o.index] = true;
        partitioned[o.index][cutOff.index] = !hears;
      }
    }
    events.afterMicros(random.nextLong(2 * TIMING.maxLease()), this::healPartitions);
  }

  private void healPartitions() {
    for (boolean[] row : partitioned) {
      java.util.Arrays.fill(row, false);
    }
  }

  private void crash(Node n) {
    if (!n.up()) {
      return;
    }
    n.core = null;
    if (chance(50)) {
      nodes.forEach(to -> sendCrashNotice(n.ballotIncarnation, to));
    }
    long downtime = chance(50) ? 1_000 : random.nextLong(2 * TIMING.maxLease());
    events.afterMicros(
        downtime,
        () -> {
          if (!n.up()) {
            n.start();
          }
        });
  }

  /** The notice may be lost, or arrive after the node has restarted and won the lease again. */
  private void sendCrashNotice(long exited, Node to) {
    events.afterMicros(
        random.nextLong(chance(80) ? delay : 3 * TIMING.maxLease()),
        () -> {
          if (to.up() && !chance(lossPercent)) {
            var unused = to.running().onProcessExited(exited, to.clock());
            flush(to);
          }
        });
  }

  private void requestLease(Node n, boolean keep) {
    if (n.up() && !quiet && n.view.members().contains(n.id)) {
      n.open();
      n.running().acquire(CELL, n.view, TIMING.maxLease(), keep, n.clock());
      flush(n);
    }
  }

  private void withdraw(Node n) {
    if (n.up()) {
      n.running().withdraw(CELL, n.clock());
      flush(n);
    }
  }

  private void handOver(Node n) {
    Optional<Lease> held = n.held();
    if (held.isPresent()) {
      Optional<NodeId> successor =
          chance(50) ? Optional.of(events.oneOf(nodes).id) : Optional.empty();
      n.running().release(CELL, held.get().epoch(), successor, n.clock());
      if (chance(70)) {
        requestLease(n, true);
      }
      flush(n);
    }
  }

  /**
   * Performs one step of a view change: another node closes the old view, or the new view starts.
   */
  private void changeView() {
    if (!changing) {
      return;
    }
    if (closers.size() <= view.members().size() / 2) {
      Node n = events.oneOf(nodes);
      if (n.up() && view.members().contains(n.id) && !closers.contains(n.id)) {
        n.viewOnDisk = view.version() + 1;
        n.open();
        freeAt = Math.max(freeAt, n.running().close(CELL, view.version(), n.clock()));
        closers.add(n.id);
        flush(n);
      }
    } else if (events.epochMicros() + drift() > freeAt) {
      view = new LeaseGroupMembership(view.version() + 1, randomMembers());
      changing = false;
    }
  }

  // ---- stable phase

  private void startStablePhase() {
    stable = true;
    nodes.forEach(n -> n.ahead = 0);
    quiet = false;
    delay = TIMING.timeout() / 4;
    healPartitions();
    for (Node n : nodes) {
      if (!n.up()) {
        n.start();
      }
    }
    settleView();
  }

  private void settleView() {
    changeView();
    if (changing) {
      events.afterMicros(1_000, this::settleView);
      return;
    }
    for (Node n : nodes) {
      n.view = view;
      requestLease(n, true);
    }
    long bound =
        TIMING.mutePeriod() + TIMING.maxLease() + 4 * TIMING.drift() + 30 * TIMING.timeout();
    events.afterMicros(
        bound,
        () -> {
          if (lastHeld < events.epochMicros() - 2 * TIMING.drift()) {
            throw new Violation(
                "step " + steps + ": nobody holds " + bound + " µs after all is well");
          }
          long before = holders;
          events.afterMicros(
              2 * TIMING.maxLease(),
              () -> {
                if (holders != before || lastHeld < events.epochMicros() - 2 * TIMING.drift()) {
                  throw new Violation("step " + steps + ": the holder lost the lease in peace");
                }
                startFaultPhase();
              });
        });
  }
}

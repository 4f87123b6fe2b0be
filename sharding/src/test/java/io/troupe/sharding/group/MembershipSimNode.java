package io.troupe.sharding.group;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lease.flease.LeaseEvent;
import io.troupe.lease.flease.LeaseResourceLimits;
import io.troupe.lease.flease.LeaseStateMachine;
import io.troupe.lease.flease.LeaseTimingParameters;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogEpochIndex;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.LogReplicationSettings;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node with its lease participant, and its member of the group if it has one. */
final class MembershipSimNode {
  static final LeaseTimingParameters TIMING =
      new LeaseTimingParameters(2_000_000, 50_000, 100_000, 3);
  private static final LeasedResourceId CELL = new LeasedResourceId("group");

  /** Models the mailbox delay from the lease actor to the member on a busy machine. */
  private static final long MAX_EVENT_DELAY = 100_000;

  private static final LogReplicationSettings LOG = new LogReplicationSettings(100_000, 8);

  final NodeId id;
  private final MembershipChangeSim sim;
  private final long ahead;

  // On the disk.
  private long viewOnDisk;
  private @Nullable GroupMemberId self;
  private VoterConfiguration first = VoterConfiguration.of(new GroupMemberId("nobody"));
  private final List<ReplicatedLogEntry> log = new ArrayList<>();
  private long promised;

  /** The log is trimmed up to here; members that need earlier entries get a snapshot. */
  private long base;

  private long applied;

  long clockError;

  /** Whether the disk performs writes without completing them. */
  private boolean hanging;

  private final ArrayDeque<Long> pendingTickets = new ArrayDeque<>();

  // In memory.
  private @Nullable Transfer transfer;
  private @Nullable Transfer installed;
  private long installedAt;
  private @Nullable LeaseStateMachine leases;
  private @Nullable ReplicatedLog core;
  private MasterElection lease;
  private long heldView;
  private int starts;
  private long lastEventAt;
  private long reportedCommit;
  private long probe;
  private boolean probing;
  private long handingOverSince;
  private final Set<GroupMemberId> learners = new HashSet<>();

  MembershipSimNode(NodeId id, MembershipChangeSim sim, long ahead) {
    this.id = id;
    this.sim = sim;
    this.ahead = ahead - TIMING.drift();
    this.lease = newLease();
  }

  private MasterElection newLease() {
    return new MasterElection(id, bound -> sim.random.nextLong(bound));
  }

  private long clock() {
    return sim.now() + ahead + clockError;
  }

  private Instant instant() {
    return MembershipChangeSim.instant(clock());
  }

  boolean isUp() {
    return leases != null;
  }

  boolean hasGroup() {
    return self != null;
  }

  GroupMemberId self() {
    return java.util.Objects.requireNonNull(self);
  }

  boolean mayAct() {
    GroupMasterLease mastership = lease.mastership();
    return !mastership.equals(GroupMasterLease.NONE) && mastership.isValid(instant());
  }

  long committed() {
    return core == null ? 0 : core.committed();
  }

  // ---- lifecycle

  void bootstrap(List<NodeId> members) {
    self = ReplicationGroupSpec.member(id);
    first =
        new VoterConfiguration(
            new HashSet<>(members.stream().map(ReplicationGroupSpec::member).toList()));
  }

  /** Joins as an empty member that knows which nodes to contact. */
  void join(List<NodeId> known, long incarnation) {
    first =
        new VoterConfiguration(
            0, new HashSet<>(known.stream().map(ReplicationGroupSpec::member).toList()));
    self =
        incarnation == 0
            ? ReplicationGroupSpec.member(id)
            : ReplicationGroupSpec.newMember(id, incarnation);
    startLog();
  }

  /** Whether the member cannot be about to become a voter. */
  boolean mayLeave(int view) {
    return core != null && core.newestView() < view;
  }

  /** The member's learner announcement, if it makes one. */
  java.util.Optional<MembershipChangePlan.Learner> waiting() {
    return core == null
            || (sim.isMember(id) && core.membershipAt(core.committed()).voters().contains(self))
        ? java.util.Optional.empty()
        : java.util.Optional.of(new MembershipChangePlan.Learner(self(), core.newestView()));
  }

  void leave() {
    execute(lease.reset());
    core = null;
    self = null;
    log.clear();
    base = 0;
    transfer = null;
    pendingTickets.clear();
    promised = 0;
    applied = 0;
  }

  void start() {
    starts++;
    leases =
        new LeaseStateMachine(
            id,
            sim.random.nextLong(),
            TIMING,
            new LeaseResourceLimits(10, 10, 1000, 100),
            this::queueEvent,
            clock());
    if (self != null) {
      startLog();
    }
  }

  private void startLog() {
    LogEpochIndex logSummary = new LogEpochIndex(positionAt(base), membershipAt(base));
    log.subList((int) base, log.size()).forEach(logSummary::append);
    core = new ReplicatedLog(self(), LOG, logSummary, promised, applied);
    reportedCommit = applied;
    learners.clear();
    syncMembership();
  }

  void crash() {
    leases = null;
    core = null;
    transfer = null;
    pendingTickets.clear();
    lease = newLease();
    heldView = -1;
    // The applied position is not synced, so it may fall back.
    applied = sim.random.nextBoolean() ? applied : base + sim.random.nextLong(applied - base + 1);
  }

  void tick() {
    LeaseStateMachine l = leases;
    if (l == null) {
      return;
    }
    l.tick(clock());
    flush();
    if (core != null) {
      input(new ReplicatedLogInput.Tick());
      receive();
      compact();
    }
    if (core != null) {
      execute(
          lease.tick(
              new MasterElection.MemberState(
                  core.membership().voters().contains(self),
                  core.hasRecentMasterContact() && !deposes(),
                  core.isDiskStalled(),
                  core.successor().map(ReplicationGroupSpec::node)),
              instant()));
      if (mayAct()) {
        act();
      }
    }
  }

  private boolean deposes() {
    return sim.mutant == MembershipProtocolMutant.DEPOSES_MASTERS;
  }

  // ---- as a master

  private void act() {
    ReplicatedLog c = core;
    if (c == null) {
      return;
    }
    VoterConfiguration now = c.membershipAt(c.committed());
    sim.reported(now);
    if (sim.random.nextInt(4) == 0) {
      input(new ReplicatedLogInput.Propose(new ReplicatedLogEntry.Batch(new byte[0])));
    }
    if (!lease.isActiveView(now.view()) || !now.equals(c.membership())) {
      return;
    }
    if (isHandingOver(now)) {
      return;
    }
    if (!probing) {
      probing = true;
      input(new ReplicatedLogInput.Propose(new ReplicatedLogEntry.Batch(new byte[1])));
      probe = c.last().index();
      return;
    }
    if (c.committed() < probe) {
      return;
    }
    probing = false;
    List<MembershipChangePlan.Learner> waiting =
        sim.waiting().stream().filter(w -> !now.voters().contains(w.member())).toList();
    MembershipChangePlan plan =
        MembershipChangePlan.next(
            now, self(), sim.wanted(), waiting, m -> c.matchIndex(m).orElse(0L) >= probe);
    for (MembershipChangePlan.Learner w : waiting) {
      boolean wanted = plan.learners().contains(w.member());
      if (wanted ? learners.add(w.member()) : learners.remove(w.member())) {
        input(new ReplicatedLogInput.Learner(w.member(), wanted));
      }
    }
    if (!hanging
        || !sim.isStable()) { // otherwise the quorum might come to depend on this hung node
      plan.change()
          .ifPresent(m -> input(new ReplicatedLogInput.Propose(new ReplicatedLogEntry.Members(m))));
    }
    plan.successor().ifPresent(m -> input(new ReplicatedLogInput.Transfer(m)));
  }

  /**
   * Whether the master waits for a successor. The wait is limited, since the successor may have
   * failed.
   */
  private boolean isHandingOver(VoterConfiguration now) {
    if (handingOverSince == 0 && sim.isMasterToMove()) {
      List<GroupMemberId> others = now.voters().stream().filter(v -> !v.equals(self)).toList();
      if (!others.isEmpty()) {
        handingOverSince = sim.now();
        input(new ReplicatedLogInput.Transfer(others.get(sim.random.nextInt(others.size()))));
      }
    } else if (handingOverSince > 0 && sim.now() - handingOverSince > TIMING.maxLease()) {
      handingOverSince = 0;
      input(new ReplicatedLogInput.Transfer(self()));
    }
    return handingOverSince > 0;
  }

  // ---- the log

  private void input(ReplicatedLogInput input) {
    ArrayDeque<ReplicatedLogInput> inputs = new ArrayDeque<>(List.of(input));
    while (!inputs.isEmpty() && core != null) {
      for (ReplicatedLogAction effect : core.on(inputs.remove(), sim.now())) {
        execute(effect, inputs);
      }
    }
    syncMembership();
  }

  private void execute(ReplicatedLogAction effect, ArrayDeque<ReplicatedLogInput> inputs) {
    switch (effect) {
      case ReplicatedLogAction.PersistPromise p -> {
        promised = p.epoch();
        persisted(p.ticket(), inputs);
      }
      case ReplicatedLogAction.PersistEntries p -> {
        log.subList((int) Math.min(log.size(), p.truncateFrom() - 1), log.size()).clear();
        log.addAll(p.entries());
        persisted(p.ticket(), inputs);
      }
      case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) ->
          send(to, message);
      case ReplicatedLogAction.Ship ship -> {
        List<ReplicatedLogEntry> entries =
            List.copyOf(log.subList((int) ship.after().index(), (int) ship.upTo()));
        send(
            ship.to(),
            ship.fetched()
                ? new LogReplicationMessage.Fetched(ship.epoch(), ship.after(), entries)
                : new LogReplicationMessage.Append(
                    ship.epoch(), ship.after(), entries, ship.committed()));
      }
      case ReplicatedLogAction.ShipSnapshot(GroupMemberId to, long epoch) -> {
        MembershipSimNode other = sim.node(ReplicationGroupSpec.node(to));
        Transfer offer =
            new Transfer(
                this, to, List.copyOf(log.subList(0, (int) applied)), membershipAt(applied));
        sim.send(id, other.id, () -> other.offered(offer));
      }
      case ReplicatedLogAction.Commit(long index) -> {
        for (long i = reportedCommit + 1; i <= index; i++) {
          sim.committed(log.get((int) i - 1), self());
        }
        reportedCommit = Math.max(reportedCommit, index);
        applied = reportedCommit;
        if (mayAct()) {
          sim.acknowledged(index);
        }
      }
      case ReplicatedLogAction.Serve(long epoch) -> {
        sim.masters++;
        learners.clear();
        probing = false;
        handingOverSince = 0;
        execute(lease.onLogServing(epoch, instant()));
      }
      case ReplicatedLogAction.StopServing s -> lease.onLogStoppedServing();
      case ReplicatedLogAction.Rejected r -> {}
      case ReplicatedLogAction.ReleaseLease(var to) ->
          execute(lease.stepDown(to.map(ReplicationGroupSpec::node), instant()));
    }
  }

  private void persisted(long ticket, ArrayDeque<ReplicatedLogInput> inputs) {
    if (hanging) {
      pendingTickets.add(ticket);
    } else {
      inputs.add(new ReplicatedLogInput.Persisted(ticket));
    }
  }

  boolean isHanging() {
    return hanging;
  }

  void hang(boolean now) {
    hanging = now;
    while (!now && core != null && !pendingTickets.isEmpty()) {
      input(new ReplicatedLogInput.Persisted(pendingTickets.remove()));
    }
  }

  private LogPosition positionAt(long index) {
    return index == 0 ? LogPosition.START : log.get((int) index - 1).position();
  }

  private VoterConfiguration membershipAt(long index) {
    for (int i = (int) index - 1; i >= 0; i--) {
      if (log.get(i).content()
          instanceof ReplicatedLogEntry.Members(VoterConfiguration membership)) {
        return membership;
      }
    }
    return first;
  }

  // ---- snapshots: the state is the list of entries, and copying it takes time

  private static final class Transfer {
    final MembershipSimNode from;
    final GroupMemberId to;
    final List<ReplicatedLogEntry> state;
    final VoterConfiguration membership;
    long left;
    int silent;

    Transfer(
        MembershipSimNode from,
        GroupMemberId to,
        List<ReplicatedLogEntry> state,
        VoterConfiguration membership) {
      this.from = from;
      this.to = to;
      this.state = state;
      this.membership = membership;
    }
  }

  /** The index after which the sender must retain entries for this node's snapshot. */
  long retainAfter(MembershipSimNode from) {
    // Retain them briefly after the installation, until this node has requested them, even if it is
    // offered another snapshot.
    Transfer last = sim.now() < installedAt + 2_000_000 ? installed : null;
    return Math.min(retainAfter(from, last), retainAfter(from, transfer));
  }

  private static long retainAfter(MembershipSimNode from, @Nullable Transfer t) {
    return t == null || t.from != from ? Long.MAX_VALUE : t.state.size();
  }

  /** Trims all but a few applied entries. */
  private void compact() {
    if (core == null || applied - 10 - base <= 20) {
      return;
    }
    long upTo = Math.min(applied - 10, sim.retainAfter(this));
    if (upTo - base > 20) {
      base = upTo;
      input(new ReplicatedLogInput.Compacted(base));
    }
  }

  private void offered(Transfer offer) {
    if (transfer == null && core != null && offer.to.equals(self)) {
      transfer = offer;
      offer.left = sim.snapshotTicks();
    }
  }

  /** Receives one snapshot chunk per tick, unless the sender is unreachable. */
  private void receive() {
    Transfer t = transfer;
    ReplicatedLog c = core;
    if (t == null || c == null || hanging) {
      return;
    }
    LogPosition end = t.state.getLast().position();
    if (!c.wantsSnapshot(end) || (!sim.reaches(t.from, this) && ++t.silent > 20)) {
      transfer = null;
    } else if (sim.reaches(t.from, this)) {
      t.silent = 0;
      t.left--;
      input(new ReplicatedLogInput.SnapshotActivity(t.from.self()));
      if (t.left <= 0 && !c.masterHint().equals(java.util.Optional.of(self()))) {
        transfer = null;
        installed = t;
        installedAt = sim.now();
        install(t, end);
      }
    }
  }

  private void install(Transfer t, LogPosition end) {
    for (long i = reportedCommit + 1; i <= end.index(); i++) {
      sim.committed(t.state.get((int) i - 1), self());
    }
    if (!java.util.Objects.requireNonNull(core).contains(end)) {
      log.clear();
      log.addAll(t.state);
    }
    first = t.from.first;
    base = end.index();
    reportedCommit = end.index();
    applied = end.index();
    input(new ReplicatedLogInput.SnapshotInstalled(end, t.membership));
  }

  /** Whether this log contains the position up to which others have trimmed. */
  boolean isComplete(LogPosition trimPoint) {
    return log.size() >= trimPoint.index() && positionAt(trimPoint.index()).equals(trimPoint);
  }

  LogPosition trimPoint() {
    return positionAt(base);
  }

  /** The memberships that may be in effect: the last committed one and all later ones. */
  Set<VoterConfiguration> memberships() {
    Set<VoterConfiguration> found = new HashSet<>();
    ReplicatedLog c = core;
    if (c != null) {
      for (long i = c.committed(); i <= c.last().index(); i++) {
        found.add(c.membershipAt(i));
      }
    }
    return found;
  }

  private void send(GroupMemberId to, LogReplicationMessage message) {
    GroupMemberId from = self();
    MembershipSimNode other = sim.node(ReplicationGroupSpec.node(to));
    sim.send(id, other.id, () -> other.received(from, to, message));
  }

  private void received(GroupMemberId from, GroupMemberId to, LogReplicationMessage message) {
    if (core != null && to.equals(self)) {
      input(new ReplicatedLogInput.Received(from, message));
    }
  }

  private void syncMembership() {
    ReplicatedLog c = core;
    if (c != null) {
      VoterConfiguration now =
          sim.mutant == MembershipProtocolMutant.UNCOMMITTED_VIEWS
              ? c.membership()
              : c.membershipAt(c.committed());
      if (!lease.knows(now.view())) {
        List<NodeId> members =
            now.voters().stream()
                .filter(v -> v.equals(self) || !ReplicationGroupSpec.node(v).equals(id))
                .map(ReplicationGroupSpec::node)
                .toList();
        execute(lease.onMembershipCommitted(now.view(), members, instant()));
      }
    }
  }

  // ---- the lease

  /**
   * Delivers lease events in order but delayed, so the member may have released the lease by then.
   */
  private void queueEvent(LeaseEvent event) {
    long asked = heldView;
    later(() -> onLeaseEvent(asked, event));
  }

  private void later(Runnable task) {
    int start = starts;
    lastEventAt = Math.max(lastEventAt, sim.now() + sim.random.nextLong(MAX_EVENT_DELAY));
    sim.schedule(
        lastEventAt - sim.now(),
        () -> {
          if (start == starts) {
            task.run();
          }
        });
  }

  private void onLeaseEvent(long asked, LeaseEvent event) {
    LeaseStateMachine l = leases;
    if (l == null) {
      return;
    }
    switch (event) {
      case LeaseEvent.Granted e ->
          onLeaseReply(
              asked,
              new LeaseReply.Granted(CELL, e.epoch(), MembershipChangeSim.instant(e.until())));
      case LeaseEvent.Refused e ->
          onLeaseReply(
              asked,
              new LeaseReply.Refused(CELL, e.reason(), MembershipChangeSim.instant(e.retryAt())));
      case LeaseEvent.Lost e -> onLeaseReply(asked, new LeaseReply.Lost(CELL, e.epoch()));
      case LeaseEvent.Outdated e -> onLeaseReply(asked, new LeaseReply.Outdated(CELL, e.newest()));
      case LeaseEvent.Unopened e -> {
        l.open(CELL, viewOnDisk, MasterEpoch.NONE, clock());
        flush();
      }
      case LeaseEvent.ClockSkew e -> sim.onClockSkew();
      case LeaseEvent.ClockSetBack e -> {}
    }
  }

  private void onLeaseReply(long asked, LeaseReply reply) {
    execute(lease.onLeaseReply(asked, reply, instant()));
  }

  private void flush() {
    LeaseStateMachine l = leases;
    if (l != null) {
      l.flush(
          (to, batch) -> {
            var messages = List.copyOf(batch);
            MembershipSimNode other = sim.node(to);
            sim.send(
                id,
                to,
                () -> {
                  java.util.Objects.requireNonNull(other.leases)
                      .receive(id, messages, other.clock());
                  other.flush();
                });
          });
    }
  }

  private void execute(List<MasterElection.Effect> effects) {
    LeaseStateMachine l = leases;
    if (l == null) {
      return;
    }
    for (MasterElection.Effect effect : effects) {
      switch (effect) {
        case MasterElection.Effect.Hold(LeaseGroupMembership view) -> {
          heldView = view.version();
          l.open(CELL, viewOnDisk, MasterEpoch.NONE, clock());
          l.acquire(CELL, view, TIMING.maxLease(), true, clock());
        }
        case MasterElection.Effect.Confirm() -> {
          if (!l.confirm(CELL, clock())) {
            later(() -> onLeaseEvent(heldView, new LeaseEvent.Lost(CELL, MasterEpoch.NONE)));
          }
        }
        case MasterElection.Effect.Release(MasterEpoch epoch, var successor) ->
            l.release(CELL, epoch, successor, clock());
        case MasterElection.Effect.Withdraw() -> {
          heldView = -1;
          l.withdraw(CELL, clock());
        }
        case MasterElection.Effect.Close(NodeId node, long view) ->
            sim.send(id, node, () -> sim.node(node).close(view, this));
        case MasterElection.Effect.Lead() -> input(new ReplicatedLogInput.LeaseGained());
        case MasterElection.Effect.SearchForMaster() ->
            input(
                deposes()
                    ? new ReplicatedLogInput.LeaseGained()
                    : new ReplicatedLogInput.SearchForMaster());
        case MasterElection.Effect.Follow() -> input(new ReplicatedLogInput.LeaseLost());
      }
    }
    flush();
  }

  private void close(long view, MembershipSimNode asker) {
    LeaseStateMachine l = java.util.Objects.requireNonNull(leases);
    viewOnDisk = Math.max(viewOnDisk, view + 1);
    l.open(CELL, viewOnDisk, MasterEpoch.NONE, clock());
    Instant free = MembershipChangeSim.instant(l.close(CELL, view, clock()));
    flush();
    LeaseReply.Closed answer = new LeaseReply.Closed(CELL, id, view, free);
    sim.send(id, asker.id, () -> asker.execute(asker.lease.onViewClosed(answer, asker.instant())));
  }

  @Override
  public String toString() {
    return id.uuid().getLeastSignificantBits()
        + (isUp() ? " " : " down ")
        + self
        + " "
        + core
        + "; "
        + lease
        + "\n";
  }
}

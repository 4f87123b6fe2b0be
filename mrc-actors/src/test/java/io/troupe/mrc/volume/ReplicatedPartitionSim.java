package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lease.flease.LeaseResourceLimits;
import io.troupe.lease.flease.LeaseTimingParameters;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import io.troupe.mrc.history.LinearizabilityChecker;
import io.troupe.mrc.history.LinearizabilityResult;
import io.troupe.mrc.history.RecordedCall;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Simulates the clients of a partition with three replicas, on one thread in virtual time, with the
 * real lease core, replicated log and namespace. It injects power failures, changing clock skew up
 * to the bound, network partitions, and lost, delayed and reordered messages, which between nodes
 * may also be duplicated. After the faults end, the history must be linearizable and all nodes'
 * records equal.
 */
final class ReplicatedPartitionSim {
  static final LeaseTimingParameters TIMING = new LeaseTimingParameters(800_000, 95_000, 20_000, 3);
  static final LeaseResourceLimits LIMITS = new LeaseResourceLimits(2, 2, 100, 8);
  static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
  static final VolumePolicy POLICY = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
  static final LeasedResourceId CELL = LeasedResourceId.ofPartition(PARTITION);

  /** A file that is created and unlinked while clients have it open. */
  static final Name FILE = Name.of("file");

  /** A file that always exists. */
  static final long PERMANENT_FILE = FileId.ROOT_INODE + 1;

  private static final int NODES = 3;
  private static final List<String> NAMES = List.of("a", "b");
  private static final String KEY = "x";

  /** Ample: checking these histories takes a few hundred steps. */
  private static final long MAX_STEPS = 1_000_000;

  private static final int MAX_ABANDONED = 8;

  /** The latest end of the faults, in microseconds from the start. */
  private static final long FAULTS_END_AT = 8_000_000;

  /** The liveness deadline, by which all requests are answered and all nodes are equal. */
  private static final long END_AT = FAULTS_END_AT + 20_000_000;

  /** About ten times the usual number of events, to detect endless message exchanges. */
  private static final long MAX_EVENTS = 200_000;

  /** The run failed without showing a safety violation. */
  static final class Inconclusive extends AssertionError {
    private static final long serialVersionUID = 1L;

    Inconclusive(String what) {
      super(what);
    }
  }

  private final SplittableRandom random;
  private final Set<ReplicatedPartitionSafetyRule> rules;
  final SimEventLoop events;
  private final List<SimMrcMachine> machines = new ArrayList<>();
  private final LeaseGroupMembership view;
  private final VoterConfiguration membership;
  private final List<SimMetadataClient> clients = new ArrayList<>();
  private final boolean[][] isLinkDown = new boolean[NODES][NODES];
  private final List<RecordedCall<SimMetadataOperation, String>> history = new ArrayList<>();
  private final Map<ReplicatedLogEntry.Content, List<RecordChange>> batches = new HashMap<>();

  /** The reference log: all entries that any member has reported as committed. */
  private final List<ReplicatedLogEntry> log = new ArrayList<>();

  private final UncommittedRecordOverlay emptyVolume =
      new UncommittedRecordOverlay(new InMemoryMetadataRecords());
  private long steps;
  private long answered;
  private Optional<SimVolumeEntity> currentVolume = Optional.empty();
  private boolean over;
  private int tags;
  private boolean areFaultsOver;

  // The fault parameters of this seed.
  private final int lossPercent;
  private final int latePerMille;
  private final long delay;
  private final long faultInterval;
  private final long clientTimeout;
  private final boolean stressesLeases;

  /** In some runs, a member that does not serve applies entries so much more slowly. */
  final int applySlowdown;

  ReplicatedPartitionSim(long seed, Set<ReplicatedPartitionSafetyRule> rules) {
    this.applySlowdown = seed % 16 == 14 ? 100 : 1;
    this.random = new SplittableRandom(seed);
    this.events = new SimEventLoop(random);
    this.rules = rules;
    this.lossPercent = oneIn(2) ? 0 : random.nextInt(15);
    this.latePerMille = oneIn(3) ? 0 : random.nextInt(60);
    this.delay = oneIn(3) ? 8_000 : 1_000;
    this.stressesLeases = oneIn(4);
    this.faultInterval = stressesLeases || oneIn(3) ? 1_500_000 : 500_000;
    this.clientTimeout = oneIn(3) ? between(300_000, 3_000_000) : END_AT;
    NamespaceWriter volume =
        new NamespaceWriter(
            PARTITION, emptyVolume, new FileTime(1, 0), i -> Result.ok(SimPartitionProcess.XLOCS));
    volume.lifecycle().initialize(POLICY);
    volume.creates().createFile(FileId.ROOT_INODE, Name.of("lasting"), 0644, Caller.ROOT, true);
    for (int i = 0; i < NODES; i++) {
      SimMrcMachine machine = new SimMrcMachine(i, events::epochMicros);
      machine.offset = drift();
      machines.add(machine);
    }
    this.view = new LeaseGroupMembership(1, machines.stream().map(m -> m.id).toList());
    this.membership =
        new VoterConfiguration(machines.stream().map(m -> m.member).collect(Collectors.toSet()));
    machines.forEach(this::boot);
    for (SimMrcMachine home : machines) {
      // On an isolated node a writer blocks, while a separate reader keeps trying.
      clients.add(
          new SimMetadataClient(this, home, "reader " + home.index, true, 10 + random.nextInt(20)));
      clients.add(
          new SimMetadataClient(this, home, "writer " + home.index, false, 3 + random.nextInt(12)));
    }
    clients.forEach(c -> schedule(between(500_000, 1_500_000), c::nextOperation));
    schedule(between(1_200_000, 1_700_000), this::injectFault);
    schedule(FAULTS_END_AT, this::stopFaults);
  }

  static Set<ReplicatedPartitionSafetyRule> allRules() {
    return EnumSet.allOf(ReplicatedPartitionSafetyRule.class);
  }

  /** Runs it to its end; throws an AssertionError that says what went wrong. */
  void run() {
    for (SimMetadataClient client : clients) {
      while (!client.isIdle()) {
        step();
      }
    }
    stopFaults();
    // The change tells restarted nodes the commit index.
    List<SimMetadataOperation> end =
        List.of(
            new SimMetadataOperation.Mkdir("end", ++tags),
            new SimMetadataOperation.ListAll(),
            new SimMetadataOperation.GetXattr(KEY));
    for (SimMetadataOperation operation : end) {
      clients.getFirst().begin(operation);
      while (!clients.getFirst().isIdle()) {
        step();
      }
    }
    for (SimMetadataClient client : clients) {
      client.opens().closeAll();
      while (!client.opens().isIdle()) {
        step();
      }
    }
    over = true;
    while (!allCaughtUp() || hasOrphans()) {
      step();
    }
    checkRecords();
    checkHistory();
  }

  private boolean allCaughtUp() {
    for (SimMrcMachine machine : machines) {
      if (machine.node == null || machine.node.log().applied() != log.size()) {
        return false;
      }
    }
    return true;
  }

  /** Whether orphans remain. They must be deleted once they are closed. */
  private boolean hasOrphans() {
    SimReplicatedMrcNode node = machines.getFirst().node;
    return node == null || !node.log().records.table(MetadataTableId.ORPHAN).isEmpty();
  }

  /** Checks that no client still needs a file whose data is about to be deleted. */
  void discarded(long inode, SimVolumeEntity by) {
    for (SimMetadataClient client : clients) {
      if (client.opens().isProtectedFrom(inode, by)) {
        throw new AssertionError("file " + inode + " goes, which a client has open");
      }
    }
  }

  /** Whether the workload has ended. Clients still poll the partition afterwards. */
  boolean isOver() {
    return over;
  }

  /** Runs an action whose replies are attributed to this Volume. */
  void runAs(SimVolumeEntity volume, Runnable action) {
    Optional<SimVolumeEntity> before = currentVolume;
    currentVolume = Optional.of(volume);
    action.run();
    currentVolume = before;
  }

  SimVolumeEntity currentVolume() {
    return currentVolume.orElseThrow();
  }

  /** How many operations were answered. */
  long answered() {
    return answered;
  }

  /** Returns the number of events processed. */
  long steps() {
    return steps;
  }

  private void step() {
    steps++;
    events.runNext();
    boolean isLate = events.nanos() > END_AT * 1_000;
    if (isLate && over && allCaughtUp()) {
      throw new AssertionError("a file without a name stays, though nobody has it open");
    }
    if (isLate || events.moments() > MAX_EVENTS) {
      throw new Inconclusive(
          "all is well again, but somebody waits in vain: events %,d, %s, all records: %s, files without a name: %s"
              .formatted(events.moments(), clients, allCaughtUp(), hasOrphans()));
    }
  }

  private void checkRecords() {
    InMemoryMetadataRecords first = null;
    for (SimMrcMachine machine : machines) {
      InMemoryMetadataRecords records = Objects.requireNonNull(machine.node).log().records;
      if (first == null) {
        first = records;
      }
      for (MetadataTableId table : MetadataTableId.values()) {
        var one = first.table(table);
        var other = records.table(table);
        boolean same =
            one.size() == other.size()
                && one.entrySet().stream()
                    .allMatch(e -> Arrays.equals(e.getValue(), other.get(e.getKey())));
        if (!same) {
          throw new AssertionError("node " + machine.index + " has another " + table);
        }
      }
    }
  }

  private void checkHistory() {
    LinearizabilityResult linearizabilityResult =
        LinearizabilityChecker.checkEach(
            SimMetadataOperation::key, SimMetadataOperation.MODEL, List.copyOf(history), MAX_STEPS);
    if (linearizabilityResult == LinearizabilityResult.UNDECIDED) {
      throw new Inconclusive("the search for an order of the calls was given up:" + calls());
    }
    if (linearizabilityResult == LinearizabilityResult.VIOLATED) {
      throw new AssertionError("not linearizable:" + calls());
    }
  }

  private String calls() {
    return history.stream()
        .sorted(Comparator.comparingLong(RecordedCall::began))
        .map(c -> "\n  " + c)
        .collect(Collectors.joining());
  }

  // ---- time and randomness

  SplittableRandom random() {
    return random;
  }

  boolean isEnabled(ReplicatedPartitionSafetyRule rule) {
    return rules.contains(rule);
  }

  /** In microseconds. */
  long now() {
    return events.epochMicros();
  }

  long nanos() {
    return now() * 1_000;
  }

  /** Returns a strictly increasing logical timestamp. */
  long stamp() {
    return events.moment();
  }

  void schedule(long delay, Runnable action) {
    events.afterMicros(delay, action);
  }

  long between(long min, long max) {
    return random.nextLong(min, max + 1);
  }

  boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  private long drift() {
    return switch (random.nextInt(4)) {
      case 0 -> -TIMING.drift();
      case 1 -> TIMING.drift();
      default -> between(-TIMING.drift(), TIMING.drift());
    };
  }

  // ---- nodes and the network between them

  LeaseGroupMembership view() {
    return view;
  }

  VoterConfiguration membership() {
    return membership;
  }

  SimMrcMachine machine(int index) {
    return machines.get(index);
  }

  SimMrcMachine machine(NodeId node) {
    return machines.get((int) node.uuid().getLeastSignificantBits());
  }

  SimMrcMachine machine(GroupMemberId member) {
    for (SimMrcMachine machine : machines) {
      if (machine.member.equals(member)) {
        return machine;
      }
    }
    throw new AssertionError("who is " + member);
  }

  int anyMachine() {
    return random.nextInt(NODES);
  }

  private void boot(SimMrcMachine machine) {
    if (machine.node == null) {
      machine.node = new SimReplicatedMrcNode(this, machine);
      machine.node.start();
    }
  }

  /** Sends a message between nodes, which may be duplicated. */
  void transmit(SimMrcMachine from, SimMrcMachine to, Consumer<SimReplicatedMrcNode> message) {
    Runnable delivery =
        () -> {
          if (to.node != null) {
            message.accept(to.node);
          }
        };
    deliver(from, to, delivery);
    if (!areFaultsOver && oneIn(30)) {
      deliver(from, to, delivery);
    }
  }

  /** Delivers a message at most once, as between a client and a node: only the client retries. */
  void deliver(SimMrcMachine from, SimMrcMachine to, Runnable message) {
    if (!areFaultsOver && (isLinkDown[from.index][to.index] || random.nextInt(100) < lossPercent)) {
      return;
    }
    boolean late = !areFaultsOver && random.nextInt(1000) < latePerMille;
    schedule(late ? between(0, 3_000_000) : between(50, delay), message);
  }

  /** A client asks a node. */
  void ask(SimMrcMachine from, SimMrcMachine to, VolumeCommand.Asked command) {
    deliver(
        from,
        to,
        () -> {
          if (to.node != null) {
            to.node.ask(command);
          }
        });
  }

  // ---- faults

  private void injectFault() {
    if (areFaultsOver) {
      return;
    }
    schedule(between(1, faultInterval), this::injectFault);
    SimMrcMachine any = machines.get(anyMachine());
    SimMrcMachine serving =
        machines.stream()
            .filter(m -> m.node != null && m.node.log().servingEpoch() > 0)
            .findAny()
            .orElse(any);
    switch (stressesLeases ? 3 : random.nextInt(13)) {
      case 0 -> losePower(any);
      case 1 -> losePower(serving);
      case 2 -> isolate(serving);
      case 3 -> stressLease(serving);
      case 4 -> isolate(any);
      case 5 -> isLinkDown[anyMachine()][anyMachine()] = true;
      case 6 -> healNetwork();
      case 7 -> handOver(serving);
      case 8 -> fillDisk(any);
      default -> any.offset = drift();
    }
  }

  private void losePower(SimMrcMachine machine) {
    if (machine.node != null) {
      machine.node = null;
      machine.disk.losePower(random);
      schedule(oneIn(2) ? 1_000 : between(0, 2_000_000), () -> boot(machine));
    }
  }

  private void isolate(SimMrcMachine machine) {
    for (SimMrcMachine other : machines) {
      if (other != machine) {
        isLinkDown[machine.index][other.index] = true;
        isLinkDown[other.index][machine.index] = true;
      }
    }
    schedule(between(0, 3 * TIMING.maxLease()), this::healNetwork);
  }

  /**
   * Creates the worst case for a lease: the holder is isolated, has a slow clock and notices the
   * expiry late, while the voters lose their state.
   */
  private void stressLease(SimMrcMachine holder) {
    isolate(holder);
    machines.forEach(m -> m.offset = m == holder ? -TIMING.drift() : TIMING.drift());
    holder.leasesStalledUntil = now() + between(0, 3 * TIMING.maxLease());
    if (oneIn(3)) {
      machines.stream().filter(m -> m != holder).forEach(this::losePower);
    }
  }

  private void healNetwork() {
    for (boolean[] row : isLinkDown) {
      Arrays.fill(row, false);
    }
  }

  private void fillDisk(SimMrcMachine machine) {
    machine.full = true;
    schedule(between(0, 1_000_000), () -> machine.full = false);
  }

  private void handOver(SimMrcMachine machine) {
    if (machine.node != null) {
      machine.node.handOver(machines.get(anyMachine()).member);
    }
  }

  private void stopFaults() {
    areFaultsOver = true;
    healNetwork();
    machines.forEach(this::boot);
    machines.forEach(m -> m.leasesStalledUntil = 0);
  }

  // ---- committed state

  UncommittedRecordOverlay emptyVolume() {
    return emptyVolume;
  }

  /** Returns a log entry that stands for a batch's changes. */
  ReplicatedLogEntry.Batch batch(List<RecordChange> changes) {
    ReplicatedLogEntry.Batch batch = new ReplicatedLogEntry.Batch(new byte[1]);
    batches.put(batch, changes);
    return batch;
  }

  void apply(ReplicatedLogEntry.Batch batch, InMemoryMetadataRecords records) {
    records.commit(Objects.requireNonNull(batches.get(batch)));
    if (!isEnabled(ReplicatedPartitionSafetyRule.REMEMBER_OUTCOMES)) {
      records.table(MetadataTableId.OUTCOME).clear();
    }
  }

  /** Checks entries that a member reports as committed against the reference log. */
  void committed(Collection<ReplicatedLogEntry> entries) {
    for (ReplicatedLogEntry entry : entries) {
      int i = (int) entry.index() - 1;
      if (i == log.size()) {
        log.add(entry);
      } else if (!log.get(i).equals(entry)) {
        throw new AssertionError("committed was " + log.get(i) + ", and now " + entry);
      }
    }
  }

  // ---- clients

  void record(RecordedCall<SimMetadataOperation, String> call) {
    history.add(call);
    answered += call.answer().isPresent() ? 1 : 0;
  }

  /**
   * Limits abandoned calls: each may take effect at any time, and many make the search intractable.
   */
  long clientTimeout() {
    long givenUp = history.size() - answered();
    return areFaultsOver || givenUp >= MAX_ABANDONED ? END_AT : clientTimeout;
  }

  SimMetadataOperation anyRead() {
    return switch (random.nextInt(4)) {
      case 0 -> new SimMetadataOperation.Lookup(NAMES.get(random.nextInt(2)));
      case 1 -> new SimMetadataOperation.ListAll();
      case 2 -> new SimMetadataOperation.GetSize();
      default -> new SimMetadataOperation.GetXattr(KEY);
    };
  }

  SimMetadataOperation anyChange(SimClientOpenFiles opens) {
    int name = random.nextInt(2);
    return switch (random.nextInt(12)) {
      case 0, 1 -> new SimMetadataOperation.Mkdir(NAMES.get(name), ++tags);
      case 2, 3 -> new SimMetadataOperation.Rmdir(NAMES.get(name));
      case 4 -> new SimMetadataOperation.Rename(NAMES.get(name), NAMES.get(1 - name));
      case 5 -> new SimMetadataOperation.RemoveXattr(KEY);
      case 6, 7 -> new SimMetadataOperation.Create(opens.session(), opens::answered);
      case 8 -> new SimMetadataOperation.Unlink();
      case 9 -> new SimMetadataOperation.Truncate(++tags);
      default -> new SimMetadataOperation.SetXattr(KEY, ++tags);
    };
  }
}

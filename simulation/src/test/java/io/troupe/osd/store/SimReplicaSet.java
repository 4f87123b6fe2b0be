package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.osd.replicaset.ReplicaSetHealingCoordinator;
import io.troupe.osd.replicaset.ReplicatedDisk;
import io.troupe.osd.replicaset.ReplicationFlowControl;
import io.troupe.osd.store.SimReplicaSetMachines.Machine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * A simulated set of three OSDs: the real store over the real {@link ReplicatedDisk} and {@link
 * SimReplicaSetMember}s, on one thread. The group is a model whose log loses no commit and whose
 * new master serves at once. Faults stay within what a set must survive: one member is unreachable
 * at a time, and a disk is lost only after the previous loss has been repaired.
 */
public final class SimReplicaSet implements SimOsdStorage {
  /** The safety rules of replication. The simulation must detect each disabled rule. */
  public enum Rule {
    /** The master's own disk is not enough for a sync. */
    WAIT_FOR_A_MAJORITY,
    /** Members fetch what they lack. */
    FILL_MEMBERS,
    /** Members sync before they acknowledge a sync. */
    SYNC_COPIES,
    /** A restarted member has a new incarnation. */
    COMPARE_INCARNATIONS_OF_COPIES,
    /** A member leaves only when all remaining members are complete. */
    LEAVE_WHEN_FILLED
  }

  /** Events that are counted, so that a simulator can check its coverage. */
  public enum Event {
    NEW_MASTER,
    CUT_OFF,
    DISK_LOST,
    EXCHANGED
  }

  /** Small, so that segments are created and deleted frequently. */
  private static final int SEGMENT_BYTES = 8 * BlockMap.BLOCK_BYTES;

  /**
   * After this many waits in one task with two unavailable members, full disks get space, or the
   * wait would never end.
   */
  private static final int LONG_WAIT = 20;

  private static final int ENDLESS_WAIT = 2_000;

  /** More steps than a member usually needs to heal. */
  private static final int MANY_STEPS = 50;

  private final OsdId id;
  private final Random random;
  private final Set<Rule> rules = EnumSet.allOf(Rule.class);
  private final BiConsumer<Duration, Runnable> later;
  private ObjectStore.Sizes sizes;
  private final SimReplicaNetwork network;
  private final SimReplicaSetMachines members;
  private final Deque<Runnable> syncs = new ArrayDeque<>();
  private final Deque<Runnable> background = new ArrayDeque<>();
  private final Map<Event, Integer> eventCounts = new EnumMap<>(Event.class);
  private SimIndexRecordStore records = new SimIndexRecordStore();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private ObjectStore store;
  private ReplicaSetHealingCoordinator monitor;

  /** Whether the master has failed or must step down. */
  private boolean hasFailed;

  /** Whether a lost disk has not been fully recovered yet. */
  private boolean isDegraded;

  private boolean isMaintenanceScheduled;
  private boolean isNetworkHealed;
  private int waits;

  /**
   * Creates a set.
   *
   * @param later schedules a task after a delay
   * @param disabledRule the name of a {@link Rule} to disable; other values are ignored
   */
  public SimReplicaSet(
      OsdId id, long seed, BiConsumer<Duration, Runnable> later, String disabledRule)
      throws IOException {
    this.id = id;
    this.random = new Random(seed);
    this.later = later;
    rules.removeIf(rule -> rule.name().equals(disabledRule));
    // Inline data goes through the log, and does not exercise the disks.
    int inlineBlocks = random.nextInt(4) == 0 ? 2 : 0;
    this.sizes = new ObjectStore.Sizes(SEGMENT_BYTES, 0, 1 << 20, 0, inlineBlocks, 16);
    this.network = new SimReplicaNetwork(random);
    this.members = new SimReplicaSetMachines(random, rules, network);
    serve();
  }

  private void serve() throws IOException {
    hasFailed = false;
    waits = 0;
    syncs.clear();
    background.clear();
    network.clear();
    Machine master = members.master();
    // a member with a failing disk would not stay master
    master.disk.inject(SimSegmentDisk.Fault.NONE, 0);
    master.process.lead(records);
    ReplicatedDisk disk =
        new ReplicatedDisk(
            new ReplicationFlowControl(1L << 30),
            master.process.member,
            members.linksOf(master.node),
            new Notes(),
            Duration.ZERO,
            this::serves,
            this::fail);
    store =
        new ObjectStore(
            id, records, List.of(), disk, sizes, () -> now, syncs::add, background::add);
    store.faults().setDamageListener(file -> failTest("all copies of a block are bad"));
    monitor = new ReplicaSetHealingCoordinator(disk, store);
    records.hold(true);
    scheduleMaintenance();
  }

  /** Throws in a later event, because an exception inside the store may end in an ignored stage. */
  private void failTest(String what) {
    later.accept(
        Duration.ZERO,
        () -> {
          throw new AssertionError(what);
        });
  }

  /** Advances the network, since a sync polls this while it waits for a majority. */
  private boolean serves() {
    if (random.nextBoolean()) {
      network.deliverOne();
    }
    if (!members.hasOnlyReserves && ++waits > LONG_WAIT && unavailableMembers() > 1) {
      members.all().forEach(m -> m.isFull = false);
    }
    if (waits > ENDLESS_WAIT) {
      throw new AssertionError("a sync waits for ever, though a majority is there");
    }
    return !isDead();
  }

  private long unavailableMembers() {
    return members.all().stream().filter(m -> m.isFull || !m.isReachable).count();
  }

  private void fail(IOException why) {
    hasFailed = true;
    records.setDeposed(true);
  }

  /** Notes go through the log, after the pending commits. */
  private final class Notes implements ReplicatedDisk.NoteStore {
    private final Map<String, byte[]> all = records.notes();

    @Override
    public Optional<byte[]> read(String note) {
      return Optional.ofNullable(all.get(note));
    }

    @Override
    public void write(String note, Optional<byte[]> bytes) throws IOException {
      if (isDead()) {
        throw new NotReplicaSetMasterException("the set");
      }
      while (records.step()) {}
      bytes.ifPresentOrElse(b -> all.put(note, b), () -> all.remove(note));
    }
  }

  // ---- steps

  @Override
  public FileDataHandle open(FileId file) throws ObjectStoreException {
    return store.open(file);
  }

  @Override
  public ObjectStore objectStore() {
    return store;
  }

  @Override
  public SimStoreContents contents() {
    return SimStoreContents.of(
        records, members.master().disk.allocatedBlocks() - records.liveBlocks());
  }

  @Override
  public void requireCorrectSegmentIndex() {
    records.requireCorrectSegmentIndex();
  }

  @Override
  public void hold(boolean commits) {
    records.hold(commits);
  }

  @Override
  public boolean commit() {
    return records.step();
  }

  @Override
  public boolean runSync() {
    return run(syncs);
  }

  @Override
  public boolean runBackground() {
    return run(background);
  }

  private boolean run(Deque<Runnable> tasks) {
    waits = 0;
    Runnable next = tasks.poll();
    if (next == null) {
      return false;
    }
    next.run();
    scheduleMaintenance();
    return true;
  }

  // ---- recovery

  /**
   * Runs on demand, unlike a real master's monitor, because a simulation ends when no event is
   * left.
   */
  private void scheduleMaintenance() {
    if (!isMaintenanceScheduled) {
      isMaintenanceScheduled = true;
      later.accept(Duration.ofMillis(random.nextInt(1_000)), this::runMaintenance);
    }
  }

  private void runMaintenance() {
    isMaintenanceScheduled = false;
    waits = 0;
    while (random.nextInt(4) > 0 && network.deliverOne()) {}
    boolean isFullyReplicated = backfillMembers();
    if (isDead()) {
      return;
    }
    isDegraded &= !isFullyReplicated;
    if (members.isChanging()) {
      advanceReplacement();
    }
    // An unreachable or full member triggers maintenance when it recovers.
    boolean canProgress =
        members.all().stream().allMatch(m -> m.isLost || (m.isReachable && !m.isFull));
    if (!network.isIdle() || (canProgress && (!isFullyReplicated || members.isChanging()))) {
      scheduleMaintenance();
    }
  }

  /** Returns whether all members are complete. */
  private boolean backfillMembers() {
    if (isDead() || !rules.contains(Rule.FILL_MEMBERS)) {
      return true;
    }
    members.advanceTime(Duration.ofSeconds(random.nextInt(4)));
    for (Machine m : members.all()) {
      if (m.isReachable && random.nextInt(8) > 0) {
        m.process.follow(records, random.nextInt(4) == 0 ? 2 : Integer.MAX_VALUE);
        m.process.heal(m.isFull ? 0 : MANY_STEPS);
        m.process.reclaim(random.nextInt(4) == 0 ? MANY_STEPS : 0);
      }
    }
    boolean isLogIdle = records.waiting() == 0;
    monitor.step();
    while (isLogIdle && records.step()) {} // otherwise the checkpoint follows the other commits
    boolean isFullyReplicated =
        areAllReachable() && members.all().stream().allMatch(m -> monitor.isComplete(m.node));
    if (isFullyReplicated && random.nextInt(4) == 0) {
      requireAllBlocks(members.any());
    }
    return isFullyReplicated;
  }

  private void requireAllBlocks(Machine complete) {
    try {
      if (!complete.process.holdsAll(records)) {
        failTest("a member counts as complete, and lacks blocks");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Makes the learner a voter once it is complete, and removes the old member once all others are.
   */
  private void advanceReplacement() {
    List<Machine> all = members.all();
    Machine newcomer = all.getLast();
    Machine leaving = all.stream().filter(m -> !m.isStaying).findFirst().orElseThrow();
    if (!newcomer.votes && isComplete(newcomer)) {
      members.giveVote(newcomer);
    }
    // Sometimes delay the removal, so that there are four voters.
    if (newcomer.votes
        && random.nextBoolean()
        && all.stream().allMatch(m -> m == leaving || isComplete(m))) {
      if (leaving == members.master()) {
        fail(new IOException("it is to leave"));
      } else {
        members.remove(leaving);
        eventCounts.merge(Event.EXCHANGED, 1, Integer::sum);
      }
    }
  }

  private boolean isComplete(Machine m) {
    return monitor.recoveredPercent(m.node, m.memberId) == 100
        || !rules.contains(Rule.FILL_MEMBERS)
        || !rules.contains(Rule.LEAVE_WHEN_FILLED);
  }

  // ---- faults of the master

  @Override
  public boolean isDead() {
    return hasFailed || members.master().disk.isDead();
  }

  /**
   * The master may also stay unreachable for a while or lose its disk, or all members may lose
   * power.
   */
  @Override
  public void losePower() throws IOException {
    Machine master = members.master();
    master.restart(true);
    switch (random.nextInt(6)) {
      case 0, 1 -> partition(master);
      case 2, 3 -> loseDisk(master);
      case 4 -> members.all().forEach(m -> m.restart(true));
      default -> {}
    }
    failOver(records.afterKill(random));
  }

  @Override
  public void kill() throws IOException {
    members.master().restart(false);
    failOver(records.afterKill(random));
  }

  @Override
  public void stop() throws IOException {
    records.hold(false);
    while (runSync() || runBackground()) {}
    store.close(Duration.ZERO);
    members.master().restart(false);
    failOver(records.asOf(records.done()));
  }

  private void failOver(SimIndexRecordStore left) throws IOException {
    records = left;
    members.elect();
    eventCounts.merge(Event.NEW_MASTER, 1, Integer::sum);
    serve();
  }

  /** Makes the master lose power during a write, sync or backfill. */
  public void losePowerSoon() {
    members.master().disk.inject(SimSegmentDisk.Fault.POWER_LOSS, random.nextInt(6));
  }

  // ---- faults of other members

  /** Partitions, restarts, wipes or replaces a random member. */
  public void injectMemberFault() {
    Machine member = members.any();
    int what = random.nextInt(8);
    if (what == 0) {
      if (!members.isChanging()) {
        members.replace(member);
      }
      if (!isDead()) {
        advanceReplacement();
      }
    } else if (member != members.master()) {
      switch (what) {
        case 1, 2 -> loseDisk(member);
        case 3, 4 -> member.restart(random.nextBoolean());
        default -> partition(member);
      }
    }
    scheduleMaintenance();
  }

  private boolean areAllReachable() {
    return members.all().stream().allMatch(m -> m.isReachable);
  }

  private void partition(Machine member) {
    if (mayPartition()) {
      partition(member, Duration.ofMillis(random.nextInt(3_000)));
    }
  }

  private boolean mayPartition() {
    return areAllReachable() && !isNetworkHealed;
  }

  private void partition(Machine member, Duration outage) {
    member.isReachable = false;
    eventCounts.merge(Event.CUT_OFF, 1, Integer::sum);
    later.accept(
        outage,
        () -> {
          member.isReachable = true;
          scheduleMaintenance();
        });
  }

  /** The master's position among the members. */
  public int masterNumber() {
    return members.all().indexOf(members.master());
  }

  /**
   * Cuts off the member at this position, unless another is unreachable.
   *
   * @return whether that is the master, which the caller must then replace
   */
  public boolean cutOff(int number, Duration outage) {
    if (!mayPartition()) {
      return false;
    }
    partition(members.all().get(number), outage);
    return number == masterNumber();
  }

  /** The member returns with an empty disk, or never. */
  private void loseDisk(Machine member) {
    if (isDegraded) {
      return;
    }
    isDegraded = true;
    member.loseDisk();
    eventCounts.merge(Event.DISK_LOST, 1, Integer::sum);
    if (areAllReachable() && !members.isChanging() && random.nextInt(3) == 0) {
      member.isReachable = false;
      member.isLost = true;
      members.replace(member);
    }
  }

  /** An idle set is fully replicated, so any one disk must suffice. */
  public void loseAllDisksButOne() {
    Machine last = members.any();
    members.all().stream().filter(m -> m != last).forEach(Machine::loseDisk);
    last.restart(true);
    isDegraded = true;
    fail(new IOException("its disk is gone"));
  }

  @Override
  public void advanceTime(Duration time) {
    now = now.plus(time);
  }

  @Override
  public void failSoon(boolean noSpace) {
    SimSegmentDisk.Fault fault =
        noSpace ? SimSegmentDisk.Fault.NO_SPACE : SimSegmentDisk.Fault.IO_ERROR;
    members.any().disk.inject(fault, random.nextInt(10));
  }

  @Override
  public void fill() {
    members.any().isFull = true;
    store.space().changed();
  }

  @Override
  public void keepReserve() {
    sizes = new ObjectStore.Sizes(SEGMENT_BYTES, 1, 1 << 20, 0, sizes.inlineBlocks(), 16);
  }

  @Override
  public void fillToReserve() {
    members.hasOnlyReserves = true;
    store.space().changed();
  }

  @Override
  public void heal() {
    members.hasOnlyReserves = false;
    for (Machine m : members.all()) {
      m.isFull = false;
      m.disk.inject(SimSegmentDisk.Fault.NONE, 0);
    }
    scheduleMaintenance();
  }

  /** Ends all network faults. Data that is unreadable afterwards is lost. */
  public void healNetwork() {
    isNetworkHealed = true;
    network.stopLosses();
  }

  public int count(Event event) {
    return eventCounts.getOrDefault(event, 0);
  }
}

package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.osd.set.CopiedDisk;
import io.troupe.osd.set.SetMonitor;
import io.troupe.osd.store.SimMembers.Machine;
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
 * A set of three OSDs: the real store over the real {@link CopiedDisk} and {@link SimMember}s, on
 * one thread. The group is a model: its log loses nothing that was committed, and a new master
 * serves at once. What befalls it stays within what a set has to survive: one member is away at a
 * time, and a disk is lost only when the loss before has been made up for.
 */
public final class SimSet implements SimStorage {
  /** What the copies rest on; one that is left out has to be missed. */
  public enum Rule {
    /** The master's own disk is not enough for a sync. */
    WAIT_FOR_A_MAJORITY,
    /** Members fetch what they lack. */
    FILL_MEMBERS,
    /** Members that say that they have synced have. */
    SYNC_COPIES,
    /** A member that was started anew does not pass for the one before. */
    COMPARE_INCARNATIONS_OF_COPIES,
    /** Nobody takes the place of another one before all who stay have everything. */
    LEAVE_WHEN_FILLED
  }

  /** How often something has happened, so that a simulator can tell what it has tried. */
  public enum Event {
    NEW_MASTER,
    CUT_OFF,
    DISK_LOST,
    EXCHANGED
  }

  /** Few blocks, so that segments are begun and deleted all the time. */
  private static final int SEGMENT_BYTES = 8 * BlockMap.BLOCK_BYTES;

  /** In one task. Where two members cannot answer one recovers then; else the wait has no end. */
  private static final int LONG_WAIT = 20;

  private static final int ENDLESS_WAIT = 2_000;

  /** More steps than a member usually needs to heal. */
  private static final int MANY_STEPS = 50;

  private final OsdId id;
  private final Random random;
  private final Set<Rule> rules = EnumSet.allOf(Rule.class);
  private final BiConsumer<Duration, Runnable> later;
  private final ObjectStore.Sizes sizes;
  private final SimWays ways;
  private final SimMembers members;
  private final Deque<Runnable> syncs = new ArrayDeque<>();
  private final Deque<Runnable> background = new ArrayDeque<>();
  private final Map<Event, Integer> happened = new EnumMap<>(Event.class);
  private SimRecords records = new SimRecords();
  private Instant now = Instant.ofEpochSecond(1_000_000);
  private ObjectStore store;
  private SetMonitor monitor;

  /** The master cannot go on, or is not to. */
  private boolean hasFailed;

  /** A disk was lost, and not all have had everything since. */
  private boolean isDegraded;

  private boolean isLookedAfter;
  private boolean areWaysMended;
  private int waits;

  /**
   * Makes one.
   *
   * @param later has something done after some time
   * @param leftOut the name of a {@link Rule}, or something else
   */
  public SimSet(OsdId id, long seed, BiConsumer<Duration, Runnable> later, String leftOut)
      throws IOException {
    this.id = id;
    this.random = new Random(seed);
    this.later = later;
    rules.removeIf(rule -> rule.name().equals(leftOut));
    // What is inline goes through the log, and is no matter of the disks.
    int inlineBlocks = random.nextInt(4) == 0 ? 2 : 0;
    this.sizes = new ObjectStore.Sizes(SEGMENT_BYTES, 0, 1 << 20, 0, inlineBlocks, 16);
    this.ways = new SimWays(random);
    this.members = new SimMembers(random, rules, ways);
    serve();
  }

  private void serve() throws IOException {
    hasFailed = false;
    waits = 0;
    syncs.clear();
    background.clear();
    ways.clear();
    Machine master = members.master();
    master.disk.inject(SimBlockDisk.Fault.NONE, 0); // else another one would be elected
    master.process.lead(records);
    CopiedDisk disk =
        new CopiedDisk(
            master.process.member,
            members.linksOf(master.node),
            new Notes(),
            Duration.ZERO,
            this::serves,
            this::fail);
    store =
        new ObjectStore(
            id, records, List.of(), disk, sizes, () -> now, syncs::add, background::add);
    store.faults().tellDamagedFilesTo(file -> object("all copies of a block are bad"));
    monitor = new SetMonitor(disk, store);
    records.hold(true);
    lookAfterCopies();
  }

  /** Later: what is thrown into the store may end in a stage that nobody looks at. */
  private void object(String what) {
    later.accept(
        Duration.ZERO,
        () -> {
          throw new AssertionError(what);
        });
  }

  /** Asked again and again by who waits for a majority: time passes meanwhile. */
  private boolean serves() {
    if (random.nextBoolean()) {
      ways.arrive();
    }
    if (++waits > LONG_WAIT && unable() > 1) {
      members.all().forEach(m -> m.isFull = false);
    }
    if (waits > ENDLESS_WAIT) {
      throw new AssertionError("a sync waits for ever, though a majority is there");
    }
    return !isDead();
  }

  private long unable() {
    return members.all().stream().filter(m -> m.isFull || !m.isThere).count();
  }

  private void fail(IOException why) {
    hasFailed = true;
    records.serveElsewhere(true);
  }

  /** They go through the log, behind what is on its way there. */
  private final class Notes implements CopiedDisk.Notes {
    private final Map<String, byte[]> all = records.notes();

    @Override
    public Optional<byte[]> read(String note) {
      return Optional.ofNullable(all.get(note));
    }

    @Override
    public void write(String note, Optional<byte[]> bytes) throws IOException {
      if (isDead()) {
        throw new ServedElsewhereException("the set");
      }
      while (records.step()) {}
      bytes.ifPresentOrElse(b -> all.put(note, b), () -> all.remove(note));
    }
  }

  // ---- steps

  @Override
  public FileObjects open(FileId file) throws StoreFailure {
    return store.open(file);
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
    lookAfterCopies();
    return true;
  }

  // ---- who looks after the copies

  /** Not all the time, as a real master does: a simulation ends when nothing is left to do. */
  private void lookAfterCopies() {
    if (!isLookedAfter) {
      isLookedAfter = true;
      later.accept(Duration.ofMillis(random.nextInt(1_000)), this::look);
    }
  }

  private void look() {
    isLookedAfter = false;
    waits = 0;
    while (random.nextInt(4) > 0 && ways.arrive()) {}
    boolean isWhole = fillMembers();
    if (isDead()) {
      return;
    }
    isDegraded &= !isWhole;
    if (members.isChanging()) {
      exchange();
    }
    // Who is away or full has it looked after when that ends.
    boolean canGoOn = members.all().stream().allMatch(m -> m.isGone || (m.isThere && !m.isFull));
    if (!ways.areEmpty() || (canGoOn && (!isWhole || members.isChanging()))) {
      lookAfterCopies();
    }
  }

  /** Returns whether all have everything. */
  private boolean fillMembers() {
    if (isDead() || !rules.contains(Rule.FILL_MEMBERS)) {
      return true;
    }
    members.pass(Duration.ofSeconds(random.nextInt(4)));
    for (Machine m : members.all()) {
      if (m.isThere && random.nextInt(8) > 0) {
        m.process.follow(records, random.nextInt(4) == 0 ? 2 : Integer.MAX_VALUE);
        m.process.heal(m.isFull ? 0 : MANY_STEPS);
        m.process.reclaim(random.nextInt(4) == 0 ? MANY_STEPS : 0);
      }
    }
    boolean isLogIdle = records.waiting() == 0;
    monitor.step();
    while (isLogIdle && records.step()) {} // otherwise the checkpoint follows the other commits
    boolean isWhole =
        areAllThere() && members.all().stream().allMatch(m -> monitor.isComplete(m.node));
    if (isWhole && random.nextInt(4) == 0) {
      requireAllBlocks(members.any());
    }
    return isWhole;
  }

  private void requireAllBlocks(Machine complete) {
    try {
      if (!complete.process.holdsAll(records)) {
        object("a member counts as complete, and lacks blocks");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The newcomer gets a vote when it has everything; then the other one goes, if all have. */
  private void exchange() {
    List<Machine> all = members.all();
    Machine newcomer = all.getLast();
    Machine leaving = all.stream().filter(m -> !m.isWanted).findFirst().orElseThrow();
    if (!newcomer.votes && hasAll(newcomer)) {
      members.giveVote(newcomer);
    }
    // Not always at once: four vote meanwhile.
    if (newcomer.votes
        && random.nextBoolean()
        && all.stream().allMatch(m -> m == leaving || hasAll(m))) {
      if (leaving == members.master()) {
        fail(new IOException("it is to leave"));
      } else {
        members.remove(leaving);
        happened.merge(Event.EXCHANGED, 1, Integer::sum);
      }
    }
  }

  private boolean hasAll(Machine m) {
    return monitor.share(m.node, m.as) == 100
        || !rules.contains(Rule.FILL_MEMBERS)
        || !rules.contains(Rule.LEAVE_WHEN_FILLED);
  }

  // ---- what befalls the master

  @Override
  public boolean isDead() {
    return hasFailed || members.master().disk.isDead();
  }

  /** It may stay away for a while, or take its disk along; or all lose power with it. */
  @Override
  public void losePower() throws IOException {
    Machine master = members.master();
    master.restart(true);
    switch (random.nextInt(6)) {
      case 0, 1 -> cutOff(master);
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

  private void failOver(SimRecords left) throws IOException {
    records = left;
    members.elect();
    happened.merge(Event.NEW_MASTER, 1, Integer::sum);
    serve();
  }

  /** In the midst of a write, a sync or a refill. */
  public void losePowerSoon() {
    members.master().disk.inject(SimBlockDisk.Fault.POWER_LOSS, random.nextInt(6));
  }

  // ---- what befalls the others

  /** One of them is cut off, starts anew, loses its disk, or is to be exchanged. */
  public void troubleMember() {
    Machine member = members.any();
    int what = random.nextInt(8);
    if (what == 0) {
      if (!members.isChanging()) {
        members.replace(member);
      }
      if (!isDead()) {
        exchange();
      }
    } else if (member != members.master()) {
      switch (what) {
        case 1, 2 -> loseDisk(member);
        case 3, 4 -> member.restart(random.nextBoolean());
        default -> cutOff(member);
      }
    }
    lookAfterCopies();
  }

  private boolean areAllThere() {
    return members.all().stream().allMatch(m -> m.isThere);
  }

  private void cutOff(Machine member) {
    if (areAllThere() && !areWaysMended) {
      member.isThere = false;
      happened.merge(Event.CUT_OFF, 1, Integer::sum);
      later.accept(
          Duration.ofMillis(random.nextInt(3_000)),
          () -> {
            member.isThere = true;
            lookAfterCopies();
          });
    }
  }

  /** It comes back empty, or never. */
  private void loseDisk(Machine member) {
    if (isDegraded) {
      return;
    }
    isDegraded = true;
    member.loseDisk();
    happened.merge(Event.DISK_LOST, 1, Integer::sum);
    if (areAllThere() && !members.isChanging() && random.nextInt(3) == 0) {
      member.isThere = false;
      member.isGone = true;
      members.replace(member);
    }
  }

  /** Where nothing is left to do each has everything: any one disk is enough. */
  public void loseAllDisksButOne() {
    Machine last = members.any();
    members.all().stream().filter(m -> m != last).forEach(Machine::loseDisk);
    last.restart(true);
    isDegraded = true;
    fail(new IOException("its disk is gone"));
  }

  @Override
  public void pass(Duration time) {
    now = now.plus(time);
  }

  @Override
  public void failSoon(boolean noSpace) {
    SimBlockDisk.Fault fault = noSpace ? SimBlockDisk.Fault.NO_SPACE : SimBlockDisk.Fault.IO_ERROR;
    members.any().disk.inject(fault, random.nextInt(10));
  }

  @Override
  public void fill() {
    members.any().isFull = true;
    store.space().changed();
  }

  @Override
  public void heal() {
    for (Machine m : members.all()) {
      m.isFull = false;
      m.disk.inject(SimBlockDisk.Fault.NONE, 0);
    }
    lookAfterCopies();
  }

  /** From now on all members answer: what cannot be read then is not there. */
  public void mendWays() {
    areWaysMended = true;
    ways.mend();
  }

  public int count(Event event) {
    return happened.getOrDefault(event, 0);
  }
}

package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.store.StoredBlocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies to the members of a set what they lack: those that were away, those that are new, and the
 * master itself. Notes for each up to where it has everything, so that whoever is master next knows
 * where to begin. One step at a time.
 */
public final class Refill {
  private static final Logger LOG = LoggerFactory.getLogger(Refill.class);

  /** To note it costs a commit of all members; who is next copies that much more at most. */
  private static final int STEPS_BETWEEN_NOTES = 15;

  private static final String NOTE = "complete-to ";

  private static final Duration NOTE_FILLED = Duration.ofMinutes(1);

  private static final long TIDY_NANOS = Duration.ofMinutes(10).toNanos();

  /** It may just be about to say that it has the rest. */
  private static final Duration LAST_ANSWERS = Duration.ofMillis(20);

  /** Of what a member lacks: some 1.5 MiB of memory. */
  private static final int MOST_RANGES = 16_384;

  private final NodeId self;
  private final CopiedDisk disk;
  private final StoredBlocks blocks;
  private final BooleanSupplier goesOn;

  private final Marks marks;
  private final int mostRanges;

  /** What the members' copies have said last. */
  private final Map<NodeId, CopyState> known = new ConcurrentHashMap<>();

  /** They could not be asked last time, and may come back with less than they had. */
  private final Set<NodeId> missed = ConcurrentHashMap.newKeySet();

  /** As what the nodes are members now: who leaves and joins again is another one. */
  private final Map<NodeId, MemberId> joined = new ConcurrentHashMap<>();

  /** As what they were when they were asked for their copies. */
  private final Map<NodeId, MemberId> asked = new ConcurrentHashMap<>();

  /** They were given something since, which another copy may have got. */
  private final Set<NodeId> unsure = ConcurrentHashMap.newKeySet();

  /** How far those have come who lacked something when this node began to serve. */
  private final Map<NodeId, Filling> fillings = new ConcurrentHashMap<>();

  /** Who was filled but for what only members may have that are gone. */
  private final Map<NodeId, LeftOut> leftOut = new ConcurrentHashMap<>();

  /** Their last marks have failed, and that was said. */
  private final Set<NodeId> notMarked = ConcurrentHashMap.newKeySet();

  /** When each was last asked what it has. */
  private final Map<NodeId, Long> tidied = new HashMap<>();

  /** Notes of those who were no members when that was looked at last. */
  private Set<String> strange = Set.of();

  /** What lies before was written by masters before: all that counts of it is in the index. */
  private final long begin;

  /** Where new blocks began when the last step did: who was given one then has said so by now. */
  private long endBefore;

  private int steps;
  private boolean isBusy;
  private long filledNotedAt = System.nanoTime();

  /**
   * Of a master that begins to serve.
   *
   * @param goesOn whether it still does
   */
  public Refill(NodeId self, CopiedDisk disk, StoredBlocks blocks, BooleanSupplier goesOn) {
    this(self, disk, blocks, goesOn, MOST_RANGES);
  }

  /**
   * The same.
   *
   * @param mostRanges that are remembered of what a member lacks; beyond them it is given more
   */
  public Refill(
      NodeId self, CopiedDisk disk, StoredBlocks blocks, BooleanSupplier goesOn, int mostRanges) {
    this.self = self;
    this.disk = disk;
    this.blocks = blocks;
    this.goesOn = goesOn;
    this.begin = blocks.end();
    this.endBefore = begin;
    this.marks = new Marks(self, disk, begin);
    this.mostRanges = mostRanges;
    disk.filledBy(this);
  }

  NodeId self() {
    return self;
  }

  private List<NodeId> all() {
    List<NodeId> all = new ArrayList<>();
    all.add(self);
    disk.copies().members().forEach(m -> all.add(m.node()));
    return all;
  }

  private boolean isThere(NodeId member) {
    return member.equals(self)
        || disk.copies().members().stream().anyMatch(m -> m.isThere() && m.node().equals(member));
  }

  /**
   * What somebody has noted of a member.
   *
   * @param copy what its copy was known by
   * @param to it had everything in front of that location
   * @param generation of its mark then; 0 where it had none, or an earlier version has noted this
   */
  private record Complete(long copy, long to, long generation) {
    static Complete decode(byte[] note) {
      ByteBuffer in = ByteBuffer.wrap(note);
      return new Complete(in.getLong(), in.getLong(), in.hasRemaining() ? in.getLong() : 0);
    }

    byte[] encode() {
      return ByteBuffer.allocate(3 * Long.BYTES)
          .putLong(copy)
          .putLong(to)
          .putLong(generation)
          .array();
    }
  }

  /**
   * Blocks that are damaged in all copies that could be asked.
   *
   * @param filling knows where
   * @param gone who could not
   */
  private record LeftOut(Filling filling, Set<NodeId> gone) {
    /** Whether somebody has come back after all. */
    boolean mayBeThere(List<Copies.Member> members) {
      return members.stream().anyMatch(m -> gone.contains(m.node()) && !m.isGone());
    }

    /** Nobody will: they have lost their places. */
    boolean isLost(List<Copies.Member> members) {
      return members.stream().noneMatch(m -> gone.contains(m.node()));
    }
  }

  private static String note(NodeId member) {
    return NOTE + member;
  }

  private Optional<Complete> noted(NodeId member) throws IOException {
    return disk.notes().read(note(member)).map(Complete::decode);
  }

  private long notedTo(NodeId member) throws IOException {
    return noted(member).map(Complete::to).orElse(0L);
  }

  private void note(NodeId member, CopyState state, long to) throws IOException {
    Complete complete = new Complete(state.copy(), to, state.generation());
    disk.notes().write(note(member), Optional.of(complete.encode()));
  }

  /** Returns whether the member has taken it. */
  private boolean mark(NodeId member, long to) {
    try {
      known.put(member, marks.advance(member, stateOf(member), to));
      notMarked.remove(member);
      return true;
    } catch (IOException e) {
      if (notMarked.add(member)) {
        LOG.warn(
            "objects={} member={} event=not-marked cause=\"{}\"",
            disk.name(),
            member,
            e.getMessage());
      }
      return false;
    }
  }

  /** Whether this node has everything. */
  boolean isComplete() {
    return isComplete(self);
  }

  /** Whether what it lacks has been looked up. */
  boolean isKnown(NodeId member) {
    return known.containsKey(member);
  }

  /** Whether the member has everything but for what is on its way. */
  public boolean isComplete(NodeId member) {
    return isKnown(member)
        && !unsure.contains(member)
        && !(missed.contains(member) && isThere(member))
        && disk.coverage().isWhole(member)
        && !mayGetMore(member);
  }

  private boolean mayGetMore(NodeId member) {
    LeftOut left = leftOut.get(member);
    return left != null && left.mayBeThere(disk.copies().members());
  }

  /**
   * How much of everything a member has, in percent; 100 only where it is complete.
   *
   * @param as what the node is in the group: of one that has joined again nothing is known until it
   *     was asked for its copy
   */
  public int share(NodeId node, MemberId as) {
    joined.put(node, as);
    if (isComplete(node) && as.equals(asked.get(node))) {
      return 100;
    }
    Filling filling = fillings.get(node);
    long all = blocks.bytes();
    return filling == null || all == 0 ? 0 : (int) Math.min(99, 100 * filling.bytes() / all);
  }

  /** Whether somebody is being filled, and gets on: there is no time to lose. */
  boolean isBusy() {
    return isBusy;
  }

  /**
   * Gives everybody who lacks something and can be reached some of it, first those who vote, and
   * notes how far all are.
   *
   * @return whether all members have everything
   */
  public boolean step() throws IOException {
    boolean whole = true;
    long end = endBefore;
    endBefore = blocks.end();
    isBusy = false;
    if (steps++ % STEPS_BETWEEN_NOTES == 0) {
      forgetOthers(all());
    }
    disk.coarsen(Math.min(disk.unsyncedFrom(), end), mostRanges);
    for (NodeId m : all()) {
      if (!isThere(m) || !recognizes(m)) {
        missed.add(m);
        whole = false;
        continue;
      }
      visitLeftOut(m);
      whole &= isComplete(m) || fill(m);
      if (!m.equals(self) && isComplete(self)) {
        tidy(m);
      }
      if (isKnown(m)) {
        noteProgress(m, Math.min(Math.min(disk.unsyncedFrom(), end), disk.coverage().first(m)));
      }
    }
    return whole;
  }

  /** On the member's disk first: a mark that says less than the note is of an older state. */
  private void noteProgress(NodeId member, long complete) throws IOException {
    long before = notedTo(member);
    boolean isTime = steps % STEPS_BETWEEN_NOTES == 0;
    if (!leftOut.containsKey(member) // else the next master is to look for it, too
        && before < complete
        && (before < begin || isTime)) {
      if (mark(member, complete)) {
        note(member, stateOf(member), complete);
      }
    } else if (isTime && disk.coverage().needsMark(member)) {
      mark(member, before);
    }
  }

  /**
   * Gives one member the rest of what it lacks; there are no more writes.
   *
   * @return whether it has everything
   */
  boolean complete(NodeId member, Duration limit) throws IOException, InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (!isComplete(member) && goesOn.getAsBoolean() && System.nanoTime() - end < 0) {
      if (!recognizes(member) || !disk.coverage().needsNoIndex(member)) {
        return false; // that would take longer, and needs the store
      }
      if (!fill(member) || !isComplete(member)) {
        TimeUnit.MILLISECONDS.sleep(LAST_ANSWERS.toMillis());
      }
    }
    return isComplete(member);
  }

  /** Who was given up, and is back, may have what nobody else has. */
  private void visitLeftOut(NodeId member) {
    LeftOut left = leftOut.get(member);
    if (left == null) {
      return;
    }
    List<Copies.Member> members = disk.copies().members();
    if (left.isLost(members)) {
      leftOut.remove(member);
    } else if (left.mayBeThere(members) && !fillings.containsKey(member)) {
      fillings.put(member, left.filling().again());
      disk.coverage().lacks(member, left.filling().from());
    }
  }

  /**
   * Finds out whether a member still has the copy of which something is known. What a master before
   * has not noted as complete may be missing; of another copy all is, of an older state of the same
   * what lies behind its mark.
   */
  private boolean recognizes(NodeId member) throws IOException {
    CopyState state;
    MemberId as = joined.get(member);
    try {
      state = marks.read(member);
    } catch (IOException e) {
      return false;
    }
    CopyState before = known.get(member);
    if (before == null || !state.follows(before)) {
      begins(member, state, before != null);
    } else if (state.incarnation() != before.incarnation()) {
      disk.coverage().restarted(member);
    }
    known.put(member, state);
    missed.remove(member);
    unsure.remove(member);
    if (as != null) {
      asked.put(member, as);
    }
    return true;
  }

  /**
   * Looks up what a member lacks.
   *
   * @param wasKnown by another state than it has now
   */
  private void begins(NodeId member, CopyState state, boolean wasKnown) throws IOException {
    known.remove(member);
    fillings.remove(member);
    leftOut.remove(member);
    tidied.remove(member);
    disk.coverage().forgetGiven(member);
    if (!member.equals(self)) {
      disk.coverage().knows(member); // before it is read what has been synced so far
    }
    long from = completeTo(member, state, wasKnown);
    if (from < (member.equals(self) ? begin : blocks.end())) {
      disk.coverage().lacks(member, from);
    }
    if (!member.equals(self)) { // it may have been no member then, or have had another copy
      Ranges synced = disk.synced();
      synced.remove(0, from);
      disk.coverage().lacks(member, synced);
    }
  }

  /** The lower of note and mark; the note says so afterwards, for earlier versions too. */
  private long completeTo(NodeId member, CopyState state, boolean wasKnown) throws IOException {
    Optional<Complete> noted = noted(member).filter(c -> c.copy() == state.copy());
    if (noted.isEmpty()) {
      note(member, state, 0);
      return 0;
    }
    if (!state.takesMarks()) {
      return noted.get().to(); // an earlier version does not tell of the mark that it may have
    }
    boolean isOlder = wasKnown || state.generation() < noted.get().generation();
    if (!isOlder && (state.generation() == 0 || state.completeTo() >= noted.get().to())) {
      return noted.get().to(); // without a mark it is a copy that earlier versions have kept
    }
    if (isOlder) {
      LOG.warn("objects={} member={} event=copy-is-older", disk.name(), member);
    }
    long to = Math.min(noted.get().to(), state.completeTo());
    FilledNote.remove(disk.notes(), member);
    note(member, state, to);
    return to;
  }

  /**
   * Who is no member any more begins anew when it is one again. Who waits for a vote may be missing
   * for a moment.
   */
  private void forgetOthers(List<NodeId> members) throws IOException {
    Set<String> others = new HashSet<>(disk.notes().all(NOTE));
    members.forEach(m -> others.remove(note(m)));
    for (String note : others) {
      if (strange.contains(note)) {
        for (NodeId m : List.copyOf(known.keySet())) {
          if (note(m).equals(note)) {
            known.remove(m);
            missed.remove(m);
            notMarked.remove(m);
            fillings.remove(m);
            leftOut.remove(m);
            FilledNote.remove(disk.notes(), m);
            disk.coverage().forget(m);
          }
        }
        disk.notes().write(note, Optional.empty());
      }
    }
    strange = others;
  }

  /** Has a member delete what it was not told to delete while it was away. */
  private void tidy(NodeId member) {
    Long last = tidied.get(member);
    if (last != null && System.nanoTime() - last < TIDY_NANOS) {
      return;
    }
    tidied.put(member, System.nanoTime());
    try {
      List<Integer> there = CopiedFile.await(disk.copies().segments(member, 1));
      while (!there.isEmpty() && goesOn.getAsBoolean()) {
        there.stream().filter(blocks::isGone).forEach(s -> disk.copies().delete(member, s));
        there = CopiedFile.await(disk.copies().segments(member, there.getLast() + 1));
      }
    } catch (IOException e) {
      LOG.debug("member={} event=not-tidied cause={}", member, e.getMessage());
    }
  }

  /**
   * Has the index walked for gaps that were closed, so that what lies in them is given checked. A
   * walk under way ends first: it would begin anew.
   */
  private void walkGaps(NodeId member) {
    if (disk.coverage().hasGaps(member) && !fillings.containsKey(member)) {
      disk.coverage().lacks(member, disk.coverage().takeGaps(member));
      LeftOut left = leftOut.get(member);
      if (left != null) { // only the last walk says what is left out
        disk.coverage().lacks(member, left.filling().from());
      }
    }
  }

  /** Returns whether the member has everything now. */
  private boolean fill(NodeId member) {
    walkGaps(member);
    Coverage.Lack lack = disk.coverage().beginFilling(member);
    if (lack.isNone()) {
      return true; // it is about to tell that it has the rest
    }
    unsure.add(member);
    boolean whole = false;
    try {
      whole =
          (lack.from() == Coverage.ALL || fillFrom(lack, member))
              && !disk.coverage().hasGaps(member)
              && disk.fill(member, lack.written(), goesOn);
      isBusy |= !whole;
    } catch (IOException e) {
      LOG.debug("member={} event=not-filled cause={}", member, e.getMessage());
    } finally {
      disk.coverage().filled(member, whole);
    }
    try {
      return whole && recognizes(member) && isComplete(member);
    } catch (IOException e) {
      LOG.debug("member={} event=not-noted cause={}", member, e.getMessage());
      return false;
    }
  }

  /**
   * Gives a member what is in the index: each block is checked, and taken from others where it is
   * bad here. Of what was written since this node serves the rest is copied as it is. This node
   * lacks nothing of that.
   */
  private boolean fillFrom(Coverage.Lack lack, NodeId member) throws IOException {
    Filling filling = fillings.get(member);
    if (filling == null || filling.from() != lack.from()) {
      filling =
          new Filling(
              member.equals(self) ? blocks.fromDisk() : blocks,
              lack.from(),
              member.equals(self) ? begin : blocks.end(),
              FilledNote.read(disk.notes(), member, stateOf(member).copy(), lack.from()));
      fillings.put(member, filling);
    }
    disk.doneWithout().clear();
    long to = notedTo(member);
    Filling.Copy copy = member.equals(self) ? new Filling.Here(disk) : disk.patient(member, goesOn);
    Ranges given = filling.go(Marks.after(copy, () -> mark(member, to)), goesOn);
    filling.without().addAll(disk.doneWithout());
    given.remove(0, begin); // no ranges are kept of that
    disk.coverage().given(member, given);
    if (!filling.isDone()) {
      noteFilled(member, filling);
      return false;
    }
    FilledNote.remove(disk.notes(), member);
    leaveOut(member, filling);
    fillings.remove(member);
    disk.coverage().gotAllBefore(member);
    return true;
  }

  private CopyState stateOf(NodeId member) {
    return Objects.requireNonNull(known.get(member), "it was not asked for its copy");
  }

  /** It costs a commit of all members; at the end of this master's time it is worth that. */
  private void noteFilled(NodeId member, Filling filling) throws IOException {
    long now = System.nanoTime();
    if (goesOn.getAsBoolean() && now - filledNotedAt < NOTE_FILLED.toNanos()) {
      return;
    }
    filledNotedAt = now;
    Optional<StoredBlocks.Visited> given = filling.given(begin);
    if (given.isPresent()) {
      note(member, stateOf(member), notedTo(member)); // it does not hold for a generation before
      new FilledNote(stateOf(member).copy(), filling.from(), given.get())
          .write(disk.notes(), member);
    }
  }

  /**
   * What is damaged in all copies is lost, and keeps nobody from being complete. Who is gone may
   * have it, but somebody has to take its place; who was gone then may be back by now.
   */
  private void leaveOut(NodeId member, Filling filling) {
    if (filling.isDamaged() && !filling.without().isEmpty()) {
      leftOut.put(member, new LeftOut(filling, Set.copyOf(filling.without())));
    } else {
      leftOut.remove(member);
    }
  }
}

package io.troupe.osd.set;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.BlockDisk;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.ServedElsewhereException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The segments of a set, as the master has them: what it writes to its own disk goes to those of
 * the others, too, and is durable when a majority has it. Thread-safe.
 */
public final class CopiedDisk implements BlockDisk {
  /** On their way to others: two of them slow ones, one that is not, and who is filled. */
  private static final int BUFFERS = 3 * Lanes.WRITES + OtherBlocks.WINDOW;

  /** Longer than a member rests that did not answer, see {@link StreamCopies}. */
  private static final int PAUSES = 12;

  private static final int ATTEMPTS = 20;

  private static final int RANGES_AT_ONCE = 10_000;

  private static final long REST_NANOS = Duration.ofSeconds(2).toNanos();

  private final BlockDisk own;
  private final Copies copies;
  private final Notes notes;
  private final Buffers buffers = new Buffers(BUFFERS);
  private final Lanes lanes = new Lanes();
  private final Coverage coverage = new Coverage();
  private final Mending mending = new Mending(this);

  /** Knows who has everything, once somebody looks after that. */
  private volatile Optional<Refill> refill = Optional.empty();

  /** Those that are in use. */
  private final Map<Integer, CopiedFile> files = new ConcurrentHashMap<>();

  /** Who would have been asked for blocks that are bad here, and counted as gone. */
  private final Set<NodeId> doneWithout = ConcurrentHashMap.newKeySet();

  private final Duration pause;
  private final BooleanSupplier serves;
  private final Consumer<IOException> fails;
  private volatile HealingPace pace = HealingPace.unbounded();
  private volatile boolean hurries;
  private volatile long waitsFrom = System.nanoTime();

  /** What the store writes down beside its segments; all members know it. */
  public interface Notes {
    Optional<byte[]> read(String note) throws IOException;

    /** Those whose names begin so. */
    List<String> all(String prefix) throws IOException;

    /** Durable on return. */
    void write(String note, Optional<byte[]> bytes) throws IOException;
  }

  /**
   * Of the node that serves.
   *
   * @param own where this node has its copy
   * @param copies where the others have theirs
   * @param pause between attempts to find a majority
   * @param serves whether it still does; who waits for a majority gives up when it does not
   * @param fails is told of each failure of this node's disk: another one is to serve
   */
  public CopiedDisk(
      BlockDisk own,
      Copies copies,
      Notes notes,
      Duration pause,
      BooleanSupplier serves,
      Consumer<IOException> fails) {
    this.own = own;
    this.copies = copies;
    this.notes = notes;
    this.pause = pause;
    this.serves = serves;
    this.fails = fails;
  }

  Notes notes() {
    return notes;
  }

  Duration pause() {
    return pause;
  }

  /** What lies before has been synced, as far as it was to be. */
  long unsyncedFrom() {
    return files.values().stream().mapToLong(CopiedFile::unsyncedFrom).min().orElse(Coverage.ALL);
  }

  /** What a majority has on disk of what was written since this node serves. */
  Ranges synced() {
    Ranges all = new Ranges();
    files.values().forEach(f -> f.addSyncedTo(all));
    return all;
  }

  /**
   * Keeps what is remembered of locations small.
   *
   * @param settled nobody writes in front of that any more
   * @param mostRanges for each member
   */
  void coarsen(long settled, int mostRanges) {
    files.values().forEach(f -> f.coarsen(settled));
    coverage.coarsen(settled, mostRanges, files::containsKey);
  }

  /** This node's copy. */
  BlockDisk own() {
    return own;
  }

  /** Whether this node still has a segment: one in which nothing is needed any more is deleted. */
  boolean hasOwn(int segment) throws IOException {
    return own.list().contains(segment);
  }

  /**
   * Makes what this node has of a segment durable, if it is still there. A failure is final: the
   * next attempt would succeed, whatever is on the disk.
   */
  void forceOwn(int segment) throws IOException {
    try (BlockFile file = own.open(segment)) {
      file.force();
    } catch (IOException e) {
      if (hasOwn(segment)) {
        failed(e);
        throw e;
      }
    }
  }

  /**
   * Copies what this node has to another member, and has it synced there. Nobody may be writing to
   * these locations any more.
   *
   * @param goesOn asked before each MiB
   * @return whether the member has all of it
   */
  boolean copyOwn(NodeId member, Ranges locations, BooleanSupplier goesOn) throws IOException {
    try (OtherBlocks there = new OtherBlocks(copies, buffers, member, 1, pause, goesOn)) {
      new OwnBlocks(own).copy(locations, goesOn, there);
      return goesOn.getAsBoolean() && there.sync();
    }
  }

  /**
   * The same for all that a member lacks, some of it at a time: what it has then counts, whatever
   * comes behind it. Takes some seconds.
   *
   * @return whether it has all of it; else there was no time, or it is to stop
   */
  boolean fill(NodeId member, Ranges locations, BooleanSupplier goesOn) throws IOException {
    OwnBlocks blocks = new OwnBlocks(own);
    Ranges left = new Ranges();
    left.addAll(locations);
    long begun = System.nanoTime();
    try (Filling.Copy there = patient(member, goesOn)) {
      while (!left.isEmpty()
          && goesOn.getAsBoolean()
          && System.nanoTime() - begun < Filling.LIMIT.toNanos()) {
        Ranges some = left.first(RANGES_AT_ONCE, blocksAtOnce());
        blocks.copy(coverage.notGiven(member, some), goesOn, there);
        if (!goesOn.getAsBoolean() || !there.sync()) {
          return false;
        }
        coverage.has(member, some);
        left.removeAll(some);
      }
    }
    return left.isEmpty();
  }

  /** A burst: at a slow pace more would keep the other members waiting for their turn. */
  private long blocksAtOnce() {
    long bytes = hurries ? Filling.BYTES_AT_ONCE : pace.burstBytes(System.nanoTime());
    return Math.ceilDiv(bytes, CopiedFile.BLOCK);
  }

  /** Tries for some seconds, since who is asked may just have been started anew. */
  Filling.Copy patient(NodeId member, BooleanSupplier goesOn) {
    return new PacedCopy(
        new OtherBlocks(copies, buffers, member, ATTEMPTS, pause.multipliedBy(PAUSES), goesOn),
        pace,
        () -> !hurries && goesOn.getAsBoolean());
  }

  /** From now on members are filled at that pace. */
  void healAt(HealingPace pace) {
    this.pace = pace;
  }

  /** From now on as fast as can be: clients wait for the end. */
  void hurry() {
    hurries = true;
  }

  /** Waits for all who are to stay; where one is slow not each time. */
  void awaitAll(Vote vote) {
    if (System.nanoTime() - waitsFrom >= 0 && !vote.awaitAll(pause.multipliedBy(PAUSES))) {
      waitsFrom = System.nanoTime() + REST_NANOS;
    }
  }

  private CopiedFile copied(int id, BlockFile file) {
    CopiedFile copied = new CopiedFile(id, file, this);
    files.put(id, copied);
    return copied;
  }

  Copies copies() {
    return copies;
  }

  Buffers buffers() {
    return buffers;
  }

  Lanes lanes() {
    return lanes;
  }

  /**
   * This node's disk has failed; that its files are closed when another one serves is no failure.
   *
   * @return what whoever wanted something of it is told: others have the same content, and one of
   *     them is to serve
   */
  IOException failed(IOException why) {
    if (serves.getAsBoolean()) {
      fails.accept(why);
    }
    return new ServedElsewhereException(own.name(), why);
  }

  Coverage coverage() {
    return coverage;
  }

  Set<NodeId> doneWithout() {
    return doneWithout;
  }

  Mending mending() {
    return mending;
  }

  void filledBy(Refill by) {
    refill = Optional.of(by);
  }

  @Override
  public boolean hasAll() {
    return refill.filter(Refill::isComplete).isPresent();
  }

  /** Whether a member should have all before a location that the index refers to. */
  boolean has(NodeId member, long below) {
    return refill.filter(r -> r.isKnown(member)).isPresent() && below <= coverage.first(member);
  }

  /** As {@link #has}, for this node's own copy. */
  boolean hasLocally(long below) {
    return refill.filter(r -> has(r.self(), below)).isPresent();
  }

  /** Who can be asked, and should have all before a location that the index refers to. */
  public List<NodeId> having(long below) {
    return copies.members().stream()
        .filter(m -> m.isThere() && has(m.node(), below))
        .map(Copies.Member::node)
        .toList();
  }

  void requireServing() throws IOException {
    if (!serves.getAsBoolean()) {
      throw new ServedElsewhereException(own.name());
    }
  }

  @Override
  public String name() {
    return own.name();
  }

  @Override
  public boolean hasCopies() {
    return true;
  }

  /** Who has a block has the right one: it has only ever been written once. */
  @Override
  public boolean overwrites() {
    return false;
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return notes.read(note);
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    notes.write(note, Optional.of(bytes));
  }

  @Override
  public void removeNote(String note) throws IOException {
    if (notes.read(note).isPresent()) {
      notes.write(note, Optional.empty());
    }
  }

  @Override
  public List<Integer> list() throws IOException {
    return own.list();
  }

  @Override
  public BlockFile create(int id) throws IOException {
    requireServing();
    return copied(id, own.create(id));
  }

  @Override
  public BlockFile open(int id) throws IOException {
    return copied(id, own.open(id));
  }

  /** Begins a copy of what others have. */
  @Override
  public Optional<BlockFile> find(int id) throws IOException {
    return Optional.of(own.list().contains(id) ? open(id) : create(id));
  }

  @Override
  public void delete(int id) throws IOException {
    requireServing();
    files.remove(id);
    own.delete(id);
    copies.members().forEach(m -> copies.delete(m.node(), id));
  }

  @Override
  public long freeBytes() throws IOException {
    return Math.min(own.freeBytes(), copies.freeBytes());
  }

  @Override
  public long totalBytes() throws IOException {
    return own.totalBytes();
  }
}

package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * In-memory records whose commits complete in order, under the test's control. A power loss keeps a
 * random prefix of the pending and unsynced commits. A process crash keeps all completed ones.
 */
public final class SimIndexRecordStore implements ObjectIndexRecordStore {
  static final List<String> INDICES =
      List.of("osd.object", "osd.inline", "osd.file", "osd.cut", "osd.deleted");

  private static final byte[] STORE_KEY = "store".getBytes(StandardCharsets.US_ASCII);

  private record Pending(WriteBatch batch, Durability durability, CompletableFuture<Long> done) {}

  private final Map<String, NavigableMap<byte[], Versioned>> tables = new HashMap<>();
  private final Deque<Pending> pending = new ArrayDeque<>();

  /** The completed commits, in order. The first {@code synced} of them are durable. */
  private final List<WriteBatch> log = new ArrayList<>();

  /** A set's notes, which survive every fault. */
  private final Map<String, byte[]> notes;

  private int synced;
  private boolean held;
  private Thread holder = Thread.currentThread();
  private boolean skipsSyncs;
  private boolean dropsPendingTruncates;
  private boolean dropsSecondCopies;
  private Optional<StoreException.Kind> refusal = Optional.empty();
  private boolean isDeposed;
  private boolean isFull;
  private long largestBatchBytes;
  private Runnable onCommit = () -> {};
  private Optional<StoreException.Kind> readFailure = Optional.empty();
  private boolean hidesObjects;
  private int scans;
  private int objectReads;
  private long mostBytes = 4 << 20;
  private BooleanSupplier isWithoutPower = () -> false;

  public SimIndexRecordStore() {
    this(new HashMap<>());
  }

  private SimIndexRecordStore(Map<String, byte[]> notes) {
    this.notes = notes;
  }

  Map<String, byte[]> notes() {
    return notes;
  }

  /** Whether commits wait for {@link #step}. */
  synchronized void hold(boolean hold) {
    held = hold;
    holder = Thread.currentThread();
    while (!held && step()) {}
  }

  /** Ties the log to a machine's power. Commits submitted after a power loss never complete. */
  synchronized void losePowerWith(BooleanSupplier machineIsWithoutPower) {
    isWithoutPower = machineIsWithoutPower;
  }

  /** Makes all further commits fail in the given way, without effect. */
  synchronized void refuse(Optional<StoreException.Kind> kind) {
    refusal = kind;
  }

  /** Accepts only the commits that a full disk accepts. */
  synchronized void setFull(boolean is) {
    isFull = is;
  }

  /** Makes commits fail as they do on a deposed master. */
  synchronized void setDeposed(boolean now) {
    isDeposed = now;
  }

  /** Completes the oldest commit. Returns false if there is none. */
  synchronized boolean step() {
    Pending p = pending.poll();
    if (p == null) {
      return false;
    }
    apply(p.batch());
    onCommit.run();
    if (p.durability() == Durability.SYNC && !skipsSyncs) {
      synced = log.size();
    }
    p.done().complete((long) log.size());
    return true;
  }

  /** Injects a bug: commits are acknowledged without being synced. */
  synchronized void skipSyncs() {
    skipsSyncs = true;
  }

  /** Injects a bug: file records lose their pending truncates. */
  synchronized void dropPendingTruncates() {
    dropsPendingTruncates = true;
  }

  /** Injects a bug: pending truncates are stored only once. */
  synchronized void dropSecondCopies() {
    dropsSecondCopies = true;
  }

  /** Lets the oldest commit fail. */
  synchronized void fail(StoreException.Kind kind) {
    pending.remove().done().completeExceptionally(new StoreException(kind, "injected"));
  }

  synchronized int waiting() {
    return pending.size();
  }

  void onCommit(Runnable listener) {
    onCommit = listener;
  }

  synchronized void limit(long bytes) {
    mostBytes = bytes;
  }

  @Override
  public synchronized long maxBatchBytes() {
    return mostBytes;
  }

  /** Applies commits of a set's master, as a follower does. */
  synchronized void follow(
      SimIndexRecordStore master, int maxCommits, Consumer<WriteBatch> observer) {
    for (int i = 0; i < maxCommits && log.size() < master.done(); i++) {
      WriteBatch next = master.log.get(log.size());
      observer.accept(next);
      apply(next);
    }
  }

  synchronized void failReads(Optional<StoreException.Kind> kind) {
    readFailure = kind;
  }

  /** Shows the index as it is halfway through the installation of a snapshot. */
  synchronized void hideObjects(boolean hides) {
    hidesObjects = hides;
  }

  /** How many objects were looked up, or lay in the range of a cursor. */
  synchronized int objectReads() {
    return objectReads;
  }

  /** Checks that each block has a back reference, and that each valid count is exact. */
  synchronized void requireCorrectSegmentIndex() {
    SegmentIndex segments = new SegmentIndex(this);
    if (readFailure.isPresent() || !segments.isComplete()) {
      return;
    }
    Map<Integer, Integer> counts = new HashMap<>();
    table("osd.object")
        .forEach(
            (key, map) ->
                BlockMap.visitStored(
                    ByteBuffer.wrap(map.value()),
                    (location, blocks) -> {
                      int segment = BlockMap.segmentOf(location);
                      byte[] object =
                          ObjectIndexKeys.object(
                              ObjectIndexKeys.fileIn(key), ObjectIndexKeys.objectIn(key));
                      assertThat(segments.objectsOf(segment, object, 1))
                          .as("back reference")
                          .containsExactly(object);
                      counts.merge(segment, blocks, Integer::sum);
                    }));
    Map<Integer, SegmentIndex.Usage> usage = segments.usage();
    assertThat(counts.keySet()).as("stamped segments").allMatch(usage::containsKey);
    usage.forEach(
        (id, u) ->
            u.liveBlocks()
                .ifPresent(n -> assertThat(n).as("recorded count").isEqualTo(counts.get(id))));
  }

  /** How many cursors over objects have been opened. */
  synchronized int scans() {
    return scans;
  }

  private NavigableMap<byte[], Versioned> readable(Index index) {
    if (readFailure.isPresent()) {
      throw new StoreException(readFailure.get(), "injected");
    }
    return table(hidesObjects && index.name().equals("osd.object") ? "empty" : index.name());
  }

  private void apply(WriteBatch batch) {
    log.add(batch);
    long sequence = log.size();
    batch.visit(
        new WriteBatch.Visitor() {
          @Override
          public void put(Index index, byte[] key, byte[] value) {
            byte[] kept =
                dropsPendingTruncates && index.name().equals("osd.file")
                    ? OsdFileLifecycleRecord.decode(value).purged().encode()
                    : value;
            if (!dropsSecondCopies || !index.name().equals("osd.cut")) {
              table(index.name()).put(key, new Versioned(kept, sequence));
            }
          }

          @Override
          public void delete(Index index, byte[] key) {
            table(index.name()).remove(key);
          }

          @Override
          public void deleteRange(Index index, byte[] from, byte[] to) {
            table(index.name()).subMap(from, to).clear();
          }

          @Override
          public void add(Index index, byte[] key, long delta) {
            throw new IllegalStateException("nothing is counted here");
          }
        });
  }

  private NavigableMap<byte[], Versioned> table(String name) {
    return tables.computeIfAbsent(name, n -> new TreeMap<>(Arrays::compareUnsigned));
  }

  /** Commits so far. */
  synchronized int done() {
    return log.size();
  }

  /** The size of all commits so far. */
  synchronized long loggedBytes() {
    return log.stream().mapToLong(WriteBatch::bytes).sum();
  }

  /** Returns the number of commits that survive a power loss. */
  synchronized int synced() {
    return synced;
  }

  synchronized SimIndexRecordStore afterPowerLoss(Random random) {
    return next(synced, random);
  }

  synchronized SimIndexRecordStore afterKill(Random random) {
    return next(log.size(), random);
  }

  private SimIndexRecordStore next(int atLeast, Random random) {
    List<WriteBatch> all = new ArrayList<>(log);
    pending.forEach(p -> all.add(p.batch()));
    return ofFirst(all, atLeast + random.nextInt(all.size() - atLeast + 1));
  }

  /** Returns a copy of the state after the given number of commits. */
  synchronized SimIndexRecordStore asOf(int commits) {
    return ofFirst(log, commits);
  }

  /**
   * A table that a repair discards: the writes of a range of commits to a key range of one index.
   *
   * @param from the first commit
   * @param below the commit after the last one
   */
  record Table(String index, KeyRange keys, int from, int below) {
    private boolean has(Index of, byte[] key, int commit) {
      return of.name().equals(index)
          && from <= commit
          && commit < below
          && Arrays.compareUnsigned(keys.from(), key) <= 0
          && (keys.to().isEmpty() || Arrays.compareUnsigned(key, keys.to().get()) < 0);
    }
  }

  /** Returns the state without some tables, in which older records may reappear. */
  synchronized SimIndexRecordStore without(List<Table> tables) {
    List<WriteBatch> left = new ArrayList<>();
    for (WriteBatch batch : log) {
      WriteBatch rest = new WriteBatch();
      int commit = left.size();
      batch.visit(
          new WriteBatch.Visitor() {
            @Override
            public void put(Index index, byte[] key, byte[] value) {
              if (tables.stream().noneMatch(t -> t.has(index, key, commit))) {
                rest.put(index, key, value);
              }
            }

            @Override
            public void delete(Index index, byte[] key) {
              if (tables.stream().noneMatch(t -> t.has(index, key, commit))) {
                rest.delete(index, key);
              }
            }

            @Override
            public void deleteRange(Index index, byte[] from, byte[] to) {
              throw new IllegalStateException("nothing is deleted by ranges here");
            }

            @Override
            public void add(Index index, byte[] key, long delta) {
              throw new IllegalStateException("nothing is counted here");
            }
          });
      left.add(rest);
    }
    return ofFirst(left, left.size());
  }

  private SimIndexRecordStore ofFirst(List<WriteBatch> all, int kept) {
    SimIndexRecordStore next = new SimIndexRecordStore(notes);
    next.skipsSyncs = skipsSyncs;
    next.dropsPendingTruncates = dropsPendingTruncates;
    next.dropsSecondCopies = dropsSecondCopies;
    all.subList(0, kept).forEach(next::apply);
    next.synced = kept;
    return next;
  }

  // ---- inspection of the object index

  private static byte[] value(Versioned v) {
    return v.value();
  }

  synchronized long liveBlocks() {
    BlockExtentList all = new BlockExtentList();
    table("osd.object").values().forEach(v -> BlockMap.decode(value(v)).addStoredTo(all));
    return all.blocks();
  }

  synchronized long largestBatchBytes() {
    return largestBatchBytes;
  }

  synchronized boolean referencesNoBlockTwice() {
    Set<Long> locations = new HashSet<>();
    for (Versioned record : table("osd.object").values()) {
      BlockExtentList stored = new BlockExtentList();
      BlockMap.decode(value(record)).addStoredTo(stored);
      stored.forEach(
          (first, blocks) -> LongStream.range(first, first + blocks).forEach(locations::add));
    }
    return locations.size() == liveBlocks();
  }

  synchronized List<PreservedVersion> versions() {
    return table("osd.object").entrySet().stream()
        .filter(e -> ObjectIndexKeys.isVersion(e.getKey()))
        .map(
            e ->
                PreservedVersion.decode(ObjectIndexKeys.versionIn(e.getKey()), value(e.getValue())))
        .toList();
  }

  synchronized long versionMarkers() {
    return table(VersionIndex.SNAPSHOTS).values().stream()
        .filter(v -> value(v).length == 0)
        .count();
  }

  synchronized int objects() {
    return table("osd.object").size();
  }

  synchronized int size(String index) {
    return table(index).size();
  }

  /** Whether there are inline blocks of exactly those objects whose maps have some. */
  synchronized boolean hasNoStrayInlineBlocks() {
    TreeSet<byte[]> wanted = new TreeSet<>(Arrays::compareUnsigned);
    table("osd.object")
        .forEach(
            (key, v) -> {
              BlockMap map = BlockMap.decode(value(v));
              if (map.mayHaveInlineRecord()) {
                wanted.add(key);
              }
              map.stagedRecords().stream().forEach(b -> wanted.add(ObjectIndexKeys.block(key, b)));
            });
    TreeSet<byte[]> found = new TreeSet<>(Arrays::compareUnsigned);
    found.addAll(table("osd.inline").keySet());
    found.removeIf(
        key ->
            Arrays.equals(
                    key,
                    ObjectIndexKeys.object(
                        ObjectIndexKeys.fileIn(key), ObjectIndex.COMMIT_RECORD_OBJECT))
                && !isDeleted(key));
    return wanted.equals(found);
  }

  private boolean isDeleted(byte[] note) {
    Versioned record = table("osd.file").get(ObjectIndexKeys.file(ObjectIndexKeys.fileIn(note)));
    return record != null && OsdFileLifecycleRecord.decode(value(record)).isDeleted();
  }

  /** Deletes a record, as if a repair had discarded it. */
  synchronized void forget(String table, FileId file, long object) {
    applySynced(new WriteBatch().delete(index(table), ObjectIndexKeys.object(file, object)));
  }

  /** Rewrites all block maps as release 0.2 does, which drops their {@link ZeroBlockBitmap}. */
  synchronized void dropZeroBlocks() {
    WriteBatch batch = new WriteBatch();
    table("osd.object")
        .forEach(
            (key, v) -> {
              ByteBuffer record = ByteBuffer.wrap(v.value());
              BlockMap.visitStored(record, (location, blocks) -> {});
              batch.put(index("osd.object"), key, Arrays.copyOf(v.value(), record.position()));
            });
    applySynced(batch);
  }

  /** Changes a byte of an object's inline blocks. */
  synchronized void damageInline(FileId file, long object, int at) {
    byte[] key = ObjectIndexKeys.object(file, object);
    byte[] damaged = Objects.requireNonNull(table("osd.inline").get(key)).value().clone();
    damaged[at] ^= 1;
    applySynced(new WriteBatch().put(index("osd.inline"), key, damaged));
  }

  private void applySynced(WriteBatch batch) {
    apply(batch);
    synced = log.size();
  }

  // ---- the record store interface

  @Override
  public Index index(String name) {
    return new Index(
        name, 1 + (name.equals(SegmentIndex.NAME) ? INDICES.size() : INDICES.indexOf(name)));
  }

  @Override
  public synchronized Optional<byte[]> get(Index index, byte[] key) {
    return getVersioned(index, key).map(Versioned::value);
  }

  @Override
  public synchronized Optional<Versioned> getVersioned(Index index, byte[] key) {
    objectReads += index.name().equals("osd.object") ? 1 : 0;
    return Optional.ofNullable(readable(index).get(key));
  }

  @Override
  public synchronized Cursor cursor(Index index, KeyRange range) {
    scans += index.name().equals("osd.object") ? 1 : 0;
    objectReads += index.name().equals("osd.object") ? in(index, range).size() : 0;
    return new SimCursor(new TreeMap<>(in(index, range)));
  }

  @Override
  public synchronized Cursor cursorReverse(Index index, KeyRange range) {
    return new SimCursor(new TreeMap<>(in(index, range)).descendingMap());
  }

  private SortedMap<byte[], Versioned> in(Index index, KeyRange range) {
    NavigableMap<byte[], Versioned> from = readable(index).tailMap(range.from(), true);
    return range.to().isPresent() ? from.headMap(range.to().get(), false) : from;
  }

  @Override
  public synchronized CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    if (isDeposed) {
      return CompletableFuture.failedFuture(new NotReplicaSetMasterException("the set"));
    }
    if (batch.bytes() > 4 * mostBytes) {
      return CompletableFuture.failedFuture(new IllegalStateException("a batch is too large"));
    }
    if (isFull && batch.grows()) {
      return CompletableFuture.failedFuture(
          new StoreException(StoreException.Kind.NO_SPACE, "injected"));
    }
    largestBatchBytes = Math.max(largestBatchBytes, batch.bytes());
    if (refusal.isPresent()) {
      return CompletableFuture.failedFuture(new StoreException(refusal.get(), "injected"));
    }
    CompletableFuture<Long> done = new CompletableFuture<>();
    if (isWithoutPower.getAsBoolean()) {
      return done;
    }
    pending.add(new Pending(batch, durability, done));
    if (!held) {
      step();
    } else if (Thread.currentThread().equals(holder)) {
      // The store waits for a reservation of segment numbers, on the simulator's only thread.
      batch.visitPuts(
          index("osd.store"),
          (key, _) -> {
            while (Arrays.equals(key, STORE_KEY) && !done.isDone() && step()) {}
          });
    }
    return done;
  }

  /** A cursor over an immutable snapshot. */
  private static final class SimCursor implements Cursor {
    private final Iterator<Map.Entry<byte[], Versioned>> left;
    private Map.@Nullable Entry<byte[], Versioned> at;

    SimCursor(Map<byte[], Versioned> entries) {
      left = entries.entrySet().iterator();
    }

    @Override
    public boolean next() {
      at = left.hasNext() ? left.next() : null;
      return at != null;
    }

    @Override
    public byte[] key() {
      return Objects.requireNonNull(at).getKey();
    }

    @Override
    public byte[] value() {
      return Objects.requireNonNull(at).getValue().value();
    }

    @Override
    public MemorySegment keySegment() {
      return MemorySegment.ofArray(key());
    }

    @Override
    public MemorySegment valueSegment() {
      return MemorySegment.ofArray(value());
    }

    @Override
    public long sequence() {
      return Objects.requireNonNull(at).getValue().sequence();
    }

    @Override
    public void close() {}
  }
}

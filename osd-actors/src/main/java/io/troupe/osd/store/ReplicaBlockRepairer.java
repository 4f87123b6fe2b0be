package io.troupe.osd.store;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies blocks of one copy against its index, and fetches the missing or bad ones from peers. It
 * writes only bytes that verify, and only over blocks that do not. Clients may write and delete
 * meanwhile. One instance serves one burst of work, on one thread.
 */
public final class ReplicaBlockRepairer implements AutoCloseable {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** Reads in flight, so that the peer reads while this node writes. */
  private static final int WINDOW_RUNS = 32;

  private static final int WINDOW_BYTES = 4 << 20;

  /** Larger writes bypass the page cache, which holds what clients read. */
  private static final int WRITE_THROUGH_BYTES = 512 << 10;

  /** Identifies the ranges of locations that need no verification. */
  @FunctionalInterface
  public interface VerifiedRanges {
    boolean covers(long from, long below);
  }

  /** The result for one object. It is final after {@link #finish}. */
  public static final class Outcome {
    private final ReferencedBlockIndex.Entry object;
    private final Set<RecoverySourcePeer> unreachable = new HashSet<>();
    private boolean wasRepaired;
    private int missing;
    private String diskPosition = "";
    private String cause = "";

    private Outcome(ReferencedBlockIndex.Entry object) {
      this.object = object;
    }

    public ReferencedBlockIndex.Entry object() {
      return object;
    }

    /** The peers that may have blocks which are still missing. */
    public Set<RecoverySourcePeer> unreachable() {
      return unreachable;
    }

    /** Whether such a peer is expected to return. */
    public boolean mustWait() {
      return unreachable.stream().anyMatch(recoverySource -> !recoverySource.isLost());
    }

    /** Whether a block was repaired that the copy should have had. */
    boolean wasRepaired() {
      return wasRepaired;
    }

    int missing() {
      return missing;
    }

    String diskPosition() {
      return diskPosition;
    }

    String cause() {
      return cause;
    }
  }

  /** Blocks that are adjacent both in their object and in a segment. */
  private record BlockRun(Outcome outcome, BlockMap map, int first, int blocks) {
    int segment() {
      return BlockMap.segmentOf(map.location(first));
    }

    long offset() {
      return (long) BlockMap.blockOf(map.location(first)) * BLOCK;
    }

    int bytes() {
      return blocks * BLOCK;
    }

    long end() {
      return map.location(first) + blocks;
    }

    BlockRun part(int from, int count) {
      return new BlockRun(outcome, map, first + from, count);
    }

    boolean isAmbiguous() {
      return IntStream.range(first, first + blocks).anyMatch(map::isAmbiguous);
    }
  }

  /** A read from a peer, with whether the peer was complete before it. */
  private record Fetch(
      RecoverySourcePeer recoverySource, boolean isComplete, CompletableFuture<Void> done) {}

  private final ReplicaRepairContext copy;
  private final long completeTo;
  private final Map<Integer, SegmentFileHandle> files = new TreeMap<>();
  private final Set<Integer> written = new HashSet<>();
  private final List<Outcome> outcomes = new ArrayList<>();
  private final List<BlockRun> bad = new ArrayList<>();

  /** Peers that did not answer. Each further attempt would cost another timeout. */
  private final Set<NodeId> silent = new HashSet<>();

  private final Arena confined = Arena.ofConfined();

  /** Opened only for fetching, because closing a shared arena pauses all threads. */
  private @Nullable Arena shared;

  private MemorySegment local = MemorySegment.NULL;
  private MemorySegment window = MemorySegment.NULL;
  private int badBytes;
  private long bytes;

  /**
   * Begins a burst.
   *
   * @param completeTo the copy is known to have received all blocks below this location
   */
  public ReplicaBlockRepairer(ReplicaRepairContext copy, long completeTo) {
    this.copy = copy;
    this.completeTo = completeTo;
  }

  /** The bytes examined so far. */
  public long bytes() {
    return bytes;
  }

  /** Examines the blocks of an object that lie in a range of locations. */
  public void add(
      ReferencedBlockIndex.Entry object, long from, long below, VerifiedRanges verifiedRanges)
      throws IOException {
    Outcome outcome = new Outcome(object);
    outcomes.add(outcome);
    BlockMap map = BlockMap.decode(object.value());
    for (int b = 0; b < map.blocks(); ) {
      long at = map.location(b);
      if (!map.isStored(b) || map.isLost(b) || at < from || at >= below) {
        b++;
        continue;
      }
      BlockRun run =
          new BlockRun(outcome, map, b, map.run(b, (int) Math.min(map.blocks() - b, below - at)));
      if (!verifiedRanges.covers(at, run.end()) && !isCoded(run)) {
        examine(run);
      }
      b += run.blocks();
    }
  }

  private boolean isCoded(BlockRun run) {
    return copy.disk().isReplicated() && copy.index().isCoded(run.segment());
  }

  private void examine(BlockRun run) throws IOException {
    bytes += run.bytes();
    ReplicaBlockAssembler recovery = recoveryOf(run);
    if (readLocal(run, recovery).isEmpty() && recovery.isDone()) {
      return;
    }
    if (bad.size() == WINDOW_RUNS || badBytes + run.bytes() > WINDOW_BYTES) {
      repairAll();
    }
    bad.add(run);
    badBytes += run.bytes();
  }

  private ReplicaBlockAssembler recoveryOf(BlockRun run) {
    local = grown(local, confined, run.bytes());
    return new ReplicaBlockAssembler(run.map(), run.first(), local.asSlice(0, run.bytes()));
  }

  private static MemorySegment grown(MemorySegment memory, Arena arena, int bytes) {
    return memory.byteSize() >= bytes
        ? memory
        : arena.allocate(Integer.highestOneBit(2 * bytes - 1), BLOCK);
  }

  /**
   * Bypasses the page cache, which after a failed sync can hold what the disk does not.
   *
   * @return the error, if the disk cannot read the run
   */
  private Optional<String> readLocal(BlockRun run, ReplicaBlockAssembler recovery)
      throws IOException {
    MemorySegment into = local.asSlice(0, run.bytes());
    Optional<SegmentFileHandle> file = existing(run.segment());
    try {
      if (file.isPresent()) {
        file.get().readFromDisk(run.offset(), into.asByteBuffer());
      } else if (copy.disk().isReplicated()) {
        into.fill((byte) 0);
      } else {
        return Optional.of("there is no segment file with number " + run.segment());
      }
    } catch (IOException e) {
      return Optional.of("cannot be read: " + e.getMessage());
    }
    recovery.addLocal(run.end() <= completeTo);
    return Optional.empty();
  }

  private Optional<SegmentFileHandle> existing(int segment) throws IOException {
    if (!files.containsKey(segment) && copy.disk().has(segment)) {
      try {
        files.put(segment, copy.disk().open(segment));
      } catch (NoSuchFileException e) {
        return Optional.empty(); // its last block was freed just now
      }
    }
    return Optional.ofNullable(files.get(segment));
  }

  private void repairAll() throws IOException {
    if (bad.isEmpty()) {
      return;
    }
    if (shared == null) {
      shared = Arena.ofShared();
    }
    window = grown(window, shared, badBytes);
    List<RecoverySourcePeer> peers = new ArrayList<>(copy.role().peers());
    peers.sort(Comparator.comparing(recoverySource -> silent.contains(recoverySource.node())));
    List<Optional<Fetch>> fetches = new ArrayList<>();
    try {
      long at = 0;
      for (BlockRun run : bad) {
        MemorySegment into = window.asSlice(at, run.bytes());
        fetches.add(
            peers.stream().findFirst().map(recoverySource -> fetch(recoverySource, run, into)));
        at += run.bytes();
      }
      at = 0;
      for (int i = 0; i < bad.size(); i++) {
        BlockRun run = bad.get(i);
        repair(run, peers, fetches.get(i), window.asSlice(at, run.bytes()));
        at += run.bytes();
      }
    } finally {
      // No read may outlive its memory.
      fetches.stream().flatMap(Optional::stream).forEach(this::await);
    }
    bad.clear();
    badBytes = 0;
  }

  private Fetch fetch(RecoverySourcePeer recoverySource, BlockRun run, MemorySegment into) {
    if (silent.contains(recoverySource.node())) {
      return new Fetch(
          recoverySource, false, CompletableFuture.failedFuture(new TimeoutException()));
    }
    // Asked first: a peer that completes during the read may still have returned a hole.
    boolean isComplete = run.isAmbiguous() && recoverySource.holds(run.end());
    return new Fetch(
        recoverySource,
        isComplete,
        recoverySource.read(run.segment(), run.offset(), into).toCompletableFuture());
  }

  /** Returns whether the bytes have arrived. */
  private boolean await(Fetch fetch) {
    CallerRunsThread.beforeWaiting();
    try {
      fetch.done().join();
      return true;
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof FsException f && f.errno() == Errno.EIO)) {
        silent.add(fetch.recoverySource().node());
      }
      return false;
    }
  }

  private void repair(
      BlockRun run, List<RecoverySourcePeer> peers, Optional<Fetch> first, MemorySegment remote)
      throws IOException {
    ReplicaBlockAssembler recovery = recoveryOf(run);
    Optional<String> error = readLocal(run, recovery);
    boolean hasReadError = error.isPresent();
    List<RecoverySourcePeer> unreachable = new ArrayList<>();
    for (int i = 0; i < peers.size() && !recovery.isDone(); i++) {
      Fetch fetch = i == 0 && first.isPresent() ? first.get() : fetch(peers.get(i), run, remote);
      if (await(fetch)) {
        recovery.addRemote(remote, fetch.isComplete());
      } else if (silent.contains(fetch.recoverySource().node())) {
        unreachable.add(fetch.recoverySource());
      } else {
        hasReadError = true;
      }
    }
    recovery.settleZeros(peers.size());
    if (!recovery.isDone() && hasReadError && run.blocks() > 1) {
      for (int k = 0; k < run.blocks(); k++) { // one bad sector fails the read of a whole run
        repair(run.part(k, 1), peers, Optional.empty(), remote.asSlice(0, BLOCK));
      }
      return;
    }
    apply(run, recovery, unreachable, error.orElse("fails its checksum"));
  }

  /** Blocks that were freed meanwhile are neither written back nor missed. */
  private void apply(
      BlockRun run,
      ReplicaBlockAssembler recovery,
      List<RecoverySourcePeer> unreachable,
      String cause)
      throws IOException {
    Outcome outcome = run.outcome();
    BitSet repaired = stillReferenced(run);
    BitSet missing = (BitSet) repaired.clone();
    repaired.and(recovery.repaired());
    missing.and(recovery.unsettled());
    for (int k = repaired.nextSetBit(0); k >= 0; ) {
      int end = repaired.nextClearBit(k);
      BlockRun part = run.part(k, end - k);
      write(part, local.asSlice((long) k * BLOCK, part.bytes()));
      k = repaired.nextSetBit(end);
    }
    int firstBad = (missing.isEmpty() ? repaired : missing).nextSetBit(0);
    if (firstBad >= 0 && outcome.missing == 0) {
      SegmentFileHandle file = files.get(run.segment());
      outcome.diskPosition =
          file == null
              ? ""
              : "segment=" + file.name() + " offset=" + run.part(firstBad, 1).offset();
      outcome.cause = cause;
    }
    outcome.wasRepaired |= !repaired.isEmpty() && run.end() <= completeTo;
    outcome.missing += missing.cardinality();
    if (!missing.isEmpty()) {
      outcome.unreachable.addAll(unreachable);
    }
  }

  /** A block that has left its object may have moved to a preserved version. */
  private BitSet stillReferenced(BlockRun run) {
    BitSet referenced = new BitSet();
    if (isCoded(run)) {
      return referenced; // no copy is needed any more
    }
    for (ReferencedBlockIndex.Entry record :
        copy.index().withVersions(run.outcome().object().key())) {
      BlockMap now = BlockMap.decode(record.value());
      for (int k = 0; k < run.blocks(); k++) {
        if (now.location(run.first() + k) == run.map().location(run.first() + k)) {
          referenced.set(k);
        }
      }
    }
    return referenced;
  }

  private void write(BlockRun run, MemorySegment good) throws IOException {
    try {
      copy.space().claim(run.bytes());
    } catch (ObjectStoreException e) {
      throw new IOException(e.detail(), e);
    }
    SegmentFileHandle file = files.get(run.segment());
    if (file == null) {
      file = copy.disk().openOrCreate(run.segment());
      files.put(run.segment(), file);
    }
    written.add(run.segment());
    if (run.bytes() >= WRITE_THROUGH_BYTES) {
      file.writeThrough(run.offset(), good.asByteBuffer());
    } else {
      file.write(run.offset(), good.asByteBuffer());
    }
  }

  /**
   * Completes the repairs and makes them durable.
   *
   * @param syncsAll whether to sync blocks that verified too; no sync may have covered them yet
   */
  public List<Outcome> finish(boolean syncsAll) throws IOException {
    repairAll();
    for (Map.Entry<Integer, SegmentFileHandle> file : files.entrySet()) {
      if (syncsAll || written.contains(file.getKey())) {
        file.getValue().force();
      }
    }
    return outcomes;
  }

  @Override
  public void close() throws IOException {
    confined.close();
    if (shared != null) {
      shared.close();
    }
    for (SegmentFileHandle file : files.values()) {
      file.close();
    }
  }
}

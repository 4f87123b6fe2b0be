package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotSet;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * The part of one commit of a file that concerns preserved versions. The commit's builder reports
 * each object that it changes, and blocks that a snapshot needs then move to a {@link
 * PreservedVersion} instead of being freed. Closing the instance before {@link #watch} abandons the
 * commit. Not thread-safe.
 */
final class VersionCommit implements AutoCloseable {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /**
   * Further inline blocks go to a segment, which keeps a commit within a replica set's proposal.
   */
  private static final int MAX_INLINE_PER_COMMIT = 32;

  /** The limit of one commit on a full disk, where only the index has space. */
  private static final int MAX_INLINE_WITHOUT_SPACE = 96;

  /** Inline blocks of a version that fit neither on the disk nor into the commit. */
  record Overflow(VersionId id, List<Integer> blocks) {}

  private final ObjectStore store;
  private final FileId file;
  private final SnapshotSet set;
  private final Runnable beforeAllocation;
  private final Set<Long> adopted = new HashSet<>();
  private final Set<Integer> segments = new HashSet<>();
  private final BlockExtentList appended = new BlockExtentList();
  private final Map<VersionId, BitSet> added = new LinkedHashMap<>();
  private int snapshot;
  private int inlineBlocks;
  private long bytes;
  private boolean isSubmitted;
  private Optional<Overflow> overflow = Optional.empty();

  /**
   * Starts a commit that preserves blocks for the newest snapshot.
   *
   * @param beforeAllocation runs before a block is allocated in a segment
   */
  VersionCommit(ObjectStore store, FileId file, Runnable beforeAllocation) {
    this.store = store;
    this.file = file;
    this.beforeAllocation = beforeAllocation;
    this.set = store.snapshotSets().acquire(file.volume());
    this.snapshot = set.newest();
  }

  SnapshotSet set() {
    return set;
  }

  /** Makes the changes count as older than all snapshots with a higher number. */
  void limitTo(int lastSnapshot) {
    snapshot = set.newestUpTo(lastSnapshot);
  }

  /**
   * Preserves the blocks of an object that the commit replaces or removes.
   *
   * @param record the file's record in the index
   * @param next the object's new map, which is empty if the object is removed
   */
  void preserve(
      OsdFileLifecycleRecord record, long object, BlockMap next, PerFileObjectIndexUpdate change)
      throws ObjectStoreException {
    if (snapshot == 0) {
      return;
    }
    List<PreservedVersion> versions =
        store.index().readVersions(file, v -> v.of(file, object, snapshot, set.last()));
    BitSet uncovered = PreservedVersion.coveredBy(versions.stream());
    uncovered.flip(0, BlockMap.MAX_BLOCKS);
    if (uncovered.isEmpty()) {
      return;
    }
    Optional<BlockMap> indexed = loadCommitted(record, object);
    BlockMap committed = indexed.orElseGet(() -> BlockMap.create(0));
    if (committed.isPossiblyIncomplete()) {
      committed.resolvePossibleLoss(BlockMap.MAX_BLOCKS);
    }
    BitSet blocks = new BitSet();
    uncovered.stream().filter(b -> !next.isUnchangedFrom(committed, b)).forEach(blocks::set);
    // The first step of a truncate must list the file as changed, even if it finds only holes.
    if (!blocks.isEmpty() || (indexed.isPresent() && committed.isEmpty())) {
      // Holes cost nothing. With them covered, appends need not touch the version again.
      uncovered.stream().filter(committed::isHole).forEach(blocks::set);
      VersionId id = new VersionId(object, snapshot);
      add(
          versions.stream()
              .filter(v -> v.id().equals(id))
              .findAny()
              .orElseGet(() -> PreservedVersion.empty(id)),
          committed,
          blocks,
          change);
    }
  }

  /**
   * An object that a truncate has removed but not purged is still subject to the losses before that
   * truncate.
   */
  private Optional<BlockMap> loadCommitted(OsdFileLifecycleRecord record, long object)
      throws ObjectStoreException {
    Optional<BlockMap> map = store.index().load(file, record, object);
    return map.isPresent() && record.intactFrom().isPresent()
        ? store.index().load(file, record.withoutIntactFrom(), object)
        : map;
  }

  /**
   * Records that holes in the snapshots so far may be lost objects, which the live file is about to
   * forget.
   */
  void preservePossibleLoss(PerFileObjectIndexUpdate change) throws ObjectStoreException {
    addFlag(PreservedVersion.POSSIBLE_LOSS, change);
  }

  /**
   * Records that the snapshots beyond this commit's {@linkplain #limitTo limit} lack the file. If
   * it was still open, they may have versions of it, which only earlier snapshots read.
   */
  void preserveLastSnapshot(PerFileObjectIndexUpdate change) throws ObjectStoreException {
    if (snapshot < set.last() && store.mayExtendVersions()) {
      addFlag(PreservedVersion.LAST_SNAPSHOT, change);
    }
  }

  private void addFlag(long object, PerFileObjectIndexUpdate change) throws ObjectStoreException {
    if (snapshot != 0) {
      BitSet first = new BitSet();
      first.set(0);
      add(
          PreservedVersion.empty(new VersionId(object, snapshot)),
          BlockMap.create(0),
          first,
          change);
    }
  }

  /**
   * Adds blocks of a map to a version that does not cover them yet. The version takes over those in
   * segments.
   */
  void add(PreservedVersion version, BlockMap from, BitSet blocks, PerFileObjectIndexUpdate change)
      throws ObjectStoreException {
    List<Integer> inline = blocks.stream().filter(b -> isIntactInline(from, b)).boxed().toList();
    boolean changesInline = false;
    if (!inline.isEmpty()) {
      BlockMap own = store.index().readVersions(file, v -> v.withInline(file, version)).map();
      int written = inline.size() + (own.isStaged() ? 0 : own.inlineBlocks().size());
      changesInline =
          (written <= InlineDataPolicy.MAX_BLOCKS
                  && !own.isStaged()
                  && inlineBlocks + written <= MAX_INLINE_PER_COMMIT)
              || !moveToSegments(from, inline);
      inlineBlocks += changesInline ? written : 0;
      if (inlineBlocks > MAX_INLINE_WITHOUT_SPACE) {
        if (store.mayExtendVersions()) {
          overflow = Optional.of(new Overflow(version.id(), inline));
        }
        throw new ObjectStoreException(Errno.ENOSPC, "the OSD's disk is full");
      }
    }
    blocks.stream()
        .forEach(
            b -> {
              version.map().copyBlock(from, b);
              if (from.isStored(b)) {
                adopted.add(from.location(b));
              } else if (from.isInline(b) && !inline.contains(b)) {
                version.map().markLost(b);
              }
            });
    if (changesInline
        && version.map().inlineBlocks().size() > InlineDataPolicy.MAX_BLOCKS
        && store.mayExtendVersions()) {
      version.map().stage(); // one shared record could outgrow a proposal
    }
    version.covered().or(blocks);
    VersionIndex.Update update = VersionIndex.Update.of(version, changesInline);
    change.versions().add(update);
    bytes += update.bytes();
    added.put(version.id(), blocks);
  }

  /** Returns the blocks because of which the commit has failed with ENOSPC, if any. */
  Optional<Overflow> overflow() {
    return overflow;
  }

  /**
   * Copies as many blocks of another commit's overflow to their version as fit. The live object
   * keeps them, so this changes no read, and the other commit has less to preserve when it is
   * repeated.
   */
  void preserveAhead(
      OsdFileLifecycleRecord record, Overflow excess, PerFileObjectIndexUpdate change)
      throws ObjectStoreException {
    VersionId id = excess.id();
    BitSet blocks = new BitSet();
    excess.blocks().stream()
        .limit(MAX_INLINE_WITHOUT_SPACE - InlineDataPolicy.MAX_BLOCKS)
        .forEach(blocks::set);
    add(
        store.index().readVersions(file, v -> v.find(file, id)),
        loadCommitted(record, id.object()).orElseThrow(),
        blocks,
        change);
  }

  /** Whether further objects should be left to the next commit. */
  boolean isFull() {
    return bytes > store.index().maxBatchBytes() / 2 || inlineBlocks >= MAX_INLINE_PER_COMMIT;
  }

  private static boolean isIntactInline(BlockMap map, int block) {
    return map.isInline(block)
        && map.inlineBytes(block)
            .filter(bytes -> ChecksummedBlockIo.checksum(bytes) == map.checksum(block))
            .isPresent();
  }

  /** Returns false if the disk is full. */
  private boolean moveToSegments(BlockMap map, List<Integer> blocks) throws ObjectStoreException {
    beforeAllocation.run();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment all = arena.allocate((long) blocks.size() * BLOCK, BLOCK);
      for (int i = 0; i < blocks.size(); i++) {
        all.asSlice((long) i * BLOCK)
            .copyFrom(MemorySegment.ofArray(map.inlineBytes(blocks.get(i)).orElseThrow()));
      }
      for (int moved = 0; moved < blocks.size(); ) {
        SegmentBlockAllocator.Extent extent =
            new ChecksummedBlockIo(store, file).append(all.asSlice((long) moved * BLOCK), false);
        appended.add(extent.location(0), extent.blocks());
        segments.add(extent.segment().id());
        for (int k = 0; k < extent.blocks(); k++, moved++) {
          map.setStored(
              blocks.get(moved), extent.location(k), all.asSlice((long) moved * BLOCK, BLOCK));
        }
      }
      return true;
    } catch (ObjectStoreException e) {
      if (e.errno() != Errno.ENOSPC) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Returns the segments to force: the given ones, and those with blocks that this commit has
   * written.
   */
  Set<Integer> withSegments(Set<Integer> others) {
    if (segments.isEmpty()) {
      return others;
    }
    Set<Integer> all = new HashSet<>(others);
    all.addAll(segments);
    return all;
  }

  /** Records that the commit was submitted, and returns a stage with its outcome. */
  CompletionStage<Void> watch(CompletionStage<Void> commit) {
    isSubmitted = true;
    var unused =
        commit.whenComplete((done, failure) -> store.snapshotSets().release(file.volume(), set));
    return commit;
  }

  /** Removes from a list the blocks that now belong to a version. */
  BlockExtentList unpreserved(BlockExtentList replaced) {
    return replaced.without(adopted);
  }

  /** Returns the blocks that the commit adds to each version. */
  Map<VersionId, BitSet> added() {
    return added;
  }

  /** Frees the blocks that were written for a commit that the index has refused. */
  void refused() {
    if (!appended.isEmpty()) {
      store.segments().free(appended);
    }
  }

  @Override
  public void close() {
    if (!isSubmitted) {
      store.snapshotSets().release(file.volume(), set);
      refused();
    }
  }
}

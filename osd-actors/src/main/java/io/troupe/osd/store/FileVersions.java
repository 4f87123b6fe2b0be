package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file as its snapshots have it, and builds the index changes that remove or import its
 * preserved versions. Only for the thread of the file's owner.
 */
public final class FileVersions {
  /** The most recently read object. Most reads continue in it. */
  private record ComposedMap(VersionId id, BlockMap map) {}

  private final FileDataHandle objects;
  private final ObjectStore store;
  private final FileId file;
  private @Nullable ComposedMap lastRead;

  FileVersions(FileDataHandle objects, ObjectStore store, FileId file) {
    this.objects = objects;
    this.store = store;
    this.file = file;
  }

  private SnapshotSet set() {
    return store.snapshotSets().current(file.volume());
  }

  /** Returns the number of the volume's newest snapshot, or 0. */
  public int newestSnapshot() {
    return set().newest();
  }

  /** Fails with EBUSY if this store has not heard of the snapshot yet. */
  public void requireKnown(int snapshot) throws ObjectStoreException {
    store.snapshotSets().requireKnown(file.volume(), snapshot);
  }

  /** Returns the operations on all files of the volume in this store. */
  public StoreSnapshotOperations ofStore() {
    return new StoreSnapshotOperations(store, file.volume());
  }

  /**
   * Whether the index still has objects that were truncated before the snapshot. They must be
   * purged before the snapshot is read, and before the file changes again.
   */
  public boolean hasTruncateBefore(int snapshot) {
    PendingTruncates pending = objects.record().pendingTruncates();
    return !pending.isEmpty()
        && !pending.removesFile()
        && snapshot > pending.snapshot()
        && store.follows(SnapshotSafetyRule.PURGE_BEFORE_LATER_SNAPSHOTS);
  }

  // ---- reading; no commit of the file may be in flight

  /**
   * Looks a range up in a snapshot; see {@link StoreSnapshotSets#requireReadable} for the errors.
   */
  public ObjectReadPlan locate(int snapshot, long object, int offset, int length)
      throws ObjectStoreException {
    store.snapshotSets().requireReadable(file, snapshot);
    VersionId id = new VersionId(object, snapshot);
    if (lastRead == null || !lastRead.id().equals(id)) {
      lastRead = new ComposedMap(id, compose(id));
    }
    return new ObjectReadPlan(objects, object, offset, length, lastRead.map(), length);
  }

  /** No object of the snapshot has this number or a higher one. Fails like {@link #locate}. */
  long objectLimit(int snapshot) throws ObjectStoreException {
    store.snapshotSets().requireReadable(file, snapshot);
    requireNoPossibleLoss(snapshot);
    long live = objects.content().objectLimit();
    return after(live == 0 ? Optional.empty() : Optional.of(new VersionId(live - 1, 0)), 1)
            .isEmpty()
        ? live
        : Long.MAX_VALUE;
  }

  /** Starts from the committed map, since unsynced writes came after the snapshot. */
  private BlockMap compose(VersionId id) throws ObjectStoreException {
    BlockMap map =
        store.index().load(file, objects.record(), id.object()).orElseGet(() -> BlockMap.create(0));
    Optional<ObjectStoreException> possibleLoss = possibleLoss(id.snapshot());
    if (possibleLoss.isPresent()) {
      map.withPossibleLoss(possibleLoss);
    }
    return store
        .index()
        .readVersions(
            file,
            index -> {
              for (PreservedVersion version :
                  index.of(file, id.object(), id.snapshot(), set().last())) {
                index.withInline(file, version).covered().stream()
                    .forEach(b -> map.copyBlock(version.map(), b));
              }
              return map;
            });
  }

  /** Returns an error if a truncate after the snapshot has hidden that objects may be missing. */
  private Optional<ObjectStoreException> possibleLoss(int snapshot) throws ObjectStoreException {
    boolean isComplete =
        store.losses().isEmpty()
            || store
                .index()
                .readVersions(
                    file,
                    index -> index.of(file, PreservedVersion.POSSIBLE_LOSS, snapshot, set().last()))
                .isEmpty();
    return isComplete
        ? Optional.empty()
        : Optional.of(
            new ObjectStoreException(
                Errno.EIO,
                "objects of file "
                    + file
                    + " in snapshot "
                    + snapshot
                    + " may be lost; remove that snapshot"));
  }

  private void requireNoPossibleLoss(int snapshot) throws ObjectStoreException {
    Optional<ObjectStoreException> possibleLoss = possibleLoss(snapshot);
    if (possibleLoss.isPresent()) {
      throw possibleLoss.get();
    }
  }

  /** A commit has changed the index. */
  void forgetCached() {
    lastRead = null;
  }

  /** See {@link io.troupe.actors.replica.ReplicaCommand.FindSnapshotExtents}. */
  public ReplicaExtents extents(int snapshot, int since, long first) throws ObjectStoreException {
    store.snapshotSets().requireReadable(file, snapshot);
    if (since != 0) {
      store.snapshotSets().requireReadable(file, since);
    }
    requireNoPossibleLoss(since == 0 ? snapshot : since);
    int limit = store.objectsPerStep();
    List<PreservedVersion> versions =
        after(first == 0 ? Optional.empty() : Optional.of(new VersionId(first - 1, 0)), limit);
    long next = versions.size() < limit ? Long.MAX_VALUE : versions.getLast().id().object() + 1;
    NavigableSet<Long> candidates = new TreeSet<>();
    versions.stream()
        .map(PreservedVersion::id)
        .filter(
            id ->
                since == 0
                    ? id.snapshot() >= snapshot
                    : id.snapshot() >= since && id.snapshot() < snapshot)
        .forEach(id -> candidates.add(id.object()));
    if (next != Long.MAX_VALUE) {
      candidates.add(next - 1); // the page may lack some of its versions
    }
    candidates.remove(PreservedVersion.LAST_SNAPSHOT);
    if (since != 0) {
      return new ReplicaExtents(
          candidates.stream()
              .map(o -> new ReplicaExtents.Extent(o, 0, BlockMap.MAX_BLOCKS * BlockMap.BLOCK_BYTES))
              .toList(),
          next);
    }
    objects.content().requireNoPossibleLoss(first);
    List<ObjectIndex.IndexedObject> live = store.index().first(file, first, store.objectsPerStep());
    live.forEach(o -> candidates.add(o.object()));
    next =
        live.size() < store.objectsPerStep() ? next : Math.min(next, live.getLast().object() + 1);
    List<ReplicaExtents.Extent> extents = new ArrayList<>();
    for (long object : candidates.headSet(next)) {
      if (extents.size() >= FileDataReader.EXTENTS_PER_REPLY) {
        return new ReplicaExtents(extents, object);
      }
      FileDataReader.addExtents(object, compose(new VersionId(object, snapshot)), extents);
    }
    return new ReplicaExtents(extents, next);
  }

  private List<PreservedVersion> after(Optional<VersionId> last, int limit)
      throws ObjectStoreException {
    boolean hasNone = set().version() == 0 && store.losses().isEmpty();
    return hasNone
        ? List.of()
        : store.index().readVersions(file, index -> index.after(file, last, limit));
  }

  boolean isEmpty() throws ObjectStoreException {
    return after(Optional.empty(), 1).isEmpty();
  }

  // ---- removing

  /**
   * Adds the deletion of some versions after the given one, and returns the last of them unless
   * none remains.
   */
  Optional<VersionId> purge(
      Optional<VersionId> last, PerFileObjectIndexUpdate change, BlockExtentList freed)
      throws ObjectStoreException {
    List<PreservedVersion> versions = after(last, store.objectsPerStep());
    for (PreservedVersion version : versions) {
      version.map().addStoredTo(freed);
      change.versions().add(VersionIndex.Update.deleting(version));
    }
    return versions.size() < store.objectsPerStep()
        ? Optional.empty()
        : Optional.of(versions.getLast().id());
  }

  /** Adds the removal of those blocks of a version that no snapshot needs. */
  void trim(SnapshotSet set, VersionId id, PerFileObjectIndexUpdate change, BlockExtentList freed)
      throws ObjectStoreException {
    for (PreservedVersion version :
        store
            .index()
            .readVersions(
                file, index -> index.of(file, id.object(), id.snapshot(), id.snapshot()))) {
      BitSet obsolete = obsolete(set, id);
      obsolete.and(version.covered());
      if (!obsolete.isEmpty()) {
        BlockMap map = version.map();
        // A large shared record, which a full disk causes before protocol 20, is not rewritten: the
        // commit could outgrow a proposal, and readers ignore the surplus blocks.
        long keptInline =
            version.covered().stream().filter(b -> map.isInline(b) && !obsolete.get(b)).count();
        boolean changesInline =
            obsolete.stream().anyMatch(map::isInline) && keptInline <= InlineDataPolicy.MAX_BLOCKS;
        if (changesInline && !map.isStaged()) {
          store.index().readVersions(file, index -> index.withInline(file, version));
        }
        obsolete.stream()
            .forEach(
                b -> {
                  if (map.isStored(b) && !map.isLost(b)) {
                    freed.add(map.location(b), 1);
                  }
                  map.makeHole(b);
                });
        version.covered().andNot(obsolete);
        change.versions().add(VersionIndex.Update.of(version, changesInline));
      }
    }
  }

  /**
   * Returns the blocks that no snapshot reads from a version, because it has none before it or
   * finds them in an older version.
   */
  private BitSet obsolete(SnapshotSet set, VersionId id) throws ObjectStoreException {
    int reader = set.newestUpTo(id.snapshot());
    BitSet blocks = new BitSet();
    if (id.snapshot() > set.last() || reader == id.snapshot()) {
      return blocks;
    }
    if (reader == 0 || !store.follows(SnapshotSafetyRule.KEEP_SHARED_VERSIONS)) {
      blocks.set(0, BlockMap.MAX_BLOCKS);
      return blocks;
    }
    return PreservedVersion.coveredBy(
        store
            .index()
            .readVersions(file, index -> index.of(file, id.object(), reader, id.snapshot() - 1))
            .stream());
  }

  // ---- migration

  /**
   * Fails with EIO if the index may have lost something that a snapshot of the file needs. Such a
   * file must not migrate, because a loss is known only to the store that has had it.
   */
  public void requireIntact() throws ObjectStoreException {
    if (newestSnapshot() != 0) {
      int oldest = set().oldestAfter(0);
      store.snapshotSets().requireNoLoss(file, oldest);
      requireNoPossibleLoss(oldest);
    }
  }

  /**
   * Returns the covered blocks of some versions after the given one, in order; nothing at the end.
   */
  public SequencedMap<VersionId, BitSet> list(Optional<VersionId> last)
      throws ObjectStoreException {
    requireIntact();
    SequencedMap<VersionId, BitSet> found = new LinkedHashMap<>();
    after(last, store.objectsPerStep())
        .forEach(version -> found.put(version.id(), version.covered()));
    return found;
  }

  /**
   * Selects for another OSD as many of the wanted blocks as fit into one transfer. A sync or purge
   * may be in flight, since it only adds blocks.
   */
  public VersionTransfer export(Map<VersionId, BitSet> wanted) throws ObjectStoreException {
    return store
        .index()
        .readVersions(
            file,
            index -> {
              VersionTransfer transfer = new VersionTransfer();
              for (Iterator<Map.Entry<VersionId, BitSet>> i = wanted.entrySet().iterator();
                  i.hasNext() && !transfer.isFull(); ) {
                Map.Entry<VersionId, BitSet> next = i.next();
                transfer.add(
                    objects.blocks(),
                    index.withInline(file, index.find(file, next.getKey())),
                    next.getValue());
              }
              return transfer;
            });
  }

  /**
   * Adds the blocks of a {@link VersionTransfer} that are needed and missing here.
   *
   * @throws ObjectStoreException EBUSY for a version of an unknown snapshot, which reads would
   *     overlook
   */
  void receive(MemorySegment payload, VersionCommit commit, PerFileObjectIndexUpdate change)
      throws ObjectStoreException {
    for (PreservedVersion sent : VersionTransfer.decode(payload)) {
      if (!sent.covered().isEmpty()) {
        requireKnown(sent.id().snapshot());
      }
      PreservedVersion own = store.index().readVersions(file, index -> index.find(file, sent.id()));
      BitSet blocks = sent.covered();
      blocks.andNot(own.covered());
      blocks.andNot(obsolete(commit.set(), sent.id()));
      if (!blocks.isEmpty()) {
        commit.add(own, sent.map(), blocks, change);
      }
    }
  }
}

package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.lsm.Durability;
import io.troupe.osd.coding.CodedDisk;
import io.troupe.transport.ReadRedirect;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** The clients of a {@link SimCodedSet}, with a model of what they must read. */
final class SimCodedFiles {
  private static final int FILES = 3;
  private static final int OBJECTS = 2;
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int BLOCKS_PER_OBJECT = 16;
  private static final int OBJECT = BLOCKS_PER_OBJECT * BLOCK;
  private static final int MAX_SNAPSHOTS = 2;
  private static final byte[] ZEROS = new byte[BLOCK];

  private final class File {
    final FileId id = new FileId(new VolumeId(new UUID(7, 7)), nextInode++);

    /** The blocks of each snapshot. */
    final Map<Integer, List<byte[]>> snapshots = new TreeMap<>();

    List<byte[]> synced = Collections.nCopies(OBJECTS * BLOCKS_PER_OBJECT, ZEROS);
    List<byte[]> current = new ArrayList<>(synced);
    FileDataHandle handle;

    File() throws ObjectStoreException {
      handle = set.master().store.open(id);
    }
  }

  private final Random random;
  private final SimCodedSet set;

  /** Whether the faults so far explain a refused commit or write. */
  private final BooleanSupplier mayRefuse;

  private final List<File> files = new ArrayList<>();
  private SnapshotSet snapshots = SnapshotSet.NONE;
  private long nextInode = 2;

  SimCodedFiles(Random random, SimCodedSet set, BooleanSupplier mayRefuse)
      throws ObjectStoreException {
    this.random = random;
    this.set = set;
    this.mayRefuse = mayRefuse;
    while (files.size() < FILES) {
      files.add(new File());
    }
  }

  private File any() {
    return files.get(random.nextInt(FILES));
  }

  /** Opens the files at a new master, which has only what was synced. */
  void reopen() throws ObjectStoreException {
    for (File file : files) {
      file.handle = set.master().store.open(file.id);
      file.current = new ArrayList<>(file.synced);
    }
  }

  void write() {
    File file = any();
    int object = random.nextInt(OBJECTS);
    int first = random.nextInt(3) == 0 ? 0 : random.nextInt(BLOCKS_PER_OBJECT);
    byte[] bytes = new byte[(1 + random.nextInt(BLOCKS_PER_OBJECT - first)) * BLOCK];
    try {
      if (random.nextInt(8) == 0) {
        file.handle.punch(object, first * BLOCK, bytes.length);
      } else {
        new SplittableRandom(random.nextLong()).nextBytes(bytes);
        ChecksumCollisions.sprinkle(bytes);
        file.handle.write(object, first * BLOCK, MemorySegment.ofArray(bytes));
      }
    } catch (ObjectStoreException e) {
      assertThat(e.errno() == Errno.ENOSPC && mayRefuse.getAsBoolean()).as(e.detail()).isTrue();
      return;
    }
    for (int k = 0; k < bytes.length / BLOCK; k++) {
      file.current.set(
          object * BLOCKS_PER_OBJECT + first + k,
          Arrays.copyOfRange(bytes, k * BLOCK, (k + 1) * BLOCK));
    }
  }

  void sync() {
    sync(any());
  }

  void syncAll() {
    files.forEach(this::sync);
  }

  private void sync(File file) {
    if (commits(file, file.handle.sync(Durability.SYNC))) {
      file.synced = List.copyOf(file.current);
    }
  }

  /** Lets the commit of a sync time out. The master must change next. */
  void syncWithUnknownOutcome() {
    File file = any();
    BooleanSupplier before = set.timesOut;
    set.decideCommit(true);
    set.timesOut = () -> true;
    var unused = file.handle.sync(Durability.SYNC);
    set.timesOut = before;
    if (set.decideCommit(random.nextBoolean())) {
      file.synced = List.copyOf(file.current);
    }
  }

  private boolean commits(File file, CompletionStage<Void> commit) {
    CompletableFuture<Void> done = commit.toCompletableFuture();
    if (done.isCompletedExceptionally()) {
      assertThat(done.exceptionNow()).hasCauseInstanceOf(NoQuorumException.class);
      assertThat(mayRefuse.getAsBoolean()).as("a commit may be refused").isTrue();
      file.handle.notCommitted();
      return false;
    }
    FileDataHandleSteps.done(file.handle, done);
    return true;
  }

  /** Truncates to a random size. An unaligned one requires a read and a write of the last block. */
  void truncate(BooleanSupplier mayBeBusy) throws ObjectStoreException {
    File file = any();
    int size =
        random.nextBoolean()
            ? random.nextInt(OBJECTS * OBJECT)
            : BLOCK * random.nextInt(OBJECTS * BLOCKS_PER_OBJECT);
    try {
      if (!commits(
          file,
          file.handle.truncate(file.handle.truncateEpoch() + 1, size, OBJECT, snapshots.last()))) {
        return;
      }
    } catch (ObjectStoreException e) {
      assertThat(
              e.errno() == Errno.ENOSPC
                  ? mayRefuse.getAsBoolean()
                  : e.errno() == Errno.EBUSY && mayBeBusy.getAsBoolean())
          .as(e.detail())
          .isTrue();
      return;
    }
    for (int b = size / BLOCK; b < file.current.size(); b++) {
      file.current.set(
          b,
          Arrays.copyOf(Arrays.copyOf(file.current.get(b), Math.max(0, size - b * BLOCK)), BLOCK));
    }
    file.synced = List.copyOf(file.current);
    purge(file);
  }

  private static void purge(File file) throws ObjectStoreException {
    while (file.handle.needsPurge()) {
      FileDataHandleSteps.done(file.handle, file.handle.purge());
    }
  }

  /** Deletes a file with its versions, and creates another. */
  void delete() throws ObjectStoreException {
    File file = any();
    if (commits(file, file.handle.delete())) {
      purge(file);
      file.handle.release();
      files.set(files.indexOf(file), new File());
    }
  }

  void takeSnapshot() {
    syncAll();
    if (snapshots.live().size() < MAX_SNAPSHOTS
        && files.stream().noneMatch(file -> file.handle.isDirty())) {
      snapshots = SnapshotRequests.plusOne(snapshots);
      SnapshotRequests.install(any().handle, () -> false, snapshots);
      files.forEach(file -> file.snapshots.put(snapshots.last(), file.synced));
    }
  }

  void removeSnapshot() throws ObjectStoreException {
    if (snapshots.live().isEmpty()) {
      return;
    }
    int removed = snapshots.live().get(random.nextInt(snapshots.live().size()));
    snapshots = SnapshotRequests.without(snapshots, removed);
    SnapshotRequests.install(any().handle, () -> false, snapshots);
    for (File file : files) {
      file.snapshots.remove(removed);
      List<VersionId> versions =
          List.copyOf(file.handle.versions().list(Optional.empty()).keySet());
      FileDataHandleSteps.done(file.handle, file.handle.trimVersions(versions));
    }
  }

  /**
   * Reads a random range of a file or snapshot.
   *
   * @param mayBeBusy is asked after a read has failed with EBUSY
   */
  void read(BooleanSupplier mayBeBusy) {
    File file = any();
    int snapshot = snapshots.last() == 0 ? 0 : 1 + random.nextInt(snapshots.last());
    int first = random.nextInt(BLOCKS_PER_OBJECT);
    try {
      read(
          file,
          file.snapshots.containsKey(snapshot) && random.nextBoolean() ? snapshot : 0,
          random.nextInt(OBJECTS),
          first,
          1 + random.nextInt(BLOCKS_PER_OBJECT - first));
    } catch (ObjectStoreException e) {
      assertThat(e.errno() == Errno.EBUSY && mayBeBusy.getAsBoolean()).as(e.detail()).isTrue();
    }
  }

  private void read(File file, int snapshot, int object, int first, int blocks)
      throws ObjectStoreException {
    ObjectReadPlan plan =
        snapshot == 0
            ? file.handle.content().locate(object, first * BLOCK, blocks * BLOCK)
            : file.handle.versions().locate(snapshot, object, first * BLOCK, blocks * BLOCK);
    MemorySegment is = plan.read(MemorySegment.ofArray(new byte[plan.scratchBytes()]));
    List<byte[]> expected = file.snapshots.getOrDefault(snapshot, file.current);
    for (int k = 0; k < blocks; k++) {
      if (is.asSlice((long) k * BLOCK, BLOCK)
              .mismatch(MemorySegment.ofArray(expected.get(object * BLOCKS_PER_OBJECT + first + k)))
          >= 0) {
        throw new AssertionError(
            "block %d of object %d of %s differs in snapshot %d"
                .formatted(first + k, object, file.id, snapshot));
      }
    }
    if (plan.segmentRuns().map(set.master().disk::locate).orElse(null)
        instanceof CodedDisk.ShardRuns redirect) {
      requireShardsHave(redirect, is);
    }
  }

  /** A redirect must lead to the right blocks, unless a fault has damaged them. */
  private void requireShardsHave(CodedDisk.ShardRuns redirect, MemorySegment expected) {
    long at = 0;
    for (ReadRedirect.BlockRun run : redirect.runs()) {
      long bytes = (long) run.checksums().length * BLOCK;
      assertThat(
              MemorySegment.ofArray(set.client.sent(run.segment()))
                  .asSlice((long) run.firstBlock() * BLOCK, bytes)
                  .mismatch(expected.asSlice(at, bytes)))
          .isNegative();
      at += bytes;
    }
  }

  void readAll() throws ObjectStoreException {
    for (File file : files) {
      for (int object = 0; object < OBJECTS; object++) {
        read(file, 0, object, 0, BLOCKS_PER_OBJECT);
        for (int snapshot : file.snapshots.keySet()) {
          read(file, snapshot, object, 0, BLOCKS_PER_OBJECT);
        }
      }
    }
  }

  /** Runs what {@code troupe check} runs, and expects it to find nothing. */
  void check() throws ObjectStoreException {
    for (File file : files) {
      for (long next = 0; next != Long.MAX_VALUE; ) {
        ReplicaExtents checked = file.handle.check(next);
        assertThat(checked.damaged() + checked.notCompared()).isZero();
        next = checked.nextObject();
      }
    }
  }
}

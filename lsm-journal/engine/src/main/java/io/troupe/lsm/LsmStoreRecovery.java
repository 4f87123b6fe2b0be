package io.troupe.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SlabPool;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import io.troupe.lsm.wal.WalCleanCloseMarker;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalReplay;
import io.troupe.lsm.wal.WalSegmentPool;
import io.troupe.lsm.wal.WalSegments;
import io.troupe.lsm.wal.WalWriter;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Opens a store: loads the manifest, replays the unflushed log, and starts a new manifest and
 * segment. Nothing is ever appended to a file that an earlier process wrote.
 */
final class LsmStoreRecovery {

  /**
   * The recovered state and the resources opened for writing.
   *
   * @param declared ids of the indices declared in the manifest or log
   * @param memtables the replayed log, newest first
   */
  record RecoveredState(
      LsmIndexRegistry indexRegistry,
      BitSet declared,
      LsmDiskReserveGuard space,
      WalSegmentPool pool,
      WalSegments log,
      WalWriter wal,
      ManifestLog manifest,
      LsmTreeVersion version,
      List<Memtable> memtables,
      SlabPool slabs,
      Losses losses,
      long lastSequence,
      long nextFile) {}

  private final Disk disk;
  private final StoreOptions options;
  private final LsmIndexRegistry indexRegistry = new LsmIndexRegistry();
  private final BitSet declared = new BitSet();
  private final List<Memtable> memtables = new ArrayList<>();
  private final SlabPool slabs;

  LsmStoreRecovery(Disk disk, StoreOptions options, LsmNativeMemoryBudget memory) {
    this.disk = disk;
    this.options = options;
    this.slabs = new SlabPool(options.memtableBytes(), memory);
  }

  /**
   * The on-disk state, read and verified without modifying it.
   *
   * @param version empty if the directory has never held a store
   * @param segments numbers of all log segments
   * @param files numbers of all table files, including orphans
   * @param memtables the replayed log, newest first
   * @param log the end of the log
   */
  record LoadedState(
      Optional<LsmTreeVersion> version,
      List<Long> segments,
      List<Long> files,
      List<Memtable> memtables,
      WalReplay.Replayed log) {
    long lastSequence() {
      return log.lastSequence();
    }
  }

  LoadedState load() throws IOException {
    StoreCopyWriter.rejectUnfinished(disk);
    Optional<LsmTreeVersion> loaded = ManifestLog.load(disk);
    List<Long> segments = WalReplay.segments(disk);
    List<Long> files =
        disk.list().stream().map(SstableFormat::number).flatMap(Optional::stream).toList();
    if (loaded.isEmpty() && !(segments.isEmpty() && files.isEmpty())) {
      throw new CorruptionException(
          "CURRENT", 0, "the file is missing, although the directory has tables or log segments");
    }
    LsmTreeVersion version = loaded.orElse(LsmTreeVersion.empty());
    for (Index index : version.indices()) {
      indexRegistry.add(index);
      declared.set(index.id());
    }
    for (SstableMetadata table : version.all()) {
      if (!files.contains(table.number())) {
        throw new CorruptionException(
            SstableFormat.fileName(table.number()), 0, "the table is missing");
      }
    }
    WalReplay.Replayed log =
        WalReplay.replay(disk, version.walFrom(), version.flushedSequence(), this::visitor);
    long known = WalCleanCloseMarker.read(disk);
    if (log.lastSequence() < known) {
      long newest = segments.isEmpty() ? version.walFrom() : segments.getLast();
      throw new CorruptionException(
          WalReplay.fileName(newest), 0, WalCleanCloseMarker.missing(log.lastSequence(), known));
    }
    memtables.removeIf(Memtable::isEmpty);
    return new LoadedState(loaded, segments, files, List.copyOf(memtables.reversed()), log);
  }

  SlabPool slabs() {
    return slabs;
  }

  /** The indices that {@link #load} found. */
  LsmIndexRegistry indices() {
    return indexRegistry;
  }

  RecoveredState open(LongSupplier nanoClock) throws IOException {
    LoadedState loaded = load();
    Losses losses = Losses.load(disk);
    var space = new LsmDiskReserveGuard(disk, options.reserveBytes(), nanoClock);
    space.retryWithReserve(
        () -> {
          ManifestLog.secure(disk); // files are about to be deleted based on the manifest
          WalReplay.secure(disk, loaded.log().unproven());
          return loaded;
        });
    WalReplay.deleteLeftovers(disk);
    LsmTreeVersion version = loaded.version().orElse(LsmTreeVersion.empty());
    List<Long> segments = loaded.segments();
    List<Long> files = loaded.files();
    deleteOrphans(version, files);
    space.invalidate();
    long last = loaded.lastSequence();

    // Later segments were preallocated by the previous process but never written, and can be
    // reused.
    long nextSegment = loaded.log().unused();
    long nextFile =
        Math.max(
            version.nextFile(),
            1
                + Math.max(
                    ManifestLog.highestNumber(disk), files.stream().max(Long::compare).orElse(0L)));
    LsmTreeVersion current =
        version.apply(
            new VersionEdit(
                List.of(),
                List.of(),
                List.of(),
                0,
                memtables.isEmpty() ? nextSegment : 0,
                nextFile + 1));
    ManifestLog manifest =
        space.retryWithReserve(() -> ManifestLog.create(disk, current, nextFile));
    var pool = new WalSegmentPool(disk, options.walSegmentBytes(), nextSegment);
    pool.adopt();
    var log = new WalSegments(pool, options.walSegmentBytes(), options.walRetainBytes());
    long oldest = WalReplay.found(disk, current.walFrom(), nextSegment, last, log);
    for (long segment : segments.reversed()) {
      if (segment >= nextSegment) {
        pool.recycle(WalReplay.fileName(segment));
        // Sync each step, highest segment first, so that power loss cannot leave a gap.
        disk.sync();
      } else if (segment < oldest) {
        pool.recycle(WalReplay.fileName(segment));
      }
    }
    disk.sync(); // the rename must be durable before a recycled file gets a new header
    log.release(current.walFrom(), space.hasFreeSpace(0));
    WalWriter wal = space.retryWithReserve(() -> new WalWriter(pool, log, last));
    return new RecoveredState(
        indexRegistry,
        declared,
        space,
        pool,
        log,
        wal,
        manifest,
        current,
        loaded.memtables(),
        slabs,
        losses,
        last,
        nextFile + 1);
  }

  /**
   * Deletes unreferenced tables: outputs of unfinished flushes or compactions, and leftover inputs.
   */
  private void deleteOrphans(LsmTreeVersion version, List<Long> files) throws IOException {
    List<Long> known = version.all().stream().map(SstableMetadata::number).toList();
    for (long file : files) {
      if (!known.contains(file)) {
        disk.delete(SstableFormat.fileName(file));
      }
    }
  }

  private WalFormat.Visitor visitor(long segment) {
    return (sequence, epoch, operations) -> {
      Memtable memtable = memtable(segment);
      while (operations.next()) {
        if (operations.kind() == WalFormat.DECLARE) {
          declare(operations, memtable);
        } else if (LsmEntryType.isKnown(operations.kind())
            || operations.kind() == WriteBatchCodec.DELETE_RANGE) {
          memtable.put(operations, sequence);
        } else {
          throw new CorruptionException(
              WalReplay.fileName(segment),
              operations.start(),
              "operation of unknown kind " + operations.kind());
        }
      }
      memtable.wrote(sequence);
    };
  }

  private void declare(WriteBatchCodec operation, Memtable memtable) {
    String name = new String(operation.array(), operation.keyAt(), operation.keyLength(), UTF_8);
    Index index = indexRegistry.add(new Index(name, operation.index()));
    if (!declared.get(index.id())) {
      declared.set(index.id());
      memtable.declare(index);
    }
  }

  private Memtable memtable(long segment) {
    if (memtables.isEmpty() || memtables.getLast().bytes() >= options.memtableBytes()) {
      memtables.add(new Memtable(segment, slabs));
    }
    return memtables.getLast();
  }
}

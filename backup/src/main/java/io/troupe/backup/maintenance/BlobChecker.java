package io.troupe.backup.maintenance;

import io.troupe.backup.Progress;
import io.troupe.backup.TaskGroup;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.FileFault;
import io.troupe.backup.repository.PackId;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.Repository;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Reads, decodes and checks blobs in the background, and remembers the faulty ones. Only one thread
 * may call it.
 */
final class BlobChecker implements AutoCloseable {
  private static final int MAX_BATCH_BLOBS = 16_384;

  /** Beyond this many, a further damaged blob marks its whole pack. */
  private static final int MAX_DAMAGED_BLOBS = 100_000;

  private final Repository repository;
  private final Progress progress;
  private final TaskGroup checks =
      new TaskGroup(Math.clamp(Runtime.getRuntime().availableProcessors(), 4, 16));
  private final List<BlobRef> batch = new ArrayList<>();
  private final Set<BlobRef> damagedBlobs = ConcurrentHashMap.newKeySet();
  private final Set<PackId> damagedPacks = ConcurrentHashMap.newKeySet();
  private final Map<PackId, FileFault> unavailablePacks = new ConcurrentHashMap<>();

  BlobChecker(Repository repository, Progress progress) {
    this.repository = repository;
    this.progress = progress;
  }

  void add(BlobRef blob) {
    batch.add(blob);
    if (batch.size() == MAX_BATCH_BLOBS) {
      startBatch();
    }
  }

  /** Waits until all blobs are checked, and returns one of the packs that have faults. */
  Optional<PackId> awaitFaultyPack() {
    startBatch();
    checks.awaitAll();
    return Stream.concat(
            unavailablePacks.keySet().stream(), damagedBlobs.stream().map(BlobRef::pack))
        .findAny();
  }

  void markDamaged(BlobRef blob) {
    if (damagedBlobs.size() < MAX_DAMAGED_BLOBS) {
      damagedBlobs.add(blob);
    } else {
      damagedPacks.add(blob.pack());
    }
  }

  boolean isFaulty(BlobRef blob) {
    return unavailablePacks.containsKey(blob.pack())
        || damagedPacks.contains(blob.pack())
        || damagedBlobs.contains(blob);
  }

  /** Returns what is wrong with a pack that has a faulty blob. */
  FileFault faultOf(PackId pack) {
    return unavailablePacks.getOrDefault(pack, FileFault.DAMAGED);
  }

  private void startBatch() {
    PackRange.group(batch, blob -> blob).forEach(group -> checks.start(1, () -> check(group)));
    batch.clear();
  }

  private void check(PackRange.Group<BlobRef> group) {
    PackRange range;
    try {
      range = group.read(repository);
    } catch (DamagedFileException e) {
      unavailablePacks.put(group.pack(), e.fault());
      return;
    }
    for (BlobRef blob : group.items()) {
      try {
        var unused = range.content(blob);
      } catch (DamagedFileException e) {
        markDamaged(blob);
      }
      progress.addBytes(blob.storedBytes());
    }
  }

  @Override
  public void close() {
    checks.close();
  }
}

package io.troupe.osd.replicaset;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.osd.store.BackgroundDataScrubber;
import io.troupe.osd.store.DirectorySegmentDisk;
import io.troupe.osd.store.OsdDiskReserveGuard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.Behavior;

/**
 * The shard files that this OSD holds, in one directory for each set. It need not be a member of
 * these sets. Thread-safe.
 */
final class LocalShardStore {
  private final Path directory;
  private final long reserveBytes;
  private final BackgroundDataScrubber scrubber;
  private final Map<Integer, LocalReplicaDisk> disks = new ConcurrentHashMap<>();

  LocalShardStore(Path directory, long reserveBytes, BackgroundDataScrubber scrubber) {
    this.directory = directory;
    this.reserveBytes = reserveBytes;
    this.scrubber = scrubber;
  }

  Collection<LocalReplicaDisk> disks() {
    return disks.values();
  }

  /**
   * Whether any shard file has data, including those that no master has asked for since the start.
   */
  boolean hasShards() {
    if (Files.notExists(directory)) {
      return false;
    }
    try (Stream<Path> shards =
        Files.find(
            directory,
            2,
            (path, file) ->
                file.isRegularFile()
                    && file.size() > 0
                    && String.valueOf(path.getFileName()).startsWith("segment-"))) {
      return shards.findAny().isPresent();
    } catch (IOException | UncheckedIOException e) {
      return true; // for example, a file was deleted meanwhile; the next call decides
    }
  }

  /** Creates the entity of a shard file; see {@link SegmentReplicaEntity#create}. */
  Behavior<ReplicaCommand> entity(ReplicaSetSegmentId shard, Executor blocking, Executor reading)
      throws IOException {
    DirectorySegmentDisk files =
        DirectorySegmentDisk.in(directory.resolve(Integer.toString(shard.set())));
    LocalReplicaDisk disk =
        disks.computeIfAbsent(
            shard.set(),
            set -> new LocalReplicaDisk(files, ThreadLocalRandom.current().nextLong()));
    // Only the master knows whether a shard replaces another, so it applies the limit for new ones.
    return SegmentReplicaEntity.create(
        disk,
        shard.shardFile(),
        blocking,
        reading,
        new Callbacks(),
        reserveBytes,
        OsdDiskReserveGuard.Purpose.REPLACEMENT);
  }

  /** After this, nothing changes a directory that the next process may own. */
  void close() {
    disks.values().forEach(LocalReplicaDisk::retire);
  }

  private final class Callbacks implements SegmentReplicaEntity.MemberCallbacks {
    @Override
    public ReplicaStatusReport report() throws IOException {
      throw new IOException("shards have no recovery status");
    }

    @Override
    public void recordActivity() {
      scrubber.recordActivity();
    }

    /** No other OSD has the same data. */
    @Override
    public boolean acceptsRedirect(long load, int bytes) {
      return true;
    }

    @Override
    public Result<ReplicaScrubResult> check(ReplicaCommand.CheckCopy request) {
      return Result.failed(Errno.EINVAL, "shards are verified by the master of their set");
    }
  }
}

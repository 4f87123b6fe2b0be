package io.troupe.osd.migration;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.time.Deadline;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.osd.paths.DamagedFileReporter;
import io.troupe.osd.paths.InodePathResolver;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/** Sends an OSD's drain and path lookup requests to the cluster's MRCs. */
public record OsdToMrcClient(Entities entities, ClusterViewCache dirViewCache, OsdId osd)
    implements OsdDrainer.MrcClient, DamagedFileReporter.MrcClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** A search for a path may have to scan all names of a volume. */
  private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(3);

  @Override
  public List<PartitionId> partitions() {
    return dirViewCache.view().volumes().stream()
        .map(RegisteredVolume::partitionIds)
        .flatMap(List::stream)
        .toList();
  }

  @Override
  public Result<FileScanPage> find(PartitionId partition, long afterInode)
      throws InterruptedException {
    return await(
        () ->
            entities.ask(partition, r -> new VolumeCommand.FindFiles(osd, afterInode, r), TIMEOUT));
  }

  @Override
  public Result<ReplicasStatus> move(FileId file) throws InterruptedException {
    return await(() -> entities.ask(file, r -> new FileCommand.MoveFrom(osd, r), TIMEOUT));
  }

  /** Sends a {@link FileCommand.Rebalance}. */
  public Result<ReplicasStatus> rebalance(FileId file, OsdId from, Optional<OsdId> to, long bytes)
      throws InterruptedException {
    if (volume(file.volume()).isEmpty()) {
      return Result.failed(Errno.ENOENT, "the file's volume was removed");
    }
    return await(
        () ->
            entities.ask(
                file.whole(),
                r -> new FileCommand.Rebalance(from.inPart(file.part()), to, bytes, r),
                TIMEOUT));
  }

  @Override
  public String describe(FileId file) throws InterruptedException {
    Optional<RegisteredVolume> volume = volume(file.volume());
    Deadline deadline = Deadline.after(SEARCH_TIMEOUT);
    InodePathResolver.NameLookup limited =
        (partition, inode, directory, cookie) ->
            deadline.hasExpired()
                ? Result.failed(Errno.ETIMEDOUT, "the search for the file's path timed out")
                : findName(partition, inode, directory, cookie);
    if (volume.isPresent()
        && new InodePathResolver(limited, volume.get()).pathOf(file.whole().inode())
            instanceof Result.Ok<String>(String path)) {
      return FileNameTextEncoding.quote(path) + " in volume " + volume.get().name();
    }
    return "file " + file;
  }

  @Override
  public Optional<RegisteredVolume> volume(VolumeId id) {
    return dirViewCache.view().volume(id);
  }

  @Override
  public Result<InodeNameLookupResult> findName(
      PartitionId partition, long inode, long directory, long cookie) throws InterruptedException {
    return await(
        () ->
            entities.ask(
                partition, r -> new VolumeCommand.FindName(inode, directory, cookie, r), TIMEOUT));
  }

  /** Waits for a request, which always ends with a reply or a timeout. */
  private static <T> Result<T> await(Supplier<CompletionStage<Result<T>>> request)
      throws InterruptedException {
    CompletionStage<Result<T>> reply;
    try {
      reply = request.get();
    } catch (RuntimeException e) { // the node is about to stop
      return Result.failed(Errno.EIO, "no MRC is reachable: " + e.getMessage());
    }
    try {
      return reply.toCompletableFuture().get();
    } catch (ExecutionException e) {
      return Result.failed(Errno.ETIMEDOUT, "an MRC does not answer");
    }
  }
}

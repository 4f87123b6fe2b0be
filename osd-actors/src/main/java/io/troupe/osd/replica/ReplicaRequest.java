package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaObjectSummary;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.osd.store.VersionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A request to a {@link PerFileRequestScheduler}. Each gets exactly one reply. */
sealed interface ReplicaRequest {
  void refuse(Errno errno, String detail);

  /** A request whose reply is a {@link Result}. */
  sealed interface WithResult<T> extends ReplicaRequest {
    Consumer<Result<T>> answer();

    @Override
    default void refuse(Errno errno, String detail) {
      answer().accept(Result.failed(errno, detail));
    }
  }

  /** Sends the same reply to all given requests. */
  static <T> void answer(List<? extends WithResult<T>> requests, Result<T> result) {
    requests.forEach(a -> a.answer().accept(result));
  }

  /** A read or a write. */
  record ObjectIo(ObjectRequestWithPayload task) implements ReplicaRequest {
    @Override
    public void refuse(Errno errno, String detail) {
      task.responder().failed(errno, detail);
    }
  }

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Sync}. */
  record Sync(boolean soon, Consumer<Result<DataSyncReply>> answer)
      implements WithResult<DataSyncReply> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Truncate}. */
  record Truncate(
      int epoch,
      long sizeBytes,
      ReplicaLocation location,
      int lastSnapshot,
      int nextEpoch,
      Consumer<Result<Done>> answer)
      implements WithResult<Done> {

    static Truncate of(ReplicaCommand.Truncate c) {
      return new Truncate(
          c.truncateEpoch(),
          c.sizeBytes(),
          c.location(),
          c.lastSnapshot(),
          c.nextEpoch(),
          c.replyTo()::tell);
    }
  }

  /** See {@link io.troupe.actors.replica.ReplicaCommand.RuleOutTruncate}. */
  record RuleOutTruncate(int epoch, Duration age, Consumer<Result<Boolean>> answer)
      implements WithResult<Boolean> {
    static RuleOutTruncate of(ReplicaCommand.RuleOutTruncate c) {
      return new RuleOutTruncate(
          c.truncateEpoch(), Duration.ofMillis(c.ageMillis()), c.replyTo()::tell);
    }
  }

  /** See {@link io.troupe.actors.replica.ReplicaCommand.TrimVersions}. */
  record TrimVersions(List<VersionId> versions, Consumer<Result<Done>> answer)
      implements WithResult<Done> {
    static TrimVersions of(ReplicaCommand.TrimVersions command) {
      return new TrimVersions(
          command.objects().stream().map(o -> new VersionId(o, command.snapshot())).toList(),
          command.replyTo()::tell);
    }
  }

  /** The write with which a migration's source sends preserved versions. */
  record ReceiveVersions(ObjectRequestWithPayload task, Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.FindSnapshotExtents}. */
  record FindSnapshotExtents(
      int snapshot, int since, long fromObject, Consumer<Result<ReplicaExtents>> answer)
      implements WithResult<ReplicaExtents> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Delete}. */
  record Delete(Consumer<Result<Done>> answer) implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Move}. */
  record Move(
      Optional<OsdId> to, Consumer<Result<FileMigrationProgress>> answer, List<PartSplit> splits)
      implements WithResult<FileMigrationProgress> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Receive}. */
  record PrepareTarget(
      int number,
      int truncateEpoch,
      Optional<OsdId> from,
      int newestSnapshot,
      Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Keep}. */
  record TakeOwnership(
      int number,
      int truncateEpoch,
      AppendOffsetAllocator.Places places,
      List<MigrationSourceOsd> former,
      List<LayoutFence> fences,
      Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.SyncOf}. */
  record SyncOfFormerOsd(OsdId former, Consumer<Result<DataSyncReply>> answer)
      implements WithResult<DataSyncReply> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.GetSyncedEnd}. */
  record GetSyncedEnd(Consumer<Result<SyncedSizeAndMtime>> answer)
      implements WithResult<SyncedSizeAndMtime> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Discard}. */
  record Discard(int number, Optional<OsdId> from, Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Describe}. */
  record Describe(Consumer<Result<ReplicaObjectSummary>> answer)
      implements WithResult<ReplicaObjectSummary> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.FindExtents}. */
  record FindExtents(long fromObject, Consumer<Result<ReplicaExtents>> answer)
      implements WithResult<ReplicaExtents> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Fence}. */
  record Fence(LayoutFence fence, Consumer<Result<Long>> answer) implements WithResult<Long> {
    static Fence of(ReplicaCommand.Fence c) {
      return new Fence(c.fence(), c.replyTo()::tell);
    }
  }

  /** The commit of a {@link Fence}. If it is requeued, its first object is determined again. */
  record CommitFence(Fence request, long fromObject) implements WithResult<Done> {
    @Override
    public Consumer<Result<Done>> answer() {
      return result -> request.answer().accept(result.map(_ -> fromObject));
    }
  }
}

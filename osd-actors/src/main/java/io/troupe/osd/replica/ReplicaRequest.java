package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.MoveStatus;
import io.troupe.actors.replica.ReplicaDescription;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.actors.stream.Tail;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A request to a {@link ReplicaCore}. Each gets exactly one reply. */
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
  static <T> void answer(List<? extends WithResult<T>> asked, Result<T> result) {
    asked.forEach(a -> a.answer().accept(result));
  }

  /** A read or a write. */
  record ObjectIo(ObjectIoTask task) implements ReplicaRequest {
    @Override
    public void refuse(Errno errno, String detail) {
      task.responder().failed(errno, detail);
    }
  }

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Sync}. */
  record Sync(boolean soon, Consumer<Result<Synced>> answer) implements WithResult<Synced> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Truncate}. */
  record Truncate(
      int epoch, long sizeBytes, ReplicaLocation location, Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Delete}. */
  record Delete(Consumer<Result<Done>> answer) implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Move}. */
  record Move(Optional<OsdId> to, Consumer<Result<MoveStatus>> answer)
      implements WithResult<MoveStatus> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Receive}. */
  record PrepareTarget(
      int number, int truncateEpoch, Optional<OsdId> from, Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Keep}. */
  record TakeOwnership(
      int number,
      int truncateEpoch,
      Tail.Places places,
      List<FormerOsd> former,
      Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.SyncOf}. */
  record SyncOfFormerOsd(OsdId former, Consumer<Result<Synced>> answer)
      implements WithResult<Synced> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.GetSyncedEnd}. */
  record GetSyncedEnd(Consumer<Result<SyncedEnd>> answer) implements WithResult<SyncedEnd> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Discard}. */
  record Discard(int number, Optional<OsdId> from, Consumer<Result<Done>> answer)
      implements WithResult<Done> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.Describe}. */
  record Describe(Consumer<Result<ReplicaDescription>> answer)
      implements WithResult<ReplicaDescription> {}

  /** See {@link io.troupe.actors.replica.ReplicaCommand.FindExtents}. */
  record FindExtents(long fromObject, Consumer<Result<ReplicaExtents>> answer)
      implements WithResult<ReplicaExtents> {}
}

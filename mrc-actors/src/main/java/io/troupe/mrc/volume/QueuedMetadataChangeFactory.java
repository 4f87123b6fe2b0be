package io.troupe.mrc.volume;

import static io.troupe.mrc.namespace.ReplyCacheCodec.ATTRIBUTES;
import static io.troupe.mrc.namespace.ReplyCacheCodec.CREATED;
import static io.troupe.mrc.namespace.ReplyCacheCodec.DONE;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.DirtyFileSizeRecords;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Turns a client's command into a {@link QueuedMetadataChange} that applies it and sends the reply.
 */
final class QueuedMetadataChangeFactory {
  private final PartitionOpenFileTracker partitionOpenFileTracker;
  private final CrossPartitionHandler crossPartitionHandler;
  private final FileSizeRecovery sizes;

  QueuedMetadataChangeFactory(
      PartitionOpenFileTracker partitionOpenFileTracker,
      CrossPartitionHandler crossPartitionHandler,
      FileSizeRecovery sizes) {
    this.sizes = sizes;
    this.partitionOpenFileTracker = partitionOpenFileTracker;
    this.crossPartitionHandler = crossPartitionHandler;
  }

  /**
   * Returns the change for a command.
   *
   * @param attempt present if the client may retry
   */
  QueuedMetadataChange<?> operation(
      VolumeCommand.Change change, Optional<RequestAttemptContext> attempt) {
    long requestedMillis = crossPartitionHandler.requestedMillis();
    return switch (change) {
      case VolumeCommand.CreateFile c ->
          once(
              QueuedMetadataChange.<CreateFileReply>opening(
                      n -> partitionOpenFileTracker.createApplied(c, apply(n, c, attempt)),
                      (result, recalled) -> {
                        if (!crossPartitionHandler.takesOver(c, attempt, requestedMillis, result)) {
                          partitionOpenFileTracker.created(c, attempt, result, recalled);
                        }
                      })
                  .writing(createReply -> createReply.file().attributes().inode()),
              attempt,
              CREATED);
      case VolumeCommand.MakeNode c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.MakeDirectory c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.MakeSymlink c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.Link c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.SetAttributes c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.Rename c -> queued(c, c.replyTo(), attempt, DONE);
      case VolumeCommand.SetXattr c -> queued(c, c.replyTo(), attempt, DONE);
      case VolumeCommand.Unlink c -> queued(c, c.replyTo(), attempt, DONE);
      case VolumeCommand.RemoveDirectory c -> queued(c, c.replyTo(), attempt, DONE);
      case VolumeCommand.RemoveXattr c -> queued(c, c.replyTo(), attempt, DONE);
      case VolumeCommand.Restore c -> queued(c, c.replyTo(), attempt, ATTRIBUTES);
      case VolumeCommand.PurgeTrash c -> purge(c, attempt);
      case VolumeCommand.Retire c -> queued(c, c.replyTo(), attempt, DONE).synced();
      case VolumeCommand.ReportSize c -> report(c, attempt);
    };
  }

  @SuppressWarnings("unchecked") // a change's result is of the type that its replyTo accepts
  private static <T> Result<T> apply(
      NamespaceWriter n, VolumeCommand.Change change, Optional<RequestAttemptContext> attempt) {
    return (Result<T>) n.apply(change, attempt);
  }

  private QueuedMetadataChange<Done> purge(
      VolumeCommand.PurgeTrash c, Optional<RequestAttemptContext> attempt) {
    Consumer<Result<Done>> reply = replyHandler(c, attempt, c.replyTo());
    QueuedMetadataChange<Done> removal =
        once(QueuedMetadataChange.reclaiming(n -> apply(n, c, attempt), reply), attempt, DONE);
    return PartitionId.numberOf(c.inode()) == PartitionId.numberOf(c.directory())
        ? removal
        : crossPartitionHandler.purgeRemoteInodeBefore(c, removal, reply);
  }

  private QueuedMetadataChange<Attributes> report(
      VolumeCommand.ReportSize c, Optional<RequestAttemptContext> attempt) {
    long holder = attempt.map(RequestAttemptContext::holder).orElse(0L);
    Function<NamespaceWriter, Result<Attributes>> report =
        n -> reportAndMark(c, attempt, holder, n);
    Consumer<Result<Attributes>> reply = replyHandler(c, attempt, c.replyTo());
    QueuedMetadataChange<Attributes> change =
        c.handsBack()
            ? once(QueuedMetadataChange.reclaiming(report, reply), attempt, ATTRIBUTES)
                .by(new ChangeRecallPolicy(holder, ChangeRecallPolicy.RecallWaitPolicy.FOR_NONE))
                .ignoringExclusiveHolders()
            : once(QueuedMetadataChange.growing(report, reply), attempt, ATTRIBUTES)
                .writing(a -> c.inode());
    return c.setsMark().isEmpty() && c.removesMark().isEmpty() && c.deadHolder() == 0
        ? change
        : change.whenEnded(() -> sizes.changed(c.inode()));
  }

  private Result<Attributes> reportAndMark(
      VolumeCommand.ReportSize c,
      Optional<RequestAttemptContext> attempt,
      long holder,
      NamespaceWriter n) {
    long inode = c.inode();
    if (c.setsMark().isPresent()
        && n.sizeMark(inode).filter(m -> m.holder() != holder).isPresent()) {
      return FileSizeRecovery.refusal(inode);
    }
    Result<Attributes> result = reportSize(c, attempt, n);
    if (result instanceof Result.Ok<Attributes>) {
      c.removesMark()
          .ifPresent(id -> n.removeSizeMark(new DirtyFileSizeRecords.Mark(inode, holder, id)));
      if (c.deadHolder() != 0) {
        n.sizeMark(inode).filter(m -> m.holder() == c.deadHolder()).ifPresent(n::removeSizeMark);
      }
      c.setsMark().ifPresent(id -> n.setSizeMark(new DirtyFileSizeRecords.Mark(inode, holder, id)));
    }
    return result;
  }

  private Result<Attributes> reportSize(
      VolumeCommand.ReportSize c, Optional<RequestAttemptContext> attempt, NamespaceWriter n) {
    Result<Attributes> result = apply(n, c, attempt);
    if (result instanceof Result.Failed<Attributes> f && f.errno() == Errno.EAGAIN) {
      if (c.handsBack()) { // the truncate waits for this report, and has set the size
        return Result.failed(Errno.ESTALE, "inode " + c.inode() + " is being truncated");
      }
      partitionOpenFileTracker.finishTruncate(c.inode());
    }
    return result;
  }

  private <T> QueuedMetadataChange<T> queued(
      VolumeCommand.Change command,
      ActorRef<Result<T>> replyTo,
      Optional<RequestAttemptContext> attempt,
      ReplyCacheCodec<T> replyCacheCodec) {
    Function<NamespaceWriter, Result<T>> change = n -> apply(n, command, attempt);
    Consumer<Result<T>> reply = replyHandler(command, attempt, replyTo);
    return once(
        NamespaceWriter.freesSpace(command)
            ? QueuedMetadataChange.reclaiming(change, reply)
            : QueuedMetadataChange.growing(change, reply),
        attempt,
        replyCacheCodec);
  }

  private <T> Consumer<Result<T>> replyHandler(
      VolumeCommand.Change command,
      Optional<RequestAttemptContext> attempt,
      ActorRef<Result<T>> replyTo) {
    long requestedMillis = crossPartitionHandler.requestedMillis();
    return result -> {
      if (!crossPartitionHandler.takesOver(command, attempt, requestedMillis, result)) {
        replyTo.tell(result);
      }
    };
  }

  private static <T> QueuedMetadataChange<T> once(
      QueuedMetadataChange<T> operation,
      Optional<RequestAttemptContext> attempt,
      ReplyCacheCodec<T> replyCacheCodec) {
    return attempt
        .map(a -> operation.once(a, replyCacheCodec))
        .orElseGet(() -> operation.by(ChangeRecallPolicy.ANONYMOUS));
  }
}

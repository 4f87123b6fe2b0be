package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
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
  private final ExplicitMtimeTracker touched;
  private final FileSizeRecovery sizes;

  QueuedMetadataChangeFactory(
      PartitionOpenFileTracker partitionOpenFileTracker,
      CrossPartitionHandler crossPartitionHandler,
      ExplicitMtimeTracker touched,
      FileSizeRecovery sizes) {
    this.sizes = sizes;
    this.touched = touched;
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
                      n -> partitionOpenFileTracker.create(c, n),
                      (result, recalled) -> {
                        if (!crossPartitionHandler.takesOver(c, attempt, requestedMillis, result)) {
                          partitionOpenFileTracker.created(c, attempt, result, recalled);
                        }
                      })
                  .writing(createReply -> createReply.file().attributes().inode()),
              attempt,
              ReplyCacheCodec.CREATED);
      case VolumeCommand.MakeNode c ->
          growing(
              n -> n.makeNode(c.parent(), c.name(), c.mode(), c.rdev(), c.caller()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.ATTRIBUTES);
      case VolumeCommand.MakeDirectory c ->
          growing(
              n -> n.makeDirectory(c.parent(), c.name(), c.mode(), c.caller()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.ATTRIBUTES);
      case VolumeCommand.MakeSymlink c ->
          growing(
              n -> n.makeSymlink(c.parent(), c.name(), c.target(), c.caller()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.ATTRIBUTES);
      case VolumeCommand.Link c ->
          growing(
              n -> n.link(c.inode(), c.newParent(), c.newName()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.ATTRIBUTES);
      case VolumeCommand.Rename c ->
          growing(
              n -> n.rename(c.parent(), c.name(), c.newParent(), c.newName(), c.mode()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.DONE);
      case VolumeCommand.SetAttributes c ->
          growing(n -> setAttributes(c, n), c, c.replyTo(), attempt, ReplyCacheCodec.ATTRIBUTES);
      case VolumeCommand.ReportSize c -> report(c, attempt);
      case VolumeCommand.SetXattr c ->
          growing(
              n -> n.setXattr(c.inode(), c.name(), c.value(), c.mode()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.DONE);
      case VolumeCommand.Unlink c ->
          reclaiming(
              n -> n.unlink(c.parent(), c.name()), c, c.replyTo(), attempt, ReplyCacheCodec.DONE);
      case VolumeCommand.RemoveDirectory c ->
          reclaiming(
              n -> n.removeDirectory(c.parent(), c.name()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.DONE);
      case VolumeCommand.RemoveXattr c ->
          reclaiming(
              n -> n.removeXattr(c.inode(), c.name()),
              c,
              c.replyTo(),
              attempt,
              ReplyCacheCodec.DONE);
      case VolumeCommand.Retire c ->
          reclaiming(NamespaceWriter::retire, c, c.replyTo(), attempt, ReplyCacheCodec.DONE)
              .synced();
    };
  }

  private Result<Attributes> setAttributes(VolumeCommand.SetAttributes c, NamespaceWriter n) {
    Result<Attributes> result = n.setAttributes(c.inode(), c.change());
    if (result instanceof Result.Ok<Attributes>(Attributes a) && c.change().mtime().isPresent()) {
      touched.add(c.inode(), a.ctime());
    }
    return result;
  }

  private QueuedMetadataChange<Attributes> report(
      VolumeCommand.ReportSize c, Optional<RequestAttemptContext> attempt) {
    long holder = attempt.map(RequestAttemptContext::holder).orElse(0L);
    Function<NamespaceWriter, Result<Attributes>> report =
        n -> reportAndMark(c, attempt, holder, n);
    QueuedMetadataChange<Attributes> change =
        c.handsBack()
            ? reclaiming(report, c, c.replyTo(), attempt, ReplyCacheCodec.ATTRIBUTES)
                .by(new ChangeRecallPolicy(holder, ChangeRecallPolicy.RecallWaitPolicy.FOR_NONE))
                .ignoringExclusiveHolders()
            : growing(report, c, c.replyTo(), attempt, ReplyCacheCodec.ATTRIBUTES)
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
    // A client that does not know the MRC's clock stamps its writes with a different one.
    boolean isComparable = attempt.filter(a -> a.untilMicros() != 0).isPresent();
    Optional<FileTime> mtime =
        isComparable && touched.wasSetSince(c.inode(), c.mtime())
            ? Optional.empty()
            : Optional.of(c.mtime());
    Result<Attributes> result =
        n.reportSize(
            c.inode(),
            c.truncateEpoch(),
            c.sizeBytes(),
            mtime,
            c.clearPrivileges(),
            c.gaplessFrom());
    if (result instanceof Result.Failed<Attributes> f && f.errno() == Errno.EAGAIN) {
      if (c.handsBack()) { // the truncate waits for this report, and has set the size
        return Result.failed(Errno.ESTALE, "inode " + c.inode() + " is being truncated");
      }
      partitionOpenFileTracker.finishTruncate(c.inode());
    }
    return result;
  }

  private <T> QueuedMetadataChange<T> growing(
      Function<NamespaceWriter, Result<T>> change,
      VolumeCommand.Change command,
      ActorRef<Result<T>> replyTo,
      Optional<RequestAttemptContext> attempt,
      ReplyCacheCodec<T> replyCacheCodec) {
    return once(
        QueuedMetadataChange.growing(change, replyHandler(command, attempt, replyTo)),
        attempt,
        replyCacheCodec);
  }

  private <T> QueuedMetadataChange<T> reclaiming(
      Function<NamespaceWriter, Result<T>> change,
      VolumeCommand.Change command,
      ActorRef<Result<T>> replyTo,
      Optional<RequestAttemptContext> attempt,
      ReplyCacheCodec<T> replyCacheCodec) {
    return once(
        QueuedMetadataChange.reclaiming(change, replyHandler(command, attempt, replyTo)),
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

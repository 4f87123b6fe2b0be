package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.protocol.FuseSetAttrRequest;
import io.troupe.fuse.transport.FuseReplySender;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** SETATTR: chmod, chown, truncate, utimensat. */
final class FuseSetAttrHandler implements FuseOpcodeHandler {
  private static final int CHANGES =
      FuseSetAttrRequest.MODE
          | FuseSetAttrRequest.UID
          | FuseSetAttrRequest.GID
          | FuseSetAttrRequest.ATIME
          | FuseSetAttrRequest.MTIME
          | FuseSetAttrRequest.ATIME_NOW
          | FuseSetAttrRequest.MTIME_NOW
          | FuseSetAttrRequest.CTIME;

  private final FuseSession session;
  private final FuseReplySender<Attributes> attributes;

  FuseSetAttrHandler(FuseSession session) {
    this.session = session;
    attributes = FuseReplyWriter.attributes(session, FuseReplyWriter.AttributeFormat.STAT);
  }

  @Override
  public void handle(FuseRequest r) {
    int valid = FuseSetAttrRequest.valid(r.memory(), r.body());
    if ((valid & (FuseSetAttrRequest.ATIME | FuseSetAttrRequest.ATIME_NOW)) == 0) {
      r.replyWhenDone(session.changed(apply(r)), attributes);
      return;
    }
    IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
    r.replyWhenDone(
        session.changed(
            session
                .accessTimes()
                .beforeExplicitSet(r.nodeId())
                .thenCompose(none -> idempotency.during(() -> apply(r)))),
        attributes);
  }

  private CompletionStage<Result<Attributes>> apply(FuseRequest r) {
    MemorySegment m = r.memory();
    long body = r.body();
    long inode = r.nodeId();
    int valid = FuseSetAttrRequest.valid(m, body);
    boolean killsPrivileges = (valid & FuseSetAttrRequest.KILL_SUIDGID) != 0;
    SetGidClearingPolicy caller = SetGidClearingPolicy.of(r);
    boolean clearsSetGid =
        killsPrivileges
            && session.attributes().last(inode).filter(caller::clearsSetGid).isPresent();
    if ((valid & FuseSetAttrRequest.SIZE) != 0) {
      CompletionStage<Result<Attributes>> truncated =
          truncate(r, FuseSetAttrRequest.size(m, body), (valid & FuseSetAttrRequest.HANDLE) != 0);
      if ((valid & CHANGES) != 0) {
        AttributeChange change = change(m, body, valid, clearsSetGid);
        truncated =
            AsyncResultCombinators.then(
                truncated, a -> session.setAttributesAs(caller.uid(), inode, change));
      } else if (killsPrivileges) {
        truncated = AsyncResultCombinators.then(truncated, a -> clearPrivileges(a, caller));
      }
      return truncated;
    }
    if ((valid & CHANGES) != 0 || killsPrivileges) {
      AttributeChange change = change(m, body, valid, clearsSetGid);
      return session
          .fs()
          .setAttributes(inode, change)
          .thenApply(
              changed ->
                  session
                      .removed()
                      .withFallback(inode, changed, removedInode -> change(removedInode, change)));
    }
    EmptySetAttrPolicy policy =
        mayBePrivileged(inode) ? EmptySetAttrPolicy.of(r) : EmptySetAttrPolicy.CLEAR;
    return AsyncResultCombinators.then(
            session.fs().getAttributes(inode), a -> applyEmpty(a, caller, policy))
        .thenApply(found -> session.removed().withFallback(inode, found, Result::ok));
  }

  private boolean mayBePrivileged(long inode) {
    return session
        .attributes()
        .last(inode)
        .map(a -> FuseRequestArguments.isPrivileged(a.mode()))
        .orElse(true);
  }

  private CompletionStage<Result<Attributes>> applyEmpty(
      Attributes a, SetGidClearingPolicy caller, EmptySetAttrPolicy policy) {
    return switch (policy) {
      case CLEAR -> clearPrivileges(a, caller);
      case KEEP -> AsyncResultCombinators.ok(a);
      case CLEAR_IF_OWNER ->
          a.uid() != caller.uid() && caller.changesMode(a)
              ? AsyncResultCombinators.failed(Errno.EPERM, "")
              : clearPrivileges(a, caller);
    };
  }

  private Result<Attributes> change(Attributes removedInode, AttributeChange change) {
    return Result.ok(
        session.removed().change(removedInode, change, FileTime.of(session.clock().instant())));
  }

  /**
   * Truncates the file, unless the kernel has reached it through a name that another mount has
   * replaced. See {@link StaleDentryOpenDetector}.
   */
  private CompletionStage<Result<Attributes>> truncate(FuseRequest r, long size, boolean byHandle) {
    long inode = r.nodeId();
    int thread = r.pid();
    if (byHandle) {
      long handle = FuseSetAttrRequest.handle(r.memory(), r.body());
      return AsyncResultCombinators.map(
          session.fs().truncateOpenFile(inode, size),
          truncated -> {
            session.handover().written(handle);
            return truncated;
          });
    }
    IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
    return session
        .fs()
        .getAttributes(inode)
        .thenCompose(
            found ->
                found instanceof Result.Ok<Attributes>(Attributes a) && session.isStale(a, thread)
                    ? CompletableFuture.completedFuture(Result.failed(Errno.ESTALE))
                    : idempotency.during(() -> session.fs().truncate(inode, size)));
  }

  /** Clears setuid and setgid. Sends a second change only if they are set. */
  private CompletionStage<Result<Attributes>> clearPrivileges(
      Attributes a, SetGidClearingPolicy caller) {
    return FuseRequestArguments.isPrivileged(a.mode())
        ? session.setAttributesAs(caller.uid(), a.inode(), caller.privilegeChange(a))
        : AsyncResultCombinators.ok(a);
  }

  private AttributeChange change(MemorySegment m, long body, int valid, boolean clearsSetGid) {
    return new AttributeChange(
        (valid & FuseSetAttrRequest.MODE) != 0
            ? OptionalInt.of(FuseRequestArguments.permissions(FuseSetAttrRequest.mode(m, body)))
            : OptionalInt.empty(),
        (valid & FuseSetAttrRequest.UID) != 0
            ? OptionalInt.of(FuseSetAttrRequest.uid(m, body))
            : OptionalInt.empty(),
        (valid & FuseSetAttrRequest.GID) != 0
            ? OptionalInt.of(FuseSetAttrRequest.gid(m, body))
            : OptionalInt.empty(),
        time(
            valid,
            FuseSetAttrRequest.ATIME,
            FuseSetAttrRequest.ATIME_NOW,
            FuseSetAttrRequest.atimeSeconds(m, body),
            FuseSetAttrRequest.atimeNanos(m, body)),
        time(
            valid,
            FuseSetAttrRequest.MTIME,
            FuseSetAttrRequest.MTIME_NOW,
            FuseSetAttrRequest.mtimeSeconds(m, body),
            FuseSetAttrRequest.mtimeNanos(m, body)),
        time(
            valid,
            FuseSetAttrRequest.CTIME,
            0,
            FuseSetAttrRequest.ctimeSeconds(m, body),
            FuseSetAttrRequest.ctimeNanos(m, body)),
        (valid & FuseSetAttrRequest.KILL_SUIDGID) != 0,
        clearsSetGid);
  }

  private Optional<FileTime> time(int valid, int setFlag, int now, long seconds, int nanos) {
    if ((valid & now) != 0) {
      return Optional.of(FileTime.of(session.clock().instant()));
    }
    return (valid & setFlag) != 0 ? Optional.of(new FileTime(seconds, nanos)) : Optional.empty();
  }
}

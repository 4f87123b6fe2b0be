package io.troupe.fuse.ops;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.protocol.SetAttrIn;
import io.troupe.fuse.transport.Answer;
import io.troupe.fuse.transport.Request;
import io.troupe.gateway.succession.Memo;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** SETATTR: chmod, chown, truncate, utimensat. */
final class SetAttr implements Operation {
  private static final int CHANGES =
      SetAttrIn.MODE
          | SetAttrIn.UID
          | SetAttrIn.GID
          | SetAttrIn.ATIME
          | SetAttrIn.MTIME
          | SetAttrIn.ATIME_NOW
          | SetAttrIn.MTIME_NOW
          | SetAttrIn.CTIME;

  private final Session session;
  private final Answer<Attributes> attributes;

  SetAttr(Session session) {
    this.session = session;
    attributes = Replies.attributes(session, Replies.Form.STAT);
  }

  @Override
  public void handle(Request r) {
    int valid = SetAttrIn.valid(r.memory(), r.body());
    if ((valid & (SetAttrIn.ATIME | SetAttrIn.ATIME_NOW)) == 0) {
      r.answer(session.changed(apply(r)), attributes);
      return;
    }
    Memo memo = Memo.ofCall();
    r.answer(
        session.changed(
            session
                .accessTimes()
                .isSet(r.nodeId())
                .thenCompose(none -> memo.during(() -> apply(r)))),
        attributes);
  }

  private CompletionStage<Result<Attributes>> apply(Request r) {
    MemorySegment m = r.memory();
    long body = r.body();
    long inode = r.nodeId();
    int valid = SetAttrIn.valid(m, body);
    boolean kills = (valid & SetAttrIn.KILL_SUIDGID) != 0;
    Stranger caller = Stranger.of(r);
    boolean takesSetGid =
        kills && session.attributes().last(inode).filter(caller::takesSetGid).isPresent();
    if ((valid & SetAttrIn.SIZE) != 0) {
      CompletionStage<Result<Attributes>> cut =
          truncate(r, SetAttrIn.size(m, body), (valid & SetAttrIn.HANDLE) != 0);
      if ((valid & CHANGES) != 0) {
        AttributeChange change = change(m, body, valid, takesSetGid);
        cut = cut.thenCompose(done -> then(done, inode, change));
      } else if (kills) {
        cut = cut.thenCompose(done -> withoutPrivileges(done, caller));
      }
      return cut;
    }
    if ((valid & CHANGES) != 0 || kills) {
      AttributeChange change = change(m, body, valid, takesSetGid);
      return session
          .fs()
          .setAttributes(inode, change)
          .thenApply(
              changed -> session.removed().answer(inode, changed, kept -> change(kept, change)));
    }
    // chown(2) with both ids -1 still clears setuid and setgid.
    return session
        .fs()
        .getAttributes(inode)
        .thenCompose(found -> withoutPrivileges(found, caller))
        .thenApply(found -> session.removed().answer(inode, found, Result::ok));
  }

  private Result<Attributes> change(Attributes kept, AttributeChange change) {
    return Result.ok(
        session.removed().change(kept, change, FileTime.of(session.clock().instant())));
  }

  /**
   * Truncates the file, unless the kernel has reached it through a name that another mount has
   * replaced. See {@link StaleOpens}.
   */
  private CompletionStage<Result<Attributes>> truncate(Request r, long size, boolean byHandle) {
    long inode = r.nodeId();
    int thread = r.pid();
    if (byHandle) {
      return session.fs().truncate(inode, size);
    }
    Memo memo = Memo.ofCall();
    return session
        .fs()
        .getAttributes(inode)
        .thenCompose(
            found ->
                found instanceof Result.Ok<Attributes>(Attributes a) && session.isStale(a, thread)
                    ? CompletableFuture.completedFuture(Result.failed(Errno.ESTALE))
                    : memo.during(() -> session.fs().truncate(inode, size)));
  }

  private CompletionStage<Result<Attributes>> then(
      Result<Attributes> before, long inode, AttributeChange change) {
    return switch (before) {
      case Result.Ok<Attributes> done -> session.fs().setAttributes(inode, change);
      case Result.Failed<Attributes> failed -> CompletableFuture.completedFuture(failed);
    };
  }

  /** Clears setuid and setgid. Sends a second change only if they are set. */
  private CompletionStage<Result<Attributes>> withoutPrivileges(
      Result<Attributes> before, Stranger caller) {
    return switch (before) {
      case Result.Ok<Attributes>(Attributes a) when Arguments.isPrivileged(a.mode()) ->
          session.fs().setAttributes(a.inode(), caller.taking(a));
      case Result.Ok<Attributes> done -> CompletableFuture.completedFuture(done);
      case Result.Failed<Attributes>(Errno errno, String detail) ->
          CompletableFuture.completedFuture(Result.failed(errno, detail));
    };
  }

  private AttributeChange change(MemorySegment m, long body, int valid, boolean takesSetGid) {
    return new AttributeChange(
        (valid & SetAttrIn.MODE) != 0
            ? OptionalInt.of(Arguments.permissions(SetAttrIn.mode(m, body)))
            : OptionalInt.empty(),
        (valid & SetAttrIn.UID) != 0 ? OptionalInt.of(SetAttrIn.uid(m, body)) : OptionalInt.empty(),
        (valid & SetAttrIn.GID) != 0 ? OptionalInt.of(SetAttrIn.gid(m, body)) : OptionalInt.empty(),
        time(
            valid,
            SetAttrIn.ATIME,
            SetAttrIn.ATIME_NOW,
            SetAttrIn.atimeSeconds(m, body),
            SetAttrIn.atimeNanos(m, body)),
        time(
            valid,
            SetAttrIn.MTIME,
            SetAttrIn.MTIME_NOW,
            SetAttrIn.mtimeSeconds(m, body),
            SetAttrIn.mtimeNanos(m, body)),
        time(
            valid,
            SetAttrIn.CTIME,
            0,
            SetAttrIn.ctimeSeconds(m, body),
            SetAttrIn.ctimeNanos(m, body)),
        (valid & SetAttrIn.KILL_SUIDGID) != 0,
        takesSetGid);
  }

  private Optional<FileTime> time(int valid, int given, int now, long seconds, int nanos) {
    if ((valid & now) != 0) {
      return Optional.of(FileTime.of(session.clock().instant()));
    }
    return (valid & given) != 0 ? Optional.of(new FileTime(seconds, nanos)) : Optional.empty();
  }
}

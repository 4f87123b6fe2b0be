package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.protocol.FuseSetAttrRequest;
import io.troupe.fuse.protocol.FuseWriteRequest;
import io.troupe.fuse.takeover.HandoverHandleTable;
import io.troupe.fuse.takeover.HandoverRequestTable;
import io.troupe.fuse.takeover.MountHandoverState;
import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.fuse.takeover.RemountProtocol;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.Succession;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the effects of FUSE operations in the handover state, and restores those of the previous
 * process. Records nothing if the mount ends with its process. Thread-safe.
 */
final class HandoverStateRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(HandoverStateRecorder.class);

  private record Target(MountHandoverState state, Succession client) {}

  private final InodeFileSystem fs;
  private volatile Optional<Target> target = Optional.empty();
  private volatile Optional<RemountProtocol> remounts = Optional.empty();

  /**
   * The previous process's handles, by the request that opened them, whose reply may not have been
   * sent.
   */
  private final Map<Long, Succession.Inherited> byRequest = new ConcurrentHashMap<>();

  HandoverStateRecorder(InodeFileSystem fs) {
    this.fs = fs;
  }

  /** Starts recording. Must be called before the first request. */
  void begin(MountHandoverState state) {
    fs.succession().orElseThrow().logUnsyncedIn(state.unsynced(), List.of());
    recordTo(state);
  }

  private void recordTo(MountHandoverState state) {
    Succession client = fs.succession().orElseThrow();
    state.identity(client.identity());
    client.onRollback(state.handles()::rollBack);
    target = Optional.of(new Target(state, client));
  }

  /**
   * Restores the previous process's state and starts recording. Returns the kernel's open handles.
   */
  List<HandoverHandleTable.Handle> takeOver(MountHandoverState state, Duration cachesExpireIn)
      throws InterruptedException {
    List<HandoverHandleTable.Handle> handles = state.handles().all();
    List<Succession.Inherited> files =
        handles.stream().map(HandoverHandleTable.Handle::file).toList();
    Succession client = fs.succession().orElseThrow();
    client.logUnsyncedIn(state.unsynced(), files);
    client.onRollback(state.handles()::rollBack); // the takeover itself can discard writes
    List<Long> lost = client.takeOver(state.identity(), files, state.locks().all(), cachesExpireIn);
    if (!lost.isEmpty()) {
      LOG.warn(
          "files={} event=not-opened-again effect=\"the restarted mount could not reopen these files; calls on their handles fail with EBADF\"",
          lost.size());
    }
    handles.forEach(h -> byRequest.put(h.request(), h.file()));
    recordTo(state);
    return handles;
  }

  /**
   * Runs a request. A non-idempotent request takes effect once, however often the kernel resends
   * it.
   */
  void handle(FuseRequest r, FuseOpcodeHandler operation) {
    boolean needsDeduplication = needsDeduplication(r);
    if (!needsDeduplication
        && r.opcode() != FuseOpcode.SETATTR
        && r.opcode() != FuseOpcode.TMPFILE) {
      operation.handle(r);
      return;
    }
    IdempotencyRecord idempotency = IdempotencyRecord.NONE;
    if (needsDeduplication && target.isPresent()) {
      HandoverRequestTable.PendingRequest pending = target.get().state().requests().of(r.id());
      r.onReplied(pending::answered);
      idempotency = pending;
    }
    ScopedValue.where(IdempotencyRecord.OF_CALL, idempotency.by(r.uid()))
        .run(() -> operation.handle(r));
  }

  private static boolean needsDeduplication(FuseRequest r) {
    return switch (r.opcode()) {
      case FuseOpcode.CREATE,
          FuseOpcode.MKNOD,
          FuseOpcode.MKDIR,
          FuseOpcode.SYMLINK,
          FuseOpcode.LINK,
          FuseOpcode.UNLINK,
          FuseOpcode.RMDIR,
          FuseOpcode.RENAME,
          FuseOpcode.RENAME2,
          FuseOpcode.SETXATTR,
          FuseOpcode.REMOVEXATTR ->
          true;
      case FuseOpcode.FSYNC -> true; // it reports a loss once
      case FuseOpcode.OPEN ->
          FuseOpenRequest.truncates(FuseOpenRequest.flags(r.memory(), r.body()));
      case FuseOpcode.SETATTR ->
          (FuseSetAttrRequest.valid(r.memory(), r.body()) & FuseSetAttrRequest.SIZE) != 0;
      case FuseOpcode.WRITE -> FuseWriteRequest.appends(r.memory(), r.body());
      default -> false;
    };
  }

  /**
   * Removes and returns the handle that the previous process opened for this request, but never
   * delivered to the kernel.
   */
  Optional<Succession.Inherited> takeUndeliveredHandle(FuseRequest r) {
    return r.isResent() ? Optional.ofNullable(byRequest.remove(r.id())) : Optional.empty();
  }

  void opened(long handle, long inode, boolean readWrite, long request) {
    target.ifPresent(
        k -> {
          k.state().identity(k.client().identity());
          k.state().handles().opened(handle, inode, readWrite, request);
        });
  }

  void written(long handle) {
    target.ifPresent(k -> k.state().handles().written(handle, () -> k.client().written(handle)));
  }

  /**
   * Releases a handle. Its record stays until the release completes, because the next process must
   * know of its writes.
   */
  CompletionStage<Result<Done>> release(long inode, long handle) {
    target.ifPresent(k -> k.state().locks().beforeClose(inode, handle));
    var unused = fs.locks().closed(inode, handle);
    return fs.release(handle)
        .whenComplete(
            (result, failure) ->
                target.ifPresent(k -> released(k, handle, result instanceof Result.Ok<Done>)));
  }

  private static void released(Target k, long handle, boolean isReported) {
    if (!isReported) {
      k.state().handles().shareWritten(handle);
    }
    k.state().handles().released(handle);
  }

  void locked(long inode, Lock lock) {
    target.ifPresent(
        k -> {
          k.state().identity(k.client().identity());
          k.state().locks().locked(inode, lock);
        });
  }

  /** Called before a lock is requested: flock(2) releases the existing lock when it converts it. */
  void beforeLock(long inode, Lock lock) {
    if (lock.owner().flock()) {
      target.ifPresent(k -> k.state().locks().beforeUnlock(inode, lock.owner(), 0, Long.MAX_VALUE));
    }
  }

  CompletionStage<Result<Done>> unlock(long inode, LockOwner owner, long start, long end) {
    target.ifPresent(k -> k.state().locks().beforeUnlock(inode, owner, start, end));
    return fs.locks().unlock(inode, owner, start, end);
  }

  void acceptRemounts(RemountProtocol requests) {
    remounts = Optional.of(requests);
  }

  /** {@link XattrNames#SERVER} or a remount's state; empty if the mount ends with this process. */
  Optional<String> attribute(Name name, int uid) {
    return target.flatMap(
        k ->
            XattrNames.isRemount(name)
                ? remounts.map(r -> r.answer(XattrNames.remountRequest(name), uid))
                : Optional.of(MountProcessId.ofThisProcess().toString()));
  }
}

package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.estate.Estate;
import io.troupe.fuse.estate.NotedHandles;
import io.troupe.fuse.estate.NotedRequests;
import io.troupe.fuse.estate.RemountRequests;
import io.troupe.fuse.estate.Server;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.OpenIn;
import io.troupe.fuse.protocol.SetAttrIn;
import io.troupe.fuse.protocol.WriteIn;
import io.troupe.fuse.transport.Request;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.Memo;
import io.troupe.gateway.succession.Succession;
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
final class Bequest {
  private static final Logger LOG = LoggerFactory.getLogger(Bequest.class);

  private record Kept(Estate estate, Succession client) {}

  private final InodeFileSystem fs;
  private volatile Optional<Kept> kept = Optional.empty();
  private volatile Optional<RemountRequests> remounts = Optional.empty();

  /**
   * The previous process's handles, by the request that opened them, whose reply may not have been
   * sent.
   */
  private final Map<Long, Succession.Inherited> byRequest = new ConcurrentHashMap<>();

  Bequest(InodeFileSystem fs) {
    this.fs = fs;
  }

  /** Starts recording. Must be called before the first request. */
  void begin(Estate estate) {
    fs.succession().orElseThrow().logUnsyncedIn(estate.unsynced(), List.of());
    keep(estate);
  }

  private void keep(Estate estate) {
    Succession client = fs.succession().orElseThrow();
    estate.identity(client.identity());
    client.onRollback(estate.handles()::rollBack);
    kept = Optional.of(new Kept(estate, client));
  }

  /**
   * Restores the previous process's state and starts recording. Returns the kernel's open handles.
   */
  List<NotedHandles.Handle> takeOver(Estate estate) throws InterruptedException {
    List<NotedHandles.Handle> handles = estate.handles().all();
    List<Succession.Inherited> files = handles.stream().map(NotedHandles.Handle::file).toList();
    Succession client = fs.succession().orElseThrow();
    client.logUnsyncedIn(estate.unsynced(), files);
    client.onRollback(estate.handles()::rollBack); // the takeover itself can discard writes
    List<Long> lost = client.takeOver(estate.identity(), files, estate.locks().all());
    if (!lost.isEmpty()) {
      LOG.warn(
          "files={} event=not-opened-again effect=\"calls on their handles fail with EBADF\"",
          lost.size());
    }
    handles.forEach(h -> byRequest.put(h.request(), h.file()));
    keep(estate);
    return handles;
  }

  /**
   * Runs a request. A non-idempotent request takes effect once, however often the kernel resends
   * it.
   */
  void handle(Request r, Operation operation) {
    boolean isOnce = isOnce(r);
    if (!isOnce && r.opcode() != Opcode.SETATTR && r.opcode() != Opcode.TMPFILE) {
      operation.handle(r);
      return;
    }
    Memo memo = Memo.NONE;
    if (isOnce && kept.isPresent()) {
      NotedRequests.Noted noted = kept.get().estate().requests().of(r.number());
      r.onReplied(noted::answered);
      memo = noted;
    }
    ScopedValue.where(Memo.OF_CALL, memo.by(r.uid())).run(() -> operation.handle(r));
  }

  private static boolean isOnce(Request r) {
    return switch (r.opcode()) {
      case Opcode.CREATE,
          Opcode.MKNOD,
          Opcode.MKDIR,
          Opcode.SYMLINK,
          Opcode.LINK,
          Opcode.UNLINK,
          Opcode.RMDIR,
          Opcode.RENAME,
          Opcode.RENAME2,
          Opcode.SETXATTR,
          Opcode.REMOVEXATTR ->
          true;
      case Opcode.FSYNC -> true; // it reports a loss once
      case Opcode.OPEN -> OpenIn.truncates(OpenIn.flags(r.memory(), r.body()));
      case Opcode.SETATTR -> (SetAttrIn.valid(r.memory(), r.body()) & SetAttrIn.SIZE) != 0;
      case Opcode.WRITE -> WriteIn.appends(r.memory(), r.body());
      default -> false;
    };
  }

  /**
   * Removes and returns the handle that the previous process opened for this request, but never
   * delivered to the kernel.
   */
  Optional<Succession.Inherited> openedInVain(Request r) {
    return r.isResent() ? Optional.ofNullable(byRequest.remove(r.number())) : Optional.empty();
  }

  void opened(long handle, long inode, boolean readWrite, long request) {
    kept.ifPresent(
        k -> {
          k.estate().identity(k.client().identity());
          k.estate().handles().opened(handle, inode, readWrite, request);
        });
  }

  void written(long handle) {
    kept.ifPresent(k -> k.estate().handles().written(handle, () -> k.client().written(handle)));
  }

  /**
   * Releases a handle. Its record stays until the release completes, because the next process must
   * know of its writes.
   */
  CompletionStage<Result<Done>> release(long inode, long handle) {
    kept.ifPresent(k -> k.estate().locks().closes(inode, handle));
    var unused = fs.locks().closed(inode, handle);
    return fs.release(handle)
        .whenComplete(
            (result, failure) ->
                kept.ifPresent(k -> released(k, handle, result instanceof Result.Ok<Done>)));
  }

  private static void released(Kept k, long handle, boolean isReported) {
    if (!isReported) {
      k.estate().handles().shareWritten(handle);
    }
    k.estate().handles().released(handle);
  }

  void locked(long inode, Lock lock) {
    kept.ifPresent(
        k -> {
          k.estate().identity(k.client().identity());
          k.estate().locks().locked(inode, lock);
        });
  }

  /** Called before a lock is requested: flock(2) releases the existing lock when it converts it. */
  void locks(long inode, Lock lock) {
    if (lock.owner().flock()) {
      kept.ifPresent(k -> k.estate().locks().unlocks(inode, lock.owner(), 0, Long.MAX_VALUE));
    }
  }

  CompletionStage<Result<Done>> unlock(long inode, LockOwner owner, long start, long end) {
    kept.ifPresent(k -> k.estate().locks().unlocks(inode, owner, start, end));
    return fs.locks().unlock(inode, owner, start, end);
  }

  void acceptRemounts(RemountRequests requests) {
    remounts = Optional.of(requests);
  }

  /** {@link XattrNames#SERVER} or a remount's state; empty if the mount ends with this process. */
  Optional<String> attribute(Name name, int uid) {
    return kept.flatMap(
        k ->
            XattrNames.isRemount(name)
                ? remounts.map(r -> r.answer(XattrNames.remountRequest(name), uid))
                : Optional.of(Server.ofThisProcess().toString()));
  }
}

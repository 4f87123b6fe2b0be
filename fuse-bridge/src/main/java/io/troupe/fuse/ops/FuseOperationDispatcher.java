package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.fuse.protocol.FuseInitRequest;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.RootInodeMapping;
import io.troupe.fuse.takeover.HandoverHandleTable;
import io.troupe.fuse.takeover.MountHandoverState;
import io.troupe.fuse.takeover.RemountProtocol;
import io.troupe.fuse.transport.FuseChannel;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.fuse.transport.FuseRequestHandler;
import io.troupe.gateway.fs.InodeFileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the requests of one mount by opcode. Unknown opcodes get ENOSYS, after which the
 * kernel stops sending them.
 */
public final class FuseOperationDispatcher implements FuseRequestHandler {
  private final FuseSession session;
  private final IntConsumer staleListener;
  private final FuseInitHandler init;
  private final FuseDestroyHandler destroy;
  private final long root;
  private final KilledCallerWatchdog killed = new KilledCallerWatchdog();
  private final @Nullable FuseOpcodeHandler[] table =
      new @Nullable FuseOpcodeHandler[FuseOpcode.LIMIT];

  /**
   * Serves a file system.
   *
   * @param clock the source of timestamps that the kernel leaves to the server
   * @param setsAccessTimes whether reads update access times
   */
  public FuseOperationDispatcher(
      InodeFileSystem fs,
      KernelCachePolicy kernelCachePolicy,
      InstantSource clock,
      boolean setsAccessTimes) {
    session = new FuseSession(fs, kernelCachePolicy, clock, setsAccessTimes);
    staleListener = session.preopener()::onStaleReply;
    init = session.init();
    destroy = new FuseDestroyHandler(session.syncer());
    root = fs.root();
    session.notifier().setRootInode(root);
    table[FuseOpcode.INIT] = init;
    table[FuseOpcode.DESTROY] = destroy;
    table[FuseOpcode.SYNCFS] = new FuseSyncFsHandler(session);
    table[FuseOpcode.INTERRUPT] = new FuseInterruptHandler(session);
    table[FuseOpcode.LOOKUP] = new FuseLookupHandler(session);
    table[FuseOpcode.FORGET] = new FuseForgetHandler(session);
    table[FuseOpcode.BATCH_FORGET] = new FuseBatchForgetHandler(session);
    table[FuseOpcode.GETATTR] =
        new FuseGetAttrHandler(session, FuseReplyWriter.AttributeFormat.STAT);
    table[FuseOpcode.STATX] =
        new FuseGetAttrHandler(session, FuseReplyWriter.AttributeFormat.STATX);
    table[FuseOpcode.SETATTR] = new FuseSetAttrHandler(session);
    table[FuseOpcode.ACCESS] = new FuseAccessHandler();
    table[FuseOpcode.STATFS] = new FuseStatFsHandler(session);
    table[FuseOpcode.MKNOD] = new FuseMkNodHandler(session);
    table[FuseOpcode.MKDIR] = new FuseMkDirHandler(session);
    table[FuseOpcode.SYMLINK] = new FuseSymlinkHandler(session);
    table[FuseOpcode.READLINK] = new FuseReadLinkHandler(session);
    table[FuseOpcode.LINK] = new FuseLinkHandler(session);
    table[FuseOpcode.UNLINK] = new FuseUnlinkHandler(session);
    table[FuseOpcode.RMDIR] = new FuseRmDirHandler(session);
    table[FuseOpcode.RENAME] = new FuseRenameHandler(session);
    table[FuseOpcode.RENAME2] = new FuseRename2Handler(session);
    table[FuseOpcode.OPENDIR] = new FuseOpenDirHandler(session);
    table[FuseOpcode.READDIR] = new FuseReadDirHandler(session);
    table[FuseOpcode.READDIRPLUS] = new FuseReadDirPlusHandler(session);
    table[FuseOpcode.RELEASEDIR] = new FuseReleaseDirHandler();
    table[FuseOpcode.FSYNCDIR] = new FuseFsyncDirHandler(session);
    table[FuseOpcode.CREATE] = new FuseCreateHandler(session);
    table[FuseOpcode.TMPFILE] = new FuseTmpFileHandler(session);
    table[FuseOpcode.OPEN] = new FuseOpenHandler(session);
    table[FuseOpcode.READ] = new FuseReadHandler(session);
    table[FuseOpcode.WRITE] = new FuseWriteHandler(session);
    table[FuseOpcode.FLUSH] = new FuseFlushHandler(session);
    table[FuseOpcode.FSYNC] = new FuseFsyncHandler(session);
    table[FuseOpcode.RELEASE] = new FuseReleaseHandler(session);
    table[FuseOpcode.GETLK] = new FuseGetLockHandler(session);
    table[FuseOpcode.SETLK] = new FuseSetLockHandler(session, false);
    table[FuseOpcode.SETLKW] = new FuseSetLockHandler(session, true);
    table[FuseOpcode.FALLOCATE] = new FuseFallocateHandler(session);
    table[FuseOpcode.COPY_FILE_RANGE] = new FuseCopyFileRangeHandler(session);
    table[FuseOpcode.LSEEK] = new FuseSeekHandler(session);
    table[FuseOpcode.GETXATTR] = new FuseGetXattrHandler(session);
    table[FuseOpcode.LISTXATTR] = new FuseListXattrHandler(session);
    table[FuseOpcode.SETXATTR] = new FuseSetXattrHandler(session, init);
    table[FuseOpcode.REMOVEXATTR] = new FuseRemoveXattrHandler(session);
  }

  @Override
  public void handle(FuseRequest r) {
    int opcode = r.opcode();
    FuseOpcodeHandler operation = opcode > 0 && opcode < table.length ? table[opcode] : null;
    if (operation == null) {
      r.fail(Errno.ENOSYS);
    } else if (r.targetsFirstRoot()
        && session.notifier().roots() == RootInodeMapping.TWO
        && opcode != FuseOpcode.SYNCFS) {
      new HiddenMountRootHandler().handle(r);
    } else {
      r.onStale(staleListener);
      r.setRootInode(root);
      session
          .handover()
          .takeUndeliveredHandle(r)
          .ifPresent(file -> session.release(file.inode(), file.handle()));
      session.syncer().track(r);
      killed.watch(r);
      session.handover().handle(r, operation);
    }
  }

  /** Sets the root inode numbering. Must be called before the first request. */
  public void setRoots(RootInodeMapping rootInodeMapping) {
    session.notifier().setRoots(rootInodeMapping);
  }

  /** Starts notifying the kernel of other clients' changes, on that channel. */
  public void startNotifications(FuseChannel channel) {
    session.notifier().start(channel);
    session.fs().delegations().takeFor(session.kernel());
  }

  /** Names the mount point, below which renamed directories are looked up. */
  public void mountedOn(Path directory) {
    session.kernel().renames().start(directory);
  }

  /** Returns the kernel's INIT offer, in the form that a takeover expects. */
  public FuseInitRequest offer() {
    return init.offer();
  }

  /** Starts recording the state that the next process needs. */
  public void recordHandoverState(MountHandoverState state) {
    session.handover().begin(state);
    session.removed().recordTo(state.removals());
  }

  /** Restores the previous process's state and continues recording. Must be called first. */
  public void takeOver(MountHandoverState state, Duration cachesExpireIn)
      throws InterruptedException {
    setRoots(state.mount().rootInodeMapping());
    session.syncer().takeOver();
    init.restore(state.mount().minor(), state.mount().flags());
    session.removed().recordTo(state.removals());
    for (HandoverHandleTable.Handle h : session.handover().takeOver(state, cachesExpireIn)) {
      session.handles().opened(h.file().handle(), h.file().inode(), h.readWrite());
      session.kernel().pages().opened(h.file().inode(), true);
      session.kernel().sizes().opened(h.file().inode(), Optional.empty());
      session.handles().markDirect(h.file().handle());
    }
  }

  /**
   * Asks the kernel to resend the previous process's unanswered requests. Returns false if it
   * refuses.
   */
  public boolean resend() {
    session
        .kernel()
        .pages()
        .inodes(any -> true)
        .forEach(inode -> session.pageInvalidator().drop(inode, 0));
    // One request per partition starts the delegation leases.
    session.kernel().pages().inodes(any -> true).stream()
        .collect(Collectors.toMap(PartitionId::numberOf, inode -> inode, (one, other) -> one))
        .values()
        .forEach(session.fs()::getAttributes);
    return session.notifier().resend();
  }

  public void acceptRemounts(RemountProtocol requests) {
    session.handover().acceptRemounts(requests);
  }

  /** True once INIT has been answered. */
  public boolean isReady() {
    return init.isDone();
  }

  /** Describes the negotiated protocol for logs and errors. */
  public String describeNegotiation() {
    return init.describe();
  }

  /**
   * Stops background work and notifications. Returns false if a thread may still be notifying after
   * the timeout.
   */
  public boolean shutDown(Duration limit) throws InterruptedException {
    session.shutDown();
    return session.notifier().stop(limit);
  }

  /** Flushes all changes as for an unmount, but keeps serving. */
  public CompletableFuture<Result<Done>> flush() {
    return session.syncer().syncForUnmount();
  }

  /**
   * Announces that this process unmounts, and flushes afterwards. From now on, SYNCFS and DESTROY
   * do not wait: a thread that waited in umount(2) for its own process could never be killed.
   */
  public void beginOwnUnmount() {
    session.syncer().beginOwnUnmount();
  }

  /**
   * Flushes and releases the handles that the kernel will never release, and syncs all other
   * changes. Completes with the first failure, and not while changes are still being sent.
   */
  public CompletableFuture<Result<Done>> flushAndReleaseAll() {
    InodeFileSystem fs = session.fs();
    List<CompletionStage<Result<Done>>> ends = new ArrayList<>();
    for (long handle : session.handles().handles()) {
      boolean unused = session.handles().released(handle);
      ends.add(
          fs.flush(handle)
              .thenCompose(flushed -> fs.release(handle).thenApply(released -> flushed)));
    }
    var closed = AsyncResultCombinators.allOf(ends);
    var synced =
        closed
            .thenCompose(all -> session.syncer().sync())
            .thenCompose(result -> fs.delegations().end().thenApply(none -> result));
    return session
        .syncer()
        .awaitForUnmount(AsyncResultCombinators.both(closed, synced))
        .thenApply(result -> result instanceof Result.Failed<Done> ? result : destroy.outcome());
  }
}

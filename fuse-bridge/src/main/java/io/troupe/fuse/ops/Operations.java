package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.fuse.estate.Estate;
import io.troupe.fuse.estate.NotedHandles;
import io.troupe.fuse.estate.RemountRequests;
import io.troupe.fuse.protocol.InitIn;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.Roots;
import io.troupe.fuse.transport.Channel;
import io.troupe.fuse.transport.Handler;
import io.troupe.fuse.transport.Request;
import io.troupe.gateway.fs.InodeFileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches the requests of one mount by opcode. Unknown opcodes get ENOSYS, after which the
 * kernel stops sending them.
 */
public final class Operations implements Handler {
  private final Session session;
  private final IntConsumer staleTold;
  private final Init init;
  private final long root;
  private final KilledCallers killed = new KilledCallers();
  private final @Nullable Operation[] table = new @Nullable Operation[Opcode.LIMIT];

  /** Serves a file system in which reading sets access times. */
  public Operations(InodeFileSystem fs, Caching caching, InstantSource clock) {
    this(fs, caching, clock, true);
  }

  /**
   * Serves a file system.
   *
   * @param clock the source of timestamps that the kernel leaves to the server
   * @param setsAccessTimes whether reads update access times
   */
  public Operations(
      InodeFileSystem fs, Caching caching, InstantSource clock, boolean setsAccessTimes) {
    session = new Session(fs, caching, clock, setsAccessTimes);
    staleTold = session.heldOpens()::toldStale;
    init = session.init();
    root = fs.root();
    session.notifier().rootIs(root);
    table[Opcode.INIT] = init;
    table[Opcode.DESTROY] = new Destroy();
    table[Opcode.INTERRUPT] = new Interrupt(session);
    table[Opcode.LOOKUP] = new Lookup(session);
    table[Opcode.FORGET] = new Forget(session);
    table[Opcode.BATCH_FORGET] = new BatchForget(session);
    table[Opcode.GETATTR] = new GetAttr(session, Replies.Form.STAT);
    table[Opcode.STATX] = new GetAttr(session, Replies.Form.STATX);
    table[Opcode.SETATTR] = new SetAttr(session);
    table[Opcode.ACCESS] = new Access();
    table[Opcode.STATFS] = new StatFs(session);
    table[Opcode.MKNOD] = new MkNod(session);
    table[Opcode.MKDIR] = new MkDir(session);
    table[Opcode.SYMLINK] = new Symlink(session);
    table[Opcode.READLINK] = new ReadLink(session);
    table[Opcode.LINK] = new Link(session);
    table[Opcode.UNLINK] = new Unlink(session);
    table[Opcode.RMDIR] = new RmDir(session);
    table[Opcode.RENAME] = new Rename(session);
    table[Opcode.RENAME2] = new Rename2(session);
    table[Opcode.OPENDIR] = new OpenDir(session);
    table[Opcode.READDIR] = new ReadDir(session);
    table[Opcode.READDIRPLUS] = new ReadDirPlus(session);
    table[Opcode.RELEASEDIR] = new ReleaseDir();
    table[Opcode.FSYNCDIR] = new FsyncDir(session);
    table[Opcode.CREATE] = new Create(session);
    table[Opcode.TMPFILE] = new TmpFile(session);
    table[Opcode.OPEN] = new Open(session);
    table[Opcode.READ] = new Read(session);
    table[Opcode.WRITE] = new Write(session);
    table[Opcode.FLUSH] = new Flush(session);
    table[Opcode.FSYNC] = new Fsync(session);
    table[Opcode.RELEASE] = new Release(session);
    table[Opcode.GETLK] = new GetLock(session);
    table[Opcode.SETLK] = new SetLock(session, false);
    table[Opcode.SETLKW] = new SetLock(session, true);
    table[Opcode.FALLOCATE] = new Fallocate(session);
    table[Opcode.COPY_FILE_RANGE] = new CopyFileRange(session);
    table[Opcode.LSEEK] = new Seek(session);
    table[Opcode.GETXATTR] = new GetXattr(session);
    table[Opcode.LISTXATTR] = new ListXattr(session);
    table[Opcode.SETXATTR] = new SetXattr(session, init);
    table[Opcode.REMOVEXATTR] = new RemoveXattr(session);
  }

  @Override
  public void handle(Request r) {
    int opcode = r.opcode();
    Operation operation = opcode > 0 && opcode < table.length ? table[opcode] : null;
    if (operation == null) {
      r.fail(Errno.ENOSYS);
    } else if (r.isOfFirstRoot() && session.notifier().roots() == Roots.TWO) {
      new FirstRoot().handle(r);
    } else {
      r.onStale(staleTold);
      r.rootIs(root);
      session
          .bequest()
          .openedInVain(r)
          .ifPresent(file -> session.release(file.inode(), file.handle()));
      killed.watch(r);
      session.bequest().handle(r, operation);
    }
  }

  /** Sets the root inode numbering. Must be called before the first request. */
  public void number(Roots roots) {
    session.notifier().number(roots);
  }

  /** Starts notifying the kernel of other clients' changes, on that channel. */
  public void notifyBy(Channel channel) {
    session.notifier().begin(channel);
    session.fs().delegations().takeFor(session.kernel());
  }

  /** Names the mount point, below which renamed directories are looked up. */
  public void mountedOn(Path directory) {
    session.kernel().renames().start(directory);
  }

  /** Returns the kernel's INIT offer, in the form that a takeover expects. */
  public InitIn offer() {
    return init.offer();
  }

  /** Starts recording the state that the next process needs. */
  public void leaveIn(Estate estate) {
    session.bequest().begin(estate);
    session.removed().keepIn(estate.removals());
  }

  /** Restores the previous process's state and continues recording. Must be called first. */
  public void takeOver(Estate estate) throws InterruptedException {
    number(estate.mount().roots());
    init.wasDone(estate.mount().minor(), estate.mount().flags());
    session.removed().keepIn(estate.removals());
    for (NotedHandles.Handle h : session.bequest().takeOver(estate)) {
      session.openFiles().opened(h.file().handle(), h.file().inode(), h.readWrite());
      session.kernel().pages().opened(h.file().inode(), true);
      session.kernel().sizes().opened(h.file().inode(), Optional.empty());
      session.openFiles().markDirect(h.file().handle());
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
        .forEach(inode -> session.pageDrops().drop(inode, 0));
    // One request per partition starts the delegation leases.
    session.kernel().pages().inodes(any -> true).stream()
        .collect(Collectors.toMap(PartitionId::numberOf, inode -> inode, (one, other) -> one))
        .values()
        .forEach(session.fs()::getAttributes);
    return session.notifier().resend();
  }

  public void acceptRemounts(RemountRequests requests) {
    session.bequest().acceptRemounts(requests);
  }

  /** True once INIT has been answered. */
  public boolean isReady() {
    return init.isDone();
  }

  /** Describes the negotiated protocol for logs and errors. */
  public String agreement() {
    return init.describe();
  }

  /**
   * Stops background work and notifications. Returns false if a thread may still be notifying after
   * the timeout.
   */
  public boolean isSilentWithin(Duration limit) throws InterruptedException {
    session.end();
    return session.notifier().end(limit);
  }

  /**
   * Flushes and releases the handles that the kernel will never release, and syncs all other
   * changes. Completes when everything is done, with any failures in the results.
   */
  public CompletableFuture<List<Result<Done>>> abandonOpenFiles() {
    InodeFileSystem fs = session.fs();
    List<CompletableFuture<Result<Done>>> ends = new ArrayList<>();
    for (long handle : session.openFiles().handles()) {
      boolean unused = session.openFiles().released(handle);
      ends.add(
          fs.flush(handle)
              .thenCompose(flushed -> fs.release(handle).thenApply(released -> flushed))
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new))
        .thenCompose(all -> fs.sync())
        .thenCompose(synced -> fs.delegations().end().thenApply(none -> synced))
        .thenApply(
            synced ->
                Stream.concat(ends.stream().map(CompletableFuture::join), Stream.of(synced))
                    .toList());
  }
}

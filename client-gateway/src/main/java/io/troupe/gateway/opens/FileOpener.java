package io.troupe.gateway.opens;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.backlog.MetadataChangeRouter.CreateOutcome;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.backlog.WriteBackOpenCounts;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.OpenFileIo;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import io.troupe.gateway.session.SessionLeaseRenewer;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Opens, creates and truncates files. Each open that the MRC has counted either becomes a handle or
 * is closed again. Confined to the gateway actor.
 */
public final class FileOpener implements WriteBackOpenCounts {
  /** A new handle, and the file's attributes as this client must see them. */
  public record Opened(long handle, Attributes attributes) {}

  private final VolumeId volume;
  private final MetadataRpcClient mrc;
  private final MrcSyncedClock clock;
  private final OpenFileIo content;
  private final FileFlusher flusher;
  private final OpenFileTable openFileTable;
  private final OpenCountReporter opens;
  private final FileCloseBatcher closeBatcher;
  private final TruncateClient truncateClient;
  private final MetadataChangeRouter changes;
  private boolean closed;

  /** Creates an opener. With write-back queues, it may create files locally. */
  public FileOpener(
      VolumeId volume,
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      MrcSyncedClock clock,
      Timer timer,
      OpenFileIo content,
      FileFlusher flusher,
      OpenFileTable openFileTable,
      ActorRef<SessionEvent> session,
      SessionLeaseRenewer leases,
      Optional<MetadataWriteBack> backlogs) {
    this.changes = new MetadataChangeRouter(volume, mrc, backlogs);
    this.volume = volume;
    this.mrc = mrc;
    this.clock = clock;
    this.content = content;
    this.flusher = flusher;
    this.openFileTable = openFileTable;
    this.opens = new OpenCountReporter(cluster, leases, this::incarnation, session);
    this.closeBatcher = new FileCloseBatcher(timer, opens::close);
    this.truncateClient = new TruncateClient(mrc, clock, timer, openFileTable, opens);
  }

  /** Fetches the partition's incarnation, and adjusts the clock to the time in the reply. */
  private CompletionStage<Result<PartitionServerIncarnation>> incarnation(PartitionId partition) {
    Instant requestedAt = clock.localInstant();
    return mrc.incarnation(partition)
        .thenApply(
            result -> {
              if (result
                      instanceof Result.Ok<PartitionServerIncarnation>(PartitionServerIncarnation i)
                  && i.toldMicros() != 0) {
                clock.onReply(requestedAt, FileTime.of(i.toldAt()));
              }
              return result;
            });
  }

  /** Returns the tracker of the MRCs' open counts. */
  public OpenCountReporter openTracker() {
    return opens;
  }

  /** Closes the opener. Files that are opened from now on are released at once. */
  public void close() {
    closed = true;
  }

  /** Whether the opener is closed and has sent the closes of all files. */
  public boolean isDone() {
    return closed && openFileTable.isEmpty() && closeBatcher.isEmpty() && opens.isIdle();
  }

  private PartitionId partitionOf(long inode) {
    return PartitionId.ofInode(volume, inode);
  }

  /** Creates a file for a request that may be resent after a takeover. */
  public CompletionStage<Result<Opened>> create(
      long parent,
      Name name,
      int mode,
      Caller caller,
      boolean exclusive,
      boolean truncate,
      IdempotencyRecord idempotency) {
    return trackOpen(
        since ->
            then(
                changes.create(parent, name, mode, caller, idempotency),
                outcome ->
                    switch (outcome) {
                      case CreateOutcome.Buffered(AttributesAndLayout file) ->
                          toHandleOfNewFile(file, since);
                      case CreateOutcome.AlreadyApplied(long inode) -> open(inode, false);
                      case CreateOutcome.NotBuffered _ when idempotency.before().isPresent() ->
                          createResent(
                              parent, name, mode, caller, exclusive, truncate, idempotency);
                      case CreateOutcome.NotBuffered _ ->
                          createAtMrc(
                              parent, name, mode, caller, exclusive, truncate, idempotency, since);
                    }));
  }

  private CompletionStage<Result<Opened>> createResent(
      long parent,
      Name name,
      int mode,
      Caller caller,
      boolean exclusive,
      boolean truncate,
      IdempotencyRecord idempotency) {
    // Any open that the first attempt counted has ended with its process.
    CompletionStage<Result<CreateFileReply>> createReply =
        mrc.once(
            partitionOf(parent),
            idempotency,
            r ->
                new VolumeCommand.CreateFile(
                    parent, name, mode, caller, exclusive, Optional.empty(), r));
    var opened = then(createReply, created -> open(created.file().attributes().inode(), truncate));
    return recover(
        opened, Errno.EXDEV, f -> openInOtherPartition(parent, name, mode, caller, truncate));
  }

  public CompletionStage<Result<Opened>> open(long inode, boolean truncate) {
    return trackOpen(
        since -> truncate ? openAndTruncate(inode, since) : openWithoutTruncate(inode, since));
  }

  /**
   * Opens files at the MRC. They must be in one partition and have no buffered changes. The caller
   * must {@linkplain #adopt adopt} or {@linkplain #close(long) close} each file in the result.
   */
  CompletionStage<Result<List<AttributesAndLayout>>> countOpens(List<Long> inodes) {
    PartitionId partition = partitionOf(inodes.getFirst());
    Map<Long, Consumer<Boolean>> counting = new HashMap<>();
    inodes.forEach(inode -> counting.put(inode, beginOpen(inode)));
    CompletionStage<Result<List<AttributesAndLayout>>> answer =
        mrc.about(inodes.getFirst())
            .once(partition, r -> new VolumeCommand.OpenFiles(inodes, opens.session(), r));
    return answer.whenComplete(
        (result, failure) -> {
          Set<Long> counted = new HashSet<>();
          if (result instanceof Result.Ok<List<AttributesAndLayout>>(var files)) {
            files.forEach(d -> counted.add(d.attributes().inode()));
          }
          counting.forEach((inode, outcome) -> outcome.accept(counted.contains(inode)));
        });
  }

  /**
   * Turns an open that the MRC has counted earlier into a handle.
   *
   * @param current the file's description, if it is known to be current; if not, the MRC is asked
   */
  CompletionStage<Result<Opened>> adopt(
      long inode, Supplier<Optional<AttributesAndLayout>> current) {
    return trackOpen(
        since ->
            current
                .get()
                .map(d -> toHandle(d, since))
                .orElseGet(() -> toHandleOrClose(inode, describeAtMrc(inode), since)));
  }

  /** Truncates a file, which need not be open. */
  public CompletionStage<Result<Attributes>> truncate(
      long inode, long sizeBytes, IdempotencyRecord idempotency) {
    return map(
        truncateClient.truncate(new FileId(volume, inode), sizeBytes, idempotency),
        this::applyTruncate);
  }

  private Attributes applyTruncate(AttributesAndLayout d) {
    OpenInode open = openFileTable.ofInode(d.attributes().inode());
    if (open != null) {
      open.content().applyDescription(d);
    }
    return openFileTable.overlay(d.attributes());
  }

  /** Runs an open while recording concurrent closes, which can make the MRC's reply stale. */
  private CompletionStage<Result<Opened>> trackOpen(
      LongFunction<CompletionStage<Result<Opened>>> open) {
    long since = openFileTable.beginOpen();
    return open.apply(since).whenComplete((result, failure) -> openFileTable.endOpen(since));
  }

  private CompletionStage<Result<Opened>> createAtMrc(
      long parent,
      Name name,
      int mode,
      Caller caller,
      boolean exclusive,
      boolean truncate,
      IdempotencyRecord idempotency,
      long since) {
    Instant requestedAt = clock.localInstant();
    OpenCountReporter.PendingOpen pendingOpen =
        opens.beginOpen(partitionOf(parent), OptionalLong.empty());
    CompletionStage<Result<CreateFileReply>> s =
        mrc.once(
            partitionOf(parent),
            idempotency,
            r ->
                new VolumeCommand.CreateFile(
                    parent, name, mode, caller, exclusive, Optional.of(opens.session()), r));
    return counted(pendingOpen, s, CreateFileReply::file)
        .thenCompose(
            result -> {
              if (result instanceof Result.Failed<CreateFileReply> f) {
                return f.errno() == Errno.EXDEV
                    ? openInOtherPartition(parent, name, mode, caller, truncate)
                    : CompletableFuture.completedFuture(f.as());
              }
              CreateFileReply created = result.orThrow();
              if (created.created()) {
                clock.onReply(requestedAt, created.file().attributes().ctime());
                return toHandleOfNewFile(created.file(), since);
              }
              long inode = created.file().attributes().inode();
              if (!truncate && created.file().xlocs().isEmpty()) {
                return toHandle(created.file(), since);
              }
              // Unlike a create, a describe makes the MRC fetch the size from the file's sole
              // writer.
              return truncate
                  ? truncateOpened(inode, since)
                  : toHandleOrClose(inode, describeAtMrc(inode), since);
            });
  }

  /** Opens an existing file in another partition, or retries the create if it was just removed. */
  private CompletionStage<Result<Opened>> openInOtherPartition(
      long parent, Name name, int mode, Caller caller, boolean truncate) {
    CompletionStage<Result<Attributes>> lookup =
        mrc.read(partitionOf(parent), r -> new VolumeCommand.Lookup(parent, name, r));
    var opened = then(lookup, found -> open(found.inode(), truncate));
    return recover(
        opened,
        Errno.ENOENT,
        f -> create(parent, name, mode, caller, false, truncate, IdempotencyRecord.NONE));
  }

  private CompletionStage<Result<Opened>> openWithoutTruncate(long inode, long since) {
    return reopenLocally(inode, since)
        .orElseGet(() -> then(openAtMrc(inode), d -> toHandle(d, since)));
  }

  /**
   * Opens a new file whose create is still buffered, as rsync does to set its attributes, and tar
   * after a mknod.
   */
  private Optional<CompletionStage<Result<Opened>>> reopenLocally(long inode, long since) {
    OpenInode open = openFileTable.ofInode(inode);
    return changes
        .backlogs()
        .filter(_ -> !closed)
        .flatMap(
            b ->
                b.reopenLocally(
                    inode,
                    a -> open == null ? a.sizeBytes() == 0 : open.content().target().ready()))
        .map(
            file ->
                open == null
                    ? toHandle(file, since)
                    : ok(
                        new Opened(
                            openFileTable.addHandle(open),
                            openFileTable.overlay(file.attributes()))));
  }

  /** Sends the open and the truncate in parallel, since they are independent. */
  private CompletionStage<Result<Opened>> openAndTruncate(long inode, long since) {
    CompletionStage<Result<AttributesAndLayout>> open = openAtMrc(inode);
    CompletionStage<Result<AttributesAndLayout>> truncated =
        truncateClient.truncate(new FileId(volume, inode), 0, IdempotencyRecord.NONE);
    return open.thenCompose(
        result ->
            result instanceof Result.Failed<AttributesAndLayout> f
                ? truncated.thenApply(done -> f.<Opened>as())
                : toHandleOrClose(
                    inode, then(truncated, d -> notOlderThan(result.orThrow(), d)), since));
  }

  /** Until the MRC has counted the open, another writer may have unwritten objects placed again. */
  private CompletionStage<Result<AttributesAndLayout>> notOlderThan(
      AttributesAndLayout opened, AttributesAndLayout truncated) {
    return layoutVersion(truncated) < layoutVersion(opened)
        ? describeAtMrc(opened.attributes().inode())
        : ok(truncated);
  }

  private static int layoutVersion(AttributesAndLayout d) {
    return d.xlocs().map(ReplicaLocationList::version).orElse(0);
  }

  private CompletionStage<Result<AttributesAndLayout>> openAtMrc(long inode) {
    OpenCountReporter.PendingOpen pendingOpen =
        opens.beginOpen(partitionOf(inode), OptionalLong.of(inode));
    CompletionStage<Result<AttributesAndLayout>> s =
        mrc.about(inode)
            .once(
                partitionOf(inode),
                r -> new VolumeCommand.OpenFile(inode, opens.session(), r, true));
    return counted(pendingOpen, s, d -> d);
  }

  /** Records the outcome of an open. The MRC counts only successful opens of regular files. */
  private <T> CompletionStage<Result<T>> counted(
      OpenCountReporter.PendingOpen pendingOpen,
      CompletionStage<Result<T>> answer,
      Function<T, AttributesAndLayout> file) {
    return answer.whenComplete(
        (result, failure) -> {
          if (failure == null
              && result instanceof Result.Ok<T>(T opened)
              && file.apply(opened).xlocs().isPresent()) {
            opens.opened(pendingOpen, file.apply(opened).attributes().inode());
          } else {
            opens.failed(pendingOpen);
          }
        });
  }

  private CompletionStage<Result<Opened>> truncateOpened(long inode, long since) {
    return toHandleOrClose(
        inode,
        truncateClient.truncate(new FileId(volume, inode), 0, IdempotencyRecord.NONE),
        since);
  }

  private CompletionStage<Result<Opened>> toHandleOrClose(
      long inode, CompletionStage<Result<AttributesAndLayout>> described, long since) {
    return described.thenCompose(
        result -> {
          if (result instanceof Result.Failed<AttributesAndLayout> f) {
            closeAtMrc(inode);
            return CompletableFuture.completedFuture(f.as());
          }
          return toHandle(result.orThrow(), since);
        });
  }

  private CompletionStage<Result<Opened>> toHandleOfNewFile(AttributesAndLayout d, long since) {
    long inode = d.attributes().inode();
    long exclusiveSince = mrc.aloneSince(inode);
    CompletionStage<Result<Opened>> opened = toHandle(d, since);
    OpenInode open = openFileTable.ofInode(inode);
    if (open != null && open.opens() == 1) {
      open.content().markEmptyBeyondSize(exclusiveSince);
    }
    return opened;
  }

  private CompletionStage<Result<Opened>> toHandle(AttributesAndLayout d, long since) {
    long inode = d.attributes().inode();
    if (d.xlocs().isEmpty()) {
      return failed(
          d.attributes().isDirectory() ? Errno.EISDIR : Errno.EINVAL,
          "inode " + inode + " is not a regular file");
    }
    OptionalLong handle = openFileTable.add(new FileId(volume, inode), d, since);
    if (handle.isEmpty()) {
      return trackOpen(retrySince -> toHandleOrClose(inode, describeAtMrc(inode), retrySince));
    }
    OpenInode open = openFileTable.ofHandle(handle.getAsLong());
    if (open != null) {
      content.opened(open);
    }
    if (closed || open == null) { // closing the volume may have released the handle already
      var unused = release(handle.getAsLong());
      return failed(Errno.EIO, "this client has closed volume " + volume);
    }
    return ok(new Opened(handle.getAsLong(), openFileTable.overlay(d.attributes())));
  }

  private CompletionStage<Result<AttributesAndLayout>> describeAtMrc(long inode) {
    return mrc.about(inode).ask(partitionOf(inode), r -> new VolumeCommand.Describe(inode, r));
  }

  /** Runs the flush that a close waits for. */
  public CompletionStage<Result<Done>> flushForClose(OpenInode open) {
    return closed || openFileTable.isFull()
        ? flusher.flush(open, FlushDurabilityLevel.STABLE)
        : flusher.close(open);
  }

  /** Flushes the file, and releases the handle whatever the result. */
  public CompletionStage<Result<Done>> release(long handle) {
    OpenInode open = openFileTable.remove(handle);
    if (open == null) {
      return CompletableFuture.completedFuture(OpenFileTable.badHandle(handle));
    }
    return flushForClose(open)
        .thenApply(
            flushed -> {
              openFileTable.released(open, flushed, clock.localInstant());
              closeAtMrc(open.file().inode());
              if (flushed instanceof Result.Ok<Done>
                  && open.releasedAt().isPresent()
                  && !open.isClean()) {
                var unused =
                    flusher.afterClose(open).thenAccept(r -> openFileTable.flushed(open, r));
              }
              return flushed;
            });
  }

  /**
   * Asks the MRC for the right to grant an open file's locks locally.
   *
   * @param number higher than that of all earlier lock requests
   * @return false if this client has that right already
   */
  public CompletionStage<Result<Boolean>> claimLocks(long inode, long number) {
    return mrc.about(inode).behindDeferred(partitionOf(inode), () -> claimLocksNow(inode, number));
  }

  private CompletionStage<Result<Boolean>> claimLocksNow(long inode, long number) {
    PartitionId partition = partitionOf(inode);
    if (opens.hasLockClaim(partition, inode)) {
      return ok(false);
    }
    if (!openFileTable.isOpen(inode)) {
      return failed(Errno.EBADF, "inode " + inode + " is not open");
    }
    if (opens.isClosing(partition, inode)) {
      opens.resendCloses(partition);
    }
    OpenCountStateMachine.ClaimContext claimContext = opens.beginLockClaim(partition, inode);
    CompletionStage<Result<Done>> claimed =
        mrc.askWhen(
            () -> !opens.isClosing(partition, inode), // a close in flight could release the locks
            partition,
            r ->
                new VolumeCommand.ClaimLocks(
                    inode, opens.session(), r, true, number, opens.leases().epoch(partition)));
    return claimed.thenCompose(
        answer ->
            opens.onLockClaimReply(partition, inode, answer, claimContext)
                ? CompletableFuture.completedFuture(answer.map(done -> true))
                : claimLocksNow(inode, number));
  }

  private void closeAtMrc(long inode) {
    if (changes.backlogs().filter(b -> b.closeLocally(inode)).isEmpty()) {
      close(inode);
    }
  }

  @Override
  public ActorRef<SessionEvent> session() {
    return opens.session();
  }

  @Override
  public Consumer<Boolean> beginOpen(long inode) {
    OpenCountReporter.PendingOpen pendingOpen =
        opens.beginOpen(partitionOf(inode), OptionalLong.of(inode));
    return isCounted -> {
      if (isCounted) {
        opens.opened(pendingOpen, inode);
      } else {
        opens.failed(pendingOpen);
      }
    };
  }

  @Override
  public CompletionStage<Result<Done>> awaitDataSent(Collection<Long> inodes) {
    List<CompletionStage<Result<Done>>> drained = new ArrayList<>();
    BatchingObjectIo.together(
        () -> {
          for (long inode : inodes) {
            OpenInode open = openFileTable.ofInode(inode);
            if (open != null) {
              drained.add(open.drain(WriteDrainReason.PUBLISH));
            }
          }
        });
    return allOf(drained);
  }

  @Override
  public boolean hasBufferedWrites(long inode) {
    OpenInode open = openFileTable.ofInode(inode);
    return open != null && open.content().hasBufferedWrites();
  }

  @Override
  public void unlinked(long inode) {
    OpenInode open = openFileTable.ofInode(inode);
    if (open != null) {
      open.unlinked();
    }
  }

  @Override
  public void unlinkStored(long inode) {
    Optional.ofNullable(openFileTable.ofInode(inode)).ifPresent(OpenInode::unlinkStored);
  }

  @Override
  public CarriedCloses takeCloses(PartitionId partition) {
    if (mrc.batchesCarryCloses()) {
      return opens.carry(partition, closeBatcher.take(partition));
    }
    closeBatcher.send(partition);
    return CarriedCloses.NONE;
  }

  @Override
  public void close(long inode) {
    PartitionId partition = partitionOf(inode);
    closeBatcher.add(partition, inode);
    if (closed) {
      closeBatcher.sendAll();
    } else if (opens.hasLockClaim(partition, inode)) {
      closeBatcher.send(partition); // another client may want to lock it next
    }
  }

  /** Sends the pending closes of the inode's partition, ahead of a request that depends on them. */
  public void flushCloses(long inode) {
    closeBatcher.send(partitionOf(inode));
  }

  NetworkDistance longestDistance() {
    return mrc.longestDistance();
  }
}

package io.troupe.gateway.fs;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.data.DataWriteBack;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.WriteJournalRecovery;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.session.SessionLeaseRenewer;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.succession.UnsyncedLog;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Implements {@link Succession} for a volume. State of the dead process that an MRC is not notified
 * of expires on its own.
 */
record MountProcessTakeover(
    VolumeGatewayActor gateway,
    VolumeId volume,
    ClusterRpcClient cluster,
    MetadataRpcClient mrc,
    Timer timer,
    DelegationClient holder,
    PartitionBroadcaster partitionBroadcaster,
    OpenFileTable files,
    FileOpener opener,
    FileFlusher flusher,
    ClientLocks locks,
    LostLockIoGuard fence,
    MetadataWriteBack metadataWriteBack,
    RejectedMetadataChangeReporter refusals,
    Optional<BacklogShelf> backlogStore,
    DataWriteBack writeBack,
    WriteJournalRecovery recovery,
    Optional<JournalStore> journals,
    SnapshotFileHandles snapshotHandles)
    implements Succession {
  private static final int BATCH_SIZE = 256;
  private static final int MAX_ATTEMPTS = 10;

  /** After that the locks of a dead process without a durable session are gone anyway. */
  private static final Duration LOCK_REPORT_TIMEOUT = Duration.ofSeconds(10);

  /** Older MRCs count a delegation lease in ticks of this length. */
  private static final Duration LEASE_MARGIN = Duration.ofMillis(250);

  private static final Duration LOCK_POLL = Duration.ofMillis(2);

  @Override
  public Identity identity() {
    return new Identity(holder.id(), leases().name());
  }

  private SessionLeaseRenewer leases() {
    return opener.openTracker().leases();
  }

  @Override
  public void begin() {
    gateway.join(gateway.ask(new GatewayRequest.RecoverDeadMounts())).orThrow();
  }

  CompletionStage<Result<Done>> recoverDeadMounts() {
    return AsyncResultCombinators.then(
        recover(OptionalLong.empty()),
        done ->
            inBatches(recovery.inodes(), this::resumeClosedFile).thenApply(all -> Result.ok(done)));
  }

  /** Reads the journals of dead processes, and sends their data before the names and sizes. */
  private CompletionStage<Result<Done>> recover(OptionalLong dead) {
    journals.ifPresent(store -> recovery.read(store.abandoned(dead)));
    Map<Integer, CompletionStage<Optional<WriteJournalRecovery.PredecessorLease>>>
        predecessorLeases = new HashMap<>();
    for (long inode : recovery.inodes()) {
      var unused =
          predecessorLeases.computeIfAbsent(
              PartitionId.numberOf(inode), p -> renewPredecessorLease(dead, p));
    }
    return inBatches(
            recovery.inodes(),
            inode ->
                Objects.requireNonNull(predecessorLeases.get(PartitionId.numberOf(inode)))
                    .thenCompose(lease -> recovery.sendProtected(inode, lease)))
        .thenCompose(sent -> recoverBacklogs(dead));
  }

  /** Renews the delegation lease of the dead process; empty if no MRC answers. */
  private CompletionStage<Optional<WriteJournalRecovery.PredecessorLease>> renewPredecessorLease(
      OptionalLong dead, int partition) {
    if (dead.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return mrc.whileUnanswered(() -> requestLease(dead.getAsLong(), partition))
        .thenApply(
            answer ->
                answer
                        instanceof
                        Result.Ok<WriteJournalRecovery.PredecessorLease>(
                            WriteJournalRecovery.PredecessorLease lease)
                    ? Optional.of(lease)
                    : Optional.empty());
  }

  /**
   * The lowest request number and an empty label leave the holder's session and label unchanged.
   */
  private CompletionStage<Result<WriteJournalRecovery.PredecessorLease>> requestLease(
      long dead, int partition) {
    long beginNanos = timer.nanos() - LEASE_MARGIN.toNanos();
    CompletionStage<Result<DelegationLease>> renewed =
        cluster.askVolume(
            new PartitionId(volume, partition),
            r ->
                new VolumeCommand.RenewTerm(
                    dead,
                    Long.MIN_VALUE,
                    opener.openTracker().session(),
                    0,
                    List.of(),
                    List.of(),
                    false,
                    r,
                    0,
                    ""));
    return renewed.thenApply(
        answer ->
            answer.map(
                lease ->
                    new WriteJournalRecovery.PredecessorLease(
                        dead, lease, beginNanos + TimeUnit.MILLISECONDS.toNanos(lease.millis()))));
  }

  /** Replays the backlogs of dead processes. Without them this mount would show stale data. */
  private CompletionStage<Result<Done>> recoverBacklogs(OptionalLong dead) {
    if (backlogStore.isEmpty()) {
      return CompletableFuture.completedFuture(Result.ok(Done.DONE));
    }
    return metadataWriteBack
        .recover(backlogStore.get(), dead)
        .thenApply(
            result ->
                result instanceof Result.Failed<Done> f
                    ? Result.failed(
                        Errno.EIO,
                        "cannot replay the buffered changes of an earlier mount: "
                            + f.detail()
                            + "; the changes are kept, so mount again when the MRCs are reachable")
                    : result);
  }

  @Override
  public Optional<Written> written(long handle) {
    return Optional.ofNullable(files.ofHandle(handle)).map(open -> open.content().written());
  }

  @Override
  public void logUnsyncedIn(UnsyncedLog log, List<Inherited> handles) {
    Set<Long> inodes = Set.copyOf(handles.stream().map(Inherited::inode).toList());
    gateway.tell(new GatewayCommand.AttachUnsyncedLog(log, inodes));
  }

  @Override
  public CompletionStage<Result<Done>> flushBuffers() {
    return gateway.ask(new GatewayRequest.PrepareTakeover());
  }

  CompletionStage<Result<Done>> flushForSuccessor() {
    return AsyncResultCombinators.allOf(
            files.all().stream()
                .map(open -> flusher.flush(open, FlushDurabilityLevel.STABLE))
                .toList())
        .thenCompose(
            data ->
                partitionBroadcaster
                    .askAll(mrc::sync)
                    .thenApply(
                        metadata -> metadata instanceof Result.Failed<?> f ? f.<Done>as() : data))
        .whenComplete((result, failure) -> logRefusals());
  }

  private void logRefusals() {
    metadataWriteBack
        .refused()
        .unreportedInodes()
        .forEach(i -> flusher.addLoss(new FileId(volume, i)));
  }

  @Override
  public void onRollback(RollbackListener listener) {
    writeBack.onRollback(listener);
  }

  @Override
  public List<Long> takeOver(Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held)
      throws InterruptedException {
    return takeOver(dead, handles, held, Duration.ZERO);
  }

  @Override
  public List<Long> takeOver(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held, Duration cachesExpireIn)
      throws InterruptedException {
    try {
      return takeOverAsync(dead, handles, held, cachesExpireIn)
          .toCompletableFuture()
          .get()
          .orThrow();
    } catch (ExecutionException e) {
      throw new CompletionException(e.getCause());
    }
  }

  /** {@link #takeOver} without blocking, so that a single-threaded simulator can run it. */
  CompletionStage<Result<List<Long>>> takeOverAsync(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held, Duration cachesExpireIn) {
    return gateway.ask(new GatewayRequest.TakeOver(dead, handles, held, cachesExpireIn));
  }

  CompletionStage<Result<List<Long>>> inheritAll(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held, Duration cachesExpireIn) {
    // No server knows of the handles and locks of files in snapshots.
    Map<Long, List<Lock>> liveLocks = new LinkedHashMap<>();
    held.forEach(
        (inode, ofFile) -> {
          if (SnapshotInodeNumbers.isLive(inode)) {
            liveLocks.put(inode, ofFile);
          } else {
            locks.inherit(inode, ofFile);
          }
        });
    Map<Boolean, List<Inherited>> byIsLive =
        handles.stream()
            .collect(Collectors.partitioningBy(h -> SnapshotInodeNumbers.isLive(h.inode())));
    byIsLive
        .getOrDefault(false, List.of())
        .forEach(h -> snapshotHandles.inherit(h.handle(), h.inode()));
    return takeOverLiveFiles(
        dead, byIsLive.getOrDefault(true, List.of()), liveLocks, cachesExpireIn);
  }

  private CompletionStage<Result<List<Long>>> takeOverLiveFiles(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held, Duration cachesExpireIn) {
    long cacheExpiryNanos = timer.awakeNanos() + cachesExpireIn.toNanos();
    return resumeSession(dead, held)
        .thenCompose(verified -> recover(OptionalLong.of(dead.holder())))
        .thenCompose(
            recovered ->
                recovered instanceof Result.Failed<Done> f
                    ? CompletableFuture.completedFuture(f.as())
                    : inherit(dead, handles, held, cacheExpiryNanos)
                        .thenApply(done -> Result.ok(lostHandles(handles))));
  }

  private CompletionStage<?> inherit(
      Identity dead, List<Inherited> handles, Map<Long, List<Lock>> held, long cacheExpiryNanos) {
    Set<OsdId> connected = ConcurrentHashMap.newKeySet();
    files.reserveHandlesUpTo(handles.stream().mapToLong(Inherited::handle).max().orElse(0));
    Map<Long, Written> written = writtenByFile(handles);
    return inBatches(List.copyOf(written.entrySet()), e -> report(e.getKey(), e.getValue(), dead))
        .thenCompose(done -> awaitTime(cacheExpiryNanos))
        .thenCompose(
            done -> broadcast(r -> new VolumeCommand.EndTerm(dead.holder(), Long.MAX_VALUE, r)))
        .thenRun(() -> leaveSnapshots(dead))
        .thenCompose(done -> inBatches(handles, handle -> open(handle, connected)))
        .thenRun(() -> held.forEach(this::inheritClaim))
        .thenCompose(done -> inBatches(recovery.inodes(), this::resumeClosedFile))
        .thenCompose(done -> inBatches(flusher.inheritedInodes(), this::resumeClosedFile))
        .thenCompose(done -> endLegacySession(dead))
        .thenRun(leases()::resumed)
        .thenRun(() -> syncInBackground(List.copyOf(written.keySet())));
  }

  private CompletionStage<Done> awaitTime(long awakeNanos) {
    long remainingNanos = awakeNanos - timer.awakeNanos();
    if (remainingNanos <= 0) {
      return CompletableFuture.completedFuture(Done.DONE);
    }
    return timer.delayed(Duration.ofNanos(remainingNanos), Done.DONE);
  }

  /**
   * Syncs the written files that have no record of unsynced writes, because a process of release
   * 0.2 kept no such records. One file at a time, so that the calls that have waited for the
   * takeover do not queue behind a sync of every open file.
   */
  private void syncInBackground(List<Long> written) {
    if (!written.isEmpty()) {
      var unusedSizes = partitionBroadcaster.askAll(mrc::sync);
      var unusedData = inBatches(written, 1, this::syncIfDirty);
    }
  }

  private CompletionStage<?> syncIfDirty(long inode) {
    OpenInode open = files.ofInode(inode);
    return open == null || open.isClean()
        ? CompletableFuture.completedFuture(Done.DONE)
        : flusher.flush(open, FlushDurabilityLevel.FSYNC);
  }

  private List<Long> lostHandles(List<Inherited> handles) {
    return handles.stream().map(Inherited::handle).filter(h -> files.ofHandle(h) == null).toList();
  }

  /** Finds out which locks were revoked, before any write of the dead process is sent. */
  private CompletionStage<?> resumeSession(Identity dead, Map<Long, List<Lock>> held) {
    held.forEach(locks::inherit);
    leases().resume(dead.session(), partitionBroadcaster.all());
    return inBatches(List.copyOf(held.keySet()), fence::awaitLease);
  }

  private void inheritClaim(long inode, List<Lock> held) {
    fence.discardWritesIfLost(inode);
    held.stream()
        .map(Lock::handle)
        .distinct()
        .filter(handle -> files.ofHandle(handle) == null)
        .forEach(handle -> locks.closed(inode, handle));
    if (!leases().isDurable()) {
      locks.heard(inode); // an older MRC would grant waiting requests despite the claim
    }
    if (locks.isLocked(inode) && !locks.isShared(inode)) {
      opener.openTracker().inheritClaim(PartitionId.ofInode(volume, inode), inode);
    }
  }

  /** A session that was not durable cannot be resumed. It ends when this one has its locks. */
  private CompletionStage<?> endLegacySession(Identity dead) {
    if (SessionLeaseRenewer.isUuid(dead.session())) {
      return CompletableFuture.completedFuture(Done.DONE);
    }
    CompletableFuture<Done> reported = new CompletableFuture<>();
    awaitLocks(timer.awakeNanos() + LOCK_REPORT_TIMEOUT.toNanos(), reported);
    return reported.thenCompose(
        done -> broadcast(r -> new VolumeCommand.EndSession(dead.session(), r)));
  }

  private void awaitLocks(long deadlineNanos, CompletableFuture<Done> reported) {
    if ((opener.openTracker().hasReportedAll() && locks.hasTold())
        || timer.awakeNanos() - deadlineNanos >= 0) {
      reported.complete(Done.DONE);
    } else {
      timer.after(LOCK_POLL, () -> awaitLocks(deadlineNanos, reported));
    }
  }

  private static <T> CompletionStage<?> inBatches(
      List<T> items, Function<T, CompletionStage<?>> action) {
    return inBatches(items, BATCH_SIZE, action);
  }

  private static <T> CompletionStage<?> inBatches(
      List<T> items, int concurrency, Function<T, CompletionStage<?>> action) {
    CompletionStage<Void> all = CompletableFuture.completedFuture(null);
    for (int from = 0; from < items.size(); from += concurrency) {
      List<T> batch = items.subList(from, Math.min(items.size(), from + concurrency));
      all =
          all.thenCompose(
              before ->
                  CompletableFuture.allOf(
                      batch.stream()
                          .map(h -> action.apply(h).toCompletableFuture())
                          .toArray(CompletableFuture<?>[]::new)));
    }
    return all;
  }

  /** Keeps later snapshots from naming the dead process as a client that does not respond. */
  private void leaveSnapshots(Identity dead) {
    if (ClusterFeature.SNAPSHOTS.isEnabled(cluster.view())) {
      var unused =
          mrc.<Done>whileUnanswered(
              () ->
                  cluster.askVolume(
                      new PartitionId(volume, 0),
                      r ->
                          new VolumeCommand.Snapshots(
                              new SnapshotRequest.Leave(dead.holder(), r, ""))));
    }
  }

  /**
   * Does not wait for a partition without a master, whose next Volume will not know the dead
   * process.
   */
  private CompletionStage<?> broadcast(Function<ActorRef<Result<Done>>, VolumeCommand> command) {
    return partitionBroadcaster.<Done>askAll(p -> cluster.askVolume(p, command));
  }

  /**
   * Retries after EIO, because giving up loses state permanently. Each attempt itself waits for the
   * MRC.
   */
  private static <T> CompletionStage<Result<T>> untilAnswered(
      Supplier<CompletionStage<Result<T>>> request) {
    return untilAnswered(request, MAX_ATTEMPTS);
  }

  private static <T> CompletionStage<Result<T>> untilAnswered(
      Supplier<CompletionStage<Result<T>>> request, int tries) {
    return request
        .get()
        .thenCompose(
            answer ->
                answer instanceof Result.Failed<T> f && f.errno() == Errno.EIO && tries > 1
                    ? untilAnswered(request, tries - 1)
                    : CompletableFuture.completedFuture(answer));
  }

  /** One report covers all handles of a file, because it removes the file's size mark. */
  private static Map<Long, Written> writtenByFile(List<Inherited> handles) {
    Map<Long, Written> files = new LinkedHashMap<>();
    handles.forEach(
        h -> h.written().ifPresent(w -> files.merge(h.inode(), w, MountProcessTakeover::merge)));
    return files;
  }

  private static Written merge(Written a, Written b) {
    if (a.truncateEpoch() != b.truncateEpoch()) {
      return a.truncateEpoch() > b.truncateEpoch() ? a : b;
    }
    Written later = a.mtime().compareTo(b.mtime()) > 0 ? a : b;
    Written larger = a.sizeBytes() > b.sizeBytes() ? a : b;
    return later.sizeBytes() == larger.sizeBytes()
        ? later
        : new Written(a.truncateEpoch(), larger.sizeBytes(), later.mtime(), larger.gaplessFrom());
  }

  private CompletionStage<?> report(long inode, Written w, Identity dead) {
    return untilAnswered(
        () ->
            mrc.<Attributes>once(
                PartitionId.ofInode(volume, inode),
                r ->
                    new VolumeCommand.ReportSize(
                        inode,
                        w.truncateEpoch(),
                        recovery.sentBytes(inode, w.sizeBytes()),
                        w.mtime(),
                        false,
                        r,
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        dead.holder(),
                        w.gaplessFrom().filter(offset -> mrc.recordsGaplessBytes()))));
  }

  /**
   * Reopens a handle, and syncs the writes that are known to be unsynced. The streams to a written
   * file's OSDs connect while the takeover continues.
   */
  private CompletionStage<?> open(Inherited file, Set<OsdId> connected) {
    refusals.inherited(file.handle(), file.inode());
    return untilAnswered(() -> opener.open(file.inode(), false))
        .thenAccept(
            opened -> {
              if (opened instanceof Result.Ok<FileOpener.Opened>(FileOpener.Opened o)) {
                OpenInode open = files.renumber(o.handle(), file.handle());
                boolean isDirty = recovery.adopt(open) || !open.isClean();
                if (isDirty || file.written().isPresent()) {
                  open.content().inheritUnsynced();
                  open.content().target().xlocs().osds().stream()
                      .filter(connected::add)
                      .forEach(writeBack::connect);
                }
                if (isDirty) {
                  var unused = flusher.flush(open, FlushDurabilityLevel.FSYNC);
                }
              }
            });
  }

  /** Opens a file for as long as its writes take to reach the disks. */
  private CompletionStage<?> resumeClosedFile(long inode) {
    return untilAnswered(() -> opener.open(inode, false))
        .thenAccept(
            opened -> {
              if (opened instanceof Result.Ok<FileOpener.Opened>(FileOpener.Opened o)) {
                Optional.ofNullable(files.ofHandle(o.handle())).ifPresent(recovery::adoptClosed);
                var unused = opener.release(o.handle());
              } else if (opened instanceof Result.Failed<FileOpener.Opened> f
                  && f.errno() == Errno.ENOENT) {
                recovery.deleted(inode);
                flusher.deleted(inode);
              }
            });
  }
}

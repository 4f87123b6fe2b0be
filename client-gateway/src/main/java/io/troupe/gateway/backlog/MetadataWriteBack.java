package io.troupe.gateway.backlog;

import static io.troupe.actors.ask.AsyncResultCombinators.both;
import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.delegation.MetadataChangePredictor;
import io.troupe.gateway.delegation.PredictedMetadataChange;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Manages the write-back queues of one client in one volume. No change is buffered before {@link
 * #enable}. Confined to the gateway actor, except that the mounting thread calls {@code enable}.
 */
public final class MetadataWriteBack {

  /** Longer than an attempt to take a mount over. */
  private static final Duration RECOVERED_OPEN_RETENTION = Duration.ofMinutes(2);

  /**
   * One attempt each for write-back queue space, an exclusive delegation, inode numbers, an
   * allowance, and the change itself.
   */
  private static final int MAX_ATTEMPTS = 5;

  /**
   * The dependencies of metadata write-back.
   *
   * @param mrc an MRC client without delegations, which waits for no write-back queue
   */
  public record WriteBackContext(
      VolumeId volume,
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      DelegationClient holder,
      Timer timer,
      MrcSyncedClock clock,
      Supplier<WriteBackOpenCounts> opens) {
    boolean hasQuotas() {
      return cluster.has(volume, VolumeFeature.QUOTAS);
    }
  }

  /** Computes the result of a change from the cache. */
  interface LocalOperation {
    Optional<PredictedMetadataChange> apply(
        MetadataChangePredictor predictor,
        Supplier<Optional<MetadataChangePredictor.Place>> places);
  }

  /** How the write-back queue treats a change. */
  enum Kind {
    PLAIN,
    /** Creates a file and leaves it open. */
    OPENING,
    /** Removes a name. */
    REMOVAL,
    /** Results from data writes. */
    REPORT
  }

  private record PartitionState(
      MetadataWriteBackFlusher flusher, ReservedInodePool numbers, QuotaAllowancePool allowances) {}

  private record ChangeRequest(
      PartitionId partition,
      PartitionState partitionState,
      Kind kind,
      IdempotencyRecord memo,
      LocalOperation operation) {}

  private record Configuration(BacklogShelf store, MetadataBurstDetector pace) {}

  private final WriteBackContext context;
  private final Map<Integer, Optional<PartitionState>> partitions = new HashMap<>();

  private final RejectedMetadataChangeTracker refused = new RejectedMetadataChangeTracker();
  private volatile Optional<Configuration> configuration = Optional.empty();

  public MetadataWriteBack(WriteBackContext context) {
    this.context = context;
  }

  /**
   * Enables write-back.
   *
   * @param burstThreshold changes are buffered after this many, each within a second of the
   *     previous one
   */
  public void enable(BacklogShelf store, int burstThreshold) {
    configuration =
        Optional.of(new Configuration(store, new MetadataBurstDetector(burstThreshold)));
  }

  private Stream<MetadataWriteBackFlusher> flushers() {
    return partitions.values().stream().flatMap(Optional::stream).map(PartitionState::flusher);
  }

  private Optional<MetadataWriteBackFlusher> flusher(int partition) {
    return partitions.getOrDefault(partition, Optional.empty()).map(PartitionState::flusher);
  }

  /** Tries to buffer a change; completes with empty if the caller must send it to the MRC. */
  CompletionStage<Optional<PredictedMetadataChange>> defer(
      PartitionId partition, Kind kind, IdempotencyRecord memo, LocalOperation operation) {
    Optional<PartitionState> stalled =
        partitions
            .getOrDefault(partition.number(), Optional.empty())
            .filter(p -> kind == Kind.REMOVAL && p.flusher().isOverdue());
    if (stalled.isPresent()) {
      // The queue may be waiting for the data of the very file that is to be deleted.
      return attempt(new ChangeRequest(partition, stalled.get(), kind, memo, operation), 1);
    }
    return configuration
        .filter(d -> d.pace().isBurst(context.timer().nanos(), kind != Kind.REPORT))
        .filter(d -> context.holder().areTaken() && context.mrc().syncsLater() && mayDefer())
        .flatMap(
            d ->
                partitions.computeIfAbsent(
                    partition.number(), number -> openPartition(d.store(), partition)))
        .filter(partitionState -> partitionState.flusher().isAccepting())
        .map(
            partitionState ->
                attempt(
                    new ChangeRequest(partition, partitionState, kind, memo, operation),
                    MAX_ATTEMPTS))
        .orElseGet(MetadataWriteBack::none);
  }

  /** MRCs of release 0.2 neither authorize, charge nor audit buffered changes. */
  private boolean mayDefer() {
    return context.cluster().grant().map(ClientKeyPermissions::writes).orElse(true)
        && (ClusterFeature.BATCHES.isEnabled(context.cluster().view())
            || !(context.mrc().isWatched(context.volume()) || context.hasQuotas()));
  }

  /**
   * MRCs of release 0.2 do not know {@link
   * io.troupe.actors.volume.BufferedMetadataChange.RemoveDirectory}.
   */
  boolean defersRemoveDirectory() {
    return ClusterFeature.BATCHES.isEnabled(context.cluster().view());
  }

  /**
   * MRCs before release 0.4 do not know {@link
   * io.troupe.actors.volume.BufferedMetadataChange.AddXattr}.
   */
  boolean defersXattrs() {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(context.cluster().view());
  }

  /**
   * Issues a voucher from this mount's allowance; completes with false if the caller must ask the
   * MRC.
   *
   * @param heldBytes the end offset that the writer's current voucher covers
   */
  public CompletionStage<Boolean> issueVoucher(
      VolumeCommand.Writer writer, int truncateEpoch, long heldBytes, long reachBytes) {
    return deferVoucherChange(
        writer, (f, places) -> f.vouch(writer, truncateEpoch, heldBytes, reachBytes));
  }

  /** Shortens a voucher; completes with false if the caller must send this to the MRC. */
  public CompletionStage<Boolean> returnVoucher(VolumeCommand.Writer writer, long reachBytes) {
    return deferVoucherChange(writer, (f, places) -> f.returnVoucher(writer, reachBytes));
  }

  private CompletionStage<Boolean> deferVoucherChange(
      VolumeCommand.Writer writer, LocalOperation operation) {
    return defer(
            PartitionId.ofInode(context.volume(), writer.inode()),
            Kind.REPORT,
            IdempotencyRecord.NONE,
            operation)
        .thenApply(Optional::isPresent);
  }

  private static CompletionStage<Optional<PredictedMetadataChange>> none() {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  private Optional<PartitionState> openPartition(BacklogShelf store, PartitionId partition) {
    return store
        .begin(partition.number(), context.holder().id())
        .map(this::flusher)
        .map(
            flusher ->
                new PartitionState(
                    flusher,
                    new ReservedInodePool(context, partition),
                    new QuotaAllowancePool(context, partition, flusher)));
  }

  private CompletionStage<Optional<PredictedMetadataChange>> attempt(
      ChangeRequest request, int tries) {
    MetadataWriteBackFlusher flusher = request.partitionState().flusher();
    Optional<CompletionStage<?>> capacity = tries > 1 ? flusher.awaitCapacity() : Optional.empty();
    if (capacity.isPresent()) {
      return capacity.get().thenCompose(waited -> attempt(request, tries - 1));
    }
    ReservedInodePool numbers = request.partitionState().numbers();
    if (mayHaveAuthorizationPolicy() && !numbers.isWriteBackPermitted()) {
      return tries == 1 ? none() : retryIfGranted(numbers.requestMore(), request, tries);
    }
    AtomicBoolean lacksNumbers = new AtomicBoolean();
    Supplier<Optional<MetadataChangePredictor.Place>> places =
        () -> {
          Optional<MetadataChangePredictor.Place> place = request.partitionState().numbers().take();
          lacksNumbers.set(place.isEmpty());
          return place;
        };
    List<PredictedMetadataChange.Cost> uncovered = new ArrayList<>(1);
    DelegationClient.Deferral outcome =
        context
            .holder()
            .defer(
                request.partition().number(),
                flusher.notBeforeLast(FileTime.of(context.clock().instant())),
                request.memo().uid(),
                predictor -> request.operation().apply(predictor, places),
                change -> add(request, change, uncovered::add));
    if (outcome instanceof DelegationClient.Deferral.Made(PredictedMetadataChange change)) {
      request.partitionState().numbers().prefetch();
      if (change.deletesFile()) {
        context.opens().get().unlinked(change.attributes().inode());
      }
      flusher.sendOrSchedule();
      return CompletableFuture.completedFuture(Optional.of(change));
    }
    if (tries > 1 && !uncovered.isEmpty()) {
      return request
          .partitionState()
          .allowances()
          .requestMore(uncovered.getFirst())
          .thenCompose(isGranted -> isGranted ? attempt(request, tries - 1) : none());
    }
    if (tries == 1
        || !(lacksNumbers.get() || outcome instanceof DelegationClient.Deferral.Unclaimed)) {
      return none();
    }
    return retryIfGranted(
        outcome instanceof DelegationClient.Deferral.Unclaimed missing
            ? claim(request, missing)
            : numbers.requestMore(),
        request,
        tries);
  }

  private CompletionStage<Optional<PredictedMetadataChange>> retryIfGranted(
      CompletionStage<Boolean> granted, ChangeRequest request, int tries) {
    return granted.thenCompose(
        isGranted -> {
          if (!isGranted) {
            request.partitionState().flusher().pause();
          }
          return isGranted ? attempt(request, tries - 1) : none();
        });
  }

  /**
   * A client cannot predict an authorization policy, which would refuse a buffered change after its
   * system call has returned. The gate refuses reservations in such a volume, so a restricted key
   * obtains one before it buffers anything.
   */
  private boolean mayHaveAuthorizationPolicy() {
    return context.cluster().grant().filter(ClientKeyPermissions::isLimited).isPresent()
        && ClusterFeature.CODES_AND_POLICIES.isEnabled(context.cluster().view());
  }

  /**
   * Adds a change to the write-back queue, if the mount has the quota for it.
   *
   * @param uncovered receives the cost if no allowance covers it
   */
  private boolean add(
      ChangeRequest request,
      PredictedMetadataChange change,
      Consumer<PredictedMetadataChange.Cost> uncovered) {
    BooleanSupplier add =
        () ->
            request
                .partitionState()
                .flusher()
                .add(change, request.kind() == Kind.OPENING, request.memo());
    Optional<PredictedMetadataChange.Cost> cost =
        change.cost().filter(c -> !c.amount().isNone() && context.hasQuotas());
    if (cost.isEmpty()) {
      return add.getAsBoolean();
    }
    if (request.partitionState().allowances().covers(cost.get())) {
      return request.partitionState().allowances().draw(cost.get(), add);
    }
    uncovered.accept(cost.get());
    return false;
  }

  private CompletionStage<Boolean> claim(
      ChangeRequest request, DelegationClient.Deferral.Unclaimed missing) {
    Instant requestedAt = context.clock().localInstant();
    return context
        .holder()
        .claim(request.partition(), missing)
        .thenApply(
            result -> {
              request.partitionState().numbers().noteRefusal(result);
              if (result
                  instanceof
                  Result.Ok<ExclusiveDelegationGrant>(ExclusiveDelegationGrant claimed)) {
                context.clock().onReply(requestedAt, claimed.at());
              }
              return result instanceof Result.Ok<ExclusiveDelegationGrant>;
            });
  }

  /** Whether the MRC has applied the change whose id a previous process saved. */
  CompletionStage<Result<Boolean>> isApplied(PartitionId partition, IdempotencyRecord.Note note) {
    CompletionStage<Result<WriteBackBatchAck>> answer =
        context
            .mrc()
            .once(
                partition,
                r ->
                    new VolumeCommand.HandOver(
                        note.a(),
                        note.d(),
                        List.of(),
                        List.of(),
                        context.opens().get().session(),
                        r,
                        Optional.empty()));
    return map(
        answer, t -> t.upTo() >= note.d() && (t.refusedFrom() == 0 || t.refusedFrom() > note.d()));
  }

  /** See {@link io.troupe.gateway.delegation.ClientDirtyState#handOver}. */
  public CompletionStage<Result<Done>> flush(int partition) {
    return flusher(partition)
        .map(MetadataWriteBackFlusher::flush)
        .orElseGet(AsyncResultCombinators::done);
  }

  /**
   * Flushes the queue of a directory's partition; completes with false if an fsync of the directory
   * still needs a sync.
   */
  public CompletionStage<Result<Boolean>> flushDirectory(long inode) {
    return map(
        flushAndSync(PartitionId.numberOf(inode)),
        isSynced -> isSynced || context.holder().isSynced(inode));
  }

  /** See {@link MetadataWriteBackFlusher#flushAndSync}. */
  private CompletionStage<Result<Boolean>> flushAndSync(int partition) {
    return flusher(partition)
        .map(MetadataWriteBackFlusher::flushAndSync)
        .orElseGet(() -> ok(false));
  }

  /**
   * Appends the size report of an fsync to the write-back queue if that still has the file's
   * create, so that one synced commit has both. For any other file, the write-back queue would
   * begin to wait for its OSDs.
   *
   * @return empty if the report has still to be sent by itself
   */
  public CompletionStage<Result<Optional<Attributes>>> reportDurably(
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      Optional<Long> gaplessFrom) {
    PartitionId partition = PartitionId.ofInode(context.volume(), inode);
    if (!isUnsent(inode)) {
      return notReported();
    }
    long refusedBefore = refused.batches();
    return defer(
            partition,
            Kind.REPORT,
            IdempotencyRecord.NONE,
            (f, places) ->
                f.reportSize(
                    inode,
                    truncateEpoch,
                    sizeBytes,
                    mtime,
                    clearPrivileges,
                    gaplessFrom,
                    Optional.empty()))
        .thenCompose(
            report ->
                report
                    .map(
                        r ->
                            map(
                                commit(inode, refusedBefore),
                                isStored -> Optional.of(r.attributes()).filter(_ -> isStored)))
                    .orElseGet(MetadataWriteBack::notReported));
  }

  /** MRCs before release 0.4 neither set nor remove size marks in a batch. */
  public boolean defersSizeMarks() {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(context.cluster().view());
  }

  /**
   * Queues a size mark behind the create of an open file. The caller must call {@link #commit}
   * before the actor handles another message.
   *
   * @return false, with nothing changed, unless both can be sent at once
   */
  public boolean tryQueueSizeMark(long inode, FileTime id) {
    PartitionId partition = PartitionId.ofInode(context.volume(), inode);
    LocalOperation mark = (f, places) -> f.setSizeMark(inode, id);
    // The audit log needs the size of a write, which a mark lacks.
    return defersSizeMarks()
        && !context.cluster().has(context.volume(), VolumeFeature.AUDIT)
        && partitions
            .getOrDefault(partition.number(), Optional.empty())
            .filter(state -> state.flusher().maySendCreateEarly(inode))
            .map(
                state ->
                    new ChangeRequest(partition, state, Kind.REPORT, IdempotencyRecord.NONE, mark))
            // A last attempt never waits.
            .flatMap(request -> attempt(request, 1).toCompletableFuture().resultNow())
            .isPresent();
  }

  /**
   * Sends the queue that has the inode's newest change; completes with whether the MRC has accepted
   * and synced all of it.
   */
  public CompletionStage<Result<Boolean>> commit(long inode) {
    return commit(inode, refused.batches());
  }

  private CompletionStage<Result<Boolean>> commit(long inode, long refusedBefore) {
    return map(
        flushAndSync(PartitionId.numberOf(inode)),
        isSynced -> isSynced && refused.batches() == refusedBefore);
  }

  private static CompletionStage<Result<Optional<Attributes>>> notReported() {
    return ok(Optional.empty());
  }

  /** Returns the partitions that have unflushed changes. */
  public List<Integer> dirtyPartitions() {
    List<Integer> dirtyPartitions = new ArrayList<>(1);
    partitions.forEach(
        (partition, partitionState) -> {
          if (partitionState.isPresent() && partitionState.get().flusher().isDirty()) {
            dirtyPartitions.add(partition);
          }
        });
    return dirtyPartitions;
  }

  /**
   * Counts a further open of a file whose create is unsent; empty if the caller must ask the MRC.
   */
  public Optional<AttributesAndLayout> reopenLocally(long inode, Predicate<Attributes> condition) {
    DelegationClient holder = context.holder();
    Optional<Attributes> file =
        holder.isDeferred(inode) && holder.isClaimed(inode)
            ? holder.attributes(inode).filter(a -> a.nlink() > 0)
            : Optional.empty();
    return file.filter(condition)
        .flatMap(_ -> flusher(PartitionId.numberOf(inode)))
        .flatMap(f -> f.reopenLocally(inode))
        .map(
            layout ->
                new AttributesAndLayout(file.orElseThrow(), Optional.of(layout), Optional.empty()));
  }

  /**
   * Closes an open that the MRC has not counted; returns false if the caller must notify the MRC.
   */
  public boolean closeLocally(long inode) {
    return flusher(PartitionId.numberOf(inode)).filter(c -> c.closeLocally(inode)).isPresent();
  }

  /** Whether the create of an open file is still to be sent to the MRC. */
  public boolean isUnsent(long inode) {
    return flusher(PartitionId.numberOf(inode)).filter(c -> c.isUnsent(inode)).isPresent();
  }

  /** See {@link MetadataWriteBackQueue#onDataDiscarded}. */
  public void onDataDiscarded(long inode) {
    flusher(PartitionId.numberOf(inode)).ifPresent(f -> f.onDataDiscarded(inode));
  }

  public RejectedMetadataChangeTracker refused() {
    return refused;
  }

  /**
   * Fails once if this mount's creation of the name was refused. The program that removes or
   * renames its lock file would otherwise take away the lock of the client that has the name now.
   */
  CompletionStage<Result<Done>> checkRemoval(long directory, Name name) {
    CompletionStage<Result<Done>> flushed =
        context.holder().isDeferred(DelegationCacheKeys.ofName(directory, name))
            ? flush(PartitionId.numberOf(directory))
            : done();
    return flushed.thenApply(
        r ->
            refused.forgetName(directory, name)
                ? RejectedMetadataChangeTracker.error(directory)
                : r);
  }

  private MetadataWriteBackFlusher flusher(BacklogShelf.Entry entry) {
    return new MetadataWriteBackFlusher(context, entry, refused);
  }

  /**
   * Replays the write-back queues of dead processes. The files that they created stay open for a
   * while, because a process that takes such a mount over may find one of them open and unlinked.
   *
   * @param dead see {@link BacklogShelf#abandoned}
   * @return EIO if some changes remain unflushed
   */
  public CompletionStage<Result<Done>> recover(BacklogShelf store, OptionalLong dead) {
    CompletionStage<Result<Done>> all = done();
    for (BacklogShelf.Entry entry : store.abandoned(dead)) {
      all = both(all, recover(entry));
    }
    return all;
  }

  private CompletionStage<Result<Done>> recover(BacklogShelf.Entry entry) {
    MetadataWriteBackFlusher flusher = flusher(entry);
    Set<Long> open = flusher.uncountedOpens();
    return flusher
        .flush()
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Done>) {
                releaseClaims(entry, flusher);
              } else {
                flusher.close();
              }
              context
                  .timer()
                  .after(
                      RECOVERED_OPEN_RETENTION, () -> open.forEach(context.opens().get()::close));
              return result;
            });
  }

  /**
   * Runs in the background, so that an unavailable partition with an empty write-back queue delays
   * no mount.
   */
  private void releaseClaims(BacklogShelf.Entry entry, MetadataWriteBackFlusher flusher) {
    long holder = entry.file().holder();
    CompletionStage<Result<Done>> released =
        context
            .mrc()
            .ask(
                new PartitionId(context.volume(), entry.partition()),
                r -> new VolumeCommand.EndTerm(holder, VolumeCommand.EndTerm.CLAIMS_ONLY, r));
    var unused = released.whenComplete((result, failure) -> flusher.close());
  }

  /** Disables write-back. Unflushed changes are left for the next mount. */
  public void close() {
    configuration = Optional.empty();
    flushers().forEach(MetadataWriteBackFlusher::close);
  }
}

package io.troupe.lsm.group;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a replication group, which executes the effects of its {@link ReplicatedLog}. All
 * methods must be called on the thread of the executor {@code self}, and none blocks.
 *
 * <p>Inputs are messages, ticks, lease changes and proposals. Disk completions return through
 * {@code self}. There are limits on proposals, unwritten entries (a peer's excess entries are
 * dropped and retransmitted), the entry cache, sends per member, chunks in flight and concurrent
 * snapshots.
 *
 * <p>A store failure or an inconsistency stops the member, and {@link
 * GroupMemberOutputListener#failed} reports the cause. A full or busy store only makes the member
 * wait.
 */
public final class ReplicationGroupMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicationGroupMember.class);

  /** A member that lags by at most this many entries counts as caught up. */
  public static final int MAX_CAUGHT_UP_LAG = 64;

  private final ReplicationGroupSettings settings;
  private final ReplicationGroupBackingStore store;
  private final LongSupplier nanoClock;
  private final GroupMemberOutputListener groupMemberEffects;
  private final GroupMemberExecutor thread;
  private final ReplicatedLog core;
  private final LogEntryCache logEntryCache;
  private final LogEntryCacheUpdater logCacheUpdater;
  private final MasterServingState masterServingState;
  private final LogEntryValidator check;
  private final LowSpaceAdmission lowSpaceAdmission;
  private final PendingProposalTable pendingProposalTable = new PendingProposalTable();
  private final SerialBatchCommitter persistCommitter;
  private final SerialBatchCommitter applyCommitter;
  private final SerialBatchCommitter trimCommitter;
  private final SerialBatchCommitter stagingCommitter;
  private final LogWriteQueue persist;
  private final LogApplier applier;
  private final LogShipper shipper;
  private final SnapshotSender sender;
  private final SnapshotInstaller snapshotInstaller;
  private final SnapshotReceiver receiver;
  private final LogTrimmer trim;
  private final Deque<ReplicatedLogInput> inputs = new ArrayDeque<>();
  private boolean leaseHeld;
  private boolean working;

  /**
   * Creates a member that participates immediately.
   *
   * @param self runs tasks on the member's thread, asynchronously and in order
   * @param reader runs blocking tasks on any thread, and never rejects one
   * @param nanoClock a monotonic clock
   * @param transferIds supplies ids that are unique even across restarts
   */
  public ReplicationGroupMember(
      GroupMemberStorageLifecycle start,
      Executor self,
      Executor reader,
      LongSupplier nanoClock,
      LongSupplier transferIds,
      GroupMemberOutputListener groupMemberEffects) {
    this.settings = start.settings();
    this.store = start.store();
    this.nanoClock = nanoClock;
    this.groupMemberEffects = groupMemberEffects;
    this.thread = new GroupMemberExecutor(self, reader, this::fail);
    ReplicatedLogStore log = start.log();
    SnapshotStagingArea staging = start.staging();
    LocalGroupKeyRanges ranges = start.ranges();
    ReplicatedLogStartupState loaded = start.loaded();
    LogSizeTracker sizes = start.sizes();
    this.masterServingState = new MasterServingState(groupMemberEffects);
    this.core =
        new ReplicatedLog(
            settings.self(),
            settings.log(),
            loaded.logSummary(),
            loaded.promised(),
            loaded.applied().index());
    this.check = new LogEntryValidator(settings.ranges());
    this.logEntryCache = new LogEntryCache(settings.cacheBytes());
    this.persistCommitter = new SerialBatchCommitter(store, thread, () -> false);
    this.applyCommitter = new SerialBatchCommitter(store, thread, () -> false);
    this.trimCommitter = new SerialBatchCommitter(store, thread, () -> false);
    this.lowSpaceAdmission = new LowSpaceAdmission(store, core);
    this.stagingCommitter = new SerialBatchCommitter(store, thread, this::snapshotMayUseReserve);
    this.persist =
        new LogWriteQueue(
            log, staging, persistCommitter, loaded.logSummary().lastIndex(), this::persisted);
    this.applier =
        new LogApplier(
            store,
            thread,
            log,
            ranges,
            core,
            logEntryCache,
            applyCommitter,
            loaded.applied(),
            this::onApplied);
    this.shipper =
        new LogShipper(
            store, thread, log, logEntryCache, groupMemberEffects, settings.messageBytes());
    this.logCacheUpdater =
        new LogEntryCacheUpdater(
            core,
            logEntryCache,
            sizes,
            shipper,
            pendingProposalTable,
            loaded.logSummary().lastIndex());
    this.sender =
        new SnapshotSender(
            store,
            thread,
            log,
            ranges,
            settings,
            groupMemberEffects,
            transferIds,
            () -> core.retryNanos(0));
    this.snapshotInstaller =
        new SnapshotInstaller(
            store,
            thread,
            log,
            staging,
            ranges,
            core,
            applier,
            persist,
            stagingCommitter,
            this::installed);
    this.receiver =
        new SnapshotReceiver(
            core, staging, ranges, snapshotInstaller, stagingCommitter, groupMemberEffects);
    this.trim =
        new LogTrimmer(
            log,
            sizes,
            core,
            sender,
            trimCommitter,
            this::input,
            () -> store.hasSpace() ? ranges.bytesIn(store) : 0);
  }

  // ---- inputs

  /** Handles a message from another member. */
  public void received(GroupMemberId from, ReplicationGroupMessage message) {
    guarded(
        () -> {
          long now = nanoClock.getAsLong();
          switch (message) {
            case ReplicationGroupMessage.OfLog(LogReplicationMessage ofLog) ->
                onLogMessage(from, ofLog);
            case ReplicationGroupMessage.Offer offer -> {
              input(new ReplicatedLogInput.SnapshotActivity(from));
              receiver.onOffer(from, offer, now);
            }
            case ReplicationGroupMessage.Chunk chunk -> {
              input(new ReplicatedLogInput.SnapshotActivity(from));
              receiver.onChunk(from, chunk, now);
            }
            case ReplicationGroupMessage.Pull pull -> sender.onPull(from, pull, now);
            case ReplicationGroupMessage.Close(long transfer) -> {
              sender.onClose(from, transfer);
              receiver.onClose(from, transfer);
            }
          }
        });
  }

  /**
   * Passes on the master's {@link #replicatedToAll}, so that this member can trim its log early. A
   * wrong index can only cause a snapshot, because no unapplied entry is trimmed.
   */
  public void onReplicatedToAll(long index) {
    trim.onReplicatedToAll(index);
  }

  /** Advances time. Must be called at least once per retry interval of the log. */
  public void tick() {
    guarded(
        () -> {
          long now = nanoClock.getAsLong();
          persistCommitter.onTick();
          applyCommitter.onTick();
          trimCommitter.onTick();
          stagingCommitter.onTick();
          applier.commit(core.committed());
          sender.onTick(now);
          receiver.onTick(now);
          input(new ReplicatedLogInput.SpaceStatus(store.hasSpace()));
          input(new ReplicatedLogInput.Tick());
        });
  }

  /** Starts to apply the committed entries that a follower is collecting for a batch. */
  public void applyCommitted() {
    guarded(() -> applier.commit(core.committed()));
  }

  /** See {@link ReplicatedLog#setDelayAllowance}. */
  public void setDelayAllowance(long nanos) {
    core.setDelayAllowance(nanos);
  }

  /** See {@link ReplicatedLog#setProbePause}. */
  public void setProbePause(long nanos) {
    core.setProbePause(nanos);
  }

  /** Reports that this member holds the group's lease and should become master. */
  public void leaseGained() {
    leaseHeld = true;
    guarded(() -> input(new ReplicatedLogInput.LeaseGained()));
  }

  /** Reports that this member no longer holds the lease. */
  public void leaseLost() {
    leaseHeld = false;
    guarded(() -> input(new ReplicatedLogInput.LeaseLost()));
  }

  /**
   * Determines what is committed without a lease, unless a master exists. Used when no member seems
   * able to acquire the lease. Cancelled by {@link #leaseLost}.
   */
  public void searchForMaster() {
    guarded(() -> input(new ReplicatedLogInput.SearchForMaster()));
  }

  /**
   * Starts or stops replicating to a non-voting member. Only a serving member remembers its
   * learners.
   */
  public void setLearner(GroupMemberId member, boolean wanted) {
    guarded(() -> input(new ReplicatedLogInput.Learner(member, wanted)));
  }

  /**
   * Tells a serving member whether the voters are the desired members. Until then it does not trim
   * its log early, because a learner that it does not know may need the entries.
   */
  public void setMembershipSettled(boolean isSettled) {
    trim.setMembershipSettled(isSettled);
  }

  /** Hands over to another member if possible, because this one cannot read all of its state. */
  public void handOver() {
    guarded(() -> input(new ReplicatedLogInput.HandOver()));
  }

  /** Stops accepting proposals, and hands the lease to the given voter once it has caught up. */
  public void transfer(GroupMemberId to) {
    guarded(() -> input(new ReplicatedLogInput.Transfer(to)));
  }

  /**
   * Replicates a batch of changes to the group's ranges.
   *
   * @return completes with the entry's index, on the member's thread, once the entry is durable on
   *     a majority and applied locally, so the proposer reads its own write; fails with a {@link
   *     ProposalException}
   * @throws IllegalArgumentException if the batch is conditional or has keys that the group does
   *     not own
   */
  public CompletionStage<Long> propose(WriteBatch batch) {
    byte[] bytes = PortableBatchCodec.encode(batch, settings.ranges());
    if (bytes.length > ReplicationGroupSettings.MAX_CONTENT_BYTES) {
      return refused(
          ProposalException.Kind.TOO_LARGE,
          "a proposal of "
              + bytes.length
              + " bytes exceeds the log entry limit of "
              + ReplicationGroupSettings.MAX_CONTENT_BYTES
              + ": split it");
    }
    return propose(new ReplicatedLogEntry.Batch(bytes), bytes.length);
  }

  /**
   * Proposes a membership that adds or removes at most one voter. Completes like {@link #propose}.
   */
  public CompletionStage<Long> changeMembership(VoterConfiguration membership) {
    return propose(new ReplicatedLogEntry.Members(membership), LogEntryFormat.OVERHEAD_BYTES);
  }

  /** Stops the member. Writes in flight may still reach the disk. */
  @Override
  public void close() {
    if (!thread.isStopped()) {
      stop("it was closed");
    }
  }

  /**
   * Completes when a stopped member has no writes in flight. Loading its log earlier may miss
   * entries.
   */
  public CompletableFuture<Void> pendingWritesDone() {
    return CompletableFuture.allOf(
        persistCommitter.lastCommitDone(),
        applyCommitter.lastCommitDone(),
        trimCommitter.lastCommitDone(),
        stagingCommitter.lastCommitDone());
  }

  // ---- status

  /**
   * Whether its state has everything that was ever committed, so that reads are current as long as
   * it holds the lease.
   */
  public boolean isServing() {
    return masterServingState.isServing();
  }

  public VoterConfiguration membership() {
    return core.membership();
  }

  /** The number of the newest membership that its log has, committed or not. */
  public int newestView() {
    return core.newestView();
  }

  /** The newest membership that this member knows to be committed. */
  public VoterConfiguration committedMembership() {
    return core.membershipAt(core.committed());
  }

  public long lastIndex() {
    return core.last().index();
  }

  /** The commit index known to this member. */
  public long committed() {
    return core.committed();
  }

  /** The index of the last entry applied to the group's ranges. */
  public long applied() {
    return applier.applied().index();
  }

  /** The index up to which all members have the log, as far as this member knows. */
  public long replicatedToAll() {
    return trim.replicatedToAll();
  }

  /** Proposals that are neither applied nor refused. */
  public int pendingProposals() {
    return pendingProposalTable.count();
  }

  /**
   * The index up to which a member's log matches; empty unless this member is master and replicates
   * to it.
   */
  public Optional<Long> matchIndex(GroupMemberId member) {
    return core.matchIndex(member);
  }

  /** Whether a message from a master arrived recently. */
  public boolean hasRecentMasterContact() {
    return core.hasRecentMasterContact();
  }

  /** Whether the disk has been unresponsive for so long that another member should be master. */
  public boolean isDiskStalled() {
    return core.isDiskStalled();
  }

  /**
   * Whether proposals that need space are accepted, which requires space here and on a majority.
   */
  public boolean hasSpace() {
    return store.hasSpace() && core.othersHaveSpace();
  }

  /** Whether this member is full and about to hand over to one that has space. */
  public boolean isHandingOverForSpace() {
    return !store.hasSpace() && core.isHandingOverForSpace();
  }

  /** Whether this member is becoming master and still determining what is committed. */
  public boolean isRecovering() {
    return core.isRecovering();
  }

  /** The member best suited to take over, if this member is master. */
  public Optional<GroupMemberId> successor() {
    return core.successor();
  }

  /** How far this member has caught up. */
  public CatchUpProgress progress() {
    if (isServing()) {
      return new CatchUpProgress(true, 100);
    }
    Optional<SnapshotTransferProgress> snapshot = transferProgress();
    if (snapshot.isPresent()) {
      SnapshotTransferProgress p = snapshot.get();
      return new CatchUpProgress(
          false, p.totalBytes() == 0 ? 0 : (int) Math.min(99, 99 * p.bytes() / p.totalBytes()));
    }
    long committed = core.committedByMaster();
    if (core.masterHint().isEmpty() || snapshotInstaller.isActive()) {
      return CatchUpProgress.UNKNOWN;
    }
    return applied() + MAX_CAUGHT_UP_LAG >= committed
        ? new CatchUpProgress(true, 100)
        : new CatchUpProgress(false, (int) (99 * applied() / committed));
  }

  /** The progress of the incoming snapshot, if any. */
  public Optional<SnapshotTransferProgress> transferProgress() {
    return receiver.progress();
  }

  @Override
  public String toString() {
    return settings.group() + " at " + settings.self() + ": " + core + ", applied to " + applied();
  }

  // ---- internals

  private void guarded(Runnable task) {
    if (!thread.isStopped()) {
      thread.guarded(task);
    }
  }

  private void onLogMessage(GroupMemberId from, LogReplicationMessage received) {
    LogReplicationMessage message = received;
    boolean hasEntries =
        message instanceof LogReplicationMessage.Append
            || message instanceof LogReplicationMessage.Fetched;
    if (hasEntries
        && (snapshotInstaller.isFinalizing() || persist.bytes() > settings.unwrittenBytes())) {
      return; // will be retransmitted
    }
    if (hasEntries && lowSpaceAdmission.refuses(message)) {
      // The entries will be retransmitted, perhaps with one that frees space. Report the reason to
      // the master.
      if (!(message instanceof LogReplicationMessage.Append append)
          || !core.contains(append.after())) {
        return;
      }
      input(new ReplicatedLogInput.SpaceStatus(false));
      message =
          new LogReplicationMessage.Append(
              append.epoch(), append.after(), List.of(), append.committed());
    }
    try {
      check.check(message);
    } catch (MalformedGroupDataException e) {
      LOG.warn("group={} from={} refused={}", settings.group(), from, e.getMessage());
      return;
    }
    input(new ReplicatedLogInput.Received(from, message));
  }

  /**
   * Whether a snapshot may use the store's reserve. A started installation must finish, since the
   * member has no valid state until then.
   */
  private boolean snapshotMayUseReserve() {
    return snapshotInstaller.isActive() ? store.hasReserve() : lowSpaceAdmission.mayUseReserve();
  }

  private CompletionStage<Long> propose(ReplicatedLogEntry.Content content, long bytes) {
    if (thread.isStopped()) {
      return refused(
          ProposalException.Kind.ENDED, "this member of the replication group has stopped");
    }
    if (!isServing()) {
      return refused(ProposalException.Kind.NOT_MASTER, settings.self() + " is not the master");
    }
    if (LowSpaceAdmission.needsSpace(content) && !hasSpace()) {
      return refused(
          ProposalException.Kind.NO_SPACE,
          "the disk is nearly full on the master or on a majority of the members");
    }
    if (pendingProposalTable.count() >= settings.proposals()
        || pendingProposalTable.bytes() + bytes > settings.proposalBytes()) {
      return refused(
          ProposalException.Kind.OVERLOADED,
          pendingProposalTable.count()
              + " proposals of "
              + pendingProposalTable.bytes()
              + " bytes are already pending");
    }
    CompletableFuture<Long> done = pendingProposalTable.offer(content, bytes);
    guarded(() -> input(new ReplicatedLogInput.Propose(content)));
    return done;
  }

  private static CompletionStage<Long> refused(ProposalException.Kind kind, String why) {
    return CompletableFuture.failedFuture(new ProposalException(kind, why));
  }

  /** Feeds an input to the log. Reentrant calls are queued. */
  private void input(ReplicatedLogInput input) {
    inputs.add(input);
    if (working) {
      return;
    }
    working = true;
    try {
      while (!inputs.isEmpty() && !thread.isStopped()) {
        ReplicatedLogInput next = inputs.remove();
        logCacheUpdater.beforeInput(next);
        for (ReplicatedLogAction effect : core.on(next, nanoClock.getAsLong())) {
          execute(effect);
        }
      }
    } finally {
      working = false;
    }
  }

  /** Handles the completion of a snapshot installation. */
  private void installed(ReplicatedLogInput input) {
    // A current master has everything committed before its epoch. A master that needed a snapshot
    // is therefore stale, and must not append after that snapshot.
    boolean wasMaster = isMaster();
    if (wasMaster && input instanceof ReplicatedLogInput.SnapshotInstalled) {
      input(new ReplicatedLogInput.LeaseLost());
    }
    input(input);
    if (wasMaster && leaseHeld) {
      input(new ReplicatedLogInput.LeaseGained());
    }
  }

  private void execute(ReplicatedLogAction effect) {
    switch (effect) {
      case ReplicatedLogAction.PersistPromise promise -> persist.promise(promise);
      case ReplicatedLogAction.PersistEntries entries -> {
        logCacheUpdater.onAppended(entries);
        persist.entries(entries);
      }
      case ReplicatedLogAction.Send(GroupMemberId to, LogReplicationMessage message) ->
          groupMemberEffects.send(to, new ReplicationGroupMessage.OfLog(message));
      case ReplicatedLogAction.Ship ship -> shipper.ship(ship);
      case ReplicatedLogAction.ShipSnapshot(GroupMemberId to, long epoch) -> {
        if (!snapshotInstaller.isActive()) {
          sender.ship(to, applied(), nanoClock.getAsLong());
        }
      }
      case ReplicatedLogAction.Commit(long index) -> onCommitted(index);
      case ReplicatedLogAction.Serve(long epoch) ->
          masterServingState.begin(epoch, core.committed(), applied());
      case ReplicatedLogAction.StopServing(long epoch) -> stopServing();
      case ReplicatedLogAction.Rejected(ReplicatedLogEntry.Content content, String why) ->
          pendingProposalTable.rejected(
              content,
              new ProposalException(
                  content instanceof ReplicatedLogEntry.Members && core.isServing()
                      ? ProposalException.Kind.REFUSED
                      : ProposalException.Kind.NOT_MASTER,
                  why));
      case ReplicatedLogAction.ReleaseLease(Optional<GroupMemberId> to) ->
          groupMemberEffects.releaseLease(to);
    }
  }

  /**
   * Keeps less of the log than the settings allow: on disk from the next entry on, and an eighth of
   * that in memory now. Unapplied entries stay cached, or their commit would wait for a disk read.
   */
  public void limitLog(long bytes) {
    trim.limitBytes(Math.min(bytes, settings.limits().bytes()));
    logEntryCache.trimTo(bytes / 8, Math.min(persist.pendingFrom(), applied() + 1));
  }

  private void persisted(long ticket) {
    logEntryCache.trim(persist.pendingFrom());
    input(new ReplicatedLogInput.Persisted(ticket));
    applier.commitIfBatchIsFull(core.committed());
  }

  /**
   * The master waits for a follower's log write, but not for its state. A follower that is writing
   * therefore applies later and in batches: after a write, or at the next tick.
   */
  private void onCommitted(long index) {
    if (persist.bytes() == 0 || isMaster()) {
      applier.commit(index);
    }
  }

  private boolean isMaster() {
    return core.masterHint().equals(Optional.of(settings.self()));
  }

  private void onApplied() {
    long applied = applied();
    pendingProposalTable.applied(applied);
    masterServingState.applied(applied);
    if (!snapshotInstaller.isActive()) {
      trim.applied(applied);
    }
    // No member reads these entries again. If they stayed, they would fill the old generation.
    long unneeded = Math.min(applied, trim.replicatedToAll());
    logEntryCache.trimTo(0, Math.min(persist.pendingFrom(), unneeded + 1));
  }

  private void stopServing() {
    trim.setMembershipSettled(false);
    pendingProposalTable.failUncommitted(
        core.committed(),
        new ProposalException(
            ProposalException.Kind.UNKNOWN,
            settings.self() + " stopped serving before the outcome was known"));
    masterServingState.end();
  }

  private void fail(Throwable why) {
    stop(why.toString());
    groupMemberEffects.failed(why);
  }

  private void stop(String why) {
    thread.stop();
    sender.close();
    pendingProposalTable.failAll(
        new ProposalException(
            ProposalException.Kind.UNKNOWN,
            "this member of the replication group has stopped: " + why));
    masterServingState.end();
  }
}

package io.troupe.lsm.group;

import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogEffect;
import io.troupe.lsm.replicated.LogEntry;
import io.troupe.lsm.replicated.LogInput;
import io.troupe.lsm.replicated.LogMessage;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.lsm.replicated.Membership;
import io.troupe.lsm.replicated.ReplicatedLog;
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
 * <p>A store failure or an inconsistency stops the member, and {@link Outlet#failed} reports the
 * cause. A full or busy store only makes the member wait.
 */
public final class GroupMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);

  /** A member that lags by at most this many entries counts as caught up. */
  public static final int ON_ITS_WAY = 64;

  private final GroupSettings settings;
  private final GroupStore store;
  private final LongSupplier nanoClock;
  private final Outlet outlet;
  private final MemberThread thread;
  private final ReplicatedLog core;
  private final Recent recent;
  private final Copies copies;
  private final Service service;
  private final EntryCheck check;
  private final Intake intake;
  private final Proposals proposals = new Proposals();
  private final CommitLane persistLane;
  private final CommitLane applyLane;
  private final CommitLane trimLane;
  private final CommitLane stagingLane;
  private final PersistQueue persist;
  private final Applier applier;
  private final Shipper shipper;
  private final SnapshotSender sender;
  private final Installation installation;
  private final SnapshotReceiver receiver;
  private final LogTrim trim;
  private final Deque<LogInput> inputs = new ArrayDeque<>();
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
  public GroupMember(
      GroupStart start,
      Executor self,
      Executor reader,
      LongSupplier nanoClock,
      LongSupplier transferIds,
      Outlet outlet) {
    this.settings = start.settings();
    this.store = start.store();
    this.nanoClock = nanoClock;
    this.outlet = outlet;
    this.thread = new MemberThread(self, reader, this::fail);
    LogStore log = start.log();
    Staging staging = start.staging();
    StateRanges ranges = start.ranges();
    Loaded loaded = start.loaded();
    LogSizes sizes = start.sizes();
    this.service = new Service(outlet);
    this.core =
        new ReplicatedLog(
            settings.self(),
            settings.log(),
            loaded.outline(),
            loaded.promised(),
            loaded.applied().index());
    this.check = new EntryCheck(settings.ranges());
    this.recent = new Recent(settings.cacheBytes());
    this.persistLane = new CommitLane(store, thread);
    this.applyLane = new CommitLane(store, thread);
    this.trimLane = new CommitLane(store, thread);
    this.intake = new Intake(store, core);
    this.stagingLane = new CommitLane(store, thread, this::installsAnyway);
    this.persist =
        new PersistQueue(log, staging, persistLane, loaded.outline().lastIndex(), this::persisted);
    this.applier =
        new Applier(
            store,
            thread,
            log,
            ranges,
            core,
            recent,
            applyLane,
            loaded.applied(),
            this::progressed);
    this.shipper = new Shipper(store, thread, log, recent, outlet, settings.messageBytes());
    this.copies = new Copies(core, recent, sizes, shipper, proposals, loaded.outline().lastIndex());
    this.sender = new SnapshotSender(store, thread, log, ranges, settings, outlet, transferIds);
    this.installation =
        new Installation(
            store,
            thread,
            log,
            staging,
            ranges,
            core,
            applier,
            persist,
            stagingLane,
            this::installed);
    this.receiver =
        new SnapshotReceiver(
            core, staging, ranges, installation, stagingLane, outlet, settings.log().retryNanos());
    this.trim = new LogTrim(log, sizes, core, sender, trimLane, this::input);
  }

  // ---- inputs

  /** Handles a message from another member. */
  public void received(MemberId from, GroupMessage message) {
    guarded(
        () -> {
          long now = nanoClock.getAsLong();
          switch (message) {
            case GroupMessage.OfLog(LogMessage ofLog) -> receivedOfLog(from, ofLog);
            case GroupMessage.Offer offer -> {
              input(new LogInput.Fed(from));
              receiver.onOffer(from, offer, now);
            }
            case GroupMessage.Chunk chunk -> {
              input(new LogInput.Fed(from));
              receiver.onChunk(from, chunk, now);
            }
            case GroupMessage.Pull pull -> sender.onPull(from, pull, now);
            case GroupMessage.Close(long transfer) -> {
              sender.onClose(from, transfer);
              receiver.onClose(from, transfer);
            }
          }
        });
  }

  /** Advances time. Must be called at least once per retry interval of the log. */
  public void tick() {
    guarded(
        () -> {
          long now = nanoClock.getAsLong();
          persistLane.onTick();
          applyLane.onTick();
          trimLane.onTick();
          stagingLane.onTick();
          sender.onTick(now);
          receiver.onTick(now);
          input(new LogInput.Room(store.hasRoom()));
          input(new LogInput.Tick());
        });
  }

  /** Reports that this member holds the group's lease and should become master. */
  public void leaseGained() {
    leaseHeld = true;
    guarded(() -> input(new LogInput.LeaseGained()));
  }

  /** Reports that this member no longer holds the lease. */
  public void leaseLost() {
    leaseHeld = false;
    guarded(() -> input(new LogInput.LeaseLost()));
  }

  /**
   * Determines what is committed without a lease, unless a master exists. Used when no member seems
   * able to acquire the lease. Cancelled by {@link #leaseLost}.
   */
  public void find() {
    guarded(() -> input(new LogInput.Find()));
  }

  /**
   * Starts or stops replicating to a non-voting member. Only a serving member remembers its
   * learners.
   */
  public void learner(MemberId member, boolean wanted) {
    guarded(() -> input(new LogInput.Learner(member, wanted)));
  }

  /** Hands over to another member if possible, because this one cannot read all of its state. */
  public void handOver() {
    guarded(() -> input(new LogInput.HandOver()));
  }

  /** Stops accepting proposals, and hands the lease to the given voter once it has caught up. */
  public void transfer(MemberId to) {
    guarded(() -> input(new LogInput.Transfer(to)));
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
    byte[] bytes = PortableBatch.encode(batch, settings.ranges());
    if (bytes.length > GroupSettings.MAX_CONTENT_BYTES) {
      return refused(
          ProposalException.Kind.TOO_LARGE,
          "a proposal of "
              + bytes.length
              + " bytes, at most "
              + GroupSettings.MAX_CONTENT_BYTES
              + ": split it");
    }
    return propose(new LogEntry.Batch(bytes), bytes.length);
  }

  /**
   * Proposes a membership that adds or removes at most one voter. Completes like {@link #propose}.
   */
  public CompletionStage<Long> changeMembership(Membership membership) {
    return propose(new LogEntry.Members(membership), EntryFormat.OVERHEAD_BYTES);
  }

  /** Stops the member. Writes in flight may still reach the disk. */
  @Override
  public void close() {
    if (!thread.hasEnded()) {
      end("it was closed");
    }
  }

  /**
   * Completes when a stopped member has no writes in flight. Loading its log earlier may miss
   * entries.
   */
  public CompletableFuture<Void> written() {
    return CompletableFuture.allOf(
        persistLane.answered(), applyLane.answered(), trimLane.answered(), stagingLane.answered());
  }

  // ---- status

  /**
   * Whether its state has everything that was ever committed, so that reads are current as long as
   * it holds the lease.
   */
  public boolean isServing() {
    return service.isServing();
  }

  /** The current master, as far as this member knows. */
  public Optional<MemberId> masterHint() {
    return core.masterHint();
  }

  public Membership membership() {
    return core.membership();
  }

  /** The number of the newest membership that its log has, committed or not. */
  public int newestView() {
    return core.newestView();
  }

  /** The newest membership that this member knows to be committed. */
  public Membership committedMembership() {
    return core.membershipAt(core.committed());
  }

  public long last() {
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

  /** Proposals that are neither applied nor refused. */
  public int underWay() {
    return proposals.count();
  }

  /**
   * The index up to which a member's log matches; empty unless this member is master and replicates
   * to it.
   */
  public Optional<Long> match(MemberId member) {
    return core.match(member);
  }

  /** Whether a message from a master arrived recently. */
  public boolean hearsMaster() {
    return core.hearsMaster();
  }

  /** Whether the disk has been unresponsive for so long that another member should be master. */
  public boolean isStuck() {
    return core.isStuck();
  }

  /**
   * Whether proposals that need space are accepted, which requires space here and on a majority.
   */
  public boolean hasRoom() {
    return store.hasRoom() && core.othersHaveRoom();
  }

  /** Whether this member is full and about to hand over to one that has space. */
  public boolean handsOverForRoom() {
    return !store.hasRoom() && core.handsOverForRoom();
  }

  /** Whether this member is becoming master and still determining what is committed. */
  public boolean isRecovering() {
    return core.isRecovering();
  }

  /** The member best suited to take over, if this member is master. */
  public Optional<MemberId> successor() {
    return core.successor();
  }

  /** How far this member has caught up. */
  public MemberProgress progress() {
    if (isServing()) {
      return new MemberProgress(true, 100);
    }
    Optional<TransferProgress> snapshot = transferProgress();
    if (snapshot.isPresent()) {
      TransferProgress p = snapshot.get();
      return new MemberProgress(
          false, p.of() == 0 ? 0 : (int) Math.min(99, 99 * p.bytes() / p.of()));
    }
    long committed = core.committedByMaster();
    if (core.masterHint().isEmpty() || installation.isActive()) {
      return MemberProgress.UNKNOWN;
    }
    return applied() + ON_ITS_WAY >= committed
        ? new MemberProgress(true, 100)
        : new MemberProgress(false, (int) (99 * applied() / committed));
  }

  /** The progress of the incoming snapshot, if any. */
  public Optional<TransferProgress> transferProgress() {
    return receiver.progress();
  }

  @Override
  public String toString() {
    return settings.group() + " at " + settings.self() + ": " + core + ", applied to " + applied();
  }

  // ---- internals

  private void guarded(Runnable task) {
    if (!thread.hasEnded()) {
      thread.guarded(task);
    }
  }

  private void receivedOfLog(MemberId from, LogMessage received) {
    LogMessage message = received;
    boolean brings = message instanceof LogMessage.Append || message instanceof LogMessage.Fetched;
    if (brings && (installation.isEnding() || persist.bytes() > settings.unwrittenBytes())) {
      return; // will be retransmitted
    }
    if (brings && intake.refuses(message)) {
      // The entries will be retransmitted, perhaps with one that frees space. Report the reason to
      // the master.
      if (!(message instanceof LogMessage.Append append) || !core.has(append.after())) {
        return;
      }
      input(new LogInput.Room(false));
      message =
          new LogMessage.Append(append.epoch(), append.after(), List.of(), append.committed());
    }
    try {
      check.check(message);
    } catch (MalformedException e) {
      LOG.warn("group={} from={} refused={}", settings.group(), from, e.getMessage());
      return;
    }
    input(new LogInput.Received(from, message));
  }

  /**
   * Whether a snapshot may use the store's reserve. A started installation must finish, since the
   * member has no valid state until then.
   */
  private boolean installsAnyway() {
    return installation.isActive() ? store.hasReserve() : intake.mayUseReserve();
  }

  private CompletionStage<Long> propose(LogEntry.Content content, long bytes) {
    if (thread.hasEnded()) {
      return refused(ProposalException.Kind.ENDED, "the member has stopped");
    }
    if (!isServing()) {
      return refused(ProposalException.Kind.NOT_MASTER, settings.self() + " is not the master");
    }
    if (Intake.grows(content) && !hasRoom()) {
      return refused(
          ProposalException.Kind.NO_SPACE,
          "the disk is nearly full on the master or on a majority of the members");
    }
    if (proposals.count() >= settings.proposals()
        || proposals.bytes() + bytes > settings.proposalBytes()) {
      return refused(
          ProposalException.Kind.OVERLOADED,
          proposals.count() + " proposals of " + proposals.bytes() + " bytes are already pending");
    }
    CompletableFuture<Long> done = proposals.offer(content, bytes);
    guarded(() -> input(new LogInput.Propose(content)));
    return done;
  }

  private static CompletionStage<Long> refused(ProposalException.Kind kind, String why) {
    return CompletableFuture.failedFuture(new ProposalException(kind, why));
  }

  /** Feeds an input to the log. Reentrant calls are queued. */
  private void input(LogInput input) {
    inputs.add(input);
    if (working) {
      return;
    }
    working = true;
    try {
      while (!inputs.isEmpty() && !thread.hasEnded()) {
        LogInput next = inputs.remove();
        copies.before(next);
        for (LogEffect effect : core.on(next, nanoClock.getAsLong())) {
          carryOut(effect);
        }
      }
    } finally {
      working = false;
    }
  }

  /** Handles the completion of a snapshot installation. */
  private void installed(LogInput input) {
    // A current master has everything committed before its epoch. A master that needed a snapshot
    // is therefore stale, and must not append after that snapshot.
    boolean wasMaster = core.masterHint().equals(Optional.of(settings.self()));
    if (wasMaster && input instanceof LogInput.SnapshotInstalled) {
      input(new LogInput.LeaseLost());
    }
    input(input);
    if (wasMaster && leaseHeld) {
      input(new LogInput.LeaseGained());
    }
  }

  private void carryOut(LogEffect effect) {
    switch (effect) {
      case LogEffect.PersistPromise promise -> persist.promise(promise);
      case LogEffect.PersistEntries entries -> {
        copies.taken(entries);
        persist.entries(entries);
      }
      case LogEffect.Send(MemberId to, LogMessage message) ->
          outlet.send(to, new GroupMessage.OfLog(message));
      case LogEffect.Ship ship -> shipper.ship(ship);
      case LogEffect.ShipSnapshot(MemberId to, long epoch) -> {
        if (!installation.isActive()) {
          sender.ship(to, applied(), nanoClock.getAsLong());
        }
      }
      case LogEffect.Commit(long index) -> applier.commit(index);
      case LogEffect.Serve(long epoch) -> service.begin(epoch, core.committed(), applied());
      case LogEffect.StopServing(long epoch) -> stopServing();
      case LogEffect.Rejected(LogEntry.Content content, String why) ->
          proposals.rejected(
              content,
              new ProposalException(
                  content instanceof LogEntry.Members && core.isServing()
                      ? ProposalException.Kind.REFUSED
                      : ProposalException.Kind.NOT_MASTER,
                  why));
      case LogEffect.ReleaseLease(Optional<MemberId> to) -> outlet.releaseLease(to);
    }
  }

  private void persisted(long ticket) {
    recent.trim(persist.pendingFrom());
    input(new LogInput.Persisted(ticket));
  }

  private void progressed() {
    long applied = applied();
    proposals.applied(applied);
    service.applied(applied);
    if (!installation.isActive()) {
      trim.applied(applied);
    }
  }

  private void stopServing() {
    proposals.unknown(
        core.committed(),
        new ProposalException(
            ProposalException.Kind.UNKNOWN,
            settings.self() + " stopped serving before the outcome was known"));
    service.end();
  }

  private void fail(Throwable why) {
    end(why.toString());
    outlet.failed(why);
  }

  private void end(String why) {
    thread.end();
    sender.close();
    proposals.end(
        new ProposalException(ProposalException.Kind.UNKNOWN, "the member has stopped: " + why));
    service.end();
  }
}

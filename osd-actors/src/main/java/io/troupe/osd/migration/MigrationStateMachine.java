package io.troupe.osd.migration;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.time.Backoff;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.MigrationTargets;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import java.time.Duration;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Migrates a file's data from this OSD to another one. A {@link LiveMigrationCopier} brings the
 * target up to date, and one commit here then switches ownership. If either OSD loses state before
 * the switch, the migration restarts under a new number; if it makes no progress, it is aborted.
 * After the switch this OSD redirects clients, until the MRC knows the new location and no client
 * uses the old one.
 *
 * <p>A split has several {@link MigrationTargets}. Each step then waits for all of them, and the
 * one switch covers them all.
 *
 * <p>This is a pure state machine without threads, clocks, actors or I/O. Tickets identify stale
 * replies.
 */
public final class MigrationStateMachine {
  /** The effects that the core requests. No method calls back into the core before it returns. */
  public interface MigrationEffects extends MigrationCopyCursor.ObjectLister {
    /** The object number under which a transfer of preserved versions is reported. */
    long VERSIONS_OBJECT = -1;

    /** Commits the migration state; {@link #onStateCommitted} or {@link #notCommitted} follows. */
    void commitState(MigrationState next);

    /**
     * Commits the ownership switch; {@link #onSwitchCommitted} or {@link #notCommitted} follows.
     */
    void commitSwitch(MigrationState.Migrated migrated);

    /** Forgets that the file was ever here; {@link #deleted} or {@link #notCommitted} follows. */
    void forget();

    /** Whether {@link #copy} may be called now; {@link #advance} follows when that changes. */
    boolean mayRead();

    /**
     * Sends the current state of an object; {@link #copied} follows.
     *
     * @param changed the blocks to send, holes included; empty for all allocated blocks
     */
    void copy(long ticket, MigrationState.Outgoing target, long object, Optional<BitSet> changed);

    /** Returns the blocks of some preserved versions after the given one; nothing at the end. */
    SequencedMap<VersionId, BitSet> listVersions(Optional<VersionId> after)
        throws ObjectStoreException;

    /**
     * Sends some of these blocks of preserved versions, and returns which; {@link #copied} follows.
     */
    Map<VersionId, BitSet> copyVersions(
        long ticket, MigrationState.Outgoing target, Map<VersionId, BitSet> wanted)
        throws ObjectStoreException;

    /** Returns the number of the volume's newest snapshot, or 0. */
    int newestSnapshot();

    /**
     * Returns whether all changes are committed and purged. Otherwise it starts that, and {@link
     * #advance} follows.
     */
    boolean commitChanges();

    /** Charges copied bytes to the OSD's rate limit; {@link #paced} follows when it allows more. */
    void pace(long ticket, long bytes);

    /** Sends a request; {@link #onReply} follows. */
    void ask(long ticket, OutgoingMigrationRequest migrationRequest);

    /** Schedules {@link #onTimer}, replacing any earlier timer. */
    void wakeAfter(Duration delay);

    /** Returns the migration state in the file's record. */
    MigrationState migrationState();

    int truncateEpoch();

    /** Returns the append state built from the writes and appends since the entity started. */
    AppendOffsetAllocator.Places appendReservations();

    /** Returns the reply that a sync would get now. */
    DataSyncReply synced();

    /** Returns the OSDs that had the data before this one, most recent first. */
    List<MigrationSourceOsd> formerOsds();

    /** The fences follow the data, which may return to an OSD that an outdated layout names. */
    List<LayoutFence> fences();

    /** Resumes the pending deletion of the file, or fails it. */
    void mayDelete(Optional<Result.Failed<Long>> failure);
  }

  /**
   * The MRC's reply if a client has had the file open since before the MRC learned the new
   * location.
   */
  public static final long OPEN = 1;

  /** Outlasts a failover of the target, and ends before a drain stops waiting for the file. */
  private static final Duration MAX_WITHOUT_PROGRESS = Duration.ofSeconds(50);

  private static final int MAX_RESTARTS = 5;
  private static final String NO_REPLY = "the target OSD does not reply";

  private static final Backoff INITIAL_BACKOFF = Backoff.ofMillis(200, 3_000);

  /** A client may have the file open for days. */
  private static final Duration MAX_BACKOFF_AFTER_SWITCH = Duration.ofMinutes(1);

  private static final Set<Errno> TRANSIENT_ERRORS =
      EnumSet.of(Errno.EBUSY, Errno.ETIMEDOUT, Errno.EAGAIN, Errno.ESTALE);

  private enum Phase {
    IDLE,
    NOTING,
    RECEIVING,
    COPYING,
    LEAVING,
    KEEPING,
    TELLING,
    /** Commits that the MRC knows the new location. */
    NOTING_THAT,
    FORGETTING,
    /** The migration was aborted, and the target discards its copy. */
    DISCARDING,
    ENDING,
    DELETING,
    RESTING
  }

  private final MigrationEffects effects;
  private final MigrationSafetyRules rules;
  private Phase phase = Phase.IDLE;

  /** The step to run after a backoff, or to retry after a refused commit. */
  private Runnable next = () -> {};

  private Backoff backoff = INITIAL_BACKOFF;
  private long tickets;

  /** The targets that have yet to answer the outstanding request, by ticket. */
  private final Map<Long, OsdId> pending = new HashMap<>();

  private final Map<OsdId, Result<Long>> replies = new LinkedHashMap<>();

  /** The current attempt, in the phases RECEIVING, COPYING and LEAVING. */
  private @Nullable LiveMigrationCopier mirror;

  private Duration withoutProgress = Duration.ZERO;
  private String delayCause = NO_REPLY;
  private int restarts;

  /** Whether the target has acknowledged that it owns the data. */
  private boolean targetIsOwner;

  /** Why the migration was aborted, until the target has discarded its copy. */
  private Optional<Result.Failed<Long>> aborting = Optional.empty();

  private long copiedBytes;
  private Optional<Result.Failed<Long>> failure = Optional.empty();
  private boolean ended;

  public MigrationStateMachine(MigrationEffects effects, MigrationSafetyRules rules) {
    this.effects = effects;
    this.rules = rules;
  }

  // ---- events from the Replica entity

  /** Resumes the migration that an earlier entity left unfinished. */
  public void begin() {
    switch (effects.migrationState()) {
      case MigrationState.Local h -> {}
      case MigrationState.Incoming c -> {}
      case MigrationState.Outgoing g -> start(g.to(), g.splits());
      case MigrationState.Migrated g -> transferOwnership(g);
    }
  }

  /** Starts a migration to the given OSD. Has no effect if one is already running. */
  public void move(OsdId to, List<PartSplit> splits) {
    if (phase == Phase.IDLE && effects.migrationState() instanceof MigrationState.Local && !ended) {
      failure = Optional.empty();
      start(to, splits);
    }
  }

  /** Returns the target of the running or completed migration. */
  public Optional<OsdId> target() {
    return effects.migrationState() instanceof MigrationTargets t
        ? Optional.of(t.to())
        : Optional.empty();
  }

  private MigrationTargets targets() {
    return (MigrationTargets) effects.migrationState();
  }

  /** Whether the target serves the file, so that clients may be redirected to it. */
  public boolean hasMoved() {
    return targetIsOwner && effects.migrationState() instanceof MigrationState.Migrated;
  }

  /**
   * Returns the bytes of existing data that the current attempt has copied, without mirrored
   * changes.
   */
  public long copiedBytes() {
    return copiedBytes;
  }

  /**
   * Why the last migration was aborted. Reported once, and for as long as no new migration can
   * start.
   */
  public Optional<Result.Failed<Long>> takeFailure() {
    Optional<Result.Failed<Long>> reported = failure.or(() -> aborting);
    failure = Optional.empty();
    return reported;
  }

  /** Whether writes have to wait. */
  public boolean holdsWrites() {
    return mirror != null && mirror.holdsWrites();
  }

  /** Whether truncates have to wait. */
  public boolean holdsTruncates() {
    return mirror != null && mirror.holdsTruncates();
  }

  /** A range is about to be written or punched. */
  public void written(long object, int offset, int length) {
    if (mirror != null && rules.isEnabled(MigrationSafetyRules.Rule.COPY_WHAT_CHANGES)) {
      mirror.written(object, offset, length);
    }
  }

  /** A truncate was committed. It cancels a switch that was requested and has not begun. */
  public void truncated(int epoch, long sizeBytes, ReplicaLocation location) {
    LiveMigrationCopier current = mirror;
    if (current != null) {
      if (phase == Phase.LEAVING) {
        enter(Phase.COPYING);
      }
      current.truncated(
          new OutgoingMigrationRequest.Truncate(
              target().orElseThrow(), epoch, sizeBytes, location));
    }
  }

  /** A commit has added blocks to preserved versions. */
  public void preserved(Map<VersionId, BitSet> blocks) {
    if (mirror != null && rules.isEnabled(MigrationSafetyRules.Rule.MIRROR_VERSIONS)) {
      mirror.preserved(blocks);
    }
  }

  public boolean isCopying() {
    return phase == Phase.COPYING;
  }

  /** Sends what can be sent now. The Replica calls this after it has run requests. */
  public void advance() {
    if (mirror != null && phase == Phase.COPYING) {
      mirror.advance();
    }
  }

  /**
   * Prepares the deletion of the file.
   *
   * @return true if it may be deleted now; otherwise {@link MigrationEffects#mayDelete} follows
   */
  public boolean prepareDelete() {
    if (target().isEmpty() || !rules.isEnabled(MigrationSafetyRules.Rule.DELETE_BOTH)) {
      return true;
    }
    if (phase == Phase.DELETING) {
      return false;
    }
    mirror = null;
    phase = Phase.DELETING;
    ask(
        to ->
            effects.migrationState() instanceof MigrationState.Migrated
                ? new OutgoingMigrationRequest.Delete(to)
                : new OutgoingMigrationRequest.Discard(to, effects.migrationState().number()));
    return false;
  }

  /** Resets the core after the file was deleted, or forgotten at the end of a migration. */
  public void deleted() {
    mirror = null;
    aborting = Optional.empty();
    resetAttempts();
    phase = Phase.IDLE;
  }

  /** Starts no new work, because the entity is stopping. The next entity resumes the migration. */
  public void stop() {
    ended = true;
    mirror = null;
  }

  // ---- commits

  /** Continues after the migration state was committed. */
  public void onStateCommitted() {
    if (phase == Phase.NOTING
        && !ended
        && effects.migrationState() instanceof MigrationState.Outgoing g) {
      mirror = new LiveMigrationCopier(effects, new MirrorOwner(), rules, ++tickets, g);
      enter(Phase.RECEIVING);
      ask(
          to ->
              new OutgoingMigrationRequest.PrepareTarget(
                  to, g.number(), effects.truncateEpoch(), effects.newestSnapshot()));
    } else if (phase == Phase.ENDING) {
      aborting = Optional.empty();
      phase = Phase.IDLE;
    } else if (phase == Phase.NOTING_THAT) {
      backOff(this::notifyMrc);
    }
  }

  /** Continues after the ownership switch was committed. */
  public void onSwitchCommitted(MigrationState.Migrated migrated) {
    mirror = null;
    transferOwnership(migrated);
  }

  /** Aborts the migration because damaged data prevents the switch. */
  public void onSwitchFailed(Errno errno, String detail) {
    abortMigration(new Result.Failed<>(errno, detail));
  }

  /** The index has refused a commit for now. */
  public void notCommitted() {
    if (phase == Phase.LEAVING && mirror != null) {
      mirror.resume();
      delayCause = "the source OSD's object index is full or overloaded";
      enter(Phase.COPYING);
    } else {
      backOff(next);
    }
  }

  // ---- copying

  private void start(OsdId to, List<PartSplit> splits) {
    aborting = Optional.empty();
    copiedBytes = 0;
    phase = Phase.NOTING;
    next = () -> start(to, splits);
    effects.commitState(
        new MigrationState.Outgoing(effects.migrationState().number() + 1, to, splits));
  }

  /** Enters a phase in which the timer ticks. */
  private void enter(Phase ticking) {
    phase = ticking;
    effects.wakeAfter(LiveMigrationCopier.TICK);
  }

  private void resetAttempts() {
    restarts = 0;
    recordProgress();
  }

  private void recordProgress() {
    withoutProgress = Duration.ZERO;
    delayCause = NO_REPLY;
  }

  /** Aborts the migration if it has now been without progress for too long. */
  private boolean timesOutAfter(Duration waited) {
    withoutProgress = withoutProgress.plus(waited);
    if (withoutProgress.compareTo(MAX_WITHOUT_PROGRESS) <= 0) {
      return false;
    }
    String cause = "no progress for " + MAX_WITHOUT_PROGRESS.toSeconds() + " s: " + delayCause;
    abortMigration(new Result.Failed<>(Errno.EIO, cause)); // callers would retry ETIMEDOUT silently
    return true;
  }

  /** Starts a new attempt after a pause. */
  private void restartAttempt(String cause) {
    mirror = null;
    delayCause = cause;
    if (timesOutAfter(backoff.delay())) {
      return;
    }
    MigrationTargets targets = targets();
    backOff(() -> start(targets.to(), targets.splits()));
  }

  private void backOff(Runnable then) {
    pending.clear(); // invalidates the outstanding request
    phase = Phase.RESTING;
    next = then;
    effects.wakeAfter(backoff.delay());
    if (effects.migrationState() instanceof MigrationState.Migrated) {
      backoff = new Backoff(backoff.delay(), MAX_BACKOFF_AFTER_SWITCH);
    }
    backoff = backoff.next();
  }

  /** Handles the timer. Timers fire late, so more than the requested delay may have elapsed. */
  public void onTimer(Duration elapsed) {
    if (ended) {
      return;
    }
    if (phase == Phase.RESTING) {
      next.run();
    } else if (mirror != null && phase != Phase.LEAVING) {
      mirror.tick(elapsed);
      if (!timesOutAfter(elapsed)) {
        effects.wakeAfter(LiveMigrationCopier.TICK);
        advance();
      }
    }
  }

  /**
   * A transfer has ended.
   *
   * @param result the target's incarnation; EDQUOT if other migrations hold all transfer buffers
   */
  public void copied(long ticket, long object, long bytes, Result<Long> result) {
    LiveMigrationCopier current = mirror;
    if (current != null && current.ticket() == ticket) {
      current.copied(object, bytes, result);
      copiedBytes = current.copiedBytes();
      advance();
    }
  }

  /** The rate limit allows another transfer. */
  public void paced(long ticket) {
    if (mirror != null && mirror.ticket() == ticket) {
      mirror.paced();
      advance();
    }
  }

  private final class MirrorOwner implements LiveMigrationCopier.Owner {
    @Override
    public void ask(Function<OsdId, OutgoingMigrationRequest> request) {
      MigrationStateMachine.this.ask(request);
    }

    @Override
    public void progressed() {
      recordProgress();
    }

    @Override
    public void delayed(String cause) {
      delayCause = cause;
    }

    @Override
    public void complete() {
      commitSwitch();
    }

    @Override
    public void restart(String cause) {
      if (++restarts > MAX_RESTARTS) {
        abortMigration(
            new Result.Failed<>(Errno.EIO, restarts + " attempts have failed: " + cause));
      } else {
        restartAttempt(cause);
      }
    }

    @Override
    public void abort(Result.Failed<Long> cause) {
      abortMigration(cause);
    }
  }

  private void commitSwitch() {
    phase = Phase.LEAVING;
    effects.commitSwitch(
        new MigrationState.Migrated(
            effects.migrationState().number(),
            target().orElseThrow(),
            effects.synced(),
            false,
            targets().splits()));
  }

  /** Aborts the migration and keeps the cause for status queries. */
  private void abortMigration(Result.Failed<Long> why) {
    List<String> stores = targets().all().stream().map(to -> to.store().toString()).toList();
    String detail =
        "cannot move the data to OSD " + String.join(", ", stores) + ": " + why.detail();
    failure = Optional.of(new Result.Failed<>(why.errno(), detail));
    aborting = failure;
    mirror = null;
    resetAttempts();
    discard();
  }

  private void discard() {
    phase = Phase.DISCARDING;
    ask(to -> new OutgoingMigrationRequest.Discard(to, effects.migrationState().number()));
  }

  // ---- replies

  private void ask(Function<OsdId, OutgoingMigrationRequest> request) {
    ask(targets().all(), request);
  }

  private void ask(List<OsdId> targets, Function<OsdId, OutgoingMigrationRequest> request) {
    if (!ended) {
      pending.clear();
      replies.clear();
      for (OsdId to : targets) {
        pending.put(++tickets, to);
        effects.ask(tickets, request.apply(to));
      }
    }
  }

  /**
   * Handles the reply to a request, or its timeout.
   *
   * @param reply the target's incarnation, if the request asked for it
   */
  public void onReply(long ticket, Result<Long> reply) {
    OsdId sender = pending.remove(ticket);
    if (sender == null || ended) {
      return;
    }
    replies.put(sender, reply);
    if (!pending.isEmpty()) {
      return;
    }
    Result<Long> result = replies.values().stream().reduce(reply, MigrationStateMachine::worse);
    if (phase == Phase.COPYING && mirror != null) {
      mirror.onReply(result, replies);
      advance();
    } else if (result instanceof Result.Ok<Long>(Long incarnation)) {
      backoff = phase == Phase.TELLING ? backoff : INITIAL_BACKOFF;
      succeeded(incarnation);
    } else if (result instanceof Result.Failed<Long> f) {
      failed(f);
    }
  }

  /** A failure that asks for a retry must not hide one that ends the attempt. */
  private static Result<Long> worse(Result<Long> one, Result<Long> other) {
    boolean isFinal = one instanceof Result.Failed<Long> f && !TRANSIENT_ERRORS.contains(f.errno());
    return isFinal || other instanceof Result.Ok<Long> ? one : other;
  }

  private void succeeded(long incarnation) {
    switch (phase) {
      case RECEIVING -> {
        phase = Phase.COPYING;
        recordProgress();
        advance();
      }
      case KEEPING -> {
        targetIsOwner = true;
        notifyMrc();
      }
      case TELLING -> {
        if (incarnation != OPEN) {
          forget();
        } else if (effects.migrationState() instanceof MigrationState.Migrated g
            && !g.isKnownToMrc()) {
          recordMrcNotified(g);
        } else {
          backOff(this::notifyMrc);
        }
      }
      case DISCARDING -> end();
      case DELETING -> effects.mayDelete(Optional.empty());
      case IDLE, NOTING, COPYING, LEAVING, NOTING_THAT, FORGETTING, ENDING, RESTING -> {}
    }
  }

  private void failed(Result.Failed<Long> f) {
    boolean isTransient = TRANSIENT_ERRORS.contains(f.errno());
    switch (phase) {
      case RECEIVING -> {
        if (isTransient) {
          restartAttempt(f.detail());
        } else {
          abortMigration(f);
        }
      }
      case KEEPING -> backOff(this::begin);
      case TELLING -> {
        if (f.errno() == Errno.ENOENT) {
          forget(); // the file is gone, and was deleted wherever the MRC knew it to be
        } else {
          backOff(this::notifyMrc);
        }
      }
      case DISCARDING -> backOff(this::discard);
      case DELETING -> {
        effects.mayDelete(Optional.of(f));
        backOff(this::begin);
      }
      case IDLE, NOTING, COPYING, LEAVING, NOTING_THAT, FORGETTING, ENDING, RESTING -> {}
    }
  }

  // ---- after the switch

  private void transferOwnership(MigrationState.Migrated migrated) {
    targetIsOwner = migrated.isKnownToMrc();
    if (targetIsOwner) {
      notifyMrc();
      return;
    }
    phase = Phase.KEEPING;
    ask(
        to ->
            new OutgoingMigrationRequest.TakeOwnership(
                to,
                migrated.number(),
                effects.truncateEpoch(),
                effects.appendReservations(),
                migrated.last(),
                effects.formerOsds(),
                effects.fences()));
  }

  private void notifyMrc() {
    phase = Phase.TELLING;
    ask(List.of(targets().to()), OutgoingMigrationRequest.NotifyMrc::new);
  }

  /** Commits that the MRC knows the new location. The file then no longer depends on this OSD. */
  private void recordMrcNotified(MigrationState.Migrated migrated) {
    phase = Phase.NOTING_THAT;
    next = () -> recordMrcNotified(migrated);
    effects.commitState(migrated.knownToMrc());
  }

  private void forget() {
    phase = Phase.FORGETTING;
    next = this::forget;
    effects.forget();
  }

  private void end() {
    phase = Phase.ENDING;
    next = this::end;
    effects.commitState(new MigrationState.Local(effects.migrationState().number()));
  }

  /** Describes the current phase, for debugging. */
  @Override
  public String toString() {
    return mirror == null ? phase.toString() : phase + ": " + mirror;
  }
}

package io.troupe.osd.migration;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * One attempt to make the target's copy of a file equal to the source's while clients change it. A
 * {@link MigrationCopyCursor} copies the existing objects once, and a {@link MigrationChangeQueue}
 * forwards the changes. A {@link MigrationVersionQueue} copies what is preserved for snapshots.
 *
 * <p>Two rules order the requests. An object has at most one transfer in flight. A truncate is a
 * barrier: it is sent after all earlier transfers have ended, and later ones wait for its reply.
 *
 * <p>The attempt is complete when the target has synced and nothing has changed since that sync was
 * sent. The first sync runs concurrently with writes. If the file did change, clients pause for a
 * second one.
 */
final class LiveMigrationCopier {
  /** The migration that this attempt belongs to. */
  interface Owner {
    /** Sends a request to each target; {@link #onReply} follows. */
    void ask(Function<OsdId, OutgoingMigrationRequest> request);

    /** The attempt has come closer to its end. Keeping up with clients does not count. */
    void progressed();

    /** A step has failed and will be retried. */
    void delayed(String cause);

    /** The target has everything on stable storage, and changes are paused. */
    void complete();

    /** The target may have lost data that it had acknowledged. */
    void restart(String cause);

    void abort(Result.Failed<Long> cause);
  }

  /** The interval of {@link #tick}, and so of retries. */
  static final Duration TICK = Duration.ofMillis(200);

  /** Clients wait at most 3 s for the target, which is well below their timeouts. */
  private static final long MAX_WAIT_MILLIS = 3_000;

  /** Clients run for this long after a pause that did not lead to the switch. */
  private static final long RESUME_MILLIS = 3_000;

  /** Each transfer takes up to one object of memory. */
  private static final int CURSOR_TRANSFERS = 4;

  private static final int CHANGE_TRANSFERS = 16;

  private final MigrationStateMachine.MigrationEffects effects;
  private final Owner owner;
  private final MigrationSafetyRules rules;
  private final long ticket;
  private final MigrationState.Outgoing target;
  private final MigrationCopyCursor cursor;
  private final MigrationChangeQueue queue = new MigrationChangeQueue();
  private final MigrationVersionQueue versions;

  /** Transfers in flight, by object. The value is empty for a transfer of the cursor. */
  private final Map<Long, Optional<MigrationChangeQueue.Change>> inFlight = new HashMap<>();

  private int cursorTransfers;

  /** Finished transfers of existing data that keep their slot until the rate limit frees it. */
  private int pacing;

  private Optional<OutgoingMigrationRequest> pendingRequest = Optional.empty();
  private final Map<OsdId, Long> incarnations = new HashMap<>();
  private boolean started;
  private boolean cursorBacksOff;
  private boolean changesBackOff;
  private boolean versionsBackOff;
  private boolean hasSynced;
  private boolean syncCoversAll;
  private boolean paused;

  /** Time until the pause ends, or until the next one may begin. */
  private long pauseMillis;

  /** For how long changes have been queued without any acknowledgement. */
  private long stalledMillis;

  private long lowestLag = Long.MAX_VALUE;
  private long copiedBytes;

  LiveMigrationCopier(
      MigrationStateMachine.MigrationEffects effects,
      Owner owner,
      MigrationSafetyRules rules,
      long ticket,
      MigrationState.Outgoing target) {
    this.effects = effects;
    this.owner = owner;
    this.rules = rules;
    this.ticket = ticket;
    this.target = target;
    this.cursor = new MigrationCopyCursor(effects);
    this.versions = new MigrationVersionQueue(effects);
  }

  long ticket() {
    return ticket;
  }

  /** Returns the bytes that the cursor has copied. */
  long copiedBytes() {
    return copiedBytes;
  }

  // ---- clients

  boolean holdsWrites() {
    return isPaused() || (throttles() && !(queue.admitsWrite() && versions.admitsWrite()));
  }

  boolean holdsTruncates() {
    return isPaused() || (throttles() && !queue.admitsTruncate());
  }

  private boolean isPaused() {
    return paused && rules.isEnabled(MigrationSafetyRules.Rule.HOLD_WRITES);
  }

  private boolean throttles() {
    return started
        && stalledMillis < MAX_WAIT_MILLIS
        && rules.isEnabled(MigrationSafetyRules.Rule.THROTTLE_CLIENTS);
  }

  void written(long object, int offset, int length) {
    versions.written(MigrationBlockReader.blocksOf(offset, length).cardinality());
    if (started && length > 0 && !cursor.willReach(object)) {
      queue.add(object, offset, length);
      changed();
    }
  }

  void truncated(OutgoingMigrationRequest.Truncate truncate) {
    cursor.dropFrom(truncate.firstRemovedObject());
    queue.add(truncate);
    changed();
  }

  void preserved(Map<VersionId, BitSet> blocks) {
    versions.add(blocks);
  }

  private void changed() {
    syncCoversAll &= !rules.isEnabled(MigrationSafetyRules.Rule.SYNC_AFTER_LAST_CHANGE);
    if (queue.hasOverflowed()) {
      owner.abort(new Result.Failed<>(Errno.EIO, "the target OSD has fallen too far behind"));
    } else if (!throttles()) {
      queue.raiseLimit();
    }
  }

  // ---- sending

  /** Sends what can be sent now. The target must have been prepared. */
  void advance() {
    try {
      if (!started) {
        started = true;
        cursor.start();
      }
      Optional<OutgoingMigrationRequest.Truncate> truncate = queue.nextTruncate();
      if ((truncate.isEmpty() || !rules.isEnabled(MigrationSafetyRules.Rule.TRUNCATE_FIRST))
          && effects.mayRead()) {
        advanceCursor(); // first, or an object that changes constantly would block the cursor
        sendChanges();
        if (!versionsBackOff) {
          versions.send(ticket, target, pacing < CURSOR_TRANSFERS);
        }
      }
      if (truncate.isPresent()) {
        if (inFlight.isEmpty() && mayAsk()) {
          OutgoingMigrationRequest.Truncate t = truncate.get();
          ask(
              to ->
                  new OutgoingMigrationRequest.Truncate(
                      to, t.epoch(), t.sizeBytes(), t.location()));
        }
      } else if (cursor.isAtEnd() && cursorTransfers + pacing == 0) {
        finish();
      }
    } catch (ObjectStoreException e) {
      owner.abort(new Result.Failed<>(e.errno(), e.detail()));
    }
  }

  private void advanceCursor() throws ObjectStoreException {
    while (!cursorBacksOff && cursorTransfers + pacing < CURSOR_TRANSFERS) {
      OptionalLong next = cursor.peek();
      if (next.isEmpty() || inFlight.containsKey(next.getAsLong())) {
        return;
      }
      cursor.take(next.getAsLong());
      cursorTransfers++;
      send(next.getAsLong(), Optional.empty());
    }
  }

  private void sendChanges() {
    while (!changesBackOff && inFlight.size() - cursorTransfers < CHANGE_TRANSFERS) {
      Optional<MigrationChangeQueue.Change> next = queue.take(inFlight.keySet());
      if (next.isEmpty()) {
        return;
      }
      send(next.get().object(), next);
    }
  }

  private void send(long object, Optional<MigrationChangeQueue.Change> change) {
    inFlight.put(object, change);
    effects.copy(ticket, target, object, change.map(MigrationChangeQueue.Change::blocks));
  }

  private void finish() {
    queue.converge();
    if (queue.lag() < lowestLag) {
      lowestLag = queue.lag();
      owner.progressed();
    }
    if (!mayAsk() || !queue.hasConverged()) {
      return;
    }
    boolean hasAllVersions = hasAllVersions();
    if (!versions.isShort()) {
      return;
    }
    if (hasSynced && !paused && pauseMillis == 0) {
      pause();
    }
    if (queue.lag() == 0
        && hasAllVersions
        && !rules.isEnabled(MigrationSafetyRules.Rule.SYNC_COPIES)) {
      owner.complete();
    } else if (!hasSynced || (paused && queue.lag() == 0 && hasAllVersions)) {
      syncCoversAll = queue.lag() == 0;
      ask(OutgoingMigrationRequest.Sync::new);
    }
  }

  /**
   * Has the source commit its changes, since the blocks that they replace are preserved only then.
   */
  private boolean hasAllVersions() {
    boolean isCommitted =
        effects.newestSnapshot() == 0
            || !rules.isEnabled(MigrationSafetyRules.Rule.COMMIT_BEFORE_SWITCH)
            || effects.commitChanges();
    return isCommitted && versions.isEmpty();
  }

  private boolean mayAsk() {
    return pendingRequest.isEmpty() && !changesBackOff;
  }

  private void ask(Function<OsdId, OutgoingMigrationRequest> request) {
    pendingRequest = Optional.of(request.apply(target.to()));
    owner.ask(request);
  }

  private void pause() {
    paused = true;
    pauseMillis = MAX_WAIT_MILLIS;
  }

  /** Ends a pause that has not led to the switch. */
  void resume() {
    paused = false;
    pauseMillis = RESUME_MILLIS;
  }

  // ---- events; the owner calls advance() after each

  void tick(Duration elapsed) {
    cursorBacksOff = false;
    versionsBackOff = false;
    changesBackOff = false;
    stalledMillis =
        queue.lag() == 0 && versions.admitsWrite() ? 0 : stalledMillis + elapsed.toMillis();
    if (pacing > 0) {
      owner.progressed(); // waiting for the rate limit is no failure
    }
    pauseMillis = Math.max(0, pauseMillis - elapsed.toMillis());
    if (paused && pauseMillis == 0) {
      resume();
      owner.delayed("the target OSD does not sync within the 3 s for which writes may pause");
    }
  }

  void paced() {
    pacing--;
  }

  private void copiedVersions(long bytes, Result<Long> result) {
    if (result instanceof Result.Failed<Long> f) {
      versions.putBack();
      versionsBackOff = true;
      failed(f);
      return;
    }
    stalledMillis = 0;
    if (versions.acknowledge()) {
      copiedBytes += bytes;
      pacing++;
      effects.pace(ticket, bytes);
    }
    owner.progressed();
  }

  void copied(long object, long bytes, Result<Long> result) {
    if (object == MigrationStateMachine.MigrationEffects.VERSIONS_OBJECT) {
      copiedVersions(bytes, result);
      return;
    }
    Optional<MigrationChangeQueue.Change> change = inFlight.getOrDefault(object, Optional.empty());
    inFlight.remove(object);
    cursorTransfers -= change.isEmpty() ? 1 : 0;
    switch (result) {
      case Result.Ok<Long>(Long by) when hasRestarted(target.targetOf(object), by) ->
          owner.restart("the target OSD restarted");
      case Result.Ok<Long> _ when change.isPresent() -> {
        queue.acknowledge(change.get());
        stalledMillis = 0;
      }
      case Result.Ok<Long> _ -> {
        copiedBytes += bytes;
        pacing++;
        effects.pace(ticket, bytes);
        owner.progressed();
      }
      case Result.Failed<Long> f -> {
        change.ifPresentOrElse(queue::putBack, () -> cursor.putBack(object));
        changesBackOff |= change.isPresent();
        cursorBacksOff |= change.isEmpty();
        failed(f);
      }
    }
  }

  /** Handles the replies of all targets. The result is a failure if any of them is. */
  void onReply(Result<Long> result, Map<OsdId, Result<Long>> replies) {
    boolean isSync = pendingRequest.orElseThrow() instanceof OutgoingMigrationRequest.Sync;
    pendingRequest = Optional.empty();
    switch (result) {
      case Result.Ok<Long> _ when !isSync -> {
        queue.acknowledgeTruncate();
        stalledMillis = 0;
      }
      case Result.Ok<Long> _
          when replies.entrySet().stream()
              .anyMatch(e -> hasRestarted(e.getKey(), e.getValue().orThrow())) ->
          owner.restart("the target OSD restarted");
      case Result.Ok<Long> _ -> {
        hasSynced = true;
        if (syncCoversAll && hasAllVersions()) {
          pause();
          owner.complete();
        }
      }
      // A commit has failed, or was cut short by a stop: the target's state is unknown.
      case Result.Failed<Long> f when f.errno() == Errno.EIO -> owner.restart(f.detail());
      case Result.Failed<Long> f -> {
        changesBackOff = true;
        failed(f);
      }
    }
  }

  private void failed(Result.Failed<Long> failure) {
    switch (failure.errno()) {
      case EDQUOT -> owner.progressed(); // other migrations hold this OSD's transfer buffers
      case EBUSY, ETIMEDOUT -> owner.delayed(failure.detail());
      case ESTALE, EAGAIN -> owner.restart(failure.detail());
      default -> owner.abort(failure);
    }
  }

  private boolean hasRestarted(OsdId osd, long current) {
    return current != incarnations.computeIfAbsent(osd, _ -> current)
        && rules.isEnabled(MigrationSafetyRules.Rule.COMPARE_INCARNATIONS);
  }

  @Override
  public String toString() {
    return "copied %d bytes, in flight %d, lag %d%s"
        .formatted(copiedBytes, inFlight.size(), queue.lag(), paused ? ", paused" : "");
  }
}

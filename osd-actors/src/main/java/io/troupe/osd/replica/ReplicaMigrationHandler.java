package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.BootId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.FileMigrationProgress;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.stream.AppendOffsetAllocator;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.FileDataReader;
import io.troupe.osd.store.MigrationPayload;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import io.troupe.osd.store.VersionTransfer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link PerFileRequestScheduler} that migrates the file's data to or from another
 * OSD. It applies the decisions of {@link MigrationStateMachine} to the file's objects.
 */
final class ReplicaMigrationHandler implements MigrationStateMachine.MigrationEffects {
  /** A commit that the migration needs. */
  sealed interface MigrationCommit {
    /** Updates the migration state. Reads and writes may run concurrently. */
    record UpdateState(MigrationState next) implements MigrationCommit {}

    record SwitchOwner(MigrationState.Migrated migrated) implements MigrationCommit {}

    record Forget() implements MigrationCommit {}
  }

  private final FileDataHandle objects;
  private final MigrationTransport migrationTransport;
  private final MigrationSafetyRules rules;
  private final MigrationStateMachine core;

  private final ReplicaRequestQueue replicaRequestQueue;
  private final Supplier<AppendOffsetAllocator.Places> places;
  private final Supplier<ReplicaCommitScheduler> commits;

  /** The number of transfers that are reading from the disk. */
  private int reads;

  private @Nullable MigrationCommit pendingCommit;

  /** Deletions that wait until the other OSD has done them. */
  private final List<ReplicaRequest.Delete> deletions = new ArrayList<>();

  private boolean mayDelete;

  ReplicaMigrationHandler(
      FileDataHandle objects,
      MigrationTransport migrationTransport,
      MigrationSafetyRules rules,
      ReplicaRequestQueue replicaRequestQueue,
      Supplier<AppendOffsetAllocator.Places> places,
      Supplier<ReplicaCommitScheduler> commits) {
    this.objects = objects;
    this.migrationTransport = migrationTransport;
    this.rules = rules;
    this.replicaRequestQueue = replicaRequestQueue;
    this.places = places;
    this.commits = commits;
    this.core = new MigrationStateMachine(this, rules);
  }

  MigrationStateMachine core() {
    return core;
  }

  // ---- commits

  Optional<MigrationCommit> pendingCommit() {
    return Optional.ofNullable(pendingCommit);
  }

  /** Whether all requests must wait for the pending commit. */
  boolean blocksAllRequests() {
    return pendingCommit instanceof MigrationCommit.SwitchOwner
        || pendingCommit instanceof MigrationCommit.Forget;
  }

  MigrationCommit takePendingCommit() {
    MigrationCommit taken = pendingCommit;
    pendingCommit = null;
    if (taken == null) {
      throw new IllegalStateException("no migration commit is pending");
    }
    return taken;
  }

  void committed(MigrationCommit done) {
    switch (done) {
      case MigrationCommit.UpdateState n -> core.onStateCommitted();
      case MigrationCommit.SwitchOwner l -> core.onSwitchCommitted(l.migrated());
      case MigrationCommit.Forget f -> core.deleted();
    }
  }

  @Override
  public void commitState(MigrationState next) {
    pendingCommit = new MigrationCommit.UpdateState(next);
  }

  @Override
  public void commitSwitch(MigrationState.Migrated migrated) {
    pendingCommit = new MigrationCommit.SwitchOwner(migrated);
  }

  @Override
  public void forget() {
    pendingCommit = new MigrationCommit.Forget();
  }

  // ---- copies

  @Override
  public FileDataReader.ObjectPage list(long first) throws ObjectStoreException {
    return objects.content().list(first);
  }

  @Override
  public long objectLimit() throws ObjectStoreException {
    return objects.content().objectLimit();
  }

  /** A truncate frees blocks under a read, and overlapping reads would starve a waiting write. */
  @Override
  public boolean mayRead() {
    boolean isBlocked =
        commits.get().blocksAllRequests()
            && rules.isEnabled(MigrationSafetyRules.Rule.NO_READS_BESIDE_TRUNCATES);
    return !isBlocked && (reads == 0 || replicaRequestQueue.waiting() == 0);
  }

  @Override
  public void copy(
      long ticket, MigrationState.Outgoing target, long object, Optional<BitSet> changed) {
    Result<MigrationPayload> blocks;
    try {
      blocks = Result.ok(objects.content().export(object, changed));
    } catch (ObjectStoreException e) {
      blocks = Result.failed(e.errno(), e.detail());
    }
    send(ticket, target.targetOf(object), target.number(), object, changed.isPresent(), blocks);
  }

  private void send(
      long ticket,
      OsdId to,
      int attempt,
      long object,
      boolean isUrgent,
      Result<MigrationPayload> payload) {
    reads++;
    replicaRequestQueue.readBegins();
    migrationTransport.copy(
        new MigrationTransport.ObjectTransfer(
            ticket, to, object, truncateEpoch(), attempt, isUrgent, payload));
  }

  @Override
  public SequencedMap<VersionId, BitSet> listVersions(Optional<VersionId> after)
      throws ObjectStoreException {
    return objects.versions().list(after);
  }

  @Override
  public Map<VersionId, BitSet> copyVersions(
      long ticket, MigrationState.Outgoing target, Map<VersionId, BitSet> wanted)
      throws ObjectStoreException {
    OsdId to = target.targetOf(wanted.keySet().iterator().next().object());
    Map<VersionId, BitSet> ofTarget = new LinkedHashMap<>();
    wanted.keySet().stream()
        .filter(id -> target.targetOf(id.object()).equals(to))
        .limit(VersionTransfer.MAX_VERSIONS)
        .forEach(id -> ofTarget.put(id, wanted.get(id)));
    VersionTransfer transfer = objects.versions().export(ofTarget);
    send(ticket, to, target.number(), VERSIONS_OBJECT, false, Result.ok(transfer));
    return transfer.taken();
  }

  @Override
  public int newestSnapshot() {
    return objects.versions().newestSnapshot();
  }

  @Override
  public boolean commitChanges() {
    commits.get().syncSoon();
    return !objects.isDirty() && !objects.needsPurge() && !commits.get().isCommitting();
  }

  /** Turns a write that carries preserved versions into a request. */
  ReplicaRequest.ReceiveVersions receiveVersions(ObjectRequestWithPayload task) {
    return new ReplicaRequest.ReceiveVersions(
        task,
        result -> {
          if (result instanceof Result.Failed<Done>(Errno errno, String detail)) {
            task.responder().failed(errno, detail);
          } else {
            task.responder().ok(MemorySegment.NULL, objects.incarnation());
          }
        });
  }

  void copyRead() {
    reads--;
    replicaRequestQueue.readEnds();
  }

  @Override
  public void pace(long ticket, long bytes) {
    migrationTransport.pace(ticket, bytes);
  }

  /** Whether a write belongs to a superseded migration attempt. */
  boolean isStaleMigrationWrite(ObjectRequest request) {
    return request.target() instanceof ObjectTarget.Migration copy
        && rules.isEnabled(MigrationSafetyRules.Rule.NUMBER_ATTEMPTS)
        && !(objects.migrationState() instanceof MigrationState.Incoming c
            && copy.isAttempt(c.number()));
  }

  @Override
  public void ask(long ticket, OutgoingMigrationRequest migrationRequest) {
    migrationTransport.ask(ticket, migrationRequest);
  }

  @Override
  public void wakeAfter(Duration delay) {
    migrationTransport.wakeMoveAfter(delay);
  }

  // ---- deletions

  /**
   * Returns true if the deletion may run now. Otherwise it is requeued once the target has deleted
   * its copy.
   */
  boolean prepareDelete(ReplicaRequest.Delete deletion) {
    if (mayDelete || core.prepareDelete()) {
      return true;
    }
    deletions.add(deletion);
    return false;
  }

  @Override
  public void mayDelete(Optional<Result.Failed<Long>> failure) {
    if (failure.isPresent()) {
      refuseDeletions(failure.get().errno(), failure.get().detail());
    } else {
      mayDelete = true;
      deletions.forEach(replicaRequestQueue::addFirst);
      deletions.clear();
    }
  }

  /** Starts no further work and fails the pending deletions. */
  void stop(Errno errno, String detail) {
    pendingCommit = null;
    core.stop();
    refuseDeletions(errno, detail);
  }

  /** Fails the deletions that wait for the target. */
  private void refuseDeletions(Errno errno, String detail) {
    List<ReplicaRequest.Delete> refused = List.copyOf(deletions);
    deletions.clear();
    refused.forEach(d -> d.refuse(errno, detail));
  }

  /**
   * Mirrors a truncate and cancels a pending switch: the truncate may have started before the copy
   * was complete.
   */
  void truncated(ReplicaRequest.Truncate truncate) {
    if (rules.isEnabled(MigrationSafetyRules.Rule.MIRROR_TRUNCATES)) {
      pendingCommit = pendingCommit instanceof MigrationCommit.SwitchOwner ? null : pendingCommit;
      core.truncated(truncate.epoch(), truncate.sizeBytes(), truncate.location());
    }
  }

  void deleted() {
    mayDelete = false;
    pendingCommit = null;
    core.deleted();
  }

  // ---- requests from the source

  /** The target's assessment of a request to prepare for a migration. */
  enum PrepareOutcome {
    /** The request is a duplicate. */
    AGAIN,
    /** A later attempt has superseded this one. */
    LATE,
    /** This OSD owns data of the file, or still has clients for it. */
    TAKEN,
    /** Another OSD is migrating its stripe column of the file to this one. */
    OF_ANOTHER,
    /** Data remains from an earlier attempt, or from a time when the file was here. */
    OVER_ANOTHER,
    NEW
  }

  PrepareOutcome checkPrepare(ReplicaRequest.PrepareTarget copy) throws ObjectStoreException {
    int number = copy.number();
    MigrationState now = objects.migrationState();
    if (isReceivingFromAnother(copy.from())) {
      return PrepareOutcome.OF_ANOTHER;
    }
    if (now instanceof MigrationState.Incoming && now.number() == number) {
      return PrepareOutcome.AGAIN;
    }
    if (now.number() >= number) {
      return PrepareOutcome.LATE;
    }
    boolean isUnowned =
        objects.isDeleted()
            || now instanceof MigrationState.Incoming
            || (now.number() == 0 && objects.truncateEpoch() == 0 && !objects.hasObjects());
    if (!isUnowned) {
      return PrepareOutcome.TAKEN;
    }
    return objects.hasObjects() && rules.isEnabled(MigrationSafetyRules.Rule.BEGIN_WITH_NOTHING)
        ? PrepareOutcome.OVER_ANOTHER
        : PrepareOutcome.NEW;
  }

  /** Compares the senders, because each stripe column numbers its attempts separately. */
  private boolean isReceivingFromAnother(Optional<OsdId> sender) {
    return objects.migrationState() instanceof MigrationState.Incoming c && !c.isFrom(sender);
  }

  /** Whether the local data is from the given attempt or an earlier one. */
  boolean isCopyOf(int number, Optional<OsdId> sender) {
    return objects.migrationState() instanceof MigrationState.Incoming c
        && c.number() <= number
        && c.isFrom(sender);
  }

  /** Returns the source of the migration, which is the most recent former owner. */
  static Optional<OsdId> sender(ReplicaRequest.TakeOwnership request) {
    return request.former().stream().findFirst().map(MigrationSourceOsd::osd);
  }

  boolean isReceiving() {
    return objects.migrationState() instanceof MigrationState.Incoming;
  }

  /** Whether the local data is an unfinished copy that clients must not access. */
  boolean isIncoming() {
    return isReceiving() && rules.isEnabled(MigrationSafetyRules.Rule.SEND_CLIENTS_AWAY);
  }

  /** Returns the former owners of the data that this OSD takes over. */
  List<MigrationSourceOsd> former(ReplicaRequest.TakeOwnership request) {
    return rules.isEnabled(MigrationSafetyRules.Rule.NAME_WHO_HAD_IT)
        ? request.former()
        : List.of();
  }

  // ---- status

  /**
   * Returns the migration's progress, or why it was aborted. An unfinished target returns EBUSY, so
   * that no other stripe column of the file is sent to it.
   */
  Result<FileMigrationProgress> status() {
    if (objects.migrationState() instanceof MigrationState.Incoming) {
      return Result.failed(Errno.EBUSY, "a stripe of the file is still migrating to this OSD");
    }
    Optional<Result.Failed<Long>> failure = core.takeFailure();
    return failure.isPresent()
        ? failure.get().as()
        : Result.ok(
            new FileMigrationProgress(
                core.target(), core.hasMoved(), core.copiedBytes(), migrationState().splits()));
  }

  // ---- queries of the core

  @Override
  public MigrationState migrationState() {
    return objects.migrationState();
  }

  @Override
  public int truncateEpoch() {
    return objects.truncateEpoch();
  }

  @Override
  public AppendOffsetAllocator.Places appendReservations() {
    return places.get();
  }

  @Override
  public DataSyncReply synced() {
    return new DataSyncReply(objects.incarnation(), BootId.ID, false);
  }

  @Override
  public List<MigrationSourceOsd> formerOsds() {
    return objects.formerOsds();
  }

  @Override
  public List<LayoutFence> fences() {
    return objects.fences();
  }
}

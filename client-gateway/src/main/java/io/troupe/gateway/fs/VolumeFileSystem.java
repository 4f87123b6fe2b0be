package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.actor.VolumeGatewayActor;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.cache.CachedReads;
import io.troupe.gateway.cache.ReadOnlyReplicas;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.FlushSafetyRules;
import io.troupe.gateway.data.WriteMemoryBudget;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.quiesce.SnapshotParticipant;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import io.troupe.gateway.snapshot.SnapshotDirectorySetting;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.watch.Feeds;
import java.lang.foreign.MemorySegment;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A volume of the cluster, as a file system of inodes. Every call is a message to the volume's
 * {@link VolumeGatewayActor}, which owns the {@link ClientVolumeComponents}. The owner closes the
 * file system after its last use.
 */
public final class VolumeFileSystem implements InodeFileSystem, AutoCloseable {

  /** More changes than an editor makes to save a file. */
  private static final int BURST_THRESHOLD = 8;

  private final VolumeId volume;
  private final ClusterRpcClient cluster;
  private final GatewayMailbox gateway;
  private final ClientVolumeComponents parts;
  private final OpenVolumeLifecycle lifecycle;
  private volatile boolean hasChanged;
  private final SnapshotDirectorySetting snapshotDirectory;
  private final SnapshotRouter router;

  /**
   * Creates a file system that replays the writes that OSDs lose.
   *
   * @param memory the budget that all volumes of the client share
   */
  public VolumeFileSystem(
      VolumeId volume,
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      StripedIo io,
      RetryExecutor retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      WriteMemoryBudget memory) {
    this(
        volume,
        cluster,
        mrc,
        io,
        retry,
        session,
        clock,
        FlushSafetyRules.ALL,
        memory,
        DelegationClientOptions.random());
  }

  VolumeFileSystem(
      VolumeId volume,
      ClusterRpcClient cluster,
      MetadataRpcClient mrc,
      StripedIo io,
      RetryExecutor retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      FlushSafetyRules rules,
      WriteMemoryBudget memory,
      DelegationClientOptions setup) {
    this.parts =
        new ClientVolumeComponents(
            volume, cluster, mrc, io, retry, session, clock, rules, memory, setup);
    this.lifecycle = new OpenVolumeLifecycle(parts);
    this.volume = volume;
    this.cluster = parts.cluster;
    this.gateway = parts.gateway;
    this.snapshotDirectory = new SnapshotDirectorySetting(parts.snapshotInodes.rpc());
    this.router =
        new SnapshotRouter(new LiveInodeReader(parts), parts.snapshotInodes, snapshotDirectory);
  }

  /** Allows a cache to {@linkplain Delegations#takeFor enable delegations}. */
  public void offerDelegations() {
    parts.takesDelegations = true;
  }

  /**
   * Sets the store for the write-back queues of this user's mounts; see {@link Succession#begin}.
   *
   * @param defers whether this mount also uses metadata write-back, if it has delegations
   */
  public void keepBacklogsIn(BacklogShelf store, boolean defers) {
    parts.backlogStore = Optional.of(store);
    if (defers) {
      parts.metadataWriteBack.enable(store, BURST_THRESHOLD);
    }
  }

  /**
   * Keeps unsynced writes in a journal that survives this process, and lets {@link Succession} send
   * the journals of dead processes.
   *
   * @param writesBack a write to an exclusive file returns when it is in the journal
   */
  public void keepWritesIn(JournalStore store, boolean writesBack) {
    parts.journals = Optional.of(store);
    parts.writeBack.useJournal(() -> store.create(parts.holder.id()), writesBack);
  }

  @Override
  public Delegations delegations() {
    return parts.takesDelegations ? parts.holder : Delegations.NONE;
  }

  @Override
  public Optional<Succession> succession() {
    // The successor of a crashed process writes without a call.
    if (!isReadOnly()) {
      gateway.run(parts.quiesce::register);
    }
    return Optional.of(parts.takeover());
  }

  /**
   * Stores the capabilities that opens return in the cache that the client's reads and writes use.
   */
  public void keepCapabilitiesIn(HeldCapabilities capabilities) {
    parts.openAuthorizationClient =
        new FileOpenAuthorizationClient(volume, cluster, parts.mrc, capabilities);
  }

  @Override
  public long root() {
    return cluster.grant().map(ClientKeyPermissions::root).orElse(FileId.ROOT_INODE);
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return router.read(inode, reader -> reader.mayOpen(inode, uid, rights));
  }

  @Override
  public long generation(long inode) {
    return parts.snapshotCatalog.boundNumber(inode);
  }

  @Override
  public boolean isRestricted() {
    return cluster.isLimited();
  }

  @Override
  public boolean ownsCreatedFiles(int uid) {
    return cluster
        .grant()
        .flatMap(ClientKeyPermissions::users)
        .map(users -> users.uids().toClient(users.uids().toCluster(uid)) == uid)
        .orElse(true);
  }

  @Override
  public boolean isReadOnly() {
    return cluster.grant().filter(grant -> !grant.writes()).isPresent();
  }

  /** Returns the administration interface for subtrees and quotas. */
  public VolumeQuotas quotas() {
    return new VolumeQuotas(volume, cluster, parts.mrc, this);
  }

  /** Reads a page of a partition's audit log, starting at an entry number. */
  public CompletionStage<Result<AuditPage>> audit(int partition, long from) {
    return !ClusterFeature.ACCESS_CONTROL.isEnabled(cluster.view())
        ? UpgradeRequired.refusal()
        : parts.mrc.ask(
            new PartitionId(volume, partition), r -> new VolumeCommand.ReadAudit(from, r));
  }

  /** Returns the interface for taking, listing, reading and removing snapshots. */
  public VolumeSnapshots snapshots() {
    return parts.snapshots;
  }

  /** Returns the setting that renames or disables {@code .snapshots}. */
  public SnapshotDirectorySetting snapshotDirectory() {
    return snapshotDirectory;
  }

  /** Returns the interface for filling, listing and unpinning read-only replicas. */
  public ReadOnlyReplicas readOnlyReplicas() {
    return parts.readOnlyReplicas;
  }

  CachedReads cachedReads() {
    return parts.cachedReads;
  }

  /**
   * Keeps snapshots from holding this client's calls, because each is part of a call of another
   * client.
   */
  public void workWithinOtherClientsCalls() {
    parts.quiesce.exempt();
  }

  SnapshotParticipant quiesce() {
    return parts.quiesce;
  }

  /** Returns access to the volume's change feeds. */
  public Feeds feeds() {
    return new Feeds(volume, cluster, parts.mrc);
  }

  public VolumeId volume() {
    return volume;
  }

  @Override
  public Clock clock() {
    return parts.clock;
  }

  /** The client runs inside that node, so a restart of the node ends its session. */
  public void hostedBy(NodeProcess node) {
    parts.sessionLeaseRenewer.hostedBy(node);
  }

  /** Releases all opens and locks at the MRCs. Completes when they have answered, or failed to. */
  public CompletionStage<Result<Done>> endSession() {
    return gateway.call(lifecycle::endSession);
  }

  /**
   * Reports everything under a new actor, after a node without durable sessions gave up the old.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    gateway.run(() -> lifecycle.continueAs(next));
  }

  /** Whether all opens and locks have been reported to the MRCs. */
  public boolean hasToldOpens() {
    return gateway.await(
        () -> parts.opener.openTracker().hasReportedAll() && parts.locks.hasTold());
  }

  /** Opens nothing more and releases what is open, in the background. Returns at once. */
  @Override
  public void close() {
    gateway.run(lifecycle::close);
  }

  /**
   * Takes all completed writes to stable storage before the client ends. It does nothing for a
   * volume with a journal, which outlives the client, and whose owner decides how long to wait.
   */
  public CompletionStage<Result<Done>> syncDataBeforeExit() {
    return parts.journals.isPresent() || !hasChanged
        ? AsyncResultCombinators.done()
        : gateway.call(parts.calls::flushToDisks);
  }

  /** Like {@link #syncDataBeforeExit}, for the metadata. */
  public CompletionStage<Result<Done>> syncMetadataBeforeExit() {
    return parts.journals.isPresent() || !hasChanged
        ? AsyncResultCombinators.done()
        : gateway.call(parts.syncs::syncMetadata);
  }

  /** Whether the volume is closed and has nothing left to send to the cluster. */
  public boolean isDone() {
    return gateway.await(parts::isDone);
  }

  /** Stops retrying the flushes of released files, and logs the files that remain unflushed. */
  public void giveUp() {
    gateway.run(lifecycle::giveUp);
  }

  /** Every call that changes the volume passes here, so that a snapshot can hold it back. */
  private <T> CompletionStage<Result<T>> change(Supplier<CompletionStage<Result<T>>> call) {
    hasChanged = true;
    return gateway.call(() -> parts.quiesce.change(call));
  }

  private <T> CompletionStage<Result<T>> afterChanges(Supplier<CompletionStage<Result<T>>> call) {
    return gateway.call(() -> parts.quiesce.afterQueued(call));
  }

  private CompletionStage<Result<Done>> flushAfterChanges(
      Supplier<CompletionStage<Result<Done>>> flush) {
    return afterChanges(() -> parts.cachedReads.afterReplaysAreVisible(flush.get()));
  }

  private <T> CompletionStage<Result<T>> changeInode(
      long inode, Supplier<CompletionStage<Result<T>>> call) {
    return change(() -> parts.refusals.onInode(inode, call));
  }

  private <T> CompletionStage<Result<T>> changeHandle(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return SnapshotFileHandles.isSnapshotHandle(handle)
        ? SnapshotRouter.readOnly()
        : change(() -> parts.refusals.onHandle(handle, call));
  }

  private <T> CompletionStage<Result<T>> onHandle(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return SnapshotFileHandles.isSnapshotHandle(handle)
        ? SnapshotRouter.readOnly()
        : gateway.call(() -> parts.refusals.onHandle(handle, call));
  }

  // ---- reads of the namespace

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return router.lookup(parent, name);
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return router.read(inode, reader -> reader.getAttributes(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return router.read(inode, reader -> reader.readDirectory(inode, afterCookie, maxEntries));
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return router.read(inode, reader -> reader.readLink(inode));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return router.read(inode, reader -> reader.getXattr(inode, name));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return router.read(inode, reader -> reader.listXattrs(inode));
  }

  // ---- changes of the namespace

  @Override
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    return router.change(inode, () -> change(() -> parts.xattrs.set(inode, name, value, mode)));
  }

  @Override
  public CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return router.change(inode, () -> change(() -> parts.xattrs.remove(inode, name)));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    return router.add(
        parent, name, () -> change(() -> parts.changes.makeNode(parent, name, mode, rdev, caller)));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return router.add(
        parent, name, () -> change(() -> parts.changes.makeDirectory(parent, name, mode, caller)));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return router.add(
        parent, name, () -> change(() -> parts.changes.makeSymlink(parent, name, target, caller)));
  }

  @Override
  public CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return router.link(
        inode,
        newParent,
        newName,
        () ->
            change(
                () ->
                    parts.attributes.overlaid(
                        () -> parts.changes.link(inode, newParent, newName))));
  }

  @Override
  public CompletionStage<Result<Done>> unlink(long parent, Name name) {
    // The MRC deletes a closed file faster.
    return router.remove(
        parent,
        name,
        () ->
            change(
                () -> parts.changes.unlink(parent, name, () -> parts.opener.flushCloses(parent))));
  }

  @Override
  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return router.remove(
        parent, name, () -> change(() -> parts.changes.removeDirectory(parent, name)));
  }

  @Override
  public CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return router.rename(
        parent,
        name,
        newParent,
        newName,
        () -> change(() -> parts.names.rename(parent, name, newParent, newName, mode)));
  }

  @Override
  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return router.change(
        inode, () -> change(() -> parts.attributes.set(inode, change, gateway.memo())));
  }

  // ---- replica counts

  /**
   * Asks the DIR for the replica sets that this {@link Redundancy#number} needs. Completes when
   * that is recorded.
   */
  public CompletionStage<Result<Done>> prepareReplicas(int copies) {
    return gateway.call(
        () -> {
          Optional<RegisteredVolume> known = cluster.view().volume(volume);
          if (copies == 1 || known.isEmpty()) {
            return done();
          }
          if (needsUpgrade(copies)) {
            return UpgradeRequired.refusal();
          }
          int width = known.get().policy().striping().width();
          return cluster.askDirectory(
              r -> new DirServiceCommand.MakeSets(volume, copies, width, r));
        });
  }

  /**
   * Starts migrating a file to that {@link Redundancy#number}, and returns the progress. Call it
   * until it is done: a running migration continues on its own, but further parts of a striped file
   * start only on a call.
   */
  public CompletionStage<Result<ReplicasStatus>> setReplicas(long inode, int copies) {
    return router.change(
        inode,
        () ->
            gateway.call(
                () ->
                    parts.mrc.ask(
                        new FileId(volume, inode), r -> new FileCommand.SetReplicas(copies, r))));
  }

  /**
   * Changes a file's replica count, and polls until the migration completes or fails.
   *
   * @param progress receives each status, in order, on the common pool
   */
  public CompletionStage<Result<Done>> setReplicas(
      long inode, int copies, Consumer<ReplicasStatus> progress) {
    return MigrationProgressPoller.untilDone(() -> setReplicas(inode, copies), progress);
  }

  /**
   * Sets the {@link Redundancy#number} for new files in a directory and in its new subdirectories.
   * It must be {@linkplain #prepareReplicas prepared}.
   */
  public CompletionStage<Result<Attributes>> setNewFileReplicas(long directory, int copies) {
    return needsUpgrade(copies)
        ? UpgradeRequired.refusal()
        : setAttributes(directory, AttributeChange.NONE.withNewFileReplicas(copies));
  }

  private boolean needsUpgrade(int redundancy) {
    return redundancy > Redundancy.MAX_COPIES
        && Redundancy.isValid(redundancy)
        && !ClusterFeature.CODES_AND_POLICIES.isEnabled(cluster.view());
  }

  // ---- open files

  @Override
  public CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate) {
    return router.add(
        parent,
        name,
        () ->
            change(
                () ->
                    opened(
                        parts.opener.create(
                            parent, name, mode, caller, exclusive, truncate, gateway.memo()))));
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    if (!truncate) {
      return router.read(inode, reader -> reader.open(inode));
    }
    return router.change(
        inode,
        () ->
            changeInode(
                inode,
                () -> opened(parts.fence.guardInode(inode, () -> parts.opener.open(inode, true)))));
  }

  private static CompletionStage<Result<OpenedFile>> opened(
      CompletionStage<Result<FileOpener.Opened>> s) {
    return map(s, o -> new OpenedFile(o.handle(), o.attributes()));
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    return afterChanges(
        () -> {
          parts.readAhead.release(handle);
          return SnapshotFileHandles.isSnapshotHandle(handle)
              ? parts.snapshotHandles.release(handle)
              : lifecycle.release(handle);
        });
  }

  @Override
  public ClientLocks locks() {
    return parts.locks;
  }

  /** Handles a notification from the cluster. */
  public void heard(SessionEvent event) {
    gateway.run(() -> lifecycle.onEvent(event));
  }

  @Override
  public CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
    return router.change(
        inode,
        () ->
            changeInode(
                inode,
                () ->
                    parts.fence.guardInode(
                        inode, () -> parts.opener.truncate(inode, sizeBytes, idempotency))));
  }

  // ---- file data

  private <T> CompletionStage<Result<T>> onRevalidated(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return onHandle(handle, () -> parts.coherence.afterRevalidation(handle, call));
  }

  private <T> CompletionStage<Result<T>> onWrite(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return changeHandle(handle, () -> parts.coherence.coherentWrite(handle, call));
  }

  private <T> CompletionStage<Result<T>> onExtend(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return changeHandle(
        handle,
        () ->
            parts.coherence.thenReportSize(
                handle, parts.coherence.afterRevalidation(handle, call)));
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    if (SnapshotFileHandles.isSnapshotHandle(handle)) {
      return gateway.call(() -> parts.snapshotHandles.read(handle, offset, destination));
    }
    Supplier<CompletionStage<Result<Integer>>> fromOsds =
        () -> parts.readAhead.read(handle, offset, destination);
    return onRevalidated(handle, () -> parts.prefetch.read(handle, offset, destination, fromOsds));
  }

  @Override
  public CompletionStage<Result<Integer>> readStream(
      long handle, Object stream, long offset, MemorySegment destination) {
    Supplier<CompletionStage<Result<Integer>>> read =
        () -> parts.readAhead.readStream(handle, stream, offset, destination);
    return SnapshotFileHandles.isSnapshotHandle(handle)
        ? gateway.call(read)
        : onRevalidated(handle, read);
  }

  @Override
  public void closeStream(long handle, Object stream) {
    gateway.deliver(() -> parts.readAhead.closeStream(handle, stream));
  }

  @Override
  public Optional<MemorySegment> prefetched(long handle) {
    return parts.prefetch.fetched(handle);
  }

  @Override
  public CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return onWrite(handle, () -> parts.calls.write(handle, offset, source, clearPrivileges, true));
  }

  @Override
  public CompletionStage<Result<Integer>> writeThrough(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return onWrite(handle, () -> parts.calls.write(handle, offset, source, clearPrivileges, false));
  }

  @Override
  public CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    IdempotencyRecord idempotency = IdempotencyRecord.ofCall();
    return onExtend(handle, () -> parts.calls.append(handle, source, clearPrivileges, idempotency));
  }

  @Override
  public CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    return onExtend(
        handle, () -> parts.calls.allocate(handle, offset, length, keepsSize, clearPrivileges));
  }

  @Override
  public CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    return changeHandle(
        handle,
        () ->
            parts.coherence.thenReportSize(
                handle,
                parts.fence.guardHandle(
                    handle, () -> parts.calls.punch(handle, offset, length, clearPrivileges))));
  }

  @Override
  public CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    if (SnapshotFileHandles.isSnapshotHandle(from) || SnapshotFileHandles.isSnapshotHandle(to)) {
      return failed(Errno.EOPNOTSUPP);
    }
    // An OSD's copy has no deadline within the lease, so the caller copies a locked file itself.
    return change(
        () ->
            !parts.quiesce.areAllStoresInformed()
                    || parts.fence.applies(from)
                    || parts.fence.applies(to)
                ? failed(Errno.EOPNOTSUPP)
                : parts.copies.copy(from, fromOffset, to, toOffset, length));
  }

  @Override
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    if (SnapshotFileHandles.isSnapshotHandle(handle)) {
      return gateway.call(() -> parts.snapshotHandles.seek(handle, offset, hole));
    }
    return onRevalidated(handle, () -> parts.calls.seek(handle, offset, hole));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return router.read(file.inode(), reader -> reader.allocatedBytes(file));
  }

  @Override
  public CompletionStage<Result<Done>> flush(long handle) {
    return SnapshotRouter.syncIfLive(
        handle,
        () ->
            flushAfterChanges(
                () -> parts.calls.flush(handle).thenApply(r -> parts.refusals.closed(handle, r))));
  }

  @Override
  public CompletionStage<Result<Done>> fsync(long handle) {
    return SnapshotRouter.syncIfLive(
        handle,
        () -> flushAfterChanges(() -> parts.syncs.syncFile(handle, FlushDurabilityLevel.FSYNC)));
  }

  @Override
  public CompletionStage<Result<Done>> fdatasync(long handle) {
    return SnapshotRouter.syncIfLive(
        handle,
        () -> flushAfterChanges(() -> parts.syncs.syncFile(handle, FlushDurabilityLevel.DATASYNC)));
  }

  @Override
  public CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    return SnapshotInodeNumbers.isLive(inode)
        ? afterChanges(() -> parts.syncs.syncDirectory(inode))
        : done();
  }

  @Override
  public CompletionStage<Result<Done>> sync() {
    return flushAfterChanges(parts.syncs::syncVolume);
  }

  @Override
  public long lossesFoundBySync() {
    return parts.syncs.lossesFound().get();
  }

  @Override
  public CompletionStage<Boolean> hasUnflushedChanges() {
    return gateway.call(() -> CompletableFuture.completedFuture(parts.hasUnflushedChanges()));
  }

  /**
   * Does the periodic work; to be called about once a second. It completes the pending syncs of
   * closes, reports unflushed sizes to the MRC, retries the flushes of released files, and reports
   * the opens to a restarted MRC.
   */
  public void report() {
    gateway.run(lifecycle::tick);
  }

  // ---- about the volume

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics() {
    return statistics(root());
  }

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return gateway.call(
        () ->
            parts.volumeUsageCollector.statistics(
                () -> parts.attributes.get(SnapshotInodeNumbers.inVolume(inode))));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return router.read(inode, reader -> reader.describe(inode));
  }

  @Override
  public CompletionStage<Result<CheckedContent>> check(long inode) {
    return SnapshotInodeNumbers.isLive(inode)
        ? gateway.call(() -> parts.fileScrubClient.check(inode))
        : failed(Errno.EOPNOTSUPP, "files in snapshots cannot be verified one by one");
  }
}

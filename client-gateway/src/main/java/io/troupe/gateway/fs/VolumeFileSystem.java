package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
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
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.quiesce.SnapshotParticipant;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import io.troupe.gateway.snapshot.SnapshotDirectorySetting;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.watch.Feeds;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.annotation.InternalApi;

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
  private final VolumeGatewayActor gateway;
  private final ClientVolumeComponents parts;
  private final FileLocks locks;
  private volatile boolean hasChanged;
  private final SnapshotDirectorySetting snapshotDirectory;

  /**
   * Creates a file system that replays the writes that OSDs lose.
   *
   * @param retry the retry policy for busy OSDs and files that are being truncated
   * @param session receives the session's events; must not be shared, since each instance reports
   *     its own opens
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
    this.volume = volume;
    this.cluster = parts.cluster;
    this.gateway = parts.gateway;
    this.snapshotDirectory = new SnapshotDirectorySetting(parts.snapshotInodes.rpc());
    this.locks = new FileLocks(parts.locks, gateway::ask);
    var router =
        new SnapshotRouter(new LiveInodeReader(parts), parts.snapshotInodes, snapshotDirectory);
    gateway.own(new GatewayRequestHandler(parts, router, new OpenVolumeLifecycle(parts)));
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
      gateway.tell(new GatewayCommand.JoinSnapshots());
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
    return gateway.ask(new GatewayRequest.MayOpen(inode, uid, rights));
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

  @Override
  public void mountedAt(Path directory) {
    parts.activity.mountedAt(directory);
  }

  /** Reports the calls since the last report. Call it about once a second, in the gateway actor. */
  public void reportActivity() {
    parts.activity.report(cluster, volume, parts.holder.id());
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
    return gateway.ask(new GatewayRequest.EndSession());
  }

  /**
   * Reports everything under a new actor, after a node without durable sessions gave up the old.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    gateway.tell(new GatewayCommand.ReplaceSession(next));
  }

  /** Whether all opens and locks have been reported to the MRCs. */
  public boolean hasToldOpens() {
    return gateway.await(new GatewayRequest.HasReportedOpens());
  }

  /** Opens nothing more and releases what is open, in the background. Returns at once. */
  @Override
  public void close() {
    gateway.tell(new GatewayCommand.Close());
  }

  /**
   * Takes all completed writes to stable storage before the client ends. It does nothing for a
   * volume with a journal, which outlives the client, and whose owner decides how long to wait.
   */
  public CompletionStage<Result<Done>> syncDataBeforeExit() {
    return parts.journals.isPresent() || !hasChanged
        ? AsyncResultCombinators.done()
        : gateway.ask(new GatewayRequest.SyncData());
  }

  /** Like {@link #syncDataBeforeExit}, for the metadata. */
  public CompletionStage<Result<Done>> syncMetadataBeforeExit() {
    return parts.journals.isPresent() || !hasChanged
        ? AsyncResultCombinators.done()
        : gateway.ask(new GatewayRequest.SyncMetadata());
  }

  /** Whether the volume is closed and has nothing left to send to the cluster. */
  public boolean isDone() {
    return gateway.await(new GatewayRequest.IsDone());
  }

  /** Stops retrying the flushes of released files, and logs the files that remain unflushed. */
  public void giveUp() {
    gateway.tell(new GatewayCommand.AbandonUnflushed());
  }

  private <T> CompletionStage<Result<T>> change(GatewayRequest<T> request) {
    hasChanged = true;
    return gateway.ask(request);
  }

  // ---- reads of the namespace

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return gateway.ask(new GatewayRequest.Lookup(parent, name));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return gateway.ask(new GatewayRequest.GetAttributes(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return gateway.ask(new GatewayRequest.ReadDirectory(inode, afterCookie, maxEntries));
  }

  /**
   * Reads a page of a directory in the order of the names' unsigned bytes. A page may be empty
   * without being the last, in particular while the MRC indexes a large directory; repeat the call
   * then.
   *
   * @param from the first name to return, which need not exist and may be empty
   * @param maxEntries 1..4096
   */
  @InternalApi
  public CompletionStage<Result<DirectoryPage>> readDirectoryByName(
      long inode, Name from, int maxEntries) {
    return ClusterFeature.OBJECT_ACCESS.isEnabled(cluster.view())
        ? gateway.ask(new GatewayRequest.ReadDirectoryByName(inode, from, maxEntries))
        : UpgradeRequired.refusal();
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return gateway.ask(new GatewayRequest.ReadLink(inode));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return gateway.ask(new GatewayRequest.GetXattr(inode, name));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return gateway.ask(new GatewayRequest.ListXattrs(inode));
  }

  // ---- changes of the namespace

  @Override
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    return change(new GatewayRequest.SetXattr(inode, name, value, mode));
  }

  @Override
  public CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return change(new GatewayRequest.RemoveXattr(inode, name));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    return change(new GatewayRequest.MakeNode(parent, name, mode, rdev, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return change(new GatewayRequest.MakeDirectory(parent, name, mode, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return change(new GatewayRequest.MakeSymlink(parent, name, target, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return change(new GatewayRequest.Link(inode, newParent, newName, Optional.empty()));
  }

  /**
   * Like {@link #link}, but replaces a file atomically; see {@link VolumeCommand.Link}. The caller
   * must sync the new file first, or a power failure can destroy both.
   */
  @InternalApi
  public CompletionStage<Result<Attributes>> linkReplacing(
      long inode, long newParent, Name newName, ExpectedInode expected) {
    return ClusterFeature.OBJECT_ACCESS.isEnabled(cluster.view())
        ? change(new GatewayRequest.Link(inode, newParent, newName, Optional.of(expected)))
        : UpgradeRequired.refusal();
  }

  @Override
  public CompletionStage<Result<Done>> unlink(long parent, Name name) {
    return change(new GatewayRequest.Unlink(parent, name));
  }

  @Override
  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return change(new GatewayRequest.RemoveDirectory(parent, name, Optional.empty()));
  }

  /** Like {@link #removeDirectory}, but fails with EEXIST if the directory has changed. */
  @InternalApi
  public CompletionStage<Result<Done>> removeDirectoryIfUnchanged(
      long parent, Name name, Attributes seen) {
    return ClusterFeature.OBJECT_ACCESS.isEnabled(cluster.view())
        ? change(
            new GatewayRequest.RemoveDirectory(parent, name, Optional.of(ExpectedInode.of(seen))))
        : UpgradeRequired.refusal();
  }

  @Override
  public CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return change(new GatewayRequest.Rename(parent, name, newParent, newName, mode));
  }

  @Override
  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return change(new GatewayRequest.SetAttributes(inode, change));
  }

  /** Whether the OSDs lack a range of a synced, live file, be it a hole or lost data. */
  @InternalApi
  public CompletionStage<Result<Boolean>> hasHoles(long handle) {
    return gateway.ask(new GatewayRequest.HasHoles(handle));
  }

  /**
   * Records that every byte of a synced file was written, in any order and by any clients. A read
   * of bytes that an OSD has lost then fails with EIO, instead of returning zeros.
   */
  @InternalApi
  public CompletionStage<Result<Attributes>> reportNoGaps(Attributes file) {
    return ClusterFeature.OBJECT_ACCESS.isEnabled(cluster.view())
        ? change(new GatewayRequest.ReportNoGaps(file))
        : UpgradeRequired.refusal();
  }

  // ---- replica counts

  /**
   * Asks the DIR for the replica sets that this {@link Redundancy#number} needs. Completes when
   * that is recorded.
   */
  public CompletionStage<Result<Done>> prepareReplicas(int copies) {
    Optional<RegisteredVolume> known = cluster.view().volume(volume);
    if (copies == 1 || known.isEmpty()) {
      return done();
    }
    if (needsUpgrade(copies)) {
      return UpgradeRequired.refusal();
    }
    int width = known.get().policy().striping().width();
    return gateway.ask(new GatewayRequest.PrepareReplicas(copies, width));
  }

  /**
   * Starts migrating a file to that {@link Redundancy#number}, and returns the progress. Call it
   * until it is done: a running migration continues on its own, but further parts of a striped file
   * start only on a call.
   */
  public CompletionStage<Result<ReplicasStatus>> setReplicas(long inode, int copies) {
    return gateway.ask(new GatewayRequest.SetReplicas(inode, copies));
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
    return change(new GatewayRequest.Create(parent, name, mode, caller, exclusive, truncate));
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    return truncate
        ? change(new GatewayRequest.OpenTruncated(inode))
        : gateway.ask(new GatewayRequest.Open(inode));
  }

  /**
   * Looks up a regular file, opens it for a user to read, and gets one extended attribute. Fails
   * with ENOENT if the name is no regular file, and with ESTALE if the directory or the file is
   * removed, or the file is truncated, during the call.
   *
   * @param maxBytes a file of at most this size is also read and released
   */
  @InternalApi
  public CompletionStage<Result<FetchedFile>> fetch(
      long directory, Name name, int uid, Name xattr, int maxBytes) {
    return gateway.ask(new GatewayRequest.Fetch(directory, name, uid, xattr, maxBytes));
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    return gateway.ask(new GatewayRequest.Release(handle));
  }

  @Override
  public FileLocks locks() {
    return locks;
  }

  /** Handles a notification from the cluster. */
  public void heard(SessionEvent event) {
    gateway.tell(new GatewayCommand.EventReceived(event));
  }

  @Override
  public CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    return change(new GatewayRequest.Truncate(inode, sizeBytes, false));
  }

  @Override
  public CompletionStage<Result<Attributes>> truncateOpenFile(long inode, long sizeBytes) {
    return change(new GatewayRequest.Truncate(inode, sizeBytes, true));
  }

  // ---- file data

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return gateway.ask(new GatewayRequest.Read(handle, offset, destination));
  }

  @Override
  public CompletionStage<Result<Integer>> readStream(
      long handle, Object stream, long offset, MemorySegment destination) {
    return gateway.ask(new GatewayRequest.ReadStream(handle, stream, offset, destination));
  }

  @Override
  public void closeStream(long handle, Object stream) {
    gateway.tell(new GatewayCommand.CloseStream(handle, stream));
  }

  @Override
  public Optional<MemorySegment> prefetched(long handle) {
    return parts.prefetch.fetched(handle);
  }

  @Override
  public CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return change(
        new GatewayRequest.Write(handle, offset, source, clearPrivileges, WriteMode.BACK));
  }

  @Override
  public CompletionStage<Result<Integer>> writeThrough(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return change(
        new GatewayRequest.Write(handle, offset, source, clearPrivileges, WriteMode.THROUGH));
  }

  @Override
  public CompletionStage<Result<Integer>> writeBeforeSync(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return change(
        new GatewayRequest.Write(handle, offset, source, clearPrivileges, WriteMode.BEFORE_SYNC));
  }

  @Override
  public CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    return append(handle, source, clearPrivileges, WriteMode.THROUGH);
  }

  @Override
  public CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges, WriteMode mode) {
    return change(new GatewayRequest.Append(handle, source, clearPrivileges, mode));
  }

  @Override
  public CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    return change(new GatewayRequest.Allocate(handle, offset, length, keepsSize, clearPrivileges));
  }

  @Override
  public CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    return change(new GatewayRequest.Punch(handle, offset, length, clearPrivileges));
  }

  @Override
  public CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    return change(new GatewayRequest.Copy(from, fromOffset, to, toOffset, length));
  }

  @Override
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    return gateway.ask(new GatewayRequest.Seek(handle, offset, hole));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return gateway.ask(new GatewayRequest.GetAllocatedBytes(file));
  }

  @Override
  public CompletionStage<Result<Done>> flush(long handle) {
    return gateway.ask(new GatewayRequest.Flush(handle));
  }

  @Override
  public CompletionStage<Result<Done>> fsync(long handle) {
    return gateway.ask(new GatewayRequest.SyncFile(handle, FlushDurabilityLevel.FSYNC));
  }

  @Override
  public CompletionStage<Result<Done>> fdatasync(long handle) {
    return gateway.ask(new GatewayRequest.SyncFile(handle, FlushDurabilityLevel.DATASYNC));
  }

  @Override
  public CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    return gateway.ask(new GatewayRequest.SyncDirectory(inode));
  }

  @Override
  public CompletionStage<Result<Done>> sync() {
    return gateway.ask(new GatewayRequest.SyncVolume());
  }

  @Override
  public long lossesFoundBySync() {
    return parts.syncs.lossesFound().get();
  }

  @Override
  public CompletionStage<Boolean> hasUnflushedChanges() {
    return gateway.ask(new GatewayRequest.HasUnflushedChanges()).thenApply(Result::orThrow);
  }

  /**
   * Does the periodic work; to be called about once a second. It completes the pending syncs of
   * closes, reports unflushed sizes to the MRC, retries the flushes of released files, and reports
   * the opens to a restarted MRC.
   */
  public void report() {
    gateway.tell(new GatewayCommand.Tick());
  }

  // ---- about the volume

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics() {
    return statistics(root());
  }

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return gateway.ask(new GatewayRequest.GetStatistics(inode));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return gateway.ask(new GatewayRequest.Describe(inode));
  }

  /** Returns what a live directory sets for its new files; 0 for the volume's default. */
  @InternalApi
  public CompletionStage<Result<Integer>> newFileRedundancy(long directory) {
    return gateway.ask(new GatewayRequest.GetNewFileRedundancy(directory));
  }

  @Override
  public CompletionStage<Result<CheckedContent>> check(long inode) {
    return SnapshotInodeNumbers.isLive(inode)
        ? gateway.ask(new GatewayRequest.Scrub(inode))
        : failed(Errno.EOPNOTSUPP, "files in snapshots cannot be verified one by one");
  }
}

package io.troupe.gateway.fs;

import static io.troupe.actors.access.AsyncResults.allOf;
import static io.troupe.actors.access.AsyncResults.done;
import static io.troupe.actors.access.AsyncResults.failed;
import static io.troupe.actors.access.AsyncResults.map;
import static io.troupe.actors.access.AsyncResults.then;

import io.troupe.actors.access.Grant;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.actor.VolumeGatewayActor;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.backlog.RefusedChangeTracker;
import io.troupe.gateway.content.DataWriteBack;
import io.troupe.gateway.content.FileDelegationView;
import io.troupe.gateway.content.FileFlusher;
import io.troupe.gateway.content.FileSpaceQueries;
import io.troupe.gateway.content.FlushLevel;
import io.troupe.gateway.content.FlushSafetyRules;
import io.troupe.gateway.content.OpenFileIo;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.content.QuotaVoucherClient;
import io.troupe.gateway.content.WriteDrainReason;
import io.troupe.gateway.content.WriteJournalRecovery;
import io.troupe.gateway.content.WriteMemoryBudget;
import io.troupe.gateway.content.WriteReplayer;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.io.BackgroundTaskGuard;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.opens.SmallFilePrefetcher;
import io.troupe.gateway.opens.SpeculativeFileOpener;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.GatewayClusterPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.MrcSyncedClock;
import io.troupe.gateway.session.SessionLeaseRenewer;
import io.troupe.gateway.succession.Memo;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.watch.Feeds;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A volume of the cluster, as a file system of inodes. Every call is a message to the volume's
 * {@link VolumeGatewayActor}, which owns the components that this class connects. The owner closes
 * the file system after its last use.
 */
public final class VolumeFileSystem implements InodeFileSystem, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFileSystem.class);

  /** More changes than an editor makes to save a file. */
  private static final int BURST_THRESHOLD = 8;

  private final VolumeId volume;
  private final ClusterPort cluster;
  private final GatewayMailbox gateway;
  private final Mrc mrc;
  private final Timer timer;
  private final MrcSyncedClock clock;
  private final PartitionBroadcaster partitionBroadcaster;
  private final VolumeUsageCollector volumeUsageCollector;
  private final FileSpaceQueries space;
  private final FileScrubClient fileScrubClient;
  private final OpenFileTable files;
  private final FileOpener opener;
  private final SpeculativeFileOpener speculativeFileOpener;
  private final SmallFilePrefetcher prefetch;
  private final InodeAttributeOperations attributes;
  private final FileHandleOperations calls;
  private final DirectoryOperations names;
  private final ClientLocks locks;
  private final SessionLeaseRenewer sessionLeaseRenewer;
  private final SessionOpensAndLocks sessionOpensAndLocks;
  private final LockFence fence;
  private final FileFlusher flush;
  private final Holder holder;
  private final DataCoherenceGuard coherence;
  private final ServerSideCopyClient copies;
  private final MetadataWriteBack metadataWriteBack;
  private final RefusedChangeReporter refusals;
  private final CachingMetadataReader reads;
  private final MetadataChangeRouter changes;
  private final QuotaVoucherClient quotaVoucherClient;
  private final DataWriteBack writeBack;
  private final WriteJournalRecovery recovery;
  private volatile Optional<JournalStore> journals = Optional.empty();
  private volatile Optional<BacklogShelf> backlogStore = Optional.empty();
  private volatile boolean takesDelegations;
  private volatile OpenAuthorizationClient openAuthorizationClient;

  /**
   * Creates a file system without write replay.
   *
   * @param mrc the MRC client, which {@linkplain Mrc#in names} the gateway actor; without one, the
   *     calling threads process the messages
   * @param retry the retry policy for busy OSDs and files that are being truncated
   * @param session receives the session's events; must not be shared, since each instance reports
   *     its own opens
   */
  public VolumeFileSystem(
      VolumeId volume,
      ClusterPort cluster,
      Mrc mrc,
      StripedIo io,
      Retry retry,
      ActorRef<SessionEvent> session,
      Clock clock) {
    this(
        volume,
        cluster,
        mrc,
        io,
        retry,
        session,
        clock,
        FlushSafetyRules.ALL,
        new WriteMemoryBudget(0, retry.limit(), retry.timer()));
  }

  /**
   * Creates a file system that replays the writes that OSDs lose.
   *
   * @param memory the budget that all volumes of the client share
   */
  public VolumeFileSystem(
      VolumeId volume,
      ClusterPort cluster,
      Mrc mrc,
      StripedIo io,
      Retry retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      WriteMemoryBudget memory) {
    this(volume, cluster, mrc, io, retry, session, clock, FlushSafetyRules.ALL, memory);
  }

  VolumeFileSystem(
      VolumeId volume,
      ClusterPort cluster,
      Mrc plain,
      StripedIo io,
      Retry retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      FlushSafetyRules rules,
      WriteMemoryBudget memory) {
    this(
        volume,
        cluster,
        plain,
        io,
        retry,
        session,
        clock,
        rules,
        memory,
        DelegationClientSetup.random());
  }

  VolumeFileSystem(
      VolumeId volume,
      ClusterPort sharedCluster,
      Mrc givenMrc,
      StripedIo sharedIo,
      Retry sharedRetry,
      ActorRef<SessionEvent> session,
      Clock clock,
      FlushSafetyRules rules,
      WriteMemoryBudget memory,
      DelegationClientSetup setup) {
    this.volume = volume;
    Mrc plain =
        givenMrc.mailbox().equals(GatewayMailbox.NONE)
            ? givenMrc.in(VolumeGatewayActor.withoutActorSystem())
            : givenMrc;
    this.gateway = plain.mailbox();
    this.cluster = new GatewayClusterPort(sharedCluster, gateway);
    StripedIo unfenced = sharedIo.in(gateway);
    Retry retry = sharedRetry.in(gateway);
    this.timer = retry.timer();
    this.files = new OpenFileTable((file, d) -> flusher().opened(file, d), gateway);
    this.holder =
        new Holder(
            new Holder.Around(
                setup.id(),
                volume,
                cluster,
                retry.timer(),
                clock,
                this::session,
                new ClientDirtyStateAdapter(files, this::flusher, this::backlogs)),
            setup.rules());
    this.mrc = plain.heldBy(holder);
    this.clock = new MrcSyncedClock(clock);
    this.metadataWriteBack =
        new MetadataWriteBack(
            new MetadataWriteBack.WriteBackContext(
                volume, cluster, plain, holder, retry.timer(), this.clock, this::opener));
    this.refusals = new RefusedChangeReporter(metadataWriteBack.refused(), files);
    metadataWriteBack.refused().onRefusal(refusals::refused);
    this.reads = new CachingMetadataReader(volume, mrc, holder);
    this.changes = new MetadataChangeRouter(volume, mrc, Optional.of(metadataWriteBack));
    this.partitionBroadcaster = new PartitionBroadcaster(volume, cluster);
    this.volumeUsageCollector =
        new VolumeUsageCollector(volume, cluster, partitionBroadcaster, mrc, retry.timer());
    this.sessionLeaseRenewer =
        new SessionLeaseRenewer(volume, cluster, timer, clock, this.clock, this::sessionState);
    this.fence =
        new LockFence(volume, sessionLeaseRenewer, mrc, files, inode -> locks().isLocked(inode));
    StripedIo io = unfenced.withFilter(fence::wrap);
    WriteReplayer writeReplayer = new WriteReplayer(io, memory, gateway);
    this.flush =
        new FileFlusher(cluster, mrc, retry, io::isAlive, rules, writeReplayer, changes.backlogs());
    this.space = new FileSpaceQueries(cluster, mrc);
    this.fileScrubClient = new FileScrubClient(cluster, mrc, volume, retry, io::isAlive);
    this.quotaVoucherClient =
        new QuotaVoucherClient(
            () -> cluster.has(volume, VolumeFeature.QUOTAS),
            mrc,
            retry.timer(),
            changes.backlogs());
    this.openAuthorizationClient =
        new OpenAuthorizationClient(
            volume, cluster, mrc, new HeldCapabilities(sharedCluster, sharedRetry.timer()));
    OpenFileIo content =
        new OpenFileIo(mrc, io, retry, this.clock, writeReplayer, quotaVoucherClient);
    FileDelegationView leases =
        new FileDelegationAdapter(
            holder,
            metadataWriteBack,
            () -> takesDelegations && cluster.view().protocol() >= Protocol.DELEGATIONS);
    this.writeBack =
        new DataWriteBack(content, memory, leases, space::hasAmpleSpace, setup.writeBackRules());
    this.recovery = new WriteJournalRecovery(volume, writeBack);
    this.opener =
        new FileOpener(
            volume,
            cluster,
            mrc,
            this.clock,
            retry.timer(),
            content,
            flush,
            files,
            session,
            sessionLeaseRenewer,
            changes.backlogs());
    this.speculativeFileOpener =
        new SpeculativeFileOpener(
            opener,
            files,
            holder,
            retry.timer(),
            () -> cluster.view().protocol() >= Protocol.BULK_TRANSFERS && !cluster.isLimited());
    this.prefetch =
        new SmallFilePrefetcher(
            volume, speculativeFileOpener, files, holder, unfenced, retry.timer(), gateway);
    this.attributes =
        new InodeAttributeOperations(reads, changes, files, content, flush, writeBack);
    this.copies =
        new ServerSideCopyClient(cluster, mrc, files, attributes, flush, retry.timer(), this.clock);
    this.coherence = new DataCoherenceGuard(holder, files, attributes, flush, fence);
    this.calls =
        new FileHandleOperations(
            files, content, writeBack, flush, space, memory, attributes::clearPrivileges);
    this.names =
        new DirectoryOperations(volume, cluster, mrc, reads, changes, files, opener, calls);
    this.locks =
        new ClientLocks(
            new MrcLockClient(volume, cluster, mrc, opener, files, flush, fence, attributes::get),
            retry.timer());
    opener.openTracker().onMrcRestart(locks::tellAll);
    this.sessionOpensAndLocks =
        new SessionOpensAndLocks(
            volume, opener.openTracker(), speculativeFileOpener, files, locks, fence);
  }

  private SessionOpensAndLocks sessionState() {
    return sessionOpensAndLocks;
  }

  private FileFlusher flusher() {
    return flush;
  }

  private MetadataWriteBack backlogs() {
    return metadataWriteBack;
  }

  private FileOpener opener() {
    return opener;
  }

  private ActorRef<SessionEvent> session() {
    return opener.openTracker().session();
  }

  /** Allows a cache to {@linkplain Delegations#takeFor enable delegations}. */
  public void offerDelegations() {
    takesDelegations = true;
  }

  /**
   * Sets the store for the backlogs of this user's mounts; see {@link Succession#begin}.
   *
   * @param defers whether this mount also uses metadata write-back, if it has delegations
   */
  public void keepBacklogsIn(BacklogShelf store, boolean defers) {
    backlogStore = Optional.of(store);
    if (defers) {
      metadataWriteBack.enable(store, BURST_THRESHOLD);
    }
  }

  /**
   * Keeps unsynced writes in a journal that survives this process, and lets {@link Succession} send
   * the journals of dead processes.
   *
   * @param writesBack a write to an exclusive file returns when it is in the journal
   */
  public void keepWritesIn(JournalStore store, boolean writesBack) {
    journals = Optional.of(store);
    writeBack.useJournal(() -> store.create(holder.id()), writesBack);
  }

  @Override
  public Delegations delegations() {
    return takesDelegations ? holder : Delegations.NONE;
  }

  @Override
  public Optional<Succession> succession() {
    return Optional.of(
        new VolumeTakeover(
            volume,
            cluster,
            mrc,
            timer,
            holder,
            partitionBroadcaster,
            files,
            opener,
            flush,
            locks,
            fence,
            metadataWriteBack,
            refusals,
            backlogStore,
            writeBack,
            recovery,
            journals));
  }

  /**
   * Stores the capabilities that opens return in the cache that the client's reads and writes use.
   */
  public void keepCapabilitiesIn(HeldCapabilities capabilities) {
    openAuthorizationClient = new OpenAuthorizationClient(volume, cluster, mrc, capabilities);
  }

  @Override
  public long root() {
    return cluster.grant().map(Grant::root).orElse(FileId.ROOT_INODE);
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return gateway.call(() -> openAuthorizationClient.open(inode, uid, rights));
  }

  @Override
  public boolean isRestricted() {
    return cluster.isLimited();
  }

  @Override
  public boolean ownsCreatedFiles(int uid) {
    return cluster
        .grant()
        .flatMap(Grant::users)
        .map(users -> users.uids().toClient(users.uids().toCluster(uid)) == uid)
        .orElse(true);
  }

  @Override
  public boolean isReadOnly() {
    return cluster.grant().filter(grant -> !grant.writes()).isPresent();
  }

  /** Returns the administration interface for subtrees and quotas. */
  public VolumeQuotas quotas() {
    return new VolumeQuotas(volume, cluster, mrc, this);
  }

  /** Reads a page of a partition's audit log, starting at an entry number. */
  public CompletionStage<Result<AuditPage>> audit(int partition, long from) {
    return cluster.view().protocol() < Protocol.GRANTS
        ? VolumeFeatureSwitch.unsupportedByCluster()
        : mrc.ask(new PartitionId(volume, partition), r -> new VolumeCommand.ReadAudit(from, r));
  }

  /** Returns access to the volume's change feeds. */
  public Feeds feeds() {
    return new Feeds(volume, cluster, mrc);
  }

  public VolumeId volume() {
    return volume;
  }

  @Override
  public Clock clock() {
    return clock;
  }

  /** The client runs inside that node, so a restart of the node ends its session. */
  public void hostedBy(NodeProcess node) {
    sessionLeaseRenewer.hostedBy(node);
  }

  /** Releases all opens and locks at the MRCs. Completes when they have answered, or failed to. */
  public CompletionStage<Result<Done>> endSession() {
    return gateway.call(
        () -> {
          String name = sessionLeaseRenewer.name();
          return allOf(
              sessionLeaseRenewer.end().stream()
                  .map(
                      p ->
                          mrc.<Done>whileUnanswered(
                              () ->
                                  cluster.askVolume(p, r -> new VolumeCommand.EndSession(name, r))))
                  .toList());
        });
  }

  /**
   * Reports everything under a new actor, after a node without durable sessions gave up the old.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    gateway.run(
        () -> {
          partitionBroadcaster.all().forEach(sessionOpensAndLocks::mayHaveBeenClosed);
          opener.openTracker().continueAs(next);
          locks.tellAll();
        });
  }

  /** Whether all opens and locks have been reported to the MRCs. */
  public boolean hasToldOpens() {
    return gateway.await(() -> opener.openTracker().hasReportedAll() && locks.hasTold());
  }

  /** Opens nothing more and releases what is open, in the background. Returns at once. */
  @Override
  public void close() {
    gateway.run(
        () -> {
          opener.close();
          speculativeFileOpener.clear();
          files.handles().forEach(this::release);
          locks.end();
          var unused =
              allOf(files.all().stream().map(open -> open.drain(WriteDrainReason.SYNC)).toList())
                  .thenCompose(sent -> holder.handOver(holder.behind()))
                  .thenCompose(flushed -> holder.end());
        });
  }

  /** Whether the volume is closed and has nothing left to send to the cluster. */
  public boolean isDone() {
    return gateway.await(() -> opener.isDone() && metadataWriteBack.dirtyPartitions().isEmpty());
  }

  /** Stops retrying the flushes of released files, and logs the files that remain unflushed. */
  public void giveUp() {
    gateway.run(
        () -> {
          files.logUnflushed();
          metadataWriteBack.close();
          writeBack.close(files.all());
          recovery.close();
        });
  }

  private <T> CompletionStage<Result<T>> onInode(
      long inode, Supplier<CompletionStage<Result<T>>> call) {
    return gateway.call(() -> refusals.onInode(inode, call));
  }

  private <T> CompletionStage<Result<T>> onHandle(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return gateway.call(() -> refusals.onHandle(handle, call));
  }

  private <T> CompletionStage<Result<T>> once(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return mrc.once(PartitionId.ofInode(volume, inode), gateway.memo(), command);
  }

  // ---- reads of the namespace

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return onInode(parent, () -> attributes.lookup(parent, name));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return onInode(inode, () -> attributes.get(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return gateway.call(
        () -> {
          CompletionStage<Result<DirectoryPage>> page =
              refusals.onInode(inode, () -> names.readDirectory(inode, afterCookie, maxEntries));
          return afterCookie > 0
              ? page
              : page.whenComplete((first, failure) -> prefetch.listed(inode));
        });
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return gateway.call(() -> reads.readInode(inode, r -> new VolumeCommand.ReadLink(inode, r)));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return gateway.call(
        () ->
            holder.misses(inode, name, isAcl(name))
                ? failed(Errno.ENODATA)
                : reads.readInode(inode, r -> new VolumeCommand.GetXattr(inode, name, r)));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return gateway.call(() -> reads.readInode(inode, r -> new VolumeCommand.ListXattrs(inode, r)));
  }

  // ---- changes of the namespace

  @Override
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    return gateway.call(
        () -> {
          if (isAcl(name) && cluster.view().protocol() < Protocol.ACLS) {
            return failed(
                Errno.EOPNOTSUPP,
                "access control lists need a cluster whose nodes all run this version");
          }
          return once(inode, r -> new VolumeCommand.SetXattr(inode, name, value, mode, r));
        });
  }

  /** ACLs are the only extended attributes that MRCs interpret. */
  private static boolean isAcl(Name name) {
    return new String(name.bytes(), StandardCharsets.ISO_8859_1).startsWith("system.posix_acl_");
  }

  @Override
  public CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return gateway.call(() -> once(inode, r -> new VolumeCommand.RemoveXattr(inode, name, r)));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    return gateway.call(() -> changes.makeNode(parent, name, mode, rdev, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return gateway.call(() -> changes.makeDirectory(parent, name, mode, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return gateway.call(() -> changes.makeSymlink(parent, name, target, caller));
  }

  @Override
  public CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return gateway.call(() -> attributes.overlaid(() -> changes.link(inode, newParent, newName)));
  }

  @Override
  public CompletionStage<Result<Done>> unlink(long parent, Name name) {
    return gateway.call(
        () -> {
          // The MRC deletes a closed file faster.
          return changes.unlink(parent, name, () -> opener.flushCloses(parent));
        });
  }

  @Override
  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return gateway.call(() -> changes.removeDirectory(parent, name));
  }

  @Override
  public CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return gateway.call(() -> names.rename(parent, name, newParent, newName, mode));
  }

  @Override
  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return gateway.call(() -> attributes.set(inode, change, gateway.memo()));
  }

  // ---- replica counts

  /**
   * Asks the DIR for the replica sets that this replica count needs. Completes when that is
   * recorded.
   */
  public CompletionStage<Result<Done>> prepareReplicas(int copies) {
    return gateway.call(
        () -> {
          Optional<VolumeRecord> known = cluster.view().volume(volume);
          if (copies == 1 || known.isEmpty()) {
            return done();
          }
          if (cluster.view().protocol() < Protocol.MOVES) {
            return failed(
                Errno.EOPNOTSUPP, "some of the registered nodes run an earlier version of Troupe");
          }
          int width = known.get().policy().striping().width();
          return cluster.askDirectory(r -> new DirectoryCommand.MakeSets(copies, width, r));
        });
  }

  /**
   * Starts migrating a file to that replica count, and returns the progress. Call it until it is
   * done: a running migration continues on its own, but further parts of a striped file start only
   * on a call.
   */
  public CompletionStage<Result<ReplicasStatus>> setReplicas(long inode, int copies) {
    return gateway.call(
        () -> mrc.ask(new FileId(volume, inode), r -> new FileCommand.SetReplicas(copies, r)));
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
   * Sets the replica count for new files in a directory and in its new subdirectories. The count
   * must be {@linkplain #prepareReplicas prepared}.
   */
  public CompletionStage<Result<Attributes>> setNewFileReplicas(long directory, int copies) {
    return cluster.view().protocol() < Protocol.DIRECTORY_REPLICAS
        ? failed(Errno.EOPNOTSUPP, "some of the registered nodes run an earlier version of Troupe")
        : setAttributes(directory, AttributeChange.NONE.withNewFileReplicas(copies));
  }

  // ---- open files

  @Override
  public CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate) {
    return gateway.call(
        () ->
            name.equals(Name.NONE) && cluster.view().protocol() < Protocol.UNNAMED_FILES
                ? failed(
                    Errno.EOPNOTSUPP,
                    "files without a name need a cluster whose nodes all run this version")
                : opened(
                    opener.create(
                        parent, name, mode, caller, exclusive, truncate, gateway.memo())));
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    return onInode(
        inode,
        () ->
            opened(
                truncate
                    ? fence.guardInode(inode, () -> opener.open(inode, true))
                    : speculativeFileOpener.open(inode)));
  }

  private static CompletionStage<Result<OpenedFile>> opened(
      CompletionStage<Result<FileOpener.Opened>> s) {
    return map(s, o -> new OpenedFile(o.handle(), o.attributes()));
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    return gateway.call(
        () -> {
          OpenInode open = files.ofHandle(handle);
          speculativeFileOpener.forget(handle);
          refusals.released(handle);
          CompletionStage<Result<Done>> released = opener.release(handle);
          return open == null
              ? released
              : released.thenApply(
                  r -> {
                    quotaVoucherClient.returnSpare(open, true);
                    closed(open.file().inode());
                    return r;
                  });
        });
  }

  /** Reports the last close at once if other clients may want the file's locks. */
  private void closed(long inode) {
    if (locks.isShared(inode) && files.ofInode(inode) == null) {
      opener.flushCloses(inode);
    }
  }

  @Override
  public ClientLocks locks() {
    return locks;
  }

  /** Handles a notification from the cluster. */
  public void heard(SessionEvent event) {
    gateway.run(
        () -> {
          switch (event) {
            case SessionEvent.LocksWanted(FileId file) -> locks.heard(file.inode());
            case SessionEvent.Recalled(PartitionId partition, Recall recall) ->
                holder.recalled(partition, recall);
            case SessionEvent.FileGone(FileId file) -> LOG.info("file={} event=gone", file);
          }
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    Memo memo = Memo.ofCall();
    return onInode(
        inode, () -> fence.guardInode(inode, () -> opener.truncate(inode, sizeBytes, memo)));
  }

  // ---- file data

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return onHandle(
        handle,
        () ->
            coherence.afterRevalidation(
                handle,
                () ->
                    prefetch.read(
                        handle,
                        offset,
                        destination,
                        () -> calls.read(handle, offset, destination))));
  }

  @Override
  public Optional<MemorySegment> prefetched(long handle) {
    return prefetch.fetched(handle);
  }

  @Override
  public CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return onHandle(
        handle,
        () ->
            coherence.coherentWrite(
                handle, () -> calls.write(handle, offset, source, clearPrivileges, true)));
  }

  @Override
  public CompletionStage<Result<Integer>> writeThrough(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return onHandle(
        handle,
        () ->
            coherence.coherentWrite(
                handle, () -> calls.write(handle, offset, source, clearPrivileges, false)));
  }

  @Override
  public CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    Memo memo = Memo.ofCall();
    return onHandle(
        handle,
        () ->
            coherence.thenReportSize(
                handle,
                coherence.afterRevalidation(
                    handle, () -> calls.append(handle, source, clearPrivileges, memo))));
  }

  @Override
  public CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    return onHandle(
        handle,
        () ->
            coherence.thenReportSize(
                handle,
                coherence.afterRevalidation(
                    handle,
                    () -> calls.allocate(handle, offset, length, keepsSize, clearPrivileges))));
  }

  @Override
  public CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    return onHandle(
        handle,
        () ->
            coherence.thenReportSize(
                handle,
                fence.guardHandle(
                    handle, () -> calls.punch(handle, offset, length, clearPrivileges))));
  }

  @Override
  public CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    return gateway.call(
        () -> {
          // An OSD's copy has no deadline within the lease, so the caller copies a locked file
          // itself.
          return fence.applies(from) || fence.applies(to)
              ? failed(Errno.EOPNOTSUPP)
              : copies.copy(from, fromOffset, to, toOffset, length);
        });
  }

  @Override
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    return onHandle(
        handle, () -> coherence.afterRevalidation(handle, () -> calls.seek(handle, offset, hole)));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return gateway.call(
        () -> {
          FileId id = new FileId(volume, file.inode());
          OpenInode open = files.ofInode(file.inode());
          return open != null && open.content().hasBufferedWrites()
              ? failed(Errno.EAGAIN, "the OSDs do not have all writes yet")
              : space.allocatedBytes(id, file);
        });
  }

  @Override
  public CompletionStage<Result<Done>> flush(long handle) {
    return gateway.call(() -> calls.flush(handle).thenApply(r -> refusals.closed(handle, r)));
  }

  @Override
  public CompletionStage<Result<Done>> fsync(long handle) {
    return gateway.call(() -> syncFile(handle, FlushLevel.FSYNC));
  }

  @Override
  public CompletionStage<Result<Done>> fdatasync(long handle) {
    return gateway.call(() -> syncFile(handle, FlushLevel.DATASYNC));
  }

  private CompletionStage<Result<Done>> syncFile(long handle, FlushLevel level) {
    Memo memo = gateway.memo(); // the fence may continue in a later message
    return fence
        .guardHandle(handle, () -> calls.fsync(handle, level, memo))
        .thenApply(r -> refusals.fileSynced(handle, r));
  }

  @Override
  public CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    return gateway.call(
        () -> {
          PartitionId partition = PartitionId.ofInode(volume, inode);
          var flushed = metadataWriteBack.flushAndSync(partition.number());
          return then(flushed, isSynced -> isSynced ? done() : mrc.sync(partition))
              .thenApply(
                  r ->
                      flush.takeLoss(new FileId(volume, inode))
                          ? RefusedChangeTracker.<Done>error(inode)
                          : r)
              .thenApply(r -> refusals.inodeSynced(inode, r));
        });
  }

  @Override
  public CompletionStage<Result<Done>> sync() {
    return gateway.call(
        () ->
            calls
                .sync()
                .thenCompose(
                    content ->
                        partitionBroadcaster
                            .askAll(mrc::sync)
                            .thenApply(
                                all ->
                                    content instanceof Result.Ok<Done>
                                        ? all.map(synced -> Done.DONE)
                                        : content))
                .thenApply(refusals::volumeSynced));
  }

  /**
   * Does the periodic work; to be called about once a second. It completes the pending syncs of
   * closes, reports unflushed sizes to the MRC, retries the flushes of released files, and reports
   * the opens to a restarted MRC.
   */
  public void report() {
    gateway.run(
        () -> {
          BackgroundTaskGuard.run("opens", opener.openTracker()::tick);
          BackgroundTaskGuard.run("locks", locks::tick);
          BackgroundTaskGuard.run("flush", () -> calls.report(clock.localInstant()));
          fence.forgetClosed();
        });
  }

  // ---- about the volume

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics() {
    return statistics(root());
  }

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return gateway.call(() -> volumeUsageCollector.statistics(() -> attributes.get(inode)));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return gateway.call(() -> new InodeInfoFormatter(cluster, mrc, volume).describe(inode));
  }

  @Override
  public CompletionStage<Result<CheckedContent>> check(long inode) {
    return gateway.call(() -> fileScrubClient.check(inode));
  }
}

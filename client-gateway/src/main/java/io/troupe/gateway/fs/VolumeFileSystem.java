package io.troupe.gateway.fs;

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
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.Backlogs;
import io.troupe.gateway.backlog.ChangeCalls;
import io.troupe.gateway.backlog.HeldReads;
import io.troupe.gateway.backlog.RefusedChanges;
import io.troupe.gateway.content.Drain;
import io.troupe.gateway.content.FileContent;
import io.troupe.gateway.content.FileLeases;
import io.troupe.gateway.content.FileSpace;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.Flushing;
import io.troupe.gateway.content.KeptMemory;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.content.Rewrites;
import io.troupe.gateway.content.Rules;
import io.troupe.gateway.content.Vouching;
import io.troupe.gateway.content.WriteBack;
import io.troupe.gateway.content.WriteRecovery;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.io.Guarded;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.opens.ContentPrefetch;
import io.troupe.gateway.opens.Handles;
import io.troupe.gateway.opens.OpenAhead;
import io.troupe.gateway.opens.Opener;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.MrcClock;
import io.troupe.gateway.session.SessionLeases;
import io.troupe.gateway.succession.Memo;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.watch.Feeds;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A volume of the cluster, as a file system of inodes. Its owner closes it after its last use. */
public final class VolumeFileSystem implements InodeFileSystem, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFileSystem.class);

  /** More changes than an editor makes to save a file. */
  private static final int IN_A_ROW = 8;

  private final VolumeId volume;
  private final ClusterPort cluster;
  private final Mrc mrc;
  private final Timer timer;
  private final MrcClock clock;
  private final Partitions partitions;
  private final Usages usages;
  private final FileSpace space;
  private final Checker checker;
  private final Handles files;
  private final Opener opener;
  private final OpenAhead openAhead;
  private final ContentPrefetch prefetch;
  private final AttributeCalls attributes;
  private final ContentCalls calls;
  private final NameCalls names;
  private final ClientLocks locks;
  private final SessionLeases sessionLeases;
  private final SessionState sessionState;
  private final LockFence fence;
  private final Flush flush;
  private final Holder holder;
  private final SharedContent shared;
  private final RangeCopies copies;
  private final Backlogs backlogs;
  private final RefusalErrors refusals;
  private final HeldReads reads;
  private final ChangeCalls changes;
  private final Vouching vouching;
  private final WriteBack writeBack;
  private final WriteRecovery recovery;
  private volatile Optional<JournalStore> journals = Optional.empty();
  private volatile Optional<BacklogShelf> shelf = Optional.empty();
  private volatile boolean takesDelegations;
  private volatile Uses uses;

  /**
   * Creates a file system without write replay.
   *
   * @param mrc the MRC client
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
        Rules.ALL,
        new KeptMemory(0, retry.limit(), retry.timer()));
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
      KeptMemory memory) {
    this(volume, cluster, mrc, io, retry, session, clock, Rules.ALL, memory);
  }

  VolumeFileSystem(
      VolumeId volume,
      ClusterPort cluster,
      Mrc plain,
      StripedIo io,
      Retry retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      Rules rules,
      KeptMemory memory) {
    this(volume, cluster, plain, io, retry, session, clock, rules, memory, HolderSetup.random());
  }

  VolumeFileSystem(
      VolumeId volume,
      ClusterPort cluster,
      Mrc plain,
      StripedIo unfenced,
      Retry retry,
      ActorRef<SessionEvent> session,
      Clock clock,
      Rules rules,
      KeptMemory memory,
      HolderSetup setup) {
    this.volume = volume;
    this.cluster = cluster;
    this.timer = retry.timer();
    this.files = new Handles((file, d) -> flushes().opened(file, d));
    this.holder =
        new Holder(
            new Holder.Around(
                setup.id(),
                volume,
                cluster,
                retry.timer(),
                clock,
                this::session,
                new OpenWrites(files, this::flushes, this::backlogs)),
            setup.rules());
    this.mrc = plain.heldBy(holder);
    this.clock = new MrcClock(clock);
    this.backlogs =
        new Backlogs(
            new Backlogs.Around(
                volume, cluster, plain, holder, retry.timer(), this.clock, this::opener));
    this.refusals = new RefusalErrors(backlogs.refused(), files);
    backlogs.refused().onRefusal(refusals::refused);
    this.reads = new HeldReads(volume, mrc, holder);
    this.changes = new ChangeCalls(volume, mrc, Optional.of(backlogs));
    this.partitions = new Partitions(volume, cluster);
    this.usages = new Usages(volume, cluster, partitions, mrc, retry.timer());
    this.sessionLeases =
        new SessionLeases(volume, cluster, timer, clock, this.clock, this::sessionState);
    this.fence = new LockFence(volume, sessionLeases, mrc, files, inode -> locks().isLocked(inode));
    StripedIo io = unfenced.through(fence::around);
    Rewrites rewrites = new Rewrites(io, memory);
    this.flush = new Flush(cluster, mrc, retry, io::isThere, rules, rewrites, changes.backlogs());
    this.space = new FileSpace(cluster, mrc);
    this.checker = new Checker(cluster, mrc, volume, retry, io::isThere);
    this.vouching =
        new Vouching(
            () -> cluster.has(volume, VolumeFeature.QUOTAS),
            mrc,
            retry.timer(),
            changes.backlogs());
    this.uses = new Uses(volume, cluster, mrc, new HeldCapabilities(cluster, retry.timer()));
    FileContent content = new FileContent(mrc, io, retry, this.clock, rewrites, vouching);
    FileLeases leases =
        new HolderLeases(
            holder,
            backlogs,
            () -> takesDelegations && cluster.view().protocol() >= Protocol.DELEGATIONS);
    this.writeBack =
        new WriteBack(content, memory, leases, space::hasAmpleSpace, setup.writeBackRules());
    this.recovery = new WriteRecovery(volume, writeBack);
    this.opener =
        new Opener(
            volume,
            cluster,
            mrc,
            this.clock,
            retry.timer(),
            content,
            flush,
            files,
            session,
            sessionLeases,
            changes.backlogs());
    this.openAhead =
        new OpenAhead(
            opener,
            files,
            holder,
            retry.timer(),
            () -> cluster.view().protocol() >= Protocol.BULK_TRANSFERS && !cluster.isLimited());
    this.prefetch = new ContentPrefetch(volume, openAhead, files, holder, unfenced, retry.timer());
    this.attributes = new AttributeCalls(reads, changes, files, content, flush, writeBack);
    this.copies =
        new RangeCopies(cluster, mrc, files, attributes, flush, retry.timer(), this.clock);
    this.shared = new SharedContent(holder, files, attributes, flush, fence);
    this.calls =
        new ContentCalls(
            files, content, writeBack, flush, space, memory, attributes::clearPrivileges);
    this.names = new NameCalls(volume, cluster, mrc, reads, changes, files, opener, calls);
    this.locks =
        new ClientLocks(
            new LocksAtMrc(volume, cluster, mrc, opener, files, flush, fence, attributes::get),
            retry.timer());
    opener.atMrc().whenBegunAnew(locks::tellAll);
    this.sessionState = new SessionState(volume, opener.atMrc(), openAhead, files, locks, fence);
  }

  private SessionState sessionState() {
    return sessionState;
  }

  private Flush flushes() {
    return flush;
  }

  private Backlogs backlogs() {
    return backlogs;
  }

  private Opener opener() {
    return opener;
  }

  private ActorRef<SessionEvent> session() {
    return opener.atMrc().session();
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
  public void keepBacklogsIn(BacklogShelf place, boolean defers) {
    shelf = Optional.of(place);
    if (defers) {
      backlogs.begin(place, IN_A_ROW);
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
        new TakeOver(
            volume,
            cluster,
            mrc,
            timer,
            holder,
            partitions,
            files,
            opener,
            flush,
            locks,
            fence,
            backlogs,
            refusals,
            shelf,
            writeBack,
            recovery,
            journals));
  }

  /**
   * Stores the capabilities that opens return in the cache that the client's reads and writes use.
   */
  public void keepCapabilitiesIn(HeldCapabilities capabilities) {
    uses = new Uses(volume, cluster, mrc, capabilities);
  }

  @Override
  public long root() {
    return cluster.grant().map(Grant::root).orElse(FileId.ROOT_INODE);
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return uses.open(inode, uid, rights);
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
        ? Features.tooOld()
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
    sessionLeases.hostedBy(node);
  }

  /** Releases all opens and locks at the MRCs. Completes when they have answered, or failed to. */
  public CompletionStage<Result<Done>> endSession() {
    String name = sessionLeases.name();
    return Flush.together(
        sessionLeases.end().stream()
            .map(
                p ->
                    mrc.<Done>whileUnanswered(
                        () -> cluster.askVolume(p, r -> new VolumeCommand.EndSession(name, r))))
            .toList());
  }

  /**
   * Reports everything under a new actor, after a node without durable sessions gave up the old.
   */
  public void continueAs(ActorRef<SessionEvent> next) {
    partitions.all().forEach(sessionState::mayHaveBeenClosed);
    opener.atMrc().continueAs(next);
    locks.tellAll();
  }

  /** Whether all opens and locks have been reported to the MRCs. */
  public boolean hasToldOpens() {
    return opener.atMrc().hasTold() && locks.hasTold();
  }

  /** Opens nothing more and releases what is open, in the background. Returns at once. */
  @Override
  public void close() {
    opener.close();
    openAhead.clear();
    files.handles().forEach(this::release);
    locks.end();
    var unused =
        Flush.together(files.all().stream().map(open -> open.drain(Drain.SYNC)).toList())
            .thenCompose(sent -> holder.handOver(holder.behind()))
            .thenCompose(over -> holder.end());
  }

  /** Whether the volume is closed and has nothing left to send to the cluster. */
  public boolean isDone() {
    return opener.isDone() && backlogs.behind().isEmpty();
  }

  /** Stops retrying the flushes of released files, and logs the files that remain unflushed. */
  public void giveUp() {
    files.giveUp();
    backlogs.end();
    writeBack.end(files.all());
    recovery.end();
  }

  private <T> CompletionStage<Result<T>> once(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return mrc.once(PartitionId.ofInode(volume, inode), Memo.ofCall(), command);
  }

  // ---- reads of the namespace

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return refusals.onInode(parent, () -> attributes.lookup(parent, name));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return refusals.onInode(inode, () -> attributes.get(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    CompletionStage<Result<DirectoryPage>> page =
        refusals.onInode(inode, () -> names.readDirectory(inode, afterCookie, maxEntries));
    return afterCookie > 0 ? page : page.whenComplete((first, failure) -> prefetch.listed(inode));
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return reads.of(inode, r -> new VolumeCommand.ReadLink(inode, r));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return holder.misses(inode, name, isAcl(name))
        ? CompletableFuture.completedFuture(Result.failed(Errno.ENODATA))
        : reads.of(inode, r -> new VolumeCommand.GetXattr(inode, name, r));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return reads.of(inode, r -> new VolumeCommand.ListXattrs(inode, r));
  }

  // ---- changes of the namespace

  @Override
  public CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    if (isAcl(name) && cluster.view().protocol() < Protocol.ACLS) {
      return CompletableFuture.completedFuture(
          Result.failed(
              Errno.EOPNOTSUPP,
              "access control lists need a cluster whose nodes all run this version"));
    }
    return once(inode, r -> new VolumeCommand.SetXattr(inode, name, value, mode, r));
  }

  /** ACLs are the only extended attributes that MRCs interpret. */
  private static boolean isAcl(Name name) {
    return new String(name.bytes(), StandardCharsets.ISO_8859_1).startsWith("system.posix_acl_");
  }

  @Override
  public CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return once(inode, r -> new VolumeCommand.RemoveXattr(inode, name, r));
  }

  @Override
  public CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    return changes.makeNode(parent, name, mode, rdev, caller);
  }

  @Override
  public CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return changes.makeDirectory(parent, name, mode, caller);
  }

  @Override
  public CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return changes.makeSymlink(parent, name, target, caller);
  }

  @Override
  public CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return attributes.overlaid(() -> changes.link(inode, newParent, newName));
  }

  @Override
  public CompletionStage<Result<Done>> unlink(long parent, Name name) {
    // The MRC deletes a closed file faster.
    return changes.unlink(parent, name, () -> opener.tellCloses(parent));
  }

  @Override
  public CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return changes.removeDirectory(parent, name);
  }

  @Override
  public CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return names.rename(parent, name, newParent, newName, mode);
  }

  @Override
  public CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return attributes.set(inode, change, Memo.ofCall());
  }

  // ---- replica counts

  /**
   * Asks the DIR for the replica sets that this replica count needs. Completes when that is
   * recorded.
   */
  public CompletionStage<Result<Done>> prepareReplicas(int copies) {
    Optional<VolumeRecord> known = cluster.view().volume(volume);
    if (copies == 1 || known.isEmpty()) {
      return CompletableFuture.completedFuture(Result.ok(Done.DONE));
    }
    if (cluster.view().protocol() < Protocol.MOVES) {
      return CompletableFuture.completedFuture(
          Result.failed(
              Errno.EOPNOTSUPP, "some of the registered nodes run an earlier version of Troupe"));
    }
    int width = known.get().policy().striping().width();
    return cluster.askDirectory(r -> new DirectoryCommand.MakeSets(copies, width, r));
  }

  /**
   * Starts migrating a file to that replica count, and returns the progress. Call it until it is
   * done: a running migration continues on its own, but further parts of a striped file start only
   * on a call.
   */
  public CompletionStage<Result<ReplicasStatus>> setReplicas(long inode, int copies) {
    return mrc.ask(new FileId(volume, inode), r -> new FileCommand.SetReplicas(copies, r));
  }

  /**
   * Changes a file's replica count, and polls until the migration completes or fails.
   *
   * @param progress receives each status, in order, on the common pool
   */
  public CompletionStage<Result<Done>> setReplicas(
      long inode, int copies, Consumer<ReplicasStatus> progress) {
    return ReplicasPoll.untilDone(() -> setReplicas(inode, copies), progress);
  }

  /**
   * Sets the replica count for new files in a directory and in its new subdirectories. The count
   * must be {@linkplain #prepareReplicas prepared}.
   */
  public CompletionStage<Result<Attributes>> setNewFileReplicas(long directory, int copies) {
    return cluster.view().protocol() < Protocol.DIRECTORY_REPLICAS
        ? CompletableFuture.completedFuture(
            Result.failed(
                Errno.EOPNOTSUPP, "some of the registered nodes run an earlier version of Troupe"))
        : setAttributes(directory, AttributeChange.NONE.withNewFileReplicas(copies));
  }

  // ---- open files

  @Override
  public CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate) {
    return name.equals(Name.NONE) && cluster.view().protocol() < Protocol.UNNAMED_FILES
        ? CompletableFuture.completedFuture(
            Result.failed(
                Errno.EOPNOTSUPP,
                "files without a name need a cluster whose nodes all run this version"))
        : opened(opener.create(parent, name, mode, caller, exclusive, truncate, Memo.ofCall()));
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    return refusals.onInode(
        inode,
        () ->
            opened(
                truncate
                    ? fence.ofInode(inode, () -> opener.open(inode, true))
                    : openAhead.open(inode)));
  }

  private static CompletionStage<Result<OpenedFile>> opened(
      CompletionStage<Result<Opener.Opened>> s) {
    return s.thenApply(r -> r.map(o -> new OpenedFile(o.handle(), o.attributes())));
  }

  @Override
  public CompletionStage<Result<Done>> release(long handle) {
    OpenInode open = files.ofHandle(handle);
    openAhead.forget(handle);
    refusals.released(handle);
    CompletionStage<Result<Done>> released = opener.release(handle);
    return open == null
        ? released
        : released.thenApply(
            r -> {
              vouching.giveBack(open, true);
              closed(open.file().inode());
              return r;
            });
  }

  /** Reports the last close at once if other clients may want the file's locks. */
  private void closed(long inode) {
    if (locks.isShared(inode) && files.ofInode(inode) == null) {
      opener.tellCloses(inode);
    }
  }

  @Override
  public ClientLocks locks() {
    return locks;
  }

  /** Handles a notification from the cluster. */
  public void heard(SessionEvent event) {
    switch (event) {
      case SessionEvent.LocksWanted(FileId file) -> locks.heard(file.inode());
      case SessionEvent.Recalled(PartitionId partition, Recall recall) ->
          holder.recalled(partition, recall);
      case SessionEvent.FileGone(FileId file) -> LOG.info("file={} event=gone", file);
    }
  }

  @Override
  public CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    Memo memo = Memo.ofCall();
    return refusals.onInode(
        inode, () -> fence.ofInode(inode, () -> opener.truncate(inode, sizeBytes, memo)));
  }

  // ---- file data

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return refusals.onHandle(
        handle,
        () ->
            shared.looking(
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
    return refusals.onHandle(
        handle,
        () ->
            shared.writing(
                handle, () -> calls.write(handle, offset, source, clearPrivileges, true)));
  }

  @Override
  public CompletionStage<Result<Integer>> writeThrough(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return refusals.onHandle(
        handle,
        () ->
            shared.writing(
                handle, () -> calls.write(handle, offset, source, clearPrivileges, false)));
  }

  @Override
  public CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    Memo memo = Memo.ofCall();
    return refusals.onHandle(
        handle,
        () ->
            shared.telling(
                handle,
                shared.looking(handle, () -> calls.append(handle, source, clearPrivileges, memo))));
  }

  @Override
  public CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    return refusals.onHandle(
        handle,
        () ->
            shared.telling(
                handle,
                shared.looking(
                    handle,
                    () -> calls.allocate(handle, offset, length, keepsSize, clearPrivileges))));
  }

  @Override
  public CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    return refusals.onHandle(
        handle,
        () ->
            shared.telling(
                handle,
                fence.ofHandle(
                    handle, () -> calls.punch(handle, offset, length, clearPrivileges))));
  }

  @Override
  public CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    // An OSD's copy has no deadline within the lease, so the caller copies a locked file itself.
    return fence.applies(from) || fence.applies(to)
        ? CompletableFuture.completedFuture(Result.failed(Errno.EOPNOTSUPP))
        : copies.copy(from, fromOffset, to, toOffset, length);
  }

  @Override
  public CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    return refusals.onHandle(
        handle, () -> shared.looking(handle, () -> calls.seek(handle, offset, hole)));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    FileId id = new FileId(volume, file.inode());
    OpenInode open = files.ofInode(file.inode());
    return open != null && open.content().hasBufferedWrites()
        ? CompletableFuture.completedFuture(
            Result.failed(Errno.EAGAIN, "the OSDs do not have all writes yet"))
        : space.allocatedBytes(id, file);
  }

  @Override
  public CompletionStage<Result<Done>> flush(long handle) {
    return calls.flush(handle).thenApply(r -> refusals.closed(handle, r));
  }

  @Override
  public CompletionStage<Result<Done>> fsync(long handle) {
    return syncFile(handle, Flushing.FSYNC);
  }

  @Override
  public CompletionStage<Result<Done>> fdatasync(long handle) {
    return syncFile(handle, Flushing.DATASYNC);
  }

  private CompletionStage<Result<Done>> syncFile(long handle, Flushing how) {
    Memo memo = Memo.ofCall(); // the fence may continue on another thread
    return fence
        .ofHandle(handle, () -> calls.fsync(handle, how, memo))
        .thenApply(r -> refusals.fileSynced(handle, r));
  }

  @Override
  public CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    PartitionId partition = PartitionId.ofInode(volume, inode);
    return backlogs
        .handOverAndSync(partition.number())
        .thenCompose(
            result ->
                result.equals(Result.ok(false))
                    ? mrc.sync(partition)
                    : CompletableFuture.completedFuture(result.map(isSynced -> Done.DONE)))
        .thenApply(
            r -> flush.takeLoss(new FileId(volume, inode)) ? RefusedChanges.<Done>error(inode) : r)
        .thenApply(r -> refusals.inodeSynced(inode, r));
  }

  @Override
  public CompletionStage<Result<Done>> sync() {
    return calls
        .sync()
        .thenCompose(
            content ->
                partitions
                    .ask(mrc::sync)
                    .thenApply(
                        all ->
                            content instanceof Result.Ok<Done>
                                ? all.map(synced -> Done.DONE)
                                : content))
        .thenApply(refusals::volumeSynced);
  }

  /**
   * Does the periodic work; to be called about once a second. It completes the pending syncs of
   * closes, reports unflushed sizes to the MRC, retries the flushes of released files, and reports
   * the opens to a restarted MRC.
   */
  public void report() {
    Guarded.run("opens", opener.atMrc()::tick);
    Guarded.run("locks", locks::tick);
    Guarded.run("flush", () -> calls.report(clock.ownInstant()));
    fence.forgetClosed();
  }

  // ---- about the volume

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics() {
    return statistics(root());
  }

  @Override
  public CompletionStage<Result<VolumeStatistics>> statistics(long inode) {
    return usages.statistics(() -> attributes.get(inode));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return new Describer(cluster, mrc, volume).describe(inode);
  }

  @Override
  public CompletionStage<Result<CheckedContent>> check(long inode) {
    return checker.check(inode);
  }
}

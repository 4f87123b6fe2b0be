package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.delegation.ExclusiveDelegationTable;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.file.SimFileEntities;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.journal.SyncedMetadataBatchEvent;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * A simulated MRC with one partition: the real {@link MetadataPartitionServer} and the real
 * truncates, over records in memory. A kill keeps every batch that was written; a power loss keeps
 * those that were synced, and perhaps some more.
 */
public final class SimMrc {
  public static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(7, 7)), 0);

  /** How long the failure detector takes to notice a dead client process. */
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

  /** The rest of the simulation: the network to the OSDs, and the checks that watch the MRC. */
  public interface Cluster {
    /** The message and its reply may be lost. */
    default void tellReplica(OsdId osd, FileId file, ReplicaCommand command) {
      throw new AssertionError("there is no OSD " + osd);
    }

    /** Returns all OSDs and replica sets. */
    default List<OsdId> stores() {
      return List.of();
    }

    default boolean isOnline(OsdId osd) {
      return true;
    }

    /** A batch has become visible to readers. */
    default void written() {}

    /** The MRC has stopped waiting for a holder of delegations. */
    default void holderExpired(long holder) {}

    /** The MRC has stopped waiting for the buffered changes of a holder, too. */
    default void evicted(long holder) {}

    /** The MRC has dropped the opens of a session that timed out. */
    default void sessionExpired() {}

    /** After a restart, the MRC no longer waits for clients to report their opens. */
    default void graceOver() {}

    /** The MRC stops blocking lookups of a file, although an OSD has not reported its size. */
    default void sizeRecoveryIsLate(long inode) {}
  }

  private final SimEventLoop events;
  private final VolumePolicy policy;
  private final FilePlacement placement;
  private final Set<DelegationSafetyRule> rules;
  private final Set<MultiClientLockArbiter.LockSafetyRule> lockRules =
      EnumSet.allOf(MultiClientLockArbiter.LockSafetyRule.class);
  private final Cluster cluster;
  private final SimMetadataDisk disk = new SimMetadataDisk();
  private final Set<ActorRef<SessionEvent>> deadSessions = new HashSet<>();
  final NamespaceReader namespace = new NamespaceReader(PARTITION, disk.records);
  private final BacklogRefusalChecker refusals;
  private final Set<Long> holders = new LinkedHashSet<>();

  /**
   * The claim timeout is between a delegation lease and a mount's longest outage, so that some
   * mounts are awaited and some are evicted.
   */
  private MrcSettings settings = settings(Duration.ofMillis(4_500));

  private UnaryOperator<VolumeCommand.Asked> rewrite = UnaryOperator.identity();
  private Duration tickDelay = DelegationTable.TICK;
  private int protocol = ProtocolVersions.NEWEST;
  private Set<SnapshotSafetyRule> snapshotRules = EnumSet.allOf(SnapshotSafetyRule.class);
  private int slowCommitMillis = 100;
  private int starts;
  private int commitsToRefuse;
  private boolean hasServed;
  private @Nullable MrcProcess running;

  /** Creates an MRC with an empty volume; call {@link #start} next. */
  public SimMrc(
      SimEventLoop events,
      VolumePolicy policy,
      FilePlacement placement,
      Set<DelegationSafetyRule> rules,
      Cluster cluster) {
    this.events = events;
    this.policy = policy;
    this.placement = placement;
    this.rules = rules;
    this.cluster = cluster;
    this.refusals = new BacklogRefusalChecker(events);
    var unused = prepare(n -> n.lifecycle().initialize(policy));
  }

  private static MrcSettings settings(Duration claimTimeout) {
    return SimPartitionProcess.mrcSettings(256, claimTimeout);
  }

  /** Applies from the next start on. */
  public void setClaimTimeout(Duration timeout) {
    settings = settings(timeout);
  }

  /** Applies from the next start on. */
  public void setProtocol(int number) {
    protocol = number;
  }

  /** Applies from the next start on. */
  public void followOnly(Set<SnapshotSafetyRule> followed) {
    snapshotRules = followed;
  }

  /** Sets the longest time that one of the occasional slow commits takes. */
  public void setSlowCommitMillis(int millis) {
    slowCommitMillis = millis;
  }

  /** Returns the number of records in a table. */
  public int count(MetadataTableId table) {
    return disk.records.table(table).size();
  }

  public static Stream<String> lockRuleNames() {
    return Stream.of(MultiClientLockArbiter.LockSafetyRule.values()).map(Enum::name);
  }

  /** Ignores a name that is not that of a lock rule. */
  public void disableLockRule(String name) {
    lockRules.removeIf(rule -> rule.name().equals(name));
  }

  /** Sets how long the timer of the delegations really takes. */
  public void setTickDelay(Duration delay) {
    tickDelay = delay;
  }

  /** Changes the volume durably before the first start. */
  public <T> T prepare(Function<NamespaceWriter, Result<T>> change) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(disk.records);
    FileTime now = FileTime.of(events.instant());
    T result =
        change
            .apply(new NamespaceWriter(PARTITION, overlay, now, i -> placement.place(i, 1)))
            .orThrow();
    List<RecordChange> batch = new ArrayList<>();
    overlay.forEach((table, key, value) -> batch.add(new RecordChange(table.index(), key, value)));
    disk.append(batch, true);
    return result;
  }

  /** Creates a file in the root directory before the first start, and returns its inode. */
  public long prepareFile(String name) {
    return prepare(
            n -> n.creates().createFile(FileId.ROOT_INODE, Name.of(name), 0644, Caller.ROOT, true))
        .file()
        .attributes()
        .inode();
  }

  /** Rewrites a renewal so that its holder gets the fewest delegations that an MRC grants. */
  public static VolumeCommand.Asked withMinimalDelegationLimit(VolumeCommand.Asked command) {
    return command instanceof VolumeCommand.RenewTerm c
        ? new VolumeCommand.RenewTerm(
            c.holder(),
            c.number(),
            c.session(),
            1,
            c.heard(),
            c.done(),
            c.handsOver(),
            c.replyTo(),
            c.releasedClaims(),
            c.label())
        : command;
  }

  /** Changes each later request on arrival, to disable a rule of the protocol. */
  public void rewriteRequests(UnaryOperator<VolumeCommand.Asked> how) {
    rewrite = how;
  }

  public InMemoryMetadataRecords records() {
    return disk.records;
  }

  /** The batches in the log. */
  public int commits() {
    return disk.batches();
  }

  /** Returns a file's description from the records. */
  public AttributesAndLayout describe(long inode) {
    return namespace.describe(inode).orThrow();
  }

  /** Returns a file's description from the synced records. */
  public AttributesAndLayout describeDurable(long inode) {
    return new NamespaceReader(PARTITION, disk.durableRecords()).describe(inode).orThrow();
  }

  public int openCount(long inode) {
    return Objects.requireNonNull(running).server.opens().openCount(inode);
  }

  public boolean exists(long inode) {
    return namespace.attributes(inode) instanceof Result.Ok<?>;
  }

  public void ask(VolumeCommand.Asked command) {
    if (running != null) {
      if (command instanceof VolumeCommand.RenewTerm c) {
        holders.add(c.holder());
      }
      running.server.handle(refusals.watch(rewrite.apply(command)));
    }
  }

  /** Lets the trash expire, as the entity's timer does. */
  public void purgeTrash() {
    if (running != null) {
      running.server.purgeTrash(ClusterView.EMPTY);
    }
  }

  public void askFile(FileId file, FileCommand command) {
    if (running != null) {
      running.files.tell(file, command);
    }
  }

  /** The process of a client has died, which the MRC notices later. */
  public void sessionDied(ActorRef<SessionEvent> session) {
    deadSessions.add(session);
    if (running != null) {
      running.expireIfDead(session);
    }
  }

  /** A client has stopped its session's actor, which the MRC notices at once. */
  public void sessionStopped(ActorRef<SessionEvent> session) {
    deadSessions.add(session);
    if (running != null && running.watched.remove(session)) {
      running.server.opens().forget(session);
    }
  }

  // ---- faults

  /** Makes the journal refuse the next batch, as a full disk does. */
  void refuseNextCommit() {
    commitsToRefuse++;
  }

  boolean hasCommitsToRefuse() {
    return commitsToRefuse > 0;
  }

  public boolean isRunning() {
    return running != null;
  }

  /** The current run of the MRC's node. */
  public NodeProcess process() {
    return new NodeProcess(new NodeId(new UUID(2, 2)), starts);
  }

  public void start() {
    if (running != null) {
      running.isOver = true;
    }
    starts++;
    running = new MrcProcess();
    running.begin();
    hasServed = true;
  }

  /** Kills the process. The batch that it was committing may have reached the log. */
  public void kill() {
    if (running == null) {
      return;
    }
    if (!running.server.delegations().claims().isSaved()) {
      refusals.recordsLost();
    }
    if (events.oneIn(2)) {
      running.write(false);
    }
    running.isOver = true;
    running = null;
  }

  /** Returns whether the log lost any batch. */
  public boolean losePower() {
    kill();
    int unsynced = disk.unsyncedBatches();
    int survivors = events.oneIn(2) ? 0 : events.random.nextInt(unsynced + 1);
    disk.losePower(survivors);
    if (survivors < unsynced) {
      refusals.recordsLost();
    }
    return survivors < unsynced;
  }

  /** One run of the MRC's process. */
  private final class MrcProcess extends SimPartitionProcess implements SimFileEntities.Host {
    private final SimFileEntities files = new SimFileEntities(this);
    private final Set<ActorRef<SessionEvent>> watched = new HashSet<>();
    private List<RecordChange> inFlight = List.of();

    MrcProcess() {
      super(
          events,
          new Setup(
              PARTITION, settings, placement, DirectoryPlacement.WITH_PARENT, rules, lockRules),
          disk.records);
    }

    void begin() {
      server.snapshots().followOnly(snapshotRules);
      server.applyPolicy(policy, protocol);
      server.batches().recovered(disk.batches());
      if (!cluster.stores().isEmpty()) {
        new SimDeletedFileReaper(this, events, hasServed ? settings.reopenGrace() : Duration.ZERO)
            .begin();
      }
      if (hasServed) {
        schedule(
            settings.reopenGrace(),
            () -> {
              cluster.graceOver();
              server.opens().graceOver();
            });
      } else {
        server.opens().graceOver();
      }
    }

    /** Readers see a batch a while before the Volume is told that it is committed. */
    @Override
    public void commit(MetadataBatchEvent event) {
      if (commitsToRefuse > 0) {
        schedule(Duration.ZERO, this::refuseCommit);
        return;
      }
      inFlight = event.changes();
      schedule(
          randomDelay(),
          () -> {
            write(event instanceof SyncedMetadataBatchEvent);
            schedule(randomDelay(), server.batches()::committed);
          });
    }

    private void refuseCommit() {
      commitsToRefuse--;
      server.batches().refused("the disk is full");
      server.batches().recovered(disk.batches());
    }

    private Duration randomDelay() {
      return Duration.ofMillis(events.random.nextInt(events.oneIn(20) ? slowCommitMillis : 4));
    }

    private void write(boolean syncs) {
      disk.append(inFlight, syncs);
      inFlight = List.of();
      cluster.written();
    }

    private FileId fileId(long inode) {
      return new FileId(PARTITION.volume(), inode);
    }

    @Override
    public void schedule(Duration pause, Runnable action) {
      after(
          pause.equals(DelegationTable.TICK) ? tickDelay : pause,
          () -> {
            List<Long> recorded =
                namespace.holders().keySet().stream()
                    .filter(server.delegations()::isRecorded)
                    .toList();
            ExclusiveDelegationTable exclusiveDelegationTable = server.delegations().claims();
            List<Long> trusted =
                holders.stream().filter(h -> !exclusiveDelegationTable.isEvicted(h)).toList();
            action.run();
            recorded.stream()
                .filter(h -> !server.delegations().isRecorded(h))
                .forEach(this::holderExpired);
            trusted.stream()
                .filter(exclusiveDelegationTable::isEvicted)
                .forEach(h -> evicted(h, pause.equals(DelegationTable.TICK)));
          });
    }

    private void holderExpired(long holder) {
      cluster.holderExpired(holder);
      if (refusals.hasLostRecords()) {
        cluster.evicted(holder);
      }
    }

    private void evicted(long holder, boolean isTick) {
      // A refused batch evicts its holder too, but must not excuse its own refusal.
      if (isTick) {
        refusals.evicted(holder);
      }
      cluster.evicted(holder);
    }

    @Override
    public void askSyncedEnd(OsdId osd, long inode, Consumer<Result<SyncedSizeAndMtime>> answer) {
      CompletableFuture<Result<SyncedSizeAndMtime>> first = new CompletableFuture<>();
      var unused = first.thenAccept(result -> after(Duration.ZERO, () -> answer.accept(result)));
      tellReplica(osd, fileId(inode), new ReplicaCommand.GetSyncedEnd(replyTo(first::complete)));
      after(settings.requestTimeout(), () -> first.complete(Result.failed(Errno.EAGAIN)));
      after(
          FileSizeRecovery.BLOCKS_FOR.minusMillis(1),
          () -> namespace.sizeMark(inode).ifPresent(mark -> cluster.sizeRecoveryIsLate(inode)));
    }

    @Override
    public <T> void ask(
        int partition,
        Function<ActorRef<Result<T>>, VolumeCommand.Asked> command,
        Consumer<Result<T>> answer) {
      tellVolume(command.apply(replyOnce(answer)));
    }

    @Override
    public <T> void askReplica(
        OsdId store,
        long inode,
        Function<ActorRef<Result<T>>, ReplicaCommand> command,
        Consumer<Result<T>> answer) {
      tellReplica(store, fileId(inode), command.apply(replyOnce(answer)));
    }

    /** Passes on the first reply, or EAGAIN if none comes in time. */
    private <T> ActorRef<Result<T>> replyOnce(Consumer<Result<T>> answer) {
      AtomicBoolean isAnswered = new AtomicBoolean();
      Consumer<Result<T>> once =
          result -> {
            if (!isAnswered.getAndSet(true)) {
              answer.accept(result);
            }
          };
      after(settings.requestTimeout(), () -> once.accept(Result.failed(Errno.EAGAIN, "no reply")));
      return replyTo(once);
    }

    @Override
    public Set<OsdId> stores() {
      return new LinkedHashSet<>(cluster.stores());
    }

    @Override
    public boolean isOnline(OsdId store) {
      return cluster.isOnline(store);
    }

    @Override
    public Optional<NodeProcess> process() {
      return Optional.of(SimMrc.this.process());
    }

    @Override
    public void watch(ActorRef<SessionEvent> session) {
      watched.add(session);
      expireIfDead(session);
    }

    private void expireIfDead(ActorRef<SessionEvent> session) {
      if (deadSessions.contains(session)) {
        schedule(
            SESSION_TIMEOUT,
            () -> {
              if (watched.remove(session)) {
                cluster.sessionExpired();
                server.opens().forget(session);
              }
            });
      }
    }

    @Override
    public void unwatch(ActorRef<SessionEvent> session) {
      watched.remove(session);
    }

    @Override
    public void tellVolume(VolumeCommand.Asked command) {
      after(Duration.ZERO, () -> server.handle(command));
    }

    @Override
    public void tellReplica(OsdId osd, FileId file, ReplicaCommand command) {
      cluster.tellReplica(osd, file, command);
    }

    @Override
    public <T> ActorRef<T> replyTo(Consumer<T> receiver) {
      return SimActorRefs.to(
          reply -> events.within(1, () -> after(Duration.ZERO, () -> receiver.accept(reply))));
    }

    @Override
    public void tellFile(long inode, FileCommand command) {
      after(Duration.ZERO, () -> files.tell(fileId(inode), command));
    }
  }
}

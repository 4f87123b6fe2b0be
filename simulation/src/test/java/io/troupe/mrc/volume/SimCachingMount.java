package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.backlog.MetadataChangeRouter;
import io.troupe.gateway.backlog.MetadataWriteBack;
import io.troupe.gateway.backlog.WriteBackOpenCounts;
import io.troupe.gateway.delegation.ClientDirtyState;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.delegation.DelegationClientSafetyRule;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.MrcSyncedClock;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import io.troupe.testkit.SimNetworkLink;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * One mount of a {@link DelegationSim}: the real {@link MetadataRpcClient} and {@link
 * DelegationClient} over a network that loses, duplicates and delays messages. It has one open
 * file, and a kernel that caches the file's owner and is slow to invalidate it.
 */
final class SimCachingMount extends StubClusterRpcClient
    implements ClientDirtyState, OuterCache, WriteBackOpenCounts {
  private static final PartitionId PARTITION = SimMrc.PARTITION;
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final ClusterView VIEW =
      new ClusterView(
          ViewVersion.NONE,
          List.of(),
          List.of(),
          Optional.empty(),
          ProtocolVersions.NEWEST,
          List.of());

  private final SimTimer events;
  private final SimMrc server;
  private final long file;
  final DelegationClient holder;
  private final MetadataRpcClient mrc;
  private final ActorRef<SessionEvent> session;
  private final CachingMetadataReader reads;
  final MetadataWriteBack metadataWriteBack;
  final MetadataChangeRouter changes;

  final SimNetworkLink link;

  /** The time until which the kernel neither performs nor confirms invalidations. */
  long stuckUntil;

  private long written;
  private long reported;
  private int kernelOwner;
  private long kernelUntil;
  int localReplies;
  int deferred;

  SimCachingMount(
      long id, SimTimer events, SimMrc server, long file, Set<DelegationClientSafetyRule> rules) {
    this.events = events;
    this.server = server;
    this.file = file;
    this.link = new SimNetworkLink(events);
    this.session = SimActorRefs.to(event -> link.send(() -> onSessionEvent(event)));
    this.holder =
        new DelegationClient(
            new DelegationClient.Around(
                id, PARTITION.volume(), this, events, events, () -> session, this),
            rules);
    MetadataRpcClient plain =
        new MetadataRpcClient(
            this, new RetryExecutor(events, Duration.ofSeconds(30)), MetadataDurability.INTERVAL);
    this.mrc = plain.heldBy(holder);
    this.metadataWriteBack =
        new MetadataWriteBack(
            new MetadataWriteBack.WriteBackContext(
                PARTITION.volume(),
                this,
                plain,
                holder,
                events,
                new MrcSyncedClock(events),
                () -> this));
    this.reads = new CachingMetadataReader(PARTITION.volume(), mrc, holder);
    this.changes =
        new MetadataChangeRouter(PARTITION.volume(), mrc, Optional.of(metadataWriteBack));
  }

  private void onSessionEvent(SessionEvent event) {
    SessionEvent.Recalled r = (SessionEvent.Recalled) event;
    holder.recalled(r.partition(), r.recall());
  }

  // ---- the network

  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    CompletableFuture<Result<T>> answer = new CompletableFuture<>();
    VolumeCommand request =
        command.apply(SimActorRefs.to(result -> link.send(() -> answer.complete(result))));
    VolumeCommand.Asked sent = SimMrc.withMinimalDelegationLimit((VolumeCommand.Asked) request);
    if (sent instanceof VolumeCommand.Once(var attempt, VolumeCommand.HandOver c)
        && !attempt.again()) {
      deferred += c.changes().size();
    }
    // Changes rely on a connection not duplicating them, since a first failure is not stored.
    link.send(!(sent instanceof VolumeCommand.Once), () -> server.ask(sent));
    events.after(SECOND, () -> answer.complete(Result.failed(Errno.EAGAIN)));
    return answer;
  }

  @Override
  public ClusterView view() {
    return VIEW;
  }

  // ---- calls

  private <T> CompletionStage<Result<T>> counted(CompletionStage<Result<T>> call) {
    localReplies += call.toCompletableFuture().isDone() ? 1 : 0;
    return call;
  }

  CompletionStage<Result<Attributes>> lookup(Name name) {
    return counted(reads.lookup(ROOT, name));
  }

  CompletionStage<Result<DirectoryPage>> list() {
    return reads.list(ROOT, 0, 10);
  }

  CompletionStage<Result<Attributes>> stat() {
    return counted(reads.attributes(file))
        .thenApply(r -> r.map(this::overlay).map(this::cacheInKernel));
  }

  /** Looks up the names, as the kernel does before it changes one. */
  CompletionStage<?> prepare(List<Name> names) {
    CompletionStage<?> all = reads.attributes(ROOT);
    for (Name name : names) {
      all = all.thenCompose(seen -> lookup(name));
    }
    return all;
  }

  /** Completes with true if the write was not reported to the MRC. */
  CompletionStage<Result<Boolean>> write(long end) {
    written = Math.max(written, end);
    return holder.writesAlone(file)
        ? counted(CompletableFuture.completedFuture(Result.ok(true)))
        : report(false).thenApply(r -> r.map(a -> false));
  }

  private CompletionStage<Result<Attributes>> report(boolean handsBack) {
    long size = written;
    FileTime now = FileTime.of(events.instant());
    CompletionStage<Result<Attributes>> reply =
        handsBack
            ? mrc.about(file)
                .once(
                    PARTITION,
                    r ->
                        new VolumeCommand.ReportSize(
                            file, 0, size, now, false, r, true, Optional.empty()))
            : changes.reportSize(file, 0, size, now, false, Optional.empty(), Optional.empty());
    return reply.thenApply(
        r ->
            r.map(
                a -> {
                  reported = Math.max(reported, size);
                  return a;
                }));
  }

  @Override
  public CompletionStage<?> handBack(long inode) {
    return inode == file && written > reported
        ? report(true)
        : CompletableFuture.completedFuture(Done.DONE);
  }

  @Override
  public CompletionStage<Result<Done>> handOver(int partition) {
    return metadataWriteBack.flush(partition);
  }

  @Override
  public List<Integer> behind() {
    return metadataWriteBack.dirtyPartitions();
  }

  @Override
  public ActorRef<SessionEvent> session() {
    return session;
  }

  @Override
  public Consumer<Boolean> beginOpen(long inode) {
    throw new AssertionError("nobody opens file " + inode);
  }

  @Override
  public void close(long inode) {
    throw new AssertionError("nobody opens file " + inode);
  }

  @Override
  public CarriedCloses takeCloses(PartitionId partition) {
    return CarriedCloses.NONE;
  }

  @Override
  public List<Long> files() {
    return List.of(file);
  }

  @Override
  public boolean hasFiles() {
    return true;
  }

  @Override
  public Attributes overlay(Attributes a) {
    return a.withSize(Math.max(a.sizeBytes(), written), 0);
  }

  // ---- the kernel

  private Attributes cacheInKernel(Attributes a) {
    long valid = Math.min(SECOND.toNanos(), holder.validNanos(a));
    if (valid > 0) {
      kernelOwner = a.uid();
      kernelUntil = events.nanos() + valid;
    }
    return a;
  }

  /** Returns the file's owner in the kernel's cache, if still valid. */
  OptionalInt kernelOwner() {
    return events.nanos() < kernelUntil ? OptionalInt.of(kernelOwner) : OptionalInt.empty();
  }

  @Override
  public CompletionStage<Void> recalled(List<Long> subjects, boolean changed) {
    return subjects.contains(file) ? lost(0) : CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> lost(int partition) {
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    events.after(
        Duration.ofNanos(Math.max(0, stuckUntil - events.nanos())),
        () ->
            events.within(
                events.oneIn(8) ? 1_000 : 5,
                () -> {
                  kernelUntil = 0;
                  dropped.complete(null);
                }));
    return dropped;
  }

  @Override
  public String toString() {
    return "mount " + holder.id();
  }
}

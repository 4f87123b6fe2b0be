package io.troupe.mrc.read;

import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Reader;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.RecordCacheMiss;
import io.troupe.mrc.placement.ExcludedOsds;
import io.troupe.sharding.ClusterViewCache;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Answers relaxed reads on any member of a replicated partition, master or not, before they reach
 * the {@link io.troupe.mrc.volume.VolumeEntity}. Each read sees a snapshot at this node's latest
 * applied log position.
 */
public final class StaleReadInterceptor extends BehaviorInterceptor<VolumeCommand, VolumeCommand> {
  /** The minimum interval between polls of the master while the replica is fresh enough for all. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** The delay before a failed poll is repeated. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /**
   * How long polling is retried after the last reader that needed fresher data, since the master
   * may be unknown or changing. A client relies on this after its own change, and its next read may
   * come only when there is no master.
   */
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(15);

  /** Beyond this the disk is saturated, and waiting for it slows the clients down. */
  private static final int MAX_POOL_READS = 4_096;

  /** The master's reply, or the failure of the poll. */
  private record PositionReply(long polledNanos, Result<Long> position)
      implements VolumeCommand.Local {}

  private record RetryPoll() implements VolumeCommand.Local {}

  private record PoolReadEnded(VolumeCommand.Relaxed relaxed, boolean isAnswered)
      implements VolumeCommand.Local {}

  private final PartitionId partition;
  private final Store store;
  private final LsmMetadataReader records;
  private final Function<Reader, OptionalLong> position;
  private final BooleanSupplier isMaster;
  private final Supplier<CompletionStage<Result<Long>>> masterPosition;
  private final Function<Duration, DirectoryEntryResolver.RemotePartitions> remotes;
  private final LongSupplier nanoClock;
  private final ReplicaStalenessTracker replicaStalenessTracker = new ReplicaStalenessTracker();
  private final CorruptRecordReporter corruptRecordReporter;

  /** Also true while a retry is scheduled. */
  private boolean isPolling;

  private boolean pollAgain;
  private long polledNanos;
  private long wantedNanos;
  private int poolReads;

  private StaleReadInterceptor(
      PartitionId partition,
      Store store,
      Function<Reader, OptionalLong> position,
      BooleanSupplier isMaster,
      Supplier<CompletionStage<Result<Long>>> masterPosition,
      Function<Duration, DirectoryEntryResolver.RemotePartitions> remotes,
      LongSupplier nanoClock) {
    super(VolumeCommand.class);
    this.partition = partition;
    this.store = store;
    this.records = new LsmMetadataReader(store, partition);
    this.position = position;
    this.isMaster = isMaster;
    this.masterPosition = masterPosition;
    this.remotes = remotes;
    this.nanoClock = nanoClock;
    this.corruptRecordReporter = new CorruptRecordReporter(partition);
  }

  /**
   * Wraps a Volume with this interceptor.
   *
   * @param position the applied log position that a reader sees; empty if the records are not a
   *     valid state
   * @param isMaster whether no other node can act for the partition now; thread-safe
   * @param masterPosition sends {@link VolumeCommand.GetPosition} to the master; fails, or yields a
   *     failure, if there is no reply
   * @param remotes reads the volume's other partitions with a given maximum age
   * @param nanoClock a monotonic clock
   */
  public static Behavior<VolumeCommand> intercept(
      Behavior<VolumeCommand> volume,
      PartitionId partition,
      Store store,
      Function<Reader, OptionalLong> position,
      BooleanSupplier isMaster,
      Supplier<CompletionStage<Result<Long>>> masterPosition,
      Function<Duration, DirectoryEntryResolver.RemotePartitions> remotes,
      LongSupplier nanoClock) {
    return Behaviors.intercept(
        () ->
            new StaleReadInterceptor(
                partition, store, position, isMaster, masterPosition, remotes, nanoClock),
        volume);
  }

  @Override
  public Behavior<VolumeCommand> aroundReceive(
      TypedActorContext<VolumeCommand> context,
      VolumeCommand command,
      ReceiveTarget<VolumeCommand> volume) {
    switch (command) {
      case VolumeCommand.Relaxed r -> read(context, r, poolReads < MAX_POOL_READS);
      case PoolReadEnded e -> {
        poolReads--;
        if (!e.isAnswered()) {
          read(context, e.relaxed(), false); // reports the error
        }
      }
      case VolumeCommand.GetPosition p -> replyWithPosition(p);
      case PositionReply h -> onPositionReply(context, h);
      case RetryPoll a -> poll(context);
      default -> {
        return volume.apply(context, command);
      }
    }
    return Behaviors.same();
  }

  private void read(
      TypedActorContext<VolumeCommand> context, VolumeCommand.Relaxed relaxed, boolean mayUsePool) {
    long at = nanoClock.getAsLong();
    boolean newest = isMaster.getAsBoolean(); // must precede the snapshot
    try (Snapshot now = store.snapshot()) {
      OptionalLong localPosition = position.apply(now);
      if (localPosition.isEmpty()) {
        relaxed.refuse(Errno.EAGAIN, "this node is still receiving partition " + partition);
        return;
      }
      replicaStalenessTracker.onLocalPosition(localPosition.getAsLong());
      if (newest) {
        // Needed if this node becomes the last member and loses mastership.
        replicaStalenessTracker.onMasterPosition(at, localPosition.getAsLong());
      }
      boolean isFresh = newest || replicaStalenessTracker.isWithin(relaxed.maxAge().toNanos(), at);
      if (isFresh || relaxed.maxAge().equals(VolumeCommand.Relaxed.ANY_AGE)) {
        var cached = new CachedMetadataReader(store, records.at(now), records, () -> mayUsePool);
        try {
          answer(relaxed, new NamespaceReader(partition, cached), root -> scope(context, root));
        } catch (RecordCacheMiss miss) {
          readOnPool(context, relaxed);
        }
      } else {
        relaxed.refuse(Errno.EAGAIN, "partition " + partition + " may be stale on this node");
      }
      if (!newest && (!isFresh || at - polledNanos >= POLL_INTERVAL.toNanos())) {
        requestPoll(context);
      }
    } catch (StoreException e) {
      relaxed.refuse(Errno.EAGAIN, corruptRecordReporter.report(e)); // another member may have it
    }
  }

  private void readOnPool(TypedActorContext<VolumeCommand> context, VolumeCommand.Relaxed relaxed) {
    poolReads++;
    var pool = DispatcherSelector.fromConfig("troupe.dispatchers.metadata-reads");
    context
        .asJava()
        .pipeToSelf(
            CompletableFuture.supplyAsync(
                () -> answerFromDisk(relaxed, root -> scope(context, root)),
                context.asJava().getSystem().dispatchers().lookup(pool)),
            (answered, failure) -> new PoolReadEnded(relaxed, failure == null && answered));
  }

  /** Runs on any thread. Its snapshot is at least as fresh as the one that admitted the read. */
  private boolean answerFromDisk(VolumeCommand.Relaxed relaxed, IntFunction<PlacementScope> scope) {
    try (Snapshot now = store.snapshot()) {
      if (position.apply(now).isEmpty()) {
        return false;
      }
      answer(relaxed, new NamespaceReader(partition, records.at(now)), scope);
      return true;
    }
  }

  private PlacementScope scope(TypedActorContext<VolumeCommand> context, int rootRedundancy) {
    ClusterViewCache cluster = ClusterViewCache.get(context.asJava().getSystem());
    return ExcludedOsds.scope(cluster.view(), cluster.policies(), partition, rootRedundancy);
  }

  /** Answers a read, unless it hits a transaction's lock, which only the master can resolve. */
  private void answer(
      VolumeCommand.Relaxed relaxed, NamespaceReader namespace, IntFunction<PlacementScope> scope) {
    Predicate<Result<?>> held =
        result -> {
          boolean isHeld = result instanceof Result.Failed<?> f && f.errno() == Errno.EBUSY;
          if (isHeld) {
            relaxed.refuse(
                Errno.EAGAIN,
                "partition " + partition + " is busy with a cross-partition transaction");
          }
          return isHeld;
        };
    DirectoryEntryResolver directoryEntryResolver =
        new DirectoryEntryResolver(partition, remotes.apply(relaxed.maxAge()));
    switch (relaxed.read()) {
      case VolumeCommand.Lookup c -> directoryEntryResolver.lookup(namespace, c, held);
      case VolumeCommand.ReadDirectory c when c.fromName().isPresent() ->
          c.refuse(Errno.EOPNOTSUPP, "only the master lists by name, and only live directories");
      case VolumeCommand.ReadDirectory c ->
          directoryEntryResolver.readDirectory(
              namespace.readDirectory(c.inode(), c.afterCookie(), c.maxEntries()),
              c.replyTo(),
              held);
      default -> MetadataReadDispatcher.answer(relaxed.read(), namespace, scope);
    }
  }

  /** Keeps one poll in flight. A reader that arrives meanwhile may need a later poll. */
  private void requestPoll(TypedActorContext<VolumeCommand> context) {
    wantedNanos = nanoClock.getAsLong();
    if (isPolling) {
      pollAgain = true;
    } else {
      poll(context);
    }
  }

  private void poll(TypedActorContext<VolumeCommand> context) {
    isPolling = true;
    pollAgain = false;
    long now = nanoClock.getAsLong();
    polledNanos = now;
    context
        .asJava()
        .pipeToSelf(
            masterPosition.get(),
            (position, failure) ->
                new PositionReply(
                    now,
                    failure == null
                        ? position
                        : Result.failed(Errno.EAGAIN, String.valueOf(failure.getMessage()))));
  }

  private void onPositionReply(
      TypedActorContext<VolumeCommand> context, PositionReply positionReply) {
    isPolling = false;
    if (positionReply.position() instanceof Result.Ok<Long>(Long position)) {
      replicaStalenessTracker.onMasterPosition(positionReply.polledNanos(), position);
      if (pollAgain) {
        poll(context);
      }
    } else if (nanoClock.getAsLong() - wantedNanos < RETRY_PERIOD.toNanos()) {
      isPolling = true;
      context.asJava().scheduleOnce(RETRY_DELAY, context.asJava().getSelf(), new RetryPoll());
    }
  }

  /** Replies with a position that covers everything acknowledged before the mastership check. */
  private void replyWithPosition(VolumeCommand.GetPosition request) {
    boolean newest = isMaster.getAsBoolean();
    try {
      OptionalLong localPosition = position.apply(store);
      if (newest && localPosition.isPresent()) {
        request.replyTo().tell(Result.ok(localPosition.getAsLong()));
      } else {
        request.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
      }
    } catch (StoreException e) {
      request.refuse(Errno.EAGAIN, corruptRecordReporter.report(e));
    }
  }
}

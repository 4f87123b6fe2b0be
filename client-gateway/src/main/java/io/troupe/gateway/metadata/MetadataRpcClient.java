package io.troupe.gateway.metadata;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.recover;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.io.ProcessIdentity;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.GatewayActorRpcClient;
import io.troupe.gateway.rpc.ReplyToPlaceholder;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to Volumes and Files, and retries those that get no reply. Applications see only a
 * pause while an MRC restarts or fails over, and EIO if that exceeds the timeout.
 */
public final class MetadataRpcClient implements AdminRequest.PartitionClient {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataRpcClient.class);

  /** Starts with "@", so it cannot be mistaken for the name of a key. */
  private static final String HOST_NAME = "@" + ProcessIdentity.HOST_NAME;

  private static final Duration COMMIT_MARGIN = Duration.ofSeconds(1);

  /**
   * MRCs forget the result of a change after twice this time, so even a hard mount retries no
   * longer.
   */
  private static final Duration MAX_RETRY_PERIOD = Duration.ofDays(1);

  private final ClusterRpcClient cluster;
  private final RetryExecutor retry;
  private final Supplier<MetadataDurability> durability;
  private final IdempotencyKeyAllocator changes;
  private final MrcIncarnationCache incarnations;
  private final Optional<BoundedStalenessReader> relaxed;
  private final Supplier<Optional<DelegationClient>> holder;
  private final MetadataFlushPrerequisite dependency;

  private MetadataRpcClient(
      ClusterRpcClient cluster,
      RetryExecutor retry,
      Supplier<MetadataDurability> durability,
      IdempotencyKeyAllocator changes,
      MrcIncarnationCache incarnations,
      Optional<BoundedStalenessReader> relaxed,
      Supplier<Optional<DelegationClient>> holder,
      MetadataFlushPrerequisite dependency) {
    this.dependency = dependency;
    this.cluster = cluster;
    this.retry = retry;
    this.durability = durability;
    this.changes = changes;
    this.incarnations = incarnations;
    this.relaxed = relaxed;
    this.holder = holder;
  }

  /**
   * Creates the instance for one client.
   *
   * @param retry the retry policy
   * @param durability the default for volumes that set none
   */
  public MetadataRpcClient(
      ClusterRpcClient cluster, RetryExecutor retry, MetadataDurability durability) {
    this(
        cluster,
        retry,
        () -> durability,
        new IdempotencyKeyAllocator(UUID.randomUUID()),
        new MrcIncarnationCache(retry.timer()),
        Optional.empty(),
        Optional::empty,
        new MetadataFlushPrerequisite.OnPartition());
  }

  /**
   * Creates a client whose {@linkplain #read reads} any member of a partition may serve.
   *
   * @param staleness the staleness bound, which reads may exceed while there is no master
   */
  public static MetadataRpcClient relaxed(
      ClusterRpcClient cluster,
      RetryExecutor retry,
      MetadataDurability durability,
      Duration staleness) {
    return new MetadataRpcClient(
        cluster,
        retry,
        () -> durability,
        new IdempotencyKeyAllocator(UUID.randomUUID()),
        new MrcIncarnationCache(retry.timer()),
        Optional.of(
            new BoundedStalenessReader(
                cluster, retry, staleness, ThreadLocalRandom.current().nextInt(1 << 16))),
        Optional::empty,
        new MetadataFlushPrerequisite.OnPartition());
  }

  /** Returns a view of this client that uses the volume's durability from the DIR. */
  public MetadataRpcClient of(VolumeId volume) {
    Supplier<MetadataDurability> ofVolume =
        () ->
            cluster
                .view()
                .volume(volume)
                .flatMap(v -> v.policy().durability())
                .orElseGet(durability);
    return new MetadataRpcClient(
        cluster, retry, ofVolume, changes, incarnations, relaxed, holder, dependency);
  }

  /**
   * Returns a view that reports its requests and replies to a holder, while that uses delegations.
   */
  public MetadataRpcClient heldBy(DelegationClient delegationClient) {
    Optional<DelegationClient> newHolder = Optional.of(delegationClient);
    return new MetadataRpcClient(
        cluster,
        retry,
        durability,
        changes,
        incarnations,
        relaxed,
        () -> delegationClient.areTaken() ? newHolder : Optional.empty(),
        dependency);
  }

  /** Returns a view whose retries and replies run in a gateway actor. */
  public MetadataRpcClient in(GatewayMailbox mailbox) {
    return new MetadataRpcClient(
        new GatewayActorRpcClient(cluster, mailbox),
        retry.in(mailbox),
        durability,
        changes,
        incarnations,
        relaxed,
        holder,
        dependency);
  }

  /** Returns the mailbox of the actor in which the replies complete. */
  public GatewayMailbox mailbox() {
    return cluster.mailbox();
  }

  /** Returns a view whose changes are acknowledged only when the MRC has synced them. */
  public MetadataRpcClient syncing() {
    return new MetadataRpcClient(
        cluster,
        retry,
        () -> MetadataDurability.ALWAYS,
        changes,
        incarnations,
        relaxed,
        holder,
        dependency);
  }

  private MetadataRpcClient with(MetadataFlushPrerequisite other) {
    return new MetadataRpcClient(
        cluster, retry, durability, changes, incarnations, relaxed, holder, other);
  }

  /**
   * Returns a view for requests that depend on only one {@linkplain
   * io.troupe.actors.delegation.DelegationCacheKeys cache key}.
   */
  public MetadataRpcClient about(long cacheKey) {
    return with(new MetadataFlushPrerequisite.OnCacheKey(cacheKey));
  }

  /** Returns a view for requests that may involve partitions other than their target. */
  public MetadataRpcClient across() {
    return with(new MetadataFlushPrerequisite.OnVolume());
  }

  /**
   * Sends a request after flushing the queued changes that it depends on. EIO if the flush fails.
   */
  public <T> CompletionStage<Result<T>> behindDeferred(
      PartitionId partition, Supplier<CompletionStage<Result<T>>> ask) {
    Optional<DelegationClient> currentHolder = holder.get();
    // A removal that is queued for another partition may free the quota that this request needs.
    MetadataFlushPrerequisite on =
        dependency instanceof MetadataFlushPrerequisite.OnPartition && hasQuotas(partition)
            ? new MetadataFlushPrerequisite.OnVolume()
            : dependency;
    List<Integer> first =
        currentHolder.isPresent() ? on.partitions(currentHolder.get(), partition) : List.of();
    return first.isEmpty()
        ? ask.get()
        : then(currentHolder.orElseThrow().handOver(first), flushed -> ask.get());
  }

  private boolean hasQuotas(PartitionId partition) {
    return cluster.has(partition.volume(), VolumeFeature.QUOTAS);
  }

  /** Returns the serving incarnation of a Volume. Makes one attempt, because callers retry. */
  public CompletionStage<Result<PartitionServerIncarnation>> incarnation(PartitionId partition) {
    return map(incarnations.query(cluster, partition), MrcIncarnationCache.Reply::reported);
  }

  /** Reads from the namespace at the client's consistency level. */
  public <T> CompletionStage<Result<T>> read(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Read> command) {
    return relaxed.isPresent()
        ? mailbox().pipeIn(relaxed.get().ask(partition, command))
        : ask(partition, command::apply);
  }

  /**
   * Runs a read whose dependencies are known only from its reply.
   *
   * @param keysInReply extracts the reply's cache keys; if one has a queued change, the read is
   *     repeated after a flush
   */
  public <T> CompletionStage<Result<T>> read(
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Read> command,
      Function<Result<T>, LongStream> keysInReply) {
    Optional<DelegationClient> currentHolder = holder.get();
    long before = currentHolder.map(DelegationClient::handOvers).orElse(0L);
    if (currentHolder.isEmpty() || !currentHolder.get().behind().contains(partition.number())) {
      return read(partition, command);
    }
    MetadataRpcClient flushingAll = with(new MetadataFlushPrerequisite.OnPartition());
    return read(partition, command)
        .thenCompose(
            answer ->
                keysInReply.apply(answer).anyMatch(currentHolder.get()::isDeferred)
                        || currentHolder.get().handOvers() != before
                    ? flushingAll.read(partition, command)
                    : CompletableFuture.completedFuture(answer));
  }

  /** See {@link DelegationClient#aloneSince}; 0 for a client without delegations. */
  public long aloneSince(long inode) {
    return holder.get().map(h -> h.aloneSince(inode)).orElse(0L);
  }

  /** The attributes of a file under a delegation; empty also if the file can have no size mark. */
  public Optional<Attributes> heldForSizeMark(long inode) {
    return syncsLater() && ClusterFeature.BATCHES.isEnabled(cluster.view())
        ? holder.get().flatMap(h -> h.attributes(inode))
        : Optional.empty();
  }

  /** The number of the partition's incarnation that replied last; 0 if there is none. */
  public long lastIncarnation(PartitionId partition) {
    return incarnations.last(partition).map(MrcIncarnationCache.Entry::incarnation).orElse(0L);
  }

  /** Whether the metadata write-back queue has a change of the inode. */
  public boolean isDeferred(long inode) {
    return holder.get().filter(h -> h.isDeferred(inode)).isPresent();
  }

  /** See {@link DelegationClient#invalidateOuterCache}. */
  public void invalidateOuterCache(long inode) {
    holder.get().ifPresent(h -> h.invalidateOuterCache(inode));
  }

  /** Whether all nodes support {@link io.troupe.actors.volume.AttributesAndLayout#gaplessBytes}. */
  public boolean recordsGaplessBytes() {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view());
  }

  /** See {@link DelegationClient#changes}; 0 for a client without delegations. */
  public long changes() {
    return holder.get().map(DelegationClient::changes).orElse(0L);
  }

  /** Neither an MRC of release 0.3 nor the gate of a restricted key keeps the closes in a batch. */
  public boolean batchesCarryCloses() {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view()) && !cluster.isLimited();
  }

  /** Whether reads may be stale. */
  public boolean isRelaxed() {
    return relaxed.isPresent();
  }

  /** Whether the current durability lets changes reach the disk in the background. */
  public boolean syncsLater() {
    return durability.get() == MetadataDurability.INTERVAL;
  }

  /**
   * Makes all acknowledged changes of a partition durable. The request is always sent, because the
   * durability setting may just have changed.
   */
  public CompletionStage<Result<Done>> sync(PartitionId partition) {
    return ask(partition, VolumeCommand.Sync::new);
  }

  /** Sends an idempotent request, with retries. Any thread may call this. */
  @Override
  public <T> CompletionStage<Result<T>> ask(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    if (!mailbox().isCurrent()) {
      return mailbox().forward(new AdminRequest.AskPartition<>(this, partition, command));
    }
    return behindDeferred(
        partition,
        () -> logIfEio(partition, retry.whileUnanswered(() -> attempt(partition, command))));
  }

  private <T> CompletionStage<Result<T>> attempt(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<DelegationClient> currentHolder = holder.get();
    OptionalLong stamp =
        currentHolder.isPresent() ? currentHolder.get().asks(partition) : OptionalLong.empty();
    if (stamp.isEmpty()) {
      return cluster.askVolume(partition, command);
    }
    CompletableFuture<VolumeCommand.Read> read = new CompletableFuture<>();
    CompletionStage<Result<T>> answer =
        cluster.askVolume(
            partition,
            r -> {
              VolumeCommand asked = command.apply(r);
              if (asked instanceof VolumeCommand.Read c) {
                read.complete(c);
                return new VolumeCommand.Held(currentHolder.get().id(), c);
              }
              return asked;
            });
    return answer.thenApply(
        result -> {
          if (result instanceof Result.Failed<T> f && f.errno() == Errno.EAGAIN) {
            currentHolder.get().doubt(partition);
          }
          if (read.isDone()) {
            currentHolder.get().read(partition, stamp.getAsLong(), read.join(), result);
          }
          return result;
        });
  }

  /** Sends an idempotent request as soon as the condition holds. */
  public <T> CompletionStage<Result<T>> askWhen(
      BooleanSupplier mayBegin,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return logIfEio(
        partition,
        retry.whileUnanswered(
            () ->
                mayBegin.getAsBoolean()
                    ? cluster.askVolume(partition, command)
                    : failed(
                        Errno.EAGAIN,
                        "the request must wait until the MRC has answered an earlier one")));
  }

  private static <T> CompletionStage<Result<T>> logIfEio(
      PartitionId partition, CompletionStage<Result<T>> answer) {
    return answer.thenApply(
        result -> {
          if (result instanceof Result.Failed<T>(Errno errno, String detail)
              && errno == Errno.EIO) {
            LOG.warn("partition={} event=gave-up detail={}", partition, detail);
          }
          return result;
        });
  }

  /** Sends a change that takes effect once, however often it is retried. */
  public <T> CompletionStage<Result<T>> once(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return once(partition, IdempotencyRecord.NONE, command);
  }

  /** Sends a change that takes effect once, even if another process retries it. */
  public <T> CompletionStage<Result<T>> once(
      PartitionId partition,
      IdempotencyRecord idempotency,
      Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    AtomicBoolean opens = new AtomicBoolean();
    Optional<DelegationRequestProgressNotifier> held =
        holder.get().map(h -> new DelegationRequestProgressNotifier(h, partition));
    CompletionStage<Result<T>> answer =
        changeAfterFlush(
            partition,
            idempotency,
            held,
            attempt -> {
              // The transport may build the request on another thread, so a holder needs a copy.
              var tagged =
                  held.map(h -> h.tag(attempt, command.apply(new ReplyToPlaceholder<>())))
                      .orElse(attempt);
              return cluster.askVolume(
                  partition,
                  r -> {
                    VolumeCommand.Repeatable asked = command.apply(r);
                    opens.set(asked instanceof VolumeCommand.OpenFile);
                    return new VolumeCommand.Once(tagged, asked);
                  });
            });
    return logIfEio(partition, answer)
        .whenComplete(
            (result, failure) -> {
              if (!opens.get()) { // an open changes nothing that a read shows
                recordOwnChange(partition, result);
              }
            });
  }

  /** Sends a change to a File. It takes effect once, even if another process retries it. */
  public <T> CompletionStage<Result<T>> once(
      FileId file,
      IdempotencyRecord idempotency,
      BiFunction<RequestAttemptContext, ActorRef<Result<T>>, FileCommand> command) {
    Optional<DelegationRequestProgressNotifier> held =
        holder.get().map(h -> new DelegationRequestProgressNotifier(h, file.partition()));
    CompletionStage<Result<T>> answer =
        (hasQuotas(file.partition()) ? across() : about(file.inode()))
            .changeAfterFlush(
                file.partition(),
                idempotency,
                held,
                attempt -> {
                  var tagged = held.map(h -> h.tagTruncate(attempt, file.inode())).orElse(attempt);
                  return cluster.askFile(file, r -> command.apply(tagged, r));
                });
    return answer.whenComplete((result, failure) -> recordOwnChange(file.partition(), result));
  }

  /**
   * Makes later relaxed reads reflect a change that a master has answered. Unanswered changes are
   * ignored, because reads would otherwise block while there is no master.
   */
  private void recordOwnChange(PartitionId partition, @Nullable Result<?> result) {
    if (!isOutcomeUnknown(result)) {
      relaxed.ifPresent(r -> r.changed(partition.volume()));
    }
  }

  /** Whether a change got no answer or EIO, so that it may or may not have been committed. */
  public static boolean isOutcomeUnknown(@Nullable Result<?> result) {
    return result == null || (result instanceof Result.Failed<?> f && f.errno() == Errno.EIO);
  }

  private <T> CompletionStage<Result<T>> changeAfterFlush(
      PartitionId partition,
      IdempotencyRecord idempotency,
      Optional<DelegationRequestProgressNotifier> held,
      Function<RequestAttemptContext, CompletionStage<Result<T>>> ask) {
    return behindDeferred(partition, () -> retryWithOperationId(partition, idempotency, held, ask))
        .whenComplete((result, failure) -> held.ifPresent(h -> h.finish(result)));
  }

  /**
   * Assigns an operation id to a change, and retries until it is answered. Each retry first queries
   * the incarnation, because the master or its clock may have changed.
   */
  private <T> CompletionStage<Result<T>> retryWithOperationId(
      PartitionId partition,
      IdempotencyRecord idempotency,
      Optional<DelegationRequestProgressNotifier> held,
      Function<RequestAttemptContext, CompletionStage<Result<T>>> ask) {
    Optional<OperationId> before =
        idempotency
            .before()
            .filter(n -> !n.isDeferred())
            .map(n -> new OperationId(new UUID(n.a(), n.b()), (int) n.c(), n.d()));
    Optional<OperationId> allocatedId = before.or(changes::allocate);
    if (allocatedId.isEmpty()) {
      return failed(
          Errno.EIO,
          "this client has reached its limit of "
              + OperationId.PLACES
              + " metadata changes in flight");
    }
    OperationId id = allocatedId.get();
    idempotency.note(
        new IdempotencyRecord.Note(
            id.client().getMostSignificantBits(),
            id.client().getLeastSignificantBits(),
            id.place(),
            id.number()));
    AtomicBoolean asked = new AtomicBoolean(before.isPresent());
    long startNanos = retry.timer().nanos();
    long begunAwake = retry.timer().awakeNanos();
    Function<MrcIncarnationCache.Entry, CompletionStage<Result<T>>> attempt =
        s -> {
          RequestAttemptContext next =
              new RequestAttemptContext(
                  id,
                  asked.getAndSet(true),
                  s.incarnation(),
                  s.micros(deadlineNanos(begunAwake)),
                  Optional.of(durability.get()),
                  0,
                  false,
                  Optional.empty(),
                  List.of());
          held.ifPresent(h -> h.beforeAttempt(next));
          return ask.apply(
              isWatched(partition.volume())
                  ? next.by(requester(idempotency.uid()), List.of())
                  : next);
        };
    return retry
        .whileUnanswered(
            () -> {
              if (retry.timer().nanos() - startNanos > MAX_RETRY_PERIOD.toNanos()) {
                return CompletableFuture.completedFuture(
                    Result.<T>failed(Errno.EIO, "no MRC has answered for a day"));
              }
              Optional<MrcIncarnationCache.Entry> cachedIncarnation =
                  asked.get() ? Optional.empty() : incarnations.last(partition);
              return cachedIncarnation.isPresent()
                  ? attempt.apply(cachedIncarnation.get())
                  : then(incarnations.query(cluster, partition), r -> attempt.apply(r.entry()));
            })
        .whenComplete(
            (result, failure) -> {
              if (before.isEmpty()) {
                idempotency.afterwards(() -> changes.release(id));
              }
            });
  }

  /** A suspension of this process postpones a change's deadline as much as its timeout. */
  private long deadlineNanos(long begunAwake) {
    long now = retry.timer().nanos();
    long waited = retry.isHard() ? 0 : retry.timer().awakeNanos() - begunAwake;
    return now - waited + startWindow().toNanos();
  }

  /** Applies the retry policy to an MRC request that the caller sends itself. */
  public <T> CompletionStage<Result<T>> whileUnanswered(Supplier<CompletionStage<Result<T>>> ask) {
    return retry.whileUnanswered(ask);
  }

  /** Whether requests must identify the user, for authorization or auditing. */
  public boolean isWatched(VolumeId volume) {
    return cluster.isLimited() || cluster.has(volume, VolumeFeature.AUDIT);
  }

  /** Returns a requester with this host's name, which a gate replaces with the key's name. */
  public static Requester requester(OptionalInt uid) {
    return new Requester(HOST_NAME, uid);
  }

  /**
   * Returns the time within which an MRC must start a change. It must be on disk before this client
   * times out, also by the clock of an MRC that takes over.
   */
  private Duration startWindow() {
    Duration quarter = retry.limit().dividedBy(4);
    return retry.limit().minus(quarter.compareTo(COMMIT_MARGIN) < 0 ? quarter : COMMIT_MARGIN);
  }

  /** Sends an idempotent request to a File, with retries. */
  public <T> CompletionStage<Result<T>> ask(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    return about(file.inode())
        .behindDeferred(
            file.partition(), () -> retry.whileUnanswered(() -> cluster.askFile(file, command)));
  }

  /**
   * Sends an idempotent request for which a File has to wait for OSDs. A timeout does not show
   * which side is slow, so the Volume, which waits for no OSD, is probed to see whether the MRC is
   * alive.
   *
   * @param osdsAreAlive whether the OSDs have responded recently, in which case slow disks get more
   *     time
   * @param maxWait the total timeout
   */
  public <T> CompletionStage<Result<T>> ask(
      FileId file,
      Function<ActorRef<Result<T>>, FileCommand> command,
      BooleanSupplier osdsAreAlive,
      Duration maxWait) {
    Duration limit = retry.limit();
    AtomicBoolean mrcIsAlive = new AtomicBoolean();
    Function<Result.Failed<T>, CompletionStage<Result<T>>> probeMrc =
        unanswered ->
            incarnations
                .query(cluster, file.partition())
                .thenApply(
                    reply -> {
                      mrcIsAlive.set(reply instanceof Result.Ok<?>);
                      return unanswered;
                    });
    return new RetryExecutor(
            retry.timer(), limit, maxWait.compareTo(limit) < 0 ? limit : maxWait, retry.isHard())
        .whileUnanswered(
            () -> mrcIsAlive.get() && osdsAreAlive.getAsBoolean(),
            () -> recover(cluster.askFile(file, command), Errno.EAGAIN, probeMrc));
  }

  /** See {@link ClusterRpcClient#longestDistance}. */
  public NetworkDistance longestDistance() {
    return cluster.longestDistance();
  }
}

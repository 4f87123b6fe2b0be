package io.troupe.gateway.ports;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.succession.Memo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * Asks Volumes and Files, and asks again when nobody answered: whoever uses a file system sees at
 * most a pause while an MRC is started anew or another takes over. EIO when that takes too long.
 */
public final class Mrc {
  private static final Logger LOG = LoggerFactory.getLogger(Mrc.class);

  /** No key has such a name. */
  private static final String MACHINE = machine();

  private static final Duration COMMIT = Duration.ofSeconds(1);

  /** MRCs forget what a change came to after twice that: not even a hard mount asks for longer. */
  private static final Duration REMEMBERED = Duration.ofDays(1);

  private final ClusterPort cluster;
  private final Retry retry;
  private final Supplier<MetadataDurability> durability;
  private final ChangeIds changes;
  private final ServingVolumes serving;
  private final Optional<RelaxedReads> relaxed;
  private final Supplier<Optional<Holder>> holder;
  private final Dependence dependence;

  private Mrc(
      ClusterPort cluster,
      Retry retry,
      Supplier<MetadataDurability> durability,
      ChangeIds changes,
      ServingVolumes serving,
      Optional<RelaxedReads> relaxed,
      Supplier<Optional<Holder>> holder,
      Dependence dependence) {
    this.dependence = dependence;
    this.cluster = cluster;
    this.retry = retry;
    this.durability = durability;
    this.changes = changes;
    this.serving = serving;
    this.relaxed = relaxed;
    this.holder = holder;
  }

  /**
   * For one client.
   *
   * @param retry how long and how often it asks
   * @param durability of volumes that have none of their own
   */
  public Mrc(ClusterPort cluster, Retry retry, MetadataDurability durability) {
    this(
        cluster,
        retry,
        () -> durability,
        new ChangeIds(UUID.randomUUID()),
        new ServingVolumes(cluster, retry.timer()),
        Optional.empty(),
        Optional::empty,
        new Dependence.OnPartition());
  }

  /**
   * For a client whose {@linkplain #read reads} any node answers that keeps the partition.
   *
   * @param staleness they may be that old, and older where no master is to be found
   */
  public static Mrc relaxed(
      ClusterPort cluster, Retry retry, MetadataDurability durability, Duration staleness) {
    return new Mrc(
        cluster,
        retry,
        () -> durability,
        new ChangeIds(UUID.randomUUID()),
        new ServingVolumes(cluster, retry.timer()),
        Optional.of(
            new RelaxedReads(
                cluster, retry, staleness, ThreadLocalRandom.current().nextInt(1 << 16))),
        Optional::empty,
        new Dependence.OnPartition());
  }

  /** The same client with that volume, whose durability is what the directory says. */
  public Mrc of(VolumeId volume) {
    Supplier<MetadataDurability> ofVolume =
        () ->
            cluster
                .view()
                .volume(volume)
                .flatMap(v -> v.policy().durability())
                .orElseGet(durability);
    return new Mrc(cluster, retry, ofVolume, changes, serving, relaxed, holder, dependence);
  }

  /** The same, whose questions and answers a holder hears of while it takes delegations. */
  public Mrc heldBy(Holder who) {
    Optional<Holder> taking = Optional.of(who);
    return new Mrc(
        cluster,
        retry,
        durability,
        changes,
        serving,
        relaxed,
        () -> who.areTaken() ? taking : Optional.empty(),
        dependence);
  }

  /** The same, whose changes are answered only when the MRC has synced them. */
  public Mrc syncing() {
    return new Mrc(
        cluster,
        retry,
        () -> MetadataDurability.ALWAYS,
        changes,
        serving,
        relaxed,
        holder,
        dependence);
  }

  private Mrc with(Dependence other) {
    return new Mrc(cluster, retry, durability, changes, serving, relaxed, holder, other);
  }

  /** The same for what depends on one {@linkplain io.troupe.actors.delegation.Subjects subject}. */
  public Mrc about(long subject) {
    return with(new Dependence.OnSubject(subject));
  }

  /** The same for what may concern other partitions than the one that is asked. */
  public Mrc across() {
    return with(new Dependence.OnVolume());
  }

  /** Asks when MRCs have what is deferred, as far as that matters; EIO where they do not get it. */
  public <T> CompletionStage<Result<T>> behindDeferred(
      PartitionId partition, Supplier<CompletionStage<Result<T>>> ask) {
    Optional<Holder> by = holder.get();
    // A removal that is deferred in another partition may free the quota that this request needs.
    Dependence on =
        dependence instanceof Dependence.OnPartition && hasQuotas(partition)
            ? new Dependence.OnVolume()
            : dependence;
    List<Integer> first = by.isPresent() ? on.partitions(by.get(), partition) : List.of();
    return first.isEmpty()
        ? ask.get()
        : by.orElseThrow()
            .handOver(first)
            .thenCompose(
                over ->
                    over instanceof Result.Failed<Done> f
                        ? CompletableFuture.completedFuture(f.as())
                        : ask.get());
  }

  private boolean hasQuotas(PartitionId partition) {
    return cluster.has(partition.volume(), VolumeFeature.QUOTAS);
  }

  /** Which begin of a Volume serves. Asks once, as who wants to know it will again. */
  public CompletionStage<Result<Incarnation>> incarnation(PartitionId partition) {
    return serving.ask(partition).thenApply(r -> r.map(ServingVolumes.Answer::told));
  }

  /** Reads of the namespace, as new as the client wants them. */
  public <T> CompletionStage<Result<T>> read(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Read> command) {
    return relaxed.isPresent()
        ? relaxed.get().ask(partition, command)
        : ask(partition, command::apply);
  }

  /**
   * The same where the answer tells of what else it is about.
   *
   * @param shown these subjects: with a deferred change of one it is asked once more, behind that
   */
  public <T> CompletionStage<Result<T>> read(
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.Read> command,
      Function<Result<T>, LongStream> shown) {
    Optional<Holder> by = holder.get();
    long before = by.map(Holder::handOvers).orElse(0L);
    if (by.isEmpty() || !by.get().behind().contains(partition.number())) {
      return read(partition, command);
    }
    Mrc behindAll = with(new Dependence.OnPartition());
    return read(partition, command)
        .thenCompose(
            answer ->
                shown.apply(answer).anyMatch(by.get()::isDeferred) || by.get().handOvers() != before
                    ? behindAll.read(partition, command)
                    : CompletableFuture.completedFuture(answer));
  }

  /** See {@link Holder#aloneSince}; 0 for a client without delegations. */
  public long aloneSince(long inode) {
    return holder.get().map(h -> h.aloneSince(inode)).orElse(0L);
  }

  /** The attributes of a file under a delegation; empty also if the file can have no size mark. */
  public Optional<Attributes> heldForSizeMark(long inode) {
    return syncsLater() && cluster.view().protocol() >= Protocol.SIZE_MARKS
        ? holder.get().flatMap(h -> h.attributes(inode))
        : Optional.empty();
  }

  /** See {@link Holder#changes}; 0 for a client without delegations. */
  public long changes() {
    return holder.get().map(Holder::changes).orElse(0L);
  }

  /** Whether reads may show how it was a while ago. */
  public boolean isRelaxed() {
    return relaxed.isPresent();
  }

  /** Whether it suffices now that the disk has soon what nobody asked to be synced. */
  public boolean syncsLater() {
    return durability.get() == MetadataDurability.INTERVAL;
  }

  /**
   * All that a partition has acknowledged is on the disk then. It is asked whatever the durability
   * is said to be: that may just have changed.
   */
  public CompletionStage<Result<Done>> sync(PartitionId partition) {
    return ask(partition, VolumeCommand.Sync::new);
  }

  /** For what does no harm when it is carried out twice. */
  public <T> CompletionStage<Result<T>> ask(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return behindDeferred(
        partition,
        () -> noted(partition, retry.whileUnanswered(() -> attempt(partition, command))));
  }

  private <T> CompletionStage<Result<T>> attempt(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<Holder> by = holder.get();
    OptionalLong stamp = by.isPresent() ? by.get().asks(partition) : OptionalLong.empty();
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
                return new VolumeCommand.Held(by.get().id(), c);
              }
              return asked;
            });
    return answer.thenApply(
        result -> {
          if (result instanceof Result.Failed<T> f && f.errno() == Errno.EAGAIN) {
            by.get().doubt(partition);
          }
          if (read.isDone()) {
            by.get().read(partition, stamp.getAsLong(), read.join(), result);
          }
          return result;
        });
  }

  /** The same, as soon as that is so. */
  public <T> CompletionStage<Result<T>> askWhen(
      BooleanSupplier mayBegin,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return noted(
        partition,
        retry.whileUnanswered(
            () ->
                mayBegin.getAsBoolean()
                    ? cluster.askVolume(partition, command)
                    : CompletableFuture.completedFuture(
                        Result.failed(Errno.EAGAIN, "the MRC has not answered what came before"))));
  }

  private static <T> CompletionStage<Result<T>> noted(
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

  /** For what is to be carried out once, however often it is asked for. */
  public <T> CompletionStage<Result<T>> once(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return once(partition, Memo.NONE, command);
  }

  /** The same, also where another process asks for it again. */
  public <T> CompletionStage<Result<T>> once(
      PartitionId partition,
      Memo memo,
      Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    AtomicBoolean opens = new AtomicBoolean();
    Optional<HeldChange> held = holder.get().map(h -> new HeldChange(h, partition));
    CompletionStage<Result<T>> answer =
        inTurn(
            partition,
            memo,
            held,
            attempt ->
                cluster.askVolume(
                    partition,
                    r -> {
                      VolumeCommand.Repeatable asked = command.apply(r);
                      opens.set(asked instanceof VolumeCommand.OpenFile);
                      return new VolumeCommand.Once(
                          held.map(h -> h.of(attempt, asked)).orElse(attempt), asked);
                    }));
    return noted(partition, answer)
        .whenComplete(
            (result, failure) -> {
              if (!opens.get()) { // which changes nothing that a read shows
                answered(partition, result);
              }
            });
  }

  /** The same of a file. */
  public <T> CompletionStage<Result<T>> once(
      FileId file, BiFunction<Attempt, ActorRef<Result<T>>, FileCommand> command) {
    return once(file, Memo.NONE, command);
  }

  /** The same, also where another process asks for it again. */
  public <T> CompletionStage<Result<T>> once(
      FileId file, Memo memo, BiFunction<Attempt, ActorRef<Result<T>>, FileCommand> command) {
    Optional<HeldChange> held = holder.get().map(h -> new HeldChange(h, file.partition()));
    CompletionStage<Result<T>> answer =
        (hasQuotas(file.partition()) ? across() : about(file.inode()))
            .inTurn(
                file.partition(),
                memo,
                held,
                attempt ->
                    cluster.askFile(
                        file,
                        r ->
                            command.apply(
                                held.map(h -> h.ofTruncate(attempt, file.inode())).orElse(attempt),
                                r)));
    return answer.whenComplete((result, failure) -> answered(file.partition(), result));
  }

  /**
   * Reads show from now on what a master has said. One that nobody has answered leaves them as they
   * are: where no master is left, they would wait for one.
   */
  private void answered(PartitionId partition, @Nullable Result<?> result) {
    boolean byMaster =
        result != null && !(result instanceof Result.Failed<?> f && f.errno() == Errno.EIO);
    if (byMaster) {
      relaxed.ifPresent(r -> r.changed(partition.volume()));
    }
  }

  private <T> CompletionStage<Result<T>> inTurn(
      PartitionId partition,
      Memo memo,
      Optional<HeldChange> held,
      Function<Attempt, CompletionStage<Result<T>>> ask) {
    return behindDeferred(partition, () -> named(partition, memo, held, ask))
        .whenComplete((result, failure) -> held.ifPresent(h -> h.ended(result)));
  }

  /**
   * Names a change, and asks for it until it is answered. Whose answer did not come, or was no
   * answer, may not serve any more, or its clock be another one than it was: that is asked first.
   */
  private <T> CompletionStage<Result<T>> named(
      PartitionId partition,
      Memo memo,
      Optional<HeldChange> held,
      Function<Attempt, CompletionStage<Result<T>>> ask) {
    Optional<OperationId> before =
        memo.before()
            .filter(n -> !n.isDeferred())
            .map(n -> new OperationId(new UUID(n.a(), n.b()), (int) n.c(), n.d()));
    Optional<OperationId> taken = before.or(changes::take);
    if (taken.isEmpty()) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EIO, "this client has " + OperationId.PLACES + " changes under way"));
    }
    OperationId id = taken.get();
    memo.note(
        new Memo.Note(
            id.client().getMostSignificantBits(),
            id.client().getLeastSignificantBits(),
            id.place(),
            id.number()));
    AtomicBoolean asked = new AtomicBoolean(before.isPresent());
    long begun = retry.timer().nanos();
    long begunAwake = retry.timer().awakeNanos();
    Function<ServingVolumes.Serving, CompletionStage<Result<T>>> attempt =
        s -> {
          Attempt next =
              new Attempt(
                  id,
                  asked.getAndSet(true),
                  s.incarnation(),
                  s.micros(deadlineNanos(begunAwake)),
                  Optional.of(durability.get()));
          held.ifPresent(h -> h.asks(next));
          return ask.apply(
              isWatched(partition.volume()) ? next.by(requester(memo.uid()), List.of()) : next);
        };
    return retry
        .whileUnanswered(
            () -> {
              if (retry.timer().nanos() - begun > REMEMBERED.toNanos()) {
                return CompletableFuture.completedFuture(
                    Result.<T>failed(Errno.EIO, "no MRC has answered for a day"));
              }
              Optional<ServingVolumes.Serving> known =
                  asked.get() ? Optional.empty() : serving.last(partition);
              return known.isPresent()
                  ? attempt.apply(known.get())
                  : serving
                      .ask(partition)
                      .thenCompose(
                          r ->
                              r instanceof Result.Failed<ServingVolumes.Answer> f
                                  ? CompletableFuture.completedFuture(f.as())
                                  : attempt.apply(r.orThrow().by()));
            })
        .whenComplete(
            (result, failure) -> {
              if (before.isEmpty()) {
                memo.afterwards(() -> changes.giveBack(id));
              }
            });
  }

  /** A standstill of this process postpones a change's deadline as much as its timeout. */
  private long deadlineNanos(long begunAwake) {
    long now = retry.timer().nanos();
    long waited = retry.isHard() ? 0 : retry.timer().awakeNanos() - begunAwake;
    return now - waited + beginsWithin().toNanos();
  }

  /** For what is asked of an MRC by another way. */
  public <T> CompletionStage<Result<T>> whileUnanswered(Supplier<CompletionStage<Result<T>>> ask) {
    return retry.whileUnanswered(ask);
  }

  /** Whether it matters to the cluster who asks. */
  public boolean isWatched(VolumeId volume) {
    return cluster.isLimited() || cluster.has(volume, VolumeFeature.AUDIT);
  }

  /** A gate puts the name of the key in the place of this machine's. */
  public static Requester requester(OptionalInt uid) {
    return new Requester(MACHINE, uid);
  }

  private static String machine() {
    try {
      return "@" + Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return "@";
    }
  }

  /**
   * What an MRC begins has to be on its disk before this client gives up, by the clock of another
   * MRC, too, if one takes over.
   */
  private Duration beginsWithin() {
    Duration quarter = retry.limit().dividedBy(4);
    return retry.limit().minus(quarter.compareTo(COMMIT) < 0 ? quarter : COMMIT);
  }

  /** Of a file. */
  public <T> CompletionStage<Result<T>> ask(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    return about(file.inode())
        .behindDeferred(
            file.partition(), () -> retry.whileUnanswered(() -> cluster.askFile(file, command)));
  }

  /**
   * The same for what OSDs have to do first. Whose fault it is that there is no answer a File does
   * not say: the Volume beside it, which waits for no OSD, is asked whether the MRC is there.
   *
   * @param isThere whether the OSDs were heard of just now: slow disks are waited for
   * @param longest in all
   */
  public <T> CompletionStage<Result<T>> ask(
      FileId file,
      Function<ActorRef<Result<T>>, FileCommand> command,
      BooleanSupplier isThere,
      Duration longest) {
    Duration limit = retry.limit();
    AtomicBoolean mrcIsThere = new AtomicBoolean();
    return new Retry(
            retry.timer(), limit, longest.compareTo(limit) < 0 ? limit : longest, retry.isHard())
        .whileUnanswered(
            () -> mrcIsThere.get() && isThere.getAsBoolean(),
            () ->
                cluster
                    .askFile(file, command)
                    .thenCompose(
                        result ->
                            result instanceof Result.Failed<T> f && f.errno() == Errno.EAGAIN
                                ? serving
                                    .ask(file.partition())
                                    .thenApply(
                                        mrc -> {
                                          mrcIsThere.set(mrc instanceof Result.Ok<?>);
                                          return result;
                                        })
                                : CompletableFuture.completedFuture(result)));
  }
}

package io.troupe.gateway.backlog;

import io.troupe.actors.access.Grant;
import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.delegation.Forecast;
import io.troupe.gateway.delegation.Foreseen;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import io.troupe.gateway.ports.MrcClock;
import io.troupe.gateway.succession.Memo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Manages the backlogs of one client in one volume. No change is buffered before {@link #begin}.
 * Thread-safe.
 */
public final class Backlogs {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  /** Longer than an attempt to take a mount over. */
  private static final Duration KEPT_OPEN = Duration.ofMinutes(2);

  /**
   * One attempt each for backlog space, an exclusive delegation, inode numbers, an allowance, and
   * the change itself.
   */
  private static final int TRIES = 5;

  /**
   * The dependencies of metadata write-back.
   *
   * @param mrc an MRC client without delegations, which waits for no backlog
   */
  public record Around(
      VolumeId volume,
      ClusterPort cluster,
      Mrc mrc,
      Holder holder,
      Timer timer,
      MrcClock clock,
      Supplier<NewOpens> opens) {
    boolean hasQuotas() {
      return cluster.has(volume, VolumeFeature.QUOTAS);
    }
  }

  /** Computes the result of a change from the cache. */
  interface Foresight {
    Optional<Foreseen> of(Forecast forecast, Supplier<Optional<Forecast.Place>> places);
  }

  /** How the backlog treats a change. */
  enum Kind {
    PLAIN,
    /** Creates a file and leaves it open. */
    OPENING,
    /** Results from data writes. */
    REPORT
  }

  private record Lane(Courier courier, ReservedNumbers numbers, HeldAllowances allowances) {}

  private record Wish(
      PartitionId partition, Lane lane, Kind kind, Memo memo, Foresight foresight) {}

  private record Deferring(BacklogShelf shelf, ChangePace pace) {}

  private final Around around;
  private final Map<Integer, Optional<Lane>> lanes = new ConcurrentHashMap<>();

  private final RefusedChanges refused = new RefusedChanges();
  private volatile Optional<Deferring> deferring = Optional.empty();

  public Backlogs(Around around) {
    this.around = around;
  }

  /**
   * Enables write-back.
   *
   * @param inARow changes are buffered after this many, each within a second of the previous one
   */
  public void begin(BacklogShelf shelf, int inARow) {
    deferring = Optional.of(new Deferring(shelf, new ChangePace(inARow)));
  }

  private Stream<Courier> couriers() {
    return lanes.values().stream().flatMap(Optional::stream).map(Lane::courier);
  }

  private Optional<Courier> courier(int partition) {
    return lanes.getOrDefault(partition, Optional.empty()).map(Lane::courier);
  }

  /** Tries to buffer a change; completes with empty if the caller must send it to the MRC. */
  CompletionStage<Optional<Foreseen>> defer(
      PartitionId partition, Kind kind, Memo memo, Foresight foresight) {
    return deferring
        .filter(d -> d.pace().isBrisk(around.timer().nanos(), kind != Kind.REPORT))
        .filter(d -> around.holder().areTaken() && around.mrc().syncsLater() && mayDefer())
        .flatMap(
            d -> lanes.computeIfAbsent(partition.number(), number -> lane(d.shelf(), partition)))
        .filter(lane -> lane.courier().isWelcome())
        .map(lane -> attempt(new Wish(partition, lane, kind, memo, foresight), TRIES))
        .orElseGet(Backlogs::none);
  }

  /** MRCs of release 0.2 neither authorize, charge nor audit buffered changes. */
  private boolean mayDefer() {
    return around.cluster().grant().map(Grant::writes).orElse(true)
        && (around.cluster().view().protocol() >= Protocol.BULK_TRANSFERS
            || !(around.mrc().isWatched(around.volume()) || around.hasQuotas()));
  }

  /**
   * MRCs of release 0.2 do not know {@link io.troupe.actors.delegation.Deferred.RemoveDirectory}.
   */
  boolean defersRemoveDirectory() {
    return around.cluster().view().protocol() >= Protocol.BULK_TRANSFERS;
  }

  /**
   * Issues a voucher from this mount's allowance; completes with false if the caller must ask the
   * MRC.
   *
   * @param heldBytes the end offset that the writer's current voucher covers
   */
  public CompletionStage<Boolean> vouch(
      VolumeCommand.Writer writer, int truncateEpoch, long heldBytes, long reachBytes) {
    return deferOfWriter(
        writer, (f, places) -> f.vouch(writer, truncateEpoch, heldBytes, reachBytes));
  }

  /** Shortens a voucher; completes with false if the caller must send this to the MRC. */
  public CompletionStage<Boolean> returnVoucher(VolumeCommand.Writer writer, long reachBytes) {
    return deferOfWriter(writer, (f, places) -> f.returnVoucher(writer, reachBytes));
  }

  private CompletionStage<Boolean> deferOfWriter(VolumeCommand.Writer writer, Foresight foresight) {
    return defer(
            PartitionId.ofInode(around.volume(), writer.inode()), Kind.REPORT, Memo.NONE, foresight)
        .thenApply(Optional::isPresent);
  }

  private static CompletionStage<Optional<Foreseen>> none() {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  private Optional<Lane> lane(BacklogShelf shelf, PartitionId partition) {
    return shelf
        .begin(partition.number(), around.holder().id())
        .map(this::courier)
        .map(
            courier ->
                new Lane(
                    courier,
                    new ReservedNumbers(around, partition),
                    new HeldAllowances(around, partition, courier)));
  }

  private CompletionStage<Optional<Foreseen>> attempt(Wish wish, int tries) {
    Courier courier = wish.lane().courier();
    Optional<CompletionStage<?>> room = tries > 1 ? courier.room() : Optional.empty();
    if (room.isPresent()) {
      return room.get().thenCompose(waited -> attempt(wish, tries - 1));
    }
    AtomicBoolean lacksNumbers = new AtomicBoolean();
    Supplier<Optional<Forecast.Place>> places =
        () -> {
          Optional<Forecast.Place> place = wish.lane().numbers().take();
          lacksNumbers.set(place.isEmpty());
          return place;
        };
    List<Foreseen.Cost> uncovered = new ArrayList<>(1);
    Holder.Deferral outcome =
        around
            .holder()
            .defer(
                wish.partition().number(),
                courier.notBeforeLast(FileTime.of(around.clock().instant())),
                wish.memo().uid(),
                forecast -> wish.foresight().of(forecast, places),
                change -> add(wish, change, uncovered::add));
    if (outcome instanceof Holder.Deferral.Made(Foreseen change)) {
      wish.lane().numbers().prefetch();
      courier.added();
      return CompletableFuture.completedFuture(Optional.of(change));
    }
    if (tries > 1 && !uncovered.isEmpty()) {
      return wish.lane()
          .allowances()
          .more(uncovered.getFirst())
          .thenCompose(isGranted -> isGranted ? attempt(wish, tries - 1) : none());
    }
    if (tries == 1 || !(lacksNumbers.get() || outcome instanceof Holder.Deferral.Unclaimed)) {
      return none();
    }
    return (outcome instanceof Holder.Deferral.Unclaimed wanted
            ? claim(wish.partition(), wanted)
            : wish.lane().numbers().more())
        .thenCompose(
            isAnswered -> {
              if (!isAnswered) {
                courier.pause();
              }
              return isAnswered ? attempt(wish, tries - 1) : none();
            });
  }

  /**
   * Adds a change to the backlog, if the mount has the quota for it.
   *
   * @param uncovered receives the cost if no allowance covers it
   */
  private boolean add(Wish wish, Foreseen change, Consumer<Foreseen.Cost> uncovered) {
    BooleanSupplier add =
        () -> wish.lane().courier().add(change, wish.kind() == Kind.OPENING, wish.memo());
    Optional<Foreseen.Cost> cost =
        change.cost().filter(c -> !c.amount().isNone() && around.hasQuotas());
    if (cost.isEmpty()) {
      return add.getAsBoolean();
    }
    if (wish.lane().allowances().covers(cost.get())) {
      return wish.lane().allowances().draw(cost.get(), add);
    }
    uncovered.accept(cost.get());
    return false;
  }

  private CompletionStage<Boolean> claim(PartitionId partition, Holder.Deferral.Unclaimed wanted) {
    Instant asked = around.clock().ownInstant();
    return around
        .holder()
        .claim(partition, wanted)
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Claimed>(Claimed claimed)) {
                around.clock().answered(asked, claimed.at());
              }
              return result instanceof Result.Ok<Claimed>;
            });
  }

  /** Whether the MRC has applied the change whose id a previous process saved. */
  CompletionStage<Result<Boolean>> isTaken(PartitionId partition, Memo.Note note) {
    CompletionStage<Result<Taken>> answer =
        around
            .mrc()
            .once(
                partition,
                r ->
                    new VolumeCommand.HandOver(
                        note.a(),
                        note.d(),
                        List.of(),
                        List.of(),
                        around.opens().get().session(),
                        r));
    return answer.thenApply(
        result ->
            result.map(
                t -> t.upTo() >= note.d() && (t.refusedFrom() == 0 || t.refusedFrom() > note.d())));
  }

  /** See {@link io.troupe.gateway.delegation.Writes#handOver}. */
  public CompletionStage<Result<Done>> handOver(int partition) {
    return courier(partition)
        .map(Courier::handOver)
        .orElseGet(() -> CompletableFuture.completedFuture(OK));
  }

  /** See {@link Courier#handOverAndSync}. */
  public CompletionStage<Result<Boolean>> handOverAndSync(int partition) {
    return courier(partition)
        .map(Courier::handOverAndSync)
        .orElseGet(() -> CompletableFuture.completedFuture(Result.ok(false)));
  }

  /**
   * Appends the size report of an fsync to the backlog if that still has the file's create, so that
   * one synced commit has both. For any other file, the backlog would begin to wait for its OSDs.
   *
   * @return empty if the report has still to be sent by itself
   */
  public CompletionStage<Result<Optional<Attributes>>> reportDurably(
      long inode, int truncateEpoch, long sizeBytes, FileTime mtime, boolean clearPrivileges) {
    PartitionId partition = PartitionId.ofInode(around.volume(), inode);
    if (!isUnsent(inode)) {
      return notReported();
    }
    long refusedBefore = refused.batches();
    return defer(
            partition,
            Kind.REPORT,
            Memo.NONE,
            (f, places) -> f.reportSize(inode, truncateEpoch, sizeBytes, mtime, clearPrivileges))
        .thenCompose(
            report ->
                report
                    .map(r -> syncReport(partition, r.attributes(), refusedBefore))
                    .orElseGet(Backlogs::notReported));
  }

  private CompletionStage<Result<Optional<Attributes>>> syncReport(
      PartitionId partition, Attributes reported, long refusedBefore) {
    return handOverAndSync(partition.number())
        .thenApply(
            result ->
                result.map(
                    isSynced ->
                        isSynced && refused.batches() == refusedBefore
                            ? Optional.of(reported)
                            : Optional.empty()));
  }

  private static CompletionStage<Result<Optional<Attributes>>> notReported() {
    return CompletableFuture.completedFuture(Result.ok(Optional.empty()));
  }

  /** Returns the partitions that have unflushed changes. */
  public List<Integer> behind() {
    List<Integer> behind = new ArrayList<>(1);
    lanes.forEach(
        (partition, lane) -> {
          if (lane.isPresent() && lane.get().courier().isBehind()) {
            behind.add(partition);
          }
        });
    return behind;
  }

  /** Closes the open that created a file; returns false if the caller must notify the MRC. */
  public boolean closes(long inode) {
    return courier(PartitionId.numberOf(inode)).filter(c -> c.closes(inode)).isPresent();
  }

  /** Whether the create of an open file is still to be sent to the MRC. */
  public boolean isUnsent(long inode) {
    return courier(PartitionId.numberOf(inode)).filter(c -> c.isUnsent(inode)).isPresent();
  }

  public RefusedChanges refused() {
    return refused;
  }

  /**
   * Fails once if this mount's creation of the name was refused. The program that removes or
   * renames its lock file would otherwise take away the lock of the client that has the name now.
   */
  CompletionStage<Result<Done>> checkRemoval(long directory, Name name) {
    CompletionStage<Result<Done>> flushed =
        around.holder().isDeferred(Subjects.ofName(directory, name))
            ? handOver(PartitionId.numberOf(directory))
            : CompletableFuture.completedFuture(OK);
    return flushed.thenApply(
        r -> refused.forgetName(directory, name) ? RefusedChanges.error(directory) : r);
  }

  private Courier courier(BacklogShelf.Entry entry) {
    return new Courier(around, entry, refused);
  }

  /**
   * Replays the backlogs of dead processes. The files that they created stay open for a while,
   * because a process that takes such a mount over may find one of them open and unlinked.
   *
   * @param dead see {@link BacklogShelf#abandoned}
   * @return EIO if some changes remain unflushed
   */
  public CompletionStage<Result<Done>> recover(BacklogShelf shelf, OptionalLong dead) {
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(OK);
    for (BacklogShelf.Entry left : shelf.abandoned(dead)) {
      all = all.thenCombine(recover(left), (a, b) -> a instanceof Result.Ok<Done> ? b : a);
    }
    return all;
  }

  private CompletionStage<Result<Done>> recover(BacklogShelf.Entry left) {
    Courier courier = courier(left);
    Set<Long> open = courier.uncounted();
    return courier
        .handOver()
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Done>) {
                releaseClaims(left, courier);
              } else {
                courier.end();
              }
              around.timer().after(KEPT_OPEN, () -> open.forEach(around.opens().get()::close));
              return result;
            });
  }

  /**
   * Runs in the background, so that an unavailable partition with an empty backlog delays no mount.
   */
  private void releaseClaims(BacklogShelf.Entry left, Courier courier) {
    long holder = left.file().holder();
    CompletionStage<Result<Done>> released =
        around
            .mrc()
            .ask(
                new PartitionId(around.volume(), left.partition()),
                r -> new VolumeCommand.EndTerm(holder, VolumeCommand.EndTerm.CLAIMS_ONLY, r));
    var unused = released.whenComplete((result, failure) -> courier.end());
  }

  /** Disables write-back. Unflushed changes are left for the next mount. */
  public void end() {
    deferring = Optional.empty();
    couriers().forEach(Courier::end);
  }
}

package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Reader;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.namespace.Namespace;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Answers relaxed reads on any member of a replicated partition, master or not, before they reach
 * the {@link VolumeEntity}. Each read sees a snapshot at this node's latest applied log position.
 */
public final class MemberReads extends BehaviorInterceptor<VolumeCommand, VolumeCommand> {
  /** The minimum interval between polls of the master while the replica is fresh enough for all. */
  private static final Duration ASK = Duration.ofMillis(250);

  /** The delay before a failed poll is repeated. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  /**
   * How long polling is retried after the last reader that needed fresher data, since the master
   * may be unknown or changing. A client relies on this after its own change, and its next read may
   * come only when there is no master.
   */
  private static final Duration PERSISTS = Duration.ofSeconds(15);

  /** The master's reply, or the failure of the poll. */
  private record Heard(long askedAt, Result<Long> position) implements VolumeCommand.Local {}

  private record AskAgain() implements VolumeCommand.Local {}

  private final PartitionId partition;
  private final Store store;
  private final StoreRecords records;
  private final Function<Reader, OptionalLong> position;
  private final BooleanSupplier isMaster;
  private final Supplier<CompletionStage<Result<Long>>> masterPosition;
  private final Function<Duration, Names.Others> others;
  private final LongSupplier nanoClock;
  private final Freshness freshness = new Freshness();
  private final Damage damage;

  /** Also true while a retry is scheduled. */
  private boolean asking;

  private boolean askAgain;
  private long askedAt;
  private long wantedAt;

  private MemberReads(
      PartitionId partition,
      Store store,
      Function<Reader, OptionalLong> position,
      BooleanSupplier isMaster,
      Supplier<CompletionStage<Result<Long>>> masterPosition,
      Function<Duration, Names.Others> others,
      LongSupplier nanoClock) {
    super(VolumeCommand.class);
    this.partition = partition;
    this.store = store;
    this.records = new StoreRecords(store, partition);
    this.position = position;
    this.isMaster = isMaster;
    this.masterPosition = masterPosition;
    this.others = others;
    this.nanoClock = nanoClock;
    this.damage = new Damage(partition);
  }

  /**
   * Wraps a Volume with this interceptor.
   *
   * @param position the applied log position that a reader sees; empty if the records are not a
   *     valid state
   * @param isMaster whether no other node can act for the partition now; thread-safe
   * @param masterPosition sends {@link VolumeCommand.GetPosition} to the master; fails, or yields a
   *     failure, if there is no reply
   * @param others reads the volume's other partitions with a given maximum age
   * @param nanoClock a monotonic clock
   */
  public static Behavior<VolumeCommand> before(
      Behavior<VolumeCommand> volume,
      PartitionId partition,
      Store store,
      Function<Reader, OptionalLong> position,
      BooleanSupplier isMaster,
      Supplier<CompletionStage<Result<Long>>> masterPosition,
      Function<Duration, Names.Others> others,
      LongSupplier nanoClock) {
    return Behaviors.intercept(
        () ->
            new MemberReads(
                partition, store, position, isMaster, masterPosition, others, nanoClock),
        volume);
  }

  @Override
  public Behavior<VolumeCommand> aroundReceive(
      TypedActorContext<VolumeCommand> context,
      VolumeCommand command,
      ReceiveTarget<VolumeCommand> volume) {
    switch (command) {
      case VolumeCommand.Relaxed r -> read(context, r);
      case VolumeCommand.GetPosition p -> tellPosition(p);
      case Heard h -> heard(context, h);
      case AskAgain a -> ask(context);
      default -> {
        return volume.apply(context, command);
      }
    }
    return Behaviors.same();
  }

  private void read(TypedActorContext<VolumeCommand> context, VolumeCommand.Relaxed relaxed) {
    long at = nanoClock.getAsLong();
    boolean newest = isMaster.getAsBoolean(); // must precede the snapshot
    try (Snapshot now = store.snapshot()) {
      OptionalLong here = position.apply(now);
      if (here.isEmpty()) {
        relaxed.refuse(Errno.EAGAIN, "this node is still receiving partition " + partition);
        return;
      }
      freshness.reached(here.getAsLong());
      if (newest) {
        // Needed if this node becomes the last member and loses mastership.
        freshness.heard(at, here.getAsLong());
      }
      boolean isNew = newest || freshness.isWithin(relaxed.maxAge().toNanos(), at);
      if (isNew || relaxed.maxAge().equals(VolumeCommand.Relaxed.ANY_AGE)) {
        answer(relaxed, new Namespace(partition, records.at(now)));
      } else {
        relaxed.refuse(Errno.EAGAIN, "partition " + partition + " may be stale on this node");
      }
      if (!newest && (!isNew || at - askedAt >= ASK.toNanos())) {
        askMaster(context);
      }
    } catch (StoreException e) {
      relaxed.refuse(Errno.EAGAIN, damage.met(e)); // another member may have it
    }
  }

  /** Answers a read, unless it hits a transaction's lock, which only the master can resolve. */
  private void answer(VolumeCommand.Relaxed relaxed, Namespace namespace) {
    Predicate<Result<?>> held =
        result -> {
          boolean isHeld = result instanceof Result.Failed<?> f && f.errno() == Errno.EBUSY;
          if (isHeld) {
            relaxed.refuse(Errno.EAGAIN, "partition " + partition + " is in a transaction");
          }
          return isHeld;
        };
    Names names = new Names(partition, others.apply(relaxed.maxAge()));
    switch (relaxed.read()) {
      case VolumeCommand.Lookup c -> names.lookup(namespace, c, held);
      case VolumeCommand.ReadDirectory c ->
          names.readDirectory(
              namespace.readDirectory(c.inode(), c.afterCookie(), c.maxEntries()),
              c.replyTo(),
              held);
      default -> Reads.answer(relaxed.read(), namespace);
    }
  }

  /** Keeps one poll in flight. A reader that arrives meanwhile may need a later poll. */
  private void askMaster(TypedActorContext<VolumeCommand> context) {
    wantedAt = nanoClock.getAsLong();
    if (asking) {
      askAgain = true;
    } else {
      ask(context);
    }
  }

  private void ask(TypedActorContext<VolumeCommand> context) {
    asking = true;
    askAgain = false;
    long now = nanoClock.getAsLong();
    askedAt = now;
    context
        .asJava()
        .pipeToSelf(
            masterPosition.get(),
            (position, failure) ->
                new Heard(
                    now,
                    failure == null
                        ? position
                        : Result.failed(Errno.EAGAIN, String.valueOf(failure.getMessage()))));
  }

  private void heard(TypedActorContext<VolumeCommand> context, Heard heard) {
    asking = false;
    if (heard.position() instanceof Result.Ok<Long>(Long position)) {
      freshness.heard(heard.askedAt(), position);
      if (askAgain) {
        ask(context);
      }
    } else if (nanoClock.getAsLong() - wantedAt < PERSISTS.toNanos()) {
      asking = true;
      context.asJava().scheduleOnce(PAUSE, context.asJava().getSelf(), new AskAgain());
    }
  }

  /** Replies with a position that covers everything acknowledged before the mastership check. */
  private void tellPosition(VolumeCommand.GetPosition question) {
    boolean newest = isMaster.getAsBoolean();
    try {
      OptionalLong here = position.apply(store);
      if (newest && here.isPresent()) {
        question.replyTo().tell(Result.ok(here.getAsLong()));
      } else {
        question.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
      }
    } catch (StoreException e) {
      question.refuse(Errno.EAGAIN, damage.met(e));
    }
  }
}

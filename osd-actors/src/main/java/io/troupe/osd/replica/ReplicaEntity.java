package io.troupe.osd.replica;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.Reference;
import io.troupe.actors.stream.Referral;
import io.troupe.actors.stream.Responder;
import io.troupe.actors.stream.Transfer;
import io.troupe.actors.time.TickClock;
import io.troupe.lsm.StoreException;
import io.troupe.osd.OsdSettings;
import io.troupe.osd.move.Question;
import io.troupe.osd.move.Rules;
import io.troupe.osd.store.Extract;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that runs a {@link ReplicaCore} on the disk dispatcher. Writes run inside the actor. A
 * small read runs on the same thread once the actor is idle, and larger reads run on other threads.
 */
public final class ReplicaEntity {
  /** The logger of an actor context would walk the stack once for each entity. */
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaEntity.class);

  static final String ELSEWHERE = "this OSD is not the replica set's master";

  /** Waking another thread costs more than a read of this size. */
  private static final int MAX_CARRIED_READ_BYTES = 128 << 10;

  /** Tells the entity to sync what it holds and stop. */
  public record Stop() implements ReplicaCommand.Local {}

  /**
   * Stops the entity through its shard, which buffers new messages for the next entity. A direct
   * stop would leave them unanswered.
   */
  public record Leave() implements ReplicaCommand.Local {}

  /** Starts the entity, which then resumes the unfinished work of its predecessor. */
  public record Wake() implements ReplicaCommand.Local {}

  private record ReadDone() implements ReplicaCommand.Local {}

  private record CommitDone(@Nullable Throwable failure) implements ReplicaCommand.Local {}

  private record Due() implements ReplicaCommand.Local {}

  private record GoOn() implements ReplicaCommand.Local {}

  private record CopyRead() implements ReplicaCommand.Local {}

  private record Paced(long ticket) implements ReplicaCommand.Local {}

  private record Copied(long ticket, long object, long bytes, Result<Long> result)
      implements ReplicaCommand.Local {}

  private record Answered(long ticket, Result<Long> result) implements ReplicaCommand.Local {}

  private record MoveDue(TickClock waited) implements ReplicaCommand.Local {}

  /**
   * The identity of a replica and its migration client.
   *
   * @param osd the OSD or set that the replica belongs to
   * @param servedSince the {@link System#nanoTime} at which this node began to serve that OSD or
   *     set, or reopened the file after it lost writes
   */
  public record Place(OsdId osd, FileId file, Elsewhere elsewhere, long servedSince) {
    /**
     * Restarts the replay grace period after a failed commit, because clients then replay as after
     * a restart.
     */
    Place opened(FileObjects objects, long now) {
      return objects.hasLostWrites() ? new Place(osd, file, elsewhere, now) : this;
    }
  }

  /** Tells whether this node is entitled to serve the data. */
  public interface Service {
    /** The state of unreplicated data on this node's own disk. */
    Service ALWAYS =
        new Service() {
          @Override
          public boolean serves() {
            return true;
          }

          @Override
          public boolean isOver() {
            return false;
          }
        };

    /** Whether this node may answer now. */
    boolean serves();

    /** Whether this node's in-memory state is obsolete. */
    boolean isOver();

    /** Returns a redirect to another replica, or empty if the range must be read locally. */
    default Optional<Reference> refer(Extract range, Referral reader) {
      return Optional.empty();
    }
  }

  /** Reads a file's state. */
  public interface Opener {
    /** May wait for the disk. */
    FileObjects open() throws StoreFailure;
  }

  private final ActorContext<ReplicaCommand> context;
  private final ReplicaCore core;
  private final FileObjects objects;
  private final Executor disk;
  private final Service service;
  private final Consumer<ActorRef<ReplicaCommand>> end;
  private final Optional<Place> place;
  private boolean stopping;

  private ReplicaEntity(
      ActorContext<ReplicaCommand> context,
      ReplicaCore core,
      FileObjects objects,
      Executor disk,
      Service service,
      Consumer<ActorRef<ReplicaCommand>> end,
      Optional<Place> place) {
    this.context = context;
    this.core = core;
    this.objects = objects;
    this.disk = disk;
    this.service = service;
    this.end = end;
    this.place = place;
  }

  /** Creates the entity of a file that cannot migrate. */
  public static Behavior<ReplicaCommand> create(
      Opener open,
      OsdSettings settings,
      Executor disk,
      Service service,
      Consumer<ActorRef<ReplicaCommand>> end) {
    return create(open, settings, disk, service, end, Optional.empty());
  }

  /**
   * Creates the entity of one file on this OSD.
   *
   * @param disk threads for reads
   * @param service whether this node may answer
   * @param end passivates an entity whose state is unreliable: sends it {@link Stop}, and routes
   *     later messages to its successor
   */
  public static Behavior<ReplicaCommand> create(
      Opener open,
      OsdSettings settings,
      Executor disk,
      Service service,
      Consumer<ActorRef<ReplicaCommand>> end,
      Optional<Place> place) {
    return Behaviors.setup(
        context -> {
          FileObjects objects;
          try {
            objects = open.open();
          } catch (StoreFailure e) {
            LOG.debug("replica={} event=open-failed", name(context), e);
            end.accept(context.getSelf());
            return unreadable(e);
          }
          return Behaviors.withTimers(
              timers -> {
                Around around = new Around(context, timers, disk, service, end);
                Others others =
                    place
                        .map(p -> p.opened(objects, System.nanoTime()))
                        .<Others>map(p -> new Ways(context, timers, disk, p))
                        .orElse(Others.NONE);
                ReplicaCore core = new ReplicaCore(objects, settings, around, others, Rules.ALL);
                ReplicaEntity entity =
                    new ReplicaEntity(context, core, objects, disk, service, end, place);
                core.begin();
                return Behaviors.receive(ReplicaCommand.class)
                    .onSignal(PostStop.class, s -> entity.stopped())
                    .onAnyMessage(entity::receive)
                    .build();
              });
        });
  }

  /** Refuses all requests because the file could not be opened. The next entity tries again. */
  private static Behavior<ReplicaCommand> unreadable(StoreFailure why) {
    return Behaviors.receive(ReplicaCommand.class)
        .onAnyMessage(
            command -> {
              if (command instanceof Stop) {
                return Behaviors.stopped();
              }
              refuse(command, why.errno(), why.detail());
              return Behaviors.same();
            })
        .build();
  }

  private static String name(ActorContext<ReplicaCommand> context) {
    return context.getSelf().path().name();
  }

  private Behavior<ReplicaCommand> receive(ReplicaCommand command) {
    boolean isAsked =
        command instanceof ObjectTask
            || command instanceof BatchTask
            || !(command instanceof ReplicaCommand.Local);
    if (isAsked && !service.serves()) {
      refuse(command, Errno.EREMCHG, ELSEWHERE);
      if (service.isOver()) {
        end.accept(context.getSelf());
      }
      return Behaviors.same();
    }
    switch (command) {
      case ObjectTask t -> core.take(new ReplicaRequest.Transfer(t));
      case BatchTask b ->
          disk.execute(new BatchExecution(objects, b, service::serves, this::onDisk)::run);
      case ReplicaCommand.Sync s -> core.take(new ReplicaRequest.Sync(s.soon(), s.replyTo()::tell));
      case ReplicaCommand.Truncate t ->
          core.take(
              new ReplicaRequest.Truncate(
                  t.truncateEpoch(), t.sizeBytes(), t.location(), t.replyTo()::tell));
      case ReplicaCommand.Delete d -> core.take(new ReplicaRequest.Delete(d.replyTo()::tell));
      case ReplicaCommand.DeleteFiles d -> disk.execute(() -> deleteOthers(d));
      case ReplicaCommand.Describe d -> core.take(new ReplicaRequest.Describe(d.replyTo()::tell));
      case ReplicaCommand.FindExtents f
          when f.checks() && place.isPresent() && objects.residence() instanceof Residence.Gone g ->
          place.get().elsewhere().check(g.to(), place.get().file(), f);
      case ReplicaCommand.FindExtents f when f.checks() ->
          disk.execute(() -> f.replyTo().tell(check(f.fromObject())));
      case ReplicaCommand.FindExtents f ->
          core.take(new ReplicaRequest.FindExtents(f.fromObject(), f.replyTo()::tell));
      case ReplicaCommand.CopyRange c ->
          refuse(c, Errno.EOPNOTSUPP, "server-side copy is not available on this node");
      case ReplicaCommand.Free f -> LOG.warn("event=unknown message={}", f);
      case ReplicaCommand.Move m -> core.take(new ReplicaRequest.Move(m.to(), m.replyTo()::tell));
      case ReplicaCommand.Receive r ->
          core.take(
              new ReplicaRequest.Receive(
                  r.number(), r.truncateEpoch(), r.from(), r.replyTo()::tell));
      case ReplicaCommand.Keep k ->
          core.take(
              new ReplicaRequest.Keep(
                  k.number(), k.truncateEpoch(), k.places(), k.former(), k.replyTo()::tell));
      case ReplicaCommand.SyncOf s ->
          core.take(new ReplicaRequest.SyncOf(s.former(), s.replyTo()::tell));
      case ReplicaCommand.GetSyncedEnd g ->
          core.take(new ReplicaRequest.GetSyncedEnd(g.replyTo()::tell));
      case ReplicaCommand.CheckCopy c -> refuse(c, Errno.EINVAL, "this is a file, not a segment");
      case ReplicaCommand.Discard d ->
          core.take(new ReplicaRequest.Discard(d.number(), d.from(), d.replyTo()::tell));
      case CopyRead r -> core.copyRead();
      case Paced p -> core.paced(p.ticket());
      case Copied c -> core.copied(c.ticket(), c.object(), c.bytes(), c.result());
      case Answered a -> core.answered(a.ticket(), a.result());
      case MoveDue d -> core.moveIsDue(Duration.ofMillis(d.waited().millis()));
      case ReadDone d -> core.readDone();
      case CommitDone d -> core.commitDone(d.failure());
      case Due d -> core.due();
      case GoOn g -> core.goOn();
      case Wake w -> {}
      case Leave l -> end.accept(context.getSelf());
      case Stop s -> {
        stopping = true;
        core.stop();
      }
      case ReplicaCommand.Local other -> LOG.warn("event=unknown message={}", other);
    }
    return stopping && core.isAtRest() ? Behaviors.stopped() : Behaviors.same();
  }

  private void onDisk(Duration delay, Runnable work) {
    (delay.isZero()
            ? disk
            : CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, disk))
        .execute(work);
  }

  private void deleteOthers(ReplicaCommand.DeleteFiles command) {
    var unused =
        objects
            .deleteOthers(command.inodes())
            .thenAccept(deleted -> command.replyTo().tell(Result.ok(deleted)));
  }

  /**
   * Verifies the file's data. It reads only the index, so it can run concurrently with other
   * requests.
   */
  private Result<ReplicaExtents> check(long from) {
    try {
      return Result.ok(objects.check(from));
    } catch (StoreFailure e) {
      return Result.failed(e.errno(), e.detail());
    }
  }

  /** Also called if the entity fails with an exception. */
  private Behavior<ReplicaCommand> stopped() {
    core.left();
    return Behaviors.same();
  }

  /** Fails a command, if it expects a reply. */
  public static void refuse(ReplicaCommand command, Errno why, String detail) {
    if (command instanceof BatchTask b) {
      refuse(b.carrier(), why, detail);
      return;
    }
    if (command instanceof ObjectTask t) {
      t.answer().failed(why, detail);
      return;
    }
    Errno errno = why == Errno.EREMCHG ? Errno.EBUSY : why; // all releases understand EBUSY
    switch (command) {
      case ReplicaCommand.Sync s -> s.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Truncate t -> t.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Delete d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.DeleteFiles d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Describe d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.FindExtents f -> f.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Move m -> m.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Receive r -> r.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Keep k -> k.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.SyncOf s -> s.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Discard d -> d.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.CopyRange c -> c.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.GetSyncedEnd g -> g.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.CheckCopy c -> c.replyTo().tell(Result.failed(errno, detail));
      case ReplicaCommand.Free f -> {}
      case ReplicaCommand.Local other -> {}
    }
  }

  /** Executes the core's effects. */
  private record Around(
      ActorContext<ReplicaCommand> context,
      TimerScheduler<ReplicaCommand> timers,
      Executor disk,
      Service service,
      Consumer<ActorRef<ReplicaCommand>> end)
      implements ReplicaCore.Surroundings {
    @Override
    public boolean refers(Extract range, Referral reader, Responder answer) {
      Optional<Reference> elsewhere = service.refer(range, reader);
      if (elsewhere.isEmpty()) {
        return false;
      }
      if (answer.begin()) {
        if (service.serves()) { // the redirected read takes effect at this check
          answer.failed(Errno.EREMOTE, elsewhere.get().encode());
        } else {
          answer.failed(Errno.EREMCHG, ELSEWHERE);
        }
      }
      return true;
    }

    @Override
    public void read(Extract range, Responder answer) {
      ActorRef<ReplicaCommand> self = context.getSelf();
      Runnable read =
          () -> {
            try {
              if (!answer.begin()) {
                return; // the client has given up, so skip the disk access
              }
              MemorySegment scratch = Scratch.ofThisThread().asSlice(0, range.scratchBytes());
              MemorySegment bytes = range.read(scratch);
              if (service.serves()) {
                Transfer with = range.answer();
                answer.read(bytes, with.incarnation(), (int) with.end(), with.rank());
              } else {
                answer.failed(Errno.EREMCHG, ELSEWHERE); // a new master may have newer data
              }
            } catch (StoreFailure e) {
              answer.failed(e.errno(), e.detail());
            } finally {
              self.tell(new ReadDone());
            }
          };
      if (range.scratchBytes() <= MAX_CARRIED_READ_BYTES) {
        CarryingThread.readLast(read, disk);
      } else {
        disk.execute(read);
      }
    }

    @Override
    public void follow(CompletionStage<Void> commit) {
      ActorRef<ReplicaCommand> self = context.getSelf();
      var unused = commit.whenComplete((nothing, failure) -> self.tell(new CommitDone(failure)));
    }

    @Override
    public void wakeAfter(Duration delay) {
      timers.startSingleTimer(Due.class, new Due(), delay);
    }

    @Override
    public void giveWay() {
      context.getSelf().tell(new GoOn());
    }

    @Override
    public void failed(Throwable why) {
      if (isOfTheDisk(why)) { // already logged once for all files
        LOG.debug("replica={} event=commit-failed", name(context), why);
      } else {
        LOG.error("replica={} event=commit-failed", name(context), why);
      }
      end.accept(context.getSelf());
    }

    private static boolean isOfTheDisk(Throwable why) {
      Throwable root =
          why instanceof CompletionException && why.getCause() != null ? why.getCause() : why;
      return root instanceof StoreFailure
          || root instanceof StoreException
          || root instanceof IOException;
    }

    @Override
    public void gaveUp(int objects) {
      LOG.error(
          "replica={} event=unsynced-data-lost objects={} cause=no-room", name(context), objects);
    }
  }

  /** Sends migration requests and delivers their results to the entity as messages. */
  private static final class Ways implements Others {
    /** An entity is passivated after a few minutes without messages. */
    private static final long AWAKE_NANOS = Duration.ofSeconds(10).toNanos();

    private final ActorRef<ReplicaCommand> self;
    private final TimerScheduler<ReplicaCommand> timers;
    private final Executor disk;
    private final Place place;
    private long wokenAt = System.nanoTime();

    Ways(
        ActorContext<ReplicaCommand> context,
        TimerScheduler<ReplicaCommand> timers,
        Executor disk,
        Place place) {
      this.self = context.getSelf();
      this.timers = timers;
      this.disk = disk;
      this.place = place;
    }

    @Override
    public void copy(Copy copy) {
      if (System.nanoTime() - wokenAt > AWAKE_NANOS) {
        wokenAt = System.nanoTime();
        place.elsewhere().wake(place.osd(), place.file());
      }
      place
          .elsewhere()
          .copy(
              place.file(),
              copy,
              disk,
              () -> self.tell(new CopyRead()),
              (ticket, object, bytes, result) ->
                  self.tell(new Copied(ticket, object, bytes, result)));
    }

    @Override
    public void pace(long ticket, long bytes) {
      var unused = place.elsewhere().pace(bytes).thenRun(() -> self.tell(new Paced(ticket)));
    }

    @Override
    public void ask(long ticket, Question question) {
      var unused =
          place
              .elsewhere()
              .ask(place, question)
              .thenAccept(result -> self.tell(new Answered(ticket, result)));
    }

    @Override
    public void passOn(Residence.Gone where, ReplicaRequest request) {
      place.elsewhere().passOn(where, place.file(), request);
    }

    @Override
    public void wakeMoveAfter(Duration delay) {
      timers.startSingleTimer(
          MoveDue.class, new MoveDue(new TickClock(delay, System::nanoTime)), delay);
    }
  }
}

package io.troupe.osd.replica;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.Noted;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectStreamClient;
import io.troupe.actors.stream.Transfer;
import io.troupe.osd.move.MoveCore;
import io.troupe.osd.move.Pace;
import io.troupe.osd.move.Question;
import io.troupe.osd.store.ObjectExport;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Sends the migration requests of this node's Replica entities to other OSDs and to MRCs. Entities
 * may start before it is connected. Thread-safe.
 */
public final class Elsewhere {
  /** Leaves bandwidth for clients on a 1 Gbit/s network. */
  private static final long BYTES_PER_SECOND = 64L << 20;

  /**
   * The buffer memory of all transfers together. Transfers that clients wait for may use twice as
   * much.
   */
  private static final long BYTES_AT_ONCE = 32L << 20;

  /** The same as the timeout of a client's attempt. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  /** The target's disk may be busy, and it may have to purge old objects first. */
  private static final Duration SLOW = Duration.ofSeconds(20);

  /**
   * The time for clients to replay the writes that a killed OSD has lost. They poll that OSD every
   * five seconds, but not the migration's target.
   */
  private static final long REWRITTEN_NANOS = Duration.ofSeconds(15).toNanos();

  /** Limits the memory for reads that are forwarded from the old location. */
  private static final int PASSED_ON_BYTES = 64 << 20;

  private record Ways(
      Entities entities, Registry registry, ObjectStreamClient streams, long since) {}

  private final Pace pace;
  private final Semaphore passedOn = new Semaphore(PASSED_ON_BYTES);
  private volatile @Nullable Ways ways;

  /** Creates a client with the given rate limit. */
  public Elsewhere(long bytesPerSecond) {
    this.pace =
        new Pace(Math.min(bytesPerSecond, BYTES_PER_SECOND), BYTES_AT_ONCE, System.nanoTime());
  }

  /** Provides the connections to other nodes. */
  public void connect(Entities entities, Registry registry, ObjectStreamClient streams) {
    ways = new Ways(entities, registry, streams, System.nanoTime());
  }

  private static <T> Result<T> unconnected() {
    return Result.failed(Errno.EBUSY, "the OSD has just been started");
  }

  /** Keeps a migrating entity from being passivated as idle. */
  void wake(OsdId osd, FileId file) {
    Ways w = ways;
    if (w != null) {
      w.entities().tellHere(osd, file, new ReplicaEntity.Wake());
    }
  }

  // ---- object requests

  private CompletionStage<Result<Transfer>> transfer(
      OsdId to, ObjectRequest request, MemorySegment memory) {
    Ways w = ways;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    Optional<StreamEndpoint> endpoint =
        w.entities()
            .nodeOf(to)
            .flatMap(w.registry().view()::service)
            .filter(ServiceStatus::online)
            .flatMap(s -> s.record().stream());
    return endpoint.isEmpty()
        ? CompletableFuture.completedFuture(
            Result.failed(Errno.ETIMEDOUT, "OSD " + to + " is offline"))
        : w.streams()
            .transfer(endpoint.get(), request.of(to.set()), memory, PATIENCE)
            .thenApply(Elsewhere::orLater);
  }

  /** Maps EREMCHG to EBUSY, because another member of the set is about to become master. */
  private static <T> Result<T> orLater(Result<T> answer) {
    return answer instanceof Result.Failed<T>(Errno errno, String detail) && errno == Errno.EREMCHG
        ? Result.failed(Errno.EBUSY, detail)
        : answer;
  }

  /**
   * Forwards a read from a client that uses the old location. The reply carries the incarnation
   * that the client knows, because the target has all writes that this OSD acknowledged.
   */
  private void read(Residence.Gone from, ObjectTask task) {
    if (!task.answer().begin()) {
      return;
    }
    int length = task.request().lengthBytes();
    if (!passedOn.tryAcquire(length)) {
      task.answer().failed(Errno.EBUSY, "too many reads are being forwarded");
      return;
    }
    Arena arena = Arena.ofShared();
    MemorySegment memory = arena.allocate(length);
    var unused =
        transfer(from.to(), task.request().with(Optional.empty()), memory)
            .exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e.getMessage())))
            .thenAccept(
                result -> {
                  switch (result) {
                    case Result.Ok<Transfer>(Transfer t) ->
                        task.answer().read(memory, from.last().incarnation(), (int) t.end(), 0);
                    case Result.Failed<Transfer>(Errno errno, String detail) ->
                        // Clients retry after EBUSY.
                        task.answer()
                            .failed(errno == Errno.ETIMEDOUT ? Errno.EBUSY : errno, detail);
                  }
                  arena.close();
                  passedOn.release(length);
                });
  }

  /**
   * Reads an object locally and writes it to the target.
   *
   * @param read runs when the local read has ended and the object may be written again
   * @param done receives the target's incarnation
   */
  void copy(FileId file, Others.Copy copy, Executor disk, Runnable read, Copied done) {
    long room = copy.sizeBytes();
    if (!pace.enter(room, copy.urgent())) {
      read.run();
      done.by(
          copy.ticket(),
          copy.object(),
          0,
          Result.failed(Errno.EDQUOT, "other migrations hold all transfer buffers"));
      return;
    }
    disk.execute(
        () -> {
          Arena arena = Arena.ofShared();
          CompletionStage<Result<Long>> sent;
          try {
            sent = send(file, copy, copy.read(arena.allocate(Math.max(1, room), 4096)));
          } catch (StoreFailure e) {
            sent = CompletableFuture.completedFuture(Result.failed(e.errno(), e.detail()));
          } finally {
            read.run();
          }
          var unused =
              sent.exceptionally(e -> Result.failed(Errno.EBUSY, String.valueOf(e.getMessage())))
                  .thenAccept(
                      result -> {
                        arena.close();
                        pace.leave(room);
                        done.by(copy.ticket(), copy.object(), room, result);
                      });
        });
  }

  /** Receives the result of a transfer. */
  interface Copied {
    void by(long ticket, long object, long bytes, Result<Long> incarnation);
  }

  /** Charges copied bytes to the rate limit, and completes when it allows more. */
  CompletionStage<Done> pace(long bytes) {
    Duration wait = pace.take(bytes, System.nanoTime());
    return new CompletableFuture<Done>()
        .completeOnTimeout(Done.DONE, wait.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Sends all ranges in parallel. Fails if any range fails, or if the replies have different
   * incarnations.
   */
  private CompletionStage<Result<Long>> send(
      FileId file, Others.Copy copy, List<ObjectExport.Range> ranges) {
    if (ranges.stream().anyMatch(r -> r.kind() == ObjectExport.Kind.LOST) && !canSendLostBlocks()) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EIO, "the file has a damaged block; upgrade all nodes to move it"));
    }
    CompletionStage<Result<Long>> sent = null;
    for (ObjectExport.Range range : ranges) {
      CompletionStage<Result<Long>> one =
          transfer(copy.to(), copy.request(file, range), range.bytes())
              .thenApply(result -> result.map(Transfer::incarnation));
      sent = sent == null ? one : sent.thenCombine(one, Elsewhere::both);
    }
    return sent == null // the object has only holes
        ? ask(copy.to(), file, r -> new ReplicaCommand.Sync(true, r), Synced::incarnation)
        : sent;
  }

  private boolean canSendLostBlocks() {
    Ways w = ways;
    return w != null && w.registry().view().protocol() >= Protocol.RESILIENCE;
  }

  static Result<Long> both(Result<Long> one, Result<Long> other) {
    if (one instanceof Result.Ok<Long> && other instanceof Result.Ok<Long> && !one.equals(other)) {
      return Result.failed(Errno.ESTALE, "the target OSD has restarted");
    }
    return one instanceof Result.Ok<Long> ? other : one;
  }

  // ---- messages

  private <T, R> CompletionStage<Result<R>> ask(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Function<T, R> answer) {
    Ways w = ways;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    CompletionStage<Result<T>> asked = w.entities().ask(osd, file, command, SLOW);
    return asked
        .thenApply(result -> result.map(answer))
        .exceptionally(e -> Result.failed(Errno.ETIMEDOUT, "OSD " + osd + " does not answer"));
  }

  private static long done(Done done) {
    return 0;
  }

  /** Sends a migration request. A decommissioned target counts as having no data. */
  CompletionStage<Result<Long>> ask(ReplicaEntity.Place place, Question question) {
    OsdId here = place.osd();
    FileId file = place.file();
    return switch (question) {
      case Question.Receive q when mayBeWrittenAgain(place) ->
          CompletableFuture.completedFuture(
              Result.failed(Errno.EBUSY, "clients may still replay lost writes"));
      case Question.Receive q ->
          isGivenUp(q.to())
              ? CompletableFuture.completedFuture(
                  Result.failed(Errno.EIO, "OSD " + q.to() + " was decommissioned"))
              : ask(
                  q.to(),
                  file,
                  r ->
                      new ReplicaCommand.Receive(
                          q.number(), q.truncateEpoch(), r, Optional.of(here)),
                  Elsewhere::done);
      case Question.Truncate q ->
          ask(
              q.to(),
              file,
              r -> new ReplicaCommand.Truncate(q.epoch(), q.sizeBytes(), q.location(), r),
              Elsewhere::done);
      case Question.Sync q ->
          ask(q.to(), file, r -> new ReplicaCommand.Sync(false, r), Synced::incarnation);
      case Question.Keep q ->
          ask(
              q.to(),
              file,
              r ->
                  new ReplicaCommand.Keep(
                      q.number(), q.truncateEpoch(), q.places(), q.withThis(here), r),
              Elsewhere::done);
      case Question.Discard q ->
          isGivenUp(q.to())
              ? CompletableFuture.completedFuture(Result.ok(0L))
              : ask(
                  q.to(),
                  file,
                  r -> new ReplicaCommand.Discard(q.number(), r, Optional.of(here)),
                  Elsewhere::done);
      case Question.Delete q ->
          isGivenUp(q.to())
              ? CompletableFuture.completedFuture(Result.ok(0L))
              : ask(q.to(), file, ReplicaCommand.Delete::new, Elsewhere::done);
      case Question.Tell q -> tell(here, file);
    };
  }

  private boolean mayBeWrittenAgain(ReplicaEntity.Place place) {
    Ways w = ways;
    long now = System.nanoTime();
    return w == null
        || now - w.since() < REWRITTEN_NANOS
        || now - place.servedSince() < REWRITTEN_NANOS;
  }

  private boolean isGivenUp(OsdId osd) {
    Ways w = ways;
    return w != null && !osd.isSet() && w.registry().isGivenUp(osd.node());
  }

  private CompletionStage<Result<Long>> tell(OsdId here, FileId file) {
    Ways w = ways;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    if (w.registry().view().volume(file.volume()).isEmpty()) {
      return isGone(w.registry(), file);
    }
    CompletionStage<Result<Noted>> asked =
        w.entities().ask(file, r -> new FileCommand.Moved(here, r), SLOW);
    return asked
        .thenApply(result -> result.map(noted -> noted.isOpen() ? MoveCore.OPEN : 0L))
        .exceptionally(e -> Result.failed(Errno.ETIMEDOUT, "the MRC does not answer"));
  }

  /**
   * Asks the DIR whether the volume was removed, in which case no MRC would report the file as
   * deleted.
   */
  private static CompletionStage<Result<Long>> isGone(Registry registry, FileId file) {
    return registry
        .refresh()
        .thenApply(
            view ->
                view.volume(file.volume()).isEmpty()
                    ? Result.<Long>failed(Errno.ENOENT, "volume " + file.volume() + " is gone")
                    : Result.<Long>failed(Errno.EAGAIN, "the volume was just created"))
        .exceptionally(e -> Result.failed(Errno.ETIMEDOUT, "the DIR does not answer"));
  }

  /** Forwards an integrity check to the OSD that now has the data. */
  void check(OsdId to, FileId file, ReplicaCommand.FindExtents asked) {
    var unused =
        this.<ReplicaExtents, ReplicaExtents>ask(
                to, file, r -> new ReplicaCommand.FindExtents(asked.fromObject(), r, true), e -> e)
            .thenAccept(asked.replyTo()::tell);
  }

  /** Forwards a request to the OSD that now has the data. */
  void passOn(Residence.Gone where, FileId file, ReplicaRequest request) {
    OsdId to = where.to();
    switch (request) {
      case ReplicaRequest.Transfer t -> read(where, t.task());
      case ReplicaRequest.Truncate t ->
          passOn(
              to,
              file,
              t,
              r -> new ReplicaCommand.Truncate(t.epoch(), t.sizeBytes(), t.location(), r));
      case ReplicaRequest.Describe d -> passOn(to, file, d, ReplicaCommand.Describe::new);
      case ReplicaRequest.FindExtents f ->
          passOn(to, file, f, r -> new ReplicaCommand.FindExtents(f.fromObject(), r));
      case ReplicaRequest.Sync s -> throw new IllegalArgumentException("cannot be forwarded");
      case ReplicaRequest.SyncOf _, ReplicaRequest.GetSyncedEnd _ ->
          throw new IllegalArgumentException("cannot be forwarded");
      case ReplicaRequest.Delete d -> throw new IllegalArgumentException("must also run locally");
      case ReplicaRequest.Move m -> throw new IllegalArgumentException("cannot be forwarded");
      case ReplicaRequest.Receive r -> throw new IllegalArgumentException("cannot be forwarded");
      case ReplicaRequest.Keep k -> throw new IllegalArgumentException("cannot be forwarded");
      case ReplicaRequest.Discard d -> throw new IllegalArgumentException("cannot be forwarded");
    }
  }

  private <T> void passOn(
      OsdId to,
      FileId file,
      ReplicaRequest.Asked<T> request,
      Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    var unused =
        this.<T, T>ask(to, file, command, t -> t)
            .thenAccept(
                result ->
                    request
                        .answer()
                        .accept(
                            result instanceof Result.Failed<T>(Errno errno, String detail)
                                    && errno == Errno.ETIMEDOUT
                                ? Result.failed(Errno.EAGAIN, detail)
                                : result));
  }
}

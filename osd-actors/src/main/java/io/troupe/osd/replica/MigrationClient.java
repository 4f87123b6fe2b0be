package io.troupe.osd.replica;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.MigrationThrottle;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.transport.ObjectStreamClient;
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
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Sends the migration requests of this node's Replica entities to other OSDs and to MRCs. Entities
 * may start before it is connected. Thread-safe.
 */
public final class MigrationClient {
  /** Leaves bandwidth for clients on a 1 Gbit/s network. */
  private static final long BYTES_PER_SECOND = 64L << 20;

  /**
   * The buffer memory of all transfers together. Transfers that clients wait for may use twice as
   * much.
   */
  private static final long MAX_BYTES_IN_FLIGHT = 32L << 20;

  /** The same as the timeout of a client's attempt. */
  private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(10);

  /** The target's disk may be busy, and it may have to purge old objects first. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

  /**
   * The time for clients to replay the writes that a killed OSD has lost. They poll that OSD every
   * five seconds, but not the migration's target.
   */
  private static final long REPLAY_GRACE_NANOS = Duration.ofSeconds(15).toNanos();

  /** Limits the memory for reads that are forwarded from the old location. */
  private static final int MAX_FORWARDED_BYTES = 64 << 20;

  private record Transports(
      Entities entities, ClusterViewCache dirViewCache, ObjectStreamClient streams, long since) {}

  private final MigrationThrottle migrationThrottle;
  private final Semaphore forwardedBytes = new Semaphore(MAX_FORWARDED_BYTES);
  private volatile @Nullable Transports transports;
  private volatile ToIntFunction<FileId> speedPercent = file -> 100;

  /** Creates a client with the given rate limit. */
  public MigrationClient(long bytesPerSecond) {
    this.migrationThrottle =
        new MigrationThrottle(
            Math.min(bytesPerSecond, BYTES_PER_SECOND), MAX_BYTES_IN_FLIGHT, System.nanoTime());
  }

  /** Provides the connections to other nodes. */
  public void connect(
      Entities entities, ClusterViewCache dirViewCache, ObjectStreamClient streams) {
    transports = new Transports(entities, dirViewCache, streams, System.nanoTime());
  }

  private static <T> Result<T> unconnected() {
    return Result.failed(Errno.EBUSY, "the OSD is still starting; try again");
  }

  /** Keeps a migrating entity from being passivated as idle. */
  void wake(OsdId osd, FileId file) {
    Transports w = transports;
    if (w != null) {
      w.entities().tellHere(osd, file, new ReplicaEntity.Wake());
    }
  }

  // ---- object requests

  private CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId to, ObjectRequest request, MemorySegment memory) {
    Transports w = transports;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    Optional<StreamEndpoint> endpoint =
        w.entities()
            .nodeOf(to.store())
            .flatMap(w.dirViewCache().view()::service)
            .filter(RegisteredNode::online)
            .flatMap(s -> s.record().stream());
    return endpoint.isEmpty()
        ? CompletableFuture.completedFuture(
            Result.failed(Errno.ETIMEDOUT, "OSD " + to.store() + " is offline"))
        : w.streams()
            .transfer(endpoint.get(), request.inSet(to.set()), memory, TRANSFER_TIMEOUT)
            .thenApply(MigrationClient::masterChangeAsBusy);
  }

  /** Maps EREMCHG to EBUSY, because another member of the set is about to become master. */
  private static <T> Result<T> masterChangeAsBusy(Result<T> answer) {
    return answer instanceof Result.Failed<T>(Errno errno, String detail) && errno == Errno.EREMCHG
        ? Result.failed(Errno.EBUSY, detail)
        : answer;
  }

  /**
   * Forwards a read from a client that uses the old location. The reply carries the incarnation
   * that the client knows, because the target has all writes that this OSD acknowledged.
   */
  private void read(MigrationState.Migrated from, ObjectRequestWithPayload task) {
    if (!task.responder().begin()) {
      return;
    }
    int length = task.request().lengthBytes();
    if (!forwardedBytes.tryAcquire(length)) {
      task.responder()
          .failed(
              Errno.EBUSY, "too many reads of migrated files are being forwarded to other OSDs");
      return;
    }
    Arena arena = Arena.ofShared();
    MemorySegment memory = arena.allocate(length);
    var unused =
        transfer(
                from.to(),
                new ObjectRequest.Read(
                        task.request().target(), task.request().extent(), Optional.empty())
                    .inPart(from.to().part()),
                memory)
            .exceptionally(e -> Result.failed(Errno.EIO, String.valueOf(e.getMessage())))
            .thenAccept(
                result -> {
                  switch (result) {
                    case Result.Ok<ObjectIoResult>(ObjectIoResult t) ->
                        task.responder().ok(memory, t.forwardedBy(from.last().incarnation()));
                    case Result.Failed<ObjectIoResult>(Errno errno, String detail) ->
                        // Clients retry after EBUSY.
                        task.responder()
                            .failed(errno == Errno.ETIMEDOUT ? Errno.EBUSY : errno, detail);
                  }
                  arena.close();
                  forwardedBytes.release(length);
                });
  }

  /**
   * Reads an object locally and writes it to the target.
   *
   * @param read runs when the local read has ended and the object may be written again
   * @param done receives the target's incarnation
   */
  void copy(
      FileId file,
      MigrationTransport.ObjectTransfer objectTransfer,
      Executor disk,
      Runnable read,
      CopyCallback done) {
    long bufferBytes = objectTransfer.sizeBytes();
    if (!migrationThrottle.tryAcquire(bufferBytes, objectTransfer.urgent())) {
      read.run();
      done.onCopied(
          objectTransfer.ticket(),
          objectTransfer.object(),
          0,
          Result.failed(Errno.EDQUOT, "other migrations hold all transfer buffers"));
      return;
    }
    disk.execute(
        () -> {
          Arena arena = Arena.ofShared();
          CompletionStage<Result<Long>> sent;
          try {
            sent =
                send(
                    file,
                    objectTransfer,
                    objectTransfer.read(arena.allocate(Math.max(1, bufferBytes), 4096)));
          } catch (ObjectStoreException e) {
            sent = CompletableFuture.completedFuture(Result.failed(e.errno(), e.detail()));
          } finally {
            read.run();
          }
          var unused =
              sent.exceptionally(e -> Result.failed(Errno.EBUSY, String.valueOf(e.getMessage())))
                  .thenAccept(
                      result -> {
                        arena.close();
                        migrationThrottle.release(bufferBytes);
                        done.onCopied(
                            objectTransfer.ticket(), objectTransfer.object(), bufferBytes, result);
                      });
        });
  }

  /** Receives the result of a transfer. */
  interface CopyCallback {
    void onCopied(long ticket, long object, long bytes, Result<Long> incarnation);
  }

  /** Limits the selected migrations to a percentage of the rate. */
  public void slowDown(Predicate<FileId> yields, int percent) {
    speedPercent = file -> yields.test(file) ? percent : 100;
  }

  /** Charges copied bytes to the rate limit, and completes when it allows more. */
  CompletionStage<Done> pace(FileId file, long bytes) {
    Duration wait =
        migrationThrottle.charge(bytes * 100 / speedPercent.applyAsInt(file), System.nanoTime());
    return new CompletableFuture<Done>()
        .completeOnTimeout(Done.DONE, wait.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Sends all ranges in parallel. Fails if any range fails, or if the replies have different
   * incarnations.
   */
  private CompletionStage<Result<Long>> send(
      FileId file,
      MigrationTransport.ObjectTransfer objectTransfer,
      List<MigrationBlockReader.Range> ranges) {
    if (ranges.stream().anyMatch(r -> r.kind() == MigrationBlockReader.Kind.LOST)
        && !canSendLostBlocks()) {
      return CompletableFuture.completedFuture(
          Result.failed(
              Errno.EIO,
              "the file has a damaged block, and can migrate only after all nodes are upgraded"));
    }
    CompletionStage<Result<Long>> sent = null;
    for (MigrationBlockReader.Range range : ranges) {
      CompletionStage<Result<Long>> one =
          transfer(objectTransfer.to(), objectTransfer.request(file, range), range.bytes())
              .thenApply(result -> result.map(ObjectIoResult::incarnation));
      sent = sent == null ? one : sent.thenCombine(one, MigrationClient::combine);
    }
    return sent == null // the object has only holes
        ? ask(
            objectTransfer.to(),
            file,
            r -> new ReplicaCommand.Sync(true, r),
            DataSyncReply::incarnation)
        : sent;
  }

  private boolean canSendLostBlocks() {
    Transports w = transports;
    return w != null && ClusterFeature.RESILIENCE.isEnabled(w.dirViewCache().view());
  }

  static Result<Long> combine(Result<Long> one, Result<Long> other) {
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
    Transports w = transports;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    CompletionStage<Result<T>> remoteCall =
        w.entities().ask(osd, file.whole(), command, REQUEST_TIMEOUT);
    return remoteCall
        .thenApply(result -> result.map(answer))
        .exceptionally(
            e -> Result.failed(Errno.ETIMEDOUT, "OSD " + osd.store() + " does not answer"));
  }

  /** Asks a replica to delete its file. */
  CompletionStage<Result<Done>> delete(OsdId osd, FileId file) {
    return this.<Done, Done>ask(osd, file, ReplicaCommand.Delete::new, done -> done);
  }

  private static long done(Done done) {
    return 0;
  }

  /** Sends a migration request. A decommissioned target counts as having no data. */
  CompletionStage<Result<Long>> ask(
      ReplicaEntity.MigrationContext migrationContext, OutgoingMigrationRequest migrationRequest) {
    FileId file = migrationContext.file();
    OsdId localOsd = migrationContext.osd().inPart(file.part());
    return switch (migrationRequest) {
      case OutgoingMigrationRequest.PrepareTarget q when isInReplayGrace(migrationContext) ->
          CompletableFuture.completedFuture(
              Result.failed(
                  Errno.EBUSY,
                  "the migration must wait: clients may still resend writes that the OSD lost"));
      case OutgoingMigrationRequest.PrepareTarget q ->
          isDecommissioned(q.to())
              ? CompletableFuture.completedFuture(
                  Result.failed(Errno.EIO, "OSD " + q.to().store() + " was decommissioned"))
              : ask(
                  q.to(),
                  file,
                  r ->
                      new ReplicaCommand.Receive(
                          q.number(),
                          q.truncateEpoch(),
                          r,
                          Optional.of(localOsd),
                          q.newestSnapshot()),
                  MigrationClient::done);
      case OutgoingMigrationRequest.Truncate q ->
          ask(
              q.to(),
              file,
              r -> new ReplicaCommand.Truncate(q.epoch(), q.sizeBytes(), q.location(), r),
              MigrationClient::done);
      case OutgoingMigrationRequest.Sync q ->
          ask(q.to(), file, r -> new ReplicaCommand.Sync(false, r), DataSyncReply::incarnation);
      case OutgoingMigrationRequest.TakeOwnership q ->
          ask(
              q.to(),
              file,
              r ->
                  new ReplicaCommand.Keep(
                      q.number(),
                      q.truncateEpoch(),
                      q.places(),
                      q.formerOsdsIncluding(localOsd),
                      r,
                      q.fences()),
              MigrationClient::done);
      case OutgoingMigrationRequest.Discard q ->
          isDecommissioned(q.to())
              ? CompletableFuture.completedFuture(Result.ok(0L))
              : ask(
                  q.to(),
                  file,
                  r -> new ReplicaCommand.Discard(q.number(), r, Optional.of(localOsd)),
                  MigrationClient::done);
      case OutgoingMigrationRequest.Delete q ->
          isDecommissioned(q.to())
              ? CompletableFuture.completedFuture(Result.ok(0L))
              : ask(q.to(), file, ReplicaCommand.Delete::new, MigrationClient::done);
      case OutgoingMigrationRequest.NotifyMrc q -> notifyMrc(localOsd, file);
    };
  }

  boolean isInReplayGrace(ReplicaEntity.MigrationContext migrationContext) {
    Transports w = transports;
    long now = System.nanoTime();
    return w == null
        || now - w.since() < REPLAY_GRACE_NANOS
        || now - migrationContext.servedSince() < REPLAY_GRACE_NANOS;
  }

  private boolean isDecommissioned(OsdId osd) {
    Transports w = transports;
    return w != null && !osd.isSet() && w.dirViewCache().isDecommissioned(osd.store().node());
  }

  private CompletionStage<Result<Long>> notifyMrc(OsdId localOsd, FileId file) {
    Transports w = transports;
    if (w == null) {
      return CompletableFuture.completedFuture(unconnected());
    }
    if (w.dirViewCache().view().volume(file.volume()).isEmpty()) {
      return checkVolumeRemoved(w.dirViewCache(), file);
    }
    CompletionStage<Result<FileLocationUpdateAck>> remoteCall =
        w.entities().ask(file.whole(), r -> new FileCommand.Moved(localOsd, r), REQUEST_TIMEOUT);
    return remoteCall
        .thenApply(result -> result.map(ack -> ack.isOpen() ? MigrationStateMachine.OPEN : 0L))
        .exceptionally(e -> Result.failed(Errno.ETIMEDOUT, "the MRC does not answer"));
  }

  /**
   * Asks the DIR whether the volume was removed, in which case no MRC would report the file as
   * deleted.
   */
  private static CompletionStage<Result<Long>> checkVolumeRemoved(
      ClusterViewCache dirViewCache, FileId file) {
    return dirViewCache
        .refresh()
        .thenApply(
            view ->
                view.volume(file.volume()).isEmpty()
                    ? Result.<Long>failed(Errno.ENOENT, "volume " + file.volume() + " is gone")
                    : Result.<Long>failed(
                        Errno.EAGAIN, "this OSD does not know the newly created volume yet"))
        .exceptionally(e -> Result.failed(Errno.ETIMEDOUT, "the DIR does not answer"));
  }

  /** Forwards an integrity check to the OSD that now has the data. */
  void check(MigrationState.Migrated where, FileId file, ReplicaCommand.FindExtents remoteCall) {
    var unused =
        this.<ReplicaExtents, ReplicaExtents>ask(
                where.targetOf(remoteCall.fromObject()),
                file,
                r -> new ReplicaCommand.FindExtents(remoteCall.fromObject(), r, true, true),
                e -> e.below(where.endOfRange(remoteCall.fromObject())))
            .thenAccept(remoteCall.replyTo()::tell);
  }

  /** Forwards a request to the OSD that now has the data. */
  void forward(MigrationState.Migrated where, FileId file, ReplicaRequest request) {
    OsdId to = where.to();
    switch (request) {
      case ReplicaRequest.ObjectIo t -> read(where, t.task());
      case ReplicaRequest.Truncate t ->
          forward(
              to,
              file,
              t,
              r ->
                  new ReplicaCommand.Truncate(
                      t.epoch(), t.sizeBytes(), t.location(), r, t.lastSnapshot(), t.nextEpoch()));
      case ReplicaRequest.Describe d -> forward(to, file, d, ReplicaCommand.Describe::new);
      case ReplicaRequest.FindExtents f ->
          forward(to, file, f, r -> new ReplicaCommand.FindExtents(f.fromObject(), r, false, true));
      default -> throw new IllegalArgumentException("cannot be forwarded: " + request);
    }
  }

  private <T> void forward(
      OsdId to,
      FileId file,
      ReplicaRequest.WithResult<T> request,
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

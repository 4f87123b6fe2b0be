package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.FileLocationUpdateAck;
import io.troupe.gateway.fs.SimTransferResponder;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.osd.migration.MigrationStateMachine;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Carries the migration requests of one simulated Replica entity, in place of {@link
 * MigrationClient}.
 */
public final class SimMigrationTransport implements MigrationTransport {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The rest of the cluster. Every message may be lost. */
  public interface Network {
    void send(Runnable arrives);

    Optional<SimOsd> runningOsd(OsdId id);

    void tellMrc(FileId file, FileCommand command);
  }

  /** The entity. Its events are dropped once it has been replaced. */
  interface Entity {
    void soon(Consumer<PerFileRequestScheduler> event);

    void after(Duration delay, Consumer<PerFileRequestScheduler> event);
  }

  private final OsdId self;
  private final FileId file;
  private final Network network;
  private final Entity entity;
  private int timers;

  SimMigrationTransport(OsdId self, FileId file, Network network, Entity entity) {
    this.self = self.inPart(file.part());
    this.file = file;
    this.network = network;
    this.entity = entity;
  }

  /** Passes the first reply, or a timeout, to the entity. */
  private <T> Consumer<Result<T>> expect(Consumer<Result<T>> answer) {
    AtomicBoolean isAnswered = new AtomicBoolean();
    Consumer<Result<T>> once =
        result -> {
          if (!isAnswered.getAndSet(true)) {
            answer.accept(result);
          }
        };
    entity.after(TIMEOUT, core -> once.accept(Result.failed(Errno.ETIMEDOUT, "no reply")));
    return result -> network.send(() -> entity.soon(core -> once.accept(result)));
  }

  private <T> void tell(
      OsdId to, Function<ActorRef<Result<T>>, ReplicaCommand> command, Consumer<Result<T>> answer) {
    ReplicaCommand sent = command.apply(SimActorRefs.to(expect(answer)));
    network.send(
        () ->
            network
                .runningOsd(to.store())
                .ifPresent(osd -> osd.tell(file.inPart(to.part()), sent)));
  }

  private void transfer(
      OsdId to,
      ObjectRequest request,
      MemorySegment memory,
      Consumer<Result<ObjectIoResult>> answer) {
    CompletableFuture<Result<ObjectIoResult>> reply = new CompletableFuture<>();
    var unused = reply.thenAccept(expect(answer));
    entity.after(TIMEOUT, core -> reply.cancel(false));
    MemorySegment payload = request.kind() == ObjectRequest.Kind.READ ? MemorySegment.NULL : memory;
    network.send(
        () ->
            network
                .runningOsd(to.store())
                .ifPresent(
                    osd ->
                        osd.transfer(
                            request, payload, new SimTransferResponder(request, memory, reply))));
  }

  @Override
  public void copy(ObjectTransfer object) {
    Consumer<Result<Long>> copied =
        result ->
            entity.soon(
                core -> core.copied(object.ticket(), object.object(), object.sizeBytes(), result));
    entity.soon(
        core -> {
          try {
            send(object, object.read(MemorySegment.ofArray(new byte[object.sizeBytes()])), copied);
          } catch (ObjectStoreException e) {
            copied.accept(Result.failed(e.errno(), e.detail()));
          }
          core.copyRead();
        });
  }

  private void send(
      ObjectTransfer object,
      List<MigrationBlockReader.Range> ranges,
      Consumer<Result<Long>> copied) {
    if (ranges.isEmpty()) {
      sync(object.to(), true, copied);
    }
    List<Result<Long>> replies = new ArrayList<>();
    for (MigrationBlockReader.Range range : ranges) {
      transfer(
          object.to(),
          object.request(file, range),
          range.bytes(),
          reply -> {
            replies.add(reply.map(ObjectIoResult::incarnation));
            if (replies.size() == ranges.size()) {
              copied.accept(replies.stream().reduce(MigrationClient::combine).orElseThrow());
            }
          });
    }
  }

  private void sync(OsdId to, boolean soon, Consumer<Result<Long>> answer) {
    this.<DataSyncReply>tell(
        to,
        r -> new ReplicaCommand.Sync(soon, r),
        reply -> answer.accept(reply.map(DataSyncReply::incarnation)));
  }

  @Override
  public void pace(long ticket, long bytes) {
    entity.soon(core -> core.paced(ticket));
  }

  @Override
  public void ask(long ticket, OutgoingMigrationRequest request) {
    Consumer<Result<Long>> answer =
        result -> entity.soon(core -> core.onMigrationReply(ticket, result));
    Consumer<Result<Done>> done = result -> answer.accept(result.map(d -> 0L));
    OsdId to = request.to();
    switch (request) {
      case OutgoingMigrationRequest.PrepareTarget q ->
          tell(
              to,
              r ->
                  new ReplicaCommand.Receive(
                      q.number(), q.truncateEpoch(), r, Optional.of(self), q.newestSnapshot()),
              done);
      case OutgoingMigrationRequest.Truncate q ->
          tell(
              to,
              r -> new ReplicaCommand.Truncate(q.epoch(), q.sizeBytes(), q.location(), r),
              done);
      case OutgoingMigrationRequest.Sync _ -> sync(to, false, answer);
      case OutgoingMigrationRequest.TakeOwnership q ->
          tell(
              to,
              r ->
                  new ReplicaCommand.Keep(
                      q.number(),
                      q.truncateEpoch(),
                      q.places(),
                      q.formerOsdsIncluding(self),
                      r,
                      q.fences()),
              done);
      case OutgoingMigrationRequest.Discard q ->
          tell(to, r -> new ReplicaCommand.Discard(q.number(), r, Optional.of(self)), done);
      case OutgoingMigrationRequest.Delete _ -> tell(to, ReplicaCommand.Delete::new, done);
      case OutgoingMigrationRequest.NotifyMrc _ -> {
        Consumer<Result<FileLocationUpdateAck>> reply =
            expect(
                result ->
                    answer.accept(
                        result.map(ack -> ack.isOpen() ? MigrationStateMachine.OPEN : 0L)));
        network.tellMrc(file.whole(), new FileCommand.Moved(self, SimActorRefs.to(reply)));
      }
    }
  }

  @Override
  public void forward(MigrationState.Migrated where, ReplicaRequest request) {
    switch (request) {
      case ReplicaRequest.ObjectIo io -> forwardRead(where, io.task());
      case ReplicaRequest.Truncate t ->
          forward(
              where.to(),
              t,
              r ->
                  new ReplicaCommand.Truncate(
                      t.epoch(), t.sizeBytes(), t.location(), r, t.lastSnapshot(), t.nextEpoch()));
      case ReplicaRequest.FindExtents f ->
          forward(
              where.to(), f, r -> new ReplicaCommand.FindExtents(f.fromObject(), r, false, true));
      default -> throw new AssertionError("cannot be forwarded: " + request);
    }
  }

  private <T> void forward(
      OsdId to,
      ReplicaRequest.WithResult<T> request,
      Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    tell(
        to,
        command,
        result ->
            request
                .answer()
                .accept(
                    result instanceof Result.Failed<T> f && f.errno() == Errno.ETIMEDOUT
                        ? Result.failed(Errno.EAGAIN, f.detail())
                        : result));
  }

  private void forwardRead(MigrationState.Migrated where, ObjectRequestWithPayload task) {
    MemorySegment memory = MemorySegment.ofArray(new byte[task.request().lengthBytes()]);
    transfer(
        where.to(),
        new ObjectRequest.Read(task.request().target(), task.request().extent(), Optional.empty())
            .inPart(where.to().part()),
        memory,
        result -> {
          switch (result) {
            case Result.Ok<ObjectIoResult>(ObjectIoResult read) ->
                task.responder().ok(memory, read.forwardedBy(where.last().incarnation()));
            case Result.Failed<ObjectIoResult> f ->
                task.responder()
                    .failed(f.errno() == Errno.ETIMEDOUT ? Errno.EBUSY : f.errno(), f.detail());
          }
        });
  }

  @Override
  public void wakeMoveAfter(Duration delay) {
    int timer = ++timers;
    entity.after(
        delay,
        core -> {
          if (timer == timers) {
            core.onMigrationTimer(delay);
          }
        });
  }
}

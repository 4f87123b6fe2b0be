package io.troupe.osd.replica;

import static io.troupe.osd.replica.ReplicaEntity.NOT_MASTER_MESSAGE;
import static io.troupe.osd.replica.ReplicaEntity.refuse;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.stream.ReadRedirectRequestFields;
import io.troupe.actors.time.StallExcludingClock;
import io.troupe.lsm.StoreException;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.replica.ReplicaEntity.MigrationContext;
import io.troupe.osd.replica.ReplicaEntity.Passivate;
import io.troupe.osd.replica.ReplicaEntity.Stop;
import io.troupe.osd.replica.ReplicaEntity.Wake;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the commands of a recovered {@link ReplicaEntity} to its {@link PerFileRequestScheduler},
 * and executes the scheduler's effects. Writes run inside the actor. A small read runs on the same
 * thread once the actor is idle, and larger reads run on other threads.
 */
final class ReplicaCommandHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaEntity.class);

  /** Waking another thread costs more than a read of this size. */
  private static final int MAX_INLINE_READ_BYTES = 128 << 10;

  /** The MRC asks again for the files that take longer. */
  private static final long MAX_DELETE_WAIT_MILLIS = 250;

  private record ReadDone() implements ReplicaCommand.Local {}

  private record CommitDone(@Nullable Throwable failure) implements ReplicaCommand.Local {}

  private record CommitTimer() implements ReplicaCommand.Local {}

  private record Resume() implements ReplicaCommand.Local {}

  private record CopyRead() implements ReplicaCommand.Local {}

  private record Paced(long ticket) implements ReplicaCommand.Local {}

  private record Copied(long ticket, long object, long bytes, Result<Long> result)
      implements ReplicaCommand.Local {}

  private record MigrationReply(long ticket, Result<Long> result) implements ReplicaCommand.Local {}

  private record MigrationTimer(StallExcludingClock waited) implements ReplicaCommand.Local {}

  private final ActorContext<ReplicaCommand> context;
  private final PerFileRequestScheduler core;
  private final FileDataHandle objects;
  private final ObjectStore objectStore;
  private final Executor disk;
  private final GroupLeadershipTerm leadership;
  private final Consumer<ActorRef<ReplicaCommand>> passivate;
  private final Optional<MigrationContext> migrationContext;
  private boolean stopping;

  /**
   * Creates the handler.
   *
   * @param isPersisted whether the entity persists the commit in flight, and so reports its end
   */
  ReplicaCommandHandler(
      ReplicaEntity.Environment environment, FileDataHandle objects, BooleanSupplier isPersisted) {
    ObjectStoreWithLeadership store = environment.store();
    TimerScheduler<ReplicaCommand> timers = environment.timers();
    this.context = environment.context();
    this.objects = objects;
    this.objectStore = store.files();
    this.disk = environment.disk();
    this.leadership = store.leadership();
    this.passivate = environment.passivate();
    this.migrationContext = environment.migrationContext();
    this.core =
        new PerFileRequestScheduler(
            objects,
            store.settings(),
            new ActorEffects(
                context, timers, disk, leadership, store.redirector(), passivate, isPersisted),
            EnumSet.allOf(WriteSequenceTracker.ReplaySafetyRule.class),
            migrationContext
                .map(p -> p.opened(objects, System.nanoTime()))
                .<MigrationTransport>map(p -> new ActorMigrationTransport(context, timers, disk, p))
                .orElse(MigrationTransport.NONE),
            MigrationSafetyRules.ALL);
  }

  PerFileRequestScheduler core() {
    return core;
  }

  /** Whether the entity was told to stop, and has no work left. */
  boolean isFinished() {
    return stopping && core.isIdle();
  }

  private static String name(ActorContext<ReplicaCommand> context) {
    return context.getSelf().path().name();
  }

  void receive(ReplicaCommand command) {
    boolean isRequest =
        command instanceof ObjectRequestWithPayload
            || command instanceof SmallIoBatchRequest
            || !(command instanceof ReplicaCommand.Local);
    if (isRequest && !leadership.serves()) {
      refuse(command, Errno.EREMCHG, NOT_MASTER_MESSAGE);
      if (leadership.hasEnded()) {
        passivate.accept(context.getSelf());
      }
      return;
    }
    switch (command) {
      case ObjectRequestWithPayload t -> core.submit(new ReplicaRequest.ObjectIo(t));
      case SmallIoBatchRequest b ->
          disk.execute(
              new SmallFileBatchExecutor(objects, b, leadership::serves, this::onDisk)::run);
      case ReplicaCommand.Sync s ->
          core.submit(new ReplicaRequest.Sync(s.soon(), s.replyTo()::tell));
      case ReplicaCommand.Truncate t -> core.submit(ReplicaRequest.Truncate.of(t));
      case ReplicaCommand.RuleOutTruncate r -> core.submit(ReplicaRequest.RuleOutTruncate.of(r));
      case ReplicaCommand.Fence f
          when f.mayBeShared()
              && migrationContext.filter(c -> c.migrationClient().isInReplayGrace(c)).isPresent() ->
          refuse(f, Errno.EBUSY, "clients may still resend writes that the OSD lost");
      case ReplicaCommand.Fence f -> core.submit(ReplicaRequest.Fence.of(f));
      case ReplicaCommand.Snapshots s ->
          disk.execute(() -> objects.versions().ofStore().execute(s.request()));
      case ReplicaCommand.GetFreeSpace g -> disk.execute(() -> g.replyTo().tell(freeBytes()));
      case ReplicaCommand.TrimVersions t -> core.submit(ReplicaRequest.TrimVersions.of(t));
      case ReplicaCommand.Coding _,
          ReplicaCommand.GetStripeHealth _,
          ReplicaCommand.GetShardSpace _ ->
          refuse(command, Errno.EINVAL, "a request about coding was sent to a regular file");
      case ReplicaCommand.ListVolumes l ->
          refuse(l, Errno.EINVAL, "a request for a whole store was sent to a regular file");
      case ReplicaCommand.FindSnapshotExtents f ->
          core.submit(
              new ReplicaRequest.FindSnapshotExtents(
                  f.snapshot(), f.since(), f.fromObject(), f.replyTo()::tell));
      case ReplicaCommand.Delete d -> core.submit(new ReplicaRequest.Delete(d.replyTo()::tell));
      case ReplicaCommand.DeleteFiles d -> disk.execute(() -> deleteOthers(d));
      case ReplicaCommand.Describe d -> core.submit(new ReplicaRequest.Describe(d.replyTo()::tell));
      case ReplicaCommand.FindExtents f
          when f.checks()
              && migrationContext.isPresent()
              && objects.migrationState() instanceof MigrationState.Migrated g ->
          migrationContext.get().migrationClient().check(g, migrationContext.get().file(), f);
      case ReplicaCommand.FindExtents f when f.checks() ->
          disk.execute(() -> f.replyTo().tell(check(f.fromObject())));
      // The client would take the objects of other spans for holes.
      case ReplicaCommand.FindExtents f when !f.knowsSpans() && !objects.fences().isEmpty() ->
          refuse(f, Errno.EAGAIN, LayoutFence.UPGRADE_NEEDED);
      case ReplicaCommand.FindExtents f
          when !f.knowsSpans() && objects.migrationState() instanceof MigrationState.Migrated ->
          refuse(f, Errno.EAGAIN, "the data has migrated to another OSD");
      case ReplicaCommand.FindExtents f ->
          core.submit(new ReplicaRequest.FindExtents(f.fromObject(), f.replyTo()::tell));
      case ReplicaCommand.CopyRange c ->
          refuse(c, Errno.EOPNOTSUPP, "server-side copy is not available on this node");
      case ReplicaCommand.Free f -> LOG.warn("event=unknown message={}", f);
      case ReplicaCommand.Move m ->
          core.submit(new ReplicaRequest.Move(m.to(), m.replyTo()::tell, m.splits()));
      case ReplicaCommand.Receive r ->
          core.submit(
              new ReplicaRequest.PrepareTarget(
                  r.number(), r.truncateEpoch(), r.from(), r.newestSnapshot(), r.replyTo()::tell));
      case ReplicaCommand.Keep k ->
          core.submit(
              new ReplicaRequest.TakeOwnership(
                  k.number(),
                  k.truncateEpoch(),
                  k.places(),
                  k.former(),
                  k.fences(),
                  k.replyTo()::tell));
      case ReplicaCommand.SyncOf s ->
          core.submit(new ReplicaRequest.SyncOfFormerOsd(s.former(), s.replyTo()::tell));
      case ReplicaCommand.GetSyncedEnd g ->
          core.submit(new ReplicaRequest.GetSyncedEnd(g.replyTo()::tell));
      case ReplicaCommand.CheckCopy c ->
          refuse(c, Errno.EINVAL, "a request for a segment replica was sent to a regular file");
      case ReplicaCommand.Discard d ->
          core.submit(new ReplicaRequest.Discard(d.number(), d.from(), d.replyTo()::tell));
      case CopyRead r -> core.copyRead();
      case Paced p -> core.paced(p.ticket());
      case Copied c -> core.copied(c.ticket(), c.object(), c.bytes(), c.result());
      case MigrationReply a -> core.onMigrationReply(a.ticket(), a.result());
      case MigrationTimer d -> core.onMigrationTimer(Duration.ofMillis(d.waited().millis()));
      case ReadDone d -> core.readDone();
      case CommitDone d -> core.commitDone(d.failure());
      case CommitTimer d -> core.onTimer();
      case Resume g -> core.resume();
      case Wake w -> {}
      case Passivate l -> passivate.accept(context.getSelf());
      case Stop s -> {
        stopping = true;
        core.stop();
      }
      case ReplicaCommand.Local other -> LOG.warn("event=unknown message={}", other);
    }
  }

  private Result<Long> freeBytes() {
    try {
      return Result.ok(objectStore.freeBytes());
    } catch (IOException e) {
      return Result.failed(Errno.EIO, "cannot determine the free space: " + e.getMessage());
    }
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
            .thenCompose(deleted -> deleteThroughEntities(command.inodes(), deleted))
            .thenAccept(deleted -> command.replyTo().tell(Result.ok(deleted)));
  }

  /** Saves the MRC a request for each file whose entity is running. Returns all deleted files. */
  private CompletionStage<List<Long>> deleteThroughEntities(List<Long> wanted, List<Long> deleted) {
    Set<Long> done = ConcurrentHashMap.newKeySet();
    done.addAll(deleted);
    CompletableFuture<?>[] replies =
        wanted.stream()
            .filter(inode -> !done.contains(inode))
            .flatMap(
                inode ->
                    migrationContext.stream()
                        .map(
                            c ->
                                c.migrationClient()
                                    .delete(c.osd(), new FileId(c.file().volume(), inode))
                                    .thenApply(
                                        result ->
                                            result instanceof Result.Ok<Done> && done.add(inode))
                                    .toCompletableFuture()))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(replies)
        .orTimeout(MAX_DELETE_WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .handle((_, _) -> List.copyOf(done));
  }

  /**
   * Verifies the file's data. It reads only the index, so it can run concurrently with other
   * requests.
   */
  private Result<ReplicaExtents> check(long from) {
    try {
      return Result.ok(objects.check(from));
    } catch (ObjectStoreException e) {
      return Result.failed(e.errno(), e.detail());
    }
  }

  /** Executes the core's effects. */
  private record ActorEffects(
      ActorContext<ReplicaCommand> context,
      TimerScheduler<ReplicaCommand> timers,
      Executor disk,
      GroupLeadershipTerm leadership,
      ObjectStoreWithLeadership.ReadRedirector redirector,
      Consumer<ActorRef<ReplicaCommand>> passivate,
      BooleanSupplier isPersisted)
      implements PerFileRequestScheduler.ReplicaEffects {
    @Override
    public boolean tryRedirect(
        ObjectReadPlan range, ReadRedirectRequestFields reader, ObjectResponder answer) {
      Optional<ReadRedirect> redirectTarget = redirector.redirect(range, reader);
      if (redirectTarget.isEmpty()) {
        return false;
      }
      if (answer.begin()) {
        if (leadership.serves()) { // the redirected read takes effect at this check
          answer.failed(Errno.EREMOTE, redirectTarget.get().encode());
        } else {
          answer.failed(Errno.EREMCHG, NOT_MASTER_MESSAGE);
        }
      }
      return true;
    }

    @Override
    public void read(ObjectReadPlan range, ObjectResponder answer) {
      ActorRef<ReplicaCommand> self = context.getSelf();
      Runnable read =
          () -> {
            try {
              if (!answer.begin()) {
                return; // the client has given up, so skip the disk access
              }
              MemorySegment scratch =
                  ThreadLocalReadBuffer.ofThisThread().asSlice(0, range.scratchBytes());
              MemorySegment bytes = range.read(scratch);
              if (leadership.serves()) {
                answer.ok(bytes, range.replyMetadata());
              } else {
                answer.failed(
                    Errno.EREMCHG, NOT_MASTER_MESSAGE); // a new master may have newer data
              }
            } catch (ObjectStoreException e) {
              answer.failed(e.errno(), e.detail());
            } finally {
              self.tell(new ReadDone());
            }
          };
      if (range.scratchBytes() <= MAX_INLINE_READ_BYTES) {
        CallerRunsThread.readInlineOrInPool(read, disk);
      } else {
        disk.execute(read);
      }
    }

    @Override
    public void watchCommit(CompletionStage<Void> commit) {
      if (isPersisted.getAsBoolean()) {
        return;
      }
      ActorRef<ReplicaCommand> self = context.getSelf();
      var unused = commit.whenComplete((nothing, failure) -> self.tell(new CommitDone(failure)));
    }

    @Override
    public void wakeAfter(Duration delay) {
      timers.startSingleTimer(CommitTimer.class, new CommitTimer(), delay);
    }

    @Override
    public void scheduleResume() {
      context.getSelf().tell(new Resume());
    }

    @Override
    public void failed(Throwable why) {
      if (isStorageFailure(why)) { // already logged once for all files
        LOG.debug("replica={} event=commit-failed", name(context), why);
      } else {
        LOG.error("replica={} event=commit-failed", name(context), why);
      }
      passivate.accept(context.getSelf());
    }

    private static boolean isStorageFailure(Throwable why) {
      Throwable root =
          why instanceof CompletionException && why.getCause() != null ? why.getCause() : why;
      return root instanceof ObjectStoreException
          || root instanceof StoreException
          || root instanceof IOException;
    }

    @Override
    public void unsyncedDataDropped(int objects) {
      LOG.error(
          "replica={} event=unsynced-data-lost objects={} cause=no-room", name(context), objects);
    }
  }

  /** Sends migration requests and delivers their results to the entity as messages. */
  private static final class ActorMigrationTransport implements MigrationTransport {
    /** An entity is passivated after a few minutes without messages. */
    private static final long KEEP_ALIVE_NANOS = Duration.ofSeconds(10).toNanos();

    private final ActorRef<ReplicaCommand> self;
    private final TimerScheduler<ReplicaCommand> timers;
    private final Executor disk;
    private final MigrationContext migrationContext;
    private long wokenAt = System.nanoTime();

    ActorMigrationTransport(
        ActorContext<ReplicaCommand> context,
        TimerScheduler<ReplicaCommand> timers,
        Executor disk,
        MigrationContext migrationContext) {
      this.self = context.getSelf();
      this.timers = timers;
      this.disk = disk;
      this.migrationContext = migrationContext;
    }

    @Override
    public void copy(ObjectTransfer objectTransfer) {
      if (System.nanoTime() - wokenAt > KEEP_ALIVE_NANOS) {
        wokenAt = System.nanoTime();
        migrationContext.migrationClient().wake(migrationContext.osd(), migrationContext.file());
      }
      migrationContext
          .migrationClient()
          .copy(
              migrationContext.file(),
              objectTransfer,
              disk,
              () -> self.tell(new CopyRead()),
              (ticket, object, bytes, result) ->
                  self.tell(new Copied(ticket, object, bytes, result)));
    }

    @Override
    public void pace(long ticket, long bytes) {
      var unused =
          migrationContext
              .migrationClient()
              .pace(migrationContext.file(), bytes)
              .thenRun(() -> self.tell(new Paced(ticket)));
    }

    @Override
    public void ask(long ticket, OutgoingMigrationRequest migrationRequest) {
      var unused =
          migrationContext
              .migrationClient()
              .ask(migrationContext, migrationRequest)
              .thenAccept(result -> self.tell(new MigrationReply(ticket, result)));
    }

    @Override
    public void forward(MigrationState.Migrated where, ReplicaRequest request) {
      migrationContext.migrationClient().forward(where, migrationContext.file(), request);
    }

    @Override
    public void wakeMoveAfter(Duration delay) {
      timers.startSingleTimer(
          MigrationTimer.class,
          new MigrationTimer(new StallExcludingClock(delay, System::nanoTime)),
          delay);
    }
  }
}

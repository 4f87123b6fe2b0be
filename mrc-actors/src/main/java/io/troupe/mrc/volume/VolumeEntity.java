package io.troupe.mrc.volume;

import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.CellId;
import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.metrics.ClientActivity;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.ProposalException;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.PlacementPolicy;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The Volume entity: the actor of a {@link ServedPartition}. It serves for as long as it has its
 * partition's {@link Tenure}, whose epoch every event carries, and replaces a failed committer.
 */
public final class VolumeEntity {
  /**
   * The epoch of an unreplicated partition's writes. A log created later never uses it, and so
   * refuses writes that were still in flight. A lease epoch would not do, since it may equal a log
   * epoch.
   */
  public static final Epoch WITHOUT_LOG = new Epoch(1);

  private static final Duration FORGET_INTERVAL = Duration.ofHours(6);

  /** A transaction takes a few milliseconds unless a node has failed. */
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

  private static final int MAX_STASHED = 10_000;

  /** A command that runs without waiting for recovery. */
  interface Upkeep extends VolumeCommand.Local {}

  /** Tells the entity to stop. */
  public record Stop() implements Upkeep {}

  /**
   * Wakes the entity when it may serve, so that background work resumes without a client request.
   */
  public record Begin() implements Upkeep {}

  private record Leased(LeaseReply reply) implements Upkeep {}

  private record Renew() implements Upkeep {}

  /** From the reaper: all OSDs have deleted the file's objects. */
  record Reaped(long inode) implements VolumeCommand.Local {}

  /** From the reaper: requests a notification when all earlier commits are synced. */
  record SyncForReaper() implements VolumeCommand.Local {}

  /**
   * From the reaper: an orphan still exists. Only the Volume notifies the File entity, so that the
   * message follows any opens that the Volume forwards.
   */
  record Nameless(long inode) implements VolumeCommand.Local {}

  /** Starts the deletion of old stored outcomes. */
  private record ForgetOutcomes() implements VolumeCommand.Local {}

  /** The grace period for reporting open files has ended. */
  private record GraceOver() implements VolumeCommand.Local {}

  /** Resumes stalled transactions. */
  private record Look() implements VolumeCommand.Local {}

  private final ActorContext<VolumeCommand> context;
  private final PartitionId partition;
  private final VolumeSettings settings;
  private final ActorRef<Reaper.Command> reaper;
  private final ServedPartition served;
  private final Journal journal;
  private final Batches batches;
  private final Destruction destruction;
  private final Forgetting forgetting;

  private final boolean hasNeighbours;

  private final Tenure tenure;

  /** The epoch in which the entity began to serve. */
  private final Epoch epoch;

  private boolean stopping;

  private VolumeEntity(
      ActorContext<VolumeCommand> context,
      PartitionId partition,
      VolumeSettings settings,
      Entities entities,
      Store store,
      PlacementPolicy policy,
      DirectoryPlacement directories,
      Tenure tenure,
      Clock clock) {
    this.context = context;
    this.partition = partition;
    this.settings = settings;
    this.tenure = tenure;
    this.epoch = tenure.epoch();
    this.hasNeighbours = !directories.equals(DirectoryPlacement.WITH_PARENT);
    StoreRecords records = new StoreRecords(store, partition);
    this.reaper =
        context.spawn(
            Reaper.create(
                partition,
                new Namespace(partition, records),
                context.getSelf(),
                entities,
                settings),
            "reaper",
            Props.empty().withDispatcherSameAsParent());
    this.journal =
        new Journal(context, partition, () -> tenure.room(store.hasRoom()), records, reaper);
    Surroundings around =
        new NodeSurroundings(context, partition, entities, settings.requestTimeout());
    this.served =
        new ServedPartition(
            partition,
            settings,
            records,
            new Placing(partition, records, Registry.get(context.getSystem()), policy),
            directories,
            tenure,
            clock,
            new Incarnation(epoch, around.random()),
            around,
            journal);
    this.batches = served.batches();
    this.destruction = new Destruction(served.namespace(), served::change, around, reaper);
    this.forgetting = new Forgetting(served::change, around, clock);
  }

  /**
   * Creates the entity of one partition on this node.
   *
   * @param directories chooses the partition of a new directory; {@link
   *     DirectoryPlacement#WITH_PARENT} if there is only one
   * @param group present if the partition is replicated
   * @param alone otherwise, whether this node may still serve it without a log
   */
  public static Behavior<VolumeCommand> create(
      PartitionId partition,
      VolumeSettings settings,
      Entities entities,
      Store store,
      PlacementPolicy policy,
      DirectoryPlacement directories,
      Optional<GroupTenure> group,
      BooleanSupplier alone,
      Clock clock) {
    return Behaviors.withStash(
        MAX_STASHED,
        stash ->
            Behaviors.setup(
                context ->
                    Behaviors.withTimers(
                        timers -> {
                          context.setLoggerName(VolumeEntity.class);
                          ActorRef<LeaseReply> replies =
                              context.messageAdapter(LeaseReply.class, Leased::new);
                          Tenure tenure =
                              group.isPresent()
                                  ? group.get()
                                  : new SoleTenure(
                                      partition,
                                      clock,
                                      () -> acquire(partition, settings, entities, replies),
                                      alone);
                          Supplier<VolumeEntity> entity =
                              () ->
                                  new VolumeEntity(
                                      context,
                                      partition,
                                      settings,
                                      entities,
                                      store,
                                      policy,
                                      directories,
                                      tenure,
                                      clock);
                          tenure.claim();
                          timers.startTimerWithFixedDelay(
                              new Renew(), settings.leaseDuration().dividedBy(3));
                          return waiting(
                              partition, tenure, entity, new Early(stash, clock), timers);
                        })));
  }

  private static void acquire(
      PartitionId partition,
      VolumeSettings settings,
      Entities entities,
      ActorRef<LeaseReply> replies) {
    CellId cell = CellId.ofPartition(partition);
    entities.tellHere(cell, new LeaseCommand.Acquire(cell, settings.leaseDuration(), replies));
  }

  /** Waits for leadership. Nothing starts before that, since the records may be stale. */
  private static Behavior<VolumeCommand> waiting(
      PartitionId partition,
      Tenure tenure,
      Supplier<VolumeEntity> entity,
      Early early,
      TimerScheduler<VolumeCommand> timers) {
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case Leased leased -> tenure.leased(leased.reply());
            case Renew r -> {
              tenure.claim();
              early.dropOld();
            }
            case Stop s -> {
              return Behaviors.stopped();
            }
            case Begin b -> {}
            default -> {
              if (!tenure.keepsEarly() && tenure.epoch().equals(Epoch.NONE)) {
                refuse(partition, command);
              } else {
                early.add(command);
              }
            }
          }
          return tenure.epoch().equals(Epoch.NONE)
              ? Behaviors.same()
              : early.replay(entity.get().begin(timers));
        });
  }

  // ---- leadership

  private Behavior<VolumeCommand> begin(TimerScheduler<VolumeCommand> timers) {
    context.getLog().info("partition={} epoch={} event=serving", partition, epoch.number());
    followDirectory();
    reaper.tell(new Reaper.Begin());
    timers.startTimerWithFixedDelay(new ForgetOutcomes(), Duration.ZERO, FORGET_INTERVAL);
    if (hasNeighbours) {
      timers.startTimerWithFixedDelay(new Look(), Duration.ZERO, LOOK_INTERVAL);
    }
    if (served.namespace().isInitialized()) {
      timers.startSingleTimer(new GraceOver(), settings.reopenGrace());
    } else {
      graceOver(); // A new volume has no open files.
    }
    return serving();
  }

  private static void refuse(PartitionId partition, VolumeCommand command) {
    if (command instanceof VolumeCommand.Asked asked) {
      asked.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
    }
  }

  /**
   * Stops, because another node may have served, so in-memory state and later replies are invalid.
   */
  private Behavior<VolumeCommand> ended() {
    context.getLog().info("partition={} epoch={} event=ended", partition, epoch.number());
    String why = "partition " + partition + " is changing its master";
    batches.giveUp(why);
    destruction.answer(Result.failed(Errno.EAGAIN, why));
    return Behaviors.stopped();
  }

  // ---- serving

  private Behavior<VolumeCommand> serving() {
    return Behaviors.receive(VolumeCommand.class)
        .onAnyMessage(this::receive)
        .onSignal(Terminated.class, this::committerEnded)
        .onSignal(PostStop.class, signal -> stopped())
        .build();
  }

  private Behavior<VolumeCommand> receive(VolumeCommand command) {
    if (!tenure.continues(epoch)) {
      refuse(partition, command);
      return ended();
    }
    switch (command) {
      case Upkeep u -> carryOut(u);
      case VolumeCommand.Destroy c when !tenure.mayRead() -> refuse(partition, c);
      case VolumeCommand.Destroy c ->
          batches.whenCertain(
              () -> destruction.begin(c.replyTo()),
              Optional.of(why -> c.refuse(Errno.EAGAIN, why)));
      case VolumeCommand.Asked asked -> served.ask(asked);
      case VolumeCommand.Local local ->
          batches.whenCertain(() -> carryOut(local), Optional.empty());
    }
    return stopping ? stop() : Behaviors.same();
  }

  private void carryOut(VolumeCommand.Local command) {
    switch (command) {
      case NodeSurroundings.Errand e -> e.action().run();
      case Look l -> served.unasked(served::look);
      case NodeSurroundings.SessionGone s ->
          served.unasked(() -> served.opens().forget(s.session()));
      case GraceOver g -> graceOver();
      case Reaped r -> served.reaped(r.inode());
      case Nameless n -> served.unasked(() -> served.opens().nameless(n.inode()));
      case SyncForReaper s ->
          served.change(
              QueuedChange.sync(
                  result -> reaper.tell(new Reaper.Synced(result instanceof Result.Ok<Done>))));
      case ForgetOutcomes f -> forgetting.begin();
      case Leased l -> tenure.leased(l.reply());
      case Renew r -> {
        tenure.claim();
        followDirectory();
        reportSessions(
            Stream.concat(served.opens().openers().stream(), served.grants().sessions()));
      }
      case Begin b -> {}
      case Journal.Told(Committer.Committed c) -> batches.committed();
      case Journal.Told(Committer.Recovered(long highest)) -> {
        journal.recovered();
        batches.recovered(highest);
      }
      case Journal.Begin b -> journal.begin();
      case Stop s -> stopping = true;
      default -> context.getLog().warn("event=unknown message={}", command);
    }
  }

  private void reportSessions(Stream<ActorRef<SessionEvent>> sessions) {
    ClientActivity.of(context.getSystem())
        .ifPresent(a -> a.reportSessions(partition, sessions.collect(Collectors.toSet())));
  }

  private Behavior<VolumeCommand> stopped() {
    reportSessions(Stream.empty());
    return Behaviors.same();
  }

  private void followDirectory() {
    DirectoryView view = Registry.get(context.getSystem()).view();
    view.volume(partition.volume()).ifPresent(v -> served.goBy(v.policy(), view.protocol()));
  }

  /** Stops once no request is pending. Clients report their open files to the next Volume. */
  private Behavior<VolumeCommand> stop() {
    return batches.isIdle() ? Behaviors.stopped() : Behaviors.same();
  }

  private void graceOver() {
    reaper.tell(new Reaper.OpensKnown());
    served.opens().graceOver();
  }

  private Behavior<VolumeCommand> committerEnded(Terminated committer) {
    Optional<Throwable> cause =
        committer instanceof ChildFailed failed
            ? Optional.of(root(failed.cause()))
            : Optional.empty();
    if (cause.filter(VolumeEntity::isRefusal).isPresent()) {
      // For example, the disks filled up after the batch was built. It was definitely not written.
      batches.refused(cause.get().toString());
    } else if (tenure.survivesFailure()) {
      cause.ifPresent(
          c ->
              context
                  .getLog()
                  .error("partition={} event=not-committed cause=\"{}\"", partition, c.toString()));
      batches.failed();
    } else {
      return ended();
    }
    journal.ended();
    return Behaviors.same();
  }

  private static Throwable root(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Whether the group's log has definitely refused a batch, and may accept another. */
  private static boolean isRefusal(Throwable cause) {
    return cause instanceof ProposalException refusal
        && (refusal.kind() == ProposalException.Kind.NO_SPACE
            || refusal.kind() == ProposalException.Kind.OVERLOADED);
  }
}

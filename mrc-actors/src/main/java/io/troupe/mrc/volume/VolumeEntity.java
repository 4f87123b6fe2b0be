package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseGroupMembership;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.lsm.Store;
import io.troupe.lsm.group.ProposalException;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.file.FileStateMapping;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.journal.MetadataBatchCommitter;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.read.LsmMetadataReader;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.group.GroupLeadershipTerm;
import java.time.Clock;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Volume entity: the actor of a {@link MetadataPartitionServer}. It serves for as long as it
 * has its partition's {@link PartitionLeadership}, whose epoch every event carries, and replaces a
 * failed committer.
 */
public final class VolumeEntity {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeEntity.class);

  private static final Duration OUTCOME_SWEEP_INTERVAL = Duration.ofHours(6);

  /** A transaction takes a few milliseconds unless a node has failed. */
  private static final Duration TRANSACTION_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final int MAX_STASHED = 10_000;

  /** A command that runs without waiting for recovery. */
  interface ControlCommand extends VolumeCommand.Local {}

  /** Tells the entity to stop. */
  public record Stop() implements ControlCommand {}

  /**
   * Wakes the entity when it may serve, so that background work resumes without a client request.
   */
  public record Begin() implements ControlCommand {}

  private record LeaseReplied(LeaseReply reply) implements ControlCommand {}

  private record Renew() implements ControlCommand {}

  /** From the reaper: all OSDs have deleted the file's objects. */
  record Reaped(PartitionMetadataReader.DeletedFile file) implements VolumeCommand.Local {}

  /** From the reaper: requests a notification when all earlier commits are synced. */
  record SyncForReaper() implements VolumeCommand.Local {}

  /** From the reaper: an orphan still exists. */
  record RecheckOrphan(long inode) implements VolumeCommand.Local {}

  /** Starts the deletion of old stored outcomes. */
  private record ExpireOutcomes() implements VolumeCommand.Local {}

  /** The grace period for reporting open files has ended. */
  private record GraceOver() implements VolumeCommand.Local {}

  /** Resumes stalled transactions. */
  private record CheckTransactions() implements VolumeCommand.Local {}

  private final ActorContext<VolumeCommand> context;
  private final PartitionId partition;
  private final MrcSettings settings;
  private final ActorRef<DeletedFileReaper.Command> reaper;
  private final MetadataPartitionServer server;
  private final MetadataCommitterSupervisor committerSupervisor;
  private final MetadataChangeBatcher changeBatcher;
  private final PartitionPurger partitionPurger;
  private final ReplyCacheSweeper replyCacheSweeper;

  private final long spreadAbove;

  private final PartitionLeadership leadership;
  private final PartitionLease lease;

  /** The epoch in which the entity began to serve. */
  private final MasterEpoch epoch;

  private boolean hasOtherPartitions;
  private boolean stopping;

  private VolumeEntity(
      ActorContext<VolumeCommand> context,
      PartitionId partition,
      MrcSettings settings,
      Entities entities,
      Store store,
      DirectoryPlacement directories,
      PartitionLeadership leadership,
      PartitionLease lease,
      Clock clock) {
    this.context = context;
    this.partition = partition;
    this.settings = settings;
    this.leadership = leadership;
    this.lease = lease;
    this.epoch = leadership.epoch();
    this.hasOtherPartitions = directories.partitions() > 1 || directories.spreads(0);
    this.spreadAbove = context.getSystem().settings().config().getLong("troupe.mrc.spread-above");
    LsmMetadataReader records = new LsmMetadataReader(store, partition);
    this.reaper =
        context.spawn(
            DeletedFileReaper.create(
                partition,
                new NamespaceReader(partition, records),
                context.getSelf(),
                entities,
                settings),
            "reaper",
            Props.empty().withDispatcherSameAsParent());
    this.committerSupervisor =
        new MetadataCommitterSupervisor(
            context, partition, () -> leadership.diskSpace(store.hasRoom()), records, reaper);
    PartitionRuntimeServices partitionContext =
        new ActorBackedPartitionServices(context, partition, entities, settings.requestTimeout());
    this.server =
        new MetadataPartitionServer(
            partition,
            settings,
            records,
            new ClusterViewFilePlacement(
                partition,
                records,
                ClusterViewCache.get(context.getSystem()),
                PlacementEvaluator.get(context.getSystem()),
                entities),
            directories,
            leadership,
            clock,
            new PartitionServerIncarnation(epoch, partitionContext.random(), 0),
            partitionContext,
            committerSupervisor,
            EnumSet.allOf(DelegationSafetyRule.class),
            EnumSet.allOf(MultiClientLockArbiter.LockSafetyRule.class));
    this.changeBatcher = server.batches();
    this.partitionPurger =
        new PartitionPurger(server.namespace(), server::change, partitionContext, reaper);
    this.replyCacheSweeper = new ReplyCacheSweeper(server::change, partitionContext, clock);
  }

  /**
   * Creates the entity of one partition on this node.
   *
   * @param directories chooses the partition of a new directory
   * @param groupLeadership a new leadership of the partition's group
   */
  public static Behavior<VolumeCommand> create(
      PartitionId partition,
      MrcSettings settings,
      Entities entities,
      Store store,
      DirectoryPlacement directories,
      GroupLeadershipTerm groupLeadership,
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
                              context.messageAdapter(LeaseReply.class, LeaseReplied::new);
                          PartitionLeadership leadership =
                              new PartitionLeadership(groupLeadership, clock);
                          PartitionLease lease =
                              new PartitionLease(
                                  partition,
                                  leadership,
                                  entities,
                                  settings.leaseDuration(),
                                  replies);
                          Supplier<VolumeEntity> entity =
                              () ->
                                  new VolumeEntity(
                                      context,
                                      partition,
                                      settings,
                                      entities,
                                      store,
                                      directories,
                                      leadership,
                                      lease,
                                      clock);
                          lease.request();
                          timers.startTimerWithFixedDelay(
                              new Renew(), settings.leaseDuration().dividedBy(3));
                          return waiting(
                              partition,
                              leadership,
                              lease,
                              entity,
                              new StartupRequestStash(stash, clock),
                              timers);
                        })));
  }

  /** Renews the lease of a sole member. A member with a log does that in its own actor. */
  private record PartitionLease(
      PartitionId partition,
      PartitionLeadership leadership,
      Entities entities,
      Duration duration,
      ActorRef<LeaseReply> replies) {
    void request() {
      if (leadership.isSole()) {
        LeasedResourceId cell = LeasedResourceId.ofPartition(partition);
        entities.tellHere(
            cell, new LeaseCommand.Acquire(cell, LeaseGroupMembership.ALONE, duration, replies));
      }
    }

    void onReply(LeaseReply reply) {
      switch (reply) {
        case LeaseReply.Granted g -> leadership.onLeaseGranted(g.epoch(), g.until());
        case LeaseReply.Refused r ->
            LOG.warn("partition={} event=lease-refused reason={}", partition, r.reason());
        case LeaseReply.Outdated o ->
            LOG.warn("partition={} event=lease-refused newest-view={}", partition, o.newest());
        case LeaseReply.Lost l -> leadership.onLeaseLost();
        case LeaseReply.Wanted w -> {}
        case LeaseReply.Closed c -> {}
      }
    }
  }

  /** Waits for leadership. Nothing starts before that, since the records may be stale. */
  private static Behavior<VolumeCommand> waiting(
      PartitionId partition,
      PartitionLeadership leadership,
      PartitionLease lease,
      Supplier<VolumeEntity> entity,
      StartupRequestStash startupRequestStash,
      TimerScheduler<VolumeCommand> timers) {
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case LeaseReplied leaseReplied -> lease.onReply(leaseReplied.reply());
            case Renew r -> {
              lease.request();
              startupRequestStash.dropExpired();
            }
            case Stop s -> {
              return Behaviors.stopped();
            }
            case Begin b -> {}
            default -> {
              if (!leadership.isSole() && leadership.epoch().equals(MasterEpoch.NONE)) {
                refuse(partition, command); // another member may be serving
              } else {
                startupRequestStash.add(command);
              }
            }
          }
          return leadership.epoch().equals(MasterEpoch.NONE)
              ? Behaviors.same()
              : startupRequestStash.replay(entity.get().begin(timers));
        });
  }

  // ---- leadership

  private Behavior<VolumeCommand> begin(TimerScheduler<VolumeCommand> timers) {
    context.getLog().info("partition={} epoch={} event=serving", partition, epoch.number());
    applyDirView();
    reaper.tell(new DeletedFileReaper.Begin());
    timers.startTimerWithFixedDelay(new ExpireOutcomes(), Duration.ZERO, OUTCOME_SWEEP_INTERVAL);
    scheduleTransactionChecks(timers);
    if (server.namespace().isInitialized()) {
      timers.startSingleTimer(new GraceOver(), settings.reopenGrace());
    } else {
      graceOver(); // A new volume has no open files.
    }
    return serving(timers);
  }

  private void scheduleTransactionChecks(TimerScheduler<VolumeCommand> timers) {
    if (hasOtherPartitions && !timers.isTimerActive(new CheckTransactions())) {
      timers.startTimerWithFixedDelay(
          new CheckTransactions(), Duration.ZERO, TRANSACTION_CHECK_INTERVAL);
    }
  }

  private static void refuse(PartitionId partition, VolumeCommand command) {
    if (command instanceof VolumeCommand.Asked refusable) {
      refusable.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
    }
  }

  /**
   * Stops, because another node may have served, so in-memory state and later replies are invalid.
   */
  private Behavior<VolumeCommand> leadershipLost() {
    context.getLog().info("partition={} epoch={} event=ended", partition, epoch.number());
    String why = "partition " + partition + " is changing its master";
    changeBatcher.shutDown(why);
    partitionPurger.replyToAll(Result.failed(Errno.EAGAIN, why));
    return Behaviors.stopped();
  }

  // ---- serving

  private Behavior<VolumeCommand> serving(TimerScheduler<VolumeCommand> timers) {
    return Behaviors.receive(VolumeCommand.class)
        .onAnyMessage(command -> receive(command, timers))
        .onSignal(Terminated.class, this::committerEnded)
        .onSignal(PostStop.class, signal -> stopped())
        .build();
  }

  private Behavior<VolumeCommand> receive(
      VolumeCommand command, TimerScheduler<VolumeCommand> timers) {
    if (!leadership.isCurrent()) {
      refuse(partition, command);
      return leadershipLost();
    }
    switch (command) {
      case Renew r -> {
        handleLocal(r);
        scheduleTransactionChecks(timers);
      }
      case ControlCommand u -> handleLocal(u);
      case VolumeCommand.Destroy c when !leadership.mayRead() -> refuse(partition, c);
      case VolumeCommand.Destroy c ->
          changeBatcher.whenRecovered(
              () -> partitionPurger.begin(c.replyTo()),
              Optional.of(why -> c.refuse(Errno.EAGAIN, why)));
      case VolumeCommand.Asked refusable -> server.handle(refusable);
      case VolumeCommand.Local local ->
          changeBatcher.whenRecovered(() -> handleLocal(local), Optional.empty());
    }
    return stopping ? stop() : Behaviors.same();
  }

  private void handleLocal(VolumeCommand.Local command) {
    switch (command) {
      case ActorBackedPartitionServices.ScheduledAction e -> e.action().run();
      case CheckTransactions l -> server.runGuarded(server::tick);
      case ActorBackedPartitionServices.SessionGone s ->
          server.runGuarded(() -> server.opens().forget(s.session()));
      case GraceOver g -> graceOver();
      case FileStateMapping.StoreMigration m ->
          server.change(
              QueuedMetadataChange.<Done>reclaiming(
                      n -> n.setMigration(m.inode(), m.goal()), m.replyTo()::tell)
                  .synced());
      case Reaped r -> server.reaped(r.file());
      case RecheckOrphan n -> server.runGuarded(() -> server.opens().recheckOrphan(n.inode()));
      case SyncForReaper s ->
          server.change(
              QueuedMetadataChange.sync(
                  result ->
                      reaper.tell(
                          new DeletedFileReaper.Synced(result instanceof Result.Ok<Done>))));
      case ExpireOutcomes f -> replyCacheSweeper.begin();
      case LeaseReplied l -> lease.onReply(l.reply());
      case Renew r -> {
        lease.request();
        applyDirView();
        reportSessions(
            Stream.concat(server.opens().openers().stream(), server.delegations().sessions()));
      }
      case Begin b -> {}
      case MetadataCommitterSupervisor.CommitterMessage(MetadataBatchCommitter.Committed c) ->
          changeBatcher.committed();
      case MetadataCommitterSupervisor.CommitterMessage(
              MetadataBatchCommitter.Recovered(long highest)) -> {
        committerSupervisor.recovered();
        changeBatcher.recovered(highest);
      }
      case MetadataCommitterSupervisor.RestartCommitter b -> committerSupervisor.restart();
      case Stop s -> stopping = true;
      default -> context.getLog().warn("event=unknown message={}", command);
    }
  }

  private void reportSessions(Stream<ActorRef<SessionEvent>> sessions) {
    ClientOperationMetrics.of(context.getSystem())
        .reportSessions(partition, sessions.collect(Collectors.toSet()));
  }

  private Behavior<VolumeCommand> stopped() {
    reportSessions(Stream.empty());
    return Behaviors.same();
  }

  private void applyDirView() {
    if (ClusterViewCache.get(context.getSystem()).hasOlderClients()) {
      server.olderClientConnected();
    }
    ClusterView view = ClusterViewCache.get(context.getSystem()).view();
    view.volume(partition.volume())
        .ifPresent(
            v -> {
              server.applyPolicy(v.policy(), view.protocol());
              hasOtherPartitions |= v.partitions().size() > 1;
              if (v.state() == VolumeRecord.State.ACTIVE) {
                server.applyPartitions(v.partitions().size(), v.policy(), spreadAbove);
                server.purgeTrash(view);
              }
            });
  }

  /** Stops once no request is pending. Clients report their open files to the next Volume. */
  private Behavior<VolumeCommand> stop() {
    return changeBatcher.isIdle() ? Behaviors.stopped() : Behaviors.same();
  }

  private void graceOver() {
    reaper.tell(new DeletedFileReaper.OpensKnown());
    server.opens().graceOver();
  }

  private Behavior<VolumeCommand> committerEnded(Terminated committer) {
    Optional<Throwable> cause =
        committer instanceof ChildFailed failed
            ? Optional.of(rootCause(failed.cause()))
            : Optional.empty();
    if (cause.filter(VolumeEntity::isRefusal).isPresent()) {
      // For example, the disks filled up after the batch was built. It was definitely not written.
      changeBatcher.refused(cause.get().toString());
    } else if (leadership.survivesFailure()) {
      cause.ifPresent(
          c ->
              context
                  .getLog()
                  .error("partition={} event=not-committed cause=\"{}\"", partition, c.toString()));
      changeBatcher.failed();
    } else {
      return leadershipLost();
    }
    committerSupervisor.onCommitterStopped();
    return Behaviors.same();
  }

  private static Throwable rootCause(Throwable failure) {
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

package io.troupe.sharding.directory;

import com.typesafe.config.Config;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.KeepersStatus;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PendingLeadershipTransfers;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.pekko.Fenced;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.joining.FencedNodes;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.SnapshotAdapter;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;

/**
 * The DIR's behavior on its master: executes the decisions of {@link DirServiceStateMachine} and
 * persists the catalog. To create or remove a volume, it records the intent, asks the Volume
 * entities until they succeed, and records the outcome. After a restart it resumes from the
 * recorded state.
 */
final class ClusterCatalogBehavior
    extends DurableStateBehavior<DirServiceCommand, ClusterCatalogState> {
  /** The retry interval for partitions that have not replied. */
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** The retry delay for an MRC that does not know the volume yet. */
  private static final Duration EAGAIN_RETRY_DELAY = Duration.ofMillis(100);

  /** How often a new replicated DIR checks whether its group has reported the members. */
  private static final Duration OPEN_RETRY_DELAY = Duration.ofMillis(20);

  /** A client that has not asked for the view for this long counts as disconnected. */
  private static final Duration OLDER_CLIENT_TIMEOUT = Duration.ofSeconds(15);

  private record Retry() implements DirServiceCommand.Local {}

  /** Ends a round of planning. */
  private record Planned(CompletableFuture<ReplicaSetPlan> plan)
      implements DirServiceCommand.Local {}

  /** Repeats a request that a partition could not execute yet. */
  private record RetryPartition(RegisteredVolume asked, PartitionId partition)
      implements DirServiceCommand.Local {}

  /** The first command after recovery; others are stashed until it completes. */
  private record Open() implements DirServiceCommand.Local {}

  private final ActorContext<DirServiceCommand> context;
  private final DirServiceStateMachine core;
  private final GroupLeadershipTerm leadership;
  private final Clock clock;

  /** The clock that measures how long services have been silent. */
  private final InstantSource time;

  private final VolumeLifecycleWaiters<RegisteredVolume> creators = new VolumeLifecycleWaiters<>();
  private final VolumeLifecycleWaiters<Done> removers = new VolumeLifecycleWaiters<>();
  private final TimerScheduler<DirServiceCommand> timers;
  private final MasterBalancer masterBalancer;
  private final SiteDistanceTable distances;

  private final PartitionLifecycleRequester work;
  private final MasterReportHandler masterReports;
  private final CatalogFormat format;

  /** The records after the last write. If a write fails, the entity stops and reads them again. */
  private Map<String, CatalogFormat.Entry> records = Map.of();

  private boolean hasOverflow;
  private boolean opened;
  private Instant olderClientUntil = Instant.MIN;

  /** The latest round. Its {@link Planned} message is dropped if the stash overflows. */
  private CompletableFuture<?> planning = CompletableFuture.completedFuture(null);

  ClusterCatalogBehavior(
      ActorContext<DirServiceCommand> context,
      TimerScheduler<DirServiceCommand> timers,
      BiConsumer<PartitionId, VolumeCommand> volumes,
      DirServiceSettings limits,
      GroupLeadershipTerm leadership,
      Clock clock) {
    super(PersistenceId.ofUniqueId(DirServiceEntity.PERSISTENCE_ID));
    this.context = context;
    this.timers = timers;
    this.work = new PartitionLifecycleRequester(context, volumes);
    this.core =
        leadership.isSole() // no other master has published a view
            ? new DirServiceStateMachine(limits, clock.instant())
            : new DirServiceStateMachine(
                limits, clock.instant(), ClusterViewCache.get(context.getSystem()).view());
    // Not the node's evaluator, whose cache follows another view.
    core.sets.usePlacement(
        new PlacementEvaluator(PolicyRegistry.get(context.getSystem()), System::nanoTime));
    this.masterBalancer = new MasterBalancer(limits.balanceInterval(), clock.instant());
    this.distances = new SiteDistanceTable(ClusterViewCache.get(context.getSystem()).distances());

    this.masterReports = new MasterReportHandler(core.liveness, masterBalancer);
    this.format = CatalogFormat.install(context.getSystem());
    this.leadership = leadership;
    this.clock = clock;
    this.time = new JumpFilteringClock(clock, limits.offlineAfter());
    timers.startTimerWithFixedDelay(new Retry(), RETRY);
  }

  @Override
  public ClusterCatalogState emptyState() {
    return ClusterCatalogState.EMPTY;
  }

  @Override
  public SnapshotAdapter<ClusterCatalogState> snapshotAdapter() {
    return new SnapshotAdapter<>() {
      @Override
      public Object toJournal(ClusterCatalogState state) {
        CatalogFormat.Write write = format.encode(state, records);
        records = write.records();
        hasOverflow = !write.isComplete();
        return new Fenced(leadership.epoch().number(), write.value());
      }

      @Override
      public ClusterCatalogState fromJournal(Object stored) {
        CatalogFormat.Stored catalog = (CatalogFormat.Stored) stored;
        records = catalog.records();
        return catalog.state();
      }
    };
  }

  @Override
  public SignalHandler<ClusterCatalogState> signalHandler() {
    return newSignalHandlerBuilder()
        .onSignal(RecoveryCompleted.class, (state, done) -> context.getSelf().tell(new Open()))
        .build();
  }

  @Override
  public CommandHandler<DirServiceCommand, ClusterCatalogState> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(DirServiceEntity.Stop.class, (state, s) -> Effect().stop())
        .onCommand(command -> !leadership.isCurrent(), this::stopOnEpochChange)
        .onCommand(
            command -> !mayServe(command),
            (state, command) -> {
              DirServiceEntity.refuse(command);
              return Effect().none();
            })
        .onCommand(DirServiceEntity.Begin.class, (state, b) -> Effect().none())
        .onCommand(Open.class, this::open)
        .onCommand(command -> !opened, (state, command) -> Effect().stash())
        .onCommand(DirServiceCommand.Heartbeat.class, this::heartbeat)
        .onCommand(DirServiceCommand.GetNews.class, this::news)
        .onCommand(DirServiceCommand.CreateVolume.class, this::create)
        .onCommand(DirServiceCommand.RemoveVolume.class, this::remove)
        .onCommand(
            DirServiceCommand.GetPolicies.class,
            (state, c) -> Effect().reply(c.replyTo(), Result.ok(core.services.policies(state))))
        .onCommand(
            DirServiceCommand.ChangeDurability.class,
            (state, c) -> persistAndReply(state.changed(c.volume(), c.durability()), c.replyTo()))
        .onCommand(
            DirServiceCommand.ChangeFeature.class,
            (state, c) ->
                persistAndReply(state.changed(c.volume(), c.feature(), c.isOn()), c.replyTo()))
        .onCommand(DirServiceCommand.MakeSets.class, this::makeSets)
        .onCommand(
            DirServiceCommand.GetSites.class,
            (state, c) ->
                Effect()
                    .reply(
                        c.replyTo(),
                        Result.ok(
                            new SiteTopology(
                                "",
                                state.policies().reservedLabels(),
                                distances.published(state.policies())))))
        .onCommand(
            DirServiceCommand.ChangeSites.class,
            (state, c) ->
                persistAndReply(core.volumes.changeSites(state, c, time.instant()), c.replyTo()))
        .onCommand(
            DirServiceCommand.ChangePolicy.class,
            (state, c) ->
                persistAndReply(core.volumes.changePolicy(state, c, time.instant()), c.replyTo()))
        .onCommand(
            DirServiceCommand.AddPartitions.class,
            (state, c) ->
                persistAndReply(
                    AddedPartitionPlanner.plan(
                        state,
                        c,
                        core.liveness.confirmedOnline(state, Role.MRC, time.instant()),
                        time.instant().isBefore(olderClientUntil)),
                    c.replyTo()))
        .onCommand(DirServiceCommand.ChangePartition.class, this::change)
        .onCommand(DirServiceCommand.ReportPartitions.class, this::onMasterReport)
        .onCommand(
            DirServiceCommand.GetPartitions.class,
            (state, c) ->
                Effect()
                    .reply(c.replyTo(), Result.ok(masterBalancer.currentReports(time.instant()))))
        .onCommand(DirServiceCommand.ChangeKeepers.class, this::changeDirMembers)
        .onCommand(
            DirServiceCommand.GiveUpNode.class,
            (state, c) ->
                persistAndReply(
                    core.services.decommission(state, c.node(), time.instant()), c.replyTo()))
        .onCommand(
            DirServiceCommand.DrainOsd.class,
            (state, c) ->
                persistAndReply(
                    core.drains.drain(state, c.node(), c.drains(), time.instant()), c.replyTo()))
        .onCommand(
            DirServiceCommand.GetKeepers.class,
            (state, c) -> Effect().reply(c.replyTo(), dirStatus(state)))
        .onCommand(PartitionLifecycleRequester.PartitionReply.class, this::onPartitionReply)
        .onCommand(
            DirServiceCommand.SetMaintenance.class,
            (state, c) ->
                persistAndReply(
                    core.hosts.set(state, c, self(), clock.instant(), time.instant()), c.replyTo()))
        .onCommand(
            DirServiceCommand.ResumeReplacement.class,
            (state, c) ->
                persistAndReply(
                    Result.ok(core.hosts.resumeReplacement(state, time.instant())), c.replyTo()))
        .onCommand(Retry.class, this::retry)
        .onCommand(Planned.class, this::onPlanned)
        .onCommand(
            RetryPartition.class,
            (state, again) -> {
              if (isStillRequested(state, again.asked())) {
                work.ask(again.asked(), again.partition());
              }
              return Effect().none();
            })
        .build();
  }

  /**
   * Stops, because another master may have changed the state. The next command restarts the entity.
   */
  private Effect<ClusterCatalogState> stopOnEpochChange(
      ClusterCatalogState state, DirServiceCommand command) {
    DirServiceEntity.refuse(command);
    context.getLog().info("epoch={} event=directory-ends", leadership.epoch().number());
    return Effect().stop();
  }

  /**
   * Remote requests are served only under a valid lease, when no other node can have changed the
   * catalog.
   */
  private boolean mayServe(DirServiceCommand command) {
    return command instanceof DirServiceCommand.Local || leadership.holdsLease();
  }

  /**
   * Persists the state once and stamps views with that write's unique revision, so that they are
   * newer than all earlier views. A new replicated DIR records its members in that write, because
   * it would otherwise pass for unreplicated.
   */
  private Effect<ClusterCatalogState> open(ClusterCatalogState state, Open command) {
    Optional<ClusterCatalogState> withMembers =
        leadership.isSole() || state.dirGroup().isPresent()
            ? Optional.of(state)
            : CatalogMembershipUpdates.reported(state, leadership.group().status());
    if (withMembers.isEmpty()) {
      timers.startSingleTimer(command, OPEN_RETRY_DELAY);
      return Effect().none();
    }
    long incarnation = lastSequenceNumber(context) + 1;
    return Effect()
        .persist(withMembers.get())
        .thenRun(
            same -> {
              core.begin(incarnation);
              opened = true;
            })
        .thenUnstashAll();
  }

  private Effect<ClusterCatalogState> retry(ClusterCatalogState state, Retry command) {
    state.volumes().forEach(work::ask);
    if (hasOverflow) {
      return Effect().persist(state);
    }
    Optional<ClusterCatalogState> withNewMembers =
        CatalogMembershipUpdates.reported(state, leadership.group().status());
    if (withNewMembers.isPresent()) {
      return Effect().persist(withNewMembers.get()).thenRun(this::publish);
    }
    for (NodeId fenced : FencedNodes.get(context.getSystem()).nodes()) {
      if (core.services.decommission(state, fenced, time.instant())
              instanceof
              Result.Ok<Optional<ClusterCatalogState>>(Optional<ClusterCatalogState> next)
          && next.isPresent()) {
        return Effect().persist(next.get()).thenRun(this::publish);
      }
    }
    Optional<ClusterCatalogState> expired =
        core.hosts.expire(state, clock.instant(), time.instant());
    if (expired.isPresent()) {
      return Effect().persist(expired.get()).thenRun(this::publish);
    }
    if (state.dirGroup().isPresent()) {
      core.hosts
          .dirSuccessor(
              state,
              self(),
              leadership.group().status().members(),
              masterReports.links(state, time.instant()),
              time.instant())
          .ifPresent(to -> leadership.group().moveTo(to, () -> {}));
    }
    Optional<ClusterCatalogState> otherSets =
        core.cancellations.cancel(
            state, masterBalancer.currentReports(time.instant()), time.instant());
    if (otherSets.isPresent()) {
      return Effect().persist(otherSets.get()).thenRun(this::publish);
    }
    startPlanning(state);
    Optional<ClusterCatalogState> fewer = core.services.dropSilentServices(state, time.instant());
    if (fewer.isEmpty()) {
      return Effect().none();
    }
    context
        .getLog()
        .info(
            "event=forgot-services number={}",
            state.services().size() - fewer.get().services().size());
    return Effect().persist(fewer.get());
  }

  /** Plans on another thread, so that heartbeats do not wait for it in a large cluster. */
  private void startPlanning(ClusterCatalogState state) {
    if (!planning.isDone() || state.sets().isEmpty()) {
      return;
    }
    CompletableFuture<ReplicaSetPlan> plan =
        CompletableFuture.supplyAsync(
            core.maintenance.round(state, masterBalancer::bytes, time.instant())::plan,
            context.getSystem().dispatchers().lookup(DispatcherSelector.blocking()));
    planning = plan;
    context.pipeToSelf(plan, (result, failure) -> new Planned(plan));
  }

  private Effect<ClusterCatalogState> onPlanned(ClusterCatalogState state, Planned planned) {
    if (planned.plan().isCompletedExceptionally()) {
      context.getLog().error("event=planning-failed", planned.plan().exceptionNow());
      return Effect().none();
    }
    Optional<ClusterCatalogState> next = planned.plan().resultNow().applyTo(state);
    return next.isEmpty() ? Effect().none() : Effect().persist(next.get()).thenRun(this::publish);
  }

  private Effect<ClusterCatalogState> news(ClusterCatalogState state, DirServiceCommand.GetNews c) {
    if (!c.knowsSpans()) {
      olderClientUntil = time.instant().plus(OLDER_CLIENT_TIMEOUT);
    }
    return Effect().reply(c.replyTo(), core.changesSince(state, c.known(), time.instant()));
  }

  private Effect<ClusterCatalogState> heartbeat(
      ClusterCatalogState state, DirServiceCommand.Heartbeat beat) {
    if (FencedNodes.get(context.getSystem()).contains(beat.service().node())) {
      return Effect().none(); // a view would make it delete its replicas
    }
    Result<Optional<ClusterCatalogState>> heartbeatResult =
        core.services.heartbeat(state, beat.service(), beat.report(), time.instant());
    distances.report(beat.service().node(), beat.roundTrips(), time.instant());

    beat.clock()
        .ifPresent(c -> core.liveness.recordClock(beat.service().node(), c, clock.instant()));
    beat.service()
        .build()
        .ifPresent(b -> masterBalancer.recordStart(beat.service().node(), b.started()));
    if (heartbeatResult
            instanceof
            Result.Ok<Optional<ClusterCatalogState>>(Optional<ClusterCatalogState> changed)
        && changed.isPresent()) {
      return Effect().persist(changed.get()).thenRun(next -> answer(next, beat));
    }
    if (heartbeatResult
        instanceof Result.Failed<Optional<ClusterCatalogState>>(Errno errno, String detail)) {
      context
          .getLog()
          .warn("node={} event=not-registered detail={}", beat.service().node(), detail);
    }
    return Effect().none().thenRun(same -> answer(same, beat));
  }

  private void answer(ClusterCatalogState state, DirServiceCommand.Heartbeat beat) {
    if (ClusterFeature.CODES_AND_POLICIES.isEnabled(state.protocol())
        && beat.updateTo().isPresent()) {
      ClusterUpdate update = core.updateSince(state, beat.known(), time.instant());
      beat.updateTo()
          .get()
          .tell(
              !ClusterFeature.SITES.isEnabled(state.protocol())
                  ? update
                  : new ClusterUpdate(
                      update.news(),
                      update.policies(),
                      Optional.of(distances.published(state.policies())),
                      time.instant().isBefore(olderClientUntil)));
    } else {
      beat.replyTo().tell(core.changesSince(state, beat.known(), time.instant()));
    }
  }

  private Effect<ClusterCatalogState> create(
      ClusterCatalogState state, DirServiceCommand.CreateVolume command) {
    Optional<RegisteredVolume> earlier =
        state
            .volume(command.name())
            .filter(
                v ->
                    command.requestId() != 0
                        && v.id().uuid().getLeastSignificantBits() == command.requestId()
                        && v.state() != VolumeRecord.State.REMOVING);
    if (earlier.isPresent()) {
      return onRepeatedCreate(earlier.get(), command.replyTo());
    }
    // Only new volumes are refused. Other changes are needed to serve, and use the store's reserve.
    if (!LsmStores.get(context.getSystem()).store().hasRoom() || !leadership.group().hasSpace()) {
      return Effect().reply(command.replyTo(), noSpace());
    }
    Result<VolumePolicyNames> checked =
        VolumePolicyValidator.check(state, command.policies().orElse(VolumePolicyNames.DEFAULT));
    if (!(checked instanceof Result.Ok<VolumePolicyNames>(VolumePolicyNames names))) {
      return Effect().reply(command.replyTo(), ((Result.Failed<VolumePolicyNames>) checked).as());
    }
    Result<ClusterCatalogState> sets =
        core.sets.withSets(state, names, command.policy(), time.instant());
    if (!(sets instanceof Result.Ok<ClusterCatalogState>(ClusterCatalogState withSets))) {
      return Effect().reply(command.replyTo(), ((Result.Failed<ClusterCatalogState>) sets).as());
    }
    Result<RegisteredVolume> plan =
        core.volumes.planVolume(
            names.sites(),
            withSets,
            command.name(),
            withDefaultDurability(command.policy()),
            command.metadataReplicas(),
            command.partitions(),
            newVolumeId(command.requestId()),
            time.instant());
    return switch (plan) {
      case Result.Failed<RegisteredVolume> f -> Effect().reply(command.replyTo(), f);
      case Result.Ok<RegisteredVolume>(RegisteredVolume volume) ->
          Effect()
              .persist(withSets.with(volume).with(withSets.policies().with(volume.id(), names)))
              .thenRun(
                  next -> {
                    creators.add(volume.id(), command.replyTo());
                    publish(next);
                    work.ask(volume);
                  });
    };
  }

  /**
   * Creates a volume id whose lower half is the random request id, so that a retry finds its
   * volume.
   */
  private static VolumeId newVolumeId(long requestId) {
    UUID random = UUID.randomUUID();
    return new VolumeId(
        requestId == 0 ? random : new UUID(random.getMostSignificantBits(), requestId));
  }

  private Effect<ClusterCatalogState> onRepeatedCreate(
      RegisteredVolume volume, ActorRef<Result<RegisteredVolume>> replyTo) {
    if (volume.state() == VolumeRecord.State.ACTIVE) {
      return Effect().reply(replyTo, Result.ok(volume));
    }
    if (!creators.isFull(volume.id())) { // otherwise a later retry gets the reply
      creators.add(volume.id(), replyTo);
    }
    return Effect().none();
  }

  private Effect<ClusterCatalogState> makeSets(
      ClusterCatalogState state, DirServiceCommand.MakeSets command) {
    VolumePolicyNames names =
        command.volume().map(state.policies()::volume).orElse(VolumePolicyNames.DEFAULT);
    return persistAndReply(
        core.sets
            .withSets(state, names.placement(), command.replicas(), command.width(), time.instant())
            .map(next -> Optional.of(next).filter(n -> !n.equals(state))),
        command.replyTo());
  }

  private Result<RegisteredVolume> noSpace() {
    return leadership.group().isHandingOverForSpace()
        ? Result.failed(
            Errno.EAGAIN,
            "a node with free disk space is about to take over the cluster registry (DIR); try again")
        : Result.failed(
            Errno.ENOSPC,
            "the disk of the node that serves the DIR is nearly full, or the disks of most"
                + " DIR members are");
  }

  /**
   * Fixes the durability in the policy, so that clients and MRCs agree regardless of their own
   * configuration.
   */
  private VolumePolicy withDefaultDurability(VolumePolicy policy) {
    Config config = context.getSystem().settings().config();
    return policy.durability().isPresent() || !config.hasPath("troupe.mrc.durability")
        ? policy
        : policy.with(MetadataDurability.ofNew(config.getConfig("troupe.mrc")));
  }

  private Effect<ClusterCatalogState> remove(
      ClusterCatalogState state, DirServiceCommand.RemoveVolume command) {
    Optional<RegisteredVolume> volume = state.volume(command.name());
    if (volume.isEmpty()) {
      return Effect()
          .reply(command.replyTo(), Result.failed(Errno.ENOENT, "no volume " + command.name()));
    }
    RegisteredVolume removing = volume.get().in(VolumeRecord.State.REMOVING);
    boolean alreadyRemoving = removing.equals(volume.get());
    if (removers.isFull(removing.id()) || (!alreadyRemoving && VolumePlanner.isBusy(state))) {
      return Effect()
          .reply(
              command.replyTo(),
              Result.failed(
                  Errno.EAGAIN, "too many volume removals are in progress; try again later"));
    }
    if (alreadyRemoving) {
      removers.add(removing.id(), command.replyTo());
      return Effect().none();
    }
    return Effect()
        .persist(state.with(removing))
        .thenRun(
            next -> {
              creators.complete(
                  removing.id(),
                  Result.failed(
                      Errno.ENOENT,
                      "volume " + command.name() + " was removed before it could be used"));
              removers.add(removing.id(), command.replyTo());
              publish(next);
              work.ask(removing);
            });
  }

  private Effect<ClusterCatalogState> change(
      ClusterCatalogState state, DirServiceCommand.ChangePartition command) {
    Result<Optional<ClusterCatalogState>> changed =
        CatalogMembershipUpdates.change(
            state,
            command.volume(),
            command.partition(),
            command.change(),
            core.liveness.confirmedOnline(state, Role.MRC, time.instant())::contains);
    if (changed instanceof Result.Ok
        && command.change() instanceof PartitionChange.MoveMaster(NodeId to)) {
      state
          .volume(command.volume())
          .map(v -> new PartitionId(v.id(), command.partition()))
          .ifPresent(partition -> masterBalancer.requestMove(partition, to, time.instant()));
    }
    return persistAndReply(changed, command.replyTo());
  }

  private Effect<ClusterCatalogState> changeDirMembers(
      ClusterCatalogState state, DirServiceCommand.ChangeKeepers command) {
    Result<Optional<ClusterCatalogState>> changed =
        CatalogMembershipUpdates.changeDirMembers(
            state,
            command.change(),
            core.liveness.confirmedOnline(state, Role.DIR, time.instant())::contains);
    if (changed instanceof Result.Ok
        && command.change() instanceof PartitionChange.MoveMaster(NodeId to)) {
      leadership.group().moveTo(to, () -> {});
    }
    return persistAndReply(changed, command.replyTo());
  }

  /** Persists a change before acknowledging it. */
  private Effect<ClusterCatalogState> persistAndReply(
      Result<Optional<ClusterCatalogState>> changed, ActorRef<Result<Done>> replyTo) {
    return switch (changed) {
      case Result.Failed<Optional<ClusterCatalogState>> f -> Effect().reply(replyTo, f.as());
      case Result.Ok<Optional<ClusterCatalogState>>(Optional<ClusterCatalogState> next) ->
          next.isEmpty()
              ? Effect().reply(replyTo, Result.ok(Done.DONE))
              : Effect()
                  .persist(next.get())
                  .thenRun(this::publish)
                  .thenReply(replyTo, unusedState -> Result.ok(Done.DONE));
    };
  }

  private NodeId self() {
    return ClusterViewCache.get(context.getSystem()).self();
  }

  private Result<KeepersStatus> dirStatus(ClusterCatalogState state) {
    NodeId self = self();
    PartitionRecord dirMembers =
        state.dirGroup().orElseGet(() -> PartitionRecord.first(List.of(self)));
    List<MemberStatus> members = leadership.group().status().members();
    if (dirMembers.isReplicated() && members.isEmpty()) {
      return Result.failed(
          Errno.EAGAIN, "the DIR's membership is not known yet; try again in a few seconds");
    }
    return Result.ok(
        new KeepersStatus(
            self,
            dirMembers,
            dirMembers.isReplicated() ? members : List.of(new MemberStatus(self, true, 100))));
  }

  private Effect<ClusterCatalogState> onMasterReport(
      ClusterCatalogState state, DirServiceCommand.ReportPartitions report) {
    PendingLeadershipTransfers answer =
        masterReports.answer(
            state, report.master(), report.partitions(), report.declined(), time.instant());
    Optional<ClusterCatalogState> changed =
        CatalogMembershipUpdates.reported(state, report.partitions());
    return changed.isEmpty()
        ? Effect().reply(report.replyTo(), answer)
        : Effect()
            .persist(changed.get())
            .thenRun(this::publish)
            .thenReply(report.replyTo(), unusedState -> answer);
  }

  /**
   * Publishes the view locally without waiting for a heartbeat, since it determines where volumes
   * run.
   */
  private void publish(ClusterCatalogState state) {
    ClusterViewCache.get(context.getSystem())
        .publish(core.view(state, time.instant()), core.services.policies(state));
  }

  /**
   * Whether the partition still has to succeed. One reply is enough; other requests may have been
   * lost.
   */
  private boolean isPending(
      ClusterCatalogState state, PartitionLifecycleRequester.PartitionReply answer) {
    return isStillRequested(state, answer.asked()) && work.isPending(answer);
  }

  private static boolean isStillRequested(ClusterCatalogState state, RegisteredVolume asked) {
    return state.volume(asked.id()).filter(v -> v.state() == asked.state()).isPresent();
  }

  /**
   * Fails a creation with ENOSPC and removes the volume, so that it does not appear later when
   * there is space.
   */
  private Effect<ClusterCatalogState> abortCreation(
      ClusterCatalogState state, RegisteredVolume volume, String reason) {
    RegisteredVolume removing = volume.in(VolumeRecord.State.REMOVING);
    return Effect()
        .persist(state.with(removing))
        .thenRun(
            next -> {
              creators.complete(volume.id(), Result.failed(Errno.ENOSPC, reason));
              publish(next);
              work.ask(removing);
            });
  }

  private Effect<ClusterCatalogState> onPartitionReply(
      ClusterCatalogState state, PartitionLifecycleRequester.PartitionReply answer) {
    RegisteredVolume asked = answer.asked();
    if (answer.result() instanceof Result.Failed<Done>(Errno errno, String detail)) {
      if (errno == Errno.ENOSPC
          && asked.state() == VolumeRecord.State.CREATING
          && isPending(state, answer)) {
        return abortCreation(state, asked, detail);
      }
      // The retry asks again; a caller that cannot wait has its own timeout.
      if (errno == Errno.EAGAIN) {
        // Retry only this partition, since each unanswered request keeps an actor waiting for a
        // long time.
        timers.startSingleTimer(
            answer.partition(), new RetryPartition(asked, answer.partition()), EAGAIN_RETRY_DELAY);
      } else if (isPending(state, answer)) {
        context
            .getLog()
            .warn(
                "volume={} partition={} state={} errno={} detail={}",
                asked.name(),
                answer.partition().number(),
                asked.state(),
                errno,
                detail);
      }
      return Effect().none();
    }
    if (!work.acknowledge(answer)) {
      return Effect().none();
    }
    Optional<ClusterCatalogState> changed = VolumePlanner.completeTransition(state, asked);
    if (changed.isEmpty()) {
      return Effect().none();
    }
    return Effect()
        .persist(changed.get())
        .thenRun(
            next -> {
              publish(next);
              next.volume(asked.id())
                  .ifPresentOrElse(
                      active -> creators.complete(active.id(), Result.ok(active)),
                      () -> removers.complete(asked.id(), Result.ok(Done.DONE)));
            });
  }
}

package io.troupe.sharding.group;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.PendingLeadershipTransfers;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ReplicationGroupIdFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Joins the groups of one kind that the catalog assigns to this node, leaves the others, and
 * reports this node's masterships to the DIR.
 */
public final class GroupMembershipReconciler {
  /**
   * Adapts one kind of group, such as partitions or replica sets. Called by the actor; may block on
   * the disk.
   */
  public interface GroupAdapter {
    DamagedGroupMemberTracker.Kind kind();

    /** The groups of which this node has state at startup. */
    Collection<PartitionId> localGroups();

    /** All groups of this kind in the catalog. */
    List<CatalogEntry> catalogGroups(ClusterView view);

    /** The keys that a group owns. */
    GroupRanges ranges(PartitionId id);

    /** Whether the local records confirm the removal of a group that the catalog no longer has. */
    boolean isRemoved(PartitionId id);

    /**
     * Stops local writes that bypass the log, which is about to be created.
     *
     * @return completes when none is in flight
     */
    CompletionStage<?> stopUnloggedWrites(PartitionId id);

    void joined(PartitionId id, ReplicationGroupHandle group);

    /** Reports that this node may have started or stopped serving. Repeated shortly afterwards. */
    void mastershipChanged(PartitionId id);

    /** Hands the mastership to a member, unless that member cannot serve. */
    default void moveMaster(PartitionId id, ReplicationGroupHandle group, NodeId to) {
      group.moveTo(to, () -> {});
    }

    /** Whether a local fault would make this node step down at once if it became master. */
    default boolean declinesMastership(PartitionId id) {
      return false;
    }

    /** Reports that the group's local data has been deleted. */
    void left(PartitionId id);
  }

  /**
   * A group as the catalog has it.
   *
   * @param isNew whether the group has not acknowledged anything yet
   * @param witnesses see {@link ReplicationGroupHandle#witnesses()}
   */
  public record CatalogEntry(
      PartitionId id, PartitionRecord record, boolean isNew, List<NodeId> witnesses) {}

  /** The actor's messages, all of which it sends to itself. */
  public sealed interface Command {}

  private record Tick() implements Command {}

  private record Report() implements Command {}

  private record HandoversRequested(PendingLeadershipTransfers handovers) implements Command {}

  private record Serving(PartitionId id) implements Command {}

  private record Remind(PartitionId id) implements Command {}

  /** No write that bypasses the log is in flight any more. */
  private record WritesDrained(PartitionId id) implements Command {}

  private record Joined(PartitionId id, ReplicationGroupHandle group) implements Command {}

  private record Left(PartitionId id) implements Command {}

  /** A stopped member may not leave yet, so it is started: the quorum may need its vote. */
  private record MustStay(PartitionId id, List<NodeId> known) implements Command {}

  private record StateDeleted(PartitionId id, List<NodeId> known) implements Command {}

  /** Joining or leaving failed, or the member may not leave yet. */
  private record Failed(
      PartitionId id, MembershipReconciliationAction.Stage stage, Optional<Throwable> why)
      implements Command {}

  private static final Duration TICK_INTERVAL = Duration.ofMillis(100);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration REMINDER_DELAY = Duration.ofSeconds(1);

  /** The delay before retrying after a failure, such as a disk error. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  /** How long members of a removed group stay, so that the last of them learns of the removal. */
  private static final Duration LINGER = Duration.ofSeconds(5);

  /** Limit on groups per report to the DIR, since a message has at most 256 KiB. */
  private static final int MAX_REPORTED = 200;

  private final ActorContext<Command> context;
  private final ClusterViewCache dirViewCache;
  private final NodeId self;
  private final Entities entities;
  private final ReplicationGroupHost replicationGroupHost;
  private final GroupAdapter groupAdapter;
  private final Duration lease;
  private final DamagedGroupMemberTracker damagedMemberTracker;
  private final Map<PartitionId, MembershipReconciliationAction.Stage> stages = new HashMap<>();
  private final Map<PartitionId, ReplicationGroupHandle> members = new HashMap<>();

  /** The record last passed to each member. */
  private final Map<PartitionId, PartitionRecord> appliedRecords = new HashMap<>();

  /** Since when each group has been absent from the catalog. */
  private final Map<PartitionId, Instant> missingSince = new HashMap<>();

  private List<CatalogEntry> allGroups = List.of();
  private List<CatalogEntry> ownGroups = List.of();

  private GroupMembershipReconciler(
      ActorContext<Command> context,
      ClusterViewCache dirViewCache,
      Entities entities,
      ReplicationGroupHost replicationGroupHost,
      GroupAdapter groupAdapter,
      Duration lease) {
    this.context = context;
    context.setLoggerName(GroupMembershipReconciler.class);
    this.dirViewCache = dirViewCache;
    this.self = dirViewCache.self();
    this.entities = entities;
    this.replicationGroupHost = replicationGroupHost;
    this.groupAdapter = groupAdapter;
    this.lease = lease;
    this.damagedMemberTracker = DamagedGroupMemberTracker.get(context.getSystem());
    for (PartitionId p : groupAdapter.localGroups()) {
      damagedMemberTracker.clearIfIntact(ReplicationGroupIdFactory.of(p), groupAdapter.ranges(p));
      boolean damaged = damagedMemberTracker.contains(ReplicationGroupIdFactory.of(p));
      stages.put(
          p,
          damaged
              ? MembershipReconciliationAction.Stage.DOUBTFUL
              : MembershipReconciliationAction.Stage.LEFT);
    }
  }

  /**
   * Creates the actor, which may block on the disk.
   *
   * @param lease the duration of master leases
   */
  public static Behavior<Command> create(
      ClusterViewCache dirViewCache,
      Entities entities,
      ReplicationGroupHost replicationGroupHost,
      GroupAdapter groupAdapter,
      Duration lease) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                new GroupMembershipReconciler(
                        context, dirViewCache, entities, replicationGroupHost, groupAdapter, lease)
                    ::behavior));
  }

  private Behavior<Command> behavior(TimerScheduler<Command> timers) {
    timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
    timers.startTimerWithFixedDelay(new Report(), REPORT_INTERVAL);
    ActorRef<PendingLeadershipTransfers> replyTo =
        context.messageAdapter(PendingLeadershipTransfers.class, HandoversRequested::new);
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case Tick l -> reconcile(dirViewCache.view());
            case Report r -> {
              report(replyTo);
              limitLogs();
            }
            case HandoversRequested(PendingLeadershipTransfers handovers) ->
                handovers
                    .all()
                    .forEach(
                        h ->
                            Optional.ofNullable(members.get(h.partition()))
                                .ifPresent(g -> groupAdapter.moveMaster(h.partition(), g, h.to())));
            case Serving(PartitionId id) -> {
              groupAdapter.mastershipChanged(id);
              timers.startSingleTimer(id, new Remind(id), REMINDER_DELAY);
            }
            case Remind(PartitionId id) -> groupAdapter.mastershipChanged(id);
            case WritesDrained(PartitionId id) ->
                join(id, ReplicationGroupSpec.StartMode.ADOPTING, List.of(self));
            case MustStay(PartitionId id, List<NodeId> known) ->
                join(id, ReplicationGroupSpec.StartMode.JOINING, known);
            case StateDeleted(PartitionId id, List<NodeId> known) ->
                join(id, ReplicationGroupSpec.StartMode.JOINING, known);
            case Joined(PartitionId id, ReplicationGroupHandle group) -> joined(id, group);
            case Left(PartitionId id) -> {
              context.getLog().info("group={} event=left", id);
              stages.remove(id);
              members.remove(id);
              appliedRecords.remove(id);
              missingSince.remove(id);
              groupAdapter.left(id);
              damagedMemberTracker.clear(ReplicationGroupIdFactory.of(id));
            }
            case Failed(
                    PartitionId id,
                    MembershipReconciliationAction.Stage stage,
                    Optional<Throwable> why) -> {
              if (why.isPresent()) {
                context.getLog().error("group={} event=not-{}", id, stage, why.get());
                timers.startSingleTimer(new Failed(id, stage, Optional.empty()), RETRY_DELAY);
              } else {
                stages.put(id, stage);
              }
            }
          }
          return Behaviors.same();
        });
  }

  private void reconcile(ClusterView view) {
    if (view.equals(ClusterView.EMPTY)) {
      return;
    }
    Set<PartitionId> listed = new HashSet<>();
    boolean complete = true;
    for (CatalogEntry l : ownGroups(view)) {
      listed.add(l.id());
      ReplicationGroupHandle group = members.get(l.id());
      if (group != null) {
        // Before the wanted members change: a promoted witness must not pass for a complete
        // replica.
        group.witnesses(l.witnesses());
      }
      reconcile(
          l.id(), Optional.of(l.record()), false, damagedMemberTracker.hasLosses() && !l.isNew());
      complete &= isJoinedIfAssigned(l.id(), l.record());
    }
    if (complete) {
      damagedMemberTracker.markAllJoined(groupAdapter.kind());
    }
    missingSince.keySet().removeAll(listed);
    for (PartitionId id : List.copyOf(stages.keySet())) {
      if (!listed.contains(id)) {
        reconcile(id, Optional.empty(), isConfirmedRemoved(id), false);
      }
    }
  }

  /** The few groups of the catalog that this node belongs to, or has state of. */
  private List<CatalogEntry> ownGroups(ClusterView view) {
    List<CatalogEntry> all = groupAdapter.catalogGroups(view);
    if (!all.equals(allGroups)) {
      ownGroups =
          all.stream()
              .filter(g -> stages.containsKey(g.id()) || g.record().keepers().contains(self))
              .toList();
    }
    allGroups = all;
    return ownGroups;
  }

  private boolean isJoinedIfAssigned(PartitionId id, PartitionRecord record) {
    boolean assigned = record.isReplicated() && record.keepers().contains(self);
    return !assigned || stages.get(id) == MembershipReconciliationAction.Stage.JOINED;
  }

  /**
   * Whether a group may be deleted. Absence from the catalog is not enough, since this may be the
   * last copy.
   */
  private boolean isConfirmedRemoved(PartitionId id) {
    Instant now = Instant.now();
    Instant since = missingSince.computeIfAbsent(id, p -> now);
    return now.isAfter(since.plus(LINGER)) && groupAdapter.isRemoved(id);
  }

  private void reconcile(
      PartitionId id, Optional<PartitionRecord> record, boolean gone, boolean mayHaveLostState) {
    MembershipReconciliationAction.Stage stage =
        stages.getOrDefault(id, MembershipReconciliationAction.Stage.NONE);
    List<NodeId> known = record.map(PartitionRecord::members).orElse(List.of());
    boolean served =
        stage == MembershipReconciliationAction.Stage.DOUBTFUL && isServedElsewhere(id, known);
    switch (MembershipReconciliationAction.next(
        record, self, stage, gone, mayHaveLostState, served)) {
      case NONE -> {}
      case BEGIN_LOG -> beginLog(id);
      case BEGIN -> join(id, ReplicationGroupSpec.StartMode.ADOPTING, known);
      case JOIN -> join(id, ReplicationGroupSpec.StartMode.JOINING, known);
      case JOIN_ANEW -> rejoinAsNewMember(id, known);
      case TELL -> updateMembers(id, record.orElseThrow());
      case LEAVE ->
          leave(id, stage, known, record.map(PartitionRecord::view).orElse(Integer.MAX_VALUE));
    }
  }

  /** Stops the writes that bypass the log, and then creates the log. */
  private void beginLog(PartitionId id) {
    context.getLog().info("group={} event=begins-log", id);
    stages.put(id, MembershipReconciliationAction.Stage.UNDER_WAY);
    context.pipeToSelf(
        groupAdapter.stopUnloggedWrites(id), (done, failure) -> new WritesDrained(id));
  }

  private boolean isServedElsewhere(PartitionId id, List<NodeId> nodes) {
    return entities
        .masters()
        .of(ReplicationGroupIdFactory.of(id), nodes)
        .filter(master -> !master.equals(self))
        .isPresent();
  }

  /** Deletes the member's state and joins as a new, empty member. */
  private void rejoinAsNewMember(PartitionId id, List<NodeId> known) {
    context.getLog().info("group={} event=joins-anew", id);
    stages.put(id, MembershipReconciliationAction.Stage.UNDER_WAY);
    context.pipeToSelf(
        replicationGroupHost.leave(
            ReplicationGroupIdFactory.of(id), groupAdapter.ranges(id), Integer.MAX_VALUE),
        (left, failure) ->
            failure == null && left
                ? new StateDeleted(id, known)
                : new Failed(
                    id,
                    MembershipReconciliationAction.Stage.DOUBTFUL,
                    Optional.ofNullable(failure)));
  }

  private void join(PartitionId id, ReplicationGroupSpec.StartMode startMode, List<NodeId> known) {
    stages.put(id, MembershipReconciliationAction.Stage.UNDER_WAY);
    ReplicationGroupSpec spec =
        new ReplicationGroupSpec(
            ReplicationGroupIdFactory.of(id),
            id.toString(),
            LeasedResourceId.ofPartition(id),
            startMode,
            known,
            groupAdapter.ranges(id),
            lease,
            startMode == ReplicationGroupSpec.StartMode.ADOPTING
                && ReplicaSet.ofLog(id) != 0
                && !known.getFirst().equals(self));
    ActorRef<Command> me = context.getSelf();
    context.pipeToSelf(
        replicationGroupHost.join(spec, () -> me.tell(new Serving(id))),
        (group, failure) ->
            failure == null
                ? new Joined(id, group)
                : new Failed(id, MembershipReconciliationAction.Stage.NONE, Optional.of(failure)));
  }

  private void joined(PartitionId id, ReplicationGroupHandle group) {
    stages.put(id, MembershipReconciliationAction.Stage.JOINED);
    members.put(id, group);
    groupAdapter.catalogGroups(dirViewCache.view()).stream()
        .filter(l -> l.id().equals(id))
        .forEach(l -> group.witnesses(l.witnesses()));
    groupAdapter.joined(id, group);
    damagedMemberTracker.clear(ReplicationGroupIdFactory.of(id));
    groupAdapter.mastershipChanged(id);
  }

  private void updateMembers(PartitionId id, PartitionRecord record) {
    ReplicationGroupHandle group = members.get(id);
    if (group != null && !record.equals(appliedRecords.put(id, record))) {
      group.setDesiredMembers(record.members(), record.wanted());
    }
  }

  private void leave(
      PartitionId id, MembershipReconciliationAction.Stage stage, List<NodeId> known, int view) {
    stages.put(id, MembershipReconciliationAction.Stage.UNDER_WAY);
    context.pipeToSelf(
        replicationGroupHost.leave(ReplicationGroupIdFactory.of(id), groupAdapter.ranges(id), view),
        (left, failure) -> {
          if (failure != null) {
            return new Failed(id, stage, Optional.of(failure));
          }
          if (left) {
            return new Left(id);
          }
          return stage == MembershipReconciliationAction.Stage.LEFT
              ? new MustStay(id, known)
              : new Failed(id, stage, Optional.empty());
        });
  }

  private void report(ActorRef<PendingLeadershipTransfers> replyTo) {
    List<PartitionStatus> served = new ArrayList<>();
    List<PartitionId> declined = new ArrayList<>();
    members.forEach(
        (id, group) -> {
          if (group.declinesMastership() || groupAdapter.declinesMastership(id)) {
            declined.add(id);
          }
          GroupMasterLease mastership = group.mastership();
          ReplicationGroupStatus status = group.status();
          if (mastership.isValid(Instant.now()) && !status.members().isEmpty()) {
            served.add(
                new PartitionStatus(
                    id,
                    self,
                    mastership.epoch().number(),
                    status.view(),
                    status.members(),
                    group.bytes(),
                    group.files(dirViewCache.view().endangers(status.members()))));
          }
        });
    for (int from = 0; from < Math.max(served.size(), declined.size()); from += MAX_REPORTED) {
      entities.tell(
          new DirServiceCommand.ReportPartitions(
              self, page(served, from), replyTo, page(declined, from)));
    }
  }

  private void limitLogs() {
    if (groupAdapter.kind() == DamagedGroupMemberTracker.Kind.SETS) {
      long diskBytes =
          dirViewCache.view().service(self).map(s -> s.record().capacityBytes()).orElse(0L);
      long each = SetLogBudget.bytesPerSet(members.size(), diskBytes);
      members.values().forEach(group -> group.limitLog(each));
    }
  }

  private static <T> List<T> page(List<T> all, int from) {
    return all.stream().skip(from).limit(MAX_REPORTED).toList();
  }
}

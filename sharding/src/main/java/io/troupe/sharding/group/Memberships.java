package io.troupe.sharding.group;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.Handovers;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.id.CellId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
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
public final class Memberships {
  /**
   * Adapts one kind of group, such as partitions or replica sets. Called by the actor; may block on
   * the disk.
   */
  public interface Content {
    Doubtful.Kind kind();

    /** The groups of which this node has state at startup. */
    Collection<PartitionId> known();

    /** All groups of this kind in the catalog. */
    List<Listed> listed(DirectoryView view);

    /** The keys that a group owns. */
    GroupRanges ranges(PartitionId id);

    /** Whether the local records confirm the removal of a group that the catalog no longer has. */
    boolean isRemoved(PartitionId id);

    /**
     * Stops local writes that bypass the log, which is about to be created.
     *
     * @return completes when none is in flight
     */
    CompletionStage<?> close(PartitionId id);

    void joined(PartitionId id, Group group);

    /** Reports that this node may have started or stopped serving. Repeated shortly afterwards. */
    void changed(PartitionId id);

    /**
     * Prepares a hand-over, and runs the callback when ready, or never if the target cannot serve.
     */
    default void handsOver(PartitionId id, NodeId to, Runnable handOver) {
      handOver.run();
    }

    /** Reports that the group's local data has been deleted. */
    void left(PartitionId id);
  }

  /**
   * A group as the catalog has it.
   *
   * @param isNew whether the group has not acknowledged anything yet
   * @param witnesses see {@link Group#witnesses()}
   */
  public record Listed(
      PartitionId id, PartitionRecord record, boolean isNew, List<NodeId> witnesses) {
    /** A group without witnesses. */
    public Listed(PartitionId id, PartitionRecord record, boolean isNew) {
      this(id, record, isNew, List.of());
    }
  }

  /** The actor's messages, all of which it sends to itself. */
  public sealed interface Command {}

  private record Look() implements Command {}

  private record Report() implements Command {}

  private record Advised(Handovers handovers) implements Command {}

  private record Serving(PartitionId id) implements Command {}

  private record Remind(PartitionId id) implements Command {}

  /** No write that bypasses the log is in flight any more. */
  private record Settled(PartitionId id) implements Command {}

  private record Joined(PartitionId id, Group group) implements Command {}

  private record Left(PartitionId id) implements Command {}

  /** A stopped member may not leave yet, so it is started: the quorum may need its vote. */
  private record Needed(PartitionId id, List<NodeId> known) implements Command {}

  private record Emptied(PartitionId id, List<NodeId> known) implements Command {}

  /** Joining or leaving failed, or the member may not leave yet. */
  private record Failed(PartitionId id, MembershipStep.Stage stage, Optional<Throwable> why)
      implements Command {}

  private static final Duration LOOK = Duration.ofMillis(100);
  private static final Duration REPORT = Duration.ofSeconds(1);
  private static final Duration REMIND = Duration.ofSeconds(1);

  /** The delay before retrying after a failure, such as a disk error. */
  private static final Duration AGAIN = Duration.ofSeconds(5);

  /** How long members of a removed group stay, so that the last of them learns of the removal. */
  private static final Duration LINGER = Duration.ofSeconds(5);

  /** Limit on groups per report to the DIR, since a message has at most 256 KiB. */
  private static final int MAX_REPORTED = 200;

  private final ActorContext<Command> context;
  private final Registry registry;
  private final NodeId self;
  private final Entities entities;
  private final Groups groups;
  private final Content content;
  private final Duration lease;
  private final Doubtful doubtful;
  private final Map<PartitionId, MembershipStep.Stage> stages = new HashMap<>();
  private final Map<PartitionId, Group> members = new HashMap<>();

  /** The record last passed to each member. */
  private final Map<PartitionId, PartitionRecord> told = new HashMap<>();

  /** Since when each group has been absent from the catalog. */
  private final Map<PartitionId, Instant> missing = new HashMap<>();

  private Memberships(
      ActorContext<Command> context,
      Registry registry,
      Entities entities,
      Groups groups,
      Content content,
      Duration lease) {
    this.context = context;
    context.setLoggerName(Memberships.class);
    this.registry = registry;
    this.self = registry.self();
    this.entities = entities;
    this.groups = groups;
    this.content = content;
    this.lease = lease;
    this.doubtful = Doubtful.get(context.getSystem());
    for (PartitionId p : content.known()) {
      doubtful.settleIfIntact(GroupIds.of(p), content.ranges(p));
      boolean doubts = doubtful.contains(GroupIds.of(p));
      stages.put(p, doubts ? MembershipStep.Stage.DOUBTFUL : MembershipStep.Stage.LEFT);
    }
  }

  /**
   * Creates the actor, which may block on the disk.
   *
   * @param lease the duration of master leases
   */
  public static Behavior<Command> create(
      Registry registry, Entities entities, Groups groups, Content content, Duration lease) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                new Memberships(context, registry, entities, groups, content, lease)::behavior));
  }

  private Behavior<Command> behavior(TimerScheduler<Command> timers) {
    timers.startTimerWithFixedDelay(new Look(), Duration.ZERO, LOOK);
    timers.startTimerWithFixedDelay(new Report(), REPORT);
    ActorRef<Handovers> advice = context.messageAdapter(Handovers.class, Advised::new);
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case Look l -> look(registry.view());
            case Report r -> report(advice);
            case Advised(Handovers handovers) ->
                handovers
                    .all()
                    .forEach(
                        h ->
                            Optional.ofNullable(members.get(h.partition()))
                                .ifPresent(
                                    g ->
                                        content.handsOver(
                                            h.partition(), h.to(), () -> g.moveTo(h.to()))));
            case Serving(PartitionId id) -> {
              content.changed(id);
              timers.startSingleTimer(id, new Remind(id), REMIND);
            }
            case Remind(PartitionId id) -> content.changed(id);
            case Settled(PartitionId id) -> join(id, GroupSpec.Beginning.ADOPTING, List.of(self));
            case Needed(PartitionId id, List<NodeId> known) ->
                join(id, GroupSpec.Beginning.JOINING, known);
            case Emptied(PartitionId id, List<NodeId> known) ->
                join(id, GroupSpec.Beginning.JOINING, known);
            case Joined(PartitionId id, Group group) -> joined(id, group);
            case Left(PartitionId id) -> {
              context.getLog().info("group={} event=left", id);
              stages.remove(id);
              members.remove(id);
              told.remove(id);
              missing.remove(id);
              content.left(id);
              doubtful.settled(GroupIds.of(id));
            }
            case Failed(PartitionId id, MembershipStep.Stage stage, Optional<Throwable> why) -> {
              if (why.isPresent()) {
                context.getLog().error("group={} event=not-{}", id, stage, why.get());
                timers.startSingleTimer(new Failed(id, stage, Optional.empty()), AGAIN);
              } else {
                stages.put(id, stage);
              }
            }
          }
          return Behaviors.same();
        });
  }

  private void look(DirectoryView view) {
    if (view.equals(DirectoryView.EMPTY)) {
      return;
    }
    Set<PartitionId> listed = new HashSet<>();
    boolean complete = true;
    for (Listed l : content.listed(view)) {
      listed.add(l.id());
      Group group = members.get(l.id());
      if (group != null) {
        // Before the wanted members change: a promoted witness must not pass for a complete
        // replica.
        group.witnesses(l.witnesses());
      }
      look(l.id(), Optional.of(l.record()), false, doubtful.isAnythingLost() && !l.isNew());
      complete &= isWhereItBelongs(l.id(), l.record());
    }
    if (complete) {
      doubtful.complete(content.kind());
    }
    missing.keySet().removeAll(listed);
    for (PartitionId id : List.copyOf(stages.keySet())) {
      if (!listed.contains(id)) {
        look(id, Optional.empty(), isGone(id), false);
      }
    }
  }

  private boolean isWhereItBelongs(PartitionId id, PartitionRecord record) {
    boolean keeps = record.isReplicated() && record.keepers().contains(self);
    return !keeps || stages.get(id) == MembershipStep.Stage.JOINED;
  }

  /**
   * Whether a group may be deleted. Absence from the catalog is not enough, since this may be the
   * last copy.
   */
  private boolean isGone(PartitionId id) {
    Instant now = Instant.now();
    Instant since = missing.computeIfAbsent(id, p -> now);
    return now.isAfter(since.plus(LINGER)) && content.isRemoved(id);
  }

  private void look(
      PartitionId id, Optional<PartitionRecord> record, boolean gone, boolean forgotten) {
    MembershipStep.Stage stage = stages.getOrDefault(id, MembershipStep.Stage.NONE);
    List<NodeId> known = record.map(PartitionRecord::members).orElse(List.of());
    boolean served = stage == MembershipStep.Stage.DOUBTFUL && isServedElsewhere(id, known);
    switch (MembershipStep.next(record, self, stage, gone, forgotten, served)) {
      case NONE -> {}
      case BEGIN_LOG -> beginLog(id);
      case BEGIN -> join(id, GroupSpec.Beginning.ADOPTING, known);
      case JOIN -> join(id, GroupSpec.Beginning.JOINING, known);
      case JOIN_ANEW -> joinAnew(id, known);
      case TELL -> tell(id, record.orElseThrow());
      case LEAVE ->
          leave(id, stage, known, record.map(PartitionRecord::view).orElse(Integer.MAX_VALUE));
    }
  }

  /** Stops the writes that bypass the log, and then creates the log. */
  private void beginLog(PartitionId id) {
    context.getLog().info("group={} event=begins-log", id);
    stages.put(id, MembershipStep.Stage.UNDER_WAY);
    context.pipeToSelf(content.close(id), (done, failure) -> new Settled(id));
  }

  private boolean isServedElsewhere(PartitionId id, List<NodeId> nodes) {
    return entities
        .masters()
        .of(GroupIds.of(id), nodes)
        .filter(master -> !master.equals(self))
        .isPresent();
  }

  /** Deletes the member's state and joins as a new, empty member. */
  private void joinAnew(PartitionId id, List<NodeId> known) {
    context.getLog().info("group={} event=joins-anew", id);
    stages.put(id, MembershipStep.Stage.UNDER_WAY);
    context.pipeToSelf(
        groups.leave(GroupIds.of(id), content.ranges(id), Integer.MAX_VALUE),
        (left, failure) ->
            failure == null && left
                ? new Emptied(id, known)
                : new Failed(id, MembershipStep.Stage.DOUBTFUL, Optional.ofNullable(failure)));
  }

  private void join(PartitionId id, GroupSpec.Beginning beginning, List<NodeId> known) {
    stages.put(id, MembershipStep.Stage.UNDER_WAY);
    GroupSpec spec =
        new GroupSpec(
            GroupIds.of(id),
            id.toString(),
            CellId.ofPartition(id),
            beginning,
            known,
            content.ranges(id),
            lease);
    ActorRef<Command> me = context.getSelf();
    context.pipeToSelf(
        groups.join(spec, () -> me.tell(new Serving(id))),
        (group, failure) ->
            failure == null
                ? new Joined(id, group)
                : new Failed(id, MembershipStep.Stage.NONE, Optional.of(failure)));
  }

  private void joined(PartitionId id, Group group) {
    stages.put(id, MembershipStep.Stage.JOINED);
    members.put(id, group);
    content.listed(registry.view()).stream()
        .filter(l -> l.id().equals(id))
        .forEach(l -> group.witnesses(l.witnesses()));
    content.joined(id, group);
    doubtful.settled(GroupIds.of(id));
    content.changed(id);
  }

  private void tell(PartitionId id, PartitionRecord record) {
    Group group = members.get(id);
    if (group != null && !record.equals(told.put(id, record))) {
      group.keep(record.members(), record.wanted());
    }
  }

  private void leave(PartitionId id, MembershipStep.Stage stage, List<NodeId> known, int view) {
    stages.put(id, MembershipStep.Stage.UNDER_WAY);
    context.pipeToSelf(
        groups.leave(GroupIds.of(id), content.ranges(id), view),
        (left, failure) -> {
          if (failure != null) {
            return new Failed(id, stage, Optional.of(failure));
          }
          if (left) {
            return new Left(id);
          }
          return stage == MembershipStep.Stage.LEFT
              ? new Needed(id, known)
              : new Failed(id, stage, Optional.empty());
        });
  }

  private void report(ActorRef<Handovers> advice) {
    List<PartitionStatus> served = new ArrayList<>();
    members.forEach(
        (id, group) -> {
          Mastership mastership = group.mastership();
          GroupStatus status = group.status();
          if (mastership.isValid(Instant.now()) && !status.members().isEmpty()) {
            served.add(
                new PartitionStatus(
                    id,
                    self,
                    mastership.epoch().number(),
                    status.view(),
                    status.members(),
                    group.bytes(),
                    group.files(registry.view().endangers(status.members()))));
          }
        });
    for (int from = 0; from < served.size(); from += MAX_REPORTED) {
      List<PartitionStatus> some =
          served.subList(from, Math.min(served.size(), from + MAX_REPORTED));
      entities.tell(new DirectoryCommand.ReportPartitions(self, some, advice));
    }
  }
}

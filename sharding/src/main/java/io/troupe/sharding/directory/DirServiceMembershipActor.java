package io.troupe.sharding.directory;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.group.ReplicationGroupHandle;
import io.troupe.sharding.group.ReplicationGroupSpec.StartMode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Keeps a DIR node in the DIR's group while the catalog lists it as a current or desired member. A
 * restarted member participates first, since the quorum may need it, and learns afterwards whether
 * it was replaced.
 */
final class DirServiceMembershipActor {
  /** The actor's name on each DIR node. */
  static final String NAME = "directory-keeping";

  private static final Duration TICK_INTERVAL = Duration.ofMillis(200);

  /** Starts and removes this node's member of the group. */
  interface MemberControl {
    CompletionStage<ReplicationGroupHandle> join(StartMode startMode, List<NodeId> known);

    /** Reports that this node's participation matches the catalog. */
    void markReconciled();

    /** Leaves the group, or completes with false if the member must stay for now. */
    CompletionStage<Boolean> leave(int view);
  }

  sealed interface Command {}

  private record Tick() implements Command {}

  /** An asynchronous step succeeded; holds its continuation. */
  private record Succeeded(Runnable then) implements Command {}

  private record Failed(Throwable why) implements Command {}

  private final ActorContext<Command> context;
  private final NodeId self;
  private final ClusterViewCache dirViewCache;
  private final DirServiceMemberListStore store;
  private final MemberControl memberControl;
  private Optional<ReplicationGroupHandle> group = Optional.empty();

  /** The membership last passed to the local member and persisted. */
  private Optional<PartitionRecord> applied = Optional.empty();

  private boolean busy;

  private DirServiceMembershipActor(
      ActorContext<Command> context,
      NodeId self,
      ClusterViewCache dirViewCache,
      DirServiceMemberListStore store,
      MemberControl memberControl) {
    this.context = context;
    this.self = self;
    this.dirViewCache = dirViewCache;
    this.store = store;
    this.memberControl = memberControl;
  }

  /**
   * Creates the actor.
   *
   * @param first how the member starts; empty to wait until this node is added
   * @param known the DIR's members as far as this node knows
   * @param begun completes once the member has started, or immediately if it waits
   */
  static Behavior<Command> create(
      NodeId self,
      ClusterViewCache dirViewCache,
      DirServiceMemberListStore store,
      MemberControl memberControl,
      Optional<StartMode> first,
      List<NodeId> known,
      CompletableFuture<Done> begun) {
    return Behaviors.setup(
        context -> {
          context.setLoggerName(DirServiceMembershipActor.class);
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Tick(), TICK_INTERVAL);
                DirServiceMembershipActor actor =
                    new DirServiceMembershipActor(
                        context, self, dirViewCache, store, memberControl);
                actor.begin(first, known, begun);
                return Behaviors.receiveMessage(actor::receive);
              });
        });
  }

  private void begin(Optional<StartMode> first, List<NodeId> known, CompletableFuture<Done> begun) {
    if (first.isEmpty()) {
      context
          .getLog()
          .warn(
              "event=waits detail=\"the DIR is on the nodes {}; this node becomes a member when it is"
                  + " added: troupe directory replace OLD {}, or troupe directory add {}\"",
              known,
              self,
              self);
      begun.complete(Done.DONE);
      return;
    }
    context.getLog().info("event=takes-part nodes={}", known);
    CompletionStage<ReplicationGroupHandle> joining = memberControl.join(first.get(), known);
    run(
        joining,
        joined -> {
          group = Optional.of(joined);
          begun.complete(Done.DONE);
        });
    var unused =
        joining.whenComplete(
            (joined, failure) -> {
              if (failure != null) {
                begun.completeExceptionally(failure);
              }
            });
  }

  private Behavior<Command> receive(Command command) {
    switch (command) {
      case Tick l -> {
        if (!busy) {
          dirViewCache.view().keepers().ifPresent(this::reconcile);
        }
      }
      case Succeeded(Runnable then) -> {
        busy = false;
        then.run();
      }
      case Failed(Throwable why) -> {
        busy = false; // the next tick retries
        context.getLog().warn("event=not-done", why);
      }
    }
    return Behaviors.same();
  }

  private <T> void run(CompletionStage<T> stage, Consumer<T> then) {
    busy = true;
    context.pipeToSelf(
        stage,
        (value, failure) ->
            failure == null ? new Succeeded(() -> then.accept(value)) : new Failed(failure));
  }

  private void reconcile(PartitionRecord dirGroup) {
    boolean wanted = dirGroup.keepers().contains(self);
    if (wanted == group.isPresent()) {
      memberControl.markReconciled();
    }
    if (wanted && group.isEmpty()) {
      context.getLog().info("event=joins nodes={}", dirGroup.members());
      run(
          memberControl.join(StartMode.JOINING, dirGroup.members()),
          joined -> {
            group = Optional.of(joined);
            applied = Optional.empty();
          });
    } else if (!wanted && group.isPresent()) {
      leave(dirGroup);
    } else if (!applied.equals(Optional.of(dirGroup))) {
      group.ifPresent(g -> g.setDesiredMembers(dirGroup.members(), dirGroup.wanted()));
      run(
          store.write(new DirServiceMemberList(dirGroup.keepers(), true)),
          written -> applied = Optional.of(dirGroup));
    }
  }

  /**
   * Persists that this node is no longer a member before deleting its state, so that it never
   * restarts as a member without it.
   */
  private void leave(PartitionRecord dirGroup) {
    if (!applied.equals(Optional.of(dirGroup))) {
      applied = Optional.of(dirGroup);
      context
          .getLog()
          .warn(
              "event=replaced detail=\"the DIR is on the nodes {} now, and this node's replica"
                  + " is being removed; add the node again, or start it without role dir\"",
              dirGroup.members());
    }
    run(
        store
            .write(DirServiceMemberList.formedWithout(dirGroup.keepers(), self))
            .thenCompose(written -> memberControl.leave(dirGroup.view())),
        left -> group = left ? Optional.empty() : group);
  }
}

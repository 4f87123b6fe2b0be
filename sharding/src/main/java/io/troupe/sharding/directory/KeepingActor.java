package io.troupe.sharding.directory;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.Registry;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.GroupSpec.Beginning;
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
final class KeepingActor {
  /** The actor's name on each DIR node. */
  static final String NAME = "directory-keeping";

  private static final Duration LOOK = Duration.ofMillis(200);

  /** Starts and removes this node's member of the group. */
  interface Place {
    CompletionStage<Group> join(Beginning beginning, List<NodeId> known);

    /** Reports that this node's participation matches the catalog. */
    void complete();

    /** Leaves the group, or completes with false if the member must stay for now. */
    CompletionStage<Boolean> leave(int view);
  }

  sealed interface Command {}

  private record Look() implements Command {}

  /** An asynchronous step succeeded; holds its continuation. */
  private record Went(Runnable then) implements Command {}

  private record Failed(Throwable why) implements Command {}

  private final ActorContext<Command> context;
  private final NodeId self;
  private final Registry registry;
  private final MembersStore store;
  private final Place place;
  private Optional<Group> group = Optional.empty();

  /** The membership last passed to the local member and persisted. */
  private Optional<PartitionRecord> told = Optional.empty();

  private boolean busy;

  private KeepingActor(
      ActorContext<Command> context,
      NodeId self,
      Registry registry,
      MembersStore store,
      Place place) {
    this.context = context;
    this.self = self;
    this.registry = registry;
    this.store = store;
    this.place = place;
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
      Registry registry,
      MembersStore store,
      Place place,
      Optional<Beginning> first,
      List<NodeId> known,
      CompletableFuture<Done> begun) {
    return Behaviors.setup(
        context -> {
          context.setLoggerName(KeepingActor.class);
          return Behaviors.withTimers(
              timers -> {
                timers.startTimerWithFixedDelay(new Look(), LOOK);
                KeepingActor actor = new KeepingActor(context, self, registry, store, place);
                actor.begin(first, known, begun);
                return Behaviors.receiveMessage(actor::receive);
              });
        });
  }

  private void begin(Optional<Beginning> first, List<NodeId> known, CompletableFuture<Done> begun) {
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
    CompletionStage<Group> joining = place.join(first.get(), known);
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
      case Look l -> {
        if (!busy) {
          registry.view().keepers().ifPresent(this::follow);
        }
      }
      case Went(Runnable then) -> {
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
            failure == null ? new Went(() -> then.accept(value)) : new Failed(failure));
  }

  private void follow(PartitionRecord keepers) {
    boolean wanted = keepers.keepers().contains(self);
    if (wanted == group.isPresent()) {
      place.complete();
    }
    if (wanted && group.isEmpty()) {
      context.getLog().info("event=joins nodes={}", keepers.members());
      run(
          place.join(Beginning.JOINING, keepers.members()),
          joined -> {
            group = Optional.of(joined);
            told = Optional.empty();
          });
    } else if (!wanted && group.isPresent()) {
      leave(keepers);
    } else if (!told.equals(Optional.of(keepers))) {
      group.ifPresent(g -> g.keep(keepers.members(), keepers.wanted()));
      run(
          store.write(new DirectoryMembers(keepers.keepers(), true)),
          written -> told = Optional.of(keepers));
    }
  }

  /**
   * Persists that this node is no longer a member before deleting its state, so that it never
   * restarts as a member without it.
   */
  private void leave(PartitionRecord keepers) {
    if (!told.equals(Optional.of(keepers))) {
      told = Optional.of(keepers);
      context
          .getLog()
          .warn(
              "event=replaced detail=\"the DIR is on the nodes {} now, and this node's replica"
                  + " is being removed; add the node again, or start it without role dir\"",
              keepers.members());
    }
    run(
        store
            .write(DirectoryMembers.others(keepers.keepers(), self))
            .thenCompose(written -> place.leave(keepers.view())),
        left -> group = left ? Optional.empty() : group);
  }
}

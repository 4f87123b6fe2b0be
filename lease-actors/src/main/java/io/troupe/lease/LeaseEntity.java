package io.troupe.lease;

import io.troupe.actors.id.LeasedResourceId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.lease.LeaseCommand;
import io.troupe.actors.lease.LeaseNodeCommand;
import io.troupe.actors.lease.LeaseReply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.RecoveryCompleted;
import org.apache.pekko.persistence.typed.state.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.state.javadsl.DurableStateBehavior;
import org.apache.pekko.persistence.typed.state.javadsl.Effect;
import org.apache.pekko.persistence.typed.state.javadsl.SignalHandler;

/**
 * The Lease entity: a thin handle on the node's {@link LeaseNodeActor}, which has the live state of
 * all cells. The entity persists the state that must survive a restart ({@link DurableLeaseState})
 * and opens the cell with it. Closing a view, and granting an epoch that no other node remembers,
 * are made durable before the reply. Nothing else waits for the disk.
 */
public final class LeaseEntity {
  /** Tells the entity to stop, when it is passivated. The cell stays open as long as it is used. */
  public record Stop() implements LeaseCommand.Local {}

  /** Starts the entity when other nodes need this node to participate in the cell. */
  public record Participate() implements LeaseCommand.Local {}

  private record WrappedReply(LeaseReply reply) implements LeaseCommand.Local {}

  private LeaseEntity() {}

  public static Behavior<LeaseCommand> create(
      String entityId, LeasedResourceId cell, ActorRef<LeaseNodeCommand> leases) {
    return Behaviors.setup(
        context ->
            new Participant(
                entityId,
                cell,
                leases,
                context.messageAdapter(LeaseReply.class, WrappedReply::new)));
  }

  private static final class Participant
      extends DurableStateBehavior<LeaseCommand, VersionedDurableLeaseState> {
    private final LeasedResourceId cell;
    private final ActorRef<LeaseNodeCommand> leases;
    private final ActorRef<LeaseReply> replyAdapter;

    /** Requesters of a single-participant cell's lease, in reply order. */
    private final Deque<ActorRef<LeaseReply>> pendingRequesters = new ArrayDeque<>();

    Participant(
        String entityId,
        LeasedResourceId cell,
        ActorRef<LeaseNodeCommand> leases,
        ActorRef<LeaseReply> replyAdapter) {
      super(PersistenceId.ofUniqueId("Lease|" + entityId));
      this.cell = cell;
      this.leases = leases;
      this.replyAdapter = replyAdapter;
    }

    @Override
    public VersionedDurableLeaseState emptyState() {
      return new DurableLeaseState(MasterEpoch.NONE, 0);
    }

    @Override
    public SignalHandler<VersionedDurableLeaseState> signalHandler() {
      return newSignalHandlerBuilder()
          .onSignal(RecoveryCompleted.class, (state, done) -> open(state.memory()))
          .build();
    }

    /** Opens the cell. Called repeatedly, because idle cells are evicted from memory. */
    private void open(DurableLeaseState memory) {
      leases.tell(new LeaseNodeActor.Open(cell, memory.view(), memory.epoch()));
    }

    @Override
    public CommandHandler<LeaseCommand, VersionedDurableLeaseState> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(
              Participate.class,
              (state, m) -> {
                open(state.memory());
                return Effect().none();
              })
          .onCommand(LeaseCommand.Acquire.class, this::acquire)
          .onCommand(
              LeaseCommand.Hold.class,
              (state, m) -> {
                open(state.memory());
                leases.tell(new LeaseNodeActor.Hold(cell, m.view(), m.duration(), m.watcher()));
                return Effect().none();
              })
          .onCommand(
              LeaseCommand.Release.class,
              m -> {
                leases.tell(new LeaseNodeActor.Release(cell, m.epoch(), Optional.empty()));
                return Effect().none();
              })
          .onCommand(
              LeaseCommand.HandOver.class,
              m -> {
                leases.tell(new LeaseNodeActor.HandOver(cell, m.successor()));
                return Effect().none();
              })
          .onCommand(LeaseCommand.Close.class, this::close)
          .onCommand(WrappedReply.class, this::onReply)
          .onCommand(Stop.class, stop -> Effect().stop())
          .build();
    }

    private Effect<VersionedDurableLeaseState> acquire(
        VersionedDurableLeaseState state, LeaseCommand.Acquire m) {
      open(state.memory());
      boolean isSoleMember = m.view().isAlone();
      if (isSoleMember) {
        pendingRequesters.add(m.replyTo());
      }
      leases.tell(
          new LeaseNodeActor.Acquire(
              cell, m.view(), m.duration(), isSoleMember ? replyAdapter : m.replyTo()));
      return Effect().none();
    }

    private Effect<VersionedDurableLeaseState> onReply(
        VersionedDurableLeaseState state, WrappedReply m) {
      ActorRef<LeaseReply> requester = pendingRequesters.poll();
      if (requester == null) {
        return Effect().none();
      }
      DurableLeaseState memory = state.memory();
      if (m.reply() instanceof LeaseReply.Granted g && g.epoch().compareTo(memory.epoch()) > 0) {
        return Effect()
            .persist(new DurableLeaseState(g.epoch(), memory.view()))
            .thenRun(persisted -> requester.tell(g));
      }
      requester.tell(m.reply());
      return Effect().none();
    }

    private Effect<VersionedDurableLeaseState> close(
        VersionedDurableLeaseState state, LeaseCommand.Close m) {
      DurableLeaseState memory = state.memory();
      if (memory.view() > m.view()) {
        open(memory);
        leases.tell(new LeaseNodeActor.Close(cell, m.view(), m.replyTo()));
        return Effect().none();
      }
      DurableLeaseState closed = new DurableLeaseState(memory.epoch(), m.view() + 1);
      return Effect()
          .persist(closed)
          .thenRun(
              persisted -> {
                open(closed);
                leases.tell(new LeaseNodeActor.Close(cell, m.view(), m.replyTo()));
              });
    }
  }
}

package io.troupe.mrc.volume;

import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.across.Coordinator;
import io.troupe.mrc.across.LocalPartition;
import io.troupe.mrc.across.Participant;
import io.troupe.mrc.across.Peers;
import io.troupe.mrc.across.Task;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Outcome;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Handles everything that involves a volume's other partitions: transactions (see {@link
 * Coordinator}), entries that refer to remote inodes, and requests blocked by a transaction's
 * locks.
 */
final class Neighbours implements LocalPartition {
  private final PartitionId partition;
  private final int maxHeld;
  private final Namespace namespace;
  private final Surroundings around;
  private final Consumer<QueuedChange<?>> changes;
  private final Consumer<VolumeCommand.Asked> again;
  private final BooleanSupplier room;
  private final Clock clock;
  private final Coordinator coordinator;
  private final Participant participant;
  private final Names names;
  private final Oversight oversight;

  private record Held(VolumeCommand.Asked command, Runnable again, long asked) {}

  private List<Held> held = new ArrayList<>();
  private boolean peersCheckLinks;

  /** The original arrival time of the request that is being retried. */
  private Optional<Long> replayed = Optional.empty();

  /**
   * Creates the handler of one partition.
   *
   * @param maxHeld the number of requests that may wait for transactions
   * @param directories chooses the partition of a new directory
   * @param changes queues changes to the namespace
   * @param again retries a request that has waited
   * @param room whether the disk has free space
   */
  Neighbours(
      PartitionId partition,
      int maxHeld,
      Namespace namespace,
      DirectoryPlacement directories,
      Surroundings around,
      Consumer<QueuedChange<?>> changes,
      Consumer<VolumeCommand.Asked> again,
      BooleanSupplier room,
      Oversight oversight,
      Clock clock) {
    this.oversight = oversight;
    this.partition = partition;
    this.maxHeld = maxHeld;
    this.namespace = namespace;
    this.around = around;
    this.changes = changes;
    this.again = again;
    this.room = room;
    this.clock = clock;
    Peers peers = new PartitionPeers(around);
    this.coordinator = new Coordinator(this, peers, directories);
    this.participant = new Participant(this, peers, this::released);
    this.names = new Names(partition, around);
  }

  // ---- entries that refer to other partitions

  /**
   * Answers a lookup.
   *
   * @param whole the command as received, for a retry
   */
  void lookup(VolumeCommand.Lookup c, VolumeCommand.Asked whole) {
    names.lookup(namespace, c, found -> holds(c, () -> again.accept(whole), asked(), found));
  }

  /**
   * Answers a listing.
   *
   * @param admission receives the local page and the action that sends the reply
   */
  void readDirectory(VolumeCommand.ReadDirectory c, BiConsumer<DirectoryPage, Runnable> admission) {
    readDirectory(c, namespace.transactionsWithin(c.inode()), admission);
  }

  /** Waits only for the transactions that were open on arrival, since new ones may keep coming. */
  private void readDirectory(
      VolumeCommand.ReadDirectory c,
      Set<TransactionId> open,
      BiConsumer<DirectoryPage, Runnable> admission) {
    Result<DirectoryPage> found =
        namespace.readDirectory(c.inode(), c.afterCookie(), c.maxEntries(), open);
    if (found instanceof Result.Ok<DirectoryPage>(DirectoryPage page)) {
      admission.accept(page, () -> names.readDirectory(found, c.replyTo(), none -> false));
    } else if (!holds(c, () -> readDirectory(c, open, admission), asked(), found)) {
      c.replyTo().tell(found);
    }
  }

  // ---- clients' changes

  /** Returns the arrival time of the current command. */
  long asked() {
    return replayed.orElseGet(clock::millis);
  }

  /**
   * Blocks the command or starts a transaction if its local result requires that, and returns
   * whether the reply is left to this handler.
   */
  boolean takes(
      VolumeCommand.Change change, Optional<Attempt> attempt, long asked, Result<?> result) {
    VolumeCommand.Asked command =
        attempt.<VolumeCommand.Asked>map(a -> new VolumeCommand.Once(a, change)).orElse(change);
    if (holds(command, () -> again.accept(command), asked, result)) {
      return true;
    }
    if (!(result instanceof Result.Failed<?> f) || f.errno() != Errno.EXDEV) {
      return false;
    }
    if (attempt.isPresent() && joins(change, attempt.get())) {
      return true; // the attempt that began the transaction logs its outcome
    }
    Optional<Spread> spread = spread(change);
    spread.ifPresent(
        s ->
            coordinator.begin(
                s.task(), attempt, asked, oversight.across(change, attempt, s.answer())));
    return spread.isPresent();
  }

  /** A change that may span partitions, and the callback for its result. */
  private record Spread(Task task, Consumer<Result<Outcome.Value>> answer) {
    static Spread done(Task task, ActorRef<Result<Done>> replyTo) {
      return new Spread(task, result -> replyTo.tell(result.map(v -> Done.DONE)));
    }
  }

  private Optional<Spread> spread(VolumeCommand.Change change) {
    return switch (change) {
      case VolumeCommand.MakeDirectory c ->
          Optional.of(
              new Spread(
                  new Task.MakeDirectory(c.parent(), c.name(), c.mode(), c.caller()),
                  result -> answer(result, c.replyTo())));
      case VolumeCommand.Link c ->
          Optional.of(
              new Spread(
                  new Task.Link(c.inode(), c.newParent(), c.newName()),
                  result -> answer(result, c.replyTo())));
      case VolumeCommand.Unlink c ->
          Optional.of(Spread.done(new Task.Unlink(c.parent(), c.name()), c.replyTo()));
      case VolumeCommand.RemoveDirectory c ->
          Optional.of(Spread.done(new Task.RemoveDirectory(c.parent(), c.name()), c.replyTo()));
      case VolumeCommand.Rename c ->
          Optional.of(
              Spread.done(
                  new Task.Rename(c.parent(), c.name(), c.newParent(), c.newName(), c.mode()),
                  c.replyTo()));
      default -> Optional.empty();
    };
  }

  private void answer(Result<Outcome.Value> result, ActorRef<Result<Attributes>> replyTo) {
    switch (result) {
      // Yields ENOENT if the inode has been removed since. Unlike with a lookup, a retry cannot
      // help.
      case Result.Ok<Outcome.Value>(Outcome.Value value) ->
          around.tell(
              PartitionId.ofInode(partition.volume(), value.inode()),
              new VolumeCommand.GetAttributes(value.inode(), replyTo));
      case Result.Failed<Outcome.Value> f -> replyTo.tell(f.as());
    }
  }

  boolean isUnderWay(Attempt attempt) {
    return coordinator.isUnderWay(attempt.operation());
  }

  /** Attaches a retry to the running transaction of an earlier attempt; false if there is none. */
  boolean joins(VolumeCommand.Change change, Attempt attempt) {
    return isUnderWay(attempt) && coordinator.join(attempt, spread(change).orElseThrow().answer());
  }

  // ---- requests that wait for a transaction to end

  /** Parks a request that hit a transaction's lock until some transaction ends. */
  private boolean holds(VolumeCommand.Asked command, Runnable later, long asked, Result<?> result) {
    if (!(result instanceof Result.Failed<?> f) || f.errno() != Errno.EBUSY) {
      return false;
    }
    if (held.size() < maxHeld) {
      held.add(new Held(command, later, asked));
    } else {
      command.refuse(Errno.EAGAIN, f.detail());
    }
    return true;
  }

  /**
   * Retries the blocked requests. Expired ones must not run late; a waiting client has resent them.
   */
  private void released() {
    List<Held> waited = held;
    held = new ArrayList<>();
    long oldest = clock.millis() - Early.KEPT.toMillis();
    for (Held h : waited) {
      if (h.asked() < oldest) {
        h.command().refuse(Errno.EAGAIN, "timed out waiting for a cross-partition transaction");
      } else {
        replayed = Optional.of(h.asked());
        h.again().run();
        replayed = Optional.empty();
      }
    }
  }

  void look() {
    coordinator.resume();
    participant.look();
    released();
  }

  // ---- requests from other partitions

  void receive(VolumeCommand.Across command) {
    switch (command) {
      case VolumeCommand.Climb c ->
          c.replyTo()
              .tell(
                  namespace
                      .climb(c.transaction(), c.directory(), c.lookedFor())
                      .<Result<Climbed>>map(Result::ok)
                      .orElse(Result.failed(Errno.EAGAIN, c.directory() + " is gone")));
      case VolumeCommand.Prepare c ->
          participant.prepare(c.transaction(), c.shares(), c.holder(), c.replyTo()::tell);
      case VolumeCommand.Conclude c ->
          participant.conclude(
              c.transaction(), c.ticket(), c.carryOut(), c.holder(), c.replyTo()::tell);
      case VolumeCommand.GetVerdict c -> c.replyTo().tell(verdict(c.transaction(), c.ticket()));
    }
  }

  private Result<Boolean> verdict(TransactionId id, long ticket) {
    return coordinator.verdict(id, ticket);
  }

  // ---- for transactions

  void useProtocol(int protocol) {
    peersCheckLinks = protocol >= Protocol.RESILIENCE;
  }

  @Override
  public boolean peersCheckLinks() {
    return peersCheckLinks;
  }

  @Override
  public int partition() {
    return partition.number();
  }

  @Override
  public Namespace records() {
    return namespace;
  }

  @Override
  public boolean hasRoom() {
    return room.getAsBoolean();
  }

  @Override
  public <T> void change(
      Author author, Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
    changes.accept(QueuedChange.certain(change, answer).by(author));
  }

  @Override
  public void later(Duration pause, Runnable action) {
    around.later(pause, action);
  }

  @Override
  public long millis() {
    return clock.millis();
  }

  @Override
  public long random() {
    return around.random();
  }
}

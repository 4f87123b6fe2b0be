package io.troupe.mrc.volume;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.RecordCacheMiss;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.read.DirectoryEntryResolver;
import io.troupe.mrc.transaction.LocalTransactionServices;
import io.troupe.mrc.transaction.TransactionCoordinator;
import io.troupe.mrc.transaction.TransactionMessageSender;
import io.troupe.mrc.transaction.TransactionParticipant;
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
 * TransactionCoordinator}), entries that refer to remote inodes, and requests blocked by a
 * transaction's locks.
 */
final class CrossPartitionHandler implements LocalTransactionServices {
  private final PartitionId partition;
  private final int maxBlocked;
  private final NamespaceReader namespace;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Consumer<VolumeCommand.Asked> retry;
  private final BooleanSupplier hasSpace;
  private final Clock clock;
  private final TransactionCoordinator coordinator;
  private final TransactionParticipant participant;
  private final DirectoryEntryResolver directoryEntryResolver;
  private final ChangeAuditor changeAuditor;

  private record BlockedRequest(
      VolumeCommand.Asked command, Runnable retry, long requestedMillis) {}

  private List<BlockedRequest> blocked = new ArrayList<>();
  private boolean peersCheckLinks;

  /** The original arrival time of the request that is being retried. */
  private Optional<Long> retriedRequestMillis = Optional.empty();

  /**
   * Creates the handler of one partition.
   *
   * @param maxBlocked the number of requests that may wait for transactions
   * @param directories chooses the partition of a new directory
   * @param changes queues changes to the namespace
   * @param retry retries a request that has waited
   * @param hasSpace whether the disk has free space
   */
  CrossPartitionHandler(
      PartitionId partition,
      int maxBlocked,
      NamespaceReader namespace,
      DirectoryPlacement directories,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes,
      Consumer<VolumeCommand.Asked> retry,
      BooleanSupplier hasSpace,
      ChangeAuditor changeAuditor,
      Clock clock) {
    this.changeAuditor = changeAuditor;
    this.partition = partition;
    this.maxBlocked = maxBlocked;
    this.namespace = namespace;
    this.context = context;
    this.changes = changes;
    this.retry = retry;
    this.hasSpace = hasSpace;
    this.clock = clock;
    TransactionMessageSender peers = new TransactionPeerClient(context);
    this.coordinator = new TransactionCoordinator(this, peers, directories);
    this.participant = new TransactionParticipant(this, peers, this::retryBlocked);
    this.directoryEntryResolver = new DirectoryEntryResolver(partition, context);
  }

  // ---- entries that refer to other partitions

  /**
   * Answers a lookup.
   *
   * @param original the command as received, for a retry
   */
  void lookup(NamespaceReader cached, VolumeCommand.Lookup c, VolumeCommand.Asked original) {
    directoryEntryResolver.lookup(
        cached,
        c,
        found -> blockIfLocked(c, () -> retry.accept(original), requestedMillis(), found));
  }

  /**
   * Answers a listing.
   *
   * @param admission receives the local page and the action that sends the reply
   */
  void readDirectory(
      NamespaceReader cached,
      VolumeCommand.ReadDirectory c,
      BiConsumer<DirectoryPage, Runnable> admission) {
    try {
      readDirectory(cached, c, namespace.transactionsWithin(c.inode()), admission);
    } catch (RecordCacheMiss first) {
      // Each entry's inode may miss too, so load the whole page at once.
      throw new RecordCacheMiss(
          () ->
              namespace.readDirectory(
                  c.inode(), c.afterCookie(), c.fromName(), c.maxEntries(), Set.of()));
    }
  }

  /** Waits only for the transactions that were open on arrival, since new ones may keep coming. */
  private void readDirectory(
      NamespaceReader reader,
      VolumeCommand.ReadDirectory c,
      Set<TransactionId> open,
      BiConsumer<DirectoryPage, Runnable> admission) {
    Result<DirectoryPage> found =
        reader.readDirectory(c.inode(), c.afterCookie(), c.fromName(), c.maxEntries(), open);
    if (found instanceof Result.Ok<DirectoryPage>(DirectoryPage page)) {
      admission.accept(
          page,
          () -> directoryEntryResolver.readDirectory(found, c.replyTo(), c.fromName().isPresent()));
    } else if (!blockIfLocked(
        c, () -> readDirectory(namespace, c, open, admission), requestedMillis(), found)) {
      c.replyTo().tell(found);
    }
  }

  // ---- clients' changes

  /** Returns the arrival time of the current command. */
  long requestedMillis() {
    return retriedRequestMillis.orElseGet(clock::millis);
  }

  /**
   * Blocks the command or starts a transaction if its local result requires that, and returns
   * whether the reply is left to this handler.
   */
  boolean takesOver(
      VolumeCommand.Change change,
      Optional<RequestAttemptContext> attempt,
      long requestedMillis,
      Result<?> result) {
    VolumeCommand.Asked command =
        attempt.<VolumeCommand.Asked>map(a -> new VolumeCommand.Once(a, change)).orElse(change);
    if (blockIfLocked(command, () -> retry.accept(command), requestedMillis, result)) {
      return true;
    }
    if (!(result instanceof Result.Failed<?> f) || f.errno() != Errno.EXDEV) {
      return false;
    }
    if (attempt.isPresent() && joins(change, attempt.get())) {
      return true; // the attempt that began the transaction logs its outcome
    }
    Optional<Consumer<Result<ReplyCacheEntry.Value>>> reply = transactionReply(change);
    reply.ifPresent(
        r ->
            coordinator.begin(
                change,
                attempt,
                requestedMillis,
                changeAuditor.auditTransaction(change, attempt, r)));
    return reply.isPresent();
  }

  /** Returns the callback for a transaction's result; empty if the change is always local. */
  private Optional<Consumer<Result<ReplyCacheEntry.Value>>> transactionReply(
      VolumeCommand.Change change) {
    return switch (change) {
      case VolumeCommand.MakeDirectory c -> Optional.of(result -> answer(result, c.replyTo()));
      case VolumeCommand.Link c -> Optional.of(result -> answer(result, c.replyTo()));
      case VolumeCommand.Restore c -> Optional.of(result -> answer(result, c.replyTo()));
      case VolumeCommand.Unlink c -> Optional.of(done(c.replyTo()));
      case VolumeCommand.RemoveDirectory c -> Optional.of(done(c.replyTo()));
      case VolumeCommand.Rename c -> Optional.of(done(c.replyTo()));
      default -> Optional.empty();
    };
  }

  private static Consumer<Result<ReplyCacheEntry.Value>> done(ActorRef<Result<Done>> replyTo) {
    return result -> replyTo.tell(result.map(value -> Done.DONE));
  }

  private void answer(Result<ReplyCacheEntry.Value> result, ActorRef<Result<Attributes>> replyTo) {
    switch (result) {
      // Yields ENOENT if the inode has been removed since. Unlike with a lookup, a retry cannot
      // help.
      case Result.Ok<ReplyCacheEntry.Value>(ReplyCacheEntry.Value value) ->
          context.forward(
              PartitionId.ofInode(partition.volume(), value.inode()),
              new VolumeCommand.GetAttributes(value.inode(), replyTo));
      case Result.Failed<ReplyCacheEntry.Value> f -> replyTo.tell(f.as());
    }
  }

  /**
   * Returns a change that purges the inode of a trash entry in another partition, and then queues
   * the removal of the entry. In that order, a retry still finds the entry after any failure.
   */
  QueuedMetadataChange<Done> purgeRemoteInodeBefore(
      VolumeCommand.PurgeTrash c, QueuedMetadataChange<Done> removal, Consumer<Result<Done>> fail) {
    return QueuedMetadataChange.reclaiming(
        n -> n.trash().checkEntry(c),
        found -> {
          if (found instanceof Result.Failed<Done>) {
            fail.accept(found);
            return;
          }
          context.<Done>ask(
              PartitionId.numberOf(c.inode()),
              r ->
                  new VolumeCommand.Trash(new TrashRequest.PurgeInode(c.inode(), c.directory(), r)),
              purged -> {
                if (purged instanceof Result.Ok<Done>) {
                  changes.accept(removal);
                } else {
                  fail.accept(purged);
                }
              });
        });
  }

  boolean isInProgress(RequestAttemptContext attempt) {
    return coordinator.isInProgress(attempt.operation());
  }

  /** Attaches a retry to the running transaction of an earlier attempt; false if there is none. */
  boolean joins(VolumeCommand.Change change, RequestAttemptContext attempt) {
    return isInProgress(attempt)
        && coordinator.join(attempt, transactionReply(change).orElseThrow());
  }

  // ---- requests that wait for a transaction to end

  /** Parks a request that hit a transaction's lock until some transaction ends. */
  private boolean blockIfLocked(
      VolumeCommand.Asked command, Runnable later, long requestedMillis, Result<?> result) {
    if (!(result instanceof Result.Failed<?> f) || f.errno() != Errno.EBUSY) {
      return false;
    }
    if (blocked.size() < maxBlocked) {
      blocked.add(new BlockedRequest(command, later, requestedMillis));
    } else {
      command.refuse(Errno.EAGAIN, f.detail());
    }
    return true;
  }

  /**
   * Retries the blocked requests. Expired ones must not run late; a waiting client has resent them.
   */
  private void retryBlocked() {
    List<BlockedRequest> waited = blocked;
    blocked = new ArrayList<>();
    long oldest = clock.millis() - StartupRequestStash.MAX_WAIT.toMillis();
    for (BlockedRequest h : waited) {
      if (h.requestedMillis() < oldest) {
        h.command().refuse(Errno.EAGAIN, "timed out waiting for a cross-partition transaction");
      } else {
        retriedRequestMillis = Optional.of(h.requestedMillis());
        h.retry().run();
        retriedRequestMillis = Optional.empty();
      }
    }
  }

  void tick() {
    coordinator.resume();
    participant.pollCoordinators();
    retryBlocked();
  }

  // ---- requests from other partitions

  void receive(VolumeCommand.Across command) {
    switch (command) {
      case VolumeCommand.Climb c ->
          c.replyTo()
              .tell(
                  namespace
                      .walkAncestors(c.transaction(), c.directory(), c.lookedFor())
                      .<Result<AncestorWalkResult>>map(Result::ok)
                      .orElse(
                          Result.failed(
                              Errno.EAGAIN,
                              "directory " + c.directory() + " or an ancestor was removed")));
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
    peersCheckLinks = ClusterFeature.RESILIENCE.isEnabled(protocol);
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
  public NamespaceReader records() {
    return namespace;
  }

  @Override
  public boolean hasSpace() {
    return hasSpace.getAsBoolean();
  }

  @Override
  public <T> void change(
      ChangeRecallPolicy author,
      Function<NamespaceWriter, Result<T>> change,
      Consumer<Result<T>> answer) {
    changes.accept(QueuedMetadataChange.transactional(change, answer).by(author).evenIfFrozen());
  }

  @Override
  public <T> void decide(
      ChangeRecallPolicy author,
      Function<NamespaceWriter, Result<T>> change,
      Consumer<Result<T>> answer) {
    changes.accept(QueuedMetadataChange.transactional(change, answer).by(author));
  }

  @Override
  public void schedule(Duration pause, Runnable action) {
    context.schedule(pause, action);
  }

  @Override
  public long millis() {
    return clock.millis();
  }

  @Override
  public long random() {
    return context.random();
  }
}

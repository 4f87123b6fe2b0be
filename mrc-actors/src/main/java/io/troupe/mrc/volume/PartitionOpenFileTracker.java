package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.namespace.NamespaceReader;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks a partition's open files. An unlinked file is deleted at its last close. After a restart
 * the clients report their open files, and every file counts as open until the {@link
 * ReopenGracePeriod} ends.
 */
final class PartitionOpenFileTracker implements MetadataChangeBatcher.OpenFileHooks {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionOpenFileTracker.class);

  /** Files released per batch when the grace is over. */
  private static final int RELEASE_STEP = 64;

  /** The delay after a release was refused because too many changes are queued. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  static final String CLIENT_TIMED_OUT = "the request's deadline has passed";

  private final PartitionId partition;
  private final MrcSettings settings;
  private final NamespaceReader namespace;
  private final RetryDeduplicator retryDeduplicator;
  private final PartitionServerIncarnation incarnation;
  private final PartitionRuntimeServices context;
  private final Clock clock;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final Consumer<VolumeCommand.Asked> retry;
  private final PartitionOpenCounts openCounts;
  private final ClientSessionTable clientSessionTable;
  private final FileLockCoordinator locks;
  private final ReopenGracePeriod grace = new ReopenGracePeriod();
  private long lastRefusedInode;

  /** Files that the current batch opens: they are counted when it is durable. */
  private final Set<Long> creating = new HashSet<>();

  /** Files that the batch in flight deletes. Their opens wait for its outcome. */
  private Set<Long> releasing = Set.of();

  /**
   * Files that the batch in flight truncates or extends, which must get no opener until it ends.
   */
  private final Set<Long> truncating = new HashSet<>();

  private List<VolumeCommand.Asked> blockedOpens = new ArrayList<>();

  /** Unlinked files that are open here. They are deleted on their last close. */
  private final Set<Long> openOrphans = new HashSet<>();

  /**
   * Creates a tracker without open files.
   *
   * @param changes queues changes to the namespace
   * @param retry retries a request that has waited
   */
  PartitionOpenFileTracker(
      PartitionId partition,
      MrcSettings settings,
      NamespaceReader namespace,
      RetryDeduplicator retryDeduplicator,
      PartitionServerIncarnation incarnation,
      PartitionRuntimeServices context,
      Clock clock,
      Consumer<QueuedMetadataChange<?>> changes,
      Consumer<VolumeCommand.Asked> retry,
      Set<MultiClientLockArbiter.LockSafetyRule> lockRules) {
    this.partition = partition;
    this.settings = settings;
    this.namespace = namespace;
    this.retryDeduplicator = retryDeduplicator;
    this.incarnation = incarnation;
    this.context = context;
    this.clock = clock;
    this.changes = changes;
    this.retry = retry;
    this.openCounts = new PartitionOpenCounts(context::watch, context::unwatch);
    this.clientSessionTable =
        new ClientSessionTable(
            partition, settings.sessions(), context, changes, new SessionCallbacks());
    this.locks =
        new FileLockCoordinator(
            partition,
            isLocked -> new PersistedFileLockFlags(namespace, changes, isLocked),
            openCounts,
            clientSessionTable,
            grace,
            context::tellFile,
            lockRules);
  }

  // ---- sessions

  private final class SessionCallbacks implements ClientSessionTable.OpenFileState {
    @Override
    public List<Long> openFiles(ActorRef<SessionEvent> actor) {
      return openCounts.filesOf(actor);
    }

    @Override
    public void drop(ActorRef<SessionEvent> actor) {
      forget(actor);
    }

    @Override
    public void dropLocks(long inode, ActorRef<SessionEvent> actor) {
      locks.closed(inode, actor);
    }

    @Override
    public void released(long inode) {
      locks.wakeWaiters(inode);
      closed(inode);
    }
  }

  ClientSessionTable sessions() {
    return clientSessionTable;
  }

  void recoverSessions() {
    clientSessionTable.recover(namespace.sessionFiles());
  }

  Result<SessionLease> renew(VolumeCommand.RenewSession c) {
    return clientSessionTable.renew(c, incarnation.toldAt(clock.instant()), grace.isOver());
  }

  private boolean isOpenOrReserved(long inode) {
    return openCounts.isOpen(inode) || clientSessionTable.isReserved(inode);
  }

  // ---- opens and closes

  void open(
      NamespaceReader cached, VolumeCommand.OpenFile c, Optional<RequestAttemptContext> attempt) {
    if (releasing.contains(c.inode()) || truncating.contains(c.inode())) {
      if (blockedOpens.size() < settings.maxPending()) {
        blockedOpens.add(
            attempt.<VolumeCommand.Asked>map(a -> new VolumeCommand.Once(a, c)).orElse(c));
      } else {
        c.replyTo()
            .tell(
                Result.failed(
                    Errno.EAGAIN,
                    "too many opens wait for a truncate or deletion of file " + c.inode()));
      }
      return;
    }
    Optional<OperationId> id = attempt.map(RequestAttemptContext::operation);
    Result<AttributesAndLayout> described = cached.describe(c.inode());
    if (!c.knowsSpans()
        && described instanceof Result.Ok<AttributesAndLayout>(var file)
        && isSpread(file)) {
      c.replyTo().tell(mustUpgrade(c.inode()));
      return;
    }
    if (described instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
        && d.xlocs().isPresent()
        && retryDeduplicator.tryCountOpen(id)) {
      count(d.attributes(), c.session());
    }
    c.replyTo().tell(described);
  }

  /**
   * Opens all files or none, so that a retry knows what the first attempt has counted.
   *
   * @param isBusy identifies further files that cannot be opened now
   */
  Result<List<AttributesAndLayout>> openAll(
      NamespaceReader cached,
      VolumeCommand.OpenFiles c,
      Optional<OperationId> id,
      LongPredicate isBusy) {
    if (c.inodes().size() > VolumeCommand.OpenFiles.MAX) {
      return Result.failed(Errno.EINVAL, "cannot open " + c.inodes().size() + " files at a time");
    }
    if (!retryDeduplicator.wasCounted(id)
        && c.inodes().stream()
            .anyMatch(i -> releasing.contains(i) || truncating.contains(i) || isBusy.test(i))) {
      return Result.failed(Errno.EBUSY, "cannot open the files as a batch: one is busy");
    }
    List<AttributesAndLayout> files =
        c.inodes().stream()
            .distinct()
            .map(cached::describe)
            .filter(
                r -> r instanceof Result.Ok<AttributesAndLayout>(var d) && d.xlocs().isPresent())
            .map(Result::orThrow)
            .filter(d -> !isSpread(d))
            .toList();
    if (retryDeduplicator.tryCountOpen(id)) {
      files.forEach(d -> count(d.attributes(), c.session()));
    }
    return Result.ok(files);
  }

  private void count(Attributes file, ActorRef<SessionEvent> session) {
    openCounts.open(file.inode(), session);
    clientSessionTable.opened(file.inode(), session);
    if (file.nlink() == 0) {
      openOrphans.add(file.inode());
    }
  }

  /** Whether the client has timed out, and would therefore never close an open counted now. */
  private boolean isExpired(Optional<RequestAttemptContext> attempt) {
    return attempt.filter(a -> a.isOver(clock.instant())).isPresent();
  }

  FileLockCoordinator locks() {
    return locks;
  }

  void reportLocks(VolumeCommand.TellLocks c) {
    if (c.incarnation().equals(incarnation)) {
      locks.handleReport(c);
    } else {
      c.replyTo().tell(staleIncarnation().as());
    }
  }

  /**
   * Applies the closes that came with a batch; returns false if the client must send them itself.
   */
  boolean closeBefore(VolumeCommand.HandOver c) {
    return c.closeIncarnation().isPresent()
        && close(
                new VolumeCommand.CloseFiles(
                    c.closeIncarnation().get(),
                    c.closeNumber(),
                    c.closes(),
                    c.session(),
                    context.ignoreRef()))
            instanceof Result.Ok<Done>;
  }

  Result<Done> close(VolumeCommand.CloseFiles c) {
    if (!c.incarnation().equals(incarnation)) {
      return staleIncarnation();
    }
    if (openCounts.acceptClose(c.session(), c.number())) {
      c.inodes().forEach(inode -> close(inode, c.session()));
    }
    return Result.ok(Done.DONE);
  }

  private Result.Failed<Done> staleIncarnation() {
    return new Result.Failed<>(Errno.ESTALE, "partition " + partition + " has restarted");
  }

  private void close(long inode, ActorRef<SessionEvent> session) {
    if (openCounts.close(inode, session)) {
      if (openCounts.opens(inode, session) == 0) {
        clientSessionTable.closed(inode, session);
        locks.closed(inode, session);
      }
      closed(inode);
    }
  }

  private void closed(long inode) {
    if (!isOpenOrReserved(inode) && openOrphans.remove(inode)) {
      unlinked(inode);
    }
  }

  Result<Done> end(String session) {
    clientSessionTable.end(session);
    openCounts.session(session).ifPresent(this::forget);
    return Result.ok(Done.DONE);
  }

  /** The actor is gone. A durable session outlives it. */
  void forget(ActorRef<SessionEvent> session) {
    if (clientSessionTable.epoch(session) == 0) {
      locks.forget(session);
      openCounts.forget(session).forEach(this::closed);
    }
  }

  /**
   * Returns how far any client may have written to a file that is about to be truncated. If that is
   * known, new opens wait for the truncate, which could otherwise discard their writes.
   */
  long writtenBytes(VolumeCommand.BeginTruncate c) {
    if (!isOpenOnlyBy(c.inode(), c.session())) {
      return Long.MAX_VALUE;
    }
    truncating.add(c.inode());
    return c.session().isPresent() ? c.writtenBytes() : 0;
  }

  /** Whether it is certain that no other session has the file open, not even a silent one. */
  boolean isOpenOnlyBy(long inode, Optional<ActorRef<SessionEvent>> session) {
    return hasNoOtherOpener(inode, session)
        && openCounts.isOpenOnlyBy(inode, session)
        && !clientSessionTable.isReserved(inode);
  }

  /** Whether it is certain that no session has the file open except that one and silent ones. */
  boolean hasNoOtherOpener(long inode, Optional<ActorRef<SessionEvent>> session) {
    return !mayBeInUse(inode, session);
  }

  /**
   * As {@link #mayBeOpen}, without one session and the silent ones, which may be dead for hours.
   */
  boolean mayBeInUse(long inode, Optional<ActorRef<SessionEvent>> except) {
    return !grace.isOverFor(inode)
        || creating.contains(inode)
        || clientSessionTable.isReservedForActive(inode, except)
        || (!openCounts.isOpenOnlyBy(inode, except)
            && openCounts.isHeldByAny(
                inode, s -> !except.equals(Optional.of(s)) && !clientSessionTable.isSilent(s)));
  }

  // ---- growing layouts

  private static boolean isSpread(AttributesAndLayout file) {
    return file.xlocs().filter(ReplicaLocationList::isSpread).isPresent();
  }

  /** Logs the cause, because a mount passes only the error number to its program. */
  private <T> Result<T> mustUpgrade(long inode) {
    if (inode != lastRefusedInode) {
      lastRefusedInode = inode;
      LOG.warn(
          "partition={} inode={} event=client-too-old hint=\"upgrade the clients\"",
          partition,
          inode);
    }
    return Result.failed(
        Errno.EOPNOTSUPP,
        "file "
            + inode
            + " has grown onto further OSDs; upgrade this client to release 0.4 or later");
  }

  /** Whether it is certain that no client before release 0.4 has the file open. */
  boolean allKnowSpans(long inode) {
    return grace.isOverFor(inode)
        && !creating.contains(inode)
        && !clientSessionTable.isReserved(inode)
        && !openCounts.isHeldByAny(inode, s -> !clientSessionTable.knowsSpans(s));
  }

  /** Whether several sessions have the file open, or the opens are not known yet. */
  boolean mayBeShared(long inode) {
    return !grace.isOverFor(inode) || openCounts.openers(inode) > 1;
  }

  /** Makes opens wait for the batch in flight, so that they get the layout that it stores. */
  void holdOpens(long inode) {
    truncating.add(inode);
  }

  // ---- creates that open what they create

  /** Records a create that has been applied but not yet committed, and returns its result. */
  Result<CreateFileReply> createApplied(
      VolumeCommand.CreateFile c, Result<CreateFileReply> result) {
    if (result instanceof Result.Ok<CreateFileReply>(CreateFileReply reply)) {
      long inode = reply.file().attributes().inode();
      // Recorded here because created() also sees the cached replies of an earlier MRC, whose files
      // other clients may have open.
      if (reply.created()) {
        grace.fileCreated(inode);
      }
      if (c.opener().isPresent()) {
        creating.add(inode);
      }
    }
    return result;
  }

  /** Completes a create that has committed or failed. The open is counted before the reply. */
  void created(
      VolumeCommand.CreateFile c,
      Optional<RequestAttemptContext> attempt,
      Result<CreateFileReply> result,
      Executor recalled) {
    Optional<OperationId> id = attempt.map(RequestAttemptContext::operation);
    if (result instanceof Result.Ok<CreateFileReply>(CreateFileReply created)
        && created.file().xlocs().isPresent()
        && c.opener().isPresent()
        && !retryDeduplicator.wasCounted(id)
        && !isOvertaken(attempt, created.file().attributes().inode())) {
      if (isSpread(created.file())
          && clientSessionTable.epoch(c.opener().get()) != 0
          && !clientSessionTable.knowsSpans(c.opener().get())) {
        c.replyTo().tell(mustUpgrade(created.file().attributes().inode()));
        return;
      }
      if (isExpired(attempt)) {
        c.replyTo().tell(Result.failed(Errno.EAGAIN, CLIENT_TIMED_OUT));
        return;
      }
      retryDeduplicator.tryCountOpen(id);
      count(created.file().attributes(), c.opener().get());
    }
    recalled.execute(() -> c.replyTo().tell(result));
  }

  /**
   * Whether a delayed first attempt found the file created by its own retry, perhaps at another
   * Volume. The client may have closed the file since, so counting the open would leak it.
   */
  private boolean isOvertaken(Optional<RequestAttemptContext> attempt, long inode) {
    return attempt.filter(a -> !a.again()).isPresent() && !creating.contains(inode);
  }

  /** Registers files that the current batch creates and that their holder has open. */
  void expectOpens(List<Long> inodes) {
    creating.addAll(inodes);
  }

  /** Counts the opens of a committed backlog. */
  void backlogCommitted(
      VolumeCommand.HandOver c, Optional<OperationId> id, Set<Long> newlyCreated) {
    newlyCreated.forEach(grace::fileCreated);
    boolean isFirst = !c.opens().isEmpty() && retryDeduplicator.tryCountOpen(id);
    for (long inode : c.opens()) {
      if ((isFirst || newlyCreated.contains(inode))
          && openCounts.opens(inode, c.session())
              == 0 // the client sends no other open before this reply
          && namespace.attributes(inode) instanceof Result.Ok<Attributes>(Attributes a)) {
        count(a, c.session());
      }
    }
  }

  /** Asks the File entity to complete a pending truncate that a client is waiting for. */
  void finishTruncate(long inode) {
    context.tellFile(inode, new FileCommand.FinishCut(context.ignoreRef()));
  }

  // ---- batch hooks

  @Override
  public boolean mayBeOpen(long inode) {
    return !grace.isOver() || isOpenOrReserved(inode) || creating.contains(inode);
  }

  @Override
  public void deletedByBatch(Set<Long> inodes) {
    releasing = inodes;
  }

  @Override
  public void batchEnded() {
    releasing = Set.of();
    truncating.clear();
    creating.clear();
    List<VolumeCommand.Asked> held = blockedOpens;
    blockedOpens = new ArrayList<>();
    held.forEach(retry);
  }

  /** A file that may be open has lost its last name. */
  @Override
  public void unlinked(long inode) {
    if (!grace.isOver()) {
      grace.deferOrphan(inode);
    } else if (isOpenOrReserved(inode)) {
      openOrphans.add(inode);

    } else {
      release(inode);
    }
  }

  /** Deletes an orphan. If the change is refused, the reaper triggers a retry. */
  private void release(long inode) {
    changes.accept(
        QueuedMetadataChange.<Done>reclaiming(
                n ->
                    isOpenOrReserved(inode)
                        ? Result.ok(Done.DONE)
                        : n.unlinks().releaseOrphan(inode),
                result -> {})
            .unordered());
  }

  /** Whether an unlinked file may be deleted, as far as the Volume knows. */
  boolean mayDelete(long inode) {
    return grace.isOver() && !isOpenOrReserved(inode);
  }

  /** Rechecks a remaining orphan, whose deletion may have been refused or interrupted. */
  void recheckOrphan(long inode) {
    if (namespace.isOrphan(inode) && !grace.isDeferred(inode)) {
      unlinked(inode);
    }
  }

  // ---- after a restart

  /** Restores a client's opens. */
  Result<Done> reopen(VolumeCommand.Reopen c) {
    if (!c.incarnation().equals(incarnation)
        || c.epoch() != clientSessionTable.epoch(c.session())) {
      return staleIncarnation();
    }
    if (c.files().size() > VolumeCommand.MAX_REOPENED) {
      return Result.failed(Errno.EINVAL, "too many files to reopen at once: " + c.files().size());
    }
    Result<Done> result = Result.ok(Done.DONE);
    if (openCounts.acceptRound(c.session(), c.round())) {
      for (SessionOpenCount open : c.files()) {
        if (releasing.contains(open.inode())) {
          result = Result.failed(Errno.EAGAIN, "file " + open.inode() + " is being deleted");
        } else {
          reopen(open, c.session());
        }
      }
    }
    return result;
  }

  private void reopen(SessionOpenCount open, ActorRef<SessionEvent> session) {
    long inode = open.inode();
    if (namespace.describe(inode) instanceof Result.Ok<AttributesAndLayout>(AttributesAndLayout d)
        && d.xlocs().isPresent()) {
      openCounts.atLeast(inode, session, open.opens());
      clientSessionTable.opened(inode, session);
      if (open.locks()) {
        locks.reopened(inode, session, open.shares());
      }
      if (d.attributes().nlink() == 0) {
        openOrphans.add(inode);
      }
    }
  }

  /** Ends the grace period. Clients that have not reported have no open files. */
  void graceOver() {
    grace.end();
    locks.graceOver();
    releaseDeferredOrphans();
  }

  /** Deletes, in batches, the files unlinked during the grace period. Open ones stay as orphans. */
  private void releaseDeferredOrphans() {
    List<Long> orphanBatch = grace.firstDeferred(RELEASE_STEP);
    if (orphanBatch.isEmpty()) {
      return;
    }
    List<Long> open = new ArrayList<>();
    changes.accept(
        QueuedMetadataChange.<Done>reclaiming(
                n -> {
                  open.clear(); // the batch may be rebuilt
                  for (long inode : orphanBatch) {
                    if (isOpenOrReserved(inode)) {
                      open.add(inode);
                    } else if (grace.isDeferred(inode)) {
                      n.unlinks().releaseOrphan(inode);
                    }
                  }
                  return Result.ok(Done.DONE);
                },
                result -> {
                  if (result instanceof Result.Ok<Done>) {
                    orphanBatch.forEach(grace::forget);
                    open.forEach(this::unlinked);
                    context.schedule(Duration.ZERO, this::releaseDeferredOrphans);
                  } else {
                    context.schedule(RETRY_DELAY, this::releaseDeferredOrphans);
                  }
                })
            .unordered());
  }

  Set<ActorRef<SessionEvent>> openers() {
    return openCounts.openers();
  }

  int openCount(long inode) {
    return openers().stream().mapToInt(session -> openCounts.opens(inode, session)).sum();
  }
}

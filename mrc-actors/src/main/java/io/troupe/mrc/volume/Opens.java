package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OpenCount;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Tracks a partition's open files. Opens are counted here up to a limit, and by the File entities
 * beyond it. An unlinked file is deleted when neither counts an open. After a restart the clients
 * report their open files, and every file counts as open until the {@link Grace} ends.
 */
final class Opens implements Batches.Openers {
  /** Files released per batch when the grace is over. */
  private static final int RELEASE_STEP = 64;

  /** The delay after a release was refused because too many changes are queued. */
  private static final Duration RETRY = Duration.ofMillis(100);

  static final String NOBODY_WAITS = "the request's deadline has passed";

  private final PartitionId partition;
  private final VolumeSettings settings;
  private final Namespace namespace;
  private final Attempts attempts;
  private final Incarnation incarnation;
  private final Surroundings around;
  private final Clock clock;
  private final Consumer<QueuedChange<?>> changes;
  private final Consumer<VolumeCommand.Asked> again;
  private final OpenCounts openCounts;
  private final Sessions sessions;
  private final LockClaims locks;
  private final Grace grace = new Grace();

  /** Files that the batch being built opens: they are counted when it is durable. */
  private final Set<Long> creating = new HashSet<>();

  /** Files that the batch in flight deletes. Their opens wait for its outcome. */
  private Set<Long> releasing = Set.of();

  /** Files that the batch in flight truncates, which must have no other opener until it ends. */
  private final Set<Long> truncating = new HashSet<>();

  private List<VolumeCommand.Asked> heldOpens = new ArrayList<>();

  /** Files whose entities count opens, but whose flag is not committed yet. */
  private final Set<Long> handing = new HashSet<>();

  /** Unlinked files that are open here. They are deleted on their last close. */
  private final Set<Long> nameless = new HashSet<>();

  /**
   * Creates a tracker without open files.
   *
   * @param changes queues changes to the namespace
   * @param again retries a request that has waited
   */
  Opens(
      PartitionId partition,
      VolumeSettings settings,
      Namespace namespace,
      Attempts attempts,
      Incarnation incarnation,
      Surroundings around,
      Clock clock,
      Consumer<QueuedChange<?>> changes,
      Consumer<VolumeCommand.Asked> again) {
    this.partition = partition;
    this.settings = settings;
    this.namespace = namespace;
    this.attempts = attempts;
    this.incarnation = incarnation;
    this.around = around;
    this.clock = clock;
    this.changes = changes;
    this.again = again;
    this.openCounts = new OpenCounts(settings.maxOpens(), around::watch, around::unwatch);
    this.sessions = new Sessions(partition, settings.sessions(), around, changes, new Counted());
    this.locks =
        new LockClaims(
            partition,
            isLocked -> new LockNotes(namespace, changes, isLocked),
            openCounts,
            sessions,
            grace,
            this::entityMayKnow);
  }

  // ---- sessions

  private final class Counted implements Sessions.Port {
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
      locks.wakeAsking(inode);
      closed(inode);
    }
  }

  void recoverSessions() {
    sessions.recover(namespace.sessionFiles());
  }

  Result<SessionLease> renew(VolumeCommand.RenewSession c) {
    return sessions.renew(c, incarnation.toldAt(clock.instant()), grace.isOver());
  }

  private boolean isHeld(long inode) {
    return openCounts.holds(inode) || sessions.isReserved(inode);
  }

  // ---- opens and closes

  void open(VolumeCommand.OpenFile c, Optional<Attempt> attempt) {
    if (releasing.contains(c.inode()) || truncating.contains(c.inode())) {
      if (heldOpens.size() < settings.maxPending()) {
        heldOpens.add(
            attempt.<VolumeCommand.Asked>map(a -> new VolumeCommand.Once(a, c)).orElse(c));
      } else {
        c.replyTo().tell(Result.failed(Errno.EAGAIN, "too many opens wait for file " + c.inode()));
      }
      return;
    }
    Optional<OperationId> id = attempt.map(Attempt::operation);
    Result<FileDescription> described = namespace.describe(c.inode());
    if (described instanceof Result.Ok<FileDescription>(FileDescription d)
        && d.xlocs().isPresent()) {
      if (openCounts.isFull() && !attempts.wasCounted(id)) {
        markHanded(Set.of(c.inode()));
        grace.forget(c.inode());
        around.tellFile(c.inode(), new FileCommand.Open(c.session(), id, c.replyTo()));
        return;
      }
      if (attempts.countsOpen(id)) {
        count(d.attributes(), c.session());
      }
    }
    c.replyTo().tell(described);
  }

  /**
   * Opens all files or none, so that a retry knows what the first attempt has counted.
   *
   * @param isBusy identifies further files that cannot be opened now
   */
  Result<List<FileDescription>> openAll(
      VolumeCommand.OpenFiles c, Optional<OperationId> id, LongPredicate isBusy) {
    if (c.inodes().size() > VolumeCommand.OpenFiles.MAX) {
      return Result.failed(Errno.EINVAL, "cannot open " + c.inodes().size() + " files at a time");
    }
    if (!attempts.wasCounted(id)
        && (openCounts.isFull()
            || c.inodes().stream()
                .anyMatch(
                    i -> releasing.contains(i) || truncating.contains(i) || isBusy.test(i)))) {
      return Result.failed(Errno.EBUSY, "the files have to be opened one by one");
    }
    List<FileDescription> files =
        c.inodes().stream()
            .distinct()
            .map(namespace::describe)
            .filter(r -> r instanceof Result.Ok<FileDescription>(var d) && d.xlocs().isPresent())
            .map(Result::orThrow)
            .toList();
    if (attempts.countsOpen(id)) {
      files.forEach(d -> count(d.attributes(), c.session()));
    }
    return Result.ok(files);
  }

  private void count(Attributes file, ActorRef<SessionEvent> session) {
    openCounts.open(file.inode(), session);
    sessions.opened(file.inode(), session);
    if (file.nlink() == 0) {
      nameless.add(file.inode());
    }
  }

  /** Whether the client has timed out, and would therefore never close an open counted now. */
  private boolean isOver(Optional<Attempt> attempt) {
    return attempt.filter(a -> a.isOver(clock.instant())).isPresent();
  }

  LockClaims locks() {
    return locks;
  }

  void tellLocks(VolumeCommand.TellLocks c) {
    if (c.incarnation().equals(incarnation)) {
      locks.tell(c);
    } else {
      c.replyTo().tell(begunAnew().as());
    }
  }

  Result<Done> close(VolumeCommand.CloseFiles c) {
    if (!c.incarnation().equals(incarnation)) {
      return begunAnew();
    }
    if (openCounts.isNew(c.session(), c.number())) {
      c.inodes().forEach(inode -> close(inode, c.session()));
    }
    return Result.ok(Done.DONE);
  }

  private Result.Failed<Done> begunAnew() {
    return new Result.Failed<>(Errno.ESTALE, "partition " + partition + " has restarted");
  }

  private void close(long inode, ActorRef<SessionEvent> session) {
    if (openCounts.close(inode, session)) {
      if (openCounts.opens(inode, session) == 0) {
        sessions.closed(inode, session);
        locks.closed(inode, session);
      }
      closed(inode);
    } else if (entityMayKnow(inode)) {
      around.tellFile(inode, new FileCommand.Close(session, around.nobody()));
    }
  }

  private void closed(long inode) {
    if (!isHeld(inode) && nameless.remove(inode)) {
      unlinked(inode);
    }
  }

  Result<Done> end(String session) {
    sessions.end(session);
    openCounts.session(session).ifPresent(this::forget);
    return Result.ok(Done.DONE);
  }

  /** The actor is gone. A durable session outlives it. */
  void forget(ActorRef<SessionEvent> session) {
    if (sessions.epoch(session) == 0) {
      locks.forget(session);
      openCounts.forget(session).forEach(this::closed);
    }
  }

  /**
   * Returns how far any client may have written to a file that is about to be truncated. If that is
   * known, new opens wait for the truncate, which could otherwise discard their writes.
   */
  long writtenBytes(VolumeCommand.BeginTruncate c) {
    long inode = c.inode();
    if (!hasNoOtherOpener(inode, c.session())
        || !openCounts.isOnlyOf(inode, c.session())
        || sessions.isReserved(inode)) {
      return Long.MAX_VALUE;
    }
    truncating.add(inode);
    return c.session().isPresent() ? c.writtenBytes() : 0;
  }

  /** Whether it is certain that no session has the file open except that one and silent ones. */
  boolean hasNoOtherOpener(long inode, Optional<ActorRef<SessionEvent>> session) {
    return !entityMayKnow(inode) && !mayBeInUse(inode, session);
  }

  /**
   * As {@link #mayBeOpen}, without one session and the silent ones, which may be dead for hours.
   */
  boolean mayBeInUse(long inode, Optional<ActorRef<SessionEvent>> except) {
    return !grace.isOver()
        || creating.contains(inode)
        || handing.contains(inode)
        || sessions.isReservedForActive(inode, except)
        || (!openCounts.isOnlyOf(inode, except)
            && openCounts.isHeldByAny(
                inode, s -> !except.equals(Optional.of(s)) && !sessions.isSilent(s)));
  }

  // ---- creates that open what they create

  Result<CreatedFile> create(VolumeCommand.CreateFile c, NamespaceChange n) {
    Result<CreatedFile> result =
        n.createFile(c.parent(), c.name(), c.mode(), c.caller(), c.exclusive());
    if (result instanceof Result.Ok<CreatedFile>(CreatedFile created) && c.opener().isPresent()) {
      creating.add(created.file().attributes().inode());
    }
    return result;
  }

  /** Completes a create that has committed or failed. The open is counted before the reply. */
  void created(
      VolumeCommand.CreateFile c,
      Optional<Attempt> attempt,
      Result<CreatedFile> result,
      Executor recalled) {
    Optional<OperationId> id = attempt.map(Attempt::operation);
    if (result instanceof Result.Ok<CreatedFile>(CreatedFile made) && made.created()) {
      grace.made(made.file().attributes().inode());
    }
    if (result instanceof Result.Ok<CreatedFile>(CreatedFile created)
        && created.file().xlocs().isPresent()
        && c.opener().isPresent()
        && !attempts.wasCounted(id)
        && !isOvertaken(attempt, created.file().attributes().inode())) {
      if (isOver(attempt)) {
        c.replyTo().tell(Result.failed(Errno.EAGAIN, NOBODY_WAITS));
        return;
      }
      long inode = created.file().attributes().inode();
      if (openCounts.isFull()) {
        CompletionStage<Result<CreatedFile>> opened = openedByEntity(inode, c, id, result);
        recalled.execute(() -> opened.thenAccept(c.replyTo()::tell));
        return;
      }
      attempts.countsOpen(id);
      count(created.file().attributes(), c.opener().get());
    }
    recalled.execute(() -> c.replyTo().tell(result));
  }

  /**
   * Whether a delayed first attempt found the file created by its own retry, perhaps at another
   * Volume. The client may have closed the file since, so counting the open would leak it.
   */
  private boolean isOvertaken(Optional<Attempt> attempt, long inode) {
    return attempt.filter(a -> !a.again()).isPresent() && !creating.contains(inode);
  }

  private CompletionStage<Result<CreatedFile>> openedByEntity(
      long inode,
      VolumeCommand.CreateFile c,
      Optional<OperationId> id,
      Result<CreatedFile> result) {
    markHanded(Set.of(inode));
    CompletionStage<Result<FileDescription>> opened =
        around.askFile(inode, r -> new FileCommand.Open(c.opener().orElseThrow(), id, r));
    return opened.handle(
        (open, failure) ->
            failure == null && open instanceof Result.Ok<FileDescription>
                ? result
                : Result.failed(Errno.EAGAIN, "the file's entity does not answer"));
  }

  /** Whether more opens can be counted here. */
  boolean hasRoom() {
    return !openCounts.isFull();
  }

  /** Registers files that the current batch creates and that their holder has open. */
  void areAboutToBe(List<Long> inodes) {
    creating.addAll(inodes);
  }

  /**
   * Counts the opens of a committed backlog, even beyond the limit. Write-back then pauses until
   * there is capacity.
   */
  void handedOver(VolumeCommand.HandOver c, Optional<OperationId> id, Set<Long> made) {
    made.forEach(grace::made);
    boolean isFirst = !c.opens().isEmpty() && attempts.countsOpen(id);
    for (long inode : c.opens()) {
      if ((isFirst || made.contains(inode))
          && openCounts.opens(inode, c.session())
              == 0 // the client sends no other open before this reply
          && namespace.attributes(inode) instanceof Result.Ok<Attributes>(Attributes a)) {
        count(a, c.session());
      }
    }
  }

  /** Asks the File entity to complete a pending truncate that a client is waiting for. */
  void toCut(long inode) {
    around.tellFile(inode, new FileCommand.FinishCut(around.nobody()));
  }

  // ---- batch hooks

  @Override
  public void batchBegins() {
    creating.clear();
  }

  @Override
  public boolean mayBeOpen(long inode) {
    return !grace.isOver() || isHeld(inode) || creating.contains(inode) || handing.contains(inode);
  }

  @Override
  public void goWithBatch(Set<Long> inodes) {
    releasing = inodes;
  }

  @Override
  public void batchEnded() {
    releasing = Set.of();
    truncating.clear();
    List<VolumeCommand.Asked> held = heldOpens;
    heldOpens = new ArrayList<>();
    held.forEach(again);
  }

  /** A file that may be open has lost its last name. */
  @Override
  public void unlinked(long inode) {
    if (!grace.isOver()) {
      if (!entityMayKnow(inode)) {
        grace.spare(inode);
      }
    } else if (isHeld(inode)) {
      nameless.add(inode);
    } else if (entityMayKnow(inode)) {
      around.tellFile(inode, new FileCommand.Unlinked());
    } else {
      release(inode);
    }
  }

  /** Deletes an orphan. If the change is refused, the reaper triggers a retry. */
  private void release(long inode) {
    changes.accept(
        QueuedChange.<Done>reclaiming(
            n -> isHeld(inode) ? Result.ok(Done.DONE) : n.releaseOrphan(inode), result -> {}));
  }

  /** Whether an unlinked file may be deleted, as far as the Volume knows. */
  boolean mayGo(long inode) {
    return grace.isOver() && !isHeld(inode);
  }

  /** Rechecks a remaining orphan, whose entity may have missed the unlink. */
  void nameless(long inode) {
    if (namespace.isOrphan(inode) && !grace.spares(inode)) {
      unlinked(inode);
    }
  }

  // ---- File entities

  /** Leaves a file to its entity, which is now involved and is notified of later events. */
  void entityTakesOver(long inode) {
    grace.forget(inode);
  }

  /** Records that these files' entities may count opens, so that an unlink consults them. */
  private void markHanded(Set<Long> inodes) {
    if (handing.addAll(inodes)) {
      changes.accept(
          QueuedChange.<Done>reclaiming(
              n -> {
                inodes.forEach(n::markHanded);
                return Result.ok(Done.DONE);
              },
              result -> {
                if (result instanceof Result.Ok<Done>) {
                  handing.removeAll(inodes);
                }
              }));
    }
  }

  private boolean entityMayKnow(long inode) {
    return handing.contains(inode) || namespace.isHanded(inode);
  }

  // ---- after a restart

  /** Restores a client's opens. Completes when the File entities have counted their share. */
  CompletionStage<Result<Done>> reopen(VolumeCommand.Reopen c) {
    if (!c.incarnation().equals(incarnation) || c.epoch() != sessions.epoch(c.session())) {
      return CompletableFuture.completedFuture(begunAnew());
    }
    if (c.files().size() > VolumeCommand.MAX_REOPENED) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EINVAL, c.files().size() + " files at a time"));
    }
    CompletionStage<Result<Done>> all = CompletableFuture.completedFuture(Result.ok(Done.DONE));
    if (openCounts.begins(c.session(), c.round())) {
      for (OpenCount f : c.files()) {
        all = all.thenCombine(reopen(f, c.session()), Opens::both);
      }
    }
    return all;
  }

  private static Result<Done> both(Result<Done> one, Result<Done> other) {
    return one instanceof Result.Ok<Done> ? other : one;
  }

  /**
   * Restores one file's opens. Those that an earlier Volume counted may now belong to the File
   * entity, except for the ones already counted here.
   */
  private CompletionStage<Result<Done>> reopen(OpenCount open, ActorRef<SessionEvent> session) {
    long inode = open.inode();
    if (releasing.contains(inode)) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EAGAIN, "file " + inode + " is being deleted"));
    }
    if (namespace.describe(inode) instanceof Result.Ok<FileDescription>(FileDescription d)
        && d.xlocs().isPresent()) {
      // Locks are released on the last close that is counted here. The entity's duplicate counts
      // remain until the session ends, and at worst delay the deletion of an orphan.
      if (!entityMayKnow(inode) || open.locks()) {
        openCounts.atLeast(inode, session, open.opens());
        sessions.opened(inode, session);
        if (open.locks()) {
          locks.reopened(inode, session, open.shares());
        }
        if (d.attributes().nlink() == 0) {
          nameless.add(inode);
        }
        return CompletableFuture.completedFuture(Result.ok(Done.DONE));
      }
      int elsewhere = open.opens() - openCounts.opens(inode, session);
      if (elsewhere > 0) {
        grace.forget(inode);
        CompletionStage<Result<Done>> told =
            around.askFile(inode, r -> new FileCommand.Reopened(session, elsewhere, r));
        return told.exceptionally(
            e -> Result.failed(Errno.EAGAIN, "the entity of file " + inode + " does not answer"));
      }
    }
    return CompletableFuture.completedFuture(Result.ok(Done.DONE));
  }

  /** Ends the grace period. Clients that have not reported have no open files. */
  void graceOver() {
    grace.end();
    locks.graceOver();
    releaseSpared();
  }

  /** Deletes, in batches, the files unlinked during the grace period. Open ones stay as orphans. */
  private void releaseSpared() {
    List<Long> some = grace.some(RELEASE_STEP);
    if (some.isEmpty()) {
      return;
    }
    List<Long> open = new ArrayList<>();
    changes.accept(
        QueuedChange.<Done>reclaiming(
            n -> {
              for (long inode : some) {
                if (isHeld(inode)) {
                  open.add(inode);
                } else if (grace.spares(inode)) {
                  n.releaseOrphan(inode);
                }
              }
              return Result.ok(Done.DONE);
            },
            result -> {
              if (result instanceof Result.Ok<Done>) {
                some.forEach(grace::forget);
                open.forEach(this::unlinked);
                around.later(Duration.ZERO, this::releaseSpared);
              } else {
                around.later(RETRY, this::releaseSpared);
              }
            }));
  }

  Set<ActorRef<SessionEvent>> openers() {
    return openCounts.openers();
  }
}

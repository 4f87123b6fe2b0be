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
 * Who has which file of a partition open, and what follows from it: opens are counted here up to a
 * limit, and by the files' entities beyond it. A file without a name goes when nobody of whom
 * either knows has it open. After a begin the clients tell what they have open; until the {@link
 * Grace} is over each file may be.
 */
final class Opens implements Batches.Openers {
  /** Files released per batch when the grace is over. */
  private static final int RELEASE_STEP = 64;

  /** When too many changes wait for more. */
  private static final Duration RETRY = Duration.ofMillis(100);

  static final String NOBODY_WAITS = "its client has given up";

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

  /** Files that go with the batch under way. Who wants to open one waits for how it ends. */
  private Set<Long> releasing = Set.of();

  /** Files that it truncates, which nobody else has open: that has to stay so until it ends. */
  private final Set<Long> truncating = new HashSet<>();

  private List<VolumeCommand.Asked> heldOpens = new ArrayList<>();

  /** Files that were handed to their entities, which the records do not know yet. */
  private final Set<Long> handing = new HashSet<>();

  /** Files without a name that are open here: they go with their last close. */
  private final Set<Long> nameless = new HashSet<>();

  /**
   * Nothing is open yet.
   *
   * @param changes takes what is to be changed in the namespace
   * @param again takes requests that have waited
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
        c.replyTo().tell(Result.failed(Errno.EAGAIN, "too many wait for file " + c.inode()));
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
   * Counts all files or none, so that a repeated request knows what the first one has counted.
   *
   * @param isBusy tells further files that cannot be opened now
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

  /** Nobody would close what is counted for who does not hear of it. */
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
    return new Result.Failed<>(Errno.ESTALE, "partition " + partition + " has begun anew");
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
   * Up to where anybody may have written to a file that is about to be truncated. Where that is
   * known, who opens the file learns of the truncate: a write that does not could be cut off.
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

  /** It is durable, or has failed. The opener is counted before it learns of its file. */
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
   * A first attempt finds the file made: a later one was answered, perhaps by another Volume, and
   * its client may have closed the file since. Nobody would close what is counted now.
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

  /** The batch being built makes files that a holder has open. */
  void areAboutToBe(List<Long> inodes) {
    creating.addAll(inodes);
  }

  /**
   * It is durable. They are counted beyond the limit, too: no more are made until there is room.
   */
  void handedOver(VolumeCommand.HandOver c, Optional<OperationId> id, Set<Long> made) {
    made.forEach(grace::made);
    boolean isFirst = !c.opens().isEmpty() && attempts.countsOpen(id);
    for (long inode : c.opens()) {
      if ((isFirst || made.contains(inode))
          && openCounts.opens(inode, c.session())
              == 0 // it asks for no other before this is answered
          && namespace.attributes(inode) instanceof Result.Ok<Attributes>(Attributes a)) {
        count(a, c.session());
      }
    }
  }

  /** Somebody waits for a cut of the file that is pending. */
  void toCut(long inode) {
    around.tellFile(inode, new FileCommand.FinishCut(around.nobody()));
  }

  // ---- what batches have to know, and tell

  @Override
  public void batchBegins() {
    creating.clear();
  }

  @Override
  public boolean mayBeOpen(long inode) {
    return !grace.isOver() || isHeld(inode) || creating.contains(inode) || handing.contains(inode);
  }

  /** These files go when the batch under way is durable. */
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

  /** Where it is refused, the reaper reminds of the file. */
  private void release(long inode) {
    changes.accept(
        QueuedChange.<Done>reclaiming(
            n -> isHeld(inode) ? Result.ok(Done.DONE) : n.releaseOrphan(inode), result -> {}));
  }

  /** Whether a file without a name may go as far as is known here. */
  boolean mayGo(long inode) {
    return grace.isOver() && !isHeld(inode);
  }

  /** A file without a name is still there: perhaps its entity has not heard of it. */
  void nameless(long inode) {
    if (namespace.isOrphan(inode) && !grace.spares(inode)) {
      unlinked(inode);
    }
  }

  // ---- files' entities

  /** The file's entity has something to do with it, and hears of all that follows. */
  void entityTakesOver(long inode) {
    grace.forget(inode);
  }

  /** From now on the files' entities may count opens, which an unlink has to ask for. */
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

  // ---- after a begin

  /** Is done when the files' entities have taken what they are to count. */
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
   * An open that an earlier Volume counted may be its entity's since. Those that are counted here
   * by now are none of the entity's.
   */
  private CompletionStage<Result<Done>> reopen(OpenCount open, ActorRef<SessionEvent> session) {
    long inode = open.inode();
    if (releasing.contains(inode)) {
      return CompletableFuture.completedFuture(
          Result.failed(Errno.EAGAIN, "file " + inode + " is about to go"));
    }
    if (namespace.describe(inode) instanceof Result.Ok<FileDescription>(FileDescription d)
        && d.xlocs().isPresent()) {
      // Locks go with the last close that is counted here. What the entity has counted of these
      // opens stays until the session ends, and keeps no more than a file without a name.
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

  /** Who has not told by now has nothing open. */
  void graceOver() {
    grace.end();
    locks.graceOver();
    releaseSpared();
  }

  /** What nobody has open goes, some at a time; the entities of the rest hear of them. */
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

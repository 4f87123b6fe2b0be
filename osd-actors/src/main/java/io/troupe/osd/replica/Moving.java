package io.troupe.osd.replica;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.Boot;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.MoveStatus;
import io.troupe.actors.replica.Synced;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Tail;
import io.troupe.osd.move.MoveCore;
import io.troupe.osd.move.Question;
import io.troupe.osd.move.Rules;
import io.troupe.osd.store.Content;
import io.troupe.osd.store.FileObjects;
import io.troupe.osd.store.ObjectExport;
import io.troupe.osd.store.Residence;
import io.troupe.osd.store.StoreFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link ReplicaCore} that migrates the file's data to or from another OSD. It
 * applies the decisions of {@link MoveCore} to the file's objects.
 */
final class Moving implements MoveCore.Surroundings {
  /**
   * View numbers from this one on mark migration writes from another OSD. Clients use lower ones.
   */
  private static final int COPIES = ObjectRequest.COPIES;

  /**
   * A flag in the view of a copy: the range is lost at the source. It travels in the object stream,
   * because a message could arrive after a later write to the same blocks.
   */
  static final int LOST = COPIES >> 1;

  /** A commit that the migration needs. */
  sealed interface Wish {
    /** Updates the migration state. Reads and writes may run concurrently. */
    record Note(Residence next) implements Wish {}

    record Leave(Residence.Gone where) implements Wish {}

    record Forget() implements Wish {}
  }

  private final FileObjects objects;
  private final Others others;
  private final Rules rules;
  private final MoveCore core;

  private final Requests requests;
  private final Supplier<Tail.Places> places;
  private final BooleanSupplier commitBlocksReads;

  /** The number of transfers that are reading from the disk. */
  private int reads;

  private @Nullable Wish wish;

  /** Deletions that wait until the other OSD has done them. */
  private final List<ReplicaRequest.Delete> deletions = new ArrayList<>();

  private boolean mayDelete;

  Moving(
      FileObjects objects,
      Others others,
      Rules rules,
      Requests requests,
      Supplier<Tail.Places> places,
      BooleanSupplier commitBlocksReads) {
    this.objects = objects;
    this.others = others;
    this.rules = rules;
    this.requests = requests;
    this.places = places;
    this.commitBlocksReads = commitBlocksReads;
    this.core = new MoveCore(this, rules);
  }

  MoveCore core() {
    return core;
  }

  // ---- commits

  Optional<Wish> wish() {
    return Optional.ofNullable(wish);
  }

  /** Whether all requests must wait for the pending commit. */
  boolean wantsAll() {
    return wish instanceof Wish.Leave || wish instanceof Wish.Forget;
  }

  Wish takeWish() {
    Wish taken = wish;
    wish = null;
    if (taken == null) {
      throw new IllegalStateException("no migration commit is pending");
    }
    return taken;
  }

  void committed(Wish done) {
    switch (done) {
      case Wish.Note n -> core.noted();
      case Wish.Leave l -> core.left(l.where());
      case Wish.Forget f -> core.deleted();
    }
  }

  @Override
  public void note(Residence next) {
    wish = new Wish.Note(next);
  }

  @Override
  public void leave(Residence.Gone where) {
    wish = new Wish.Leave(where);
  }

  @Override
  public void forget() {
    wish = new Wish.Forget();
  }

  // ---- copies

  @Override
  public Content.Listed list(long first) throws StoreFailure {
    return objects.content().list(first);
  }

  @Override
  public long objectLimit() throws StoreFailure {
    return objects.content().objectLimit();
  }

  /** A truncate frees blocks under a read, and overlapping reads would starve a waiting write. */
  @Override
  public boolean mayRead() {
    boolean isBlocked =
        commitBlocksReads.getAsBoolean() && rules.keep(Rules.Rule.NO_READS_BESIDE_TRUNCATES);
    return !isBlocked && (reads == 0 || requests.waiting() == 0);
  }

  @Override
  public void copy(long ticket, Residence.Goes target, long object, Optional<BitSet> changed) {
    reads++;
    requests.readBegins();
    Result<ObjectExport> blocks;
    try {
      blocks = Result.ok(objects.content().export(object, changed));
    } catch (StoreFailure e) {
      blocks = Result.failed(e.errno(), e.detail());
    }
    int view = viewOf(target.number());
    others.copy(
        new Others.Copy(
            ticket, target.to(), object, truncateEpoch(), view, changed.isPresent(), blocks));
  }

  void copyRead() {
    reads--;
    requests.readEnds();
  }

  @Override
  public void pace(long ticket, long bytes) {
    others.pace(ticket, bytes);
  }

  private static int viewOf(int number) {
    return COPIES | (number & (LOST - 1));
  }

  static boolean marksLost(int view) {
    return isCopy(view) && (view & LOST) != 0;
  }

  /** Whether the request comes from another OSD instead of a client. */
  static boolean isCopy(int view) {
    return view >= COPIES;
  }

  /** Whether a write belongs to a superseded migration attempt. */
  boolean isOldCopy(int view) {
    return isCopy(view)
        && rules.keep(Rules.Rule.NUMBER_ATTEMPTS)
        && !(objects.residence() instanceof Residence.Comes c
            && viewOf(c.number()) == (view & ~LOST));
  }

  @Override
  public void ask(long ticket, Question question) {
    others.ask(ticket, question);
  }

  @Override
  public void wakeAfter(Duration delay) {
    others.wakeMoveAfter(delay);
  }

  // ---- deletions

  /**
   * Returns true if the deletion may run now. Otherwise it is requeued once the target has deleted
   * its copy.
   */
  boolean deletes(ReplicaRequest.Delete deletion) {
    if (mayDelete || core.deletes()) {
      return true;
    }
    deletions.add(deletion);
    return false;
  }

  @Override
  public void mayDelete(Optional<Result.Failed<Long>> failure) {
    if (failure.isPresent()) {
      refuseDeletions(failure.get().errno(), failure.get().detail());
    } else {
      mayDelete = true;
      deletions.forEach(requests::addFirst);
      deletions.clear();
    }
  }

  /** Starts no further work and fails the pending deletions. */
  void stop(Errno errno, String detail) {
    wish = null;
    core.stop();
    refuseDeletions(errno, detail);
  }

  /** Fails the deletions that wait for the target. */
  private void refuseDeletions(Errno errno, String detail) {
    List<ReplicaRequest.Delete> refused = List.copyOf(deletions);
    deletions.clear();
    refused.forEach(d -> d.refuse(errno, detail));
  }

  /**
   * Mirrors a truncate and cancels a pending switch: the truncate may have started before the copy
   * was complete.
   */
  void truncated(ReplicaRequest.Truncate truncate) {
    if (rules.keep(Rules.Rule.MIRROR_TRUNCATES)) {
      wish = wish instanceof Wish.Leave ? null : wish;
      core.truncated(truncate.epoch(), truncate.sizeBytes(), truncate.location());
    }
  }

  void deleted() {
    mayDelete = false;
    wish = null;
    core.deleted();
  }

  // ---- requests from the source

  /** The target's assessment of a request to prepare for a migration. */
  enum Announced {
    /** The request is a duplicate. */
    AGAIN,
    /** A later attempt has superseded this one. */
    LATE,
    /** This OSD owns data of the file, or still has clients for it. */
    TAKEN,
    /** Another OSD is migrating its stripe column of the file to this one. */
    OF_ANOTHER,
    /** Data remains from an earlier attempt, or from a time when the file was here. */
    OVER_ANOTHER,
    NEW
  }

  Announced announced(ReplicaRequest.Receive copy) throws StoreFailure {
    int number = copy.number();
    Residence now = objects.residence();
    if (isOfAnother(copy.from())) {
      return Announced.OF_ANOTHER;
    }
    if (now instanceof Residence.Comes && now.number() == number) {
      return Announced.AGAIN;
    }
    if (now.number() >= number) {
      return Announced.LATE;
    }
    boolean isNobodys =
        objects.isDeleted()
            || now instanceof Residence.Comes
            || (now.number() == 0 && objects.truncateEpoch() == 0 && !objects.hasObjects());
    if (!isNobodys) {
      return Announced.TAKEN;
    }
    return objects.hasObjects() && rules.keep(Rules.Rule.BEGIN_WITH_NOTHING)
        ? Announced.OVER_ANOTHER
        : Announced.NEW;
  }

  /** Compares the senders, because each stripe column numbers its attempts separately. */
  private boolean isOfAnother(Optional<OsdId> sender) {
    return objects.residence() instanceof Residence.Comes c && !c.isOf(sender);
  }

  /** Whether the local data is from the given attempt or an earlier one. */
  boolean isCopyOf(int number, Optional<OsdId> sender) {
    return objects.residence() instanceof Residence.Comes c
        && c.number() <= number
        && c.isOf(sender);
  }

  /** Returns the source of the migration, which is the most recent former owner. */
  static Optional<OsdId> sender(ReplicaRequest.Keep kept) {
    return kept.former().stream().findFirst().map(FormerOsd::osd);
  }

  /** Whether the local data is an unfinished copy that clients must not access. */
  boolean isComing() {
    return objects.residence() instanceof Residence.Comes
        && rules.keep(Rules.Rule.SEND_CLIENTS_AWAY);
  }

  /** Returns the former owners of the data that this OSD takes over. */
  List<FormerOsd> former(ReplicaRequest.Keep kept) {
    return rules.keep(Rules.Rule.NAME_WHO_HAD_IT) ? kept.former() : List.of();
  }

  // ---- status

  /**
   * Returns the migration's progress, or why it was aborted. An unfinished target returns EBUSY, so
   * that no other stripe column of the file is sent to it.
   */
  Result<MoveStatus> status() {
    if (objects.residence() instanceof Residence.Comes) {
      return Result.failed(Errno.EBUSY, "a part of the file is migrating to this OSD");
    }
    Optional<Result.Failed<Long>> failure = core.takeFailure();
    return failure.isPresent()
        ? failure.get().as()
        : Result.ok(new MoveStatus(core.target(), core.hasMoved(), core.copiedBytes()));
  }

  // ---- queries of the core

  @Override
  public Residence residence() {
    return objects.residence();
  }

  @Override
  public int truncateEpoch() {
    return objects.truncateEpoch();
  }

  @Override
  public Tail.Places places() {
    return places.get();
  }

  @Override
  public Synced synced() {
    return new Synced(objects.incarnation(), Boot.ID);
  }

  @Override
  public List<FormerOsd> former() {
    return objects.former();
  }
}

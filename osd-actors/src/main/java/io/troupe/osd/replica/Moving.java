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
 * The part of a {@link ReplicaCore} that gives its content to another OSD, or is given one: carries
 * out what {@link MoveCore} says, as far as it concerns this file's objects.
 */
final class Moving implements MoveCore.Surroundings {
  /** Views of clients are less: what has one of these is a copy that another OSD sends. */
  private static final int COPIES = ObjectRequest.COPIES;

  /**
   * A flag in the view of a copy: the range is lost at the source. It travels in the object stream,
   * because a message could arrive after a later write to the same blocks.
   */
  static final int LOST = COPIES >> 1;

  /** A commit that the move needs. */
  sealed interface Wish {
    /** Reads and writes may run beside it. */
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

  /** Copies that are being read from the disk. */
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

  /** Whether everybody has to wait until that commit is done. */
  boolean wantsAll() {
    return wish instanceof Wish.Leave || wish instanceof Wish.Forget;
  }

  Wish takeWish() {
    Wish taken = wish;
    wish = null;
    if (taken == null) {
      throw new IllegalStateException("nothing is to be committed");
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

  /** Whether another OSD sends it, and no client. */
  static boolean isCopy(int view) {
    return view >= COPIES;
  }

  /** Whether a write is a copy of an attempt that does not count any more. */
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

  /** Whether it may be carried out now; else it comes again when the other OSD has done it. */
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

  /** Nothing new is begun. */
  void stop(Errno errno, String detail) {
    wish = null;
    core.stop();
    refuseDeletions(errno, detail);
  }

  /** Nobody waits for the other OSD any more. */
  private void refuseDeletions(Errno errno, String detail) {
    List<ReplicaRequest.Delete> refused = List.copyOf(deletions);
    deletions.clear();
    refused.forEach(d -> d.refuse(errno, detail));
  }

  /** A commit may have ended that was begun before the copy was complete. */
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

  // ---- what another OSD asks for

  /** What it means that a copy is announced. */
  enum Announced {
    /** This attempt was announced before. */
    AGAIN,
    /** There was a later one. */
    LATE,
    /** The file has content here that is nobody's copy, or clients that come here. */
    TAKEN,
    /** Another OSD is about to copy its part of the file to this one. */
    OF_ANOTHER,
    /** Something is left of an earlier attempt, or of a time when the file was here. */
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

  /** Each part of a striped file counts its attempts by itself. */
  private boolean isOfAnother(Optional<OsdId> sender) {
    return objects.residence() instanceof Residence.Comes c && !c.isOf(sender);
  }

  /** Whether what is here is a copy of that attempt, or of one before. */
  boolean isCopyOf(int number, Optional<OsdId> sender) {
    return objects.residence() instanceof Residence.Comes c
        && c.number() <= number
        && c.isOf(sender);
  }

  /** The last one that had the content before. */
  static Optional<OsdId> sender(ReplicaRequest.Keep kept) {
    return kept.former().stream().findFirst().map(FormerOsd::osd);
  }

  /** Whether what is here is a part of a copy, and nothing for clients. */
  boolean isComing() {
    return objects.residence() instanceof Residence.Comes
        && rules.keep(Rules.Rule.SEND_CLIENTS_AWAY);
  }

  /** Who had the content that is this OSD's own now. */
  List<FormerOsd> former(ReplicaRequest.Keep kept) {
    return rules.keep(Rules.Rule.NAME_WHO_HAD_IT) ? kept.former() : List.of();
  }

  // ---- for people

  /**
   * Where the content is on its way to, or why it is not any more; EBUSY of a copy that has not
   * come yet, so that no other part of the file is sent here.
   */
  Result<MoveStatus> status() {
    if (objects.residence() instanceof Residence.Comes) {
      return Result.failed(Errno.EBUSY, "a part of the file is on its way here");
    }
    Optional<Result.Failed<Long>> failure = core.takeFailure();
    return failure.isPresent()
        ? failure.get().as()
        : Result.ok(new MoveStatus(core.target(), core.hasMoved(), core.copiedBytes()));
  }

  // ---- what the core wants to know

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

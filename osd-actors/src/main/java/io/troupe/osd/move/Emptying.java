package io.troupe.osd.move;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.FilesFound;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the files of an OSD that drains moved to others, while they are in use: asks the MRCs for
 * those whose place it is, with content or without, and for each to see to it; once more until
 * there are none. Thread-safe.
 */
public final class Emptying {
  private static final Logger LOG = LoggerFactory.getLogger(Emptying.class);

  /** Small files take some commits each, one after the other. */
  private static final int FILES_AT_ONCE = 16;

  private static final long FIRST_LOOK_MILLIS = 20;
  private static final long LAST_LOOK_MILLIS = 500;

  /** An MRC may be about to change, and some seconds do no harm. */
  private static final int MOST_REFUSALS = 20;

  /** How often an MRC is asked again for files; the next round asks it, too. */
  private static final int MOST_FINDS = 3;

  /** A minute in which nothing of a file was copied: others are not to wait for the same OSD. */
  private static final int MOST_IDLE_LOOKS = 120;

  /** After so many calls what is left is not being deleted. */
  private static final int MOST_CALLS = 6;

  /** Of one round; the others have the same causes, as a rule. */
  private static final int MOST_TOLD = 10;

  private static final Set<Errno> PASSES =
      EnumSet.of(Errno.EAGAIN, Errno.EBUSY, Errno.ETIMEDOUT, Errno.ESTALE);

  /** Whom it asks. Each answer comes within some seconds. */
  public interface Mrcs {
    /** Why they cannot be asked at all. */
    Optional<String> unable();

    List<PartitionId> partitions();

    /** Files whose place this OSD is. */
    Result<FilesFound> find(PartitionId partition, long afterInode) throws InterruptedException;

    /** Has one of them moved, and tells how far that is. */
    Result<ReplicasStatus> move(FileId file) throws InterruptedException;

    /** The file's volume and path, or its id if the path cannot be found quickly. */
    String describe(FileId file) throws InterruptedException;
  }

  /**
   * What the last round has come to.
   *
   * @param isDone no file has its place here any more
   * @param stays why those that are left cannot be moved; empty while some are
   */
  private record State(boolean isDone, Optional<String> stays) {
    static final State BEGUN = new State(false, Optional.empty());
  }

  /** What one round has found. */
  private static final class Round {
    private long found;
    private long moved;
    private long failures;
    private Optional<String> cause = Optional.empty();

    /** The file that the cause belongs to. */
    private Optional<FileId> blocked = Optional.empty();

    synchronized void found(int files) {
      found += files;
    }

    synchronized void moved() {
      moved++;
    }

    synchronized void failed(String what, Result.Failed<?> why) {
      if (++failures <= MOST_TOLD) {
        LOG.warn("{} event=not-moved cause=\"{}\"", what, why.detail());
      }
      cause = cause.or(() -> Optional.of(why.detail()));
    }

    synchronized void failed(FileId file, Result.Failed<?> why) {
      blocked = cause.isEmpty() ? Optional.of(file) : blocked;
      failed("file=" + file, why);
    }

    /** To be called when all moves of the round have ended. */
    synchronized State state(Mrcs mrcs) throws InterruptedException {
      if (moved > 0 || cause.isEmpty()) {
        return new State(found == 0, Optional.empty());
      }
      String file = blocked.isPresent() ? mrcs.describe(blocked.get()) + ": " : "";
      return new State(false, Optional.of(file + cause.get()));
    }
  }

  private final Mrcs mrcs;
  private final int mostIdleLooks;
  private final AtomicBoolean underWay = new AtomicBoolean();
  private volatile boolean isWanted;
  private volatile State state = State.BEGUN;

  /** Since there is content and no file that has its place here. */
  private volatile int calls;

  public Emptying(Mrcs mrcs) {
    this(mrcs, MOST_IDLE_LOOKS);
  }

  Emptying(Mrcs mrcs, int mostIdleLooks) {
    this.mrcs = mrcs;
    this.mostIdleLooks = mostIdleLooks;
  }

  /** Whether no file has its place here any more. */
  public boolean isDone() {
    return state.isDone();
  }

  /** Why nothing of what is left goes; empty while some does, or nothing is left. */
  public Optional<String> stays() {
    return state.isDone() && calls > MOST_CALLS
        ? Optional.of("no volume knows it any more")
        : state.stays();
  }

  /**
   * Begins a round, if none is under way and something may be left; to be called every few seconds.
   *
   * @param hasContent there is content, which may be that of files that are being deleted
   */
  public void begin(boolean hasContent) {
    isWanted = true;
    calls = state.isDone() && hasContent ? calls + 1 : 0;
    // An MRC may have given a new file its place here before it knew; less and less likely.
    boolean isDue = !state.isDone() || Integer.bitCount(calls) == 1;
    if (isDue && underWay.compareAndSet(false, true)) {
      Thread ignored = Thread.ofVirtual().name("osd-empties").start(this::round);
    }
  }

  /** Begins no more moves, and knows nothing any more. What was begun goes on. */
  public void end() {
    isWanted = false;
    state = State.BEGUN;
  }

  /**
   * Begins no more moves, since the node stops. What was found out holds: heartbeats go on telling
   * it for a moment, and the last one says for ever whether the OSD was empty.
   */
  public void stop() {
    isWanted = false;
  }

  private void round() {
    Optional<String> unable = mrcs.unable();
    if (unable.isPresent()) {
      state = new State(false, unable);
      underWay.set(false);
      return;
    }
    Round round = new Round();
    Semaphore free = new Semaphore(FILES_AT_ONCE);
    try {
      for (PartitionId partition : mrcs.partitions()) {
        move(partition, round, free);
      }
      free.acquire(FILES_AT_ONCE);
      State outcome = round.state(mrcs);
      state = isWanted ? outcome : State.BEGUN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      underWay.set(false);
    }
  }

  private void move(PartitionId partition, Round round, Semaphore free)
      throws InterruptedException {
    long after = 0;
    boolean more = true;
    while (more && isWanted) {
      switch (find(partition, after)) {
        case Result.Failed<FilesFound> f -> {
          round.failed("partition=" + partition, f);
          more = false;
        }
        case Result.Ok<FilesFound>(FilesFound found) -> {
          round.found(found.inodes().size());
          for (long inode : found.inodes()) {
            free.acquire();
            FileId file = new FileId(partition.volume(), inode);
            Thread ignored = Thread.ofVirtual().start(() -> move(file, round, free));
          }
          after = found.lastLooked();
          more = !found.isLast();
        }
      }
    }
  }

  /** Who has just handed a partition over refuses. */
  private Result<FilesFound> find(PartitionId partition, long after) throws InterruptedException {
    Result<FilesFound> answer = mrcs.find(partition, after);
    for (int i = 0;
        i < MOST_FINDS
            && isWanted
            && answer instanceof Result.Failed<FilesFound> f
            && PASSES.contains(f.errno());
        i++) {
      TimeUnit.MILLISECONDS.sleep(LAST_LOOK_MILLIS);
      answer = mrcs.find(partition, after);
    }
    return answer;
  }

  private void move(FileId file, Round round, Semaphore free) {
    try {
      Optional<Result.Failed<ReplicasStatus>> failure = move(file);
      if (failure.isPresent()) {
        round.failed(file, failure.get());
      } else {
        round.moved();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      free.release();
    }
  }

  /** Until it is done, which takes as long as it takes while it gets on; else why it is not. */
  private Optional<Result.Failed<ReplicasStatus>> move(FileId file) throws InterruptedException {
    long pause = FIRST_LOOK_MILLIS;
    int refusals = 0;
    int idleLooks = 0;
    long copiedBytes = 0;
    while (isWanted) {
      switch (mrcs.move(file)) {
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) when s.isDone() -> {
          return Optional.empty();
        }
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) -> {
          refusals = 0;
          idleLooks = s.copiedBytes() == copiedBytes ? idleLooks + 1 : 0;
          copiedBytes = s.copiedBytes();
          if (idleLooks > mostIdleLooks) {
            return Optional.of(
                new Result.Failed<>(Errno.ETIMEDOUT, "the OSD that it goes to does not take it"));
          }
        }
        case Result.Failed<ReplicasStatus> f when f.errno() == Errno.ENOENT -> {
          return Optional.empty(); // somebody has removed it meanwhile
        }
        case Result.Failed<ReplicasStatus> f -> {
          if (!PASSES.contains(f.errno()) || ++refusals > MOST_REFUSALS) {
            return Optional.of(f);
          }
        }
      }
      TimeUnit.MILLISECONDS.sleep(pause);
      pause = Math.min(2 * pause, LAST_LOOK_MILLIS);
    }
    return Optional.of(new Result.Failed<>(Errno.EAGAIN, "the OSD does not drain any more"));
  }
}

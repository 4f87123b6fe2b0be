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
 * Migrates the files of a draining OSD to other OSDs while they are in use. Each round asks the
 * MRCs for the files placed on this OSD, with or without data, and requests a migration for each.
 * Rounds repeat until no file is left. Thread-safe.
 */
public final class Emptying {
  private static final Logger LOG = LoggerFactory.getLogger(Emptying.class);

  /** Even a small file needs several sequential commits. */
  private static final int FILES_AT_ONCE = 16;

  private static final long FIRST_LOOK_MILLIS = 20;
  private static final long LAST_LOOK_MILLIS = 500;

  /** Outlasts an MRC failover; a delay of a few seconds is harmless. */
  private static final int MOST_REFUSALS = 20;

  /** Retries of a file listing within one round. The next round tries again. */
  private static final int MOST_FINDS = 3;

  /** One minute without progress on a file. Other files must not wait behind a stuck target. */
  private static final int MOST_IDLE_LOOKS = 120;

  /** Data that remains after this many checks is not just waiting for deletion. */
  private static final int MOST_CALLS = 6;

  /** The limit per round. Further failures usually have the same causes. */
  private static final int MOST_TOLD = 10;

  private static final Set<Errno> PASSES =
      EnumSet.of(Errno.EAGAIN, Errno.EBUSY, Errno.ETIMEDOUT, Errno.ESTALE);

  /** The requests that a drain sends to the MRCs. Each returns within seconds. */
  public interface Mrcs {
    /** Returns why the MRCs cannot be asked at all. */
    Optional<String> unable();

    List<PartitionId> partitions();

    /** Lists the files that are placed on this OSD. */
    Result<FilesFound> find(PartitionId partition, long afterInode) throws InterruptedException;

    /** Requests the migration of a file and returns its progress. */
    Result<ReplicasStatus> move(FileId file) throws InterruptedException;

    /** The file's volume and path, or its id if the path cannot be found quickly. */
    String describe(FileId file) throws InterruptedException;
  }

  /**
   * The outcome of the last round.
   *
   * @param isDone no file is placed on this OSD any more
   * @param stays why the remaining files cannot be migrated; empty while the drain makes progress
   */
  private record State(boolean isDone, Optional<String> stays) {
    static final State BEGUN = new State(false, Optional.empty());
  }

  /** The counters and the first failure of one round. */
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

    /** Returns the outcome. Call it after all migrations of the round have ended. */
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

  /** Consecutive checks that found data although no file is placed here. */
  private volatile int calls;

  public Emptying(Mrcs mrcs) {
    this(mrcs, MOST_IDLE_LOOKS);
  }

  Emptying(Mrcs mrcs, int mostIdleLooks) {
    this.mrcs = mrcs;
    this.mostIdleLooks = mostIdleLooks;
  }

  /** Whether no file is placed on this OSD any more. */
  public boolean isDone() {
    return state.isDone();
  }

  /** Returns why the drain is blocked, or empty if it is progressing or finished. */
  public Optional<String> stays() {
    return state.isDone() && calls > MOST_CALLS
        ? Optional.of("no volume references the remaining data")
        : state.stays();
  }

  /**
   * Starts a round if none is running and files may remain. Call it every few seconds.
   *
   * @param hasContent the OSD still has data, possibly of files that are being deleted
   */
  public void begin(boolean hasContent) {
    isWanted = true;
    calls = state.isDone() && hasContent ? calls + 1 : 0;
    // An MRC may have placed a file here before it learned of the drain. Recheck with backoff.
    boolean isDue = !state.isDone() || Integer.bitCount(calls) == 1;
    if (isDue && underWay.compareAndSet(false, true)) {
      Thread ignored = Thread.ofVirtual().name("osd-empties").start(this::round);
    }
  }

  /** Starts no further migrations and resets the state. Running migrations continue. */
  public void end() {
    isWanted = false;
    state = State.BEGUN;
  }

  /**
   * Starts no further migrations, because the node is stopping. The state is kept: heartbeats still
   * report it, and the last one records permanently whether the OSD was empty.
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

  /** Lists files with retries, because an MRC that has just handed over the partition refuses. */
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

  /** Polls a migration for as long as it makes progress. Returns the failure, if any. */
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
                new Result.Failed<>(
                    Errno.ETIMEDOUT, "the migration to the target OSD makes no progress"));
          }
        }
        case Result.Failed<ReplicasStatus> f when f.errno() == Errno.ENOENT -> {
          return Optional.empty(); // the file was deleted meanwhile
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
    return Optional.of(new Result.Failed<>(Errno.EAGAIN, "the drain was stopped"));
  }
}

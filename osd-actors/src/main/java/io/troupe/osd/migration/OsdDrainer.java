package io.troupe.osd.migration;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.time.Backoff;
import io.troupe.actors.volume.FileScanPage;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the files of a draining OSD to other OSDs while they are in use. Each round asks the
 * MRCs for the files placed on this OSD, with or without data, and requests a migration for each.
 * Rounds repeat until no file is left. Thread-safe.
 */
public final class OsdDrainer {
  private static final Logger LOG = LoggerFactory.getLogger(OsdDrainer.class);

  /** Even a small file needs several sequential commits. */
  private static final int MAX_CONCURRENT_FILES = 16;

  private static final Backoff POLL_BACKOFF = Backoff.ofMillis(20, 500);

  /** Outlasts an MRC failover; a delay of a few seconds is harmless. */
  private static final int MAX_REFUSALS = 20;

  /** Retries of a file listing within one round. The next round tries again. */
  private static final int MAX_FIND_RETRIES = 3;

  /** One minute without progress on a file. Other files must not wait behind a stuck target. */
  private static final int MAX_IDLE_POLLS = 120;

  /** Data that remains after this many checks is not just waiting for deletion. */
  private static final int MAX_ORPHAN_CHECKS = 6;

  /** The limit per round. Further failures usually have the same causes. */
  private static final int MAX_LOGGED_FAILURES = 10;

  private static final Set<Errno> TRANSIENT_ERRORS =
      EnumSet.of(Errno.EAGAIN, Errno.EBUSY, Errno.ETIMEDOUT, Errno.ESTALE);

  /** The requests that a drain sends to the MRCs. Each returns within seconds. */
  public interface MrcClient {

    List<PartitionId> partitions();

    /** Lists the files that are placed on this OSD. */
    Result<FileScanPage> find(PartitionId partition, long afterInode) throws InterruptedException;

    /** Requests the migration of a file and returns its progress. */
    Result<ReplicasStatus> move(FileId file) throws InterruptedException;

    /** The file's volume and path, or its id if the path cannot be found quickly. */
    String describe(FileId file) throws InterruptedException;
  }

  private enum State {
    /** No round is running. */
    IDLE,
    RUNNING,
    /** A cancelled round is ending. It may have skipped files, so its outcome does not count. */
    CANCELLING,
    /** The node is stopping. This state is final. */
    STOPPED
  }

  /**
   * The outcome of the last round.
   *
   * @param isDone no file is placed on this OSD any more
   * @param blockedReason why the remaining files cannot be migrated; empty while the drain makes
   *     progress
   */
  private record Outcome(boolean isDone, Optional<String> blockedReason) {
    static final Outcome INITIAL = new Outcome(false, Optional.empty());
  }

  /** The counters and the first failure of one round. */
  private static final class DrainRound {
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
      if (++failures <= MAX_LOGGED_FAILURES) {
        LOG.warn("{} event=not-moved cause=\"{}\"", what, why.detail());
      }
      cause = cause.or(() -> Optional.of(why.detail()));
    }

    synchronized void failed(FileId file, Result.Failed<?> why) {
      blocked = cause.isEmpty() ? Optional.of(file) : blocked;
      failed("file=" + file, why);
    }

    /** Returns the outcome. Call it after all migrations of the round have ended. */
    synchronized Outcome outcome(MrcClient mrcClient) throws InterruptedException {
      if (moved > 0 || cause.isEmpty()) {
        return new Outcome(found == 0, Optional.empty());
      }
      String file = blocked.isPresent() ? mrcClient.describe(blocked.get()) + ": " : "";
      return new Outcome(false, Optional.of(file + cause.get()));
    }
  }

  private final MrcClient mrcClient;
  private final int maxIdlePolls;
  private State state = State.IDLE;
  private Outcome outcome = Outcome.INITIAL;

  /** Consecutive checks that found data although no file is placed here. */
  private int orphanChecks;

  public OsdDrainer(MrcClient mrcClient) {
    this(mrcClient, MAX_IDLE_POLLS);
  }

  OsdDrainer(MrcClient mrcClient, int maxIdlePolls) {
    this.mrcClient = mrcClient;
    this.maxIdlePolls = maxIdlePolls;
  }

  /** Whether no file is placed on this OSD any more. */
  public synchronized boolean isDone() {
    return outcome.isDone();
  }

  /** Returns why the drain is blocked, or empty if it is progressing or finished. */
  public synchronized Optional<String> blockedReason() {
    return outcome.isDone() && orphanChecks > MAX_ORPHAN_CHECKS
        ? Optional.of("no volume references the remaining data on this OSD")
        : outcome.blockedReason();
  }

  /**
   * Starts a round if none is running and files may remain. Call it every few seconds.
   *
   * @param hasContent the OSD still has data, possibly of files that are being deleted
   */
  public synchronized void begin(boolean hasContent) {
    if (state == State.STOPPED) {
      return;
    }
    orphanChecks = outcome.isDone() && hasContent ? orphanChecks + 1 : 0;
    // An MRC may have placed a file here before it learned of the drain. Recheck with backoff.
    boolean isDue = !outcome.isDone() || Integer.bitCount(orphanChecks) == 1;
    if (isDue && state == State.IDLE) {
      state = State.RUNNING;
      Thread ignored = Thread.ofVirtual().name("osd-empties").start(this::round);
    }
  }

  /** Starts no further migrations and resets the outcome. Running migrations continue. */
  public synchronized void cancel() {
    if (state == State.RUNNING) {
      state = State.CANCELLING;
    }
    outcome = Outcome.INITIAL;
  }

  /**
   * Starts no further migrations, because the node is stopping. The outcome is kept: heartbeats
   * still report it, and the last one records permanently whether the OSD was empty.
   */
  public synchronized void stop() {
    state = State.STOPPED;
  }

  private synchronized boolean isRunning() {
    return state == State.RUNNING;
  }

  private void round() {
    try {
      publish(moveAll());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      endRound();
    }
  }

  private Outcome moveAll() throws InterruptedException {
    DrainRound round = new DrainRound();
    Semaphore free = new Semaphore(MAX_CONCURRENT_FILES);
    for (PartitionId partition : mrcClient.partitions()) {
      move(partition, round, free);
    }
    free.acquire(MAX_CONCURRENT_FILES);
    return round.outcome(mrcClient);
  }

  /** Ignores a round that was cut short, because it has not seen all files. */
  private synchronized void publish(Outcome ofRound) {
    if (state == State.RUNNING) {
      outcome = ofRound;
    }
  }

  private synchronized void endRound() {
    if (state != State.STOPPED) {
      state = State.IDLE;
    }
  }

  /** Takes effect at once, because the node may stop before the round ends. */
  private synchronized void markUnfinished() {
    if (outcome.isDone()) {
      outcome = Outcome.INITIAL;
    }
  }

  private void move(PartitionId partition, DrainRound round, Semaphore free)
      throws InterruptedException {
    long after = 0;
    boolean more = true;
    while (more && isRunning()) {
      switch (find(partition, after)) {
        case Result.Failed<FileScanPage> f -> {
          round.failed("partition=" + partition, f);
          more = false;
        }
        case Result.Ok<FileScanPage>(FileScanPage found) -> {
          round.found(found.inodes().size());
          if (!found.inodes().isEmpty()) {
            markUnfinished();
          }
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
  private Result<FileScanPage> find(PartitionId partition, long after) throws InterruptedException {
    Result<FileScanPage> answer = mrcClient.find(partition, after);
    for (int i = 0;
        i < MAX_FIND_RETRIES
            && isRunning()
            && answer instanceof Result.Failed<FileScanPage> f
            && TRANSIENT_ERRORS.contains(f.errno());
        i++) {
      Thread.sleep(POLL_BACKOFF.max());
      answer = mrcClient.find(partition, after);
    }
    return answer;
  }

  private void move(FileId file, DrainRound round, Semaphore free) {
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
    Backoff pause = POLL_BACKOFF;
    int refusals = 0;
    int idlePolls = 0;
    long copiedBytes = 0;
    while (isRunning()) {
      switch (mrcClient.move(file)) {
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) when s.isDone() -> {
          return Optional.empty();
        }
        case Result.Ok<ReplicasStatus>(ReplicasStatus s) -> {
          refusals = 0;
          idlePolls = s.copiedBytes() == copiedBytes ? idlePolls + 1 : 0;
          copiedBytes = s.copiedBytes();
          if (idlePolls > maxIdlePolls) {
            return Optional.of(
                new Result.Failed<>(
                    Errno.ETIMEDOUT, "the migration to the target OSD makes no progress"));
          }
        }
        case Result.Failed<ReplicasStatus> f when f.errno() == Errno.ENOENT -> {
          return Optional.empty(); // the file was deleted meanwhile
        }
        case Result.Failed<ReplicasStatus> f -> {
          if (!TRANSIENT_ERRORS.contains(f.errno()) || ++refusals > MAX_REFUSALS) {
            return Optional.of(f);
          }
        }
      }
      Thread.sleep(pause.delay());
      pause = pause.next();
    }
    return Optional.of(new Result.Failed<>(Errno.EAGAIN, "the drain was stopped"));
  }
}

package io.troupe.osd.migration;

import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.IndexedFiles;
import io.troupe.osd.store.IndexedFiles.IndexedFile;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates the files of a draining OSD to other OSDs while they are in use. A round moves the files
 * in the OSD's own index. It then asks the MRCs for the rest, because only they know the files
 * without synced data. Rounds repeat until no file is left. Thread-safe.
 */
public final class OsdDrainer {
  private static final Logger LOG = LoggerFactory.getLogger(OsdDrainer.class);

  /** Retries of a file listing within one round. The next round tries again. */
  private static final int MAX_FIND_RETRIES = 3;

  /** Further files that have failed are tried a second time in their round. */
  private static final int MAX_REMEMBERED_FAILURES = 10_000;

  /** Data that remains after this many checks is not just waiting for deletion. */
  private static final int MAX_ORPHAN_CHECKS = 6;

  /** The limit per round. Further failures usually have the same causes. */
  private static final int MAX_LOGGED_FAILURES = 10;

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
    /** The failures of files from the index, which count if an MRC places the file here. */
    final Map<FileId, Result.Failed<Boolean>> stuck = new ConcurrentHashMap<>();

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

    /** Records the result of a file from the index, which may hold leftovers of other files. */
    void tried(FileId file, Result<Boolean> result) {
      if (result instanceof Result.Failed<Boolean> f && stuck.size() < MAX_REMEMBERED_FAILURES) {
        stuck.put(file, f);
      } else if (result.equals(Result.ok(true))) {
        moved();
      }
    }

    void ended(FileId file, Result<Boolean> result) {
      if (result instanceof Result.Failed<Boolean> f) {
        failed(file, f);
      } else {
        moved();
      }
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
        return new Outcome(found == 0 && cause.isEmpty(), Optional.empty());
      }
      String file = blocked.isPresent() ? mrcClient.describe(blocked.get()) + ": " : "";
      return new Outcome(false, Optional.of(file + cause.get()));
    }
  }

  private final MrcClient mrcClient;
  private final IndexedFiles index;
  private final int maxIdlePolls;
  private State state = State.IDLE;
  private Outcome outcome = Outcome.INITIAL;

  /** Consecutive checks that found data although no file is placed here. */
  private int orphanChecks;

  public OsdDrainer(MrcClient mrcClient, IndexedFiles index) {
    this(mrcClient, index, FileMover.MAX_IDLE_POLLS);
  }

  OsdDrainer(MrcClient mrcClient, IndexedFiles index, int maxIdlePolls) {
    this.index = index;
    this.mrcClient = mrcClient;
    this.maxIdlePolls = maxIdlePolls;
  }

  /** Whether no file is placed on this OSD any more. */
  public synchronized boolean isDone() {
    return outcome.isDone();
  }

  /** Takes over the result of a drain that finished before this process started. */
  public synchronized void markDone() {
    outcome = new Outcome(true, Optional.empty());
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
    try (FileMover mover = new FileMover(maxIdlePolls, this::isRunning)) {
      moveStored(round, mover);
      mover.awaitAll();
      for (PartitionId partition : mrcClient.partitions()) {
        move(partition, round, mover);
      }
    }
    return round.outcome(mrcClient);
  }

  private void moveStored(DrainRound round, FileMover mover) throws InterruptedException {
    try {
      for (List<IndexedFile> page = index.after(Optional.empty());
          !page.isEmpty() && isRunning();
          page = index.after(Optional.of(page.getLast().id()))) {
        Set<VolumeId> volumes =
            mrcClient.partitions().stream().map(PartitionId::volume).collect(Collectors.toSet());
        for (IndexedFile file : page) {
          if (volumes.contains(file.id().volume())) {
            mover.start(
                () -> mrcClient.move(file.id().whole()),
                result -> round.tried(file.id().whole(), result));
          }
        }
      }
    } catch (StoreException e) { // the MRCs still list all files
      LOG.warn("event=files-not-listed cause=\"{}\"", e.getMessage());
    }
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

  private void move(PartitionId partition, DrainRound round, FileMover mover)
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

            FileId file = new FileId(partition.volume(), inode);
            Result.Failed<Boolean> failure = round.stuck.get(file);
            if (failure != null) {
              round.failed(file, failure);
            } else {
              mover.start(() -> mrcClient.move(file), result -> round.ended(file, result));
            }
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
            && FileMover.TRANSIENT_ERRORS.contains(f.errno());
        i++) {
      Thread.sleep(FileMover.POLL_BACKOFF.max());
      answer = mrcClient.find(partition, after);
    }
    return answer;
  }
}

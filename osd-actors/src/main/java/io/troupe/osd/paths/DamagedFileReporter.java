package io.troupe.osd.paths;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the path of each damaged file once. Paths are looked up at the MRCs one at a time. Damage
 * may be found before the MRCs are known. Thread-safe.
 */
public final class DamagedFileReporter {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedFileReporter.class);

  /** With more damaged files than this, some may be reported twice, or only by inode number. */
  private static final int MAX_REMEMBERED = 1000;

  private static final int MAX_ATTEMPTS = 30;

  /** The requests that the reporter sends to the MRCs. */
  public interface MrcClient extends InodePathResolver.NameLookup {
    /**
     * Returns the volume, or empty if it is unknown or some node does not support path lookups yet.
     */
    Optional<RegisteredVolume> volume(VolumeId id);
  }

  private final SequencedSet<FileId> reported = new LinkedHashSet<>();
  private final Queue<FileId> waiting = new ArrayDeque<>();
  private @Nullable MrcClient mrcClient;
  private boolean isRunning;

  public void connect(MrcClient now) {
    synchronized (this) {
      mrcClient = now;
    }
    startWorker();
  }

  /** Queues a report for a file with corrupt data. */
  public void onDamaged(FileId file) {
    synchronized (this) {
      if (waiting.size() == MAX_REMEMBERED || !reported.add(file)) {
        return;
      }
      if (reported.size() > MAX_REMEMBERED) {
        reported.removeFirst();
      }
      waiting.add(file);
    }
    startWorker();
  }

  /** Starts the worker thread unless it is running. */
  private void startWorker() {
    synchronized (this) {
      MrcClient known = mrcClient;
      if (known == null || isRunning || waiting.isEmpty()) {
        return;
      }
      isRunning = true;
      Thread ignored = Thread.ofVirtual().name("osd-names").start(() -> reportAll(known));
    }
  }

  private void reportAll(MrcClient known) {
    try {
      for (Optional<FileId> next = next(); next.isPresent(); next = next()) {
        if (!tryReport(known, next.get())) {
          forget(next.get());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Optional<FileId> next() {
    isRunning = !waiting.isEmpty();
    return Optional.ofNullable(waiting.poll());
  }

  /** Allows another lookup when the damage is next detected. */
  private synchronized void forget(FileId file) {
    reported.remove(file);
  }

  /** Returns false if no MRC could be reached. */
  private static boolean tryReport(MrcClient mrcClient, FileId file) throws InterruptedException {
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      Optional<RegisteredVolume> volume = mrcClient.volume(file.volume());
      if (volume.isEmpty()) {
        TimeUnit.SECONDS.sleep(1); // this node may not have a view of the DIR yet
        continue;
      }
      switch (new InodePathResolver(mrcClient, volume.get()).pathOf(file.whole().inode())) {
        case Result.Ok<String>(String path) -> {
          LOG.warn(
              "event=damaged-file file={} volume={} path={}",
              file,
              volume.get().name(),
              FileNameTextEncoding.quote(path));
          return true;
        }
        case Result.Failed<String> f when f.errno() == Errno.ENOENT -> {
          return true; // it was removed
        }
        case Result.Failed<String> f -> TimeUnit.SECONDS.sleep(1); // another MRC takes over
      }
    }
    return false;
  }
}

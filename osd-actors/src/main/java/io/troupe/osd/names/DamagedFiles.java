package io.troupe.osd.names;

import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.NameText;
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
public final class DamagedFiles {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedFiles.class);

  /** With more damaged files than this, some may be reported twice, or only by inode number. */
  private static final int MOST_REMEMBERED = 1000;

  private static final int MOST_TRIES = 30;

  /** The requests that the reporter sends to the MRCs. */
  public interface Mrcs extends NameSearch.Mrcs {
    /**
     * Returns the volume, or empty if it is unknown or some node does not support path lookups yet.
     */
    Optional<VolumeRecord> volume(VolumeId id);
  }

  private final SequencedSet<FileId> told = new LinkedHashSet<>();
  private final Queue<FileId> waiting = new ArrayDeque<>();
  private @Nullable Mrcs mrcs;
  private boolean works;

  public void connect(Mrcs now) {
    synchronized (this) {
      mrcs = now;
    }
    work();
  }

  /** Queues a report for a file with corrupt data. */
  public void found(FileId file) {
    synchronized (this) {
      if (waiting.size() == MOST_REMEMBERED || !told.add(file)) {
        return;
      }
      if (told.size() > MOST_REMEMBERED) {
        told.removeFirst();
      }
      waiting.add(file);
    }
    work();
  }

  /** Starts the worker thread unless it is running. */
  private void work() {
    synchronized (this) {
      Mrcs known = mrcs;
      if (known == null || works || waiting.isEmpty()) {
        return;
      }
      works = true;
      Thread ignored = Thread.ofVirtual().name("osd-names").start(() -> tellAll(known));
    }
  }

  private void tellAll(Mrcs known) {
    try {
      for (Optional<FileId> next = next(); next.isPresent(); next = next()) {
        if (!isTold(known, next.get())) {
          forget(next.get());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Optional<FileId> next() {
    works = !waiting.isEmpty();
    return Optional.ofNullable(waiting.poll());
  }

  /** Allows another lookup when the damage is next detected. */
  private synchronized void forget(FileId file) {
    told.remove(file);
  }

  /** Returns false if no MRC could be reached. */
  private static boolean isTold(Mrcs mrcs, FileId file) throws InterruptedException {
    for (int i = 0; i < MOST_TRIES; i++) {
      Optional<VolumeRecord> volume = mrcs.volume(file.volume());
      if (volume.isEmpty()) {
        TimeUnit.SECONDS.sleep(1); // this node may not have a view of the DIR yet
        continue;
      }
      switch (new NameSearch(mrcs, volume.get()).pathOf(file.inode())) {
        case Result.Ok<String>(String path) -> {
          LOG.warn(
              "event=damaged-file file={} volume={} path={}",
              file,
              volume.get().name(),
              NameText.quote(path));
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

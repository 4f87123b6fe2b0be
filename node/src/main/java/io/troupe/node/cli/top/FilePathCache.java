package io.troupe.node.cli.top;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.id.FileId;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.session.InodePaths;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Finds the paths of files on one background thread. A search scans the volume's names, so the MRCs
 * get one at a time, and its result is kept.
 */
final class FilePathCache implements AutoCloseable {
  private static final int MAX_KNOWN = 10_000;
  private static final int MAX_WAITING = 32;

  private final CliConnection troupe;
  private final Map<FileId, CompletableFuture<Optional<String>>> known = new HashMap<>();
  private final ThreadPoolExecutor searches =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().factory());

  private final boolean hasOneRound;
  private Set<FileId> inPreviousRound = Set.of();
  private Set<FileId> inThisRound = new HashSet<>();

  FilePathCache(CliConnection troupe, boolean hasOneRound) {
    this.hasOneRound = hasOneRound;
    this.troupe = troupe;
  }

  /** Only a file that stays busy is worth a search: small files are new in every round. */
  void nextRound() {
    inPreviousRound = inThisRound;
    inThisRound = new HashSet<>();
  }

  /** Returns the path if its search ends by the deadline, or has ended before. */
  Optional<String> pathOf(ClusterView view, FileId file, Deadline deadline) {
    if (known.size() > MAX_KNOWN) {
      known.clear();
    }
    inThisRound.add(file);
    if ((hasOneRound || inPreviousRound.contains(file))
        && !known.containsKey(file)
        && searches.getQueue().size() < MAX_WAITING) {
      view.volume(file.volume())
          .ifPresent(
              v -> known.put(file, CompletableFuture.supplyAsync(() -> search(v, file), searches)));
    }
    return Optional.ofNullable(known.get(file))
        .flatMap(
            search ->
                search
                    .copy()
                    .completeOnTimeout(
                        Optional.empty(), deadline.remaining().toMillis(), TimeUnit.MILLISECONDS)
                    .join());
  }

  private Optional<String> search(RegisteredVolume volume, FileId file) {
    try {
      return new InodePaths(troupe, volume).of(file.inode());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    searches.shutdownNow();
  }
}

package io.troupe.gateway.opens;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Holder;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Opens files ahead of a program that works through a listed directory, such as {@code grep -r} or
 * {@code cp -r}. One request has the MRC count opens of the next files; their {@code open} calls
 * then need no round trip, and closes are batched in any case.
 *
 * <p>A spare open is an ordinary counted open. So a file that another client unlinks stays readable
 * here, whenever that happens. Spare opens that no program takes are given back after {@link
 * #KEPT}. Thread-safe.
 */
public final class OpenAhead {
  /** Long enough for a recursive walk to return from a subdirectory. */
  static final Duration KEPT = Duration.ofSeconds(2);

  /** With {@link ContentPrefetch}'s limit for a file, this bounds prefetched content to 32 MiB. */
  private static final int MAX_SPARES = 512;

  private final Opener opener;
  private final Handles handles;
  private final Holder holder;
  private final Timer timer;
  private final BooleanSupplier isSupported;

  // Under the lock of this.
  private final OpenAheadBudget budget = new OpenAheadBudget();
  private final Map<Long, SpareOpen> byInode = new HashMap<>();

  /** Spare opens that programs have taken. They may still have prefetched content. */
  private final Map<Long, SpareOpen> byHandle = new HashMap<>();

  /**
   * Starts without spare opens.
   *
   * @param isSupported whether the MRCs accept {@code OpenFiles} from this client
   */
  public OpenAhead(
      Opener opener, Handles handles, Holder holder, Timer timer, BooleanSupplier isSupported) {
    this.opener = opener;
    this.handles = handles;
    this.holder = holder;
    this.timer = timer;
    this.isSupported = isSupported;
  }

  /** Opens a file without truncating it. */
  public CompletionStage<Result<Opener.Opened>> open(long inode) {
    if (!holder.areTaken() || !isSupported.getAsBoolean()) {
      return opener.open(inode, false);
    }
    List<SpareOpen> group = new ArrayList<>();
    Optional<SpareOpen> spare = takeOrPlan(inode, group);
    if (!group.isEmpty()) {
      request(group);
    }
    return spare.map(this::adopt).orElseGet(() -> opener.open(inode, false));
  }

  /** Takes the spare open of a file; or fills a new group, of which the file is the first. */
  private synchronized Optional<SpareOpen> takeOrPlan(long inode, List<SpareOpen> group) {
    int openedInDirectory = holder.noteOpen(inode);
    SpareOpen spare = byInode.remove(inode);
    if (spare != null) {
      budget.hit();
      return Optional.of(spare);
    }
    int most =
        Math.min(
            budget.miss(openedInDirectory),
            Math.min(VolumeCommand.OpenFiles.MAX, MAX_SPARES - byInode.size() - byHandle.size())
                - 1);
    List<Long> next =
        most <= 0
            ? List.of()
            : holder.unopenedBeside(
                inode, most, i -> !byInode.containsKey(i) && handles.ofInode(i) == null);
    if (next.isEmpty()) {
      return Optional.empty();
    }
    budget.spend(next.size());
    group.add(new SpareOpen(inode, group));
    for (long other : next) {
      group.add(new SpareOpen(other, group));
      byInode.put(other, group.getLast());
    }
    return Optional.of(group.getFirst());
  }

  private void request(List<SpareOpen> group) {
    var unused =
        CompletableFuture.completedFuture(group.stream().map(s -> s.inode).toList())
            .thenCompose(opener::countOpens)
            .exceptionally(e -> Result.failed(Errno.EIO, "cannot ask the MRC: " + e))
            .thenAccept(result -> answered(group, result));
  }

  private void answered(List<SpareOpen> group, Result<List<FileDescription>> result) {
    Map<Long, FileDescription> files = new HashMap<>();
    if (result instanceof Result.Ok<List<FileDescription>>(var described)) {
      described.forEach(d -> files.put(d.attributes().inode(), d));
    } else {
      expire(group);
    }
    // The first file comes last: its first read prefetches the files that are described by then.
    for (SpareOpen spare : group.reversed()) {
      spare.counted.complete(result.map(all -> Optional.ofNullable(files.get(spare.inode))));
    }
    timer.after(KEPT, () -> expire(group));
  }

  private CompletionStage<Result<Opener.Opened>> adopt(SpareOpen spare) {
    return spare.counted.thenCompose(
        counted -> {
          if (counted instanceof Result.Failed<?> f && f.errno() == Errno.EIO) {
            return CompletableFuture.completedFuture(f.as()); // a second wait would not help
          }
          return spare.description().isEmpty()
              ? opener.open(spare.inode, false)
              : opener
                  .adopt(spare.inode, () -> spare.current(holder))
                  .thenApply(r -> r.map(opened -> adopted(spare, opened)));
        });
  }

  private synchronized Opener.Opened adopted(SpareOpen spare, Opener.Opened opened) {
    byHandle.put(opened.handle(), spare);
    return opened;
  }

  /** The spare open that a handle was made of, until the handle is released. */
  synchronized Optional<SpareOpen> ofHandle(long handle) {
    return Optional.ofNullable(byHandle.get(handle));
  }

  /** Frees what was prefetched for a handle. */
  public synchronized void forget(long handle) {
    Optional.ofNullable(byHandle.remove(handle)).ifPresent(SpareOpen::retire);
  }

  /** Gives all spare opens back. */
  public void clear() {
    List<SpareOpen> all;
    synchronized (this) {
      all = List.copyOf(byInode.values());
    }
    expire(all);
  }

  private void expire(List<SpareOpen> spares) {
    List<SpareOpen> untaken = new ArrayList<>();
    synchronized (this) {
      for (SpareOpen spare : spares) {
        spare.retire();
        if (byInode.remove(spare.inode, spare)) {
          untaken.add(spare);
        }
      }
      byHandle.values().removeAll(Set.copyOf(spares));
    }
    for (SpareOpen spare : untaken) {
      var unused =
          spare.counted.thenRun(
              () -> spare.description().ifPresent(d -> opener.close(spare.inode)));
    }
  }
}

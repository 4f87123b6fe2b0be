package io.troupe.gateway.opens;

import static io.troupe.actors.ask.AsyncResultCombinators.map;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.delegation.DirectoryScanOpenEvent;
import io.troupe.gateway.delegation.FilePrefetchCandidates;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Opens files ahead of a program that works through a listed directory, such as {@code grep -r} or
 * {@code cp -r}. One MRC request opens the next files, so that their {@code open} calls need no
 * round trip; closes are batched in any case. While the predictions are good, the files of the
 * subdirectories are opened too, so that a recursive walk finds them ready.
 *
 * <p>Such a speculative (spare) open is an ordinary counted open. So a file that another client
 * unlinks stays readable here, whenever that happens. Unused spare opens are closed after {@link
 * #SPARE_LIFETIME}. Confined to the gateway actor, except for {@link #ofHandle} and {@link
 * #recordRead}.
 */
public final class SpeculativeFileOpener {
  /** Long enough for a recursive walk to return from a subdirectory. */
  static final Duration SPARE_LIFETIME = Duration.ofSeconds(2);

  /**
   * With {@link SmallFilePrefetcher}'s limit for a file, this bounds prefetched content to 64 MiB.
   */
  private static final int MAX_SPARES = 1024;

  /** A listing belongs to a scan if a program has taken a spare open this recently. */
  private static final long SCAN_GAP_NANOS = Duration.ofMillis(50).toNanos();

  private final FileOpener opener;
  private final OpenFileTable openFileTable;
  private final DelegationClient holder;
  private final Timer timer;
  private final BooleanSupplier isSupported;

  private final SpeculativeOpenBudget budget = new SpeculativeOpenBudget();
  private final Map<Long, SpeculativeOpen> byInode = new HashMap<>();

  /** Spare opens that programs have taken. They may still have prefetched content. */
  private final Map<Long, SpeculativeOpen> byHandle = new ConcurrentHashMap<>();

  /** The newest group of each directory, until it expires. */
  private final Map<Long, SpeculativeOpenBatch> byDirectory = new HashMap<>();

  private long scansUntilNanos;
  private volatile long readsUntilNanos;

  /**
   * Starts without spare opens.
   *
   * @param isSupported whether the MRCs accept {@code OpenFiles} from this client
   */
  public SpeculativeFileOpener(
      FileOpener opener,
      OpenFileTable openFileTable,
      DelegationClient holder,
      Timer timer,
      BooleanSupplier isSupported) {
    this.opener = opener;
    this.openFileTable = openFileTable;
    this.holder = holder;
    this.timer = timer;
    this.isSupported = isSupported;
    this.scansUntilNanos = timer.nanos();
    this.readsUntilNanos = scansUntilNanos;
  }

  /** Opens a file without truncating it. */
  public CompletionStage<Result<FileOpener.Opened>> open(long inode) {
    if (!isEnabled()) {
      return opener.open(inode, false);
    }
    List<SpeculativeOpenBatch> planned = new ArrayList<>();
    Optional<SpeculativeOpen> spare = takeOrPlan(inode, planned);
    planned.forEach(this::request);
    return spare.map(this::adopt).orElseGet(() -> opener.open(inode, false));
  }

  /** A program has begun to list a directory. During a scan, its files are opened at once. */
  void listed(long directory) {
    if (!isEnabled()) {
      return;
    }
    List<SpeculativeOpenBatch> planned = new ArrayList<>();
    holder.beginPass(directory);
    if (timer.nanos() - scansUntilNanos < 0) {
      for (long subdirectory : planAhead(directory, planned)) {
        holder.beginPass(subdirectory);
        var unused = planAhead(subdirectory, planned);
      }
    }
    planned.forEach(this::request);
  }

  private boolean isEnabled() {
    return holder.areTaken() && isSupported.getAsBoolean();
  }

  /** Takes the spare open of a file; or plans a new group, of which the file is the first. */
  private Optional<SpeculativeOpen> takeOrPlan(long inode, List<SpeculativeOpenBatch> planned) {
    Optional<DirectoryScanOpenEvent> listed = holder.noteOpen(inode);
    Optional<SpeculativeOpen> spare = Optional.ofNullable(byInode.remove(inode));
    if (spare.isPresent()) {
      budget.hit();
      scansUntilNanos = timer.nanos() + SCAN_GAP_NANOS;
    } else {
      spare = listed.flatMap(open -> planSiblings(inode, open, planned));
    }
    if (spare.isPresent() && !spare.get().group.isOpened) {
      spare.get().group.isOpened = true;
      spare.get().group.subdirectories.forEach(subdirectory -> planAhead(subdirectory, planned));
    }
    return spare;
  }

  private Optional<SpeculativeOpen> planSiblings(
      long inode, DirectoryScanOpenEvent open, List<SpeculativeOpenBatch> planned) {
    int limit =
        Math.min(
            budget.miss(open.openedInPass()),
            Math.min(VolumeCommand.OpenFiles.MAX, freeSlots()) - 1);
    if (limit <= 0) {
      return Optional.empty();
    }
    FilePrefetchCandidates rest = holder.unopened(open.directory(), open.cookie());
    List<Long> files = new ArrayList<>(List.of(inode));
    closed(rest).filter(other -> other != inode).limit(limit).forEach(files::add);
    if (files.size() == 1) {
      return Optional.empty();
    }
    planned.add(register(new SpeculativeOpenBatch(open.directory(), files, rest.directories()), 1));
    return Optional.of(planned.getLast().files.getFirst());
  }

  /**
   * Plans a group for a directory that has none, and returns its subdirectories. Slots for one
   * group stay free for the directory in which a program is.
   */
  private List<Long> planAhead(long directory, List<SpeculativeOpenBatch> planned) {
    SpeculativeOpenBatch existing = byDirectory.get(directory);
    if (existing != null && !existing.isOpened) {
      return existing.subdirectories;
    }
    int max = VolumeCommand.OpenFiles.MAX;
    int limit = Math.min(budget.surplus(), Math.min(max, freeSlots() - max));
    if (limit <= 0) {
      return List.of();
    }
    FilePrefetchCandidates rest = holder.unopened(directory, 0);
    List<Long> files = closed(rest).limit(limit).toList();
    if (!files.isEmpty()) {
      planned.add(register(new SpeculativeOpenBatch(directory, files, rest.directories()), 0));
    }
    return rest.directories();
  }

  private int freeSlots() {
    return MAX_SPARES - byInode.size() - byHandle.size();
  }

  private Stream<Long> closed(FilePrefetchCandidates entries) {
    return entries.files().stream()
        .filter(file -> !byInode.containsKey(file) && openFileTable.ofInode(file) == null);
  }

  /** Makes the files of a group spare opens, except for the first few, which are taken already. */
  private SpeculativeOpenBatch register(SpeculativeOpenBatch group, int taken) {
    budget.spend(group.files.size() - taken);
    group.files.stream().skip(taken).forEach(spare -> byInode.put(spare.inode, spare));
    byDirectory.put(group.directory, group);
    return group;
  }

  private void request(SpeculativeOpenBatch group) {
    var unused =
        CompletableFuture.completedFuture(group.files.stream().map(s -> s.inode).toList())
            .thenCompose(opener::countOpens)
            .exceptionally(e -> Result.failed(Errno.EIO, "cannot ask the MRC: " + e))
            .thenAccept(result -> onReply(group, result));
  }

  private void onReply(SpeculativeOpenBatch group, Result<List<AttributesAndLayout>> result) {
    Map<Long, AttributesAndLayout> files = new HashMap<>();
    if (result instanceof Result.Ok<List<AttributesAndLayout>>(var described)) {
      described.forEach(d -> files.put(d.attributes().inode(), d));
    } else {
      expire(group);
    }
    // The first file comes last: its first read prefetches the files that are described by then.
    for (SpeculativeOpen spare : group.files.reversed()) {
      spare.counted.complete(result.map(all -> Optional.ofNullable(files.get(spare.inode))));
    }
    group.answered.complete(null);
    timer.after(SPARE_LIFETIME, () -> expire(group));
  }

  /** Any thread may call this. */
  void recordRead() {
    readsUntilNanos = timer.nanos() + SCAN_GAP_NANOS;
  }

  /** At the first read in a group, returns the groups of its subdirectories; later none. */
  List<SpeculativeOpenBatch> likelyReadAfter(SpeculativeOpenBatch group) {
    recordRead();
    if (group.isRead) {
      return List.of();
    }
    group.isRead = true;
    return selectForPrefetch(group);
  }

  /**
   * Returns the groups of the subdirectories if a scan that reads has entered a directory whose
   * content was prefetched. The scan may descend before it reads any file of that directory.
   */
  List<SpeculativeOpenBatch> likelyReadBelow(long directory) {
    SpeculativeOpenBatch group = byDirectory.get(directory);
    return group != null && group.isFetchedAhead && timer.nanos() - readsUntilNanos < 0
        ? selectForPrefetch(group)
        : List.of();
  }

  private List<SpeculativeOpenBatch> selectForPrefetch(SpeculativeOpenBatch parent) {
    List<SpeculativeOpenBatch> groups =
        parent.subdirectories.stream()
            .flatMap(directory -> Stream.ofNullable(byDirectory.get(directory)))
            .filter(next -> !next.isOpened && !next.isFetchedAhead)
            .toList();
    groups.forEach(next -> next.isFetchedAhead = true);
    return groups;
  }

  private CompletionStage<Result<FileOpener.Opened>> adopt(SpeculativeOpen spare) {
    return spare.counted.thenCompose(
        counted -> {
          if (counted instanceof Result.Failed<?> f && f.errno() == Errno.EIO) {
            return CompletableFuture.completedFuture(f.as()); // a second wait would not help
          }
          return spare.description().isEmpty()
              ? opener.open(spare.inode, false)
              : map(
                  opener.adopt(spare.inode, () -> spare.current(holder)),
                  opened -> adopted(spare, opened));
        });
  }

  private FileOpener.Opened adopted(SpeculativeOpen spare, FileOpener.Opened opened) {
    byHandle.put(opened.handle(), spare);
    return opened;
  }

  /**
   * The spare open that a handle was made of, until the handle is released. Any thread may call
   * this.
   */
  Optional<SpeculativeOpen> ofHandle(long handle) {
    return Optional.ofNullable(byHandle.get(handle));
  }

  /** Frees what was prefetched for a handle. */
  public void forget(long handle) {
    Optional.ofNullable(byHandle.remove(handle)).ifPresent(SpeculativeOpen::retire);
  }

  /** Closes all unused spare opens. */
  public void clear() {
    byDirectory.clear();
    expire(List.copyOf(byInode.values()));
  }

  private void expire(SpeculativeOpenBatch group) {
    byDirectory.remove(group.directory, group);
    expire(group.files);
  }

  private void expire(List<SpeculativeOpen> spares) {
    byHandle.values().removeAll(Set.copyOf(spares));
    for (SpeculativeOpen spare : spares) {
      spare.retire();
      if (byInode.remove(spare.inode, spare)) {
        var unused =
            spare.counted.thenRun(
                () -> spare.description().ifPresent(d -> opener.close(spare.inode)));
      }
    }
  }

  NetworkDistance longestDistance() {
    return opener.longestDistance();
  }
}

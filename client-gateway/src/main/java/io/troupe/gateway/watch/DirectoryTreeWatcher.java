package io.troupe.gateway.watch;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import io.troupe.actors.volume.DirectoryPage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Reports the changes below a directory, even if that is moved. It reconstructs the tree at its
 * cursor by listing it and undoing the later changes. Its calls block, and throw {@link
 * FsException}. Not thread-safe.
 */
public final class DirectoryTreeWatcher {
  /** The wait if there are several partitions and none has new notices. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Exceeds the clock skew between MRCs that leases tolerate. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMillis(500);

  private final ChangeFeedSource source;
  private final long root;
  private ChangeFeedBuffer notices;
  private WatchedPathIndex tree;
  private boolean isGone;

  /**
   * Starts watching.
   *
   * @param cursor that of the last processed change; empty to start now
   */
  public DirectoryTreeWatcher(ChangeFeedSource source, long root, Optional<String> cursor) {
    this.source = source;
    this.root = root;
    this.notices = new ChangeFeedBuffer(source, root, cursor);
    this.tree = new WatchedPathIndex(root);
    begin();
  }

  private void begin() {
    notices.fetch(false);
    if (!notices.hasGap()) {
      load(root);
    }
  }

  /** Returns the position after all reported changes. */
  public String cursor() {
    return notices.cursor();
  }

  /** Returns the next changes in order, or an empty list if a brief wait yields none. */
  public List<FileChange> next() throws InterruptedException {
    if (isGone) {
      throw new FsException(Errno.ENOENT, "the watched directory was removed");
    }
    notices.fetch(Arrays.stream(notices.sizes()).sum() == 0);
    int[] ready = notices.sizes();
    if (ready.length > 1 && Arrays.stream(ready).sum() == 0) {
      Thread.sleep(POLL_INTERVAL);
    } else if (ready.length > 1) {
      notices.fetch(false); // these notices may depend on earlier ones of another partition
    }
    List<FileChange> changes = new ArrayList<>();
    while (!notices.hasGap() && Arrays.stream(ready).anyMatch(n -> n > 0)) {
      int partition = nextPartition();
      ready[partition] -= deliver(partition, changes);
    }
    if (isGone) {
      changes.add(
          new FileChange(
              FileChange.Kind.DELETED, "", Optional.empty(), root, Instant.now(), cursor()));
    } else if (notices.hasGap() && changes.isEmpty()) {
      notices = new ChangeFeedBuffer(source, root, Optional.empty());
      tree = new WatchedPathIndex(root);
      begin();
      isGone = isRootGone();
      changes.add(
          new FileChange(
              FileChange.Kind.LOST, "", Optional.empty(), root, Instant.now(), cursor()));
    }
    return changes;
  }

  /**
   * Returns the partition with the oldest notice. If that refers to an unknown inode, a create
   * within the clock skew goes first, since it may really be earlier.
   */
  private int nextPartition() {
    List<Integer> waiting =
        IntStream.range(0, notices.sizes().length)
            .filter(p -> notices.peek(p).isPresent())
            .boxed()
            .sorted(Comparator.comparing(p -> first(p).time()))
            .toList();
    Notice oldest = first(waiting.getFirst());
    Instant skewLimit = oldest.time().toInstant().plus(MAX_CLOCK_SKEW);
    return waiting.stream()
        .filter(
            p ->
                !isKnown(oldest)
                    && first(p) instanceof Notice.Entry e
                    && e.from() == 0
                    && isKnown(e)
                    && e.time().toInstant().isBefore(skewLimit))
        .findFirst()
        .orElse(waiting.getFirst());
  }

  private boolean isRootGone() {
    return source.list(root, 0).toCompletableFuture().join()
            instanceof Result.Failed<DirectoryPage> f
        && f.errno() == Errno.ENOENT;
  }

  private Notice first(int partition) {
    return notices.peek(partition).orElseThrow();
  }

  private boolean isKnown(Notice notice) {
    return switch (notice) {
      case Notice.Entry e -> tree.hasDirectory(e.directory());
      case Notice.Content c -> tree.has(c.inode());
      case Notice.Status s -> tree.has(s.inode());
    };
  }

  /** Turns a partition's next notice into changes, and returns the number of notices consumed. */
  private int deliver(int partition, List<FileChange> changes) {
    String before = cursor();
    Notice notice = notices.take(partition);
    switch (notice) {
      case Notice.Entry e -> {
        Optional<Notice.Entry> removed =
            notices
                .peek(partition)
                .filter(
                    n ->
                        n instanceof Notice.Entry l
                            && l.to() == 0
                            && l.from() == e.to()
                            && l.time().equals(e.time()))
                .map(n -> (Notice.Entry) notices.take(partition));
        applyEntryChange(e, removed).ifPresent(changes::add);
        isGone |= e.from() == root && isRootGone();
        return removed.isPresent() ? 2 : 1;
      }
      case Notice.Content c ->
          reportInodeChange(FileChange.Kind.MODIFIED, c.inode(), c.time(), before, changes);
      case Notice.Status s ->
          reportInodeChange(FileChange.Kind.ATTRIBUTES, s.inode(), s.time(), before, changes);
    }
    return 1;
  }

  /**
   * Reports a change for each hard link. Resuming after any but the last of them repeats them all.
   */
  private void reportInodeChange(
      FileChange.Kind kind, long inode, FileTime time, String before, List<FileChange> changes) {
    List<String> paths = tree.paths(inode);
    for (int i = 0; i < paths.size(); i++) {
      changes.add(
          new FileChange(
              kind,
              paths.get(i),
              Optional.empty(),
              inode,
              time.toInstant(),
              i == paths.size() - 1 ? cursor() : before));
    }
  }

  /**
   * Applies the change of a directory entry.
   *
   * @param removed the removal of the inode's old name, for a rename
   */
  private Optional<FileChange> applyEntryChange(Notice.Entry e, Optional<Notice.Entry> removed) {
    Optional<String> path =
        Optional.of(e).filter(this::isKnown).map(n -> tree.path(n.directory(), n.name()));
    Optional<String> from =
        removed.filter(this::isKnown).map(n -> tree.path(n.directory(), n.name()));
    if (path.isPresent()) {
      tree.set(e.directory(), e.name(), e.to());
      if (e.isDirectory() && !e.mayHaveNames() && removed.isEmpty()) {
        tree.addDirectory(e.to());
      } else if ((e.isDirectory() || e.mayHaveNames()) && !tree.hasDirectory(e.to())) {
        load(e.to());
      }
    }
    removed.filter(this::isKnown).ifPresent(l -> tree.set(l.directory(), l.name(), 0));
    FileChange.Kind kind =
        path.isEmpty() || e.to() == 0
            ? FileChange.Kind.DELETED
            : from.isPresent() ? FileChange.Kind.MOVED : FileChange.Kind.CREATED;
    return path.or(() -> from)
        .map(
            p ->
                new FileChange(
                    kind,
                    p,
                    from.filter(f -> path.isPresent()),
                    e.to() == 0 ? e.from() : e.to(),
                    e.time().toInstant(),
                    cursor()));
  }

  /** Loads the subtree of an inode as it was at the cursor, breadth first. */
  private void load(long top) {
    for (List<Long> level = List.of(top); !level.isEmpty(); ) {
      Map<Long, Map<Name, Long>> listed = new LinkedHashMap<>();
      Set<Long> files = new HashSet<>();
      int found = 0;
      for (long inode : level) {
        list(inode, files).ifPresent(names -> listed.put(inode, names));
        found += listed.getOrDefault(inode, Map.of()).size();
        WatchedPathIndex.checkLimit(found);
      }
      notices.fetch(false);
      Set<Long> below = new LinkedHashSet<>();
      listed.forEach(
          (directory, names) -> {
            names.putAll(notices.entriesAtCursor(directory));
            tree.addDirectory(directory);
            names.forEach((name, inode) -> tree.set(directory, name, inode));
            below.addAll(names.values());
          });
      level =
          below.stream()
              .filter(i -> i != 0 && !files.contains(i) && !tree.hasDirectory(i))
              .toList();
    }
  }

  /**
   * Lists a directory, or returns empty for another file type. A deleted inode counts as a
   * directory, because it may have been one.
   *
   * @param files receives the entries that are not directories
   */
  private Optional<Map<Name, Long>> list(long directory, Set<Long> files) {
    Map<Name, Long> names = new HashMap<>();
    for (long cookie = 0; names.size() <= WatchedPathIndex.MAX_FILES; ) {
      Result<DirectoryPage> found = source.list(directory, cookie).toCompletableFuture().join();
      if (found instanceof Result.Failed<DirectoryPage> f
          && (f.errno() == Errno.ENOTDIR || f.errno() == Errno.ENOENT)) {
        return f.errno() == Errno.ENOTDIR ? Optional.empty() : Optional.of(names);
      }
      DirectoryPage page = found.orThrow();
      for (DirectoryEntry e : page.entries()) {
        names.put(e.name(), e.attributes().inode());
        if (!e.attributes().isDirectory()) {
          files.add(e.attributes().inode());
        }
      }
      if (page.last()) {
        break;
      }
      cookie = page.next();
    }
    return Optional.of(names);
  }
}

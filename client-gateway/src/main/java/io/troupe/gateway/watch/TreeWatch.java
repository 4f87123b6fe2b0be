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
 * Tells what is changed below a directory, wherever that is moved. It knows all names there as they
 * were at its cursor: by listings of now, and what has happened since taken back. Its calls wait,
 * and throw {@link FsException}. Not thread-safe.
 */
public final class TreeWatch {
  /** Where there are several partitions, and none had anything. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** More than those of MRCs are, for the sake of leases. */
  private static final Duration CLOCKS_APART = Duration.ofMillis(500);

  private final Source source;
  private final long root;
  private NoticeQueue notices;
  private WatchedTree tree;
  private boolean isGone;

  /**
   * Begins to watch.
   *
   * @param cursor of the last change that was heard of; empty for what comes from now on
   */
  public TreeWatch(Source source, long root, Optional<String> cursor) {
    this.source = source;
    this.root = root;
    this.notices = new NoticeQueue(source, root, cursor);
    this.tree = new WatchedTree(root);
    begin();
  }

  private void begin() {
    notices.fetch(false);
    if (!notices.hasGap()) {
      load(root);
    }
  }

  /** Behind all that was told. */
  public String cursor() {
    return notices.cursor();
  }

  /** The next changes, in order; none where nothing has happened for a moment. */
  public List<FileChange> next() throws InterruptedException {
    if (isGone) {
      throw new FsException(Errno.ENOENT, "the directory that was watched is removed");
    }
    notices.fetch(Arrays.stream(notices.sizes()).sum() == 0);
    int[] ripe = notices.sizes();
    if (ripe.length > 1 && Arrays.stream(ripe).sum() == 0) {
      Thread.sleep(PAUSE);
    } else if (ripe.length > 1) {
      notices.fetch(false); // what these came behind may be another partition's
    }
    List<FileChange> changes = new ArrayList<>();
    while (!notices.hasGap() && Arrays.stream(ripe).anyMatch(n -> n > 0)) {
      int partition = nextPartition();
      ripe[partition] -= tell(partition, changes);
    }
    if (isGone) {
      changes.add(
          new FileChange(
              FileChange.Kind.DELETED, "", Optional.empty(), root, Instant.now(), cursor()));
    } else if (notices.hasGap() && changes.isEmpty()) {
      notices = new NoticeQueue(source, root, Optional.empty());
      tree = new WatchedTree(root);
      begin();
      isGone = isRootGone();
      changes.add(
          new FileChange(
              FileChange.Kind.LOST, "", Optional.empty(), root, Instant.now(), cursor()));
    }
    return changes;
  }

  /**
   * That of the oldest notice, unless one that clocks may have put behind it makes known what it is
   * about.
   */
  private int nextPartition() {
    List<Integer> waiting =
        IntStream.range(0, notices.sizes().length)
            .filter(p -> notices.first(p).isPresent())
            .boxed()
            .sorted(Comparator.comparing(p -> first(p).time()))
            .toList();
    Notice oldest = first(waiting.getFirst());
    Instant same = oldest.time().toInstant().plus(CLOCKS_APART);
    return waiting.stream()
        .filter(
            p ->
                !isKnown(oldest)
                    && first(p) instanceof Notice.Entry e
                    && e.from() == 0
                    && isKnown(e)
                    && e.time().toInstant().isBefore(same))
        .findFirst()
        .orElse(waiting.getFirst());
  }

  private boolean isRootGone() {
    return source.list(root, 0).toCompletableFuture().join()
            instanceof Result.Failed<DirectoryPage> f
        && f.errno() == Errno.ENOENT;
  }

  private Notice first(int partition) {
    return notices.first(partition).orElseThrow();
  }

  private boolean isKnown(Notice notice) {
    return switch (notice) {
      case Notice.Entry e -> tree.hasDirectory(e.directory());
      case Notice.Content c -> tree.has(c.inode());
      case Notice.Status s -> tree.has(s.inode());
    };
  }

  /** Returns how many notices that has taken. */
  private int tell(int partition, List<FileChange> changes) {
    String before = cursor();
    Notice notice = notices.take(partition);
    switch (notice) {
      case Notice.Entry e -> {
        Optional<Notice.Entry> left =
            notices
                .first(partition)
                .filter(
                    n ->
                        n instanceof Notice.Entry l
                            && l.to() == 0
                            && l.from() == e.to()
                            && l.time().equals(e.time()))
                .map(n -> (Notice.Entry) notices.take(partition));
        entry(e, left).ifPresent(changes::add);
        isGone |= e.from() == root && isRootGone();
        return left.isPresent() ? 2 : 1;
      }
      case Notice.Content c ->
          inode(FileChange.Kind.MODIFIED, c.inode(), c.time(), before, changes);
      case Notice.Status s ->
          inode(FileChange.Kind.ATTRIBUTES, s.inode(), s.time(), before, changes);
    }
    return 1;
  }

  /** Once for each of its names: who goes on behind one of them but the last hears all again. */
  private void inode(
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
   * A name leads elsewhere.
   *
   * @param left the name that the same inode has lost with that
   */
  private Optional<FileChange> entry(Notice.Entry e, Optional<Notice.Entry> left) {
    Optional<String> path =
        Optional.of(e).filter(this::isKnown).map(n -> tree.path(n.directory(), n.name()));
    Optional<String> from = left.filter(this::isKnown).map(n -> tree.path(n.directory(), n.name()));
    if (path.isPresent()) {
      tree.set(e.directory(), e.name(), e.to());
      if (e.isDirectory() && !e.mayHaveNames() && left.isEmpty()) {
        tree.addDirectory(e.to());
      } else if ((e.isDirectory() || e.mayHaveNames()) && !tree.hasDirectory(e.to())) {
        load(e.to());
      }
    }
    left.filter(this::isKnown).ifPresent(l -> tree.set(l.directory(), l.name(), 0));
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

  /** Learns what was below an inode at the cursor, one level after the other. */
  private void load(long top) {
    for (List<Long> level = List.of(top); !level.isEmpty(); ) {
      Map<Long, Map<Name, Long>> listed = new LinkedHashMap<>();
      Set<Long> files = new HashSet<>();
      int found = 0;
      for (long inode : level) {
        list(inode, files).ifPresent(names -> listed.put(inode, names));
        found += listed.getOrDefault(inode, Map.of()).size();
        WatchedTree.bound(found);
      }
      notices.fetch(false);
      Set<Long> below = new LinkedHashSet<>();
      listed.forEach(
          (directory, names) -> {
            names.putAll(notices.before(directory));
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
   * Empty of what is no directory; what is gone may have been one.
   *
   * @param files gets those in it that are none
   */
  private Optional<Map<Name, Long>> list(long directory, Set<Long> files) {
    Map<Name, Long> names = new HashMap<>();
    for (long cookie = 0; names.size() <= WatchedTree.MOST; ) {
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

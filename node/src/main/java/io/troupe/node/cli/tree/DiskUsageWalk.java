package io.troupe.node.cli.tree;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryUsagePage;
import io.troupe.backup.Progress;
import io.troupe.gateway.admin.VolumeAdmin;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** Sums a directory tree. The metadata servers do most of the adding, a page at a time. */
final class DiskUsageWalk {
  /** The sums of a directory and everything below it. */
  static final class Totals {
    final String path;
    final int depth;
    final LongAdder sizeBytes = new LongAdder();
    final LongAdder diskBytes = new LongAdder();
    final LongAdder files = new LongAdder();
    final LongAdder directories = new LongAdder();
    final Queue<Totals> children = new ConcurrentLinkedQueue<>();
    private final @Nullable Totals parent;

    private Totals(String path, @Nullable Totals parent) {
      this.path = path;
      this.parent = parent;
      this.depth = parent == null ? 0 : parent.depth + 1;
    }

    private void add(long size, long disk, long moreFiles, long moreDirectories) {
      for (Totals t = this; t != null; t = t.parent) {
        t.sizeBytes.add(size);
        t.diskBytes.add(disk);
        t.files.add(moreFiles);
        t.directories.add(moreDirectories);
      }
    }
  }

  /** The files that one task examines at the same time. */
  private static final int FILES_AT_ONCE = 32;

  private final VolumeAdmin volume;
  private final ClusterView view;
  private final int maxDepth;
  private final Progress progress;
  private final PathProblems problems;
  private final DirectoryTasks tasks = new DirectoryTasks();
  private final Set<Long> hardLinked = ConcurrentHashMap.newKeySet();

  /**
   * Creates a walk.
   *
   * @param maxDepth the deepest directories that get their own totals
   */
  DiskUsageWalk(
      VolumeAdmin volume,
      ClusterView view,
      int maxDepth,
      Progress progress,
      PathProblems problems) {
    this.volume = volume;
    this.view = view;
    this.maxDepth = maxDepth;
    this.progress = progress;
    this.problems = problems;
  }

  Totals run(AttributesAndLayout start, String path) {
    Totals totals = new Totals(path, null);
    String prefix = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    tasks.run(
        start.attributes().isDirectory()
            ? () -> sumDirectory(start.attributes().inode(), prefix, totals)
            : () -> addFile(start, path, totals));
    return totals;
  }

  private void sumDirectory(long inode, String path, Totals totals) {
    totals.add(0, 0, 0, 1);
    long cookie = 0;
    do {
      Result<DirectoryUsagePage> result = DirectoryTasks.await(volume.sum(inode, cookie));
      if (result instanceof Result.Failed<DirectoryUsagePage> f) {
        report(path, f);
        return;
      }
      DirectoryUsagePage page = result.orThrow();
      totals.add(0, 0, page.files(), 0);
      progress.addFiles(page.files());
      page.sizes().forEach(s -> addBytes(totals, s.bytes(), s.bytes(), s.store()));
      page.subdirectories()
          .forEach(e -> addDirectory(e.inode(), TreeArgument.child(path, e.name()), totals));
      page.unsummed().stream()
          .gather(Gatherers.windowFixed(FILES_AT_ONCE))
          .forEach(some -> examine(some, path, totals));
      cookie = page.next();
    } while (cookie != 0);
  }

  private void addDirectory(long inode, String path, Totals parent) {
    Totals totals = parent.depth < maxDepth ? new Totals(path, parent) : parent;
    if (parent.depth < maxDepth) {
      parent.children.add(totals);
    }
    tasks.add(() -> sumDirectory(inode, path, totals));
  }

  private void examine(List<DirectoryUsagePage.Entry> entries, String directory, Totals totals) {
    List<CompletionStage<Result<AttributesAndLayout>>> replies =
        entries.stream().map(e -> volume.describe(e.inode())).toList();
    for (int i = 0; i < entries.size(); i++) {
      String path = TreeArgument.child(directory, entries.get(i).name());
      switch (DirectoryTasks.await(replies.get(i))) {
        case Result.Failed<AttributesAndLayout> f -> report(path, f);
        case Result.Ok<AttributesAndLayout>(var found) when found.attributes().isDirectory() ->
            addDirectory(found.attributes().inode(), path, totals);
        case Result.Ok<AttributesAndLayout>(var found) -> addFile(found, path, totals);
      }
    }
  }

  private void addFile(AttributesAndLayout file, String path, Totals totals) {
    Attributes a = file.attributes();
    if (a.nlink() > 1 && !hardLinked.add(a.inode())) {
      return;
    }
    totals.add(0, 0, 1, 0);
    progress.addFile();
    if (file.xlocs().isEmpty()) {
      return;
    }
    long stored = a.sizeBytes();
    if (DirectoryUsagePage.mayHaveLargeHoles(a.sizeBytes(), file.gaplessBytes())) {
      switch (DirectoryTasks.await(volume.allocatedBytes(a, file.xlocs().get()))) {
        case Result.Ok<Long>(Long bytes) -> stored = bytes;
        case Result.Failed<Long> f when PathProblems.isGone(f) -> stored = 0;
        case Result.Failed<Long> _ ->
            problems.add(path, "its OSDs did not answer, so its holes count as data");
      }
    }
    addBytes(totals, a.sizeBytes(), stored, file.xlocs().get().osdOf(0).store());
  }

  private void addBytes(Totals totals, long sizeBytes, long storedBytes, OsdId store) {
    double overhead = view.set(store.set()).map(s -> s.redundancy().overhead()).orElse(1.0);
    totals.add(sizeBytes, Math.round(storedBytes * overhead), 0, 0);
    progress.addBytes(sizeBytes);
  }

  private void report(String path, Result.Failed<?> failure) {
    if (!PathProblems.isGone(failure)) {
      problems.add(path, failure);
    }
  }
}

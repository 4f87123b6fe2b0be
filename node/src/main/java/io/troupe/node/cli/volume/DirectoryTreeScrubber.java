package io.troupe.node.cli.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.gateway.fs.CheckedContent;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.Pluralizer;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Scrubs files one by one while the volume is in use. Skips files that are deleted concurrently.
 */
final class DirectoryTreeScrubber {
  private final DirectoryTreeWalker.PageReader pageReader;
  private final LongFunction<CompletionStage<Result<CheckedContent>>> scrubInode;
  private final Consumer<String> report;

  private long files;
  private long unreadableFiles;
  private CheckedContent all = CheckedContent.NOTHING;

  /**
   * Creates a scrubber.
   *
   * @param scrubInode scrubs the data of an inode
   * @param report receives a line for each unreadable file
   */
  DirectoryTreeScrubber(
      DirectoryTreeWalker.PageReader pageReader,
      LongFunction<CompletionStage<Result<CheckedContent>>> scrubInode,
      Consumer<String> report) {
    this.pageReader = pageReader;
    this.scrubInode = scrubInode;
    this.report = report;
  }

  boolean isIntact() {
    return unreadableFiles == 0;
  }

  String summary() {
    return "%s, %s: %s%s%s"
        .formatted(
            Pluralizer.count(files, "file"),
            ByteSize.format(all.bytes()),
            unreadableFiles == 0 ? "all can be read" : unreadableFiles + " cannot be read",
            all.mended() == 0
                ? ""
                : ", copies were damaged in "
                    + Pluralizer.count(all.mended(), "place")
                    + " and repaired",
            all.notCompared() == 0
                ? ""
                : ", copies were not compared in "
                    + Pluralizer.count(all.notCompared(), "place")
                    + ": the data is being written, or an OSD is offline, is backfilling or has a"
                    + " failing disk");
  }

  /** Scrubs a directory recursively. */
  void scrubDirectory(long inode, String path) throws InterruptedException {
    new DirectoryTreeWalker(pageReader, (directory, directoryPath) -> {}, this::scrubFile)
        .walk(inode, path);
  }

  void scrubFile(long inode, String path) throws InterruptedException {
    switch (DirectoryTreeWalker.await(scrubInode.apply(inode))) {
      case Result.Ok<CheckedContent>(CheckedContent found) -> {
        all = all.and(found);
        files++;
        if (found.damagedObjects() > 0) {
          reportUnreadable(path, found.damagedObjects() + " objects are damaged in all replicas");
        }
      }
      case Result.Failed<CheckedContent> f when DirectoryTreeWalker.isGone(f) -> {}
      case Result.Failed<CheckedContent> f when f.errno() == Errno.EOPNOTSUPP ->
          throw DirectoryTreeWalker.failure(path, f);
      case Result.Failed<CheckedContent> f -> {
        files++;
        reportUnreadable(path, f.detail().isEmpty() ? f.errno().toString() : f.detail());
      }
    }
  }

  private void reportUnreadable(String path, String reason) {
    unreadableFiles++;
    report.accept(FileNameTextEncoding.escape(path) + ": " + reason);
  }
}

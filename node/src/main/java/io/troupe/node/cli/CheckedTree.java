package io.troupe.node.cli;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.NameText;
import io.troupe.gateway.fs.CheckedContent;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Scrubs files one by one while the volume is in use. Skips files that are deleted concurrently.
 */
final class CheckedTree {
  private final TreeWalk.Pages pages;
  private final LongFunction<CompletionStage<Result<CheckedContent>>> contents;
  private final Consumer<String> tell;

  private long files;
  private long bad;
  private CheckedContent all = CheckedContent.NOTHING;

  /**
   * Creates a scrubber.
   *
   * @param contents scrubs the data of an inode
   * @param tell receives a line for each unreadable file
   */
  CheckedTree(
      TreeWalk.Pages pages,
      LongFunction<CompletionStage<Result<CheckedContent>>> contents,
      Consumer<String> tell) {
    this.pages = pages;
    this.contents = contents;
    this.tell = tell;
  }

  boolean isWhole() {
    return bad == 0;
  }

  String summary() {
    return "%s, %s: %s%s%s"
        .formatted(
            Words.count(files, "file"),
            ByteSize.show(all.bytes()),
            bad == 0 ? "all can be read" : bad + " cannot be read",
            all.mended() == 0
                ? ""
                : ", copies were damaged in "
                    + Words.count(all.mended(), "place")
                    + " and repaired",
            all.notCompared() == 0
                ? ""
                : ", copies were not compared in "
                    + Words.count(all.notCompared(), "place")
                    + ": the data is being written, or an OSD is offline, is backfilling or has a"
                    + " failing disk");
  }

  /** Scrubs a directory recursively. */
  void directory(long inode, String path) throws InterruptedException {
    new TreeWalk(pages, (directory, called) -> {}, this::file).from(inode, path);
  }

  void file(long inode, String path) throws InterruptedException {
    switch (TreeWalk.await(contents.apply(inode))) {
      case Result.Ok<CheckedContent>(CheckedContent found) -> {
        all = all.and(found);
        files++;
        if (found.damagedObjects() > 0) {
          bad(path, found.damagedObjects() + " objects are damaged in all replicas");
        }
      }
      case Result.Failed<CheckedContent> f when TreeWalk.isGone(f) -> {}
      case Result.Failed<CheckedContent> f when f.errno() == Errno.EOPNOTSUPP ->
          throw TreeWalk.failure(path, f);
      case Result.Failed<CheckedContent> f -> {
        files++;
        bad(path, f.detail().isEmpty() ? f.errno().toString() : f.detail());
      }
    }
  }

  private void bad(String path, String why) {
    bad++;
    tell.accept(NameText.escape(path) + ": " + why);
  }
}

package io.troupe.node.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.fs.CheckedContent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests scrubbing a volume that is in use. */
final class DirectoryTreeScrubberTest {
  private static final long ROOT = 1;
  private static final FileTime TIME = new FileTime(1, 0);

  private final Map<Long, List<DirectoryEntry>> directories = new HashMap<>();
  private final Map<Long, Result<CheckedContent>> files = new HashMap<>();
  private final List<String> reported = new ArrayList<>();
  private final DirectoryTreeScrubber tree =
      new DirectoryTreeScrubber(
          this::page,
          inode ->
              CompletableFuture.completedFuture(
                  files.getOrDefault(inode, Result.failed(Errno.ENOENT))),
          reported::add);

  /** Returns one entry per page. */
  private CompletionStage<Result<DirectoryPage>> page(long directory, long after, int most) {
    List<DirectoryEntry> all = directories.get(directory);
    if (all == null) {
      return CompletableFuture.completedFuture(Result.failed(Errno.ESTALE));
    }
    List<DirectoryEntry> left = all.stream().filter(e -> e.cookie() > after).toList();
    return CompletableFuture.completedFuture(
        Result.ok(new DirectoryPage(left.stream().limit(1).toList(), ROOT, left.size() <= 1)));
  }

  private static DirectoryEntry entry(Name name, long inode, int mode) {
    return new DirectoryEntry(
        name, 16 + inode, new Attributes(inode, mode, 1, 0, 0, 0, 0, 0, TIME, TIME, TIME));
  }

  private static DirectoryEntry file(String name, long inode) {
    return entry(Name.of(name), inode, 0100644);
  }

  private static DirectoryEntry directory(Name name, long inode) {
    return entry(name, inode, 0040755);
  }

  @Test
  void skipsConcurrentlyRemovedEntries() throws Exception {
    directories.put(
        ROOT,
        List.of(
            directory(Name.of("kept"), 2), directory(Name.of("removed"), 3), file("removed", 4)));
    directories.put(2L, List.of(file("a", 5), file("b", 6)));
    files.put(5L, Result.ok(new CheckedContent(10, 0, 0, 0)));
    files.put(6L, Result.ok(new CheckedContent(20, 1, 0, 0)));

    tree.scrubDirectory(ROOT, "/");

    assertThat(tree.summary())
        .isEqualTo("2 files, 30 B: all can be read, copies were damaged in 1 place and repaired");
    assertThat(tree.isIntact()).isTrue();
    assertThat(reported).isEmpty();
  }

  @Test
  void reportsReplicasThatWereNotCompared() throws Exception {
    files.put(5L, Result.ok(new CheckedContent(10, 0, 0, 2)));

    tree.scrubFile(5, "/a");

    assertThat(tree.summary()).contains("all can be read, copies were not compared in 2 places");
  }

  /** Old archives have such names. */
  @Test
  void scrubsEntriesWithInvalidUtf8Names() throws Exception {
    Name latin = Name.of(new byte[] {'f', (byte) 0xfc, 'r'});
    directories.put(ROOT, List.of(directory(latin, 2), entry(latin, 3, 0100644)));
    directories.put(2L, List.of(file("lost", 4)));
    files.put(3L, Result.ok(new CheckedContent(10, 0, 0, 0)));
    files.put(4L, Result.ok(new CheckedContent(0, 0, 2, 0)));

    tree.scrubDirectory(ROOT, "/");

    assertThat(reported)
        .singleElement()
        .asString()
        .startsWith("/f")
        .endsWith("r/lost: 2 objects are damaged in all replicas");
    assertThat(tree.summary()).startsWith("2 files, 10 B: 1 cannot be read");
    assertThat(tree.isIntact()).isFalse();
  }

  @Test
  void reportsUnreadableFilesAndAbortsIfUnsupported() throws Exception {
    files.put(2L, Result.failed(Errno.EIO, "OSD 7 is down"));
    files.put(3L, Result.failed(Errno.EOPNOTSUPP, "OSD 7 runs an earlier version"));

    tree.scrubFile(2, "/a");

    assertThat(reported).containsExactly("/a: OSD 7 is down");
    assertThatThrownBy(() -> tree.scrubFile(3, "/b"))
        .hasMessageContaining("/b: OSD 7 runs an earlier version");
  }
}

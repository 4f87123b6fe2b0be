package io.troupe.gateway.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SnapshotDiffTest {
  private final InMemorySnapshot before =
      new InMemorySnapshot()
          .mkdir("/a")
          .mkdir("/a/b")
          .create("/a/b/deep", "deep")
          .create("/a/file", "file")
          .create("/top", "top");

  private static List<PathChange> changes(
      SnapshotReader from, SnapshotReader to, int batchChanges) {
    List<PathChange> changes = new ArrayList<>();
    SnapshotDiff.between(from, to, _ -> {}, changes::add, batchChanges);
    return changes;
  }

  /** Also checks that the result is the same if all sorts spill and all batches are tiny. */
  private static List<String> diff(SnapshotReader from, SnapshotReader to) {
    List<PathChange> inMemory = changes(from, to, Integer.MAX_VALUE);
    assertThat(changes(from, to, 1)).isEqualTo(inMemory);
    assertThat(changes(from, to, 3)).isEqualTo(inMemory);
    return inMemory.stream()
        .map(c -> c.kind() + " " + c.oldPath().map(old -> old + " ").orElse("") + c.path())
        .toList();
  }

  @Test
  void listsAddedRemovedAndModifiedPaths() {
    InMemorySnapshot after =
        before
            .next()
            .remove("/a/b/deep")
            .remove("/a/b")
            .mkdir("/new")
            .create("/new/file", "")
            .write("/a/file", "longer")
            .chmod("/", 0700);

    assertThat(diff(before, after))
        .containsExactly(
            "MODIFIED /",
            "REMOVED /a/b",
            "REMOVED /a/b/deep",
            "MODIFIED /a/file",
            "ADDED /new",
            "ADDED /new/file");
  }

  @Test
  void aRenamedDirectoryIsOneChange() {
    assertThat(diff(before, before.next().rename("/a", "/z"))).containsExactly("RENAMED /a /z");
  }

  @Test
  void theOppositeDirectionUsesThePathsOfTheOlderSnapshot() {
    InMemorySnapshot after =
        before
            .next()
            .rename("/a", "/z")
            .write("/z/file", "x")
            .rename("/z/file", "/moved")
            .create("/z/new", "")
            .remove("/z/b/deep");

    assertThat(diff(before, after))
        .containsExactly(
            "REMOVED /a/b/deep",
            "RENAMED /a/file /moved",
            "MODIFIED /moved",
            "RENAMED /a /z",
            "ADDED /z/new");
    assertThat(diff(after, before))
        .containsExactly(
            "RENAMED /z /a",
            "ADDED /a/b/deep",
            "RENAMED /moved /a/file",
            "MODIFIED /a/file",
            "REMOVED /z/new");
  }

  @Test
  void ignoresWhatWasChangedBack() {
    assertThat(
            diff(
                before,
                before
                    .next()
                    .rename("/top", "/away")
                    .rename("/away", "/top")
                    .write("/a/file", "file")
                    .create("/brief", "")
                    .remove("/brief")))
        .isEmpty();
  }

  @Test
  void findsNewContentWithTheSameSizeAndTime() {
    assertThat(diff(before, before.next().write("/top", "TOP"))).containsExactly("MODIFIED /top");
  }

  @Test
  void aReplacedFileIsModifiedUnlessItsTypeChanges() {
    assertThat(
            diff(
                before,
                before
                    .next()
                    .remove("/top")
                    .create("/top", "new")
                    .remove("/a/file")
                    .mkdir("/a/file")))
        .containsExactly("REMOVED /a/file", "ADDED /a/file", "MODIFIED /top");
  }

  @Test
  void aModifiedFileAppearsUnderAllItsNames() {
    before.link("/top", "/a/b/link");

    assertThat(diff(before, before.next().write("/top", "x").link("/top", "/third")))
        .containsExactly("MODIFIED /a/b/link", "ADDED /third", "MODIFIED /top");
  }

  @Test
  void doesNotScanUnchangedDirectories() {
    before.mkdir("/large");
    IntStream.range(0, 5_000).forEach(i -> before.create("/large/" + i, ""));
    before.mkdir("/last").create("/last/file", "");
    InMemorySnapshot after =
        before
            .next()
            .write("/a/file", "x")
            .remove("/a/b/deep")
            .write("/last/file", "x")
            .create("/last/new", "");

    assertThat(changes(before, after, Integer.MAX_VALUE)).hasSize(4);
    assertThat(before.scannedEntries() + after.scannedEntries()).isLessThan(2_500);
  }

  @Test
  void mergesRunsThatExceedTheirReadBuffers() {
    InMemorySnapshot after = before.next();
    List<String> paths =
        IntStream.range(0, 500).mapToObj(i -> "/a/" + i + "ü".repeat(100)).sorted().toList();
    paths.reversed().forEach(path -> after.create(path, ""));

    assertThat(changes(before, after, 150)).extracting(PathChange::path).isEqualTo(paths);
  }
}

package io.troupe.osd.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CacheDirectoryTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 7);
  private static final ObjectVersion VERSION = new ObjectVersion(3, 4, 4096);

  @TempDir Path dir;

  private static List<CachedObject> fill(Path root) {
    CacheDirectory directory = new CacheDirectory(root, Runnable::run);
    List<CachedObject> entries =
        IntStream.range(0, 20)
            .mapToObj(i -> new CachedObject(new CacheKey(FILE, 0, i), VERSION, OsdId.ofSet(1), 0))
            .toList();
    assertThat(entries)
        .allMatch(
            entry ->
                directory
                    .write(entry, MemorySegment.ofArray(new byte[4096]))
                    .toCompletableFuture()
                    .join());
    return entries;
  }

  @Test
  void aScanFindsAllObjectsBesideUnreadableFilesAndDeletesTornOnes() throws IOException {
    List<CachedObject> entries = fill(dir);
    try (Stream<Path> subdirectories = Files.list(dir)) {
      for (Path subdirectory : subdirectories.toList()) {
        Files.createSymbolicLink(subdirectory.resolve("dangling"), dir.resolve("missing"));
      }
    }
    Path torn =
        Files.writeString(
            Files.createDirectories(dir.resolve("ff"))
                .resolve(CachedObjectFormat.name(entries.getFirst()) + "0"),
            "short");
    CacheDirectory restarted = new CacheDirectory(dir, Runnable::run);

    assertThat(restarted.scan()).containsExactlyInAnyOrderElementsOf(entries);
    assertThat(restarted.usedBytes()).isEqualTo(entries.size() * 8192L);
    assertThat(torn).doesNotExist();
  }

  @Test
  void aScanFollowsALinkToTheCacheAndLeavesOtherDirectoriesAlone() throws IOException {
    Path other =
        Files.writeString(
            Files.createDirectories(dir.resolve("target/other")).resolve("file"), "kept");
    Path link = Files.createSymbolicLink(dir.resolve("cache"), dir.resolve("target"));
    List<CachedObject> entries = fill(link);

    assertThat(new CacheDirectory(link, Runnable::run).scan())
        .containsExactlyInAnyOrderElementsOf(entries);
    assertThat(other).exists();
  }
}

package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a volume spread over several partitions remains one consistent tree after a crash. */
@RequiresMount
@LongTest
final class PartitionedVolumeTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int DIRECTORIES = 8;
  private static final int MOVERS = 4;
  private static final int MOVES = 60;

  @TempDir Path dir;
  private Path mount = Path.of("");

  @BeforeEach
  void makeMountPoint() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
  }

  @AfterEach
  void detach() {
    TroupeProcess.detach(mount);
  }

  private TroupeProcess up() throws IOException {
    return TroupeProcess.start(
        "is mounted on",
        List.of(
            "up",
            "--mount",
            mount.toString(),
            "--data",
            dir.resolve("data").toString(),
            "--port",
            "0",
            "-Dtroupe.volume.partitions=3"));
  }

  private Path in(int directory, String name) {
    return mount.resolve("d" + directory).resolve(name);
  }

  /** Repeatedly moves a file or a non-empty directory to the next directory. */
  private final class RenameWorker {
    private final String name;
    private final int step;
    private final CountDownLatch moves;

    /** The last confirmed directory; {@code to} is the target of the rename in progress. */
    private volatile int from;

    private volatile int to;

    RenameWorker(int number, CountDownLatch moves) throws IOException {
      this.name = "m" + number;
      this.step = 1 + number;
      this.moves = moves;
      this.from = number;
      this.to = number;
      if (number % 2 == 0) {
        Files.createDirectories(in(from, name).resolve("below"));
      } else {
        Files.writeString(in(from, name), name);
      }
    }

    /** Renames until the file system fails. */
    void run() {
      try {
        while (true) {
          to = (from + step) % DIRECTORIES;
          Files.move(in(from, name), in(to, name));
          from = to;
          moves.countDown();
        }
      } catch (IOException e) {
        // The node was killed.
      }
    }

    void check() {
      List<Integer> places =
          IntStream.range(0, DIRECTORIES).filter(d -> Files.exists(in(d, name))).boxed().toList();
      assertThat(places).as("where %s is", name).hasSize(1).isSubsetOf(from, to);
      Path there = in(places.getFirst(), name);
      try {
        if (Files.isDirectory(there)) {
          assertThat(Files.isSameFile(there.resolve(".."), there.getParent())).isTrue();
          assertThat(there.resolve("below")).isEmptyDirectory();
        } else {
          assertThat(Files.readString(there)).isEqualTo(name);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Test
  void crossPartitionRenamesAreAtomicAcrossACrash() throws Exception {
    List<RenameWorker> movers = new ArrayList<>();
    List<CompletableFuture<Void>> ends = new ArrayList<>();
    CountDownLatch moves = new CountDownLatch(MOVES);

    try (TroupeProcess p = up()) {
      for (int i = 0; i < DIRECTORIES; i++) {
        Files.createDirectory(mount.resolve("d" + i));
      }
      for (int i = 0; i < MOVERS; i++) {
        movers.add(new RenameWorker(i, moves));
      }
      for (RenameWorker renameWorker : movers) {
        ends.add(
            CompletableFuture.runAsync(
                renameWorker::run, task -> Thread.ofPlatform().daemon().name("mover").start(task)));
      }
      assertThat(moves.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).as(p.output()).isTrue();
      p.kill();
    }
    TroupeProcess.detach(mount);
    for (CompletableFuture<Void> end : ends) {
      end.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    try (TroupeProcess p = up()) {
      movers.forEach(RenameWorker::check);
      ShellRunner.run(
          mount,
          """
          [ "$(stat -c %h .)" = 10 ] && [ "$(stat -c %i d* | awk '{ print int($1 / 2^48) }' | sort -u | wc -l)" = 3 ]
          for d in d*; do [ "$(stat -c %h $d)" = "$((2 + $(ls -d $d/*/ 2>/dev/null | wc -l)))" ] || exit 1; done
          mkdir d0/tree && ! mv d0 d0/tree/ 2>/dev/null && rm -r d* && [ -z "$(ls -A)" ]
          """);
      assertThat(p.terminate()).isIn(0, 143);
    }
  }
}

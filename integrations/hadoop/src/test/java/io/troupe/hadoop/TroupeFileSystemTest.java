package io.troupe.hadoop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.gateway.client.TroupeClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.FileContext;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what Hadoop's contract leaves open. */
final class TroupeFileSystemTest {
  private final Configuration conf = new TroupeContract(new Configuration()).getConf();
  private final FileSystem fs = FileSystem.newInstance(TroupeContract.VOLUME, conf);
  private final Path dir = new Path("/" + UUID.randomUUID());

  TroupeFileSystemTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    fs.close();
  }

  private Path write(String name, String text) throws IOException {
    Path path = new Path(dir + "/" + name);
    try (FSDataOutputStream out = fs.create(path)) {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return path;
  }

  private static String read(FileSystem from, Path path) throws IOException {
    try (InputStream in = from.open(path)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void hflushShowsDataAndSizeToAnotherClient() throws IOException {
    Configuration separate = new Configuration(conf);
    separate.set("fs.troupe.gateway.report-interval", "2s");
    Path path = new Path(dir, "log");

    try (FileSystem other = FileSystem.newInstance(TroupeContract.VOLUME, separate);
        FSDataOutputStream out = fs.create(path)) {
      out.writeBytes("record");
      out.hflush();

      assertThat(other.getFileStatus(path).getLen()).isEqualTo(6);
      assertThat(read(other, path)).isEqualTo("record");
    }
  }

  @Test
  void oneOfSeveralRenamesToANameWins() throws IOException {
    Path target = new Path(dir, "committed");
    List<CompletableFuture<Boolean>> renames = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Path> attempts =
          List.of(write("0", "0"), write("1", "1"), write("2", "2"), write("3", "3"));
      attempts.forEach(
          attempt ->
              renames.add(CompletableFuture.supplyAsync(() -> renameTo(attempt, target), threads)));
    }

    List<Boolean> won = renames.stream().map(CompletableFuture::join).toList();
    assertThat(won).containsOnlyOnce(true);
    assertThat(read(fs, target)).isEqualTo(Integer.toString(won.indexOf(true)));
  }

  private boolean renameTo(Path from, Path to) {
    try {
      return fs.rename(from, to);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aFileContextReplacesOnlyOnRequest() throws IOException {
    FileContext context = FileContext.getFileContext(TroupeContract.VOLUME, conf);
    Path target = write("checkpoint", "old");
    Path next = write("next", "new");

    assertThatThrownBy(() -> context.rename(next, target))
        .isInstanceOf(FileAlreadyExistsException.class);
    context.rename(next, target, Options.Rename.OVERWRITE);

    assertThat(read(fs, target)).isEqualTo("new");
  }

  @Test
  void refusesAVolumeThatDiffersOnlyInCase() {
    assertThatThrownBy(() -> fs.delete(new Path("troupe://Home/test"), true))
        .hasMessageContaining("is not in volume home");
  }

  @Test
  void aReaderKeepsTheFileThatIsOverwritten() throws IOException {
    try (InputStream in = fs.open(write("file", "old"))) {
      write("file", "newer");

      assertThat(in).hasContent("old");
    }
  }

  @Test
  void listsUnusualNamesInOrderWithTheirOwner() throws IOException {
    List<String> names = List.of("a b", "t=10:30", "x%20", "ä");
    for (String name : names.reversed()) {
      write(name, name);
    }

    FileStatus[] listed = fs.listStatus(dir);

    assertThat(listed)
        .extracting(s -> s.getPath().getName())
        .containsExactlyInAnyOrderElementsOf(names);
    assertThat(listed)
        .isSorted()
        .extracting(FileStatus::getOwner)
        .containsOnly(System.getProperty("user.name"));
    for (FileStatus status : listed) {
      assertThat(read(fs, status.getPath())).isEqualTo(status.getPath().getName());
    }
  }

  @Test
  void opensAVolumeThatWasRemovedAndCreatedAgain() throws IOException {
    try (TroupeClient admin = TroupeClient.connect(conf.get("fs.troupe.nodes"))) {
      for (int round = 0; round < 2; round++) {
        admin.createVolume("again", new StripingPolicy(1 << 20, 1)).toCompletableFuture().join();
        try (FileSystem again = FileSystem.newInstance(URI.create("troupe://again"), conf)) {
          assertThat(again.createNewFile(new Path("/file"))).isTrue();
        }
        admin.removeVolume("again").toCompletableFuture().join();
      }
    }
  }

  @Test
  void locatesBlocksOf128MebibytesOnTheHostOfTheirOsd() throws IOException {
    Path path = new Path(dir, "large");
    try (FSDataOutputStream out = fs.create(path)) {
      for (int i = 0; i < 129; i++) {
        out.write(new byte[1 << 20]);
      }
    }

    BlockLocation[] blocks = fs.getFileBlockLocations(path, 5, Long.MAX_VALUE);

    assertThat(blocks)
        .extracting(BlockLocation::toString)
        .containsExactly("0,134217728,127.0.0.1", "134217728,1048576,127.0.0.1");
    assertThat(fs.delete(path, false)).isTrue();
  }
}

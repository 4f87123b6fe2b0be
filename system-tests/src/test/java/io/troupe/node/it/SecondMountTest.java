package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a volume that is mounted both by the node's process and by a client process. */
@RequiresMount
@LongTest
final class SecondMountTest {
  private static final int LINES = 300;

  @TempDir Path dir;
  private Path nodeMount = Path.of("");
  private Path clientMount = Path.of("");

  @BeforeEach
  void makeMountPoints() throws IOException {
    nodeMount = Files.createDirectory(dir.resolve("near"));
    clientMount = Files.createDirectory(dir.resolve("far"));
  }

  @AfterEach
  void detach() {
    TroupeProcess.detach(clientMount);
    TroupeProcess.detach(nodeMount);
  }

  private static void write(FileChannel file, String text) throws IOException {
    file.write(ByteBuffer.wrap(text.getBytes(UTF_8)));
  }

  private static String read(FileChannel file) throws IOException {
    ByteBuffer text = ByteBuffer.allocate(100);
    file.read(text, 0);
    return UTF_8.decode(text.flip()).toString();
  }

  private TroupeProcess cluster(int port) throws IOException {
    return TroupeProcess.start(
        "is mounted on",
        List.of(
            "up",
            "--mount",
            nodeMount.toString(),
            "--port",
            Integer.toString(port),
            "--data",
            dir.resolve("data").toString()));
  }

  private TroupeProcess second(int port) throws IOException {
    return TroupeProcess.start(
        "is mounted on",
        List.of("mount", "home", clientMount.toString(), "--node", "127.0.0.1:" + port));
  }

  private static boolean hasEvictedClient(TroupeProcess cluster) {
    return cluster.output().contains("event=client-silent");
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(
        file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  @Test
  void worksAgainAfterItsMachineHasSlept() throws Exception {
    int port = FreePortFinder.find();
    try (TroupeProcess cluster = cluster(port);
        TroupeProcess sleeper = second(port);
        FileChannel log = open(clientMount.resolve("log"))) {
      write(log, "synced, ");
      log.force(true);
      write(log, "not synced, ");

      sleeper.freeze();
      try {
        TestConditionPoller.holds(
            "the cluster gives it up", Duration.ofSeconds(60), () -> hasEvictedClient(cluster));
      } finally {
        sleeper.resume(); // otherwise closing the file would hang
      }

      write(log, "after it");
      log.force(true);
      Files.writeString(clientMount.resolve("new"), "made");
      assertThat(Files.readString(clientMount.resolve("log")))
          .isEqualTo("synced, not synced, after it");
      assertThat(Files.readString(nodeMount.resolve("log")))
          .isEqualTo("synced, not synced, after it");
      assertThat(Files.readString(nodeMount.resolve("new"))).isEqualTo("made");
    }
  }

  /**
   * Returns a line that names its writer. Its length divides the page size, because the kernel
   * splits a write at the end of a page that it has not read.
   */
  private static String line(String writer, int number) {
    String text = writer + " " + number + " ";
    return text + "x".repeat(63 - text.length()) + "\n";
  }

  private static Future<?> appendLines(ExecutorService threads, Path file, String writer) {
    return threads.submit(
        () -> {
          try (FileChannel log = FileChannel.open(file, StandardOpenOption.APPEND)) {
            for (int i = 0; i < LINES; i++) {
              write(log, line(writer, i));
            }
          }
          return true;
        });
  }

  private static Future<?> appendLines(ExecutorService threads, TroupeVolume volume) {
    return threads.submit(
        () -> {
          try (TroupeFile log = volume.open("/log").toCompletableFuture().join()) {
            for (int i = 0; i < LINES; i++) {
              ByteBuffer text = ByteBuffer.wrap(line("client", i).getBytes(UTF_8));
              log.append(text).toCompletableFuture().join();
            }
          }
          return true;
        });
  }

  @Test
  void concurrentAppendsAreAllPreserved() throws Exception {
    int port = FreePortFinder.find();
    try (TroupeProcess cluster = cluster(port);
        TroupeProcess second = second(port);
        ExecutorService threads = Executors.newFixedThreadPool(5);
        TroupeClient client =
            TroupeClient.connect(
                "127.0.0.1:" + port,
                ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()))) {
      TroupeVolume volume = client.openVolume("home").toCompletableFuture().join();
      Files.createFile(nodeMount.resolve("log"));
      List<Future<?>> writers = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        writers.add(appendLines(threads, nodeMount.resolve("log"), "near" + i));
        writers.add(appendLines(threads, clientMount.resolve("log"), "far" + i));
      }
      writers.add(appendLines(threads, volume));
      for (Future<?> w : writers) {
        w.get(60, TimeUnit.SECONDS);
      }

      List<String> expected = new ArrayList<>();
      for (String writer : List.of("near0", "near1", "far0", "far1", "client")) {
        for (int i = 0; i < LINES; i++) {
          expected.add(line(writer, i).strip());
        }
      }
      try (TroupeFile log = volume.open("/log").toCompletableFuture().join()) {
        ByteBuffer all = ByteBuffer.allocate(1 << 20);
        log.read(all, 0).toCompletableFuture().join();
        assertThat(UTF_8.decode(all.flip()).toString().lines())
            .containsExactlyInAnyOrderElementsOf(expected);
      }
      assertThat(cluster.isAlive() && second.isAlive()).isTrue();
    }
  }

  @Test
  void byteRangeLocksWorkAcrossMounts() throws Exception {
    int port = FreePortFinder.find();
    try (TroupeProcess cluster = cluster(port);
        TroupeProcess second = second(port);
        FileChannel there = open(clientMount.resolve("f"))) {
      write(there, "before");
      there.force(true);
      try (FileChannel here = open(nodeMount.resolve("f"))) {
        FileLock lock = here.tryLock(0, 10, false);
        assertThat(lock).isNotNull();
        assertThat(read(there)).isEqualTo("before");

        assertThat(there.tryLock(9, 5, true)).isNull();
        assertThat(there.tryLock(10, 5, false)).isNotNull();
        assertThat(here.tryLock(14, 1, true)).isNull();

        CompletableFuture<FileLock> waits =
            CompletableFuture.supplyAsync(() -> lock(there), task -> new Thread(task).start());
        write(here, "written under the lock");
        assertThat(waits).isNotDone();
        lock.release();
        assertThat(waits).succeedsWithin(Duration.ofSeconds(10));
        assertThat(read(there)).isEqualTo("written under the lock");
      }
      assertThat(cluster.isAlive() && second.isAlive()).isTrue();
    }
  }

  private static FileLock lock(FileChannel file) {
    try {
      return file.lock(0, 10, false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

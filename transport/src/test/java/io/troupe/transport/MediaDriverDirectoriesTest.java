package io.troupe.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.aeron.CommonContext;
import java.io.RandomAccessFile;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class MediaDriverDirectoriesTest {
  private static final int STARTS = 2_000;

  @TempDir Path base;

  private Path of(String name, boolean old) throws Exception {
    Path d = Files.createDirectory(base.resolve("troupe-aeron-" + name));
    if (old) {
      Files.setLastModifiedTime(d, FileTime.from(Instant.now().minus(Duration.ofHours(1))));
    }
    return d;
  }

  @Test
  void removesOnlyDirectoriesOfDeadProcesses() throws Exception {
    // Process 1 is alive in every container, but did not create this directory.
    Path dead = of("1-dead", false);
    MediaDriverDirectories.lock(dead).close();
    Path ofBefore = of("999999998-of-before", true);
    Path starting = of("999999999-starting", false);
    Path own = Files.createDirectory(MediaDriverDirectories.uniquePath(base));
    try (FileChannel lock = MediaDriverDirectories.lock(own)) {
      MediaDriverDirectories.clearDead(base);

      assertThat(lock.isOpen()).isTrue();
      assertThat(dead).doesNotExist();
      assertThat(ofBefore).doesNotExist();
      assertThat(starting).exists();
      assertThat(own).exists();
    }
  }

  @Test
  void ignoresOtherUsersDirectoriesAndLinks(@TempDir Path data) throws Exception {
    assumeTrue("root".equals(System.getProperty("user.name")));
    Path precious = Files.createFile(data.resolve("precious"));
    Path foreign = of("1-dead", false);
    MediaDriverDirectories.lock(foreign).close();
    Files.createSymbolicLink(foreign.resolve("link"), data);
    Files.setAttribute(foreign, "unix:uid", 1234);
    Files.createSymbolicLink(base.resolve("troupe-aeron-1-link"), foreign);
    Files.setAttribute(
        base.resolve("troupe-aeron-1-link"), "unix:uid", 1234, LinkOption.NOFOLLOW_LINKS);

    MediaDriverDirectories.clearDead(base);

    assertThat(precious).exists();
  }

  /** The driver's CnC file exists but is blank, which could delay every node start by a minute. */
  @Test
  @Timeout(20)
  void driverKilledDuringStartupCausesNoWait() throws Exception {
    Path dead = of("999999997-killed", false);
    Files.write(dead.resolve("cnc.dat"), new byte[1 << 16]);
    Files.setLastModifiedTime(dead, FileTime.from(Instant.now().minus(Duration.ofHours(1))));

    MediaDriverDirectories.clearDead(base);

    assertThat(dead).doesNotExist();
  }

  /** Models an application server with a class loader per application. */
  @Test
  void secondClassLoaderPreservesLock() throws Exception {
    Path own = Files.createDirectory(MediaDriverDirectories.uniquePath(base));
    try (FileChannel lock = MediaDriverDirectories.lock(own);
        URLClassLoader others = new URLClassLoader(classPath(), null)) {
      Method clearDead =
          others
              .loadClass(MediaDriverDirectories.class.getName())
              .getDeclaredMethod("clearDead", Path.class);
      clearDead.setAccessible(true);

      clearDead.invoke(null, base);

      assertThat(lock.isOpen()).isTrue();
      assertThat(own).exists();
      Object inode = Files.getAttribute(own.resolve("troupe.lock"), "unix:ino");
      assertThat(Files.readString(Path.of("/proc/locks"))).contains(":" + inode + " ");
    }
  }

  private static URL[] classPath() throws Exception {
    List<URL> urls = new ArrayList<>();
    for (Class<?> c : List.of(MediaDriverDirectories.class, CommonContext.class, IoUtil.class)) {
      urls.add(c.getProtectionDomain().getCodeSource().getLocation());
    }
    return urls.toArray(URL[]::new);
  }

  /** Checks each driver as soon as its lock file appears. */
  public static final class LivenessWatcher {
    private LivenessWatcher() {}

    /** Prints the first driver that appears dead, if any. */
    public static void main(String[] args) {
      System.out.println("ready");
      for (int i = 0; i < STARTS; i++) {
        Path driver = Path.of(args[0], "troupe-aeron-1-" + i);
        while (!Files.exists(driver.resolve("troupe.lock"))) {
          Thread.onSpinWait();
        }
        if (!MediaDriverDirectories.isAlive(driver)) {
          System.out.println("dead: " + driver);
          return;
        }
      }
      System.out.println("all alive");
    }
  }

  @Test
  void startingDriverNeverAppearsDead() throws Exception {
    List<FileChannel> locks = new ArrayList<>();
    Process watcher = StreamServerProcess.launch(LivenessWatcher.class, base.toString());
    try (var said = watcher.inputReader(StandardCharsets.UTF_8)) {
      assertThat(said.readLine()).isEqualTo("ready");
      for (int i = 0; i < STARTS && watcher.isAlive(); i++) {
        locks.add(
            MediaDriverDirectories.lock(
                Files.createDirectory(base.resolve("troupe-aeron-1-" + i))));
      }
      assertThat(said.readLine()).isEqualTo("all alive");
    } finally {
      watcher.destroyForcibly();
      CloseHelper.closeAll(locks);
    }
  }

  @Test
  void anotherProcessIsAliveUntilItEnds() throws Exception {
    try (StreamServerProcess other = StreamServerProcess.start()) {
      Path directory = Path.of(other.endpoint(true).driverDirectory());
      assertThat(MediaDriverDirectories.isAlive(directory)).isTrue();

      other.kill();

      assertThat(MediaDriverDirectories.isAlive(directory)).isFalse();
    }
  }

  @Test
  void refusesStreamThatMayNotFitAndNamesSetting() throws Exception {
    long total = Files.getFileStore(base).getTotalSpace();
    new SharedMemorySpace(base).reserve(2 << 20);
    try (RandomAccessFile sparse = new RandomAccessFile(base.resolve("log").toFile(), "rw")) {
      sparse.setLength(Math.min(total, 1L << 42));
    }

    assertThatIllegalStateException()
        .isThrownBy(() -> new SharedMemorySpace(base).reserve(total + 1))
        .withMessageContaining("troupe.stream.directory");
  }
}

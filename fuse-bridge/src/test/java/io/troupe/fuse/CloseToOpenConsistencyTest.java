package io.troupe.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.memory.MemoryMountLauncher;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests close-to-open consistency between two mounts of a volume, with cache timeouts that outlast
 * the test.
 */
@Timeout(60)
@RequiresTestPrerequisite({TestPrerequisite.FUSE_DEVICE, TestPrerequisite.FUSERMOUNT})
class CloseToOpenConsistencyTest {
  private static final String LONG_CACHES = "attribute-timeout = 1h\nentry-timeout = 1h\n";

  @TempDir Path here;
  @TempDir Path there;

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(fs, (m, a) -> Optional.empty());
  private Optional<FuseMount> first = Optional.empty();
  private Optional<FuseMount> second = Optional.empty();

  @BeforeEach
  void mount() throws IOException {
    first = Optional.of(FuseMount.mount(fs, here, MemoryMountLauncher.settings("v", LONG_CACHES)));
    second =
        Optional.of(
            FuseMount.mount(calls.fs(), there, MemoryMountLauncher.settings("v", LONG_CACHES)));
  }

  @AfterEach
  void unmount() throws IOException {
    if (first.isPresent()) {
      first.get().close();
    }
    if (second.isPresent()) {
      second.get().close();
    }
  }

  @Test
  void seesRemoteAppend() throws IOException {
    Files.writeString(here.resolve("f"), "one");
    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one");

    Files.writeString(here.resolve("f"), " two", StandardOpenOption.APPEND);

    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one two");
  }

  @Test
  void seesRemoteOverwrite() throws IOException {
    Files.writeString(here.resolve("f"), "one");
    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one");
    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one");

    try (FileChannel c = FileChannel.open(here.resolve("f"), StandardOpenOption.WRITE)) {
      c.write(ByteBuffer.wrap(new byte[] {'t', 'w', 'o'}));
    }

    assertThat(Files.readString(there.resolve("f"))).isEqualTo("two");
  }

  @Test
  void seesRemoteTruncate() throws IOException {
    Files.writeString(here.resolve("f"), "one two");
    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one two");

    try (FileChannel c = FileChannel.open(here.resolve("f"), StandardOpenOption.WRITE)) {
      c.truncate(3);
    }

    assertThat(Files.readString(there.resolve("f"))).isEqualTo("one");
  }

  @Test
  void readsUnchangedFileOnlyOnce() throws IOException {
    Files.write(here.resolve("f"), new byte[300_000]);
    Files.readAllBytes(there.resolve("f"));
    // The kernel sends RELEASE asynchronously.
    while (calls.calls("release") == 0) {
      Thread.onSpinWait();
    }
    long reads = calls.calls("read");

    for (int i = 0; i < 5; i++) {
      assertThat(Files.readAllBytes(there.resolve("f"))).hasSize(300_000);
    }

    assertThat(reads).isPositive();
    assertThat(calls.calls("read")).isEqualTo(reads);
    assertThat(calls.calls("flush")).as("nothing to flush after reading").isZero();
  }

  @Test
  void showsNewNamesAtOnce() throws IOException {
    assertThat(Files.exists(there.resolve("n"))).isFalse();

    Files.createFile(here.resolve("n"));

    assertThat(Files.exists(there.resolve("n"))).isTrue();
  }

  /**
   * Writes the file through the first mount, and makes the second mount's kernel cache its name.
   */
  private void createCachedFile(String content) throws IOException {
    Files.writeString(here.resolve("f"), content);
    assertThat(Files.readString(there.resolve("f"))).isEqualTo(content);
  }

  private void replaceHere(String content) throws IOException {
    Files.writeString(here.resolve("t"), content);
    Files.move(here.resolve("t"), here.resolve("f"), StandardCopyOption.ATOMIC_MOVE);
  }

  @Test
  void opensNewFileAfterRemoteReplace() throws IOException {
    createCachedFile("old");
    replaceHere("new");

    assertThat(Files.readString(there.resolve("f"))).isEqualTo("new");
  }

  @Test
  void writesToNewFileWhileReplacedFileIsOpen() throws IOException {
    createCachedFile("old");
    try (FileChannel old = FileChannel.open(here.resolve("f"))) {
      replaceHere("new");
      Files.writeString(there.resolve("f"), "written");

      assertThat(Files.readString(here.resolve("f"))).isEqualTo("written");
      assertThat(old.size()).as("size of the old file").isEqualTo(3);
    }
  }

  @Test
  void truncatesNewFileWhileReplacedFileIsOpen() throws IOException {
    createCachedFile("old");
    try (FileChannel old = FileChannel.open(here.resolve("f"))) {
      replaceHere("new");
      ShellCommandRunner.run(there, "truncate -s 1 f");

      assertThat(Files.readString(here.resolve("f"))).isEqualTo("n");
      assertThat(old.size()).as("size of the old file").isEqualTo(3);
    }
  }

  @Test
  void recreatesFileAfterRemoteUnlink() throws IOException {
    createCachedFile("old");
    Files.delete(here.resolve("f"));

    Files.writeString(there.resolve("f"), "new");

    assertThat(Files.readString(here.resolve("f"))).isEqualTo("new");
  }

  @Test
  void reopensByDescriptorAfterRemoteUnlink() throws IOException {
    createCachedFile("old");
    assertThat(
            ShellCommandRunner.run(
                there,
                "exec 7<f; rm '"
                    + here.resolve("f")
                    + "'; cat /proc/self/fd/7; echo more >>/proc/self/fd/7; cat /proc/self/fd/7"))
        .isEqualTo("oldoldmore");
  }

  @Test
  void setsAttributesOfNewFileAfterRemoteReplace() throws IOException {
    createCachedFile("old");
    replaceHere("new");

    ShellCommandRunner.run(there, "chmod 600 f && touch -d 2000-02-03 f");

    Attributes now = attributes("f");
    assertThat(now.mode()).isEqualTo(0100600);
    assertThat(now.sizeBytes()).isEqualTo(3);
    assertThat(now.mtime().seconds()).isLessThan(1_000_000_000);
  }

  @Test
  void alternatingAppendsLoseNoLines() throws IOException {
    createCachedFile("");
    StringBuilder all = new StringBuilder();
    for (int i = 0; i < 20; i++) {
      for (Path mount : new Path[] {here, there}) {
        String line = "line " + i + " of " + (mount == here ? "one" : "another") + "\n";
        Files.writeString(mount.resolve("f"), line, StandardOpenOption.APPEND);
        all.append(line);
        assertThat(Files.readString(mount.resolve("f"))).isEqualTo(all.toString());
      }
    }
  }

  @Test
  void appendsAtNewEndAfterRemoteTruncate() throws IOException {
    createCachedFile("a long line that is not there for long\n");
    Files.writeString(here.resolve("f"), "new\n");

    Files.writeString(there.resolve("f"), "more\n", StandardOpenOption.APPEND);

    assertThat(Files.readString(there.resolve("f"))).isEqualTo("new\nmore\n");
    assertThat(Files.readString(here.resolve("f"))).isEqualTo("new\nmore\n");
  }

  @Test
  void continuouslyReplacedFileAlwaysExists() throws IOException {
    createCachedFile("0");
    AtomicBoolean ends = new AtomicBoolean();
    CompletableFuture<Void> replacing =
        CompletableFuture.runAsync(
            () -> {
              try {
                for (int i = 1; !ends.get(); i++) {
                  replaceHere(Integer.toString(i));
                }
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    try {
      for (int i = 0; i < 300; i++) {
        assertThat(Files.readString(there.resolve("f"))).isNotEmpty();
      }
    } finally {
      ends.set(true);
      replacing.join();
    }
  }

  @Test
  void firstReadAfterAChangeUpdatesAccessTime() throws IOException {
    Files.createDirectory(here.resolve("d"));
    createCachedFile("x");
    ShellCommandRunner.run(here, "touch -a -d 2020-01-01 f d");

    Files.readString(here.resolve("f"));
    ShellCommandRunner.run(here, "ls d");

    for (String name : new String[] {"f", "d"}) {
      TestConditionPoller.holds(
          "access time of " + name,
          Duration.ofSeconds(10),
          () -> attributes(name).atime().compareTo(attributes(name).ctime()) > 0);
    }
  }

  private Attributes attributes(String name) {
    return fs.lookup(1, Name.of(name)).toCompletableFuture().join().orThrow();
  }
}

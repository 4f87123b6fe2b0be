package io.troupe.fuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.memory.MemoryMountLauncher;
import io.troupe.fuse.mount.BlockDeviceMount;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.mount.MountPointValidator;
import io.troupe.fuse.mount.Mounter;
import io.troupe.fuse.mount.ProcMountInfo;
import io.troupe.fuse.mount.UnmountFlush;
import io.troupe.fuse.mount.UnmountHelperRegistration;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.VolumeStatistics;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests mounting, unmounting and their failures. */
@Timeout(60)
@RequiresTestPrerequisite({TestPrerequisite.FUSE_DEVICE, TestPrerequisite.FUSERMOUNT})
class FuseMountTest {
  @TempDir Path parent;

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final ExecutorService executor = Executors.newCachedThreadPool();
  private Path directory = Path.of("");

  @BeforeEach
  void makeDirectory() throws IOException {
    directory = Files.createDirectory(parent.resolve("mount point"));
  }

  @AfterEach
  void leaveNothingMounted() throws IOException {
    executor.shutdownNow();
    if (ProcMountInfo.read().at(directory.toAbsolutePath()).isPresent()) {
      ShellCommandRunner.outcome(parent, "umount -l 'mount point'");
    }
  }

  private static FuseSettings settings(String overrides) {
    return MemoryMountLauncher.settings("v", overrides);
  }

  @Test
  void appearsInTheMountTable() throws IOException {
    try (FuseMount mount = FuseMount.mount(fs, directory, settings(""))) {
      assertThat(ProcMountInfo.read().at(mount.directory()))
          .hasValueSatisfying(
              e -> {
                assertThat(e.source()).isEqualTo("troupe:v");
                assertThat(e.type()).isIn(MountPointValidator.TYPE, BlockDeviceMount.TYPE);
              });
    }
    assertThat(ProcMountInfo.read().at(directory)).isEmpty();
  }

  @Test
  void showsTheConfiguredSource() throws IOException {
    String source = "source = \"10.0.0.1:2551/v\"";
    try (FuseMount mount = FuseMount.mount(fs, directory, settings(source))) {
      assertThat(ProcMountInfo.read().at(mount.directory()).orElseThrow().source())
          .isEqualTo("10.0.0.1:2551/v");
    }
  }

  @Test
  void readOnlyMountRejectsWrites() throws IOException {
    Path file = directory.resolve("a");
    try (FuseMount writable = FuseMount.mount(fs, directory, settings(""))) {
      Files.writeString(writable.directory().resolve("a"), "x");
    }

    try (FuseMount mount = FuseMount.mount(fs, directory, settings("read-only = true"))) {
      assertThat(Files.readString(file)).isEqualTo("x");
      assertThatThrownBy(() -> Files.writeString(file, "y"))
          .hasMessageContaining("Read-only file system");
      assertThatThrownBy(() -> Files.createFile(mount.directory().resolve("b")))
          .hasMessageContaining("Read-only file system");
    }
  }

  @Test
  void noexecMountRejectsExecution() throws IOException {
    try (FuseMount mount = FuseMount.mount(fs, directory, settings("noexec = true"))) {
      ShellCommandRunner.run(mount.directory(), "printf '#!/bin/sh\\n' >a && chmod +x a");

      assertThat(ShellCommandRunner.outcome(mount.directory(), "./a").exitCode()).isEqualTo(126);
    }
  }

  @Test
  void explainsAnInvalidMountPoint() throws IOException {
    Path missing = parent.resolve("missing");
    Path file = Files.createFile(parent.resolve("file"));

    assertThatThrownBy(() -> FuseMount.mount(fs, missing, settings("")))
        .isInstanceOf(MountException.class)
        .hasMessageContaining(missing.toString())
        .hasMessageContaining("does not exist");
    assertThatThrownBy(() -> FuseMount.mount(fs, file, settings("")))
        .isInstanceOf(MountException.class)
        .hasMessageContaining("not a directory");
  }

  @Test
  void refusesToMountTwice() throws IOException {
    try (FuseMount mount = FuseMount.mount(fs, directory, settings(""))) {
      assertThatThrownBy(() -> FuseMount.mount(fs, directory, settings("")))
          .isInstanceOf(MountException.class)
          .hasMessageContaining("mounted there already");
      Files.createFile(mount.directory().resolve("a"));
    }
  }

  @Test
  void hidesTheContentsOfTheMountPoint() throws IOException {
    Files.createFile(directory.resolve("below"));

    try (FuseMount mount = FuseMount.mount(fs, directory, settings(""))) {
      assertThat(mount.directory().resolve("below")).doesNotExist();
    }
    assertThat(directory.resolve("below")).exists();
  }

  @Test
  void closesTwice() throws IOException {
    FuseMount mount = FuseMount.mount(fs, directory, settings(""));

    mount.close();
    mount.close();

    assertThat(mount.onUnmounted()).isCompleted();
  }

  @Test
  void endsWhenItIsUnmountedFromOutside() throws Exception {
    FuseMount mount = FuseMount.mount(fs, directory, settings(""));
    Files.writeString(directory.resolve("a"), "x");

    ShellCommandRunner.run(parent, "umount 'mount point'");

    mount.onUnmounted().get(10, TimeUnit.SECONDS);
    assertThat(fs.openHandles()).isZero();
    mount.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync -f", "sync", "umount"})
  void commandWaitsForTheFlush(String command) throws Exception {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    CompletableFuture<Result<Done>> synced = new CompletableFuture<>();
    try (FuseMount mount = FuseMount.mount(syncing(asked, synced), directory, settings(""))) {
      assumeTrue(command.equals("sync") || isOnBlockDevice(), "needs Linux 6.18 and a loop device");
      Files.writeString(mount.directory().resolve("a"), "x");

      Future<String> run =
          executor.submit(() -> ShellCommandRunner.run(parent, command + " 'mount point'"));

      try {
        asked.get(20, TimeUnit.SECONDS);
        assertThatThrownBy(() -> run.get(100, TimeUnit.MILLISECONDS))
            .isInstanceOf(TimeoutException.class);
      } finally {
        synced.complete(Result.ok(Done.DONE));
      }
      run.get(20, TimeUnit.SECONDS);
    } finally {
      synced.complete(Result.ok(Done.DONE));
    }
  }

  /** Kills nothing, because a failure would then leave a process that blocks every sync(2). */
  @Test
  void aThreadThatWaitsInUmountDoesNotKeepTheConnectionOpen() throws Exception {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    CompletableFuture<Result<Done>> synced = new CompletableFuture<>();
    try (FuseMount mount = FuseMount.mount(syncing(asked, synced), directory, settings(""))) {
      assumeTrue(isOnBlockDevice(), "needs Linux 6.18 and a loop device");
      Files.writeString(directory.resolve("a"), "x");
      UnmountHelperRegistration.remove(mount.directory());

      Future<Boolean> unmount =
          executor.submit(
              () -> {
                Mounter.ofThisUser().unmount(mount.directory(), false);
                return true;
              });

      try {
        asked.get(20, TimeUnit.SECONDS);
        TestConditionPoller.holds(
            "a thread waits", Duration.ofSeconds(20), () -> !descriptorsInUmount().isBlank());
        assertThat(descriptorsInUmount()).doesNotContain("/dev/fuse");
      } finally {
        synced.complete(Result.ok(Done.DONE));
      }
      assertThat(unmount.get(20, TimeUnit.SECONDS)).isTrue();
    } finally {
      synced.complete(Result.ok(Done.DONE));
    }
  }

  /** Lists the descriptors of this process's threads that are blocked in umount2(2). */
  private static String descriptorsInUmount() {
    int umount2 = "amd64".equals(System.getProperty("os.arch")) ? 166 : 39;
    return ShellCommandRunner.run(
        Path.of("/proc/" + ProcessHandle.current().pid() + "/task"),
        "for t in *; do if grep -qs '^" + umount2 + " ' $t/syscall; then ls -l $t/fd; fi; done");
  }

  /** The caller holds the superblock's lock, for which the unmount would wait. */
  @ParameterizedTest
  @CsvSource({"sync -f, Input/output error", "umount, unmounted"})
  void closeEndsTheKernelsWaitForAFlush(String command, String output) throws Exception {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    CompletableFuture<Result<Done>> synced = new CompletableFuture<>();
    try (FuseMount mount = FuseMount.mount(syncing(asked, synced), directory, settings(""))) {
      assumeTrue(isOnBlockDevice(), "needs Linux 6.18 and a loop device");
      Files.writeString(directory.resolve("a"), "x");
      Future<String> run =
          executor.submit(
              () ->
                  ShellCommandRunner.run(
                      parent,
                      "LC_ALL=C " + command + " 'mount point' 2>&1 && echo unmounted || :"));

      try {
        asked.get(20, TimeUnit.SECONDS);
        Future<?> close =
            executor.submit(
                () ->
                    assertThatThrownBy(() -> mount.close(Duration.ZERO))
                        .hasMessageContaining("the flush has not finished"));

        close.get(20, TimeUnit.SECONDS);
        assertThat(run.get(20, TimeUnit.SECONDS)).contains(output);
      } finally {
        synced.complete(Result.ok(Done.DONE));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"block-device = auto", "block-device = false", "source = /not/relative"})
  void reportsAFailedFlush(String setting) throws IOException {
    var full =
        CompletableFuture.completedFuture(Result.<Done>failed(Errno.ENOSPC, "OSD 1 is full"));
    FuseMount mount =
        FuseMount.mount(syncing(new CompletableFuture<>(), full), directory, settings(setting));
    assertThat(UnmountFlush.request(directory)).isEqualTo(new UnmountFlush.Outcome.Flushed());
    Files.writeString(directory.resolve("a"), "x");

    assertThat(ShellCommandRunner.outcome(directory, "sync .").exitCode()).isEqualTo(1);
    assertThat(UnmountFlush.request(directory))
        .isEqualTo(new UnmountFlush.Outcome.Failed("ENOSPC OSD 1 is full"));
    assertThatThrownBy(mount::close)
        .hasMessageContaining("could not be flushed (ENOSPC OSD 1 is full)");
    assertThat(ProcMountInfo.read().at(directory)).isEmpty();
  }

  @Test
  void mountAllRecognisesTheMountOfAnFstabLine() throws IOException {
    String source = "127.0.0.1,127.0.0.2:2551/v";
    Files.writeString(
        parent.resolve("fstab"),
        source + " " + directory.toString().replace(" ", "\\040") + " troupe defaults 0 0\n");

    try (FuseMount _ = FuseMount.mount(fs, directory, settings("source = \"" + source + "\""))) {
      assertThat(ShellCommandRunner.run(parent, "LC_ALL=C mount -afv -T fstab"))
          .contains("already mounted");
    }
  }

  private boolean isOnBlockDevice() throws IOException {
    return ProcMountInfo.read().at(directory).orElseThrow().type().equals(BlockDeviceMount.TYPE);
  }

  private InodeFileSystem syncing(
      CompletableFuture<Void> asked, CompletableFuture<Result<Done>> synced) {
    return new FileSystemInterceptor(
            fs,
            (m, a) -> {
              if (m.equals("sync")) {
                asked.complete(null);
                return Optional.of(synced);
              }
              return Optional.empty();
            })
        .fs();
  }

  @Test
  void closesThoughAFileIsOpen() throws Exception {
    FileSystemInterceptor calls = new FileSystemInterceptor(fs, (m, a) -> Optional.empty());
    FuseMount mount = FuseMount.mount(calls.fs(), directory, settings("unmount-timeout = 300ms"));
    FileChannel open =
        FileChannel.open(
            directory.resolve("a"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    open.write(ByteBuffer.wrap(new byte[] {1}));

    mount.close();

    mount.onUnmounted().get(10, TimeUnit.SECONDS); // close() waits for it for only 900 ms
    assertThat(calls.calls("flush")).isEqualTo(1);
    assertThat(fs.openHandles()).isZero();
    assertThatThrownBy(() -> open.write(ByteBuffer.wrap(new byte[] {2})))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(open::close).isInstanceOf(IOException.class);
    assertThat(ProcMountInfo.read().at(directory)).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  /** The statfs call of the unmount must not wait for a cluster that may be unreachable. */
  @Test
  void closesThoughAFileIsOpenAndStatfsHangs() throws Exception {
    CompletableFuture<Result<VolumeStatistics>> answer = new CompletableFuture<>();
    FileSystemInterceptor calls =
        new FileSystemInterceptor(
            fs, (m, a) -> m.equals("statistics") ? Optional.of(answer) : Optional.empty());
    FuseMount mount = FuseMount.mount(calls.fs(), directory, settings("unmount-timeout = 300ms"));
    FileChannel open =
        FileChannel.open(
            directory.resolve("a"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);

    Future<Boolean> close =
        executor.submit(
            () -> {
              mount.close();
              return true;
            });

    try {
      assertThat(close.get(20, TimeUnit.SECONDS)).isTrue();
    } finally {
      answer.complete(Result.failed(Errno.EIO)); // else this process could not be killed
    }
    assertThatThrownBy(open::close).isInstanceOf(IOException.class);
  }

  @Test
  void replacesTheStaleMountOfAKilledProcess() throws Exception {
    Process served =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                MemoryMountLauncher.class.getName(),
                directory.toString())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader output =
        new BufferedReader(
            new InputStreamReader(served.getInputStream(), StandardCharsets.UTF_8))) {
      String line = output.readLine();
      while (line != null && !line.equals("mounted")) {
        line = output.readLine();
      }
      assertThat(line).isEqualTo("mounted");
      Files.createFile(directory.resolve("theirs"));
    } finally {
      served.destroyForcibly();
    }
    assertThat(served.waitFor(10, TimeUnit.SECONDS)).isTrue();
    assertThatThrownBy(() -> Files.createFile(directory.resolve("x")))
        .isInstanceOf(FileSystemException.class)
        .hasMessageContaining("endpoint is not connected");

    try (FuseMount mount = FuseMount.mount(fs, directory, settings(""))) {
      Files.createFile(mount.directory().resolve("ours"));
      assertThat(directory.resolve("theirs")).doesNotExist();
    }
    assertThat(ProcMountInfo.read().at(directory)).isEmpty();
  }

  @Test
  void mapsExceptionsToEio() throws IOException {
    FileSystemInterceptor broken =
        new FileSystemInterceptor(
            fs,
            (m, a) ->
                switch (m) {
                  case "makeDirectory" -> throw new IllegalStateException("planted: thrown");
                  case "makeSymlink" ->
                      Optional.of(
                          CompletableFuture.failedFuture(
                              new IllegalStateException("planted: failed stage")));
                  default -> Optional.empty();
                });
    try (FuseMount mount = FuseMount.mount(broken.fs(), directory, settings(""))) {
      Path d = mount.directory();
      assertThatThrownBy(() -> Files.createDirectory(d.resolve("x")))
          .hasMessageContaining("Input/output error");
      assertThatThrownBy(() -> Files.createSymbolicLink(d.resolve("x"), d))
          .hasMessageContaining("Input/output error");
      Files.writeString(d.resolve("a"), "still served");
    }
  }

  private FileSystemInterceptor delayingWrites(
      CompletableFuture<Void> asked, CompletableFuture<Result<Integer>> later) {
    return new FileSystemInterceptor(
        fs,
        (m, a) -> {
          if (m.equals("write")) {
            asked.complete(null);
            return Optional.of(later);
          }
          return Optional.empty();
        });
  }

  @Test
  void slowRequestDoesNotBlockOthers() throws Exception {
    CompletableFuture<Result<Integer>> later = new CompletableFuture<>();
    CompletableFuture<Void> asked = new CompletableFuture<>();
    FileSystemInterceptor slow = delayingWrites(asked, later);
    try (FuseMount mount = FuseMount.mount(slow.fs(), directory, settings("threads = 1"))) {
      Path d = mount.directory();
      Future<Path> write = executor.submit(() -> Files.write(d.resolve("a"), new byte[9]));
      asked.get(10, TimeUnit.SECONDS);

      for (int i = 0; i < 100; i++) {
        Files.createFile(d.resolve("f" + i));
      }

      assertThat(write.isDone()).isFalse();
      later.complete(Result.ok(9));
      write.get(10, TimeUnit.SECONDS);
    }
  }

  @Test
  void servesOtherFilesWhileMoreReadsThanSlotsAreStalled() throws Exception {
    int stalled = 100;
    try (FuseMount mount = FuseMount.mount(fs, directory, settings(""))) {
      for (int i = 0; i < stalled; i++) {
        Files.writeString(mount.directory().resolve("f" + i), "data" + i);
      }
      Files.writeString(mount.directory().resolve("healthy"), "other");
    }
    CompletableFuture<Void> osdReturns = new CompletableFuture<>();
    AtomicInteger reads = new AtomicInteger();
    FileSystemInterceptor offline =
        new FileSystemInterceptor(
            fs,
            (m, a) ->
                m.equals("read") && reads.incrementAndGet() <= stalled
                    ? Optional.of(
                        osdReturns.thenCompose(
                            none -> fs.read((long) a[0], (long) a[1], (MemorySegment) a[2])))
                    : Optional.empty());

    try (FuseMount mount = FuseMount.mount(offline.fs(), directory, settings("threads = 2"))) {
      List<Future<String>> readers = new ArrayList<>();
      try {
        for (int i = 0; i < stalled; i++) {
          // Direct reads also take the kernel's background slots.
          String read = "dd iflag=direct bs=4096 count=1 status=none if=f" + i;
          readers.add(executor.submit(() -> ShellCommandRunner.run(mount.directory(), read)));
        }
        TestConditionPoller.holds(
            "all reads arrive", Duration.ofSeconds(20), () -> reads.get() == stalled);

        assertThat(directory.toFile().list()).hasSize(stalled + 1);
        assertThat(directory.resolve("healthy")).hasContent("other");
        assertThat(Files.writeString(directory.resolve("new"), "x")).hasContent("x");
        assertThat(readers).noneMatch(Future::isDone);
      } finally {
        osdReturns.complete(null);
      }
      for (int i = 0; i < stalled; i++) {
        assertThat(readers.get(i).get()).isEqualTo("data" + i);
      }
    }
  }

  @Test
  void closeWaitsForARequestInFlight() throws Exception {
    CompletableFuture<Result<Integer>> later = new CompletableFuture<>();
    CompletableFuture<Void> asked = new CompletableFuture<>();
    FileSystemInterceptor slow = delayingWrites(asked, later);
    FuseMount mount = FuseMount.mount(slow.fs(), directory, settings(""));
    Future<Path> write = executor.submit(() -> Files.write(directory.resolve("a"), new byte[9]));
    asked.get(10, TimeUnit.SECONDS);
    Future<Boolean> close =
        executor.submit(
            () -> {
              mount.close();
              return true;
            });

    later.complete(Result.ok(9));

    write.get(10, TimeUnit.SECONDS);
    assertThat(close.get(20, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void closesThoughARequestNeverEnds() throws Exception {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    FileSystemInterceptor stuck =
        new FileSystemInterceptor(
            fs,
            (m, a) -> {
              if (m.equals("write")) {
                asked.complete(null);
                return Optional.of(new CompletableFuture<Result<Integer>>());
              }
              return Optional.empty();
            });
    FuseMount mount = FuseMount.mount(stuck.fs(), directory, settings("unmount-timeout = 300ms"));
    Future<Path> write = executor.submit(() -> Files.write(directory.resolve("a"), new byte[9]));
    asked.get(10, TimeUnit.SECONDS);

    mount.close();

    mount.onUnmounted().get(10, TimeUnit.SECONDS); // close() waits for it for only 900 ms
    assertThatThrownBy(() -> write.get(10, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class);
  }

  @Test
  void requestsWaitForAFreeBuffer() throws Exception {
    try (FuseMount mount =
        FuseMount.mount(
            MemoryFileSystem.on(executor), directory, settings("threads = 2\nrequests = 3"))) {
      Path d = mount.directory();
      Future<?>[] writers = new Future<?>[16];
      for (int i = 0; i < writers.length; i++) {
        Path p = d.resolve("f" + i);
        writers[i] =
            executor.submit(
                () -> {
                  for (int k = 0; k < 50; k++) {
                    Files.write(p, new byte[100_000]);
                  }
                  return p;
                });
      }
      for (Future<?> w : writers) {
        w.get(40, TimeUnit.SECONDS);
      }
      assertThat(Files.size(d.resolve("f7"))).isEqualTo(100_000);
    }
  }
}

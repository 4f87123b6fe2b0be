package io.troupe.fuse;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.memory.MemoryMountLauncher;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A strict mount on the real kernel. The test plays the other client, and sends the recalls. */
@Timeout(60)
@RequiresTestPrerequisite({TestPrerequisite.FUSE_DEVICE, TestPrerequisite.FUSERMOUNT})
final class KernelCoherenceTest {
  private static final Duration LIMIT = Duration.ofSeconds(15);
  private static final int BLOCK = 1 << 16;

  @TempDir Path root;

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final CompletableFuture<OuterCache> cache = new CompletableFuture<>();
  private volatile long nameNanos = Long.MAX_VALUE;
  private volatile long missNanos;
  private volatile FileSystemInterceptor.Interception interception =
      (method, arguments) -> Optional.empty();
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(
          fs,
          (method, arguments) ->
              method.equals("delegations")
                  ? Optional.of(new StubDelegations())
                  : interception.answer(method, arguments));
  private Optional<FuseMount> mount = Optional.empty();

  private final class StubDelegations implements Delegations {
    @Override
    public void takeFor(OuterCache outer) {
      cache.complete(outer);
    }

    @Override
    public boolean areTaken() {
      return true;
    }

    @Override
    public long validNanos(long directory, Name name, long inode) {
      return nameNanos;
    }

    @Override
    public long missesValidNanos(long directory) {
      return missNanos;
    }
  }

  @BeforeEach
  void mount() throws IOException {
    mount =
        Optional.of(
            FuseMount.mount(
                calls.fs(), root, MemoryMountLauncher.settings("v", "entry-timeout = 1h")));
    Files.createFile(root.resolve("f"));
  }

  @AfterEach
  void unmount() throws IOException {
    mount.orElseThrow().close();
  }

  private static <T> T value(CompletionStage<Result<T>> stage) {
    return stage.toCompletableFuture().join().orThrow();
  }

  private Attributes attributes(String name) {
    return value(fs.lookup(1, Name.of(name)));
  }

  private void appendAsOtherClient(byte[] data) {
    long handle = value(fs.open(attributes("f").inode(), false)).handle();
    value(fs.append(handle, MemorySegment.ofArray(data), false));
    value(fs.release(handle));
  }

  private void recall(Long... subjects) {
    cache.join().recalled(List.of(subjects), true).toCompletableFuture().join();
  }

  @Test
  void aReadSeesACompletedWriteAlthoughTheKernelDiscardsItsAttributes() throws IOException {
    appendAsOtherClient(new byte[] {1});
    try (FileChannel file = FileChannel.open(root.resolve("f"))) {
      assertThat(file.read(ByteBuffer.allocate(3), 0)).isEqualTo(1);
      appendAsOtherClient(new byte[] {2, 3});
      AtomicBoolean isFirst = new AtomicBoolean(true);
      interception =
          (method, arguments) -> {
            if (method.equals("getAttributes") && isFirst.getAndSet(false)) {
              recall((Long) arguments[0]);
            }
            return Optional.empty();
          };

      ByteBuffer read = ByteBuffer.allocate(3);
      assertThat(file.read(read, 0)).isEqualTo(3);
      assertThat(read.array()).containsExactly(1, 2, 3);
    }
  }

  @Test
  void everyByteThatStatCountsCanBeReadDuringAWrite() throws IOException {
    CompletableFuture<Void> stored = new CompletableFuture<>();
    CompletableFuture<Result<Integer>> answer = new CompletableFuture<>();
    interception =
        (method, arguments) -> {
          if (!method.equals("write")) {
            return Optional.empty();
          }
          value(fs.write((Long) arguments[0], 0, (MemorySegment) arguments[2], false));
          stored.complete(null);
          return Optional.of(answer);
        };
    try (FileChannel file = FileChannel.open(root.resolve("f"))) {
      var writer =
          CompletableFuture.supplyAsync(
              () ->
                  ShellCommandRunner.run(
                      root, "dd if=/dev/zero of=f count=1 conv=notrunc bs=" + BLOCK),
              task -> new Thread(task).start());
      try {
        stored.join();

        assertThat(file.size()).isEqualTo(BLOCK);
        assertThat(file.read(ByteBuffer.allocate(BLOCK), 0)).isEqualTo(BLOCK);
      } finally {
        answer.complete(Result.ok(BLOCK));
        writer.join();
      }
    }
  }

  @Test
  void anAppendAcrossPagesIsOneRequest() {
    appendAsOtherClient(new byte[100]);

    ShellCommandRunner.run(root, "dd if=/dev/zero bs=100000 count=1 >>f");

    assertThat(calls.calls("append")).isEqualTo(1);
  }

  @Test
  void aDirectAppendDoesNotOverwriteAnotherClients() {
    interception =
        (method, arguments) -> {
          if (method.equals("append") || method.equals("writeThrough")) {
            appendAsOtherClient(new byte[4096]);
          }
          return Optional.empty();
        };

    ShellCommandRunner.run(
        root, "dd if=/dev/zero of=f bs=4096 count=2 oflag=direct,append conv=notrunc");

    assertThat(attributes("f").sizeBytes()).isEqualTo(4 * 4096L);
  }

  @Test
  void directSynchronousWritesMayCarryTheirSyncs() {
    ShellCommandRunner.run(root, "dd if=/dev/zero of=f bs=4k count=2 oflag=direct,dsync");

    assertThat(calls.calls("writeBeforeSync")).isEqualTo(2);
    assertThat(calls.calls("fdatasync")).isEqualTo(2);
  }

  @Test
  void synchronousWritesAreSyncedBeforeTheyReturn() throws IOException {
    try (OutputStream out = Files.newOutputStream(root.resolve("f"), DSYNC)) {
      out.write(1);
      assertThat(calls.calls("fdatasync")).isOne();
    }
    try (OutputStream out = Files.newOutputStream(root.resolve("f"), SYNC)) {
      out.write(1);
      assertThat(calls.calls("fsync")).isOne();
    }
    assertThat(calls.calls("writeBeforeSync")).isEqualTo(2);
  }

  @Test
  void synchronousAppendsAreSynced() throws IOException {
    Files.write(root.resolve("f"), new byte[1], APPEND, DSYNC);
    assertThat(calls.calls("fdatasync")).isPositive();

    Files.write(root.resolve("f"), new byte[1], APPEND, SYNC);
    assertThat(calls.calls("fsync")).isPositive();
  }

  @Test
  void anAppendRemovesFileCapabilities() throws IOException {
    long inode = attributes("f").inode();
    value(fs.setXattr(inode, Name.of("security.capability"), new byte[20], XattrMode.SET));

    Files.write(root.resolve("f"), new byte[1], APPEND);

    assertThat(value(fs.listXattrs(inode))).isEmpty();
  }

  @Test
  void anotherHandleReadsWhatIsAppendedToItsCachedPage() throws IOException {
    try (FileChannel reader = FileChannel.open(root.resolve("f"), READ);
        FileChannel writer = FileChannel.open(root.resolve("f"), WRITE, APPEND)) {
      for (byte b = 1; b < 10; b++) {
        writer.write(ByteBuffer.wrap(new byte[] {b}));

        ByteBuffer read = ByteBuffer.allocate(1);
        reader.read(read);
        assertThat(read.get(0)).isEqualTo(b);
      }
    }
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.PYTHON)
  void aHandleThatAppendsCanBeMapped() {
    String script =
        "import mmap; f = open('f', 'a+b', 0); f.write(b'ab'); m = mmap.mmap(f.fileno(), 2); m[0] = 120; f.write(b'c'); m.flush()";

    assertThat(ShellCommandRunner.run(root, "python3 -c \"" + script + "\" && cat f"))
        .isEqualTo("xbc");
  }

  @Test
  void aWorkingDirectoryFollowsRenamesByAnotherClient() throws Exception {
    followsRenames();
  }

  @Test
  void aWorkingDirectoryWhoseNameHasExpiredFollowsToo() throws Exception {
    nameNanos = 0;
    followsRenames();
  }

  private void followsRenames() throws Exception {
    Path start = Files.createDirectory(root.resolve("d"));
    long other = value(fs.makeDirectory(1, Name.of("other"), 0755, Caller.ROOT)).inode();
    String odd = " a\\ '$b\n";
    Process program = new ProcessBuilder("cat").directory(start.toFile()).start();
    try {
      renameAsOtherClient(1, "d", other, odd);
      awaitDirectory(program, root.resolve("other").resolve(odd));

      renameAsOtherClient(other, odd, 1, "d");
      awaitDirectory(program, start);
    } finally {
      program.destroyForcibly().waitFor();
    }
  }

  private void renameAsOtherClient(long from, String name, long to, String newName) {
    value(fs.rename(from, Name.of(name), to, Name.of(newName), RenameMode.REPLACE));
    recall(
        DelegationCacheKeys.ofName(from, Name.of(name)),
        DelegationCacheKeys.ofName(to, Name.of(newName)));
  }

  private static void awaitDirectory(Process program, Path expected) {
    Path link = Path.of("/proc/" + program.pid() + "/cwd");
    TestConditionPoller.holds(
        "working directory " + expected,
        LIMIT,
        () -> Files.readSymbolicLink(link).equals(expected));
  }

  @Test
  void aMissingNameAppearsAfterItsRecall() {
    for (int i = 0; i < 50; i++) {
      String name = "n" + i;
      assertThat(root.resolve(name)).doesNotExist();
      assertThat(root.resolve("never")).doesNotExist();

      value(fs.makeDirectory(1, Name.of(name), 0755, Caller.ROOT));
      recall(DelegationCacheKeys.ofName(1, Name.of(name)));

      assertThat(root.resolve(name)).exists();
    }
  }

  @Test
  void aNameMissingFromAnOwnDirectoryIsCachedUntilTheDirectoryIsRecalled() {
    int[] linux =
        Stream.of(System.getProperty("os.version").split("\\D+", -1))
            .limit(2)
            .mapToInt(Integer::parseInt)
            .toArray();
    assumeTrue(Arrays.compare(linux, new int[] {6, 2}) >= 0, "needs Linux 6.2");
    nameNanos = 0;
    missNanos = Long.MAX_VALUE;
    recall(DelegationCacheKeys.ofName(1, Name.of("f"))); // or "lost" waits until f expires
    TestConditionPoller.holds(
        "the kernel answers a lookup itself",
        LIMIT,
        () -> {
          boolean isMissing = Files.notExists(root.resolve("never"));
          long before = calls.calls("lookup");
          return isMissing
              && Files.notExists(root.resolve("never"))
              && calls.calls("lookup") == before;
        });

    for (int i = 0; i < 10; i++) {
      String name = "n" + i;
      assertThat(root.resolve(name)).doesNotExist();
      assertThat(root.resolve("later" + i)).doesNotExist(); // the barrier expires only this name

      value(fs.makeDirectory(1, Name.of(name), 0755, Caller.ROOT));
      if (i % 2 == 0) {
        recall(1L);
      } else {
        cache.join().lost(0).toCompletableFuture().join();
      }

      assertThat(root.resolve(name)).exists();
    }
  }
}

package io.troupe.fuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.memory.MemoryMountLauncher;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests system calls on a real mount, with a file system that completes on the calling thread and
 * with one that completes on other threads.
 */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Timeout(60)
@RequiresTestPrerequisite({
  TestPrerequisite.FUSE_DEVICE,
  TestPrerequisite.FUSERMOUNT,
  TestPrerequisite.PYTHON
})
class MountedOperationsTest {
  @TempDir static Path directory;

  private static MemoryFileSystem fs = MemoryFileSystem.inline();
  private static List<FuseMount> mounts = new ArrayList<>();
  private static ExecutorService completions = Executors.newFixedThreadPool(3);

  private Path d = directory;
  private final ExecutorService executor = Executors.newFixedThreadPool(4);

  MountedOperationsTest(boolean completesOnOtherThreads) {
    assertThat(mounts).as("mounted, hop " + completesOnOtherThreads).hasSize(1);
  }

  @BeforeParameterizedClassInvocation
  static void mount(boolean completesOnOtherThreads) throws IOException {
    fs = completesOnOtherThreads ? MemoryFileSystem.on(completions) : MemoryFileSystem.inline();
    mounts.add(FuseMount.mount(fs, directory, MemoryMountLauncher.settings("test", "")));
  }

  @AfterParameterizedClassInvocation
  static void unmount() throws IOException {
    for (FuseMount m : mounts) {
      m.close();
      assertThat(m.onUnmounted()).isCompleted();
      assertThat(fs.openHandles()).isZero();
    }
    mounts.clear();
  }

  @AfterAll
  static void stopCompletions() {
    completions.shutdownNow();
  }

  @BeforeEach
  void makeDirectory() throws IOException {
    d = Files.createTempDirectory(directory, "t");
  }

  @AfterEach
  void stop() {
    executor.shutdownNow();
  }

  @Test
  void writesAndReadsBack() throws IOException {
    Files.writeString(d.resolve("a"), "hello");

    assertThat(Files.readString(d.resolve("a"))).isEqualTo("hello");
    assertThat(Files.size(d.resolve("a"))).isEqualTo(5);
    assertThat(ShellCommandRunner.run(d, "cat a")).isEqualTo("hello");
  }

  @Test
  void readsBackALargeFileAfterCacheEviction() throws IOException {
    byte[] block = new byte[3 << 20];
    new Random(7).nextBytes(block);
    try (FileChannel c =
        FileChannel.open(
            d.resolve("big"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (int i = 0; i < 20; i++) {
        assertThat(c.write(ByteBuffer.wrap(block))).isEqualTo(block.length);
      }
      c.force(true);
    }
    ShellCommandRunner.run(d, "dd if=big iflag=nocache count=0 status=none");

    assertThat(Files.size(d.resolve("big"))).isEqualTo(20L * block.length);
    try (FileChannel c = FileChannel.open(d.resolve("big"))) {
      ByteBuffer b = ByteBuffer.allocate(block.length);
      for (int i = 0; i < 20; i++) {
        b.clear();
        while (b.hasRemaining()) {
          assertThat(c.read(b)).isPositive();
        }
        assertThat(b.array()).isEqualTo(block);
      }
      b.clear();
      assertThat(c.read(b)).isEqualTo(-1);
    }
  }

  @Test
  void bypassesThePageCacheWithDirectIo() {
    ShellCommandRunner.run(d, "dd if=/dev/zero of=z bs=1M count=4 oflag=direct status=none");

    assertThat(ShellCommandRunner.run(d, "dd if=z bs=64k iflag=direct status=none | wc -c"))
        .isEqualTo(Integer.toString(4 << 20));
  }

  @Test
  void holesReadAsZeros() throws IOException {
    try (RandomAccessFile f = new RandomAccessFile(d.resolve("hole").toFile(), "rw")) {
      f.seek(1 << 20);
      f.write(1);
    }

    assertThat(Files.size(d.resolve("hole"))).isEqualTo((1 << 20) + 1);
    byte[] all = Files.readAllBytes(d.resolve("hole"));
    assertThat(all[12345]).isZero();
    assertThat(all[1 << 20]).isEqualTo((byte) 1);
  }

  @Test
  void holesTakeNoSpaceAndAreNotCopied() {
    ShellCommandRunner.run(
        d, "truncate -s 64M hole && printf x | dd of=hole bs=1M seek=20 conv=notrunc status=none");

    assertThat(Long.parseLong(ShellCommandRunner.run(d, "stat -c %b hole"))).isLessThan(4096);
    ShellCommandRunner.run(d, "cp hole copy && cmp hole copy");
    assertThat(Long.parseLong(ShellCommandRunner.run(d, "stat -c %b copy"))).isLessThan(4096);
    python(
        """
        import errno, os
        f = os.open("hole", os.O_RDONLY)
        assert os.lseek(f, 0, os.SEEK_HOLE) == 0
        data = os.lseek(f, 0, os.SEEK_DATA); assert 19 << 20 < data <= 20 << 20, data
        assert 20 << 20 < os.lseek(f, data, os.SEEK_HOLE) < 64 << 20
        try: os.lseek(f, 40 << 20, os.SEEK_DATA); assert False
        except OSError as e: assert e.errno == errno.ENXIO
        """);
  }

  @Test
  void growsByFallocateWithoutAWriteForEachBlock() {
    python(
        """
        import os
        f = os.open("allocated", os.O_RDWR | os.O_CREAT); os.write(f, b"kept")
        os.posix_fallocate(f, 0, 2)
        assert os.fstat(f).st_size == 4
        os.posix_fallocate(f, 2, 1 << 40)
        assert os.fstat(f).st_size == (1 << 40) + 2 == os.stat("allocated").st_size
        assert os.pread(f, 6, 0) == b"kept\\0\\0" and os.pread(f, 9, 1 << 40) == b"\\0\\0"
        """);
    ShellCommandRunner.run(d, "fallocate --keep-size --length 8K allocated");
    assertThat(ShellCommandRunner.run(d, "head -c 4 allocated")).isEqualTo("kept");
  }

  @Test
  void punchesHolesAndZeroesRanges() {
    ShellCommandRunner.run(
        d, "head -c 4M /dev/zero | tr '\\0' x >full; cp full zeroed; cp full moved");

    ShellCommandRunner.run(d, "fallocate --punch-hole --offset 1M --length 8M full");
    assertThat(ShellCommandRunner.run(d, "stat -c %s full; tr -d '\\0' <full | wc -c"))
        .isEqualTo("4194304\n1048576");
    ShellCommandRunner.run(d, "fallocate --zero-range --offset 10 --length 8M zeroed");
    assertThat(ShellCommandRunner.run(d, "stat -c %s zeroed; tr -d '\\0' <zeroed | wc -c"))
        .isEqualTo("8388618\n10");
    ShellCommandRunner.run(
        d, "fallocate --zero-range --keep-size --offset 4190000 --length 8M moved");
    assertThat(ShellCommandRunner.run(d, "stat -c %s moved; tr -d '\\0' <moved | wc -c"))
        .isEqualTo("4194304\n4190000");
    for (String moves : List.of("--collapse-range", "--insert-range")) {
      assertThat(
              ShellCommandRunner.run(d, "fallocate " + moves + " -o 1M -l 1M moved 2>&1 || true"))
          .contains("not supported");
    }
  }

  @Test
  void dirtyMappedPageIsNotAHole() {
    python(
        """
        import mmap, os
        f = os.open("mapped", os.O_RDWR | os.O_CREAT); os.ftruncate(f, 64 << 20)
        m = mmap.mmap(f, 64 << 20); g = os.open("mapped", os.O_RDONLY); m[30 << 20] = 7
        data = os.lseek(g, 0, os.SEEK_DATA); assert 29 << 20 < data <= 30 << 20, data
        assert os.lseek(g, data, os.SEEK_HOLE) > 30 << 20
        m[30 << 20] += 1; assert os.pread(g, 1, 30 << 20) == b"\\x08"
        """);
  }

  /** The test avoids stat and read until the end, because either would drop all pages. */
  @ParameterizedTest
  @ValueSource(ints = {1 << 20, 1_000_003})
  void evictsThePagesBehindASequentialWriterUntilTheFileIsRead(int writeBytes) {
    python(
        """
        import ctypes, mmap, os
        MIB = 1 << 20; step = %d
        f = os.open("stream%%d" %% step, os.O_RDWR | os.O_CREAT); os.ftruncate(f, 80 * MIB)
        m = mmap.mmap(f, 80 * MIB); address = ctypes.addressof(ctypes.c_char.from_buffer(m))
        def cached(first, end):
            pages = ctypes.create_string_buffer((end - first) * MIB // mmap.PAGESIZE)
            at, size = ctypes.c_void_p(address + first * MIB), ctypes.c_size_t((end - first) * MIB)
            assert ctypes.CDLL(None).mincore(at, size, pages) == 0
            return sum(page & 1 for page in pages.raw) / len(pages.raw)
        data = bytearray(os.urandom(40 * MIB))
        def stream(first, end):
            for at in range(first * MIB, end * MIB, step):
                os.pwrite(f, data[at:min(at + step, end * MIB)], at)
        for mib in range(44, 80, 2): os.pwrite(f, data[:MIB], mib * MIB)
        stream(0, 2)
        m[5] = data[5] = data[5] ^ 1
        stream(2, 20)
        assert cached(0, 16) == 0, cached(0, 16)
        assert cached(16, 20) > 0.99, cached(16, 20)
        assert cached(44, 80) > 0.45, cached(44, 80)
        assert m[5] == data[5], "the change through the mapping was lost"
        stream(20, 40)
        assert cached(16, 40) > 0.99, cached(16, 40)
        assert m[:40 * MIB] == data and os.pread(f, 40 * MIB, 0) == data
        """
            .formatted(writeBytes));
  }

  @Test
  void appendsAtTheEnd() {
    ShellCommandRunner.run(d, "echo one > log && echo two >> log && echo three >> log");

    assertThat(ShellCommandRunner.run(d, "cat log")).isEqualTo("one\ntwo\nthree");
  }

  @Test
  void truncatesUpAndDown() {
    ShellCommandRunner.run(d, "printf 0123456789 > t && truncate -s 4 t");
    assertThat(ShellCommandRunner.run(d, "cat t")).isEqualTo("0123");

    ShellCommandRunner.run(d, "truncate -s 8 t");
    assertThat(ShellCommandRunner.run(d, "od -An -c t | tr -d ' '")).isEqualTo("0123\\0\\0\\0\\0");

    ShellCommandRunner.run(d, ": > t");
    assertThat(ShellCommandRunner.run(d, "stat -c %s t")).isEqualTo("0");
  }

  @Test
  void birthTimeNeverChanges() throws IOException {
    long before = Instant.now().getEpochSecond();
    ShellCommandRunner.run(d, "echo > born");
    String born = ShellCommandRunner.run(d, "stat -c %W born");
    assertThat(Long.parseLong(born)).isBetween(before, Instant.now().getEpochSecond());

    ShellCommandRunner.run(
        d, "touch -d @5 born && chmod 600 born && echo >> born && mv born other");

    assertThat(ShellCommandRunner.run(d, "stat -c %W other")).isEqualTo(born);
  }

  @Test
  void hardLinksShareAnInode() throws IOException {
    Files.writeString(d.resolve("a"), "x");
    Files.createLink(d.resolve("b"), d.resolve("a"));

    assertThat(ShellCommandRunner.run(d, "stat -c '%h %i' a"))
        .isEqualTo(ShellCommandRunner.run(d, "stat -c '%h %i' b"));
    assertThat(Files.getAttribute(d.resolve("a"), "unix:nlink")).isEqualTo(2);

    Files.delete(d.resolve("a"));
    assertThat(Files.readString(d.resolve("b"))).isEqualTo("x");
    assertThat(Files.getAttribute(d.resolve("b"), "unix:nlink")).isEqualTo(1);
    assertThat(ShellCommandRunner.outcome(d, "ln . e").exitCode()).isNotZero();
  }

  @Test
  void anUnlinkedFileLivesAsLongAsItIsOpen() throws IOException {
    // A late RELEASE from an earlier test could free an inode and change the count.
    TestConditionPoller.holds(
        "no file is open", Duration.ofSeconds(20), () -> fs.openHandles() == 0);
    int before = fs.inodes();
    try (FileChannel c =
        FileChannel.open(
            d.resolve("u"),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      c.write(ByteBuffer.wrap(new byte[] {1, 2, 3}));
      Files.delete(d.resolve("u"));

      assertThat(ShellCommandRunner.run(d, "ls -A")).isEmpty();
      assertThat(c.size()).isEqualTo(3);
      c.write(ByteBuffer.wrap(new byte[] {4}));
      ByteBuffer b = ByteBuffer.allocate(8);
      assertThat(c.read(b, 0)).isEqualTo(4);
      assertThat(fs.inodes()).isEqualTo(before + 1);
    }
    ShellCommandRunner.run(d, "sync .");
    // The kernel sends RELEASE asynchronously after close; later requests queue behind it.
    while (fs.inodes() > before) {
      Thread.onSpinWait();
    }
  }

  @Test
  void removedOpenInodesKeepTheirAttributes() {
    String held =
        """
        import os, stat
        def shows(f, size):
            os.fchmod(f, 0o640) if size is None else None
            s = os.fstat(f)
            assert s.st_nlink == 0, s
            assert size is None or s.st_size == size, s
            assert size is not None or stat.S_IMODE(s.st_mode) == 0o640, s
        os.mkdir("d"); d = os.open("d", os.O_RDONLY); os.rmdir("d"); shows(d, None)
        os.utime(d, (1, 2)); assert os.fstat(d).st_mtime == 2
        assert os.listdir(d) == []
        os.mkfifo("p"); p = os.open("p", os.O_RDWR); os.unlink("p"); shows(p, None)
        open("f", "w").write("xyz"); f = os.open("f", os.O_PATH); os.unlink("f"); shows(f, 3)
        open("h", "w").close(); os.link("h", "i"); h = os.open("i", os.O_PATH)
        os.unlink("h"); os.unlink("i"); shows(h, 0)
        os.mkdir("e"); e = os.open("e", os.O_RDONLY); os.mkdir("g"); os.rename("g", "e"); shows(e, None)
        """;

    python(held);
  }

  private void python(String program) {
    assertThat(ShellCommandRunner.run(d, "python3 - <<'E' && echo done\n" + program + "E"))
        .isEqualTo("done");
  }

  /** Linux never passes such a lock to FUSE, so it cannot reach other mounts. */
  @Test
  void flockOnADirectoryExcludesProgramsOfTheSameMount() {
    assertThat(
            ShellCommandRunner.run(
                d, "flock . flock -n . true || echo refused; flock -n . echo free"))
        .isEqualTo("refused\nfree");
  }

  @Test
  void locksHoldBetweenProcessesAndEndWithThem() {
    python(
        """
        import errno, fcntl, os, signal, time
        f = open("f", "w+"); f.write("0123456789"); f.flush()
        def other(job):
            r, w = os.pipe(); pid = os.fork()
            if pid == 0:
                try: job(open("f", "r+")); os.write(w, b"got it")
                except OSError as e: os.write(w, errno.errorcode[e.errno].encode())
                os._exit(0)
            os.close(w); said = os.read(r, 99).decode(); os.waitpid(pid, 0); os.close(r)
            return said
        now = fcntl.LOCK_EX | fcntl.LOCK_NB
        fcntl.lockf(f, fcntl.LOCK_EX, 5, 0)
        assert other(lambda g: fcntl.lockf(g, now, 1, 4)) == "EAGAIN"
        assert other(lambda g: fcntl.lockf(g, now, 1, 5)) == "got it"
        fcntl.lockf(f, fcntl.LOCK_UN, 2, 0)
        assert other(lambda g: fcntl.lockf(g, now, 2, 0)) == "got it"
        assert other(lambda g: fcntl.flock(g, now)) == "got it"
        fcntl.flock(f, fcntl.LOCK_SH)
        assert other(lambda g: fcntl.flock(g, now)) == "EAGAIN"
        assert other(lambda g: fcntl.flock(g, fcntl.LOCK_SH | fcntl.LOCK_NB)) == "got it"
        def interrupted(g):
            signal.signal(signal.SIGALRM, lambda s, x: (_ for _ in ()).throw(OSError(errno.EINTR, "")))
            signal.setitimer(signal.ITIMER_REAL, 0.2)
            fcntl.flock(g, fcntl.LOCK_EX)
        assert other(interrupted) == "EINTR"
        open("f").close()
        assert other(lambda g: fcntl.lockf(g, now, 1, 4)) in ("got it", "EAGAIN")
        pid = os.fork()
        if pid == 0:
            g = open("f", "r+"); os.close(f.fileno()); fcntl.flock(g, fcntl.LOCK_EX); os._exit(7)
        time.sleep(0.2); assert os.waitpid(pid, os.WNOHANG) == (0, 0)
        f.close()
        assert os.waitpid(pid, 0)[1] >> 8 == 7
        """);
  }

  @Test
  void aLockIsFreeWhenItsFileIsClosed() {
    python(
        """
        import fcntl
        for i in range(300):
            with open("f", "w") as f:
                fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
                fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
        """);
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ROOT)
  void unprivilegedWriteClearsSetuidAndSetgid() {
    ShellCommandRunner.run(d, "chmod 777 . && touch s && chown 1234:1234 s && chmod 6777 s");
    String asUser = "setpriv --reuid 1234 --regid 1234 --clear-groups ";

    assertThat(ShellCommandRunner.run(d, asUser + "sh -c 'echo more >>s; stat -c %a s'"))
        .isEqualTo("777");
    assertThat(ShellCommandRunner.run(d, "chmod 6777 s; echo more >>s; stat -c %a s"))
        .isEqualTo("6777");
    assertThat(ShellCommandRunner.run(d, "chown 1234:1234 s; stat -c %a s")).isEqualTo("777");
    assertThat(ShellCommandRunner.run(d, "chmod 6777 s; chown -h +1234 s; stat -c %a s"))
        .isEqualTo("777");
    python(
        "import os; os.chmod('s', 0o6777); os.chown('s', -1, -1); "
            + "assert os.stat('s').st_mode == 0o100777, oct(os.stat('s').st_mode)\n");
  }

  @Test
  void resolvesSymbolicLinks() throws IOException {
    Files.writeString(d.resolve("a"), "x");
    Files.createSymbolicLink(d.resolve("s"), Path.of("a"));

    assertThat(Files.readSymbolicLink(d.resolve("s"))).isEqualTo(Path.of("a"));
    assertThat(Files.readString(d.resolve("s"))).isEqualTo("x");
    assertThat(ShellCommandRunner.run(d, "stat -c '%F %s' s")).isEqualTo("symbolic link 1");
  }

  @Test
  void listsManyEntriesOnceEach() throws IOException {
    Path many = Files.createDirectory(d.resolve("many"));
    for (int i = 0; i < 3000; i++) {
      Files.createFile(many.resolve("file-with-a-rather-long-name-" + i));
    }

    try (Stream<Path> list = Files.list(many)) {
      assertThat(list.distinct().count()).isEqualTo(3000);
    }
    assertThat(ShellCommandRunner.run(d, "ls many | sort -u | wc -l")).isEqualTo("3000");
    assertThat(ShellCommandRunner.run(d, "ls -la many | wc -l")).isEqualTo("3003");
    assertThat(ShellCommandRunner.run(d, "find many -type f | wc -l")).isEqualTo("3000");
  }

  @Test
  void removesWhileItLists() throws IOException {
    Path many = Files.createDirectory(d.resolve("rm"));
    for (int i = 0; i < 1000; i++) {
      Files.createFile(many.resolve("f" + i));
    }

    ShellCommandRunner.run(d, "rm -r rm");

    assertThat(many).doesNotExist();
  }

  @Test
  void dotDotIsTheParent() throws IOException {
    Files.createDirectories(d.resolve("x/y"));

    assertThat(ShellCommandRunner.run(d, "ls -ai x/y | awk '$2==\"..\" {print $1}'"))
        .isEqualTo(ShellCommandRunner.run(d, "stat -c %i x"));
  }

  @Test
  void directoriesCountTheirChildren() throws IOException {
    Files.createDirectories(d.resolve("x/y"));

    assertThat(ShellCommandRunner.run(d, "stat -c %h x")).isEqualTo("3");
    assertThatThrownBy(() -> Files.delete(d.resolve("x")))
        .isInstanceOf(DirectoryNotEmptyException.class);
    Files.delete(d.resolve("x/y"));
    assertThat(ShellCommandRunner.run(d, "stat -c %h x")).isEqualTo("2");
    Files.delete(d.resolve("x"));
  }

  @Test
  void renamesOverAFileAndKeepsTheOneThatIsOpen() throws IOException {
    Files.writeString(d.resolve("a"), "new");
    Files.writeString(d.resolve("b"), "old");
    try (FileChannel open = FileChannel.open(d.resolve("b"))) {
      Files.move(d.resolve("a"), d.resolve("b"), StandardCopyOption.ATOMIC_MOVE);

      assertThat(Files.readString(d.resolve("b"))).isEqualTo("new");
      ByteBuffer bytes = ByteBuffer.allocate(8);
      assertThat(open.read(bytes)).isEqualTo(3);
      assertThat(new String(bytes.array(), 0, 3, StandardCharsets.UTF_8)).isEqualTo("old");
    }
    assertThat(d.resolve("a")).doesNotExist();
  }

  @Test
  void renameFlagsProtectAndExchange() throws IOException {
    Files.writeString(d.resolve("a"), "A");
    Files.writeString(d.resolve("b"), "B");

    assertThat(RenameAt2Syscall.call(d.resolve("a"), d.resolve("b"), RenameAt2Syscall.NO_REPLACE))
        .isEqualTo(-17);
    assertThat(RenameAt2Syscall.call(d.resolve("a"), d.resolve("c"), RenameAt2Syscall.NO_REPLACE))
        .isZero();
    assertThat(RenameAt2Syscall.call(d.resolve("b"), d.resolve("c"), RenameAt2Syscall.EXCHANGE))
        .isZero();
    assertThat(Files.readString(d.resolve("b"))).isEqualTo("A");
    assertThat(Files.readString(d.resolve("c"))).isEqualTo("B");
    assertThat(RenameAt2Syscall.call(d.resolve("b"), d.resolve("none"), RenameAt2Syscall.EXCHANGE))
        .isEqualTo(-2);
    assertThat(RenameAt2Syscall.call(d.resolve("b"), d.resolve("c"), RenameAt2Syscall.WHITEOUT))
        .isEqualTo(-22);
  }

  @Test
  void exclusiveCreateFailsOnExistingFile() throws IOException {
    Files.createFile(d.resolve("a"));

    assertThatThrownBy(() -> Files.createFile(d.resolve("a")))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThatThrownBy(() -> Files.readString(d.resolve("none")))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void keepsModesOwnersAndTimes() throws IOException {
    Path a = Files.createFile(d.resolve("a"));
    Files.setPosixFilePermissions(a, PosixFilePermissions.fromString("rwxr-x--x"));
    Instant time = Instant.ofEpochSecond(1_000_000_000L, 123_456_789);
    Files.setLastModifiedTime(a, FileTime.from(time));

    assertThat(ShellCommandRunner.run(d, "stat -c '%a %Y' a")).isEqualTo("751 1000000000");
    assertThat(Files.getLastModifiedTime(a).toInstant()).isEqualTo(time);
    ShellCommandRunner.run(d, "touch -d 1960-01-02T03:04:05Z a");
    assertThat(Files.getLastModifiedTime(a).toInstant())
        .isEqualTo(Instant.parse("1960-01-02T03:04:05Z"));
    ShellCommandRunner.run(d, "touch a");
    assertThat(Files.getLastModifiedTime(a).toInstant()).isAfter(Instant.now().minusSeconds(10));
    if ("root".equals(System.getProperty("user.name"))) {
      ShellCommandRunner.run(d, "chown 1234:5678 a");
      assertThat(ShellCommandRunner.run(d, "stat -c '%u %g' a")).isEqualTo("1234 5678");
    }
  }

  @Test
  void keepsFifosAndNames() throws IOException {
    ShellCommandRunner.run(d, "mkfifo p");
    assertThat(ShellCommandRunner.run(d, "stat -c %F p")).isEqualTo("fifo");

    String name = "n".repeat(255);
    Files.createFile(d.resolve(name));
    assertThat(ShellCommandRunner.run(d, "ls " + name)).isEqualTo(name);
    assertThat(ShellCommandRunner.outcome(d, "touch n" + name).output())
        .contains("File name too long");
    ShellCommandRunner.run(d, "touch \"$(printf 'b\\377y')\"");
    assertThat(ShellCommandRunner.run(d, "ls | grep -a ^b | od -An -tx1")).isEqualTo("62 ff 79 0a");
  }

  @Test
  void keepsExtendedAttributes() throws IOException {
    Path a = Files.createFile(d.resolve("a"));
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(a, UserDefinedFileAttributeView.class);
    byte[] value = new byte[5000];
    new Random(1).nextBytes(value);
    view.write("k", ByteBuffer.wrap(value));
    view.write("empty", ByteBuffer.allocate(0));

    assertThat(view.list()).containsExactlyInAnyOrder("k", "empty");
    assertThat(view.size("k")).isEqualTo(5000);
    ByteBuffer read = ByteBuffer.allocate(5000);
    view.read("k", read);
    assertThat(read.array()).isEqualTo(value);
    assertThatThrownBy(() -> view.read("k", ByteBuffer.allocate(10)))
        .isInstanceOf(IOException.class);
    view.delete("k");
    assertThat(view.list()).containsExactly("empty");
    assertThatThrownBy(() -> view.size("k")).isInstanceOf(IOException.class);
  }

  @Test
  void describesEveryInode() throws IOException {
    Path a = Files.createFile(d.resolve("a"));
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(a, UserDefinedFileAttributeView.class);
    ByteBuffer info = ByteBuffer.allocate(view.size("troupe.info"));
    view.read("troupe.info", info);

    assertThat(new String(info.array(), StandardCharsets.UTF_8))
        .contains("inode=" + Files.getAttribute(a, "unix:ino"));
    assertThat(view.list()).isEmpty();
    assertThatThrownBy(() -> view.write("troupe.info", ByteBuffer.allocate(1)))
        .isInstanceOf(IOException.class);
  }

  @Test
  void reportsMountPropertiesWithoutHidingAStoredAttribute() throws IOException {
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(d, UserDefinedFileAttributeView.class);
    ByteBuffer value = ByteBuffer.allocate(64);

    view.write("troupe.mount", StandardCharsets.UTF_8.encode("mine"));
    view.read("troupe.mount", value);
    assertThat(StandardCharsets.UTF_8.decode(value.flip()).toString()).isEqualTo("mine");

    view.delete("troupe.mount");
    view.read("troupe.mount", value.clear());
    assertThat(StandardCharsets.UTF_8.decode(value.flip()).toString())
        .isEqualTo("strict=false restricted=false");
    assertThat(view.list()).isEmpty();
  }

  @Test
  void createsInParallel() throws Exception {
    List<Future<?>> all = new ArrayList<>();
    for (int t = 0; t < 4; t++) {
      int thread = t;
      all.add(
          executor.submit(
              () -> {
                for (int i = 0; i < 300; i++) {
                  Path p = d.resolve("f" + thread + "-" + i);
                  Files.writeString(p, p.toString());
                  if (i % 3 == 0) {
                    Files.delete(p);
                  }
                }
                return 0;
              }));
    }
    for (Future<?> f : all) {
      f.get(30, TimeUnit.SECONDS);
    }

    try (Stream<Path> list = Files.list(d)) {
      List<Path> paths = list.toList();
      assertThat(paths).hasSize(800);
      for (Path p : paths) {
        assertThat(Files.readString(p)).isEqualTo(p.toString());
      }
    }
  }

  @Test
  void reportsSpace() throws IOException {
    assertThat(Files.getFileStore(d).getTotalSpace()).isEqualTo(1L << 36);
    assertThat(ShellCommandRunner.run(d, "stat -f -c '%l' .")).isEqualTo("255");
  }

  @ParameterizedTest
  @ValueSource(strings = {":", "touch -d 2020-01-01 f"})
  void tarArchivesDataThatWasJustWrittenIntoAHole(String restoreTime) throws IOException {
    String archived =
        ShellCommandRunner.run(
            Files.createTempDirectory(d, "sparse"),
            """
            set -e; truncate -s 8M f; %1$s; test $(stat -c %%b f) = 0
            printf data | dd of=f bs=1M seek=2 conv=notrunc,fsync status=none; %1$s
            tar --sparse -cf - f | tar -xOf - | tr -d '\\0'
            """
                .formatted(restoreTime));

    assertThat(archived).isEqualTo("data");
  }

  /** The expected values are those of ext4. */
  @ParameterizedTest
  @RequiresTestPrerequisite({TestPrerequisite.ROOT, TestPrerequisite.ATTR, TestPrerequisite.PYTHON})
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0    | fallocate -l 9999 f                              | 6777
          0    | dd if=/dev/zero of=f count=1 conv=notrunc        | 6777
          0    | python3 -c "import os; os.chown('f', -1, -1)"    | 777
          1235 | fallocate -l 9999 f                              | 777
          1234 | python3 -c "import os; os.chown('f', -1, -1)"    | 777
          1235 | python3 -c "import os; os.chown('f', -1, -1)"    | 6777
          """)
  void changesOfAFileWithACapabilityClearSetuidAsOnALocalDisk(int uid, String command, String mode)
      throws IOException {
    ShellCommandRunner.run(
        d,
        "chmod 755 . && echo x >f && chown 1234:1234 f && chmod 6777 f && setfattr -n security.capability"
            + " -v 0x0000000200200000000000000000000000000000 f");

    ShellCommandRunner.outcome(
        d,
        "PATH=/usr/bin:/bin setpriv --reuid %d --regid %d --clear-groups %s"
            .formatted(uid, uid, command));

    assertThat(ShellCommandRunner.run(d, "stat -c %a f")).isEqualTo(mode);
  }
}

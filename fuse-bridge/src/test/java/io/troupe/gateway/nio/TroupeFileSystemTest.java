package io.troupe.gateway.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.testkit.DifferentialFileSystemFuzzer;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.NotLinkException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TroupeFileSystemTest {
  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private final TroupeFileSystem fs = InMemoryNioFixture.open(memory, 022);
  private final Path root = fs.getPath("/");

  @TempDir Path local;

  @Test
  void behavesLikeALocalFileSystem() throws IOException {
    int umask = InMemoryNioFixture.umaskOf(local);
    SeededSimulationRunner.each(
        10,
        seed -> {
          try (var executor = Executors.newSingleThreadExecutor()) {
            MemoryFileSystem tested = MemoryFileSystem.on(executor);
            TroupeFileSystem volume = InMemoryNioFixture.open(tested, umask);
            Path mirror = Files.createDirectories(local.resolve("seed-" + seed).resolve("model"));
            DifferentialFileSystemFuzzer.run(
                Files.createDirectory(volume.getPath("/model")), mirror, seed, 600);
            volume.close();
            assertThat(tested.openHandles()).isZero();
          }
        });
  }

  @Test
  void pipelinedChannelWritesKeepTheirOrderWithOtherCalls() throws IOException {
    byte[] expected = new byte[7 << 20];
    new Random(1).nextBytes(expected);
    try (var executor = Executors.newSingleThreadExecutor();
        TroupeFileSystem volume = InMemoryNioFixture.open(MemoryFileSystem.on(executor), 022)) {
      Path file = volume.getPath("/large");
      try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
        channel.write(ByteBuffer.wrap(expected, 0, 4 << 20));
        channel.write(ByteBuffer.wrap(expected, 4 << 20, 1 << 20));
        assertThat(Files.size(file)).isEqualTo(5 << 20);
        channel.write(ByteBuffer.allocateDirect(2 << 20).put(expected, 5 << 20, 2 << 20).flip());
        expected[expected.length - 1]++;
        channel.write(ByteBuffer.wrap(expected, expected.length - 1, 1), expected.length - 1);
      }

      assertThat(Arrays.mismatch(Files.readAllBytes(file), expected)).isEqualTo(-1);
    }
  }

  @Test
  void aTruncatingOpenWaitsForPipelinedWrites() throws Exception {
    assertWaitsForPipelinedWrite(
        file -> {
          Files.newByteChannel(file, WRITE, TRUNCATE_EXISTING).close();
          return file;
        });
  }

  @Test
  void settingTheModificationTimeWaitsForPipelinedWrites() throws Exception {
    assertWaitsForPipelinedWrite(file -> Files.setLastModifiedTime(file, FileTime.fromMillis(1)));
  }

  @Test
  void aMoveWaitsForPipelinedWrites() throws Exception {
    assertWaitsForPipelinedWrite(file -> Files.move(file, file.resolveSibling("complete")));
  }

  private interface PathCall {
    Path call(Path file) throws IOException;
  }

  /** All requests but the one write run inline, so the caller can wait for nothing else. */
  private static void assertWaitsForPipelinedWrite(PathCall call) throws Exception {
    AtomicBoolean holdsNext = new AtomicBoolean();
    List<Runnable> held = new ArrayList<>();
    Executor executor =
        request -> {
          if (holdsNext.getAndSet(false)) {
            held.add(request);
          } else {
            request.run();
          }
        };
    try (TroupeFileSystem volume = InMemoryNioFixture.open(MemoryFileSystem.on(executor), 022);
        FileChannel channel = FileChannel.open(volume.getPath("/large"), CREATE, WRITE)) {
      channel.write(ByteBuffer.allocate(4 << 20));
      holdsNext.set(true);
      channel.write(ByteBuffer.allocate(1));
      FutureTask<Path> task = new FutureTask<>(() -> call.call(volume.getPath("/large")));

      Thread caller = Thread.ofPlatform().start(task);
      while (!task.isDone() && caller.getState() != Thread.State.WAITING) {
        Thread.onSpinWait();
      }
      boolean hasOvertaken = task.isDone();
      held.forEach(Runnable::run);

      assertThat(task.get()).isNotNull();
      assertThat(hasOvertaken).isFalse();
    }
  }

  @Test
  void listsADirectoryPageByPage() throws IOException {
    for (int i = 0; i < 1300; i++) {
      Files.createFile(root.resolve("f" + i));
    }

    try (Stream<Path> names = Files.list(root)) {
      assertThat(names.distinct().count()).isEqualTo(1300);
    }
    try (DirectoryStream<Path> names = Files.newDirectoryStream(root, "f12{5,6}?")) {
      assertThat(names).hasSize(20);
      assertThatThrownBy(names::iterator).isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void aNameOfAnyBytesCanBeReached() throws IOException {
    Path odd = TroupePath.of(fs, new byte[] {'/', 'a', (byte) 0xFF, (byte) 0xC3});
    Files.writeString(odd, "odd");

    try (Stream<Path> names = Files.list(root)) {
      String listed = names.findFirst().orElseThrow().toString();
      assertThat(Files.readString(fs.getPath(listed))).isEqualTo("odd");
    }
    Files.delete(odd);
  }

  @Test
  void failuresAreThoseOfTheJdk() throws IOException {
    Path file = Files.createFile(root.resolve("file"));
    Path loop = Files.createSymbolicLink(root.resolve("loop"), fs.getPath("loop"));

    assertThatThrownBy(() -> Files.newDirectoryStream(file))
        .isInstanceOf(NotDirectoryException.class);
    assertThatThrownBy(() -> Files.readSymbolicLink(file)).isInstanceOf(NotLinkException.class);
    assertThatThrownBy(() -> Files.size(loop))
        .isInstanceOf(FileSystemException.class)
        .hasMessageContaining("symbolic links");
    assertThatThrownBy(() -> Files.readString(root)).hasMessageContaining("Is a directory");
    assertThatThrownBy(() -> Files.createLink(root.resolve("other"), root))
        .isInstanceOf(AccessDeniedException.class);
    assertThatThrownBy(() -> Files.createDirectory(root))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(Files.isExecutable(file)).isFalse();
    assertThat(Files.isWritable(file)).isTrue();
    assertThat(Files.exists(loop)).isFalse();
    assertThat(Files.exists(loop, LinkOption.NOFOLLOW_LINKS)).isTrue();
    assertThatThrownBy(fs::newWatchService).isInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void newFilesGetTheConfiguredOwnerAndUmask() throws IOException {
    Path made = Files.createDirectory(root.resolve("d"));
    Path own =
        Files.createFile(
            root.resolve("f"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx-w----")));

    assertThat(Files.readAttributes(made, "unix:mode,uid,gid"))
        .containsEntry("mode", 040755)
        .containsEntry("uid", 7)
        .containsEntry("gid", 8);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own)))
        .isEqualTo("rwx------");
    Files.setOwner(own, fs.getUserPrincipalLookupService().lookupPrincipalByName("1000"));
    assertThat(Files.getOwner(own).getName()).isEqualTo("1000");
  }

  @Test
  void storesUserXattrs() throws IOException {
    Path file = Files.createFile(root.resolve("f"));
    UserDefinedFileAttributeView view =
        Files.getFileAttributeView(file, UserDefinedFileAttributeView.class);

    view.write("mime", UTF_8.encode("text/plain"));
    Files.setAttribute(file, "user:b", new byte[] {1});

    assertThat(view.list()).containsExactlyInAnyOrder("mime", "b");
    ByteBuffer read = ByteBuffer.allocate(view.size("mime"));
    view.read("mime", read);
    assertThat(UTF_8.decode(read.flip()).toString()).isEqualTo("text/plain");
    assertThatThrownBy(() -> view.read("mime", ByteBuffer.allocate(3)))
        .isInstanceOf(FileSystemException.class);
    view.delete("mime");
    assertThat(Files.readAttributes(file, "user:*")).containsOnlyKeys("b");
  }

  @Test
  void channelHonoursItsOpenOptions() throws IOException {
    Path file = root.resolve("f");
    try (FileChannel c = FileChannel.open(file, READ, WRITE, CREATE_NEW, DELETE_ON_CLOSE)) {
      assertThat(c.write(UTF_8.encode("0123456789"))).isEqualTo(10);
      assertThat(c.read(ByteBuffer.allocate(1))).isEqualTo(-1);
      assertThat(c.read(ByteBuffer.allocate(20), 4)).isEqualTo(6);
      assertThat(c.transferTo(2, 100, FileChannel.open(root.resolve("g"), CREATE, WRITE)))
          .isEqualTo(8);
    }
    assertThat(Files.exists(file)).isFalse();
    assertThat(Files.readString(root.resolve("g"))).isEqualTo("23456789");
    try (FileChannel c = FileChannel.open(root.resolve("g"))) {
      assertThatThrownBy(() -> c.write(ByteBuffer.allocate(1)))
          .isInstanceOf(NonWritableChannelException.class);
    }
    assertThatThrownBy(() -> Files.newByteChannel(root.resolve("g"), CREATE_NEW, WRITE))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  @Test
  void locksExcludeOtherChannelsOfTheProcess() throws IOException {
    Path file = Files.createFile(root.resolve("f"));
    try (FileChannel one = FileChannel.open(file, WRITE);
        FileChannel other = FileChannel.open(file, WRITE)) {
      FileLock lock = one.lock(0, 10, false);

      assertThatThrownBy(() -> other.tryLock(9, 1, false))
          .isInstanceOf(OverlappingFileLockException.class);
      assertThat(other.tryLock(10, 5, false).isValid()).isTrue();
      lock.release();
      assertThat(lock.isValid()).isFalse();
      assertThat(other.tryLock(0, 10, false).isValid()).isTrue();
    }
    try (FileChannel again = FileChannel.open(file, WRITE)) {
      assertThat(again.tryLock()).isNotNull();
    }
  }

  @Test
  void closingAnAsynchronousChannelFreesTheRangeOfAQueuedLock() throws IOException {
    Path file = Files.createFile(root.resolve("f"));
    NioOpenMode mode = NioOpenMode.of(Set.of(WRITE));
    List<Runnable> queued = new ArrayList<>();
    var channel =
        new TroupeAsyncFileChannel(fs.open(TroupePath.of(file), mode, 0), mode, queued::add);
    var pending = channel.lock();

    channel.close();

    try (FileChannel again = FileChannel.open(file, WRITE)) {
      assertThat(again.tryLock()).isNotNull();
    }
    queued.forEach(Runnable::run);
    assertThatThrownBy(() -> pending.get()).hasCauseInstanceOf(ClosedChannelException.class);
  }

  @Test
  void closingAChannelFailsItsBlockedLockCall() throws Exception {
    Path file = Files.createFile(root.resolve("f"));
    LockOwner other = new LockOwner(0, 2, false);
    CompletableFuture<Object> waits;
    long inode;
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      inode = ((TroupeFileChannel) channel).inode();
      assertThat(memory.locks().lock(inode, new Lock(other, 0, true, 0, 9, 1), false, 0))
          .isCompletedWithValue(Result.ok(false));
      waits =
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  return channel.lock();
                } catch (IOException e) {
                  return e;
                }
              });
    }
    assertThat(waits.get(30, TimeUnit.SECONDS)).isInstanceOf(ClosedChannelException.class);

    assertThat(memory.locks().unlock(inode, other, 0, 9)).isCompleted();
    try (FileChannel again = FileChannel.open(file, WRITE)) {
      assertThat(again.tryLock()).isNotNull();
    }
  }

  /** No temporary copy remains, and no existing file is lost. */
  @Test
  void aCopyThatFailsLeavesTheTargetAlone() throws IOException {
    Path full = Files.createDirectories(root.resolve("full/of"));
    Path file = Files.writeString(root.resolve("file"), "new");

    assertThatThrownBy(
            () -> Files.copy(file, full.getParent(), StandardCopyOption.REPLACE_EXISTING))
        .isInstanceOf(FileSystemException.class);

    try (Stream<Path> all = Files.walk(root)) {
      assertThat(all.map(Path::toString))
          .containsExactlyInAnyOrder("/", "/full", "/full/of", "/file");
    }
  }

  @Test
  void closeClosesOpenFiles() throws IOException {
    OutputStream out = Files.newOutputStream(root.resolve("f"));
    out.write(new byte[100_000]);
    FileChannel channel = FileChannel.open(root.resolve("f"));

    fs.close();
    fs.close();

    assertThat(memory.openHandles()).isZero();
    assertThatThrownBy(() -> channel.size()).isInstanceOf(ClosedChannelException.class);
    assertThatThrownBy(() -> out.write(1)).isInstanceOf(ClosedChannelException.class);
    assertThatThrownBy(() -> Files.exists(root)).isInstanceOf(ClosedFileSystemException.class);
    try (TroupeFileSystem again = InMemoryNioFixture.open(memory, 0)) {
      assertThat(Files.size(again.getPath("/f"))).isEqualTo(100_000);
    }
  }

  @Test
  void movesToAnotherVolumeWithAllAttributes() throws IOException {
    TroupeFileSystem other = InMemoryNioFixture.open();
    Path file = Files.writeString(root.resolve("f"), "text");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw--w--w-"));
    Files.setAttribute(file, "user:a", new byte[] {1});

    Path moved = Files.move(file, other.getPath("/g"));

    assertThat(Files.readString(moved)).isEqualTo("text");
    assertThat(Files.getPosixFilePermissions(moved))
        .isEqualTo(PosixFilePermissions.fromString("rw--w--w-"));
    assertThat(Files.getAttribute(moved, "user:a")).isEqualTo(new byte[] {1});
    assertThatThrownBy(() -> Files.size(file)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void aMoveOntoItselfThroughASecondFileSystemKeepsTheFile() throws IOException {
    Path file = Files.writeString(root.resolve("f"), "text");

    Files.move(
        file,
        InMemoryNioFixture.open(memory, 022).getPath("/f"),
        StandardCopyOption.REPLACE_EXISTING);

    assertThat(Files.readString(file)).isEqualTo("text");
  }

  @Test
  void reportsSpace() throws IOException {
    FileStore store = Files.getFileStore(root);

    assertThat(store.getTotalSpace())
        .isEqualTo(memory.statistics().toCompletableFuture().join().orThrow().totalBytes());
    assertThat(store.getUsableSpace()).isPositive();
    assertThat(fs.getFileStores()).isEqualTo(List.of(store));
    assertThat(store.supportsFileAttributeView("posix")).isTrue();
  }
}

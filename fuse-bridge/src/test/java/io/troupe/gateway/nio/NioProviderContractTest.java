package io.troupe.gateway.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs each test on the JDK's own file system and on a volume. */
final class NioProviderContractTest {
  enum Provider {
    JDK,
    TROUPE
  }

  private final TroupeFileSystem volume = InMemoryNioFixture.open();

  @TempDir Path local;

  private Path root(Provider provider) {
    return provider == Provider.JDK ? local : volume.getPath("/");
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void transferFromBeyondTheEndGrowsTheFile(Provider provider) throws IOException {
    Path file = root(provider).resolve("f");
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE);
        var source = Channels.newChannel(new ByteArrayInputStream(new byte[] {1, 2}))) {
      assertThat(channel.transferFrom(source, 3, 100)).isEqualTo(2);
      assertThat(channel.position()).isZero();
    }

    assertThat(Files.readAllBytes(file)).isEqualTo(new byte[] {0, 0, 0, 1, 2});
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void streamsAcceptRepeatedOptions(Provider provider) throws IOException {
    Path file = root(provider).resolve("f");
    try (OutputStream out = Files.newOutputStream(file, CREATE, CREATE)) {
      out.write(7);
    }

    try (InputStream in = Files.newInputStream(file, READ, READ)) {
      assertThat(in.read()).isEqualTo(7);
    }
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void temporaryFilesTakeExplicitPermissions(Provider provider) throws IOException {
    var permissions = PosixFilePermissions.fromString("rwx------");
    var attribute = PosixFilePermissions.asFileAttribute(permissions);

    Path directory = Files.createTempDirectory(root(provider), "d", attribute);
    Path file = Files.createTempFile(directory, "f", "", attribute);

    assertThat(Files.getPosixFilePermissions(directory)).isEqualTo(permissions);
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(permissions);
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void patternsMatchPaths(Provider provider) {
    var fs = root(provider).getFileSystem();
    PathMatcher glob = fs.getPathMatcher("glob:**/[a-c]*.{txt,md}");

    assertThat(glob.matches(fs.getPath("/x/y/b1.md"))).isTrue();
    assertThat(glob.matches(fs.getPath("/x/b/1.md"))).isFalse();
    assertThat(fs.getPathMatcher("regex:a+").matches(fs.getPath("aa"))).isTrue();
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void aDirectoryCanBeForcedButNotReadOrWritten(Provider provider) throws IOException {
    Path directory = root(provider);
    try (FileChannel channel = FileChannel.open(directory, READ)) {
      channel.force(true);

      assertThat(channel.size()).isEqualTo(Files.size(directory));
      assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(1)))
          .isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> FileChannel.open(directory, WRITE)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void anAsynchronousChannelReadsAndWrites(Provider provider) throws Exception {
    Path file = root(provider).resolve("f");
    ByteBuffer read = ByteBuffer.allocate(10);
    try (var channel = AsynchronousFileChannel.open(file, CREATE, READ, WRITE)) {
      assertThat(channel.write(UTF_8.encode("text"), 2).get()).isEqualTo(4);
      channel.truncate(5).force(true);

      assertThat(channel.size()).isEqualTo(5);
      assertThat(channel.read(read, 2).get()).isEqualTo(3);
      assertThat(channel.read(read, 5).get()).isEqualTo(-1);
    }
    assertThat(UTF_8.decode(read.flip()).toString()).isEqualTo("tex");
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void anAsynchronousChannelRejectsInvalidCalls(Provider provider) throws IOException {
    Path file = Files.createFile(root(provider).resolve("f"));
    ByteBuffer buffer = ByteBuffer.allocate(1);
    var channel = AsynchronousFileChannel.open(file);
    try (channel) {
      assertThatThrownBy(() -> channel.write(buffer, 0).get())
          .isInstanceOf(NonWritableChannelException.class);
      assertThatThrownBy(() -> channel.read(buffer, -1).get())
          .isInstanceOf(IllegalArgumentException.class);
    }

    assertThatThrownBy(() -> channel.read(buffer, 0).get())
        .hasCauseInstanceOf(ClosedChannelException.class);
    assertThatThrownBy(() -> AsynchronousFileChannel.open(file, APPEND))
        .isInstanceOf(UnsupportedOperationException.class);
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void anAsynchronousChannelOwnsItsLocks(Provider provider) throws Exception {
    Path file = root(provider).resolve("f");
    FileLock lock;
    try (var executor = Executors.newSingleThreadExecutor();
        var channel = AsynchronousFileChannel.open(file, Set.of(CREATE, WRITE), executor)) {
      channel.lock().get().release();
      lock = channel.lock(0, 10, false).get();

      assertThat(lock.acquiredBy()).isSameAs(channel);
      assertThatThrownBy(() -> channel.lock(9, 1, false).get())
          .isInstanceOf(OverlappingFileLockException.class);
    }
    assertThat(lock.isValid()).isFalse();
  }

  @ParameterizedTest
  @EnumSource(Provider.class)
  void theLargestSkipStopsAtTheEndOfTheFile(Provider provider) throws IOException {
    Path file = Files.write(root(provider).resolve("f"), new byte[] {1, 2, 3});
    try (InputStream in = Files.newInputStream(file)) {
      assertThat(in.read()).isEqualTo(1);

      assertThat(in.skip(Long.MAX_VALUE)).isEqualTo(2);
      assertThat(in.read()).isEqualTo(-1);
    }
  }
}

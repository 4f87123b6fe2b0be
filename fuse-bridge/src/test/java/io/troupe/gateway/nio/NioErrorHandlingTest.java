package io.troupe.gateway.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How the provider handles failures that a single local directory cannot produce. */
final class NioErrorHandlingTest {
  private final MemoryFileSystem memory = MemoryFileSystem.inline();

  /** The root of a volume on which the matching calls of a method fail. */
  private Path refusing(String method, Errno errno, Predicate<Object[]> matches) {
    Object failure = CompletableFuture.completedFuture(Result.failed(errno));
    FileSystemInterceptor.Interception refusal =
        (called, arguments) ->
            Optional.of(failure).filter(f -> called.equals(method) && matches.test(arguments));
    return InMemoryNioFixture.open(new FileSystemInterceptor(memory, refusal).fs(), 022)
        .getPath("/");
  }

  private Path refusing(String method, Errno errno) {
    return refusing(method, errno, arguments -> true);
  }

  @Test
  void forcingADirectoryReportsAFailedSync() throws IOException {
    try (FileChannel channel = FileChannel.open(refusing("fsyncDirectory", Errno.EIO))) {
      assertThatThrownBy(() -> channel.force(true)).hasMessageContaining("Input/output error");
    }
  }

  /** Treats every directory as if it had its own quota. */
  private Path refusingRenamesBetweenDirectories() {
    return refusing("rename", Errno.EXDEV, arguments -> !arguments[0].equals(arguments[2]));
  }

  @Test
  void aMoveAcrossAQuotaBoundaryCopies() throws IOException {
    Path root = refusingRenamesBetweenDirectories();
    Path target = Files.createDirectory(root.resolve("quota")).resolve("f");
    Path source = Files.writeString(root.resolve("f"), "first");
    Files.setLastModifiedTime(source, FileTime.fromMillis(1000));

    assertThatThrownBy(() -> Files.move(source, target, ATOMIC_MOVE))
        .isInstanceOf(AtomicMoveNotSupportedException.class);
    Files.move(source, target);
    assertThat(Files.getLastModifiedTime(target).toMillis()).isEqualTo(1000);

    Files.writeString(source, "second");
    assertThatThrownBy(() -> Files.move(source, target))
        .isInstanceOf(FileAlreadyExistsException.class);
    Files.move(source, target, REPLACE_EXISTING);

    assertThat(Files.readString(target)).isEqualTo("second");
    try (Stream<Path> all = Files.walk(root)) {
      assertThat(all.map(Path::toString)).containsExactly("/", "/quota", "/quota/f");
    }
  }

  @Test
  void onlyAnEmptyDirectoryMovesAcrossAQuotaBoundary() throws IOException {
    Path root = refusingRenamesBetweenDirectories();
    Path target = Files.createDirectory(root.resolve("quota")).resolve("d");
    Path empty = Files.createDirectories(root.resolve("full/empty"));

    assertThatThrownBy(() -> Files.move(root.resolve("full"), target))
        .isInstanceOf(DirectoryNotEmptyException.class);
    assertThat(Files.isDirectory(Files.move(empty, target))).isTrue();
  }

  @Test
  void aHardLinkCannotLeadToAnotherVolume() throws IOException {
    Path namesake = Files.createFile(InMemoryNioFixture.open().getPath("/f"));
    Path other = Files.createFile(InMemoryNioFixture.open().getPath("/f"));

    assertThatThrownBy(() -> Files.createLink(namesake.resolveSibling("link"), other))
        .hasMessageContaining("cross-device");
  }

  @Test
  void aCopySkipsARefusedOwnerAndDropsSetUserId() throws IOException {
    Path root =
        refusing("setAttributes", Errno.EPERM, a -> ((AttributeChange) a[1]).uid().isPresent());
    Path source = Files.writeString(root.resolve("f"), "text");
    Files.setAttribute(source, "unix:mode", 04750);
    Files.setLastModifiedTime(source, FileTime.fromMillis(1000));

    Path copy = Files.copy(source, root.resolve("copy"), COPY_ATTRIBUTES);

    assertThat(Files.getAttribute(copy, "unix:mode")).isEqualTo(0100750);
    assertThat(Files.getLastModifiedTime(copy).toMillis()).isEqualTo(1000);
  }

  @Test
  void aCopySkipsARefusedExtendedAttribute() throws IOException {
    Path source = Files.writeString(InMemoryNioFixture.open().getPath("/f"), "text");
    Files.setAttribute(source, "user:a", new byte[] {1});

    Path copy = Files.copy(source, refusing("setXattr", Errno.EPERM).resolve("f"), COPY_ATTRIBUTES);

    assertThat(Files.readString(copy)).isEqualTo("text");
  }

  @Test
  void aFailedMoveReportsItsCauseAndKeepsTheSource() throws IOException {
    Path source = Files.writeString(InMemoryNioFixture.open().getPath("/f"), "text");
    Path full = refusing("create", Errno.EDQUOT).resolve("f");
    Path unsynced = refusing("fsync", Errno.EIO).resolve("f");

    assertThatThrownBy(() -> Files.move(source, full)).hasMessageContaining("quota exceeded");
    assertThatThrownBy(() -> Files.move(source, unsynced)).hasMessageContaining("Input/output");
    assertThat(Files.exists(unsynced)).isFalse();
    assertThat(Files.readString(source)).isEqualTo("text");
  }

  @Test
  void aMoveKeepsTheSourceUntilTheNewNameIsDurable() throws IOException {
    Path source = Files.writeString(InMemoryNioFixture.open().getPath("/f"), "text");
    Path target = refusing("fsyncDirectory", Errno.EIO).resolve("f");

    assertThatThrownBy(() -> Files.move(source, target)).hasMessageContaining("Input/output");
    assertThat(Files.readString(source)).isEqualTo("text");
  }

  @Test
  void accessChecksOfAnUnrestrictedKeyDoNotAskTheCluster() {
    assertThat(Files.isWritable(refusing("mayOpen", Errno.EIO))).isTrue();
  }
}

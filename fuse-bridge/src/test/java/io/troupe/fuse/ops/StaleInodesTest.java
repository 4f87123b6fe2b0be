package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.FuseInvalidateInodeNotification;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseSetAttrRequest;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.testkit.TestConditionPoller;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a missing inode gives ESTALE, and only a missing name ENOENT. */
@Timeout(30)
class StaleInodesTest {
  private static final KernelCacheTimeout SECOND = new KernelCacheTimeout(1, 0);
  private static final int ESTALE = -Errno.ESTALE.code();
  private static final int ENOENT = -Errno.ENOENT.code();
  private static final long GONE = 77;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();

  /** Like the cluster, returns ENOENT for missing inodes as well as missing names. */
  private final FileSystemInterceptor cluster =
      new FileSystemInterceptor(
          memory,
          (method, arguments) ->
              arguments.length > 0 && arguments[0].equals(GONE)
                  ? Optional.of(CompletableFuture.completedFuture(Result.failed(Errno.ENOENT)))
                  : Optional.empty());

  @AutoClose
  private final FakeFuseKernel kernel =
      new FakeFuseKernel(
          new FuseOperationDispatcher(
              cluster.fs(),
              new KernelCachePolicy(SECOND, SECOND, KernelCacheTimeout.NONE, true, true),
              () -> Instant.EPOCH,
              true));

  private int errorOf(int opcode, Object... parts) {
    return kernel.call(opcode, GONE, parts).error();
  }

  @Test
  void missingInodeGivesEstale() {
    assertThat(errorOf(FuseOpcode.GETATTR, new byte[16])).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.SETATTR, FuseSetAttrRequest.MODE, new byte[84]))
        .isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.SETATTR, FuseSetAttrRequest.SIZE, new byte[84]))
        .isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.OPEN, 0, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.OPEN, 01001, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.READLINK)).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.GETXATTR, 0, 0, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.LISTXATTR, 0, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.SETXATTR, 0, 0, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.REMOVEXATTR, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.READDIR, 0L, 0L, 4096, 0, 0L, 0, 0)).isEqualTo(ESTALE);
    assertThat(kernel.call(FuseOpcode.LINK, 1, GONE, "l").error()).isEqualTo(ESTALE);
  }

  @Test
  void missingParentGivesEstale() {
    assertThat(errorOf(FuseOpcode.CREATE, 01, 0644, 0, 0, "f")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.MKDIR, 0755, 0, "d")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.MKNOD, 0100644, 0, 0, 0, "n")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.SYMLINK, "s", "target")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.UNLINK, "f")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.RMDIR, "d")).isEqualTo(ESTALE);
    assertThat(errorOf(FuseOpcode.RENAME, 1L, "a", "b")).isEqualTo(ESTALE);
  }

  @Test
  void missingNameGivesEnoent() {
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.call(FuseOpcode.UNLINK, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.call(FuseOpcode.RMDIR, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.call(FuseOpcode.RENAME, 1, 1L, "f", "g").error()).isEqualTo(ENOENT);
    assertThat(kernel.call(FuseOpcode.RENAME2, 1, 1L, 0, 0, "f", "g").error()).isEqualTo(ENOENT);
  }

  /**
   * After ESTALE, a thread opens the file that its next lookup found, with the attributes at open
   * time.
   */
  @Test
  void preopenedFileGetsCurrentAttributes() {
    long file = newFile();
    kernel.setCallerThread(4711);

    // The pre-opened handle expires after 500 ms, so a stalled attempt has to be repeated.
    TestConditionPoller.holds(
        "only the lookup opens the file",
        Duration.ofSeconds(15),
        () -> countOpensAfterEstale(file) == 1);
  }

  /** Resizes the file between LOOKUP and OPEN, and returns how often the two have opened it. */
  private long countOpensAfterEstale(long file) {
    long before = cluster.calls("open");
    assertThat(errorOf(FuseOpcode.OPEN, 0, 0)).isEqualTo(ESTALE);
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "f").error()).isZero();
    memory.truncate(file, 100 + before).toCompletableFuture().join().orThrow();

    FakeFuseKernel.Reply first = kernel.call(FuseOpcode.OPEN, file, 0, 0);

    assertThat(first.error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
    assertThat(kernel.reply().error()).isZero();
    return cluster.calls("open") - before;
  }

  private long newFile() {
    return memory
        .makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6))
        .toCompletableFuture()
        .join()
        .orThrow()
        .inode();
  }

  @Test
  void aFileIsFoundByItsNumberAlone() {
    long file = newFile();

    assertThat(kernel.call(FuseOpcode.LOOKUP, file, ".").error()).isZero();
    assertThat(kernel.call(FuseOpcode.LOOKUP, GONE, ".").error()).isEqualTo(ENOENT);
  }
}

package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The calls after an O_DSYNC append whose second part was lost, with a fake kernel. */
@Timeout(30)
final class PendingSyncErrorsTest {
  private static final int O_WRONLY = 1;
  private static final int O_APPEND = 02000;
  private static final int O_DSYNC = 010000;
  private static final int O_DIRECT = 040000;
  private static final int FLAGS = O_WRONLY | O_APPEND | O_DSYNC;

  /** FUSE_WRITE_LOCKOWNER, which marks a write that bypasses the page cache. */
  private static final int LOCK_OWNER = 2;

  private static final int EIO = -Errno.EIO.code();
  private static final KernelCacheTimeout SECOND = new KernelCacheTimeout(1, 0);

  private final AtomicBoolean hasLoss = new AtomicBoolean();
  private final CompletableFuture<Void> lossReported = new CompletableFuture<>();
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(MemoryFileSystem.inline(), (method, _) -> reportLossOnce(method));

  @AutoClose
  private final FakeFuseKernel kernel =
      new FakeFuseKernel(
          new FuseOperationDispatcher(
              calls.fs(),
              new KernelCachePolicy(SECOND, SECOND, KernelCacheTimeout.NONE, true, true),
              InstantSource.system(),
              true));

  private long inode;
  private long handle;

  private Optional<Object> reportLossOnce(String method) {
    if (!method.equals("fdatasync") || !hasLoss.getAndSet(false)) {
      return Optional.empty();
    }
    IdempotencyRecord.ofCall().afterwards(() -> lossReported.complete(null));
    return Optional.of(AsyncResultCombinators.failed(Errno.EIO, "lost"));
  }

  private int append(long offset) {
    return append(offset, FLAGS);
  }

  private int append(long offset, int flags) {
    return kernel
        .call(FuseOpcode.WRITE, inode, handle, offset, 1, LOCK_OWNER, 0L, flags, 0, new byte[1])
        .error();
  }

  private int close() {
    return kernel.call(FuseOpcode.FLUSH, inode, handle, 0L, 0L).error();
  }

  @BeforeEach
  void loseTheSecondPart() {
    MemorySegment created =
        kernel.call(FuseOpcode.CREATE, FileId.ROOT_INODE, FLAGS, 0644, 0, 0, "log").body();
    inode = created.get(ValueLayout.JAVA_LONG_UNALIGNED, 0);
    handle = FuseOpenReply.handle(created, FuseEntryReply.BYTES);
    assertThat(append(0)).isZero();
    hasLoss.set(true);
    assertThat(append(1)).isEqualTo(EIO);
  }

  @Test
  void theRetryOfTheRestFailsOnceAndAppendsNothing() {
    assertThat(append(1)).isEqualTo(EIO);
    assertThat(calls.calls("append")).isEqualTo(2);
    assertThat(lossReported).succeedsWithin(Duration.ofSeconds(20));

    assertThat(append(2)).isZero();
    assertThat(close()).isZero();
  }

  @Test
  void theNextFsyncFailsAndOnlyItsReplyReportsTheLoss() {
    CompletableFuture<Integer> replyBeforeReport =
        lossReported.thenApply(_ -> kernel.reply().error());

    kernel.send(FuseOpcode.FSYNC, inode, handle, 0, 0);

    assertThat(replyBeforeReport).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(EIO);
    assertThat(calls.calls("fsync")).isEqualTo(1);
    assertThat(kernel.call(FuseOpcode.FSYNC, inode, handle, 0, 0).error()).isZero();
  }

  @Test
  void everyCloseFailsUntilTheHandleIsReleased() {
    assertThat(close()).isEqualTo(EIO);
    assertThat(close()).isEqualTo(EIO);
    assertThat(lossReported).isNotDone();

    kernel.call(FuseOpcode.RELEASE, inode, handle, new byte[16]);

    assertThat(lossReported).succeedsWithin(Duration.ofSeconds(20));
  }

  @Test
  void aPartWithODirectFailsButKeepsItsPlace() {
    assertThat(append(2, FLAGS | O_DIRECT)).isEqualTo(EIO);

    assertThat(calls.calls("append")).isEqualTo(3);
  }
}

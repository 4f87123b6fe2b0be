package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.FuseInvalidateInodeNotification;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import java.lang.foreign.ValueLayout;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the requests of a page fault that races with a write, whatever the real kernel repairs. */
class PageFaultDuringWriteTest {
  private static final KernelCacheTimeout SECOND = new KernelCacheTimeout(1, 0);
  private static final int PAGE = MmapAllocator.kernelPageBytes();
  private static final int O_RDWR = 2;
  private static final int O_NOATIME = 01000000;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private final FuseOperationDispatcher dispatcher =
      new FuseOperationDispatcher(
          memory,
          new KernelCachePolicy(SECOND, SECOND, KernelCacheTimeout.NONE, true, true),
          () -> Instant.EPOCH,
          true);

  @AutoClose private final FakeFuseKernel kernel = new FakeFuseKernel(dispatcher);

  private long file;
  private long handle;

  @BeforeEach
  void openFile() {
    file =
        memory
            .makeNode(1, Name.of("f"), 0100666, 0, new Caller(5, 6))
            .toCompletableFuture()
            .join()
            .orThrow()
            .inode();
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "f").error()).isZero();
    FakeFuseKernel.Reply opened = kernel.call(FuseOpcode.OPEN, file, O_RDWR | O_NOATIME, 0);
    assertThat(opened.error()).isZero();
    handle = opened.body().get(ValueLayout.JAVA_LONG_UNALIGNED, 0);
    dispatcher.startNotifications(kernel.channel());
  }

  @Test
  void afterAStatTheWrittenPageIsInvalidatedBeforeTheReply() {
    assertThat(kernel.call(FuseOpcode.GETATTR, file, new byte[16]).error()).isZero();

    FakeFuseKernel.Reply first = faultAndWrite();

    assertThat(first.error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
    assertThat(first.body().toArray(ValueLayout.JAVA_LONG_UNALIGNED))
        .containsExactly(file, PAGE, PAGE);
    assertThat(kernel.reply().error()).isZero();
  }

  @Test
  void withoutAStatThePageStaysCached() {
    assertThat(faultAndWrite().error()).isZero();
  }

  private FakeFuseKernel.Reply faultAndWrite() {
    kernel.setCallerThread(11);
    assertThat(kernel.call(FuseOpcode.READ, file, handle, 0L, 4 * PAGE, 0, 0L, 0, 0).error())
        .isZero();
    kernel.setCallerThread(12);
    return kernel.call(
        FuseOpcode.WRITE, file, handle, (long) PAGE, PAGE, 0, 0L, O_RDWR, 0, new byte[PAGE]);
  }
}

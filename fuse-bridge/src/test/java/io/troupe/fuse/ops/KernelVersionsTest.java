package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseInvalidateEntryNotification;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.gateway.delegation.Delegations;
import java.time.InstantSource;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A strict mount on kernels that lack a feature. */
@Timeout(30)
final class KernelVersionsTest {
  private static final KernelCacheTimeout SECOND = new KernelCacheTimeout(1, 0);
  private static final KernelCachePolicy CACHING =
      new KernelCachePolicy(SECOND, SECOND, KernelCacheTimeout.NONE, true, true);
  private static final int LINUX_6_1 = 37;
  private static final int LINUX_6_19 = 45;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(
          memory,
          (method, arguments) ->
              method.equals("delegations") ? Optional.of(new StubDelegations()) : Optional.empty());
  private final FuseOperationDispatcher fuseOperationDispatcher =
      new FuseOperationDispatcher(calls.fs(), CACHING, InstantSource.system(), true);
  @AutoClose private final FakeFuseKernel kernel = new FakeFuseKernel(fuseOperationDispatcher);

  private static final class StubDelegations implements Delegations {
    @Override
    public boolean areTaken() {
      return true;
    }

    @Override
    public long validNanos(long directory, Name name, long inode) {
      return name.equals(Name.of("held")) ? Long.MAX_VALUE : 0;
    }
  }

  private void boot(int minor) {
    assertThat(kernel.call(FuseOpcode.INIT, 0, 7, minor, 131072, -1, -1, new byte[44]).error())
        .isZero();
    fuseOperationDispatcher.startNotifications(kernel.channel());
  }

  @Test
  void missingNamesAreNotCachedIfTheKernelCannotInvalidateThem() {
    boot(LINUX_6_19);
    kernel.setSendResult(-Errno.ENOENT.code());

    for (int i = 0; i < 20; i++) {
      FakeFuseKernel.Reply reply = kernel.call(FuseOpcode.LOOKUP, 1, "held");
      while (reply.error() == FuseInvalidateEntryNotification.CODE) {
        reply = kernel.reply();
      }
      assertThat(reply.error()).isEqualTo(-Errno.ENOENT.code());
    }
  }

  @Test
  void aRenamedDirectoryIsNotDroppedIfTheKernelCannotExpireIt() {
    boot(LINUX_6_1);
    assertThat(kernel.call(FuseOpcode.MKDIR, 1, 0755, 0, "held").error()).isZero();

    assertThat(kernel.call(FuseOpcode.RENAME, 1, 1L, "held", "new").error()).isZero();

    // A notification would arrive in place of one of these replies.
    for (int i = 0; i < 500; i++) {
      assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "new").error()).isZero();
    }
  }

  @Test
  void aTakeoverKnowsWhetherDirectHandlesCanBeMapped() {
    boot(LINUX_6_19);
    FuseInitHandler successor = new FuseInitHandler(CACHING);

    successor.restore(LINUX_6_19, fuseOperationDispatcher.offer().flags());
    assertThat(successor.hasNegotiated(FuseInitFlags.DIRECT_IO_ALLOW_MMAP)).isTrue();

    successor.restore(LINUX_6_19, FuseInitFlags.DIRECT_IO_ALLOW_MMAP);
    assertThat(successor.hasNegotiated(FuseInitFlags.DIRECT_IO_ALLOW_MMAP)).isFalse();
  }
}

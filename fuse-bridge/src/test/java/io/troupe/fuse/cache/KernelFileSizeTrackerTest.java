package io.troupe.fuse.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.libc.ErrnoBuffer;
import io.troupe.fuse.transport.FuseChannel;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class KernelFileSizeTrackerTest {
  private static final long INODE = 2;
  private static final int THREAD = 7;

  private static final class BlockedKernel implements FuseChannel {
    final CompletableFuture<Void> entered = new CompletableFuture<>();
    final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    final AtomicInteger notifications = new AtomicInteger();

    @Override
    public int receive(long address, int capacity, ErrnoBuffer state) {
      return END;
    }

    @Override
    public int send(long address, int length, ErrnoBuffer state) {
      notifications.incrementAndGet();
      entered.complete(null);
      unblocked.join();
      return 0;
    }

    @Override
    public void disconnect() {}

    @Override
    public void close() {}
  }

  private static Attributes file(long size, int truncateEpoch) {
    return new Attributes(
            INODE, 0100644, 1, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH)
        .withSize(size, truncateEpoch);
  }

  @Test
  void aTruncateAfterTheLastCloseCancelsAPendingRaise() {
    BlockedKernel kernel = new BlockedKernel();
    KernelNotifier notifier = new KernelNotifier();
    notifier.start(kernel);
    KernelFileSizeTracker sizes =
        new KernelFileSizeTracker(notifier, new PageCacheInvalidator(notifier));
    sizes.opened(INODE, Optional.of(file(10, 0)));
    CompletionStage<Void> raised = sizes.raise(file(20, 0), THREAD, true).orElseThrow();
    kernel.entered.join();

    sizes.released(INODE);
    CompletionStage<Void> truncated = sizes.changed(file(0, 1));
    kernel.unblocked.complete(null);
    raised.toCompletableFuture().join();
    truncated.toCompletableFuture().join();

    assertThat(kernel.notifications.get()).as("only the page drop").isEqualTo(1);
  }
}

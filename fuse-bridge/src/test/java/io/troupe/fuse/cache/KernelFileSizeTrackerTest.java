package io.troupe.fuse.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class KernelFileSizeTrackerTest {
  private static final long INODE = 2;
  private static final int THREAD = 7;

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

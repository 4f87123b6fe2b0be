package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class VolumeSyncerTest {
  private static final Result<Done> OK = Result.ok(Done.DONE);

  private final Queue<Runnable> timers = new ArrayDeque<>();
  private final CompletableFuture<Result<Done>> clusterAnswer = new CompletableFuture<>();
  private long losses;
  private boolean isUnflushed;
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(
          MemoryFileSystem.inline(),
          (method, arguments) ->
              switch (method) {
                case "lossesFoundBySync" -> Optional.of(losses);
                case "sync" -> Optional.of(clusterAnswer);
                case "hasUnflushedChanges" ->
                    Optional.of(CompletableFuture.completedFuture(isUnflushed));
                default -> Optional.empty();
              });
  private final VolumeSyncer syncer = new VolumeSyncer(calls.fs(), timers::add);

  @Test
  void asksTheClusterOnlyAfterAChange() {
    assertThat(syncer.sync()).isCompletedWithValue(OK);
    assertThat(calls.calls("sync")).isZero();

    syncer.takeOver();
    clusterAnswer.complete(OK);

    assertThat(syncer.sync()).isCompletedWithValue(OK);
    assertThat(syncer.sync()).isCompletedWithValue(OK);
    assertThat(calls.calls("sync")).isEqualTo(1);
  }

  @Test
  void anUnmountReportsOnceTheLossThatAPlainSyncHasFound() {
    isUnflushed = true;
    var ignored = syncer.sync();
    losses++;
    isUnflushed = false;
    clusterAnswer.complete(Result.failed(Errno.EIO));
    assertThat(ignored).isDone();

    assertThat(syncer.sync()).isCompletedWithValue(OK);
    assertThat(syncer.syncForUnmount().join()).isInstanceOf(Result.Failed.class);
    assertThat(syncer.syncForUnmount()).isCompletedWithValue(OK);
  }

  @Test
  void unmountWaitsForAsLongAsChangesAreUnflushed() {
    isUnflushed = true;
    var flush = syncer.syncForUnmount();

    for (int i = 0; i < 100; i++) {
      timers.remove().run();
    }
    assertThat(flush).isNotDone();

    isUnflushed = false;
    timers.remove().run();
    assertThat(flush).isCompletedWithValue(OK);
    assertThat(timers).isEmpty();
  }

  @Test
  void aDeletedVolumeFailsAnUnmountOnlyIfChangesAreLeft() {
    Result<Done> deleted = Result.failed(Errno.ESTALE);
    syncer.takeOver();
    clusterAnswer.complete(deleted);

    assertThat(syncer.syncForUnmount()).isCompletedWithValue(OK);

    isUnflushed = true;
    assertThat(syncer.syncForUnmount()).isCompletedWithValue(deleted);
  }
}

package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class DirectIoAppendSequencerTest {
  private static final Attributes EMPTY =
      new Attributes(2, 0100644, 1, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);

  private final List<Runnable> timers = new ArrayList<>();
  private final List<Long> started = new ArrayList<>();
  private final DirectIoAppendSequencer sequencer =
      new DirectIoAppendSequencer((delay, task) -> timers.add(task));
  private Result<Long> result = Result.ok(0L);

  private void submit(Attributes file, long... offsets) {
    for (long offset : offsets) {
      var unused =
          sequencer.inOrder(
              1,
              file,
              offset,
              10,
              () -> {
                started.add(offset);
                return CompletableFuture.completedFuture(result);
              });
    }
  }

  @Test
  void ordersPartsThatOvertakeEachOther() {
    submit(EMPTY, 20, 0, 10);

    assertThat(started).containsExactly(0L, 10L, 20L);
  }

  @Test
  void waitsOnceAfterAnotherClientHasChangedTheSize() {
    submit(EMPTY, 60, 50);
    assertThat(started).isEmpty();

    timers.forEach(Runnable::run);
    submit(EMPTY, 70);

    assertThat(started).containsExactly(50L, 60L, 70L);
  }

  @Test
  void aTruncateStartsANewSequence() {
    submit(EMPTY, 0);
    submit(EMPTY.withSize(0, 1), 10, 0);

    assertThat(started).containsExactly(0L, 0L, 10L);
  }

  @Test
  void aFailureCancelsTheWaitingParts() {
    result = Result.failed(Errno.ENOSPC);

    submit(EMPTY, 10, 0);
    timers.forEach(Runnable::run);

    assertThat(started).containsExactly(0L);
  }
}

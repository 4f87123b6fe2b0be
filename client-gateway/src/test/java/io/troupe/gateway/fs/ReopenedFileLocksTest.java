package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** A file is closed while its MRC restarts, and is reopened and locked just afterwards. */
final class ReopenedFileLocksTest {
  private static final class Cluster extends FakeSingleFileCluster {
    boolean losesCloses;

    /** Closes and claims of locks that arrived, in order. */
    final List<Class<?>> received = new ArrayList<>();

    Cluster(SimTimer sim) {
      super(sim);
    }

    @Override
    @SuppressWarnings("unchecked") // the command is a ClaimLocks
    public <T> CompletionStage<Result<T>> askVolume(
        PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
      VolumeCommand c = command.apply(nobody());
      if (c instanceof VolumeCommand.CloseFiles && losesCloses) {
        return CompletableFuture.completedFuture(Result.failed(Errno.EAGAIN, "lost"));
      }
      if (c instanceof VolumeCommand.CloseFiles || c instanceof VolumeCommand.ClaimLocks) {
        received.add(c.getClass());
      }
      return c instanceof VolumeCommand.ClaimLocks
          ? CompletableFuture.completedFuture((Result<T>) Result.ok(Done.DONE))
          : super.askVolume(partition, command);
    }
  }

  private final SimTimer sim = new SimTimer(1);
  private final Cluster cluster = new Cluster(sim);
  private final RetryExecutor retry = new RetryExecutor(sim, Duration.ofSeconds(30));
  private final VolumeFileSystem fs = cluster.client(retry, MetadataDurability.ALWAYS);

  private long open() {
    CompletionStage<Result<OpenedFile>> opened = fs.open(FakeSingleFileCluster.INODE, false);
    sim.run();
    return opened.toCompletableFuture().join().orThrow().handle();
  }

  /** The close would take the new open away, and the lock with it. */
  @Test
  void lockWaitsUntilTheMrcHasTheEarlierClose() {
    long handle = open();
    cluster.losesCloses = true;
    var unused = fs.release(handle);
    sim.run();
    cluster.restartMrc();
    cluster.losesCloses = false;

    open();
    CompletionStage<Result<Boolean>> locked =
        fs.locks()
            .lock(
                FakeSingleFileCluster.INODE,
                new Lock(new LockOwner(0, 1, false), 1, true, 0, 9, 1),
                false,
                1);
    for (int second = 1; second < 5; second++) {
      sim.after(Duration.ofSeconds(second), fs::report);
    }
    sim.run();

    assertThat(locked).isCompletedWithValue(Result.ok(true));
    assertThat(cluster.received)
        .contains(VolumeCommand.CloseFiles.class)
        .endsWith(VolumeCommand.ClaimLocks.class);
  }
}

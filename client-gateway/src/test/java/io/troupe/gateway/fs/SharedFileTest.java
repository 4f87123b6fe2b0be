package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Two clients without delegations have one file open. */
final class SharedFileTest {
  private static final Duration MRC_TIMEOUT = Duration.ofSeconds(60);

  private final SimTimer sim = quick();
  private boolean isMrcOffline;

  /** Whether the MRC goes offline when it is asked to finish a truncate. */
  private boolean mrcFailsOnTruncate;

  private final FakeSingleFileCluster cluster =
      new FakeSingleFileCluster(sim) {
        @Override
        public ClusterView view() {
          return new ClusterView(
              ViewVersion.NONE,
              List.of(),
              List.of(),
              Optional.empty(),
              ProtocolVersions.NEWEST,
              List.of());
        }

        @Override
        public <T> CompletionStage<Result<T>> askVolume(
            PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
          return isMrcOffline
              ? ClusterRpcClient.unreachable(Errno.EAGAIN, "the MRC is offline")
              : super.askVolume(partition, command);
        }

        @Override
        public <T> CompletionStage<Result<T>> askFile(
            FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
          isMrcOffline |= mrcFailsOnTruncate;
          return isMrcOffline
              ? ClusterRpcClient.unreachable(Errno.EAGAIN, "the MRC is offline")
              : super.askFile(file, command);
        }
      };

  private final VolumeFileSystem one = client();
  private final VolumeFileSystem other = client();
  private final long mine = open(one);
  private final long theirs = open(other);

  /** Each answer comes before any time passes. */
  private static SimTimer quick() {
    SimTimer sim = new SimTimer(1);
    sim.stepsPerTimeAdvance = Integer.MAX_VALUE;
    return sim;
  }

  private VolumeFileSystem client() {
    RetryExecutor retry = new RetryExecutor(sim, MRC_TIMEOUT, Duration.ofMinutes(10), false);
    VolumeFileSystem fs = cluster.client(retry, MetadataDurability.ALWAYS);
    fs.workWithinOtherClientsCalls(); // the fake MRC coordinates no snapshots
    return fs;
  }

  private <T> Result<T> await(CompletionStage<Result<T>> stage) {
    while (!stage.toCompletableFuture().isDone() && sim.step()) {}
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done"));
  }

  private long open(VolumeFileSystem fs) {
    return await(fs.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
  }

  private static MemorySegment bytes(int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) 7);
    return MemorySegment.ofArray(bytes);
  }

  private long append(int length) {
    return await(one.append(mine, bytes(length), false)).orThrow();
  }

  private int read(long offset, int length) {
    return await(one.read(mine, offset, MemorySegment.ofArray(new byte[length]))).orThrow();
  }

  private void otherWrites(long offset, int length) {
    await(other.write(theirs, offset, bytes(length), false)).orThrow();
    await(other.fsync(theirs)).orThrow();
  }

  private void idleForMinutes() {
    sim.run();
    sim.advance(Duration.ofMinutes(5));
    cluster.osds.forEach(FakeSingleFileCluster.Osd::passivate);
  }

  private long describeCount() {
    return cluster.requests.stream().filter(VolumeCommand.Describe.class::isInstance).count();
  }

  @Test
  void appendQuicklyFindsTheEndAfterAnotherClientsLargeWrite() {
    append(3);
    otherWrites(3, 1_000_000);
    idleForMinutes();
    long begun = sim.nanos();

    assertThat(append(3)).isEqualTo(1_000_003);
    assertThat(Duration.ofNanos(sim.nanos() - begun)).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void appendFollowsAnotherClientsHole() {
    append(3);
    await(other.allocate(theirs, 0, 16_384, false, false)).orThrow();
    await(other.fsync(theirs)).orThrow();
    sim.advance(Duration.ofSeconds(2));

    assertThat(append(3)).isEqualTo(16_384);
  }

  @Test
  void readerSeesAnotherClientsAppends() {
    assertThat(read(0, 100)).isZero();
    otherWrites(0, 60);
    idleForMinutes();

    assertThat(read(0, 100)).isEqualTo(60);
    otherWrites(60, 60);
    sim.advance(Duration.ofSeconds(2));

    assertThat(read(60, 100)).isEqualTo(60);
    assertThat(await(one.seek(mine, 100, false))).isEqualTo(Result.ok(100L));
  }

  @Test
  void readStopsAtAnotherClientsTruncate() {
    otherWrites(0, 10_000);
    idleForMinutes();
    assertThat(read(0, 10_000)).isEqualTo(10_000);

    await(other.truncate(FakeSingleFileCluster.INODE, 5_000)).orThrow();

    assertThat(read(0, 10_000)).isEqualTo(5_000);
    assertThat(read(6_000, 100)).isZero();
  }

  @Test
  void theMrcIsAskedOnceASecondAtMost() {
    otherWrites(0, 60);
    idleForMinutes();
    long before = describeCount();

    for (int i = 0; i < 1_000; i++) {
      assertThat(read(0, 4096)).isEqualTo(60 + i);
      assertThat(append(1)).isEqualTo(60L + i);
      sim.advance(Duration.ofMillis(10));
    }

    assertThat(describeCount() - before).isBetween(5L, 12L);
  }

  @Test
  void emptyAppendReturnsTheFileSize() {
    append(100);

    assertThat(append(0)).isEqualTo(100);
  }

  @Test
  void readsAndAppendsContinueWithoutAnMrc() {
    append(100);
    idleForMinutes();
    isMrcOffline = true;
    long begun = sim.nanos();

    for (int i = 1; i < 10; i++) {
      assertThat(read(0, 4096)).isEqualTo(100 * i);
      assertThat(append(100)).isEqualTo(100L * i);
    }

    assertThat(Duration.ofNanos(sim.nanos() - begun)).isLessThan(Duration.ofSeconds(2));
    assertThat(await(one.read(mine, 1_000, bytes(1))))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
  }

  @Test
  void writeBlockedByATruncateTimesOutIfTheMrcIsOffline() {
    otherWrites(0, 100);
    cluster.holdsTruncates = true;
    var unused = cluster.truncate(50);
    sim.run();
    await(one.getAttributes(FakeSingleFileCluster.INODE)).orThrow();
    mrcFailsOnTruncate = true;
    long begun = sim.nanos();

    Result<Integer> written = await(one.write(mine, 60, bytes(10), false));

    assertThat(written)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
    assertThat(Duration.ofNanos(sim.nanos() - begun))
        .isBetween(MRC_TIMEOUT.dividedBy(2), MRC_TIMEOUT.multipliedBy(2));
  }
}

package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.Retry;
import io.troupe.gateway.ports.ClusterPort;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Two clients without delegations have one file open. */
final class SharedFileTest {
  private static final Duration MRC_WITHIN = Duration.ofSeconds(60);

  private final SimTimer sim = quick();
  private boolean mrcIsAway;

  /** Whether the MRC goes offline when it is asked to finish a truncate. */
  private boolean mrcGoes;

  private final SimCluster cluster =
      new SimCluster(sim) {
        @Override
        public <T> CompletionStage<Result<T>> askVolume(
            PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
          return mrcIsAway
              ? ClusterPort.unreachable(Errno.EAGAIN, "the MRC is offline")
              : super.askVolume(partition, command);
        }

        @Override
        public <T> CompletionStage<Result<T>> askFile(
            FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
          mrcIsAway |= mrcGoes;
          return mrcIsAway
              ? ClusterPort.unreachable(Errno.EAGAIN, "the MRC is offline")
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
    sim.patience = Integer.MAX_VALUE;
    return sim;
  }

  private VolumeFileSystem client() {
    Retry retry = new Retry(sim, MRC_WITHIN, Duration.ofMinutes(10));
    return cluster.client(retry, MetadataDurability.ALWAYS);
  }

  private <T> Result<T> of(CompletionStage<Result<T>> stage) {
    while (!stage.toCompletableFuture().isDone() && sim.step()) {}
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done"));
  }

  private long open(VolumeFileSystem fs) {
    return of(fs.open(SimCluster.INODE, false)).orThrow().handle();
  }

  private static MemorySegment bytes(int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) 7);
    return MemorySegment.ofArray(bytes);
  }

  private long append(int length) {
    return of(one.append(mine, bytes(length), false)).orThrow();
  }

  private int read(long offset, int length) {
    return of(one.read(mine, offset, MemorySegment.ofArray(new byte[length]))).orThrow();
  }

  private void otherWrites(long offset, int length) {
    of(other.write(theirs, offset, bytes(length), false)).orThrow();
    of(other.fsync(theirs)).orThrow();
  }

  private void aWhilePasses() {
    sim.run();
    sim.pass(Duration.ofMinutes(5));
    cluster.osds.forEach(SimCluster.Osd::passivate);
  }

  private long questions() {
    return cluster.asked.stream().filter(VolumeCommand.Describe.class::isInstance).count();
  }

  @Test
  void anAppendFindsTheEndThatAnotherHasMovedFarAtOnce() {
    append(3);
    otherWrites(3, 1_000_000);
    aWhilePasses();
    long begun = sim.nanos();

    assertThat(append(3)).isEqualTo(1_000_003);
    assertThat(Duration.ofNanos(sim.nanos() - begun)).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void anAppendGoesBehindAHoleThatAnotherHasMade() {
    append(3);
    of(other.allocate(theirs, 0, 16_384, false, false)).orThrow();
    of(other.fsync(theirs)).orThrow();
    sim.pass(Duration.ofSeconds(2));

    assertThat(append(3)).isEqualTo(16_384);
  }

  @Test
  void whoeverReadsOnSeesWhatAnotherHasAppended() {
    assertThat(read(0, 100)).isZero();
    otherWrites(0, 60);
    aWhilePasses();

    assertThat(read(0, 100)).isEqualTo(60);
    otherWrites(60, 60);
    sim.pass(Duration.ofSeconds(2));

    assertThat(read(60, 100)).isEqualTo(60);
    assertThat(of(one.seek(mine, 100, false))).isEqualTo(Result.ok(100L));
  }

  @Test
  void nothingIsReadBehindWhereAnotherHasCut() {
    otherWrites(0, 10_000);
    aWhilePasses();
    assertThat(read(0, 10_000)).isEqualTo(10_000);

    of(other.truncate(SimCluster.INODE, 5_000)).orThrow();

    assertThat(read(0, 10_000)).isEqualTo(5_000);
    assertThat(read(6_000, 100)).isZero();
  }

  @Test
  void theMrcIsAskedOnceASecondAtMost() {
    otherWrites(0, 60);
    aWhilePasses();
    long before = questions();

    for (int i = 0; i < 1_000; i++) {
      assertThat(read(0, 4096)).isEqualTo(60 + i);
      assertThat(append(1)).isEqualTo(60L + i);
      sim.pass(Duration.ofMillis(10));
    }

    assertThat(questions() - before).isBetween(5L, 12L);
  }

  @Test
  void nothingIsAppendedAtTheEnd() {
    append(100);

    assertThat(append(0)).isEqualTo(100);
  }

  @Test
  void whatIsThereIsReadAndWrittenOnWithoutAnMrc() {
    append(100);
    aWhilePasses();
    mrcIsAway = true;
    long begun = sim.nanos();

    for (int i = 1; i < 10; i++) {
      assertThat(read(0, 4096)).isEqualTo(100 * i);
      assertThat(append(100)).isEqualTo(100L * i);
    }

    assertThat(Duration.ofNanos(sim.nanos() - begun)).isLessThan(Duration.ofSeconds(2));
    assertThat(of(one.read(mine, 1_000, bytes(1))))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
  }

  @Test
  void whoWaitsForACutWaitsForDisksButNotForAnMrcThatIsAway() {
    otherWrites(0, 100);
    cluster.cutsHeld = true;
    var unused = cluster.truncate(50);
    sim.run();
    of(one.getAttributes(SimCluster.INODE)).orThrow();
    mrcGoes = true;
    long begun = sim.nanos();

    Result<Integer> written = of(one.write(mine, 60, bytes(10), false));

    assertThat(written)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
    assertThat(Duration.ofNanos(sim.nanos() - begun))
        .isBetween(MRC_WITHIN.dividedBy(2), MRC_WITHIN.multipliedBy(2));
  }
}

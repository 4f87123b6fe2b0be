package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.ThrottledObjectIo;
import io.troupe.gateway.metadata.MetadataRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

/** Part of an open file is migrated to another OSD, and the former OSD then goes offline. */
final class MigratedOpenFileTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final OsdId NEXT = new OsdId(new UUID(5, 5));

  /** A cluster in which {@link #migrate} migrates the first OSD's data to another OSD. */
  private static final class Cluster extends FakeSingleFileCluster {
    private OsdId former = NEXT;
    private long lastIncarnation;

    /** Whether the former OSD has no record of the file any more. */
    private boolean hasForgotten;

    Cluster(SimTimer sim) {
      super(sim);
    }

    void migrate() {
      former = xlocs.first().osds().getFirst();
      lastIncarnation = osds.getFirst().incarnation;
      osds.getFirst().incarnation += 100;
      xlocs = xlocs.moved(former, NEXT, List.of());
    }

    private boolean isGone(OsdId osd) {
      return osd.equals(former) && !former.equals(NEXT);
    }

    private CompletionStage<Result<ObjectIoResult>> nothing(ObjectRequest r, MemorySegment memory) {
      if (r.kind() == ObjectRequest.Kind.READ) {
        memory.fill((byte) 0);
      }
      return CompletableFuture.completedFuture(
          Result.ok(new ObjectIoResult.Transferred(r.lengthBytes(), lastIncarnation)));
    }

    private <T> CompletionStage<Result<T>> noAnswer() {
      CompletableFuture<Result<T>> answer = new CompletableFuture<>();
      sim.after(
          Duration.ofMillis(1),
          () -> answer.complete(Result.failed(Errno.ETIMEDOUT, "it is offline")));
      return answer;
    }

    @Override
    public boolean isAlive(OsdId osd) {
      return !isGone(osd) && super.isAlive(osd.equals(NEXT) ? former : osd);
    }

    @Override
    public CompletionStage<Result<ObjectIoResult>> transfer(
        OsdId osd, ObjectRequest r, MemorySegment memory, Duration patience) {
      return isGone(osd)
          ? hasForgotten ? nothing(r, memory) : noAnswer()
          : super.transfer(osd.equals(NEXT) ? former : osd, r, memory, patience);
    }

    @Override
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd,
        FileId file,
        Function<ActorRef<Result<T>>, ReplicaCommand> command,
        Duration limit) {
      return isGone(osd) ? noAnswer() : super.askReplica(osd, file, command, limit);
    }

    @Override
    @SuppressWarnings("unchecked") // the command is a SyncOf
    public <T> CompletionStage<Result<T>> askReplica(
        OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
      ReplicaCommand asked = command.apply(TestInbox.<Result<T>>create().getRef());
      if (asked instanceof ReplicaCommand.SyncOf s) {
        boolean knows = osd.equals(NEXT) && s.former().equals(former);
        DataSyncReply last =
            knows ? new DataSyncReply(lastIncarnation, 1, false) : DataSyncReply.UNKNOWN;
        return CompletableFuture.completedFuture((Result<T>) Result.ok(last));
      }
      return super.askReplica(osd.equals(NEXT) ? former : osd, file, command);
    }
  }

  private final SimTimer sim = new SimTimer(1);
  private final Cluster cluster = new Cluster(sim);
  private final RetryExecutor retry = new RetryExecutor(sim, TIMEOUT);
  private final VolumeFileSystem fs =
      VolumeFileSystemFixtures.create(
          new VolumeId(new UUID(0, 1)),
          cluster,
          new MetadataRpcClient(cluster, retry, MetadataDurability.ALWAYS),
          new StripedIo(
              new ThrottledObjectIo(
                  cluster,
                  retry,
                  file ->
                      CompletableFuture.completedFuture(
                          Result.<ReplicaLocationList>ok(cluster.xlocs)))),
          retry,
          TestInbox.<SessionEvent>create().getRef(),
          sim);

  private <T> T await(CompletionStage<Result<T>> stage) {
    long begun = sim.nanos();
    sim.run();
    assertThat(Duration.ofNanos(sim.nanos() - begun)).isLessThan(TIMEOUT.multipliedBy(2));
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done")).orThrow();
  }

  private long openAndWrite(int value) {
    long handle = await(fs.open(FakeSingleFileCluster.INODE, false)).handle();
    write(handle, value);
    return handle;
  }

  private void write(long handle, int value) {
    byte[] bytes = new byte[100];
    Arrays.fill(bytes, (byte) value);
    assertThat(await(fs.write(handle, 0, MemorySegment.ofArray(bytes), false))).isEqualTo(100);
  }

  @Test
  void fsyncCoversWritesFromBeforeTheMigration() {
    long handle = openAndWrite(3);

    cluster.migrate();

    await(fs.fsync(handle));
    await(fs.fsync(handle));
  }

  /** Attributes refresh a file's size, but not its location. */
  @Test
  void frequentStatsDoNotBlockAnFsync() {
    long handle = openAndWrite(3);
    cluster.migrate();

    CompletableFuture<?> synced = fs.fsync(handle).toCompletableFuture();
    statUntil(synced);
    sim.run();

    assertThat(synced.join()).isEqualTo(Result.ok(Done.DONE));
  }

  private void statUntil(CompletableFuture<?> done) {
    if (!done.isDone()) {
      var unused = fs.getAttributes(FakeSingleFileCluster.INODE);
      sim.after(Duration.ofMillis(300), () -> statUntil(done));
    }
  }

  @Test
  void fsyncReportsALossFromBeforeTheMigration() {
    long handle = openAndWrite(3);
    cluster.osds.getFirst().incarnation++;

    cluster.migrate();
    CompletionStage<Result<Done>> synced = fs.fsync(handle);
    sim.run();

    assertThat(synced.toCompletableFuture().join())
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
    await(fs.fsync(handle));
  }

  @Test
  void readsAndWritesGoToTheNewOsd() {
    long handle = openAndWrite(3);
    cluster.migrate();

    byte[] found = new byte[100];
    assertThat(await(fs.read(handle, 0, MemorySegment.ofArray(found)))).isEqualTo(100);
    assertThat(found).containsOnly(3);

    write(handle, 4);
    await(fs.fsync(handle));
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 4);
  }

  /** The client was unreachable for so long that the cluster considered the file closed. */
  @Test
  void evictedClientRefreshesTheLocationBeforeIo() {
    long handle = openAndWrite(3);
    await(fs.fsync(handle));
    cluster.migrate();
    cluster.hasForgotten = true;

    for (int value : new int[] {3, 4}) {
      fs.continueAs(TestInbox.<SessionEvent>create().getRef());
      if (value != 3) {
        write(handle, value);
      }
      byte[] found = new byte[100];
      assertThat(await(fs.read(handle, 0, MemorySegment.ofArray(found)))).isEqualTo(100);
      assertThat(found).containsOnly(value);
    }
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 4);
  }

  @Test
  void writeDiscoversTheNewOsd() {
    long handle = openAndWrite(3);
    cluster.migrate();

    write(handle, 4);

    await(fs.fsync(handle));
    assertThat(cluster.byteAt(0)).isEqualTo((byte) 4);
  }
}

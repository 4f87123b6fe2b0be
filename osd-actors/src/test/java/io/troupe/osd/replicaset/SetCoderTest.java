package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.lsm.Durability;
import io.troupe.osd.replica.OsdSettings;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.ObjectStore;
import io.troupe.osd.store.SimIndexRecordStore;
import io.troupe.osd.store.SimSegmentDisk;
import io.troupe.osd.store.SimShardClient;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.io.File;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** More coders than slots, on the real scheduler and nearly full disks. */
@Timeout(60)
final class SetCoderTest {
  private static final ErasureCode CODE = new ErasureCode(2, 1);
  private static final int SEGMENT_BYTES = 1 << 20;
  private static final int FILE_BYTES = 256 << 10;

  private final OsdSettings settings =
      OsdSettings.of(
          ConfigFactory.parseFile(new File("../application.conf"))
              .withFallback(ConfigFactory.defaultReference())
              .resolve()
              .getConfig("troupe.osd"));
  private final SharedSetResources shared =
      new SharedSetResources(
          new RecoveryThrottle(Long.MAX_VALUE, 100, () -> 0, System.nanoTime()), () -> 1);
  private final List<SetCoder> coders = new ArrayList<>();

  @AfterEach
  void stop() {
    coders.forEach(SetCoder::stop);
    shared.scheduler.close();
  }

  @Test
  void setsPromiseSpaceWhileTheyWaitAndThenCodeInTurns() throws Exception {
    List<Runnable> holders = List.of(() -> {}, () -> {}, () -> {}, () -> {});
    long neverStalled = System.nanoTime() + Duration.ofDays(1).toNanos();
    holders.forEach(holder -> assertThat(shared.coding.tryAcquire(holder, neverStalled)).isTrue());

    for (int i = 0; i < 10; i++) {
      coders.add(startSet());
    }

    await(() -> coders.stream().allMatch(coder -> coder.disk().isFreeingSpace()));
    assertThat(coders).noneMatch(SetCoderTest::isCoded);

    holders.forEach(holder -> shared.coding.release(holder, System.nanoTime()));

    await(() -> coders.stream().allMatch(SetCoderTest::isCoded));
  }

  private SetCoder startSet() throws Exception {
    int set = ReplicaSet.nextNumber(List.of(), Optional.of(CODE)).orElseThrow();
    var copies = new SimSegmentDisk(1);
    var records = new SimIndexRecordStore();
    var environment =
        new SetCoder.Environment(settings, new SimShardClient(1, CODE.shards()), shared);
    var coder = new SetCoder(set, CODE, environment, copies, records);
    copies.setFreeBytes(2 * FILE_BYTES);
    ObjectStore store =
        ObjectStore.open(
            OsdId.ofSet(set),
            records,
            coder.disk(),
            new ObjectStore.Sizes(SEGMENT_BYTES, 0, 16 << 10, 0, 0, 16));
    FileDataHandle file = store.open(new FileId(new VolumeId(new UUID(7, 7)), 2));
    file.write(0, 0, MemorySegment.ofArray(new byte[FILE_BYTES]).fill((byte) 1));
    file.sync(Durability.SYNC).toCompletableFuture().join();
    file.committed();
    coder.start(store, SEGMENT_BYTES, GroupLeadershipTerm.inCurrentEpoch(ReplicationGroup.SOLE));
    var unused = coder.request(Integer.MAX_VALUE);
    return coder;
  }

  private static boolean isCoded(SetCoder coder) {
    return coder.request(0) instanceof Result.Ok<CodingStatus>(CodingStatus status)
        && status.codedBytes() == FILE_BYTES;
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertThat(Thread.interrupted()).as("timed out").isFalse();
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
    }
  }
}

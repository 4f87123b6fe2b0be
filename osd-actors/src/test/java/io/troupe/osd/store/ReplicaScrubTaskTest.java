package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the scrub of an unreplicated store. */
class ReplicaScrubTaskTest {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int OBJECTS = 4;
  private static final Duration DAY = Duration.ofDays(1);
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 1)), 5);

  private final SimSegmentDisk disk = new SimSegmentDisk(1);
  private final SimIndexRecordStore records = new SimIndexRecordStore();
  private long now;
  private int steps;

  private ObjectStore open(int inlineBlocks) throws IOException {
    return new ObjectStore(
        SimObjectStore.OSD,
        records,
        List.of(),
        disk,
        new ObjectStore.Sizes(32L * BLOCK, 0, 16 << 10, 0, inlineBlocks, 16),
        () -> Instant.ofEpochSecond(1_000_000),
        Runnable::run,
        Runnable::run);
  }

  private static void write(ObjectStore store, int object, int bytes) throws ObjectStoreException {
    FileDataHandle objects = store.open(FILE);
    byte[] content = new byte[bytes];
    content[0] = 1;
    objects.write(object, 0, MemorySegment.ofArray(content));
    assertThat(objects.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    objects.committed();
    objects.release();
  }

  private ObjectStore filled() throws IOException, ObjectStoreException {
    ObjectStore store = open(0);
    for (int object = 0; object < OBJECTS; object++) {
      write(store, object, 3 * BLOCK);
    }
    return store;
  }

  private int damagedAfter(ReplicaScrubTask scrub, Duration time) {
    for (long end = now + time.toMillis(); now < end; steps++) {
      now += 1 + scrub.step(now, false, bytes -> {}).toMillis();
    }
    return scrub.damaged();
  }

  private void damage() throws IOException {
    disk.open(disk.list().getFirst()).write(4 * BLOCK + 7, ByteBuffer.wrap(new byte[] {9}));
  }

  @Test
  void reportsDamageUntilItIsOverwritten() throws IOException, ObjectStoreException {
    ObjectStore store = filled();
    ReplicaScrubTask scrub = new ReplicaScrubTask(store.copy(), DAY, now);
    assertThat(damagedAfter(scrub, DAY)).isZero();

    damage();
    assertThat(damagedAfter(scrub, DAY)).isEqualTo(1);

    ReplicaScrubTask next = new ReplicaScrubTask(store.copy(), DAY, now);
    assertThat(next.damaged()).isEqualTo(1);
    write(store, 1, 3 * BLOCK);
    assertThat(damagedAfter(next, Duration.ofHours(2))).isZero();
  }

  /** Returns the scrub of a follower that has found the objects 1 and 2 damaged. */
  private ReplicaScrubTask followerWithFindings(ObjectStore store, AtomicBoolean isMaster)
      throws IOException {
    ReplicaRepairContext.ReplicaRole role =
        new ReplicaRepairContext.ReplicaRole() {
          @Override
          public long storedBytes() {
            return 0;
          }

          @Override
          public boolean hasCurrentIndex() {
            return isMaster.get();
          }
        };
    ReplicaScrubTask scrub =
        new ReplicaScrubTask(
            new ReplicaRepairContext(
                SimObjectStore.OSD, records, disk, store.copy().space(), 16, role),
            DAY,
            now);
    damage();
    disk.open(disk.list().getFirst()).write(7 * BLOCK, ByteBuffer.wrap(new byte[] {9}));
    assertThat(damagedAfter(scrub, Duration.ofMinutes(10))).isZero();
    return scrub;
  }

  @Test
  void aNewMasterCountsTheFindingsThatItCannotRecheck() throws IOException, ObjectStoreException {
    AtomicBoolean isMaster = new AtomicBoolean();
    ReplicaScrubTask scrub = followerWithFindings(filled(), isMaster);
    disk.losePower();

    isMaster.set(true);

    assertThat(damagedAfter(scrub, Duration.ofMinutes(3))).isEqualTo(2);
  }

  @Test
  void aNewMasterCountsOnlyTheFindingsThatItConfirms() throws IOException, ObjectStoreException {
    ObjectStore store = filled();
    AtomicBoolean isMaster = new AtomicBoolean();
    ReplicaScrubTask scrub = followerWithFindings(store, isMaster);
    write(store, 1, 3 * BLOCK);

    isMaster.set(true);

    assertThat(scrub.damaged()).isZero();
    assertThat(damagedAfter(scrub, Duration.ofSeconds(1))).isEqualTo(1);
  }

  @Test
  void continuesPastAMissingSegment() throws IOException, ObjectStoreException {
    filled().close();
    disk.delete(disk.list().getFirst());
    ObjectStore store = open(0);
    write(store, OBJECTS, 3 * BLOCK);

    assertThat(damagedAfter(new ReplicaScrubTask(store.copy(), DAY, now), DAY)).isEqualTo(OBJECTS);
    assertThat(
            disk.readNote(ScrubProgress.NAME).flatMap(ScrubProgress::decode).orElseThrow().bytes())
        .isEqualTo((OBJECTS + 1) * 3L * BLOCK);
  }

  @Test
  void readsSmallFilesToo() throws IOException, ObjectStoreException {
    ObjectStore store = open(64);
    write(store, 0, 100);
    write(store, 1, 100);
    ReplicaScrubTask scrub = new ReplicaScrubTask(store.copy(), DAY, now);
    assertThat(damagedAfter(scrub, DAY)).isZero();

    Index inline = records.index("osd.inline");
    byte[] key = ObjectIndexKeys.object(FILE, 1);
    byte[] value = records.get(inline, key).orElseThrow().clone();
    value[value.length - 1] ^= 1;
    var committed = records.commit(new WriteBatch().put(inline, key, value), Durability.SYNC);
    assertThat(committed.toCompletableFuture()).isCompleted();

    assertThat(damagedAfter(scrub, DAY)).isEqualTo(1);
  }

  @Test
  void checksOneFileWhenAskedForIt() throws IOException, ObjectStoreException {
    ObjectStore store = filled();
    for (int object = OBJECTS; object < 20; object++) {
      write(store, object, BLOCK);
    }
    damage();

    ReplicaExtents first = new FileScrubber(store, FILE).from(0);
    ReplicaExtents rest = new FileScrubber(store, FILE).from(first.nextObject());

    assertThat(first.checked()).isTrue();
    assertThat(first.nextObject()).isEqualTo(16); // the objects of one step
    assertThat(first.damaged()).isEqualTo(1);
    assertThat(rest.nextObject()).isEqualTo(Long.MAX_VALUE);
    assertThat(rest.damaged()).isZero();
    assertThat(first.bytes() + rest.bytes()).isEqualTo((3L * OBJECTS + 16) * BLOCK);
    assertThat(new FileScrubber(store, new FileId(FILE.volume(), 4)).from(0).bytes()).isZero();
  }

  /** The scrub must not spin on the failures. */
  @Test
  void backsOffOnAFailedDisk() throws IOException, ObjectStoreException {
    ReplicaScrubTask scrub = new ReplicaScrubTask(filled().copy(), DAY, now);
    disk.losePower();

    int ignored = damagedAfter(scrub, DAY);

    assertThat(steps).isBetween(2, 2 * (int) DAY.toMinutes());
  }

  @Test
  void doesNothingOnceItHasEnded() throws IOException, ObjectStoreException {
    ReplicaScrubTask scrub = new ReplicaScrubTask(filled().copy(), DAY, now);
    damage();

    scrub.stop();

    assertThat(damagedAfter(scrub, Duration.ofHours(2))).isZero();
    assertThat(disk.readNote(ScrubProgress.NAME)).isEmpty();
  }
}

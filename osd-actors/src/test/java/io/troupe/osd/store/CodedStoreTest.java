package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.lsm.Durability;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.coding.Stripe;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads, checks and repairs of coded data, including more losses than the code covers. */
class CodedStoreTest {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int CHUNK = 64 << 10;
  private static final int MIB = 1 << 20;
  private static final Duration UNTIL_SCRUB = Duration.ofDays(2);

  private final SimObjectStore store = SimObjectStore.withSegments(16 * MIB);
  private final List<FileDataHandle> files = new ArrayList<>();
  private final List<byte[]> contents = new ArrayList<>();
  private final SimStoreCoder coder = store.useCode(new ErasureCode(2, 1));

  CodedStoreTest() throws IOException {}

  @Test
  void codesAndRebuildsShardsOfManyRows() throws Exception {
    for (int i = 0; i < 12; i++) {
      addFile(randomBytes(MIB - BLOCK));
    }
    coder.codeAll();

    holder(1).loseDisk();

    assertThat(unreadableFiles()).isEmpty();
    coder.codeAll();
    assertThat(unreadableFiles()).isEmpty();
    assertThat(store.allocatedBlocks()).isZero();
  }

  @Test
  void rebuildsALostBlockThatHasTheChecksumOfZeros() throws Exception {
    byte[] bytes = randomBytes(2 * BLOCK);
    ChecksumCollisions.collideWithZeros(bytes, 0);
    ChecksumCollisions.collideWithZeros(bytes, 1);
    addFile(bytes);
    coder.codeAll();

    holder(0).loseDisk();

    assertThat(unreadableFiles()).isEmpty();
    coder.codeAll();
  }

  @Test
  void aCheckFindsCorruptParityAndHasItRebuilt() throws Exception {
    codeFourChunks();
    flipBit(2, 0);

    assertThat(check(0).mended()).isEqualTo(1);
    assertThat(check(0).notCompared()).isEqualTo(1);
    assertThat(coder.runAfter(Duration.ZERO).degradedBytes()).isZero();
    ReplicaExtents after = check(0);
    assertThat(after.mended() + after.notCompared() + after.damaged()).isZero();
  }

  @Test
  void theScrubRepairsCorruptParity() throws Exception {
    codeFourChunks();
    Stripe.Shard parity = shard(2);
    flipBit(2, CHUNK);

    coder.runAfter(UNTIL_SCRUB);

    assertThat(shard(2)).isNotEqualTo(parity);
    coder.codeAll();
  }

  @Test
  void readsAreRetriedWhileAnOsdMayReturn() throws Exception {
    codeFourChunks();
    coder.client.addOsd();
    List<Stripe.Shard> before = coder.stripes().getFirst();
    holder(0).state = ShardHost.State.GONE;
    holder(2).state = ShardHost.State.AWAY;

    coder.runAfter(Duration.ofSeconds(10));
    coder.runAfter(Duration.ofSeconds(10));
    CodingStatus status = coder.runAfter(Duration.ofSeconds(10));

    assertThat(unreadableFiles()).isEqualTo(Map.of(0, Errno.EBUSY, 1, Errno.EBUSY));
    assertThat(check(2).damaged()).isZero();
    assertThatThrownBy(() -> check(0))
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
    assertThat(status.spareShards()).isEqualTo(-1);
    assertThat(status.blocked().orElseThrow()).contains("start the offline OSDs");
    assertThat(coder.stripes()).containsExactly(before);

    holder(2).state = ShardHost.State.UP;

    assertThat(coder.runAfter(Duration.ZERO).spareShards()).isEqualTo(1);
    assertThat(unreadableFiles()).isEmpty();
  }

  @Test
  void decommissioningTooManyOsdsLosesOnlyTheirBlocks() throws Exception {
    codeFourChunks();
    coder.client.addOsd();
    coder.client.addOsd();
    holder(0).state = ShardHost.State.REMOVED;
    holder(2).state = ShardHost.State.REMOVED;

    CodingStatus status = coder.runAfter(UNTIL_SCRUB);

    assertThat(unreadableFiles()).isEqualTo(Map.of(0, Errno.EIO, 1, Errno.EIO));
    assertThat(damagedFiles()).containsExactly(0, 1);
    assertThat(status.unreadableBytes()).isPositive();
  }

  @Test
  void corruptionBesideALostShardCostsOnlyTheAffectedBlocks() throws Exception {
    for (int i = 0; i < 4; i++) {
      addFile(randomBytes(BLOCK));
    }
    coder.codeAll();
    flipBit(0, 0);
    holder(2).loseDisk();

    coder.runAfter(Duration.ZERO);

    assertThat(unreadableFiles()).isEqualTo(Map.of(0, Errno.EIO));
    assertThat(damagedFiles()).containsExactly(0);
  }

  @Test
  void aBadSectorDuringARebuildCostsOneChunkUntilItsFilesAreDeleted() throws Exception {
    codeFourChunks();
    holder(0).addBadSector(shard(0).file(), 3);
    holder(1).loseDisk();

    coder.runAfter(Duration.ZERO);
    holder(2).state = ShardHost.State.AWAY;

    assertThat(read(3)).isEmpty();

    holder(2).state = ShardHost.State.UP;
    assertThat(unreadableFiles()).isEqualTo(Map.of(0, Errno.EIO, 2, Errno.EIO));

    for (int lost : List.of(0, 2)) {
      FileDataHandleSteps.done(files.get(lost), files.get(lost).delete());
    }
    coder.runAfter(UNTIL_SCRUB);

    assertThat(coder.runAfter(UNTIL_SCRUB).unreadableBytes()).isZero();
    coder.codeAll();
  }

  @Test
  void theScrubRepairsTheRestOfAStripeWithABadSector() throws Exception {
    codeFourChunks();
    holder(0).addBadSector(shard(0).file(), 3);
    holder(1).loseDisk();
    coder.runAfter(Duration.ZERO);
    flipBit(2, CHUNK);

    coder.runAfter(Duration.ofHours(2));
    CodingStatus status = coder.runAfter(Duration.ofMinutes(10));

    assertThat(status.unreadableBytes()).isPositive();
    holder(1).state = ShardHost.State.AWAY;
    assertThat(read(3)).isEmpty();
  }

  @Test
  void disksThatFailForAWhileKeepTheirShards() throws Exception {
    codeFourChunks();
    List<SimShardOsd> failing = List.of(holder(0), holder(1));
    failing.forEach(osd -> osd.disk().failReads(true));
    coder.runAfter(UNTIL_SCRUB);

    failing.forEach(osd -> osd.disk().failReads(false));

    assertThat(unreadableFiles()).isEmpty();
    coder.codeAll();
  }

  @Test
  void aDamagedStripeIsRepairedWhenItsFailingDiskRecovers() throws Exception {
    codeFourChunks();
    holder(0).disk().failReads(true);
    holder(1).loseDisk();
    assertThat(coder.runAfter(Duration.ZERO).unreadableBytes()).isPositive();

    holder(0).disk().failReads(false);

    assertThat(coder.runAfter(Duration.ofHours(2)).unreadableBytes()).isZero();
    coder.codeAll();
    assertThat(unreadableFiles()).isEmpty();
  }

  @Test
  void saysHowManyOsdsAreNeeded() throws Exception {
    addFile(randomBytes(CHUNK));
    coder.client.osds().getFirst().state = ShardHost.State.LEAVING;
    coder.request();

    CodingStatus status = coder.runAfter(Duration.ZERO);

    assertThat(status.blocked().orElseThrow()).contains("code 2+1 needs 3 OSDs");
    assertThat(status.waitingBytes()).isEqualTo(CHUNK);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, CHUNK})
  void rebuildsATruncatedShardWithoutAScrub(int length) throws Exception {
    codeFourChunks();
    Stripe.Shard parity = shard(2);
    holder(2).disk().delete(parity.file());
    holder(2)
        .disk()
        .create(parity.file())
        .write(0, ByteBuffer.wrap(coder.client.sent(parity.file()), 0, length));
    holder(2).restart(false);

    assertThat(coder.runAfter(Duration.ZERO).degradedBytes()).isZero();

    assertThat(shard(2)).isNotEqualTo(parity);
  }

  @Test
  void scrubsWhileThereIsDataToCode() throws Exception {
    codeFourChunks();
    Stripe.Shard parity = shard(2);
    flipBit(2, 0);
    addFiles(32, MIB);
    coder.advanceTime(UNTIL_SCRUB);
    coder.request();

    while (coder.stripes().size() < 3) {
      assertThat(coder.step()).isTrue();
    }

    assertThat(shard(2)).isNotEqualTo(parity);
  }

  @Test
  void fullOsdsRepairAndShrinkStripesButTakeNoNewOnes() throws Exception {
    leaveOfReserve(MIB);
    codeFourChunks();
    leaveOfReserve(2 * CHUNK);
    flipBit(2, 0);
    assertThat(coder.runAfter(UNTIL_SCRUB).degradedBytes()).isZero();

    leaveOfReserve(CHUNK);
    addFile(randomBytes(BLOCK));
    for (int deleted : List.of(0, 2)) {
      FileDataHandleSteps.done(files.get(deleted), files.get(deleted).delete());
    }
    coder.request();
    coder.runAfter(Duration.ofMinutes(1));
    CodingStatus status = coder.runAfter(Duration.ZERO);

    assertThat(status.shards()).hasSize(3).allMatch(usage -> usage.bytes() == CHUNK);
    assertThat(status.waitingBytes()).isEqualTo(BLOCK);
    assertThat(status.blocked().orElseThrow()).contains("free space");

    leaveOfReserve(MIB);
    assertThat(coder.runAfter(Duration.ofMinutes(1)).waitingBytes()).isZero();
  }

  private void leaveOfReserve(long bytes) {
    for (SimShardOsd osd : coder.client.osds()) {
      osd.recoveryReserveBytes = MIB;
      osd.disk().setFreeBytes(bytes);
    }
  }

  @Test
  void aFullSetCodesAtOnceWhileItsWritersRetry() throws Exception {
    addFiles(17, MIB);
    store.setFreeBytes(0);

    assertThat(coder.runAfter(Duration.ZERO).codedBytes()).isEqualTo(16 * MIB);
    assertWritesFailWith(Errno.EBUSY);

    coder.runAfter(Duration.ofMinutes(1));
    assertWritesFailWith(Errno.ENOSPC);
  }

  private void assertWritesFailWith(Errno errno) {
    assertThatThrownBy(
            () -> {
              for (int object = 1; object < 20; object++) {
                files.getFirst().write(object, 0, MemorySegment.ofArray(randomBytes(MIB)));
              }
            })
        .isInstanceOfSatisfying(
            ObjectStoreException.class, e -> assertThat(e.errno()).isEqualTo(errno));
  }

  @Test
  void readsBypassASlowOsdAndProbeItLessAndLessOften() throws Exception {
    codeFourChunks();
    holder(0).stallsReads = true;

    readEachSecond(60);
    assertThat(holder(0).stalledReads).isEqualTo(7);
    assertThat(coder.running().stripeHealth().orElseThrow().slowOsds())
        .containsExactly(holder(0).id);

    holder(0).stallsReads = false;
    readEachSecond(20);
    assertThat(coder.running().stripeHealth().orElseThrow().slowOsds()).isEmpty();
  }

  private void readEachSecond(int seconds) throws IOException {
    for (int i = 0; i < seconds; i++) {
      assertThat(read(0)).isEmpty();
      coder.client.nowNanos += Duration.ofSeconds(1).toNanos();
    }
    coder.runAfter(Duration.ZERO);
  }

  @Test
  void aNewMasterReportsAndRepairsDuringItsFirstScan() throws Exception {
    codeFourChunks();
    addFile(randomBytes(BLOCK));
    Stripe.Shard lost = shard(2);
    holder(2).loseDisk();
    store.kill();

    while (shard(2).equals(lost)) {
      coder.advanceTime(Duration.ofSeconds(1));
      assertThat(coder.step()).isTrue();
    }

    CodingStatus status = coder.running().status().orElseThrow();
    assertThat(status.degradedBytes()).isEqualTo(4 * CHUNK);
    assertThat(status.waitingBytes()).as("not scanned yet").isZero();
    assertThat(coder.runAfter(Duration.ZERO).waitingBytes()).isEqualTo(BLOCK);
  }

  @Test
  void aSlowStatusDoesNotUseUpTheNextSliceOfAScan() throws Exception {
    addFile(randomBytes(CHUNK));
    FileDataHandle file = files.getFirst();
    for (int object = 1; object < 2100; object++) {
      file.write(object, 0, MemorySegment.ofArray(randomBytes(BLOCK)));
    }
    FileDataHandleSteps.done(file, file.sync(Durability.SYNC));
    store.kill();
    while (coder.running().stripeHealth().isEmpty()) {
      coder.advanceTime(Duration.ofSeconds(1));
      assertThat(coder.step()).isTrue();
    }
    var published = coder.running().stripeHealth().orElseThrow();

    coder.advanceTime(Duration.ofSeconds(2));
    assertThat(coder.step()).isTrue();

    assertThat(coder.running().stripeHealth()).containsSame(published);
  }

  private void addFiles(int count, int bytes) throws ObjectStoreException {
    for (int i = 0; i < count; i++) {
      addFile(randomBytes(bytes));
    }
  }

  /** Files 0 and 1 lie in the first data shard, and files 2 and 3 beside them in the second. */
  private void codeFourChunks() throws Exception {
    for (int i = 0; i < 4; i++) {
      addFile(randomBytes(CHUNK));
    }
    coder.codeAll();
  }

  private byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(files.size()).nextBytes(bytes);
    return bytes;
  }

  private void addFile(byte[] bytes) throws ObjectStoreException {
    FileDataHandle file = store.open(new FileId(new VolumeId(new UUID(7, 7)), files.size() + 2));
    file.write(0, 0, MemorySegment.ofArray(bytes));
    FileDataHandleSteps.done(file, file.sync(Durability.SYNC));
    files.add(file);
    contents.add(bytes);
  }

  private Stripe.Shard shard(int position) {
    return coder.stripes().getFirst().get(position);
  }

  private SimShardOsd holder(int position) {
    return coder.client.osd(shard(position).osd());
  }

  private void flipBit(int position, int offset) {
    holder(position).disk().flipBit(shard(position).file(), offset);
  }

  /** Returns the error, if any. Otherwise the data must be right. */
  private Optional<Errno> read(int file) {
    byte[] expected = contents.get(file);
    try {
      MemorySegment is =
          files
              .get(file)
              .content()
              .locate(0, 0, expected.length)
              .read(MemorySegment.ofArray(new byte[expected.length]));
      assertThat(is.mismatch(MemorySegment.ofArray(expected))).isNegative();
      return Optional.empty();
    } catch (ObjectStoreException e) {
      return Optional.of(e.errno());
    }
  }

  private Map<Integer, Errno> unreadableFiles() {
    Map<Integer, Errno> errors = new TreeMap<>();
    IntStream.range(0, files.size())
        .forEach(file -> read(file).ifPresent(errno -> errors.put(file, errno)));
    return errors;
  }

  private ReplicaExtents check(int file) throws ObjectStoreException {
    return files.get(file).check(0);
  }

  private List<Integer> damagedFiles() throws ObjectStoreException {
    List<Integer> damaged = new ArrayList<>();
    for (int file = 0; file < files.size(); file++) {
      if (check(file).damaged() > 0) {
        damaged.add(file);
      }
    }
    return damaged;
  }
}

package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that starts and coding read only the objects of the segments that concern them. */
final class SegmentIndexTest {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int PER_SEGMENT = 4;
  private static final int OBJECTS = 50 * PER_SEGMENT;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);

  private final SimObjectStore store = SimObjectStore.withSegments(PER_SEGMENT * BLOCK);

  SegmentIndexTest() throws IOException {}

  private void write(int objects, int stride) throws ObjectStoreException {
    FileDataHandle file = store.open(FILE);
    for (int i = 0; i < objects; i++) {
      FileDataHandleSteps.fill(file, i * stride, 0, BLOCK, 1);
    }
    FileDataHandleSteps.done(file, file.sync(Durability.SYNC));
    file.release();
  }

  @Test
  void aStartReadsOnlyWhatHasChangedAndFreesWhatACrashHasLeaked() throws Exception {
    write(OBJECTS, 1);
    store.indexSegments();
    FileDataHandle file = store.open(FILE);
    FileDataHandleSteps.fill(file, 0, 0, BLOCK, 2);
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    FileDataHandleSteps.fill(file, 9, 0, BLOCK, 2);
    assertThat(store.unreferencedBlocks()).isEqualTo(2);

    store.kill();

    assertThat(store.records().objectReads()).isLessThanOrEqualTo(4 * PER_SEGMENT);
    assertThat(store.leaksNothing()).isTrue();
    assertThat(store.contentBytes()).hasValue((long) OBJECTS * BLOCK);

    store.losePower();

    assertThat(store.records().objectReads()).isZero();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void theSegmentsOfAnEarlierStartAreDeletedWithTheirFiles() throws Exception {
    store.indexSegments();
    write(OBJECTS, 1);
    store.losePower();

    assertThat(store.delete(List.of(FILE)).toCompletableFuture().join()).containsExactly(FILE);
    var unused = store.filesWithPendingWork();

    assertThat(store.segments()).isEqualTo(1);
    assertThat(store.contentBytes()).hasValue(0L);
    assertThat(store.records().size(SegmentIndex.NAME)).isEqualTo(1);
  }

  @Test
  void aRoundKeepsBlocksThatAwaitTheirCommit() throws Exception {
    FileDataHandle file = store.open(FILE);
    store.indexSegments();
    FileDataHandleSteps.fill(file, 0, 0, OBJECTS * BLOCK, 1);

    store.indexSegments();

    assertThat(store.current().allocations().settled()).isEqualTo(BlockMap.location(1, 0));
    assertThat(store.allocatedBlocks()).isEqualTo(OBJECTS);
  }

  @Test
  void anInterruptedConversionContinues() throws Exception {
    write(OBJECTS, 1);
    store.limitCommits(2000);
    store.hold(true);
    store.indexSegments();
    assertThat(store.commit()).as("the barrier").isTrue();
    assertThat(store.commit()).as("the first step").isTrue();
    assertThat(new SegmentIndex(store.records()).unconvertedFrom().orElseThrow()).isNotEmpty();

    store.kill();

    assertThat(new SegmentIndex(store.records()).isComplete()).isTrue();
    store.requireCorrectSegmentIndex();
    assertThat(store.leaksNothing()).isTrue();
  }

  @Test
  void aChangeOfManySegmentsInvalidatesAllTheirCounts() throws Exception {
    int segments = SegmentIndex.GROUP_SEGMENTS + 1;
    write((segments + 1) * PER_SEGMENT, 1);
    store.indexSegments();

    write(segments, PER_SEGMENT);

    store.requireCorrectSegmentIndex();
  }

  @Test
  void codingReadsOnlyTheNewSegments() throws Exception {
    SimStoreCoder coder = store.useCode(new ErasureCode(2, 1));
    write(OBJECTS, 1);
    coder.codeAll();
    store.indexSegments();
    write(PER_SEGMENT, 1);
    int before = store.records().objectReads();

    coder.request();
    assertThat(coder.runAfter(Duration.ofMinutes(1)).waitingBytes()).isZero();

    assertThat(store.records().objectReads() - before).isLessThanOrEqualTo(4 * PER_SEGMENT);
    coder.codeAll();
  }

  @Test
  void anIdleCoderListsTheOsdsOfALargeClusterLessOften() throws Exception {
    SimStoreCoder coder = store.useCode(new ErasureCode(2, 1));
    while (coder.client.osds().size() < 250) {
      var unused = coder.client.addOsd();
    }
    write(PER_SEGMENT, 1);
    coder.codeAll();
    coder.client.hostListings = 0;

    for (int i = 0; i < 100; i++) {
      assertThat(coder.step()).isFalse();
    }

    assertThat(coder.client.hostListings).isEqualTo(10);
  }

  @Test
  void aScanMissesNothingIfTheIndexIsReplacedByAnIncompleteOne() throws Exception {
    write(OBJECTS, 1);
    store.indexSegments();
    ReferencedBlockIndex index = new ReferencedBlockIndex(store.records());
    LiveBlockScan scan = new LiveBlockScan(index);
    scan.include(List.of(1));
    WriteBatch incomplete = index.segments().beginConversion();
    index.segments().deleteReference(incomplete, 1, ObjectIndexKeys.object(FILE, 0));

    store.records().commit(incomplete, Durability.SYNC).toCompletableFuture().join();
    for (boolean isDone = false; !isDone; ) {
      isDone = scan.step(OBJECTS, object -> {});
    }

    assertThat(scan.counts()).containsEntry(1, PER_SEGMENT);
  }

  @Test
  void cleaningEndsAlthoughAllSegmentsKeepChanging() throws Exception {
    int segments = SegmentCleaner.SEGMENTS_PER_ROUND + 1;
    write(segments * PER_SEGMENT, 1);
    SegmentCleaner.Round first =
        new SegmentCleaner(
                store.current().disk(), new ReferencedBlockIndex(store.records()), OBJECTS)
            .begin(BlockMap.location(segments + 1, 0));
    assertThat(finish(first).hasLeftovers()).isTrue();

    write(segments, PER_SEGMENT);

    assertThat(finish(first.next()).hasLeftovers()).isFalse();
  }

  private static SegmentCleaner.Round finish(SegmentCleaner.Round round) throws IOException {
    while (!round.isScanned()) {
      round.scan();
    }
    for (boolean isDone = false; !isDone; ) {
      isDone = round.free();
    }
    return round;
  }
}

package io.troupe.osd.store;

import static io.troupe.osd.store.FileDataHandleSteps.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Syncs of up to 64 KiB are one commit of the log, and force no segment. */
final class StagingTest {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int OBJECT = 1 << 20;
  private static final int BUDGET = 600;
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));
  private static final FileId FILE = new FileId(VOLUME, 42);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));

  private final SimObjectStore store = new SimObjectStore(BUDGET);
  private final Random random = new Random(1);
  private final byte[] expected = new byte[4 * OBJECT];
  private final FileDataHandle file;

  StagingTest() throws IOException, ObjectStoreException {
    store.limit(InlineDataPolicy.Limits.WITH_STAGING);
    file = store.open(FILE);
    file.allowStaging();
  }

  private void write(int offset, int length) throws ObjectStoreException {
    byte[] data = new byte[length];
    random.nextBytes(data);
    file.write(offset / OBJECT, offset % OBJECT, MemorySegment.ofArray(data));
    System.arraycopy(data, 0, expected, offset, length);
  }

  private void sync() {
    done(file, file.sync(Durability.SYNC));
  }

  private void assertSurvivesPowerLoss() throws Exception {
    assertThat(store.hasNoStrayInlineBlocks()).isTrue();
    store.losePower();
    FileDataHandle reopened = store.open(FILE);
    MemorySegment found = MemorySegment.ofArray(new byte[expected.length]);
    for (int object = 0; object < expected.length / OBJECT; object++) {
      var unused =
          reopened
              .content()
              .locate(object, 0, OBJECT)
              .read(found.asSlice((long) object * OBJECT, OBJECT));
    }
    assertThat(found.toArray(ValueLayout.JAVA_BYTE)).isEqualTo(expected);
    assertThat(reopened.check(0).damaged()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096, 20_000, 65_536})
  void syncOfAnOverwriteIsOneCommitAndForcesNoSegment(int length) throws Exception {
    write(0, OBJECT);
    sync();
    int forces = store.forces();
    int commits = store.commits();

    for (int i = 0; i < 5; i++) {
      write(100 + i * 70_000, length);
      sync();
    }

    assertThat(store.forces()).isEqualTo(forces);
    assertThat(store.commits()).isEqualTo(commits + 5);
    assertSurvivesPowerLoss();
  }

  @Test
  void aGrowingLogForcesItsSegmentInLargeStepsAndLogsEachBlockOnce() throws Exception {
    int appends = 4 * OBJECT / BLOCK;
    int commits = store.commits();
    int forcingSyncs = 0;

    for (int i = 0; i < appends; i++) {
      int forces = store.forces();
      write(i * BLOCK, BLOCK);
      sync();
      forcingSyncs += store.forces() > forces ? 1 : 0;
    }

    assertThat(store.commits()).isEqualTo(commits + appends);
    assertThat(forcingSyncs).isOne();
    assertThat(store.records().loggedBytes()).isLessThan(5L * appends * BLOCK / 4);
    assertSurvivesPowerLoss();
  }

  @Test
  void aSyncOfMoreThan64KibForcesItsSegmentOnce() throws Exception {
    for (int i = 0; i < 20; i++) {
      write(i * BLOCK, BLOCK);
    }
    sync();

    assertThat(store.forces()).isEqualTo(1);
    assertThat(store.records().size("osd.inline")).isZero();
    assertSurvivesPowerLoss();
  }

  @Test
  void aScatteredSyncRewritesABoundedNumberOfSyncedBlocks() throws Exception {
    byte[] data = new byte[4 * BLOCK];
    random.nextBytes(data);
    for (int object = 0; object < 16; object++) {
      file.write(object, 0, MemorySegment.ofArray(data));
      sync();
    }
    long logged = store.records().loggedBytes();

    for (int object = 0; object < 16; object++) {
      file.write(object, 0, MemorySegment.ofArray(data).asSlice(0, 1));
    }
    sync();

    assertThat(store.records().loggedBytes() - logged).isLessThan(34L * BLOCK);
  }

  @Test
  void destagingEmptiesTheIndexWithOneForce() throws Exception {
    write(0, 10 * BLOCK);
    sync();
    write(OBJECT, 10 * BLOCK);
    sync();
    assertThat(store.records().size("osd.inline")).isEqualTo(20);

    file.destage();
    sync();

    assertThat(store.forces()).isEqualTo(1);
    assertThat(store.records().size("osd.inline")).isZero();
    assertThat(store.stagedBlocks()).isZero();
    assertSurvivesPowerLoss();
  }

  @Test
  void aRefusedCommitForgetsNoStagedBlock() throws Exception {
    write(0, 8 * BLOCK);
    store.refuse(Optional.of(StoreException.Kind.OVERLOADED));
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompletedExceptionally();
    file.notCommitted();
    store.refuse(Optional.empty());

    write(8 * BLOCK, BLOCK);
    sync();

    assertSurvivesPowerLoss();
  }

  @Test
  void truncateAndDeleteRemoveStagedRecords() throws Exception {
    write(0, 10 * BLOCK);
    sync();

    done(file, file.truncate(1, 6 * BLOCK + 1, LOCATION));
    assertThat(store.records().size("osd.inline")).isEqualTo(7);
    done(file, file.delete());

    assertThat(store.records().size("osd.inline")).isZero();
    assertThat(store.stagedBlocks()).isZero();
  }

  @Test
  void allFilesTogetherStageABoundedAmount() throws Exception {
    for (int inode = 100; inode < 170; inode++) {
      FileDataHandle other = store.open(new FileId(VOLUME, inode));
      other.allowStaging();
      other.write(0, 0, MemorySegment.ofArray(new byte[10 * BLOCK]));
      done(other, other.sync(Durability.SYNC));
    }

    assertThat(store.stagedBlocks()).isEqualTo(BUDGET);
    assertThat(store.allocatedBlocks()).isEqualTo(700 - BUDGET);
  }

  @Test
  void nothingIsStagedWhileOlderNodesMayReadTheIndex() throws Exception {
    store.limit(InlineDataPolicy.Limits.WITHOUT_STAGING);

    write(0, 5 * BLOCK);
    sync();

    assertThat(store.records().size("osd.inline")).isZero();
    assertThat(store.forces()).isEqualTo(1);
  }
}

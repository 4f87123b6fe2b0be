package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.testkit.SeededSimulationRunner;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates clients and an OSD with the real core and object store, step by step on one thread. The
 * disk loses power, fails, fills up or hangs, and the log is overloaded.
 */
final class ReplicaSimTest {
  private static final int RUNS = 10_000;
  private static final int RUNS_WITHOUT_A_RULE = 2_000;
  private static final int STEPS = 220;
  private static final int FILES = 2;
  private static final int PREPARED = 4;

  /** Limits of inline blocks in memory: none, a few, and practically unlimited. */
  private static final int[] INLINE_BLOCKS = {0, 5, 1000};

  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 8));

  /** The safety rules that the OSD relies on. */
  enum Rule {
    SEGMENTS_ARE_SYNCED,
    COMMITS_ARE_SYNCED,
    WRITES_WAIT_FOR_READS,
    WHAT_WAS_CUT_OFF_IS_REMEMBERED,
    WHAT_WAS_CUT_OFF_IS_REMEMBERED_TWICE
  }

  @Test
  void filesMatchAcknowledgedOperations() {
    SeededSimulationRunner.each(RUNS, seed -> new Simulation(seed, List.of()).go());
  }

  @ParameterizedTest
  @EnumSource(Rule.class)
  void detectsEachDisabledRule(Rule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                RUNS_WITHOUT_A_RULE, seed -> new Simulation(seed, List.of(rule)).go()))
        .isTrue();
  }

  private static final class Simulation {
    private final Random random;
    private final int prepared;
    private final boolean waitsForReads;
    private final SimObjectStore store;
    private final List<SimReplicaFile> files = new ArrayList<>();
    private long nextInode = 1;
    private int number;

    /**
     * Whether a failed commit may have leaked blocks. The next start frees them, but an outdated
     * index could still read them.
     */
    private boolean mayLeak;

    Simulation(long seed, List<Rule> without) throws Exception {
      random = new Random(seed);
      prepared = (int) (seed % 2) * PREPARED;
      int inline = INLINE_BLOCKS[(int) (seed % INLINE_BLOCKS.length)];
      store =
          SimObjectStore.stepwise(
              random.nextLong(), prepared, inline, seed % 4 < 2 ? 1000 : 1 << 20);
      if (seed % 5 < 2) {
        store.stage((int) (seed % 5), 6, 8); // an object has two blocks
      }
      waitsForReads = !without.contains(Rule.WRITES_WAIT_FOR_READS);
      if (without.contains(Rule.SEGMENTS_ARE_SYNCED)) {
        store.syncNoSegments();
      }
      if (without.contains(Rule.COMMITS_ARE_SYNCED)) {
        store.syncNoCommits();
      }
      if (without.contains(Rule.WHAT_WAS_CUT_OFF_IS_REMEMBERED)) {
        store.dropPendingTruncates();
      }
      if (without.contains(Rule.WHAT_WAS_CUT_OFF_IS_REMEMBERED_TWICE)) {
        store.dropSecondCopies();
      }
      for (int i = 0; i < FILES; i++) {
        files.add(newFile());
      }
    }

    private SimReplicaFile newFile() throws Exception {
      store.hold(false); // a new inode number may have to be recorded first
      SimReplicaFile file =
          new SimReplicaFile(store, new FileId(VOLUME, nextInode++), random, waitsForReads);
      store.hold(true);
      return file;
    }

    void go() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        step(random.nextInt(FILES));
        if (store.isDead()) {
          crash(true);
        }
      }
      settle();
      if (!mayLeak && random.nextInt(4) == 0) {
        restartWithOutdatedIndex();
      } else if (!mayLeak && random.nextInt(3) > 0) {
        repair();
      } else {
        removeAll();
      }
    }

    private void step(int i) throws Exception {
      SimReplicaFile f = files.get(i);
      switch (random.nextInt(32)) {
        case 0, 1, 2, 3, 4 -> f.write(++number);
        case 5 -> f.punch();
        case 6, 7 -> f.read();
        case 8 -> f.sync(false);
        case 9 -> f.sync(true);
        case 10 -> f.truncate();
        case 11 -> {
          if (f.isDeleted()) {
            mayLeak = true; // abandons any commit in flight
            f.close();
            files.set(i, newFile());
          } else if (random.nextInt(3) == 0) {
            f.delete();
          }
        }
        case 12 -> f.describe();
        case 13, 14, 15 -> store.runSync();
        case 16, 17 -> store.runBackground();
        case 18, 19, 20 -> store.commit();
        case 21 -> f.fireTimer();
        case 22 -> fault(f);
        default -> f.step();
      }
      for (SimReplicaFile each : files) {
        if (!store.isDead()) {
          each.replaceIfStopped();
        }
      }
    }

    private void fault(SimReplicaFile f) throws Exception {
      switch (random.nextInt(10)) {
        case 0, 1 -> store.losePowerSoon();
        case 2 -> {
          mayLeak = true;
          store.failSoon(false);
        }
        case 3 -> {
          mayLeak = true;
          store.failSoon(true);
        }
        case 4 -> crash(false);
        case 5 -> f.stop();
        case 6 -> store.fill();
        case 7 -> store.heal();
        default -> {
          if (store.heldCommits() > 0) {
            store.failHeld(
                random.nextBoolean()
                    ? StoreException.Kind.NO_SPACE
                    : StoreException.Kind.OVERLOADED);
          }
        }
      }
    }

    private void crash(boolean losesPower) throws Exception {
      if (losesPower) {
        store.losePower();
      } else {
        store.kill();
      }
      mayLeak = false;
      for (SimReplicaFile f : files) {
        store.hold(false);
        f.crashed(losesPower);
      }
      store.hold(true);
    }

    /** Runs without faults until all work has finished. */
    private void settle() throws Exception {
      store.heal();
      for (boolean more = true; more; ) {
        more = false;
        for (SimReplicaFile f : files) {
          more |= f.step();
          more |= f.fireTimer();
          f.replaceIfStopped();
        }
        more |= store.runSync();
        more |= store.runBackground();
        more |= store.commit();
      }
      for (SimReplicaFile f : files) {
        f.assertSettled();
      }
      if (!mayLeak) {
        assertNothingLeaked();
      }
    }

    private void assertNothingLeaked() {
      // Unused preallocated blocks are freed at the next start.
      assertThat(store.unreferencedBlocks())
          .as("blocks on the disk that nobody needs")
          .isBetween(0L, (long) prepared * store.segments());
      assertThat(store.hasNoStrayInlineBlocks()).as("inline blocks that nobody needs").isTrue();
      assertThat(store.stagedBlocks()).as("blocks that were not destaged in time").isZero();
    }

    private void removeAll() throws Exception {
      crash(true);
      files.forEach(SimReplicaFile::delete);
      settle();
      purgeDeletedFiles();
      assertThat(store.objectsInIndex()).isZero();
      assertThat(store.allocatedBlocks()).isZero();
      assertThat(store.inlineBlocksHeld()).isZero();
    }

    /** Purges the objects of deleted files that have no entity. */
    private void purgeDeletedFiles() throws Exception {
      List<FileId> left = store.filesWithPendingWork(); // starts the search
      settle();
      for (left = store.filesWithPendingWork();
          !left.isEmpty();
          left = store.filesWithPendingWork()) {
        for (FileId id : left) {
          SimReplicaFile woken = new SimReplicaFile(store, id, random, waitsForReads);
          files.add(woken);
          settle();
          files.remove(woken);
          woken.close();
        }
      }
    }

    private void restartWithOutdatedIndex() throws Exception {
      files.forEach(f -> f.sync(false));
      settle();
      int commits = store.commits();
      files.forEach(SimReplicaFile::close);
      store.stop();
      store.startWith(random.nextInt(commits));
      assertCorrectOrEio();
    }

    /**
     * Discards a part of the index, as a repair does, while truncated objects are not yet purged.
     */
    private void repair() throws Exception {
      files.forEach(SimReplicaFile::truncate);
      boolean isClean = random.nextBoolean();
      if (isClean) {
        settle();
      }
      for (int i = random.nextInt(100); i > 0; i--) {
        files.get(random.nextInt(files.size())).step();
        boolean ignored = store.commit() || store.runSync();
      }
      crash(!isClean && random.nextBoolean());
      files.forEach(SimReplicaFile::close);
      // After a loss of power, blocks that were replaced just before may still be on the disk.
      store.startRepaired(isClean);
      assertCorrectOrEio();
    }

    private void assertCorrectOrEio() throws Exception {
      store.hold(false);
      files.forEach(SimReplicaFile::assertCorrectOrEio);
      for (SimReplicaFile f : files) {
        f.purge();
        f.assertCorrectOrEio();
        f.truncateAndWrite();
        f.assertCorrectOrEio();
      }
    }
  }
}

package io.troupe.backup;

import static io.troupe.backup.BackupFixture.MIB;
import static io.troupe.backup.BackupFixture.randomBytes;
import static io.troupe.backup.MemoryVolume.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Acl;
import io.troupe.backup.catalog.AffectedPath;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.restore.RestoreCheckpoint;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.testkit.SeededSimulationRunner;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** An interrupted restore continues, and ends with the same tree as an uninterrupted one. */
final class RestoreContinuationTest {
  private final MemoryVolume volume = new MemoryVolume();
  private final MemoryDestination destination = new MemoryDestination();
  private final BackupFixture backups = new BackupFixture(volume, destination);

  /** Saves a checkpoint after that many readings of the clock, and spills every third link. */
  private static RestoreOptions checkpointEvery(int ticks) {
    AtomicLong now = new AtomicLong();
    return new RestoreOptions(
        () -> Instant.ofEpochSecond(now.incrementAndGet()), Duration.ofSeconds(ticks), 3);
  }

  private void backUpLinkedTree() {
    long first = volume.addDirectory(ROOT, "first");
    long second = volume.addDirectory(ROOT, "second");
    volume.setXattr(second, Acl.DEFAULT.toString(), "acl");
    for (int i = 0; i < 12; i++) {
      long file = volume.addFile(first, "file" + i, randomBytes(i, 100 * i));
      volume.link(file, second, "link" + i);
      volume.link(file, i % 2 == 0 ? ROOT : first, "third" + i);
      volume.addFile(second, "plain" + i, randomBytes(-i, 50));
    }
    volume.add(second, "symlink", 0120777, new byte[] {'x'});
    volume.addFile(second, "large", randomBytes(99, 2 * MIB + 5));
    backups.backUp();
  }

  /** Returns false if the restore needed no more calls than that. */
  private static boolean interrupt(
      BackupFixture source, MemoryRestoreTarget target, long calls, RestoreOptions options)
      throws InterruptedException {
    target.failAfter(calls);
    try {
      source.restore("1", target, options);
      return false;
    } catch (FsException e) {
      target.crash();
      return !isFinished(target);
    } finally {
      target.failAfter(Long.MAX_VALUE);
    }
  }

  private static boolean isFinished(MemoryRestoreTarget target) {
    return target.tree().size() > 1 && RestoreCheckpoint.read(target.fileSystem()).isEmpty();
  }

  @Test
  void survivesCrashesAtAnyCall() {
    backUpLinkedTree();
    Map<String, String> expected = volume.tree();

    SeededSimulationRunner.each(
        800,
        seed -> {
          Random random = new Random(seed);
          MemoryRestoreTarget target = new MemoryRestoreTarget();
          for (int crashes = 1 + random.nextInt(4); crashes > 0; crashes--) {
            RestoreOptions options = checkpointEvery(1 + random.nextInt(20));
            if (!interrupt(backups, target, random.nextInt(400), options)) {
              break;
            }
          }
          if (!isFinished(target)) {
            assertThat(backups.restore("1", target, checkpointEvery(5))).isEmpty();
          }

          assertThat(target.tree()).isEqualTo(expected);
        });
  }

  @Test
  void fetchesTheFilesOfAPackThatWasCopiedBack() {
    backUpLinkedTree();
    Map<String, String> expected = volume.tree();
    List<Destination.StoredFile> packs = destination.list("packs");

    SeededSimulationRunner.each(
        400,
        seed -> {
          Random random = new Random(seed);
          MemoryDestination copy = destination.copy();
          copy.delete(packs.get(random.nextInt(packs.size())).name());
          BackupFixture damaged = new BackupFixture(volume, copy);
          MemoryRestoreTarget whole = new MemoryRestoreTarget();
          damaged.restore("1", whole, checkpointEvery(1));
          MemoryRestoreTarget target = new MemoryRestoreTarget();
          // The last calls come after the tree is complete, when nothing is tried again.
          int calls = random.nextInt((int) whole.calls() - 15);
          assertThat(interrupt(damaged, target, calls, checkpointEvery(1))).isTrue();

          if (interrupt(backups, target, random.nextInt(300), checkpointEvery(1000))) {
            assertThat(backups.restore("1", target, checkpointEvery(5))).isEmpty();
          }

          assertThat(target.tree()).isEqualTo(expected);
        });
  }

  @Test
  void writesNothingTwiceThatACheckpointCovers() throws InterruptedException {
    volume.addFile(ROOT, "a", randomBytes(1, MIB));
    volume.addFile(ROOT, "b", randomBytes(2, 4 * MIB));
    backups.backUp();
    boolean isInterrupted = true;

    for (int calls = 0; isInterrupted; calls += 3) {
      MemoryRestoreTarget target = new MemoryRestoreTarget();
      isInterrupted = interrupt(backups, target, calls, checkpointEvery(1));
      if (isInterrupted) {
        backups.restore("1", target, checkpointEvery(1));
      }

      assertThat(target.writtenBytes()).isBetween(5L * MIB, 6L * MIB);
    }
  }

  @Test
  void reportsTheLossesOfAnEarlierRunAgain() throws InterruptedException {
    volume.addFile(ROOT, "lost", randomBytes(1, 100_000));
    long directory = volume.addDirectory(ROOT, "dir");
    for (int i = 0; i < 20; i++) {
      volume.addFile(directory, "file" + i, randomBytes(i, 10));
    }
    backups.backUp();
    destination.flipBit(destination.largestPack());
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    assertThat(interrupt(backups, target, 100, checkpointEvery(1))).isTrue();

    Set<AffectedPath> affected = backups.restore("1", target, checkpointEvery(1));

    assertThat(affected).containsExactly(new AffectedPath("/lost", AffectedPath.Loss.FILE));
    assertThat(target.tree()).doesNotContainKey("/lost").hasSize(22);
  }

  @Test
  void stopsIfTheDestinationDisappears() {
    backUpLinkedTree();
    destination.files.keySet().removeIf(name -> !name.startsWith("manifests/"));

    assertThatThrownBy(() -> backups.restore("1", new MemoryRestoreTarget(), checkpointEvery(1)))
        .hasMessageStartingWith("DEST has disappeared");
  }

  @Test
  void neverStartsInAFinishedVolume() throws InterruptedException {
    backups.backUp();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    backups.restore("1", target, RestoreOptions.DEFAULT);

    assertThat(RestoreCheckpoint.read(target.fileSystem())).isEmpty();
    assertThat(
            RestoreCheckpoint.begin(target.fileSystem(), new RestoreCheckpoint.Job("", 1, 1, "")))
        .isEmpty();
  }

  @Test
  void doesNotContinueFromAnotherBackupWithTheSameNumber() throws InterruptedException {
    long file = volume.addFile(ROOT, "image", randomBytes(1, 4 * MIB));
    BackupFixture otherDisk = new BackupFixture(volume, destination.copy());
    backups.backUp();
    Map<String, String> expected = volume.tree();
    volume.write(file, 0, randomBytes(2, 4 * MIB));
    otherDisk.backUp();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    assertThat(interrupt(backups, target, 25, checkpointEvery(1))).isTrue();

    assertThatThrownBy(() -> otherDisk.restore("1", target, checkpointEvery(1)))
        .hasMessageContaining("started from another copy of DEST");

    backups.restore("1", target, checkpointEvery(1));
    assertThat(target.tree()).isEqualTo(expected);
  }

  @Test
  void doesNotContinueInAVolumeThatWasOpenedToUsers() throws InterruptedException {
    backUpLinkedTree();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    assertThat(interrupt(backups, target, 100, checkpointEvery(1000))).isTrue();
    target.chmodRoot(0755);
    Map<String, String> inUse = target.tree();

    assertThatThrownBy(() -> backups.restore("1", target, checkpointEvery(1)))
        .hasMessageContaining("is open to users");
    assertThat(target.tree()).isEqualTo(inUse);

    target.crash();
    target.chmodRoot(0);
    backups.restore("1", target, checkpointEvery(1));
    assertThat(target.tree()).isEqualTo(volume.tree());
  }

  @Test
  void refusesASecondRestoreWhileTheFirstHasTheLock() throws InterruptedException {
    backUpLinkedTree();
    MemoryRestoreTarget target = new MemoryRestoreTarget();
    target.failAfter(100);
    assertThatThrownBy(() -> backups.restore("1", target, checkpointEvery(1)))
        .isInstanceOf(FsException.class);
    target.failAfter(Long.MAX_VALUE);
    Map<String, String> ofFirst = target.tree();

    assertThatThrownBy(() -> backups.restore("1", target, checkpointEvery(1)))
        .hasMessageStartingWith("another restore is writing to this volume");
    assertThat(target.tree()).isEqualTo(ofFirst);

    target.crash();
    backups.restore("1", target, checkpointEvery(1));
    assertThat(target.tree()).isEqualTo(volume.tree());
  }
}

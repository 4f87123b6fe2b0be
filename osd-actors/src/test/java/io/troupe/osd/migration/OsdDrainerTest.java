package io.troupe.osd.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.osd.store.IndexedFiles;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OsdDrainerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 2));

  /** Has two partitions. A file's migration finishes at the third request. */
  private static final class FakeMrcClient implements OsdDrainer.MrcClient {
    final ConcurrentSkipListSet<Long> files = new ConcurrentSkipListSet<>();
    final Map<Long, Integer> asked = new ConcurrentHashMap<>();

    final Set<Long> listed = ConcurrentHashMap.newKeySet();

    /** Fixed replies, by inode. */
    final Map<Long, Result<ReplicasStatus>> refused = new ConcurrentHashMap<>();

    /** Whether each round's first request to a partition fails. */
    volatile boolean failsFirstRequest;

    /** Runs on a round's thread before it lists any file. */
    volatile Runnable onRound = () -> {};

    final Set<PartitionId> known = ConcurrentHashMap.newKeySet();

    @Override
    public String describe(FileId file) {
      return "/file" + file.inode();
    }

    @Override
    public List<PartitionId> partitions() {
      onRound.run();
      known.clear();
      return List.of(new PartitionId(VOLUME, 0), new PartitionId(VOLUME, 1));
    }

    @Override
    public Result<FileScanPage> find(PartitionId partition, long afterInode) {
      if (failsFirstRequest && known.add(partition)) {
        return Result.failed(Errno.ETIMEDOUT, "an MRC does not answer");
      }
      long first = (long) partition.number() << PartitionId.INODE_BITS;
      List<Long> some =
          files.tailSet(Math.max(afterInode, first), false).stream()
              .filter(f -> f >> PartitionId.INODE_BITS == partition.number())
              .limit(10)
              .toList();
      listed.addAll(some);
      return Result.ok(
          new FileScanPage(some, some.isEmpty() ? afterInode : some.getLast(), some.size() < 10));
    }

    @Override
    public Result<ReplicasStatus> move(FileId file) {
      Result<ReplicasStatus> refusal = refused.get(file.inode());
      if (refusal != null) {
        return refusal;
      }
      boolean isDone = asked.merge(file.inode(), 1, Integer::sum) >= 3;
      if (isDone) {
        files.remove(file.inode());
      }
      return Result.ok(new ReplicasStatus(1, isDone ? 1 : 0, 5));
    }
  }

  private final FakeMrcClient fakeMrcClient = new FakeMrcClient();
  private final OsdDrainer osdDrainer = new OsdDrainer(fakeMrcClient, this::indexPage);

  /** The inodes that have data on the OSD. */
  private final NavigableSet<Long> stored = new ConcurrentSkipListSet<>();

  private List<IndexedFiles.IndexedFile> indexPage(Optional<FileId> last) {
    return stored.tailSet(last.map(FileId::inode).orElse(0L), false).stream()
        .limit(10)
        .map(inode -> new IndexedFiles.IndexedFile(new FileId(VOLUME, inode), 1))
        .toList();
  }

  @AfterEach
  void end() {
    osdDrainer.cancel();
  }

  private void files(int number) {
    for (long i = 1; i <= number; i++) {
      fakeMrcClient.files.add(i);
      fakeMrcClient.files.add((1L << PartitionId.INODE_BITS) + i);
    }
  }

  private void awaitEmpty() {
    TestConditionPoller.holds(
        "it is empty",
        TIMEOUT,
        () -> {
          osdDrainer.begin(false);
          return osdDrainer.isDone();
        });
  }

  @Test
  void continuesUntilNoFileIsLeft() {
    files(25);

    awaitEmpty();

    assertThat(fakeMrcClient.files).isEmpty();
    assertThat(fakeMrcClient.asked).hasSize(50);
    assertThat(osdDrainer.blockedReason()).isEmpty();
  }

  /** This happens just after an MRC failover. */
  @Test
  void retriesAFailedListing() {
    files(3);
    fakeMrcClient.failsFirstRequest = true;

    awaitEmpty();

    assertThat(fakeMrcClient.files).isEmpty();
  }

  @Test
  void finishedDrainStaysFinishedDuringShutdown() {
    awaitEmpty();

    osdDrainer.stop();
    assertThat(osdDrainer.isDone()).isTrue();

    osdDrainer.cancel();
    assertThat(osdDrainer.isDone()).isFalse();
  }

  @Test
  void finishedDrainStaysFinishedIfTheNodeStopsDuringARecheck() throws InterruptedException {
    awaitEmpty();
    CompletableFuture<Thread> recheck = new CompletableFuture<>();
    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    fakeMrcClient.onRound =
        () -> {
          recheck.complete(Thread.currentThread());
          stopped.join();
        };
    TestConditionPoller.holds(
        "a recheck begins",
        TIMEOUT,
        () -> {
          osdDrainer.begin(true);
          return recheck.isDone();
        });

    osdDrainer.stop();
    files(1);
    osdDrainer.begin(true); // the node's timer still fires
    stopped.complete(true);

    assertThat(recheck.join().join(TIMEOUT)).isTrue();
    assertThat(osdDrainer.isDone()).isTrue();
    assertThat(fakeMrcClient.asked).isEmpty();
  }

  @Test
  void cancelledRoundDoesNotCountForTheNextDrain() throws InterruptedException {
    CompletableFuture<Thread> round = new CompletableFuture<>();
    fakeMrcClient.onRound =
        () -> {
          osdDrainer.cancel();
          osdDrainer.begin(true);
          round.complete(Thread.currentThread());
        };

    osdDrainer.begin(true);

    assertThat(round.join().join(TIMEOUT)).isTrue();
    assertThat(osdDrainer.isDone()).isFalse();
    fakeMrcClient.onRound = () -> {};
    awaitEmpty();
  }

  @Test
  void aRecheckThatFindsAFileResumesTheDrainAtOnce() {
    awaitEmpty();
    fakeMrcClient.refused.put(1L, Result.ok(new ReplicasStatus(1, 0, 5))); // keeps the round busy
    fakeMrcClient.files.add(1L);

    TestConditionPoller.holds(
        "the drain is no longer finished",
        TIMEOUT,
        () -> {
          osdDrainer.begin(true);
          return !osdDrainer.isDone();
        });

    assertThat(osdDrainer.blockedReason()).isEmpty();
  }

  @Test
  void reportsWhyTheDrainIsBlocked() {
    files(3);
    fakeMrcClient.refused.put(2L, Result.failed(Errno.EIO, "a block is damaged"));

    TestConditionPoller.holds(
        "one file stays",
        TIMEOUT,
        () -> {
          osdDrainer.begin(true);
          return osdDrainer.blockedReason().isPresent();
        });

    assertThat(osdDrainer.blockedReason()).hasValue("/file2: a block is damaged");
    assertThat(osdDrainer.isDone()).isFalse();
    assertThat(fakeMrcClient.files).containsExactly(2L);
  }

  /** The target of the stalled files has failed. */
  @Test
  void stalledFilesDoNotBlockOthers() {
    files(40);
    for (long i = 1; i <= 20; i++) {
      fakeMrcClient.refused.put(i, Result.ok(new ReplicasStatus(1, 0, 5)));
    }
    OsdDrainer impatient = new OsdDrainer(fakeMrcClient, this::indexPage, 2);

    TestConditionPoller.holds(
        "all others are gone",
        TIMEOUT,
        () -> {
          impatient.begin(true);
          return fakeMrcClient.files.size() == 20 && impatient.blockedReason().isPresent();
        });

    assertThat(impatient.blockedReason())
        .hasValueSatisfying(w -> assertThat(w).contains("makes no progress"));
    assertThat(impatient.isDone()).isFalse();
    impatient.cancel();
  }

  /** The delay gives pending deletions time to finish. */
  @Test
  void orphanedDataIsReportedAfterADelay() {
    TestConditionPoller.holds(
        "no file is here",
        TIMEOUT,
        () -> {
          osdDrainer.begin(true);
          return osdDrainer.isDone();
        });
    assertThat(osdDrainer.blockedReason()).isEmpty();

    for (int i = 0; i < 10; i++) {
      osdDrainer.begin(true);
    }
    assertThat(osdDrainer.blockedReason())
        .hasValueSatisfying(w -> assertThat(w).contains("no volume"));
    osdDrainer.begin(false);
    assertThat(osdDrainer.blockedReason()).isEmpty();
  }

  @Test
  void needsTheMrcsToListOnlyFilesWithoutData() {
    files(25);
    stored.addAll(fakeMrcClient.files);
    stored.remove(7L);

    awaitEmpty();

    assertThat(fakeMrcClient.files).isEmpty();
    assertThat(fakeMrcClient.listed).containsExactly(7L);
  }

  @Test
  void leftoversInTheIndexDoNotHideABlockedFile() {
    files(3);
    stored.addAll(List.of(2L, 99L));
    fakeMrcClient.refused.put(2L, Result.failed(Errno.EIO, "a block is damaged"));
    fakeMrcClient.refused.put(99L, Result.failed(Errno.ENOENT));

    TestConditionPoller.holds(
        "one file stays",
        TIMEOUT,
        () -> {
          osdDrainer.begin(true);
          return osdDrainer.blockedReason().isPresent();
        });

    assertThat(osdDrainer.blockedReason()).hasValue("/file2: a block is damaged");
  }

  @Test
  void aCacheStaysDrainedUntilItStartsAsAnOrdinaryOsd(@TempDir Path objects) throws IOException {
    new DrainedCacheMarker(objects, true).update(true);
    assertThat(new DrainedCacheMarker(objects, true).isSet()).isTrue();

    new DrainedCacheMarker(objects, false).update(true);
    assertThat(new DrainedCacheMarker(objects, true).isSet()).isFalse();
  }
}

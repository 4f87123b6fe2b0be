package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.memory.MemoryFileSystem;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class AccessTimesTest {
  private static final Instant NOW = Instant.parse("2100-01-01T00:00:00Z");
  private static final FileTime BY_HAND = new FileTime(1_000_000_000, 0);

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final Queue<Runnable> later = new ArrayDeque<>();
  private final AccessTimes times = new AccessTimes(fs, () -> NOW, later::add, true);

  private Attributes file(String name) {
    return fs.makeNode(1, Name.of(name), 0100644, 0, new Caller(5, 6))
        .toCompletableFuture()
        .join()
        .orThrow();
  }

  private FileTime atime(Attributes a) {
    return fs.getAttributes(a.inode()).toCompletableFuture().join().orThrow().atime();
  }

  private void aSecondPasses() {
    assertThat(later).hasSize(1);
    later.remove().run();
  }

  @Test
  void aTimeThatIsSetAfterReadingStays() {
    Attributes backup = file("backup");
    Attributes other = file("other");

    times.read(backup);
    times.isSet(backup.inode());
    fs.setAttributes(backup.inode(), AttributeChange.NONE.withAtime(BY_HAND))
        .toCompletableFuture()
        .join()
        .orThrow();
    times.read(other);
    aSecondPasses();

    assertThat(atime(backup)).isEqualTo(BY_HAND);
    assertThat(atime(other)).isEqualTo(FileTime.of(NOW));
    times.read(backup);
    aSecondPasses();
    assertThat(atime(backup)).isEqualTo(FileTime.of(NOW));
  }

  @Test
  void whoAsksBeforeTheTimeIsSetIsToldTheNewOne() {
    Attributes file = file("f");

    assertThat(times.read(file)).isTrue();

    Attributes told = times.toldOf(file);
    assertThat(told.atime()).isEqualTo(FileTime.of(NOW));
    assertThat(told.ctime()).isEqualTo(file.ctime());
    assertThat(times.read(file)).as("again").isFalse();
    times.isSet(file.inode());
    assertThat(times.toldOf(file)).isEqualTo(file);
  }

  @Test
  void noChangeIsSentForARemovedFile() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    var unused = slow.unlink(1, Name.of("f"));
    runAll(calls);
    new AccessTimes(slow, () -> NOW, later::add, true)
        .read(made.toCompletableFuture().join().orThrow());

    aSecondPasses();

    assertThat(runAll(calls)).as("only the read of its attributes").isOne();
  }

  @Test
  void settingTheTimeWaitsForAnUpdateThatIsUnderWay() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    AccessTimes updates = new AccessTimes(slow, () -> NOW, later::add, true);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    runAll(calls);
    Attributes file = made.toCompletableFuture().join().orThrow();
    updates.read(file);
    aSecondPasses();

    CompletionStage<Void> mayBeSet = updates.isSet(file.inode());

    assertThat(mayBeSet).isNotDone();
    runAll(calls);
    assertThat(mayBeSet).isCompleted();
  }

  @Test
  void aSecondUpdateOfAnInodeWaitsForTheFirst() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    AtomicReference<Instant> now = new AtomicReference<>(NOW);
    AccessTimes updates = new AccessTimes(slow, now::get, later::add, true);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    runAll(calls);
    Attributes file = made.toCompletableFuture().join().orThrow();
    updates.read(file);
    aSecondPasses();
    now.set(NOW.plus(Duration.ofDays(2)));

    assertThat(updates.read(file)).isTrue();
    aSecondPasses();

    assertThat(calls).as("the first update's call").hasSize(1);
    CompletionStage<Void> mayBeSet = updates.isSet(file.inode());
    assertThat(runAll(calls)).as("a read and a change for each update").isEqualTo(4);
    assertThat(mayBeSet).isCompleted();
  }

  /** Returns the number of calls, including those that the first ones cause. */
  private static int runAll(Queue<Runnable> calls) {
    int count = 0;
    for (; !calls.isEmpty(); count++) {
      calls.remove().run();
    }
    return count;
  }

  @Test
  void stayWhereReadingIsToSetNone() {
    Attributes file = file("a");

    assertThat(new AccessTimes(fs, () -> NOW, later::add, false).read(file)).isFalse();

    assertThat(later).isEmpty();
  }

  @Test
  void aChangeThatLiesAheadIsNotReadAnewAtEachOpen() {
    Attributes ahead =
        fs.setAttributes(
                file("ahead").inode(),
                AttributeChange.NONE.withAtime(BY_HAND).withMtime(new FileTime(5_000_000_000L, 0)))
            .toCompletableFuture()
            .join()
            .orThrow();

    times.read(ahead);
    aSecondPasses();
    assertThat(atime(ahead)).isEqualTo(FileTime.of(NOW));

    times.read(fs.getAttributes(ahead.inode()).toCompletableFuture().join().orThrow());
    assertThat(later).isEmpty();
  }
}

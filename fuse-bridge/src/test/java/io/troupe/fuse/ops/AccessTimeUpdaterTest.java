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

class AccessTimeUpdaterTest {
  private static final Instant NOW = Instant.parse("2100-01-01T00:00:00Z");
  private static final FileTime EXPLICIT_TIME = new FileTime(1_000_000_000, 0);

  private final MemoryFileSystem fs = MemoryFileSystem.inline();
  private final Queue<Runnable> later = new ArrayDeque<>();
  private final AccessTimeUpdater times = new AccessTimeUpdater(fs, () -> NOW, later::add, true);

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

    times.onRead(backup);
    times.beforeExplicitSet(backup.inode());
    fs.setAttributes(backup.inode(), AttributeChange.NONE.withAtime(EXPLICIT_TIME))
        .toCompletableFuture()
        .join()
        .orThrow();
    times.onRead(other);
    aSecondPasses();

    assertThat(atime(backup)).isEqualTo(EXPLICIT_TIME);
    assertThat(atime(other)).isEqualTo(FileTime.of(NOW));
    times.onRead(backup);
    aSecondPasses();
    assertThat(atime(backup)).isEqualTo(FileTime.of(NOW));
  }

  @Test
  void reportsPendingAccessTime() {
    Attributes file = file("f");

    assertThat(times.onRead(file)).isTrue();

    Attributes reported = times.withPendingAtime(file);
    assertThat(reported.atime()).isEqualTo(FileTime.of(NOW));
    assertThat(reported.ctime()).isEqualTo(file.ctime());
    assertThat(times.onRead(file)).as("again").isFalse();
    times.beforeExplicitSet(file.inode());
    assertThat(times.withPendingAtime(file)).isEqualTo(file);
  }

  @Test
  void noChangeIsSentForARemovedFile() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    var unused = slow.unlink(1, Name.of("f"));
    runAll(calls);
    new AccessTimeUpdater(slow, () -> NOW, later::add, true)
        .onRead(made.toCompletableFuture().join().orThrow());

    aSecondPasses();

    assertThat(runAll(calls)).as("only the read of its attributes").isOne();
  }

  @Test
  void explicitSetWaitsForUpdateInFlight() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    AccessTimeUpdater updates = new AccessTimeUpdater(slow, () -> NOW, later::add, true);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    runAll(calls);
    Attributes file = made.toCompletableFuture().join().orThrow();
    updates.onRead(file);
    aSecondPasses();

    CompletionStage<Void> mayBeSet = updates.beforeExplicitSet(file.inode());

    assertThat(mayBeSet).isNotDone();
    runAll(calls);
    assertThat(mayBeSet).isCompleted();
  }

  @Test
  void aSecondUpdateOfAnInodeWaitsForTheFirst() {
    Queue<Runnable> calls = new ArrayDeque<>();
    MemoryFileSystem slow = MemoryFileSystem.on(calls::add);
    AtomicReference<Instant> now = new AtomicReference<>(NOW);
    AccessTimeUpdater updates = new AccessTimeUpdater(slow, now::get, later::add, true);
    var made = slow.makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6));
    runAll(calls);
    Attributes file = made.toCompletableFuture().join().orThrow();
    updates.onRead(file);
    aSecondPasses();
    now.set(NOW.plus(Duration.ofDays(2)));

    assertThat(updates.onRead(file)).isTrue();
    aSecondPasses();

    assertThat(calls).as("the first update's call").hasSize(1);
    CompletionStage<Void> mayBeSet = updates.beforeExplicitSet(file.inode());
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
  void updatesNothingIfDisabled() {
    Attributes file = file("a");

    assertThat(new AccessTimeUpdater(fs, () -> NOW, later::add, false).onRead(file)).isFalse();

    assertThat(later).isEmpty();
  }

  @Test
  void futureMtimeDoesNotCauseAnUpdatePerOpen() {
    Attributes ahead =
        fs.setAttributes(
                file("ahead").inode(),
                AttributeChange.NONE
                    .withAtime(EXPLICIT_TIME)
                    .withMtime(new FileTime(5_000_000_000L, 0)))
            .toCompletableFuture()
            .join()
            .orThrow();

    times.onRead(ahead);
    aSecondPasses();
    assertThat(atime(ahead)).isEqualTo(FileTime.of(NOW));

    times.onRead(fs.getAttributes(ahead.inode()).toCompletableFuture().join().orThrow());
    assertThat(later).isEmpty();
  }
}

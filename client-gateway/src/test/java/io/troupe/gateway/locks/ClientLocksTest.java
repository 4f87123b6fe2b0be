package io.troupe.gateway.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.fs.SimTimer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests which lock updates a client sends for a file that other clients lock too, and when. */
final class ClientLocksTest {
  private static final long FILE = 9;
  private static final LockOwner PROCESS = new LockOwner(0, 1, false);

  private record Update(
      long inode,
      List<Lock> held,
      List<FileLockRequest> requested,
      CompletableFuture<Result<FileLockReply>> answer) {}

  /** A Volume at which other clients lock one file. The test controls its replies. */
  private static final class FakeVolume implements FileLockBackend {
    final List<Update> updates = new ArrayList<>();
    CompletableFuture<Result<Done>> published =
        CompletableFuture.completedFuture(Result.ok(Done.DONE));

    @Override
    public CompletionStage<Result<Boolean>> claim(long inode, long number) {
      return CompletableFuture.completedFuture(
          inode == FILE ? Result.failed(Errno.ENOLCK) : Result.ok(false));
    }

    @Override
    public boolean isOpen(long inode) {
      return true;
    }

    @Override
    public void share(long inode) {}

    @Override
    public boolean mayShare(long inode) {
      return true;
    }

    @Override
    public CompletionStage<Result<Done>> publish(long inode) {
      return published;
    }

    @Override
    public CompletionStage<Result<FileLockReply>> update(
        long inode, long number, List<Lock> held, List<FileLockRequest> requested) {
      updates.add(new Update(inode, held, requested, new CompletableFuture<>()));
      return updates.getLast().answer();
    }

    @Override
    public CompletionStage<Result<List<Lock>>> findConflicts(long inode, Lock wanted) {
      return CompletableFuture.completedFuture(Result.ok(List.of()));
    }

    void reply(Result<FileLockReply> answer) {
      updates.getLast().answer().complete(answer);
    }

    void grantAll() {
      List<Long> all = updates.getLast().requested().stream().map(FileLockRequest::number).toList();
      reply(Result.ok(new FileLockReply(true, all, List.of(), List.of())));
    }
  }

  private final SimTimer sim = new SimTimer(1);
  private final FakeVolume volume = new FakeVolume();
  private final ClientLocks locks = new ClientLocks(volume, sim);
  private long requests;

  private static Lock lock(long start, long end) {
    return new Lock(PROCESS, 1, true, start, end, 1);
  }

  private CompletionStage<Result<Boolean>> request(Lock lock) {
    return locks.lock(FILE, lock, true, ++requests);
  }

  private void acquire(Lock lock) {
    CompletionStage<Result<Boolean>> answer = request(lock);
    volume.grantAll();
    assertThat(answer).isCompletedWithValue(Result.ok(true));
  }

  /** The Volume waits for lock reports only during its grace period. */
  @Test
  void reportsLocksToARestartedVolumeBeforeWritesArePublished() {
    acquire(lock(0, 9));
    acquire(lock(20, 29));
    volume.published = new CompletableFuture<>();
    CompletionStage<Result<Done>> unlocked = locks.unlock(FILE, PROCESS, 20, 29);
    int before = volume.updates.size();

    locks.tellAll();

    assertThat(volume.updates).hasSize(before + 1);
    assertThat(volume.updates.getLast().held()).containsExactlyInAnyOrder(lock(0, 9), lock(20, 29));
    volume.grantAll();
    assertThat(locks.hasTold()).isTrue();
    assertThat(unlocked).isNotCompleted();
    volume.published.complete(Result.ok(Done.DONE));
    assertThat(volume.updates.getLast().held()).containsExactly(lock(0, 9));
    volume.grantAll();
    assertThat(unlocked).isCompletedWithValue(Result.ok(Done.DONE));
  }

  @Test
  void nonBlockingRequestWaitsThroughRepeatedFailovers() {
    CompletionStage<Result<Boolean>> answer = locks.lock(FILE, lock(0, 9), false, ++requests);

    for (int begins = 0; begins < 5; begins++) {
      locks.tellAll();
      sim.advance(Duration.ofSeconds(12));
      volume.reply(Result.ok(FileLockReply.UNSETTLED));
      sim.run();
    }
    assertThat(answer).isNotCompleted();
    sim.advance(Duration.ofSeconds(30));
    volume.reply(Result.ok(FileLockReply.UNSETTLED));

    assertThat(answer).isCompletedWithValue(Result.failed(Errno.ENOLCK));
  }

  @Test
  void unlockSucceedsAtTheLockLimit() {
    for (long i = 0; i < VolumeCommand.MAX_LOCKS; i++) {
      acquire(lock(2 * i, 2 * i));
    }
    assertThat(request(lock(1, 1))).isCompletedWithValue(Result.failed(Errno.ENOLCK));

    CompletionStage<Result<Done>> unlocked = locks.unlock(FILE, PROCESS, 4, 4);
    volume.grantAll();

    assertThat(unlocked).isCompletedWithValue(Result.ok(Done.DONE));
    acquire(lock(1, 1));
  }

  @Test
  void fileWithoutLocksNeedsNoReport() {
    acquire(lock(0, 9));
    var unused = locks.unlock(FILE, PROCESS, 0, 9);
    volume.grantAll();

    locks.tellAll();
    volume.reply(Result.failed(Errno.EAGAIN, "it is not open"));

    assertThat(locks.hasTold()).isTrue();
  }

  /**
   * A Volume may notify the holder that it waits for, which can be this client's earlier session.
   */
  @Test
  void backsOffAfterRepeatedFruitlessNotifications() {
    var unused = request(lock(0, 9));

    for (int i = 0; i < 100; i++) {
      volume.reply(Result.ok(FileLockReply.UNSETTLED));
      locks.heard(FILE);
    }

    assertThat(volume.updates).hasSizeBetween(2, 20);
  }

  /**
   * One owner holds a lock that the MRC does not know of, and waits for one that the MRC grants.
   */
  @Test
  void reportsLocalLocksThatMayBePartOfADeadlock() {
    long own = FILE + 1;
    Lock other = new Lock(new LockOwner(0, 2, false), 2, true, 0, 9, 2);
    assertThat(locks.lock(own, lock(0, 9), true, ++requests)).isCompleted();
    CompletionStage<Result<Boolean>> first = request(lock(0, 9));
    CompletionStage<Result<Boolean>> second = locks.lock(own, other, true, ++requests);

    locks.tick();

    Update update = volume.updates.getLast();
    assertThat(update.inode()).isEqualTo(own);
    assertThat(update.held()).containsExactly(lock(0, 9));
    assertThat(update.requested()).extracting(FileLockRequest::lock).containsExactly(other);
    assertThat(first).isNotCompleted();
    assertThat(second).isNotCompleted();
  }

  /** The other waiter may just have been interrupted by a signal. */
  @Test
  void transientDeadlockIsRetried() {
    CompletionStage<Result<Boolean>> answer = request(lock(0, 9));
    long wish = volume.updates.getLast().requested().getFirst().number();
    volume.reply(Result.ok(new FileLockReply(true, List.of(), List.of(), List.of(wish))));

    sim.run();
    volume.grantAll();

    assertThat(answer).isCompletedWithValue(Result.ok(true));
  }
}

package io.troupe.gateway.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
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

  private record Told(
      long inode,
      List<Lock> held,
      List<LockWish> wishes,
      CompletableFuture<Result<LocksTold>> answer) {}

  /** A Volume at which other clients lock one file. The test controls its replies. */
  private static final class Volume implements LockPort {
    final List<Told> told = new ArrayList<>();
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
    public CompletionStage<Result<LocksTold>> tell(
        long inode, long number, List<Lock> held, List<LockWish> wishes) {
      told.add(new Told(inode, held, wishes, new CompletableFuture<>()));
      return told.getLast().answer();
    }

    @Override
    public CompletionStage<Result<List<Lock>>> find(long inode, Lock wanted) {
      return CompletableFuture.completedFuture(Result.ok(List.of()));
    }

    void answers(Result<LocksTold> answer) {
      told.getLast().answer().complete(answer);
    }

    void givesAll() {
      List<Long> all = told.getLast().wishes().stream().map(LockWish::number).toList();
      answers(Result.ok(new LocksTold(true, all, List.of(), List.of())));
    }
  }

  private final SimTimer sim = new SimTimer(1);
  private final Volume volume = new Volume();
  private final ClientLocks locks = new ClientLocks(volume, sim);
  private long requests;

  private static Lock lock(long start, long end) {
    return new Lock(PROCESS, 1, true, start, end, 1);
  }

  private CompletionStage<Result<Boolean>> wants(Lock lock) {
    return locks.lock(FILE, lock, true, ++requests);
  }

  private void has(Lock lock) {
    CompletionStage<Result<Boolean>> answer = wants(lock);
    volume.givesAll();
    assertThat(answer).isCompletedWithValue(Result.ok(true));
  }

  /** The Volume waits for lock reports only during its grace period. */
  @Test
  void aVolumeThatHasBegunAnewHearsOfLocksThoughNobodyCanSeeYetWhatWasWritten() {
    has(lock(0, 9));
    has(lock(20, 29));
    volume.published = new CompletableFuture<>();
    CompletionStage<Result<Done>> unlocked = locks.unlock(FILE, PROCESS, 20, 29);
    int before = volume.told.size();

    locks.tellAll();

    assertThat(volume.told).hasSize(before + 1);
    assertThat(volume.told.getLast().held()).containsExactlyInAnyOrder(lock(0, 9), lock(20, 29));
    volume.givesAll();
    assertThat(locks.hasTold()).isTrue();
    assertThat(unlocked).isNotCompleted();
    volume.published.complete(Result.ok(Done.DONE));
    assertThat(volume.told.getLast().held()).containsExactly(lock(0, 9));
    volume.givesAll();
    assertThat(unlocked).isCompletedWithValue(Result.ok(Done.DONE));
  }

  @Test
  void whoDoesNotWantToWaitDoesWhileOneMrcAfterTheOtherTakesOver() {
    CompletionStage<Result<Boolean>> answer = locks.lock(FILE, lock(0, 9), false, ++requests);

    for (int begins = 0; begins < 5; begins++) {
      locks.tellAll();
      sim.pass(Duration.ofSeconds(12));
      volume.answers(Result.ok(LocksTold.UNSETTLED));
      sim.run();
    }
    assertThat(answer).isNotCompleted();
    sim.pass(Duration.ofSeconds(30));
    volume.answers(Result.ok(LocksTold.UNSETTLED));

    assertThat(answer).isCompletedWithValue(Result.failed(Errno.ENOLCK));
  }

  @Test
  void eachOfTheMostLocksCanBeGivenBack() {
    for (long i = 0; i < VolumeCommand.MAX_LOCKS; i++) {
      has(lock(2 * i, 2 * i));
    }
    assertThat(wants(lock(1, 1))).isCompletedWithValue(Result.failed(Errno.ENOLCK));

    CompletionStage<Result<Done>> unlocked = locks.unlock(FILE, PROCESS, 4, 4);
    volume.givesAll();

    assertThat(unlocked).isCompletedWithValue(Result.ok(Done.DONE));
    has(lock(1, 1));
  }

  @Test
  void nothingIsLeftToTellOfAFileWithoutLocks() {
    has(lock(0, 9));
    var unused = locks.unlock(FILE, PROCESS, 0, 9);
    volume.givesAll();

    locks.tellAll();
    volume.answers(Result.failed(Errno.EAGAIN, "it is not open"));

    assertThat(locks.hasTold()).isTrue();
  }

  /**
   * A Volume may notify the holder that it waits for, which can be this client's earlier session.
   */
  @Test
  void callsThatLeadToNothingAreNotAnsweredAtOnceForEver() {
    var unused = wants(lock(0, 9));

    for (int i = 0; i < 100; i++) {
      volume.answers(Result.ok(LocksTold.UNSETTLED));
      locks.heard(FILE);
    }

    assertThat(volume.told).hasSizeBetween(2, 20);
  }

  /**
   * One owner holds a lock that the MRC does not know of, and waits for one that the MRC grants.
   */
  @Test
  void theMrcHearsOfAllWhoMayWaitForEachOther() {
    long own = FILE + 1;
    Lock other = new Lock(new LockOwner(0, 2, false), 2, true, 0, 9, 2);
    assertThat(locks.lock(own, lock(0, 9), true, ++requests)).isCompleted();
    CompletionStage<Result<Boolean>> first = wants(lock(0, 9));
    CompletionStage<Result<Boolean>> second = locks.lock(own, other, true, ++requests);

    locks.tick();

    Told told = volume.told.getLast();
    assertThat(told.inode()).isEqualTo(own);
    assertThat(told.held()).containsExactly(lock(0, 9));
    assertThat(told.wishes()).extracting(LockWish::lock).containsExactly(other);
    assertThat(first).isNotCompleted();
    assertThat(second).isNotCompleted();
  }

  /** The other waiter may just have been interrupted by a signal. */
  @Test
  void aDeadlockThatIsGoneInAMomentIsNone() {
    CompletionStage<Result<Boolean>> answer = wants(lock(0, 9));
    long wish = volume.told.getLast().wishes().getFirst().number();
    volume.answers(Result.ok(new LocksTold(true, List.of(), List.of(), List.of(wish))));

    sim.run();
    volume.givesAll();

    assertThat(answer).isCompletedWithValue(Result.ok(true));
  }
}

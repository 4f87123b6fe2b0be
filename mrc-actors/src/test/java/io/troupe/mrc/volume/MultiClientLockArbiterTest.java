package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.file.LockUpdate;
import io.troupe.mrc.file.MultiClientLockArbiter;
import io.troupe.mrc.file.PublishedLocks;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/** Tests clients' lock reports to a Volume and its Files, and their replies. */
final class MultiClientLockArbiterTest {
  private static final long A = 1;
  private static final long B = 2;
  private static final Lock LOCK = new Lock(new LockOwner(0, 1, false), 1, true, 0, 9, 1);
  private static final FileLockRequest REQUEST = new FileLockRequest(1, LOCK, true);

  private final PartitionOpenCounts opens = new PartitionOpenCounts(s -> {}, s -> {});
  private final FileLockCoordinator claims;
  private final Map<PublishedLocks, MultiClientLockArbiter> files = new HashMap<>();
  private boolean losesUpdates;

  MultiClientLockArbiterTest() {
    ReopenGracePeriod grace = new ReopenGracePeriod();
    grace.end();
    claims =
        new FileLockCoordinator(
            new PartitionId(new VolumeId(new UUID(0, 1)), 0),
            isLocked -> new InMemoryLockMarkers(),
            opens,
            new NoDurableSessionsStub(),
            grace,
            this::tellFile,
            EnumSet.allOf(MultiClientLockArbiter.LockSafetyRule.class));
  }

  private void tellFile(long inode, LockUpdate update) {
    if (losesUpdates) {
      update
          .request()
          .ifPresent(
              c ->
                  ((VolumeCommand.TellLocks) c).replyTo().tell(Result.ok(FileLockReply.UNSETTLED)));
      return;
    }
    FileId file = new FileId(new VolumeId(new UUID(0, 1)), inode);
    files
        .computeIfAbsent(update.published(), p -> new MultiClientLockArbiter(file, p))
        .apply(update);
  }

  private static final class InMemoryLockMarkers implements FileLockCoordinator.LockMarkers {
    private final Set<Long> inodes = new HashSet<>();

    @Override
    public boolean has(long inode) {
      return inodes.contains(inode);
    }

    @Override
    public void add(long inode, Consumer<Result<Done>> then) {
      inodes.add(inode);
      then.accept(Result.ok(Done.DONE));
    }

    @Override
    public void remove(long inode) {
      inodes.remove(inode);
    }
  }

  private final class Client {
    private final TestInbox<SessionEvent> session = TestInbox.create();
    private long number;

    Client(long... inodes) {
      for (long inode : inodes) {
        opens.open(inode, session.getRef());
      }
    }

    void claims(long inode, boolean shares) {
      claims.claim(
          new VolumeCommand.ClaimLocks(
              inode,
              session.getRef(),
              TestInbox.<Result<Done>>create().getRef(),
              shares,
              ++number,
              0),
          answer -> assertThat(answer).isEqualTo(Result.ok(Done.DONE)));
    }

    FileLockReply reports(long inode, List<Lock> held, FileLockRequest... requests) {
      TestInbox<Result<FileLockReply>> answer = TestInbox.create();
      claims.handleReport(
          new VolumeCommand.TellLocks(
              inode,
              new PartitionServerIncarnation(MasterEpoch.NONE, 1, 0),
              session.getRef(),
              ++number,
              held,
              List.of(requests),
              answer.getRef(),
              0));
      return answer.receiveMessage().orThrow();
    }

    Result<List<Lock>> finds(long inode) {
      TestInbox<Result<List<Lock>>> answer = TestInbox.create();
      claims.find(new VolumeCommand.FindLock(inode, session.getRef(), LOCK, answer.getRef()));
      return answer.receiveMessage();
    }
  }

  @Test
  void detectsDeadlockAcrossTwoFiles() {
    Client one = new Client(A, B);
    Client other = new Client(A, B);
    one.reports(A, List.of(LOCK));
    other.reports(B, List.of(LOCK));

    assertThat(one.reports(B, List.of(), REQUEST).waiting()).containsExactly(1L);
    assertThat(other.reports(A, List.of(), REQUEST).deadlocked()).containsExactly(1L);
  }

  /** Two clients believe that they hold the lock, because one was evicted and has returned. */
  @Test
  void lockIsFreeOnlyAfterAllReportedOwnersRelease() {
    Client owner = new Client(A);
    Client back = new Client(A);
    Client waits = new Client(A);
    owner.claims(A, true);
    back.reports(A, List.of(LOCK));
    owner.reports(A, List.of(LOCK));
    assertThat(waits.reports(A, List.of(), REQUEST).waiting()).containsExactly(1L);

    back.reports(A, List.of());
    assertThat(waits.reports(A, List.of(), REQUEST).waiting()).containsExactly(1L);

    owner.reports(A, List.of());
    assertThat(waits.reports(A, List.of(), REQUEST).granted()).containsExactly(1L);
  }

  /** A report from before the client's close may have arrived after it reopened the file. */
  @Test
  void silentOwnerOfContendedLockIsAskedToReport() {
    Client one = new Client(A);
    Client other = new Client(A);
    one.reports(A, List.of(LOCK));
    other.reports(A, List.of(), REQUEST);
    assertThat(one.session.hasMessages()).isFalse();

    for (int i = 0; i < 10; i++) {
      other.reports(A, List.of(), REQUEST);
    }

    assertThat(one.session.hasMessages()).isTrue();
  }

  @Test
  void reportRequestsToActiveOwnerBackOff() {
    Client one = new Client(A);
    Client other = new Client(A);
    one.reports(A, List.of(LOCK));
    int calls = 0;

    for (int i = 0; i < 10_000; i++) {
      other.reports(A, List.of(), new FileLockRequest(i, LOCK, false));
      if (one.session.hasMessages()) {
        one.session.receiveMessage();
        one.reports(A, List.of(LOCK));
        calls++;
      }
    }

    assertThat(calls).isBetween(1, 12);
  }

  /** Otherwise the locks would be lost when the Volume restarts. */
  @Test
  void acceptsReportSlightlyAboveLockLimit() {
    Client client = new Client(A);
    List<Lock> held =
        LongStream.rangeClosed(0, VolumeCommand.MAX_LOCKS)
            .mapToObj(i -> new Lock(LOCK.owner(), 1, true, 2 * i, 2 * i, 1))
            .toList();

    assertThat(client.reports(A, held).isSettled()).isTrue();
  }

  @Test
  void lockQueryFailsFastIfOlderClientHasClaim() {
    Client earlier = new Client(A);
    Client other = new Client(A);
    earlier.claims(A, false);

    assertThat(other.finds(A))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ENOLCK));
  }

  @Test
  void passivatedFileKeepsItsLocks() {
    Client one = new Client(A);
    Client other = new Client(A);
    one.reports(A, List.of(), REQUEST);

    files.clear();

    assertThat(other.reports(A, List.of(), REQUEST).waiting()).containsExactly(1L);
    assertThat(one.reports(A, List.of(), REQUEST).granted()).containsExactly(1L);
  }

  @Test
  void nothingIsGrantedWhileAFirstReportIsLost() {
    Client one = new Client(A);
    Client other = new Client(A);
    one.claims(A, true);

    losesUpdates = true;
    one.reports(A, List.of(LOCK));
    losesUpdates = false;

    assertThat(other.reports(A, List.of(), REQUEST)).isEqualTo(FileLockReply.UNSETTLED);
    assertThat(one.session.hasMessages()).isTrue();
  }

  @Test
  void lostCloseCausesNoDeadlockAndIsMadeUpFor() {
    Client one = new Client(A, B);
    Client other = new Client(A, B);
    one.reports(A, List.of(LOCK));
    other.reports(B, List.of(LOCK));
    other.reports(A, List.of(), REQUEST);

    losesUpdates = true;
    claims.closed(A, one.session.getRef());
    losesUpdates = false;

    assertThat(one.reports(B, List.of(), REQUEST).waiting()).containsExactly(1L);
    assertThat(other.reports(A, List.of(), REQUEST).granted()).containsExactly(1L);
  }

  @Test
  void locksOfOneClientStartNoFile() {
    Client one = new Client(A);

    one.claims(A, true);
    claims.closed(A, one.session.getRef());

    assertThat(files).isEmpty();
  }
}

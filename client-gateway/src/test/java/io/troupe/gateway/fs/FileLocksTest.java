package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.locks.FileLockBackend;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Which unlocks have to pass the gateway actor's mailbox. */
final class FileLocksTest {
  private static final long FILE = 7;
  private static final Lock LOCK = new Lock(new LockOwner(0, 1, false), 3, true, 0, 9, 1);

  private final Queue<Runnable> mailbox = new ArrayDeque<>();
  private final ClientLocks table = new ClientLocks(FileLockBackend.LOCAL_ONLY, new SimTimer(1));
  private final FileLocks locks =
      new FileLocks(
          table,
          request ->
              CompletableFuture.runAsync(() -> {}, mailbox::add)
                  .thenCompose(
                      received ->
                          GatewayRequestHandler.typed(GatewayRequestHandler.lock(table, request))));

  private int processMessages() {
    int count = mailbox.size();
    while (!mailbox.isEmpty()) {
      mailbox.remove().run();
    }
    return count;
  }

  private int messagesForClose(long inode) {
    var unusedUnlock = locks.unlock(inode, LOCK.owner(), 0, Long.MAX_VALUE);
    var unusedClose = locks.closed(inode, LOCK.handle());
    return processMessages();
  }

  @Test
  void onlyTheCloseOfALockedFileSendsMessages() {
    var unused = locks.lock(FILE, LOCK, false, 1);
    assertThat(processMessages()).isOne();

    assertThat(messagesForClose(FILE + 1)).isZero();
    assertThat(messagesForClose(FILE)).isEqualTo(2);
    assertThat(table.isLocked(FILE)).isFalse();
    assertThat(messagesForClose(FILE)).isZero();
  }

  @Test
  void anUnlockFollowsALockThatIsStillInTheMailbox() {
    var unused = locks.lock(FILE, LOCK, false, 1);

    assertThat(messagesForClose(FILE)).isEqualTo(3);
    assertThat(table.isLocked(FILE)).isFalse();
  }

  @Test
  void aCloseReleasesAnInheritedLock() {
    table.inherit(FILE, List.of(LOCK));
    table.tick();

    assertThat(messagesForClose(FILE)).isEqualTo(2);
    assertThat(table.isLocked(FILE)).isFalse();
  }
}

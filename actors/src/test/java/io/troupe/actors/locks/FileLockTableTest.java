package io.troupe.actors.locks;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.locks.FileLockTable.LockResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class FileLockTableTest {
  private static final int BYTES = 12;
  private static final int OWNERS = 4;

  private final List<String> granted = new ArrayList<>();
  private final FileLockTable<String> table = new FileLockTable<>(granted::add, true);

  private static Lock lock(long owner, boolean exclusive, long start, long end) {
    return new Lock(name(owner), owner * 10, exclusive, start, end, (int) owner);
  }

  private static LockOwner name(long owner) {
    return new LockOwner(0, owner, false);
  }

  private static Lock whole(long owner, boolean exclusive) {
    return lock(owner, exclusive, 0, Long.MAX_VALUE);
  }

  /** A reference model that stores the owners and lock types of each byte. */
  private static final class PerByteLockModel {
    final List<Map<LockOwner, Boolean>> bytes = new ArrayList<>();
    final Map<String, Lock> waiting = new HashMap<>();

    PerByteLockModel() {
      for (int i = 0; i < BYTES; i++) {
        bytes.add(new HashMap<>());
      }
    }

    boolean isFree(Lock l) {
      for (int i = (int) l.start(); i <= l.end(); i++) {
        for (Map.Entry<LockOwner, Boolean> e : bytes.get(i).entrySet()) {
          if (!e.getKey().equals(l.owner()) && (e.getValue() || l.exclusive())) {
            return false;
          }
        }
      }
      return true;
    }

    /** Returns the first locked byte. */
    int first() {
      int i = 0;
      while (i < BYTES && bytes.get(i).isEmpty()) {
        i++;
      }
      return i;
    }

    /** Returns the last consecutive byte on which the owner holds the same lock type. */
    long endOf(Lock l) {
      int i = (int) l.start();
      while (i + 1 < BYTES && Objects.equals(bytes.get(i + 1).get(l.owner()), l.exclusive())) {
        i++;
      }
      return i;
    }

    void put(Lock l) {
      for (int i = (int) l.start(); i <= l.end(); i++) {
        bytes.get(i).put(l.owner(), l.exclusive());
      }
    }

    void unlock(LockOwner owner, int start, int end) {
      for (int i = start; i <= end; i++) {
        bytes.get(i).remove(owner);
      }
    }
  }

  @Property(tries = 2_000)
  void matchesPerByteModel(@ForAll long seed) {
    Random random = new Random(seed);
    PerByteLockModel model = new PerByteLockModel();
    granted.clear();
    FileLockTable<String> locks = new FileLockTable<>(granted::add, true);
    for (int step = 0; step < 60; step++) {
      int start = random.nextInt(BYTES);
      int end = start + random.nextInt(BYTES - start);
      Lock l = lock(1 + random.nextInt(OWNERS), random.nextBoolean(), start, end);
      switch (random.nextInt(5)) {
        case 0, 1 -> {
          boolean free = model.isFree(l);
          assertThat(locks.set(7, l)).isEqualTo(free ? LockResult.GRANTED : LockResult.HELD);
          if (free) {
            model.put(l);
          }
        }
        case 2 -> {
          boolean free = model.isFree(l);
          LockResult lockResult = locks.await(7, l, "w" + step);
          assertThat(lockResult == LockResult.GRANTED).isEqualTo(free);
          if (free) {
            model.put(l);
          } else if (lockResult == LockResult.WAITS) {
            model.waiting.put("w" + step, l);
          }
        }
        case 3 -> {
          locks.unlock(7, l.owner(), start, end);
          model.unlock(l.owner(), start, end);
        }
        default -> {
          locks.releaseHandle(7, l.handle());
          model.unlock(l.owner(), 0, BYTES - 1);
        }
      }
      for (String who : granted) {
        Lock now = model.waiting.remove(who);
        assertThat(model.isFree(now)).as("granted " + now + " at step " + step).isTrue();
        model.put(now);
      }
      granted.clear();
      assertThat(model.waiting.values()).as("who could have it waits").noneMatch(model::isFree);
      for (int i = 0; i < BYTES; i++) {
        for (boolean exclusive : new boolean[] {false, true}) {
          Lock probe = lock(99, exclusive, i, i);
          assertThat(locks.conflict(7, probe).isEmpty()).isEqualTo(model.isFree(probe));
        }
      }
      Optional<Lock> first = locks.conflict(7, lock(99, true, 0, BYTES - 1));
      assertThat(first.isPresent()).isEqualTo(model.first() < BYTES);
      first.ifPresent(
          f -> {
            assertThat(f.start()).as("the first in the file").isEqualTo(model.first());
            assertThat(f.end()).as("as if set at once").isEqualTo(model.endOf(f));
          });
    }
    assertThat(locks.removeWaiters(w -> true)).hasSize(model.waiting.size());
    for (long owner = 1; owner <= OWNERS; owner++) {
      locks.unlock(7, name(owner), 0, Long.MAX_VALUE);
    }
    assertThat(locks.isEmpty()).as("nothing is left behind").isTrue();
  }

  @Test
  void grantsWaitersInOrder() {
    assertThat(table.await(1, whole(1, true), "a")).isEqualTo(LockResult.GRANTED);
    assertThat(table.await(1, whole(2, true), "b")).isEqualTo(LockResult.WAITS);
    assertThat(table.await(1, whole(3, true), "c")).isEqualTo(LockResult.WAITS);

    table.unlock(1, name(1), 0, Long.MAX_VALUE);
    assertThat(granted).containsExactly("b");
    table.releaseHandle(1, 20);
    assertThat(granted).containsExactly("b", "c");
  }

  @Test
  void downgradeUnblocksWaiter() {
    table.set(1, whole(1, true));
    table.await(1, whole(2, false), "b");

    table.set(1, whole(1, false));

    assertThat(granted).containsExactly("b");
  }

  @Test
  void detectsDeadlock() {
    table.set(1, whole(1, true));
    table.set(2, whole(2, true));
    table.set(3, whole(3, true));
    assertThat(table.await(2, whole(1, true), "1 for 2")).isEqualTo(LockResult.WAITS);
    assertThat(table.await(3, whole(2, true), "2 for 3")).isEqualTo(LockResult.WAITS);

    assertThat(table.await(1, whole(3, true), "3 for 1")).isEqualTo(LockResult.DEADLOCK);
    assertThat(table.removeWaiters("2 for 3"::equals)).hasSize(1);
    assertThat(table.await(1, whole(3, true), "3 for 1")).isEqualTo(LockResult.WAITS);
  }

  @Test
  void limitsNumberOfWaiters() {
    table.set(1, whole(1, true));
    for (int i = 0; i < FileLockTable.MAX_WAITING; i++) {
      assertThat(table.await(1, whole(2, false), "w" + i)).isEqualTo(LockResult.WAITS);
    }

    assertThat(table.await(1, whole(3, false), "one more")).isEqualTo(LockResult.FULL);
    table.unlock(1, name(1), 0, Long.MAX_VALUE);
    assertThat(granted).hasSize(FileLockTable.MAX_WAITING);
    assertThat(table.await(1, whole(2, true), "x")).isEqualTo(LockResult.GRANTED);
  }

  /** The reply that grants a downgrade may be lost, and the owner may cancel the request. */
  @Test
  void exclusiveLockStaysUntilDowngradeIsConfirmed() {
    FileLockTable<String> locks = new FileLockTable<>(granted::add, false);
    assertThat(locks.set(1, lock(1, true, 0, 9))).isEqualTo(LockResult.GRANTED);
    assertThat(locks.await(1, lock(2, false, 0, 4), "other")).isEqualTo(LockResult.WAITS);

    assertThat(locks.set(1, lock(1, false, 0, 4))).isEqualTo(LockResult.GRANTED);
    locks.grant(1);
    assertThat(granted).isEmpty();

    locks.replace(1, 0, List.of(lock(1, false, 0, 4), lock(1, true, 5, 9)));
    locks.grant(1);
    assertThat(granted).containsExactly("other");
  }

  @Test
  void aReportedLockOutlastsAnOverlappingOne() {
    assertThat(table.set(1, lock(1, true, 3, 5))).isEqualTo(LockResult.GRANTED);

    table.replace(1, 7, List.of(lock(2, true, 0, 9).of(7)));

    assertThat(table.conflict(1, lock(2, true, 4, 4).of(7))).map(Lock::owner).contains(name(1));

    table.replace(1, 0, List.of());

    assertThat(table.conflict(1, lock(3, true, 4, 4))).map(Lock::owner).contains(name(2).of(7));
    assertThat(table.conflict(1, lock(3, true, 0, 0))).map(Lock::owner).contains(name(2).of(7));
    assertThat(table.conflict(1, lock(3, true, 6, 9))).isPresent();
  }
}

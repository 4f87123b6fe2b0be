package io.troupe.lsm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SlabPoolFixtures;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.version.VersionEdit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

class StoreReadViewTest {

  private static final int READERS = 3;
  private static final int VIEWS = 20_000;
  private static final int RACES = 50_000;
  private static final int DELAYS = 6;
  private static final int MAX_SPINS = 2_000;

  private volatile TrackedView current = new TrackedView();

  @Test
  void isDisposedByLastReaderOnAnyThread() throws Exception {
    StoreReadView view = view();

    assertThat(view.enter()).isTrue();
    assertThat(view.enter()).isTrue();
    assertThat(view.retire()).isFalse();
    assertThat(view.enter()).isFalse();
    assertThat(view.leave()).isFalse();
    try (ExecutorService other = Executors.newSingleThreadExecutor()) {
      assertThat(other.submit(view::leave).get()).isFalse();
      assertThat(other.submit(view::leave).get()).isTrue();
    }
    assertThat(view.enter()).isFalse();
    assertThat(view.leave()).isFalse();
  }

  @Test
  void unusedViewIsDisposedOnRetire() {
    assertThat(view().retire()).isTrue();
  }

  /** No admitted reader sees a disposed view, and each view is disposed exactly once. */
  @Test
  void isNeverDisposedWhileInUse() throws Exception {
    current = new TrackedView();
    var ended = new AtomicInteger();
    List<TrackedView> all = new ArrayList<>(List.of(current));
    try (ExecutorService pool = Executors.newFixedThreadPool(READERS)) {
      List<Future<?>> readers = new ArrayList<>();
      for (int i = 0; i < READERS; i++) {
        readers.add(
            pool.submit(
                () -> {
                  while (ended.get() == 0) {
                    TrackedView trackedView = current;
                    pause(); // widens the race window
                    boolean in = trackedView.view.enter();
                    pause();
                    int disposals = trackedView.disposals.get();
                    if (trackedView.view.leave()) {
                      trackedView.disposals.incrementAndGet();
                    }
                    if (in) {
                      assertThat(disposals).isZero();
                    }
                  }
                }));
      }
      for (int i = 0; i < VIEWS; i++) {
        var next = new TrackedView();
        all.add(next);
        TrackedView previous = current;
        current = next;
        if (previous.view.retire()) {
          previous.disposals.incrementAndGet();
        }
      }
      ended.set(1);
      for (Future<?> reader : readers) {
        reader.get();
      }
    }

    all.removeLast();
    assertThat(all).allMatch(trackedView -> trackedView.disposals.get() == 1);
  }

  /**
   * A reader must increment before checking the flag, and retirement must set the flag before
   * summing. Any other order misses readers.
   */
  @Test
  void enterRacingWithRetirePinsViewOrFails() throws Exception {
    StoreReadView[] views = views();
    boolean[] in = new boolean[RACES];
    boolean[] disposed = new boolean[RACES];
    race(n -> in[n] = views[n].enter(), n -> disposed[n] = views[n].retire());

    for (int n = 0; n < RACES; n++) {
      assertThat(in[n] && disposed[n]).as("gone with somebody in, %s", n).isFalse();
      assertThat(views[n].leave()).as("goes with the last one, %s", n).isEqualTo(!disposed[n]);
    }
  }

  @Test
  void leaveRacingWithRetireDisposesOnce() throws Exception {
    StoreReadView[] views = views();
    for (StoreReadView view : views) {
      assertThat(view.enter()).isTrue();
    }
    boolean[] left = new boolean[RACES];
    boolean[] disposed = new boolean[RACES];
    race(n -> left[n] = views[n].leave(), n -> disposed[n] = views[n].retire());

    for (int n = 0; n < RACES; n++) {
      assertThat(left[n]).as("goes once, %s", n).isNotEqualTo(disposed[n]);
    }
  }

  @Test
  void acquireFailsAfterClose() {
    List<String> events = new ArrayList<>();
    var readViewRegistry =
        new ReadViewRegistry(memtable(), List.of(), LsmTreeVersion.empty(), () -> {});
    StoreReadView first = readViewRegistry.acquire();
    readViewRegistry.rotate(memtable());
    StoreReadView second = readViewRegistry.acquire();

    readViewRegistry.close(() -> events.add("unused"));
    readViewRegistry.close(() -> events.add("closed twice"));

    assertThatThrownBy(readViewRegistry::acquire)
        .isInstanceOfSatisfying(
            StoreException.class, e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.CLOSED));
    readViewRegistry.release(second);
    assertThat(events).isEmpty();
    readViewRegistry.release(first);
    assertThat(events).containsExactly("unused");
  }

  @Test
  void lastReaderReportsObsoleteTable() {
    List<String> events = new ArrayList<>();
    byte[] key = {1};
    var table = new SstableMetadata(7, 0, 100, 1, 0, 0, 1, 9, key, key, false);
    var added =
        new VersionEdit(List.of(), List.of(new VersionEdit.Added(0, table)), List.of(), 0, 0, 8);
    LsmTreeVersion with = LsmTreeVersion.empty().apply(added);
    var readViewRegistry =
        new ReadViewRegistry(memtable(), List.of(), with, () -> events.add("obsolete"));
    StoreReadView reader = readViewRegistry.acquire();
    readViewRegistry.compacted(LsmTreeVersion.empty());
    assertThat(readViewRegistry.pollObsolete()).isEmpty();
    assertThat(events).isEmpty();

    readViewRegistry.release(reader);

    assertThat(events).containsExactly("obsolete");
    assertThat(readViewRegistry.pollObsolete()).contains(7L);
  }

  /** Runs two actions concurrently many times, with varying small offsets. */
  private static void race(IntConsumer one, IntConsumer other) throws Exception {
    var arrived = new AtomicInteger();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<?> others = thread.submit(() -> runRaceSide(arrived, other, 0));
      runRaceSide(arrived, one, 1);
      others.get();
    }
  }

  private static void runRaceSide(AtomicInteger arrived, IntConsumer each, int side) {
    for (int n = 0; n < RACES; n++) {
      arrived.getAndIncrement();
      for (int waited = 0; arrived.get() < 2 * (n + 1); waited++) {
        if (waited < MAX_SPINS) {
          Thread.onSpinWait();
        } else {
          LockSupport.parkNanos(1); // the other thread may have no processor
        }
      }
      for (int delay = side == 0 ? n % DELAYS : n / DELAYS % DELAYS; delay > 0; delay--) {
        Thread.onSpinWait();
      }
      each.accept(n);
    }
  }

  private static StoreReadView[] views() {
    Memtable memtable = memtable();
    var views = new StoreReadView[RACES];
    Arrays.setAll(views, n -> new StoreReadView(memtable, List.of(), LsmTreeVersion.empty()));
    return views;
  }

  /** Spins for about as long as the other thread needs to replace a view. */
  private static void pause() {
    for (int i = 0; i < 50; i++) {
      Thread.onSpinWait();
    }
  }

  private static final class TrackedView {
    final StoreReadView view = view();
    final AtomicInteger disposals = new AtomicInteger();
  }

  private static StoreReadView view() {
    return new StoreReadView(memtable(), List.of(), LsmTreeVersion.empty());
  }

  private static Memtable memtable() {
    return new Memtable(1, SlabPoolFixtures.create(1 << 10));
  }
}

package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Large files of any shape are truncated and deleted in steps of bounded size. {@code -Pfull} uses
 * the full sizes, for which a heap of 160 MiB suffices.
 */
@Isolated("it measures the heap")
final class LargeFileTest {
  private static final int BLOCK = 4096;
  private static final int MIB = 1 << 20;
  private static final long MAX_HEAP_GROWTH_BYTES = 128L << 20;
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 8)), 42);

  /** The layout of the test file. */
  private enum Shape {
    TWO_MILLION_OBJECTS(2_000_000, 4_000, BLOCK, 1),
    CONTENT_OF_20_GIB(20 << 10, 600, MIB, 1),
    /** A block each 256 MiB. */
    SPARSE_OF_1_TIB(1 << 20, 1 << 20, MIB, 256);

    private final int objects;
    private final int objectBytes;
    private final int step;

    Shape(int objects, int fewer, int objectBytes, int step) {
      this.objects = TestSizeSelector.of(fewer, objects);
      this.objectBytes = objectBytes;
      this.step = step;
    }

    int stored() {
      return objects / step;
    }

    int bytesPerWrite() {
      return step == 1 && TestSizeSelector.isFull() ? objectBytes : BLOCK;
    }

    ReplicaLocation location() {
      return new ReplicaLocation(new StripingPolicy(objectBytes, 1), List.of(OSD));
    }
  }

  @TempDir Path dir;

  private static long used() {
    System.gc();
    Runtime r = Runtime.getRuntime();
    return r.totalMemory() - r.freeMemory();
  }

  private static long commit(FileDataHandle f, CompletionStage<Void> commit) throws Exception {
    commit.toCompletableFuture().get();
    long held = TestSizeSelector.isFull() ? 0 : used(); // while the commit holds all that it needs
    f.committed();
    return held;
  }

  @ParameterizedTest
  @EnumSource(Shape.class)
  void truncatesAndDeletesWithBoundedMemory(Shape shape) throws Exception {
    try (Store index = Store.open(dir.resolve("lsm"), StoreOptions.small());
        ObjectStore store = open(index)) {
      FileDataHandle f = store.open(FILE);
      long started = System.nanoTime();
      fill(f, shape);
      long baselineBytes = used();
      long begun = System.nanoTime();

      long half = (long) shape.objectBytes * (shape.objects / 2);
      long peakBytes = commit(f, f.truncate(1, half + 17, shape.location()));
      long truncatedAt = System.nanoTime();
      assertThat(f.needsPurge()).isTrue();
      assertThat(new FileSpaceUsageScan(f).step()).isTrue();
      int steps = 1;
      for (; f.needsPurge(); steps++) {
        peakBytes = Math.max(peakBytes, commit(f, f.purge()));
      }
      assertThat(objects(f)).isEqualTo(shape.stored() / 2 + 1);
      peakBytes = Math.max(peakBytes, commit(f, f.delete()));
      f.release(); // simulates a crash; the next owner resumes the purge

      FileDataHandle next = store.open(FILE);
      assertThat(next.isDeleted()).isTrue();
      for (; next.needsPurge(); steps++) {
        peakBytes = Math.max(peakBytes, commit(next, next.purge()));
      }
      assertThat(objects(next)).isZero();
      assertThat(steps).isGreaterThan(shape.stored() / 512);
      assertThat(peakBytes - baselineBytes).isLessThan(MAX_HEAP_GROWTH_BYTES);
      System.out.printf(
          "%s: made in %d ms, truncate %d ms, all of it %d ms in %d steps; %d MiB at rest%n",
          shape,
          (begun - started) / 1_000_000,
          (truncatedAt - begun) / 1_000_000,
          (System.nanoTime() - begun) / 1_000_000,
          steps,
          baselineBytes >> 20);
    }
  }

  private ObjectStore open(Store index) throws IOException {
    return ObjectStore.open(
        dir.resolve("objects"), index, OSD, new ObjectStore.Sizes(256 << 20, 1 << 20, 1 << 20));
  }

  private static void fill(FileDataHandle f, Shape shape) throws Exception {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment part = arena.allocate(shape.bytesPerWrite(), BLOCK).fill((byte) 1);
      for (int o = 0; o < shape.objects; o += shape.step) {
        f.write(o, 0, part);
        if (f.dirtyObjects() == 512) {
          f.sync(Durability.INTERVAL).toCompletableFuture().get();
          f.committed();
        }
      }
    }
    f.sync(Durability.SYNC).toCompletableFuture().get();
    f.committed();
  }

  private static long objects(FileDataHandle f) throws ObjectStoreException {
    FileSpaceUsageScan fileUsageScan = new FileSpaceUsageScan(f);
    while (fileUsageScan.step()) {}
    return fileUsageScan.result().objects();
  }
}

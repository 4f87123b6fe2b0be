package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaExtents;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class SparseFileScannerTest {
  private static final int OBJECT = 8192;
  private static final int BLOCK = 4096;
  private static final List<OsdId> OSDS =
      List.of(new OsdId(new UUID(0, 0)), new OsdId(new UUID(0, 1)), new OsdId(new UUID(0, 2)));

  private static Result<Long> await(CompletionStage<Result<Long>> answer) {
    return answer.toCompletableFuture().join();
  }

  private static ReplicaLocationList location(int width) {
    return new ReplicaLocationList(
        1, List.of(new ReplicaLocation(new StripingPolicy(OBJECT, width), OSDS.subList(0, width))));
  }

  /** Simulates OSDs whose replies cover three objects each, and sometimes contain no extent. */
  private static SparseFileScanner.ExtentSource extentSource(boolean[] blocks, int width) {
    return (osd, from) -> {
      List<ReplicaExtents.Extent> extents = new ArrayList<>();
      long seen = 0;
      long object = from;
      for (; object * 2 < blocks.length && seen < 3; object++) {
        if (object % width != osd.uuid().getLeastSignificantBits()) {
          continue;
        }
        seen++;
        for (int b = 0; b < 2; b++) {
          if (blocks[(int) object * 2 + b]) {
            extents.add(new ReplicaExtents.Extent(object, b * BLOCK, BLOCK));
          }
        }
      }
      boolean isLast = object * 2 >= blocks.length;
      return CompletableFuture.completedFuture(
          Result.ok(new ReplicaExtents(extents, isLast ? Long.MAX_VALUE : object)));
    };
  }

  @Property(tries = 1_000)
  void matchesABlockByBlockScan(@ForAll long seed) {
    Random random = new Random(seed);
    int width = 1 + random.nextInt(3);
    boolean[] allocated = new boolean[2 * (1 + random.nextInt(30))];
    int dense = random.nextInt(1, 10);
    for (int i = 0; i < allocated.length; i++) {
      allocated[i] = random.nextInt(10) < dense;
    }
    long size = (long) allocated.length * BLOCK - random.nextInt(OBJECT);
    SparseFileScanner sparseFileScanner =
        new SparseFileScanner(location(width), size, extentSource(allocated, width));

    for (long offset = 0; offset < size; offset += 1 + random.nextInt(BLOCK)) {
      long data = offset;
      while (data < size && !allocated[(int) (data / BLOCK)]) {
        data = (data / BLOCK + 1) * BLOCK;
      }
      long hole = offset;
      while (hole < size && allocated[(int) (hole / BLOCK)]) {
        hole = (hole / BLOCK + 1) * BLOCK;
      }
      assertThat(await(sparseFileScanner.nextData(offset)))
          .isEqualTo(
              data < size
                  ? Result.ok(data)
                  : Result.failed(Errno.ENXIO, "no data after the offset"));
      assertThat(await(sparseFileScanner.nextHole(offset)))
          .isEqualTo(Result.ok(Math.min(hole, size)));
    }
    long blocks = 0;
    for (boolean b : allocated) {
      blocks += b ? 1 : 0;
    }
    assertThat(await(sparseFileScanner.allocatedBytes(100))).isEqualTo(Result.ok(blocks * BLOCK));
  }

  /** Walks a 1 TiB file as a sparse copy does. Each seek takes a bounded number of requests. */
  @Example
  void scansLargeFilesInBoundedSteps() {
    long size = 1L << 40;
    long dense = size / 2;
    int[] asked = {0};
    SparseFileScanner sparseFileScanner =
        new SparseFileScanner(
            location(1),
            size,
            (osd, from) -> {
              asked[0]++;
              List<ReplicaExtents.Extent> extents = new ArrayList<>();
              long end = Math.min(from + 256, dense / OBJECT);
              for (long o = from; o < end; o++) {
                extents.add(new ReplicaExtents.Extent(o, 0, OBJECT));
              }
              return CompletableFuture.completedFuture(
                  Result.ok(new ReplicaExtents(extents, end == from + 256 ? end : Long.MAX_VALUE)));
            });

    long at = 0;
    while (at < dense) {
      asked[0] = 0;
      assertThat(await(sparseFileScanner.nextData(at))).isEqualTo(Result.ok(at));
      long hole = await(sparseFileScanner.nextHole(at)).orThrow();
      assertThat(hole).isGreaterThan(at);
      assertThat(asked[0]).isLessThanOrEqualTo(SparseFileScanner.MAX_PARTS + 1);
      at = hole;
    }
    assertThat(at).isEqualTo(dense);
    assertThat(await(sparseFileScanner.nextData(at))).isInstanceOf(Result.Failed.class);
    assertThat(await(sparseFileScanner.allocatedBytes(4)))
        .as("too many to count")
        .isEqualTo(Result.ok(size));
  }
}

package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaExtents;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongBinaryOperator;

/**
 * Finds the data and the holes of a file from its OSDs' extent lists, which cover a few hundred
 * objects each. A search fetches at most {@link #MAX_PARTS} lists per OSD.
 */
public record SparseFileScanner(
    ReplicaLocationList layout, long sizeBytes, ExtentSource extentSource) {
  static final int MAX_PARTS = 64;

  /** The result of a search that finds nothing. */
  private static final long NONE = Long.MAX_VALUE;

  /** Fetches extent lists from OSDs. */
  public interface ExtentSource {
    /** See {@link io.troupe.actors.replica.ReplicaCommand.FindExtents}. */
    CompletionStage<Result<ReplicaExtents>> extents(OsdId osd, long fromObject);
  }

  private int objectBytes() {
    return layout.striping().objectSizeBytes();
  }

  private long start(ReplicaExtents.Extent e) {
    return e.object() * objectBytes() + e.offset();
  }

  /** Queries one column of the stripe. */
  private interface ColumnQuery {
    CompletionStage<Result<Long>> ask(int column);
  }

  private CompletionStage<Result<Long>> queryAllColumns(
      ColumnQuery each, LongBinaryOperator combiner) {
    CompletionStage<Result<Long>> all = each.ask(0);
    for (int c = 1; c < layout.osds().size(); c++) {
      all =
          all.thenCombine(
              each.ask(c),
              (a, b) ->
                  a instanceof Result.Ok<Long>(Long one)
                      ? b.map(other -> combiner.applyAsLong(one, other))
                      : a);
    }
    return all;
  }

  /** Returns the first offset with data at or after the offset; ENXIO if only a hole follows. */
  public CompletionStage<Result<Long>> nextData(long offset) {
    return queryAllColumns(c -> nextData(c, offset, offset / objectBytes(), MAX_PARTS), Math::min)
        .thenApply(
            found ->
                found instanceof Result.Ok<Long>(Long at) && at >= sizeBytes
                    ? Result.failed(Errno.ENXIO, "no data after the offset")
                    : found);
  }

  private CompletionStage<Result<Long>> nextData(int column, long offset, long from, int parts) {
    if (parts == 0) { // the range may just have been truncated; treat it as data
      return ok(Math.max(offset, from * objectBytes()));
    }
    return then(
        extents(column, from),
        part -> {
          for (ReplicaExtents.Extent e : part.extents()) {
            if (start(e) + e.lengthBytes() > offset) {
              return ok(Math.max(offset, start(e)));
            }
          }
          return isLast(part) ? ok(NONE) : nextData(column, offset, part.nextObject(), parts - 1);
        });
  }

  private boolean isLast(ReplicaExtents part) {
    return part.nextObject() > (sizeBytes - 1) / objectBytes();
  }

  /**
   * Returns the first offset without data at or after the offset, at most the file size. In a very
   * long run of data it reports a hole of length zero, at which a search for data continues.
   */
  public CompletionStage<Result<Long>> nextHole(long offset) {
    return queryAllColumns(c -> nextHole(c, nextOffset(c, offset), MAX_PARTS), Math::min);
  }

  /**
   * Searches one column for a hole.
   *
   * @param at an offset in an object of that column
   */
  private CompletionStage<Result<Long>> nextHole(int column, long at, int parts) {
    if (at >= sizeBytes || parts == 0) {
      return ok(Math.min(at, sizeBytes));
    }
    return then(
        extents(column, at / objectBytes()),
        part -> {
          long next = at;
          for (ReplicaExtents.Extent e : part.extents()) {
            long end = start(e) + e.lengthBytes();
            if (start(e) <= next && next < end) {
              next = nextOffset(column, end);
            }
          }
          return isLast(part) || next / objectBytes() < part.nextObject()
              ? ok(Math.min(next, sizeBytes))
              : nextHole(column, next, parts - 1);
        });
  }

  /** Returns the column's first offset at or after the given one. */
  private long nextOffset(int column, long offset) {
    long object = layout.nextObject(column, offset / objectBytes());
    return object == NONE ? NONE : Math.max(offset, object * objectBytes());
  }

  /** Skips the parts that a file has only got for a greater size. */
  private CompletionStage<Result<ReplicaExtents>> extents(int column, long from) {
    return layout.isSpread() && nextOffset(column, from * objectBytes()) >= sizeBytes
        ? ok(new ReplicaExtents(List.of(), NONE))
        : extentSource.extents(layout.osds().get(column), from);
  }

  /** Returns the allocated size, or the file size if that would take too many requests. */
  public CompletionStage<Result<Long>> allocatedBytes(int maxParts) {
    return map(
        queryAllColumns(c -> allocated(c, 0, 0, maxParts), SparseFileScanner::sum),
        sum -> sum == NONE ? sizeBytes : sum);
  }

  private static long sum(long one, long other) {
    return one == NONE || other == NONE ? NONE : one + other;
  }

  private CompletionStage<Result<Long>> allocated(int column, long from, long sum, int parts) {
    if (parts == 0) {
      return ok(NONE);
    }
    return then(
        extents(column, from),
        part -> {
          long more =
              sum + part.extents().stream().mapToLong(ReplicaExtents.Extent::lengthBytes).sum();
          return part.nextObject() == Long.MAX_VALUE
              ? ok(more)
              : allocated(column, part.nextObject(), more, parts - 1);
        });
  }
}

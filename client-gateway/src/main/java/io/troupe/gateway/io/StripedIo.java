package io.troupe.gateway.io;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectPosition;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Reads and writes ranges of files, on the OSDs that hold them. Thread-safe. */
public final class StripedIo {
  private final BoundedIo objects;

  public StripedIo(BoundedIo objects) {
    this.objects = objects;
  }

  /** Another one to the same OSDs, in which each attempt of a request passes a filter. */
  public StripedIo through(UnaryOperator<ObjectIo> filter) {
    return new StripedIo(objects.through(filter));
  }

  /** See {@link ObjectIo#isThere}. */
  public boolean isThere(OsdId osd) {
    return objects.isThere(osd);
  }

  /** Learns of the parts of a transfer, each to one OSD, before the whole is done. */
  public interface Parts {
    /**
     * One was just sent.
     *
     * @param memory the part's, for as long as this takes
     * @return is told the answer
     */
    Consumer<Result<Transfer>> sent(OsdId osd, ObjectRequest request, MemorySegment memory);
  }

  /** Transfers the whole segment; the first failure in the order of the range is the outcome. */
  public CompletionStage<Result<Integer>> transfer(
      ObjectRequest.Kind kind,
      FileId file,
      XLocSet xlocs,
      int truncateEpoch,
      long offset,
      MemorySegment memory,
      Parts told) {
    int length = (int) memory.byteSize();
    ReplicaLocation replica = xlocs.first();
    List<ObjectRange> ranges = ObjectRange.of(replica.striping(), offset, length);
    if (ranges.size() == 1) {
      return one(kind, file, xlocs, truncateEpoch, replica, ranges.getFirst(), memory, told);
    }
    List<CompletableFuture<Result<Integer>>> parts = new ArrayList<>(ranges.size());
    for (ObjectRange r : ranges) {
      MemorySegment part = memory.asSlice(r.offsetInRange(), r.length());
      parts.add(
          one(kind, file, xlocs, truncateEpoch, replica, r, part, told).toCompletableFuture());
    }
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all -> {
              for (CompletableFuture<Result<Integer>> p : parts) {
                if (p.join() instanceof Result.Failed<Integer> f) {
                  return f;
                }
              }
              return Result.ok(length);
            });
  }

  /**
   * Writes the whole segment at the offset if the file ends there, as far as the OSDs know.
   *
   * @param writer see {@link ObjectRequest.Append}
   * @return the offset; or another one, at which it is to be tried: in the same object it is kept
   *     free there for this number, else it is to have another one
   */
  public CompletionStage<Result<Long>> append(
      FileId file,
      XLocSet xlocs,
      int truncateEpoch,
      long offset,
      MemorySegment memory,
      long writer,
      int number,
      Parts told) {
    StripingPolicy striping = xlocs.first().striping();
    int length = (int) memory.byteSize();
    List<ObjectRange> ranges = ObjectRange.of(striping, offset, length);
    Function<ObjectRange, CompletionStage<Result<Long>>> append =
        r ->
            append(
                new ObjectRequest(
                    ObjectRequest.Kind.WRITE,
                    file,
                    r.object(),
                    r.offsetInObject(),
                    r.length(),
                    truncateEpoch,
                    xlocs.version(),
                    Optional.of(
                        new ObjectRequest.Append(
                            writer,
                            number,
                            r.offsetInRange(),
                            length,
                            striping.objectSizeBytes()))),
                xlocs.first().osdOf(r.object()),
                memory.asSlice(r.offsetInRange(), r.length()),
                striping.objectSizeBytes(),
                told);
    CompletionStage<Result<Long>> first = append.apply(ranges.getFirst());
    return ranges.size() == 1
        ? first
        : first.thenCompose(
            begun ->
                begun instanceof Result.Ok<Long>(Long place) && place == offset
                    ? rest(offset, ranges, append)
                    : CompletableFuture.completedFuture(begun));
  }

  /** The first failure, or the first place that somebody else has. */
  private static CompletionStage<Result<Long>> rest(
      long offset,
      List<ObjectRange> ranges,
      Function<ObjectRange, CompletionStage<Result<Long>>> append) {
    CompletionStage<Result<Long>> all = CompletableFuture.completedFuture(Result.ok(offset));
    for (ObjectRange r : ranges.subList(1, ranges.size())) {
      all =
          all.thenCombine(
              append.apply(r),
              (before, part) ->
                  before.equals(Result.ok(offset))
                          && !part.equals(Result.ok(offset + r.offsetInRange()))
                      ? part
                      : before);
    }
    return all;
  }

  private CompletionStage<Result<Long>> append(
      ObjectRequest request, OsdId osd, MemorySegment memory, int objectSizeBytes, Parts told) {
    return send(osd, request, memory, told)
        .thenApply(result -> result.map(t -> ObjectPosition.offset(t.end(), objectSizeBytes)));
  }

  /** What is told when it was sent costs it no time; who hears the answer from here comes later. */
  private CompletionStage<Result<Transfer>> send(
      OsdId osd, ObjectRequest request, MemorySegment memory, Parts told) {
    CompletionStage<Result<Transfer>> answer = objects.transfer(osd, request, memory);
    Consumer<Result<Transfer>> then = told.sent(osd, request, memory);
    return answer.thenApply(
        result -> {
          then.accept(result);
          return result;
        });
  }

  /** See {@link BoundedIo#once}. */
  public CompletionStage<Result<Transfer>> once(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration patience) {
    return objects.once(osd, request, memory, patience);
  }

  /** Sends a part of a write to an OSD that may have lost it. */
  public CompletionStage<Result<Transfer>> again(
      OsdId osd, ObjectRequest rewrite, MemorySegment memory) {
    return objects.transfer(osd, rewrite, memory);
  }

  private CompletionStage<Result<Integer>> one(
      ObjectRequest.Kind kind,
      FileId file,
      XLocSet xlocs,
      int truncateEpoch,
      ReplicaLocation replica,
      ObjectRange range,
      MemorySegment memory,
      Parts told) {
    OsdId osd = replica.osdOf(range.object());
    ObjectRequest request =
        new ObjectRequest(
            kind,
            file,
            range.object(),
            range.offsetInObject(),
            range.length(),
            truncateEpoch,
            xlocs.version());
    return send(osd, request, memory, told).thenApply(result -> result.map(Transfer::bytes));
  }
}

package io.troupe.gateway.io;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.actor.GatewayMailbox;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Reads and writes ranges of files, on the OSDs that hold them. Confined to the gateway actor. */
public final class StripedIo {
  private final ThrottledObjectIo objects;

  public StripedIo(ThrottledObjectIo objects) {
    this.objects = objects;
  }

  /** Returns a new instance in which each attempt of a request passes through a filter. */
  public StripedIo withFilter(UnaryOperator<ObjectIo> filter) {
    return new StripedIo(objects.withFilter(filter));
  }

  /** Returns a new instance whose retries and replies run in a gateway actor. */
  public StripedIo in(GatewayMailbox mailbox) {
    return new StripedIo(objects.in(mailbox));
  }

  /** See {@link ObjectIo#isAlive}. */
  public boolean isAlive(OsdId osd) {
    return objects.isAlive(osd);
  }

  /** Observes the object requests of a transfer before the whole transfer completes. */
  public interface PartObserver {
    /**
     * Called just after a request is sent.
     *
     * @param memory the request's data, valid until {@link #dataReleased} completes
     * @return a callback for the reply
     */
    Consumer<Result<ObjectIoResult>> onSent(OsdId osd, ObjectRequest request, MemorySegment memory);

    /** Completes when the observer has finished with the data of the latest {@link #onSent}. */
    default CompletionStage<?> dataReleased() {
      return CompletableFuture.completedFuture(true);
    }
  }

  /** Transfers the whole segment; the first failure in the order of the range is the outcome. */
  public CompletionStage<Result<Integer>> transfer(
      ObjectRequest.Kind kind,
      FileId file,
      ReplicaLocationList xlocs,
      int truncateEpoch,
      long offset,
      MemorySegment memory,
      PartObserver observer) {
    int length = (int) memory.byteSize();

    List<ObjectRange> ranges = ObjectRange.of(xlocs.striping(), offset, length);
    if (ranges.size() == 1) {
      return transferPart(kind, file, xlocs, truncateEpoch, ranges.getFirst(), memory, observer);
    }
    List<CompletableFuture<Result<Integer>>> parts = new ArrayList<>(ranges.size());
    for (ObjectRange r : ranges) {
      MemorySegment part = memory.asSlice(r.offsetInRange(), r.length());
      parts.add(
          transferPart(kind, file, xlocs, truncateEpoch, r, part, observer).toCompletableFuture());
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
   * Writes the whole segment at the offset if the OSDs agree that the file ends there.
   *
   * @param writer see {@link ObjectRequest.Append}
   * @return the offset, or another offset at which to retry. An offset in the same object is
   *     reserved for this append number; otherwise the retry needs a new number
   */
  public CompletionStage<Result<Long>> append(
      FileId file,
      ReplicaLocationList xlocs,
      int truncateEpoch,
      long offset,
      MemorySegment memory,
      long writer,
      int number,
      PartObserver observer) {
    StripingPolicy striping = xlocs.first().striping();
    int length = (int) memory.byteSize();
    List<ObjectRange> ranges = ObjectRange.of(striping, offset, length);
    Function<ObjectRange, CompletionStage<Result<Long>>> append =
        r ->
            append(
                new ObjectRequest.AppendingWrite(
                    ObjectTarget.live(file, truncateEpoch, xlocs.version()),
                    new ObjectExtent(r.object(), r.offsetInObject(), r.length()),
                    new ObjectRequest.Append(
                        writer, number, r.offsetInRange(), length, striping.objectSizeBytes())),
                xlocs.osdOf(r.object()),
                memory.asSlice(r.offsetInRange(), r.length()),
                observer);
    CompletionStage<Result<Long>> first = append.apply(ranges.getFirst());
    return ranges.size() == 1
        ? first
        : then(first, at -> at == offset ? appendRemaining(offset, ranges, append) : ok(at));
  }

  /**
   * Sends the remaining parts. Returns the first failure, or the first reply with another offset.
   */
  private static CompletionStage<Result<Long>> appendRemaining(
      long offset,
      List<ObjectRange> ranges,
      Function<ObjectRange, CompletionStage<Result<Long>>> append) {
    CompletionStage<Result<Long>> all = ok(offset);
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
      ObjectRequest.AppendingWrite request,
      OsdId osd,
      MemorySegment memory,
      PartObserver observer) {
    return map(send(osd, request, memory, observer), request::assignedOffset);
  }

  /**
   * Calls the observer after sending, so that it adds no latency. It sees the reply before the
   * caller.
   */
  private CompletionStage<Result<ObjectIoResult>> send(
      OsdId osd, ObjectRequest request, MemorySegment memory, PartObserver observer) {
    CompletionStage<Result<ObjectIoResult>> answer = objects.transfer(osd, request, memory);
    Consumer<Result<ObjectIoResult>> then = observer.onSent(osd, request, memory);
    return answer.thenCombine(
        observer.dataReleased(),
        (result, released) -> {
          then.accept(result);
          return result;
        });
  }

  /** Fills the whole segment with a range of the file in a snapshot. Holes read as zeros. */
  public CompletionStage<Result<FirstUnwrittenByte>> readSnapshot(
      FileId file, ReplicaLocationList xlocs, int snapshot, long offset, MemorySegment memory) {
    FirstUnwrittenByte unwritten = new FirstUnwrittenByte(xlocs);
    List<CompletionStage<Result<Done>>> parts = new ArrayList<>();
    for (ObjectRange r :
        ObjectRange.of(xlocs.first().striping(), offset, (int) memory.byteSize())) {
      MemorySegment part = memory.asSlice(r.offsetInRange(), r.length());
      ObjectRequest request =
          ObjectRequest.of(
                  ObjectRequest.Kind.READ,
                  ObjectTarget.live(file, 0, xlocs.version()),
                  new ObjectExtent(r.object(), r.offsetInObject(), r.length()))
              .inSnapshot(snapshot);
      parts.add(
          map(
              objects.transfer(xlocs.osdOf(r.object()), request, part),
              read -> {
                part.asSlice(read.bytes()).fill((byte) 0);
                unwritten.onReply(request, read);
                return Done.DONE;
              }));
    }
    // A chain of stages could overflow the stack if the first part is the last to complete.
    return CompletableFuture.allOf(
            parts.stream()
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(all -> map(allOf(parts), done -> unwritten));
  }

  /** See {@link ThrottledObjectIo#transferOnce}. */
  public CompletionStage<Result<ObjectIoResult>> transferOnce(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    return objects.transferOnce(osd, request, memory, timeout);
  }

  /** Sends a part of a write to an OSD that may have lost it. */
  public CompletionStage<Result<ObjectIoResult>> replay(
      OsdId osd, ObjectRequest rewrite, MemorySegment memory) {
    return objects.transfer(osd, rewrite, memory);
  }

  private CompletionStage<Result<Integer>> transferPart(
      ObjectRequest.Kind kind,
      FileId file,
      ReplicaLocationList xlocs,
      int truncateEpoch,
      ObjectRange range,
      MemorySegment memory,
      PartObserver observer) {
    OsdId osd = xlocs.osdOf(range.object());
    ObjectRequest request =
        ObjectRequest.of(
            kind,
            ObjectTarget.live(file, truncateEpoch, xlocs.version()),
            new ObjectExtent(range.object(), range.offsetInObject(), range.length()));
    return map(send(osd, request, memory, observer), ObjectIoResult::bytes);
  }
}

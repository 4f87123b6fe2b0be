package io.troupe.gateway.io;

import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.Transfer;
import io.troupe.gateway.ports.ClusterPort;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The OSD transport of an untrusted client with a restricted key. It presents a file's capability
 * to an OSD before it sends requests for that file.
 */
public record ShowingIo(
    ObjectIo below, ClusterPort cluster, HeldCapabilities capabilities, Timer timer)
    implements ObjectIo {
  /** An OSD may have dropped the capability, and the MRC that signed it may then be gone. */
  private static final int TRIES = 3;

  @Override
  public CompletionStage<Result<Transfer>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration patience) {
    return new Call(this, osd, request, memory, patience, timer.nanos()).attempt(TRIES);
  }

  @Override
  public boolean isThere(OsdId osd) {
    return below.isThere(osd);
  }

  private record Call(
      ShowingIo io,
      OsdId osd,
      ObjectRequest request,
      MemorySegment memory,
      Duration patience,
      long begun) {
    CompletionStage<Result<Transfer>> attempt(int tries) {
      int right = request.kind() == ObjectRequest.Kind.READ ? Rights.READ : Rights.WRITE;
      return io.capabilities
          .of(request.file(), right, request.viewVersion())
          .thenCompose(
              found ->
                  switch (found) {
                    case Result.Ok<HeldCapabilities.Held>(HeldCapabilities.Held held) ->
                        with(held)
                            .thenCompose(
                                result ->
                                    isRefusal(result) && tries > 1
                                        ? attempt(tries - 1)
                                        : CompletableFuture.completedFuture(result));
                    case Result.Failed<HeldCapabilities.Held>(Errno errno, String detail) ->
                        failed(
                            errno == Errno.EAGAIN
                                ? Errno.ETIMEDOUT
                                : errno == Errno.ENOENT ? Errno.ESTALE : errno,
                            detail);
                  });
    }

    private CompletionStage<Result<Transfer>> with(HeldCapabilities.Held held) {
      if (!held.says().osds().contains(osd)) {
        return failed(Errno.EAGAIN, "the file's data was migrated from OSD " + osd);
      }
      HeldCapabilities.Seen by = new HeldCapabilities.Seen(osd, io.cluster.nodeOf(osd));
      if (held.seenBy().contains(by)) {
        return send(held, by);
      }
      ObjectRequest show =
          new ObjectRequest(
              ObjectRequest.Kind.SHOW, request.file(), 0, 0, held.signed().length, 0, 0);
      return io.below
          .transfer(osd, show, MemorySegment.ofArray(held.signed()), left())
          .thenCompose(
              shown -> {
                if (shown instanceof Result.Ok<Transfer>) {
                  held.seenBy().add(by);
                  return send(held, by);
                }
                // The OSD cannot reach the MRC that signed the capability; another MRC may be
                // master by now.
                Optional<String> unchecked =
                    shown instanceof Result.Failed<Transfer> f && f.errno() == Errno.EAGAIN
                        ? Optional.of(f.detail())
                        : Optional.empty();
                if (isRefusal(shown) || unchecked.isPresent()) {
                  io.capabilities.forget(held);
                }
                return unchecked
                    .map(why -> failed(Errno.ETIMEDOUT, why))
                    .orElse(CompletableFuture.completedFuture(shown));
              });
    }

    private CompletionStage<Result<Transfer>> send(
        HeldCapabilities.Held held, HeldCapabilities.Seen by) {
      return io.below
          .transfer(osd, request, memory, left())
          .thenApply(
              result -> {
                if (result instanceof Result.Failed<Transfer> f
                    && (f.errno() == Errno.EACCES || f.errno() == Errno.ETIMEDOUT)) {
                  held.seenBy().remove(by); // the OSD may have restarted
                }
                return result;
              });
    }

    /** The timeout applies twice: in the queue, and for the reply. */
    private Duration left() {
      return Duration.ofNanos(Math.max(1, patience.toNanos() - (io.timer.nanos() - begun) / 2));
    }

    private static boolean isRefusal(Result<Transfer> result) {
      return result instanceof Result.Failed<Transfer> f && f.errno() == Errno.EACCES;
    }

    private static CompletionStage<Result<Transfer>> failed(Errno errno, String detail) {
      return CompletableFuture.completedFuture(Result.failed(errno, detail));
    }
  }
}

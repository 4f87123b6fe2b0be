package io.troupe.gateway.io;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The OSD transport of an untrusted client with a restricted key. It presents a file's capability
 * to an OSD before it sends requests for that file.
 */
public record CapabilityAttachingObjectIo(
    ObjectIo delegate, ClusterRpcClient cluster, HeldCapabilities capabilities, Timer timer)
    implements ObjectIo {
  /** An OSD may have dropped the capability, and the MRC that signed it may then be gone. */
  private static final int MAX_ATTEMPTS = 3;

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    return new Call(this, osd, request, memory, timeout, timer.nanos()).attempt(MAX_ATTEMPTS);
  }

  @Override
  public boolean isAlive(OsdId osd) {
    return delegate.isAlive(osd);
  }

  private record Call(
      CapabilityAttachingObjectIo io,
      OsdId osd,
      ObjectRequest request,
      MemorySegment memory,
      Duration timeout,
      long begun) {
    CompletionStage<Result<ObjectIoResult>> attempt(int tries) {
      int right =
          request.kind() == ObjectRequest.Kind.READ || request.kind() == ObjectRequest.Kind.CACHE
              ? PermissionBits.READ
              : PermissionBits.WRITE;
      return io.capabilities
          .get(request.file().whole(), request.snapshot(), right, request.viewVersion())
          .thenCompose(
              found ->
                  switch (found) {
                    case Result.Ok<HeldCapabilities.CachedCapability>(
                            HeldCapabilities.CachedCapability cachedCapability) ->
                        presentAndSend(cachedCapability)
                            .thenCompose(
                                result ->
                                    isRefusal(result) && tries > 1
                                        ? attempt(tries - 1)
                                        : CompletableFuture.completedFuture(result));
                    case Result.Failed<HeldCapabilities.CachedCapability>(
                            Errno errno,
                            String detail) ->
                        failed(
                            errno == Errno.EAGAIN
                                ? Errno.ETIMEDOUT
                                : errno == Errno.ENOENT ? Errno.ESTALE : errno,
                            detail);
                  });
    }

    private CompletionStage<Result<ObjectIoResult>> presentAndSend(
        HeldCapabilities.CachedCapability cachedCapability) {
      boolean isForCache = request.target() instanceof ObjectTarget.Cache;
      OsdId part = osd.inPart(request.file().part());
      if (!isForCache && !cachedCapability.capability().osds().contains(part)) {
        return failed(Errno.EAGAIN, "the file's data was migrated from OSD " + osd);
      }
      HeldCapabilities.Recipient recipient =
          new HeldCapabilities.Recipient(
              isForCache ? Optional.empty() : Optional.of(part), io.cluster.nodeOf(osd));
      if (cachedCapability.presentedTo().contains(recipient)) {
        return send(cachedCapability, recipient);
      }
      ObjectRequest show =
          new ObjectRequest.PresentCapability(
              isForCache
                  ? new ObjectTarget.Cache(request.file(), 0, 0)
                  : new ObjectTarget.File(request.file(), request.target().set(), 0, 0),
              ObjectExtent.ofLength(cachedCapability.signed().length));
      return io.delegate
          .transfer(osd, show, MemorySegment.ofArray(cachedCapability.signed()), remainingTimeout())
          .thenCompose(
              presentResult -> {
                if (presentResult instanceof Result.Ok<ObjectIoResult>) {
                  cachedCapability.presentedTo().add(recipient);
                  return send(cachedCapability, recipient);
                }
                // The OSD cannot reach the MRC that signed the capability; another MRC may be
                // master by now.
                Optional<String> unchecked =
                    presentResult instanceof Result.Failed<ObjectIoResult> f
                            && f.errno() == Errno.EAGAIN
                        ? Optional.of(f.detail())
                        : Optional.empty();
                if (isRefusal(presentResult) || unchecked.isPresent()) {
                  io.capabilities.invalidate(cachedCapability);
                }
                return unchecked.isPresent()
                    ? failed(Errno.ETIMEDOUT, unchecked.get())
                    : CompletableFuture.completedFuture(presentResult);
              });
    }

    private CompletionStage<Result<ObjectIoResult>> send(
        HeldCapabilities.CachedCapability cachedCapability, HeldCapabilities.Recipient recipient) {
      return io.delegate
          .transfer(osd, request, memory, remainingTimeout())
          .thenApply(
              result -> {
                if (result instanceof Result.Failed<ObjectIoResult> f
                    && (f.errno() == Errno.EACCES || f.errno() == Errno.ETIMEDOUT)) {
                  cachedCapability.presentedTo().remove(recipient); // the OSD may have restarted
                }
                return result;
              });
    }

    /** The timeout applies twice: in the queue, and for the reply. */
    private Duration remainingTimeout() {
      return Duration.ofNanos(Math.max(1, timeout.toNanos() - (io.timer.nanos() - begun) / 2));
    }

    private static boolean isRefusal(Result<ObjectIoResult> result) {
      return result instanceof Result.Failed<ObjectIoResult> f && f.errno() == Errno.EACCES;
    }
  }
}

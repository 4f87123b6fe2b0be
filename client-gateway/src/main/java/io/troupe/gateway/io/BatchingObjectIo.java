package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.actor.GatewayActorRunner;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the small reads and writes that are issued {@linkplain #together together} as one {@link
 * SmallIoBatchCodec} for each OSD. Other requests pass through. A member that the OSD declines is
 * sent again by itself, so callers get the same results as without batches. Thread-safe.
 */
public final class BatchingObjectIo implements ObjectIo {
  private static final Logger LOG = LoggerFactory.getLogger(BatchingObjectIo.class);
  private static final ScopedValue<Map<Destination, List<Call>>> COLLECTED =
      ScopedValue.newInstance();

  private record Destination(BatchingObjectIo io, OsdId osd, VolumeId volume) {}

  private record Call(
      SmallIoBatchCodec.Member member,
      Duration timeout,
      long begunNanos,
      CompletableFuture<Result<ObjectIoResult>> done) {}

  private final ObjectIo delegate;
  private final BooleanSupplier isSupported;
  private final Timer timer;

  /** The OSD locks a file until its batched write is committed, and would refuse other requests. */
  private final Map<FileId, CompletableFuture<?>> batchedWrites = new ConcurrentHashMap<>();

  /**
   * Wraps the layer that sends requests.
   *
   * @param isSupported whether all OSDs of the cluster understand batches
   */
  public BatchingObjectIo(ObjectIo delegate, BooleanSupplier isSupported, Timer timer) {
    this.delegate = delegate;
    this.isSupported = isSupported;
    this.timer = timer;
  }

  /**
   * Runs the action, and holds back the small requests that it issues on this thread until it
   * returns. The action must not wait for their results. The OSD makes batched writes durable
   * before it replies, so use this for writes only where no program is waiting for each of them.
   */
  public static void together(Runnable issuing) {
    if (COLLECTED.isBound()) {
      issuing.run();
      return;
    }
    Map<Destination, List<Call>> collected = new LinkedHashMap<>();
    try {
      ScopedValue.where(COLLECTED, collected).run(issuing);
    } finally {
      collected.forEach(
          (to, calls) -> GatewayActorRunner.outside(() -> to.io().sendAll(to.osd(), calls)));
    }
  }

  /** Whether this thread is collecting a batch that could take the request. */
  static boolean collects(ObjectRequest request) {
    return COLLECTED.isBound() && SmallIoBatchCodec.accepts(request);
  }

  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    CompletableFuture<?> earlier = batchedWrites.get(request.file());
    if (earlier == null && !(collects(request) && isSupported.getAsBoolean())) {
      return delegate.transfer(osd, request, memory, timeout);
    }
    Call call =
        new Call(
            new SmallIoBatchCodec.Member(request, memory),
            timeout,
            timer.nanos(),
            new CompletableFuture<>());
    if (earlier != null) {
      var unused = earlier.whenComplete((result, failure) -> sendAlone(osd, call));
      return call.done();
    }
    COLLECTED
        .get()
        .computeIfAbsent(
            new Destination(this, osd, request.file().volume()), d -> new ArrayList<>())
        .add(call);
    if (!call.member().isWrite()) {
      return call.done();
    }
    batchedWrites.put(request.file(), call.done());
    return call.done()
        .whenComplete((result, failure) -> batchedWrites.remove(request.file(), call.done()));
  }

  @Override
  public boolean isAlive(OsdId osd) {
    return delegate.isAlive(osd);
  }

  private void sendAll(OsdId osd, List<Call> calls) {
    for (int from = 0; from < calls.size(); ) {
      SmallIoBatchCodec batch = new SmallIoBatchCodec();
      int end = from;
      while (end < calls.size() && batch.add(calls.get(end).member())) {
        end++;
      }
      send(osd, batch, calls.subList(from, end));
      from = end;
    }
  }

  private void send(OsdId osd, SmallIoBatchCodec batch, List<Call> calls) {
    Duration timeout =
        calls.stream().map(this::remainingTimeout).min(Comparator.naturalOrder()).orElseThrow();
    // Encode inside a stage, so that a buffer that its owner has closed fails no other member.
    var unused =
        CompletableFuture.completedFuture(batch)
            .thenApply(SmallIoBatchCodec::encode)
            .thenCompose(
                memory ->
                    delegate
                        .transfer(osd, batch.request(), memory, timeout)
                        .thenApply(
                            r -> r.map(t -> batch.decodeReply(memory.asSlice(0, t.bytes())))))
            .whenComplete(
                (result, failure) -> {
                  if (failure != null) {
                    LOG.warn("osd={} event=batch-failed cause=\"{}\"", osd, failure.toString());
                  }
                  for (int i = 0; i < calls.size(); i++) {
                    Call call = calls.get(i);
                    if (result instanceof Result.Ok<List<Optional<ObjectIoResult>>>(var outcomes)
                        && outcomes.get(i).isPresent()) {
                      call.done().complete(Result.ok(outcomes.get(i).get()));
                    } else if (result instanceof Result.Failed<?> f && affectsWholeOsd(f.errno())) {
                      call.done().complete(f.as());
                    } else {
                      sendAlone(osd, call);
                    }
                  }
                });
  }

  /** Whether a single request would fail in the same way now. */
  private static boolean affectsWholeOsd(Errno errno) {
    return errno == Errno.ETIMEDOUT || errno == Errno.EREMCHG;
  }

  private void sendAlone(OsdId osd, Call call) {
    var unused =
        CompletableFuture.completedFuture(call.member())
            .thenCompose(
                m -> delegate.transfer(osd, m.request(), m.memory(), remainingTimeout(call)))
            .whenComplete(
                (result, failure) -> {
                  if (failure == null) {
                    call.done().complete(result);
                  } else {
                    call.done().completeExceptionally(failure);
                  }
                });
  }

  /** The timeout applies twice: while the request is queued, and while it awaits the reply. */
  private Duration remainingTimeout(Call call) {
    long spent = timer.nanos() - call.begunNanos();
    return Duration.ofNanos(Math.max(1, call.timeout().toNanos() - spent / 2));
  }
}

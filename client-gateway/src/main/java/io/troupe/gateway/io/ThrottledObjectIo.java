package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Limits one file's concurrent requests to one OSD to a number that its Replica entity accepts.
 * Retries a request that times out, or that the OSD refuses because other clients use the file too.
 * Returns EAGAIN if the data turns out to have migrated to another OSD. Each volume has its
 * {@linkplain #in own instances}, which are confined to its gateway actor.
 */
public final class ThrottledObjectIo {
  /** An eighth of the OSD's limit, {@code troupe.osd.max-waiting}, which all clients share. */
  static final int MAX_IN_FLIGHT = 125;

  /**
   * The queue limit; further requests are refused. The callers own the buffers of queued requests.
   */
  static final int MAX_WAITING = 4096;

  /** While an OSD is unreachable, the MRC is asked for the file's location at most this often. */
  private static final long LOCATE_INTERVAL_NANOS = 1_000_000_000L;

  private final ObjectIo delegate;
  private final RetryExecutor retry;
  private final FileDataLocator fileDataLocator;

  private final Map<Key, RequestQueue> queues = new HashMap<>();

  public ThrottledObjectIo(
      ObjectIo delegate, RetryExecutor retry, FileDataLocator fileDataLocator) {
    this.delegate = delegate;
    this.retry = retry;
    this.fileDataLocator = fileDataLocator;
  }

  /** Returns a new instance whose attempts pass through a filter. */
  ThrottledObjectIo withFilter(UnaryOperator<ObjectIo> filter) {
    return new ThrottledObjectIo(filter.apply(delegate), retry, fileDataLocator);
  }

  /** See {@link StripedIo#in}. */
  ThrottledObjectIo in(GatewayMailbox mailbox) {
    return new ThrottledObjectIo(
        new GatewayActorObjectIo(delegate, mailbox, retry.timer()),
        retry.in(mailbox),
        file -> mailbox.pipeIn(fileDataLocator.locate(file)));
  }

  private record Key(FileId file, OsdId osd) {}

  /** Removed when no request is in flight. */
  private static final class RequestQueue {
    int inFlight;
    boolean draining;

    /**
     * The version of the file's location from which on the OSD has none of its data; 0 if unknown.
     */
    int migratedInView;

    /** When the location was last requested. */
    long locatedAtNanos;

    final Queue<QueuedRequest> waiting = new ArrayDeque<>(0);
  }

  /** A request that may have to wait for a slot. */
  private static final class QueuedRequest {
    final ObjectRequest request;
    final MemorySegment memory;
    final CompletableFuture<Result<ObjectIoResult>> done = new CompletableFuture<>();

    /** The request has been sent or has timed out. */
    boolean hasLeftQueue;

    QueuedRequest(ObjectRequest request, MemorySegment memory) {
      this.request = request;
      this.memory = memory;
    }
  }

  /**
   * Reads or writes the buffer, depending on the request's kind. A failed request is never executed
   * later.
   *
   * @param memory has the request's length, and belongs to the call until the stage completes
   */
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory) {
    Key key = new Key(request.file(), osd);
    RequestQueue queue = queues.computeIfAbsent(key, k -> new RequestQueue());
    QueuedRequest newRequest = new QueuedRequest(request, memory);
    if (queue.inFlight < MAX_IN_FLIGHT && queue.waiting.isEmpty()) {
      send(key, queue, newRequest);
    } else if (queue.waiting.size() < MAX_WAITING) {
      queue.waiting.add(newRequest);
      expireAfter(retry.begin(() -> delegate.isAlive(osd)), osd, newRequest);
    } else {
      newRequest.done.complete(
          Result.failed(Errno.EIO, "too many requests for one file are queued for OSD " + osd));
    }
    return newRequest.done;
  }

  /**
   * One attempt, for a caller that has its own bound and retries; see {@link ObjectIo#transfer}.
   */
  CompletionStage<Result<ObjectIoResult>> transferOnce(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    return delegate.transfer(osd, request, memory, timeout);
  }

  /** See {@link ObjectIo#isAlive}. */
  boolean isAlive(OsdId osd) {
    return delegate.isAlive(osd);
  }

  private void expireAfter(RetryExecutor.Tries tries, OsdId osd, QueuedRequest w) {
    retry
        .timer()
        .after(
            tries.remaining(),
            () -> {
              tries.checkAlive();
              if (tries.remaining().isZero()) {
                expire(osd, w);
              } else if (!w.hasLeftQueue) {
                expireAfter(tries, osd, w);
              }
            });
  }

  private static void expire(OsdId osd, QueuedRequest w) {
    if (!w.hasLeftQueue) {
      w.hasLeftQueue = true;
      w.done.complete(
          Result.failed(
              Errno.EIO,
              "timed out in the queue behind the file's earlier requests to OSD " + osd));
    }
  }

  /** Sends a request, which keeps its slot while it waits for a busy or unreachable OSD. */
  private void send(Key key, RequestQueue queue, QueuedRequest w) {
    w.hasLeftQueue = true;
    queue.inFlight++;
    retry
        .whileUnavailable(
            () -> checkAliveOrLocate(key, queue),
            remaining ->
                queue.migratedInView > w.request.viewVersion()
                    ? CompletableFuture.completedFuture(
                        Result.failed(
                            Errno.EAGAIN, "the file's data was migrated from OSD " + key.osd()))
                    // Half for the queue and half for the OSD, which thus never starts the request
                    // after the deadline.
                    : delegate.transfer(key.osd(), w.request, w.memory, remaining.dividedBy(2)))
        .whenComplete(
            (result, failure) -> {
              releaseSlot(key, queue);
              if (failure == null) {
                w.done.complete(result);
              } else {
                w.done.completeExceptionally(failure);
              }
            });
  }

  /** Called after a failed attempt. Looks up the file's location if the OSD is unreachable. */
  private boolean checkAliveOrLocate(Key key, RequestQueue queue) {
    boolean isAlive = delegate.isAlive(key.osd());
    long now = retry.timer().nanos();
    if (!isAlive
        && (queue.locatedAtNanos == 0 || now - queue.locatedAtNanos >= LOCATE_INTERVAL_NANOS)) {
      queue.locatedAtNanos = now;
      var unused =
          fileDataLocator
              .locate(key.file())
              .thenAccept(
                  found -> {
                    if (found instanceof Result.Ok<ReplicaLocationList>(ReplicaLocationList x)
                        && !x.has(key.osd())) {
                      markMigrated(key, x.version());
                    }
                  });
    }
    return isAlive;
  }

  private void markMigrated(Key key, int view) {
    RequestQueue queue = queues.get(key);
    if (queue != null) {
      queue.migratedInView = view;
    }
  }

  /**
   * Only the outermost call loops. Immediate replies would otherwise recurse as deep as the queue
   * is long.
   */
  private void releaseSlot(Key key, RequestQueue queue) {
    queue.inFlight--;
    if (queue.draining) {
      return;
    }
    queue.draining = true;
    while (queue.inFlight < MAX_IN_FLIGHT && !queue.waiting.isEmpty()) {
      QueuedRequest next = queue.waiting.remove();
      if (!next.hasLeftQueue) {
        send(key, queue, next);
      }
    }
    queue.draining = false;
    if (queue.inFlight == 0) {
      queues.remove(key);
    }
  }

  /** Returns the number of file and OSD pairs that have requests in flight. */
  int active() {
    return queues.size();
  }
}

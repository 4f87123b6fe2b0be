package io.troupe.osd;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.FileSystemOperationKind;
import io.troupe.actors.metrics.LatencyRecordingReplyRef;
import io.troupe.actors.metrics.OperationOutcomeCategory;
import io.troupe.actors.metrics.RequestMetricsInterceptor;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.replica.ObjectRequestWithPayload;
import io.troupe.osd.replicaset.ReplicaSetHost;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;

/**
 * Measures the reads, writes and syncs of clients. Replication, recovery and migration traffic is
 * not counted.
 */
final class ClientIoMeter {
  private final ClientOperationMetrics activity;

  ClientIoMeter(ClientOperationMetrics activity) {
    this.activity = activity;
  }

  Behavior<ReplicaCommand> around(FileId file, Behavior<ReplicaCommand> replica) {
    return ReplicaSetHost.isSegment(file)
        ? replica
        : RequestMetricsInterceptor.around(replica, ReplicaCommand.class, this::meterSync);
  }

  private ReplicaCommand meterSync(ReplicaCommand command) {
    return command instanceof ReplicaCommand.Sync(var soon, var to)
        ? new ReplicaCommand.Sync(
            soon,
            new LatencyRecordingReplyRef<>(to, activity.stats(FileSystemOperationKind.SYNC_DATA)))
        : command;
  }

  ObjectRequestWithPayload meter(ObjectRequestWithPayload task) {
    ObjectRequest request = task.request();
    boolean isFromClient =
        request.target() instanceof ObjectTarget.SetStorage
            ? request.redirect().isPresent()
            : !(request.target() instanceof ObjectTarget.Migration);
    return isFromClient
        ? new ObjectRequestWithPayload(request, task.payload(), new MeteredResponder(task))
        : task;
  }

  private void record(ObjectRequest request, OperationOutcomeCategory outcome, long nanos) {
    int bytes = outcome == OperationOutcomeCategory.OK ? request.lengthBytes() : 0;
    if (outcome == OperationOutcomeCategory.OK) {
      recordRecent(request, true, nanos);
    }
    switch (request.kind()) {
      case READ, CACHE -> {
        activity.stats(FileSystemOperationKind.READ).record(outcome, nanos);
        activity.readBytes().add(bytes);
      }
      case WRITE -> {
        activity.stats(FileSystemOperationKind.WRITE).record(outcome, nanos);
        activity.writtenBytes().add(bytes);
      }
      case PUNCH -> activity.stats(FileSystemOperationKind.PUNCH).record(outcome, nanos);
      case BATCH -> activity.stats(FileSystemOperationKind.BATCH).record(outcome, nanos);
      case SHOW -> {}
    }
  }

  /**
   * Counts a read or write for {@code troupe top}. The master attributes a redirected read to its
   * file, because the member that serves it sees only a segment.
   */
  private void recordRecent(ObjectRequest request, boolean isServed, long nanos) {
    boolean isWrite = request.kind() == ObjectRequest.Kind.WRITE;
    if (!isWrite
        && request.kind() != ObjectRequest.Kind.READ
        && request.kind() != ObjectRequest.Kind.CACHE) {
      return;
    }
    int read = isWrite ? 0 : request.lengthBytes();
    int written = isWrite ? request.lengthBytes() : 0;
    if (isServed) {
      activity.recent().addData(nanos, read, written);
    }
    if (!(request.target() instanceof ObjectTarget.SetStorage)) {
      activity.recent().addToFile(request.file().whole(), nanos, read, written);
    }
  }

  /** Records before it replies, because the reply frees the payload. */
  private final class MeteredResponder implements ObjectResponder {
    private final ObjectRequest request;
    private final MemorySegment payload;
    private final ObjectResponder client;
    private final long startNanos = System.nanoTime();
    private volatile boolean hasEnded;

    MeteredResponder(ObjectRequestWithPayload task) {
      this.request = task.request();
      this.payload = task.payload();
      this.client = task.responder();
    }

    private void end(OperationOutcomeCategory outcome) {
      if (!hasEnded) {
        hasEnded = true;
        record(request, outcome, System.nanoTime() - startNanos);
      }
    }

    private void succeed(MemorySegment reply) {
      if (request.kind() == ObjectRequest.Kind.BATCH && !hasEnded) {
        long nanos = System.nanoTime() - startNanos;
        SmallIoBatchCodec.decode(request, payload)
            .forEachServed(reply, member -> record(member, OperationOutcomeCategory.OK, nanos));
      }
      end(OperationOutcomeCategory.OK);
    }

    @Override
    public boolean begin() {
      boolean isInTime = client.begin();
      if (!isInTime) {
        end(OperationOutcomeCategory.ERROR);
      }
      return isInTime;
    }

    @Override
    public void ok(MemorySegment bytes, long incarnation) {
      succeed(bytes);
      client.ok(bytes, incarnation);
    }

    @Override
    public void ok(MemorySegment bytes, ObjectIoResult result) {
      if (request instanceof ObjectRequest.AppendingWrite append && !append.isWritten(result)) {
        end(OperationOutcomeCategory.RETRY);
      } else {
        succeed(bytes);
      }
      client.ok(bytes, result);
    }

    @Override
    public void failed(Errno errno, String detail) {
      if (errno == Errno.EREMOTE && !hasEnded) {
        recordRecent(request, false, System.nanoTime() - startNanos);
      }
      end(OperationOutcomeCategory.of(errno));
      client.failed(errno, detail);
    }

    @Override
    public boolean isLate() {
      return client.isLate();
    }

    @Override
    public Optional<CertificateSubject> untrustedClient() {
      return client.untrustedClient();
    }

    @Override
    public boolean knowsSpans() {
      return client.knowsSpans();
    }
  }
}

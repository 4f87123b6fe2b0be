package io.troupe.csi;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.csi.protocol.Csi;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the calls of a service, one at a time for each subject, and turns failures into statuses.
 */
final class CsiCalls {
  private static final Logger LOG = LoggerFactory.getLogger(CsiCalls.class);

  interface Call<T> {
    T run() throws IOException, InterruptedException;
  }

  private final Set<String> busy = ConcurrentHashMap.newKeySet();

  static <T> void answer(StreamObserver<T> reply, Call<T> call) {
    try {
      reply.onNext(call.run());
      reply.onCompleted();
    } catch (StatusRuntimeException e) {
      reply.onError(e);
    } catch (FsException e) {
      fail(reply, statusOf(e.errno()), e);
    } catch (IOException e) {
      fail(reply, Status.INTERNAL, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      fail(reply, Status.UNAVAILABLE, e);
    }
  }

  private static void fail(StreamObserver<?> reply, Status status, Exception cause) {
    String text = String.valueOf(cause.getMessage());
    LOG.warn("event=csi-call-failed cause={}", FileNameTextEncoding.quote(text));
    reply.onError(status.withDescription(text).asRuntimeException());
  }

  private static Status statusOf(Errno errno) {
    return switch (errno) {
      case ENOENT -> Status.NOT_FOUND;
      case ENOSPC, EDQUOT -> Status.RESOURCE_EXHAUSTED;
      case EACCES, EPERM, EROFS -> Status.PERMISSION_DENIED;
      case EIO, EAGAIN, ETIMEDOUT -> Status.UNAVAILABLE;
      default -> Status.INTERNAL;
    };
  }

  /** Kubernetes repeats a call after its timeout, while the first may still run. */
  <T> T exclusively(String subject, Call<T> call) throws IOException, InterruptedException {
    require(
        busy.add(subject), Status.ABORTED, "an earlier call for " + subject + " is still running");
    try {
      return call.run();
    } finally {
      busy.remove(subject);
    }
  }

  static void require(boolean condition, Status status, String otherwise) {
    if (!condition) {
      throw status.withDescription(otherwise).asRuntimeException();
    }
  }

  static String required(String value, String field) {
    require(!value.isEmpty(), Status.INVALID_ARGUMENT, field + " is missing");
    return value;
  }

  static Csi.CapabilityType type(int number) {
    return Csi.CapabilityType.newBuilder().setType(number).build();
  }

  static Csi.ServiceCapabilities capabilities(int... numbers) {
    Csi.ServiceCapabilities.Builder all = Csi.ServiceCapabilities.newBuilder();
    for (int number : numbers) {
      all.addCapabilities(Csi.ServiceCapabilities.Capability.newBuilder().setRpc(type(number)));
    }
    return all.build();
  }
}

package io.troupe.node.keys;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Serves object streams from a map. */
final class InMemoryOsd implements ObjectStreamServer.RequestHandler {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 3);

  final Map<Long, byte[]> stored = new ConcurrentHashMap<>();

  @Override
  public void onRequest(ObjectRequest request, MemorySegment payload, ObjectResponder responder) {
    if (!responder.begin()) {
      return;
    }
    if (request.kind() == ObjectRequest.Kind.WRITE) {
      stored.put(request.object(), payload.toArray(ValueLayout.JAVA_BYTE));
      responder.ok(MemorySegment.NULL, 1);
    } else if (!stored.containsKey(request.object())) {
      responder.failed(Errno.ENOENT, "no such object");
    } else {
      responder.ok(MemorySegment.ofArray(Objects.requireNonNull(stored.get(request.object()))), 1);
    }
  }

  /** Reads or writes a whole object, and returns whether that has succeeded. */
  static boolean transfers(
      ObjectStreamClient client,
      StreamEndpoint osd,
      ObjectRequest.Kind kind,
      long object,
      byte[] bytes) {
    ObjectRequest request =
        ObjectRequest.of(
            kind, ObjectTarget.live(FILE, 0, 1), new ObjectExtent(object, 0, bytes.length));
    return client.transfer(osd, request, MemorySegment.ofArray(bytes)).toCompletableFuture().join()
        instanceof Result.Ok<ObjectIoResult>;
  }
}

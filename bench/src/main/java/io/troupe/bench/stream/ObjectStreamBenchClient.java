package io.troupe.bench.stream;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.transport.ObjectStreamClient;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A client of the object stream. */
final class ObjectStreamBenchClient implements BenchTransport, AutoCloseable {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(1, 2)), 77);
  private static final long WAIT_SECONDS = 3 * ObjectStreamBenchServer.TIMEOUT.toSeconds();

  private record InFlightRequest(
      Kind kind, MemorySegment payload, long number, Future<Result<ObjectIoResult>> done) {}

  private final StreamEndpoint endpoint;
  private final ObjectStreamClient client;
  private final MemorySegment[] buffers = new MemorySegment[WINDOW];
  private final Deque<InFlightRequest> inFlight = new ArrayDeque<>();

  private ObjectStreamBenchClient(StreamEndpoint endpoint, ObjectStreamBenchServer server) {
    this.endpoint = endpoint;
    this.client = ObjectStreamClient.start(server.settings());
    for (int i = 0; i < WINDOW; i++) {
      buffers[i] = PayloadStamper.allocate(1 << 20);
    }
  }

  static ObjectStreamBenchClient overIpc(ObjectStreamBenchServer server) {
    return new ObjectStreamBenchClient(server.endpoint(), server);
  }

  /** Connects as if the server were on another host. */
  static ObjectStreamBenchClient overUdp(ObjectStreamBenchServer server) {
    StreamEndpoint e = server.endpoint();
    return new ObjectStreamBenchClient(e.withHostId("not-" + e.hostId()), server);
  }

  @Override
  public void send(Kind kind, int bytes, long number) {
    MemorySegment payload = buffers[(int) (number % WINDOW)].asSlice(0, bytes);
    ObjectRequest.Kind what =
        kind == Kind.WRITE ? ObjectRequest.Kind.WRITE : ObjectRequest.Kind.READ;
    ObjectRequest request =
        ObjectRequest.of(what, ObjectTarget.live(FILE, 0, 0), new ObjectExtent(number, 0, bytes));
    Future<Result<ObjectIoResult>> done =
        switch (kind) {
          case WRITE -> {
            PayloadStamper.stamp(payload, number);
            yield client.transfer(endpoint, request, payload).toCompletableFuture();
          }
          case READ -> {
            PayloadStamper.stamp(payload, -1);
            yield client.transfer(endpoint, request, payload).toCompletableFuture();
          }
        };
    inFlight.add(new InFlightRequest(kind, payload, number, done));
  }

  @Override
  public void receive() throws Exception {
    InFlightRequest inFlightRequest = inFlight.remove();
    var unused = inFlightRequest.done().get(WAIT_SECONDS, TimeUnit.SECONDS).orThrow();
    if (inFlightRequest.kind() == Kind.READ) {
      PayloadStamper.check(inFlightRequest.payload(), inFlightRequest.number());
    }
  }

  @Override
  public void close() {
    client.close();
  }
}

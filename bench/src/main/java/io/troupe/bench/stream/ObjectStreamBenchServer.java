package io.troupe.bench.stream;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.transport.ObjectResponder;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;

/** An object stream server without an OSD. It replies on the polling thread. */
final class ObjectStreamBenchServer implements AutoCloseable {
  /**
   * Unlike a mount, the benchmark retries nothing, and TLS can be as slow as 1 MiB/s in a cold JVM
   * on a busy machine.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final int WINDOW_BYTES = 6 << 20;
  private static final int MAX_BYTES = 1 << 20;
  private static final long INCARNATION = 1;

  private final ObjectStreamSettings settings;

  /** The data for reads. Owned by the polling thread. */
  private final MemorySegment content = PayloadStamper.allocate(MAX_BYTES);

  private final ObjectStreamServer server;

  private ObjectStreamBenchServer(ObjectStreamSettings settings) {
    this.settings = settings;
    this.server = ObjectStreamServer.start(settings, "127.0.0.1", this::serve);
  }

  /** Starts a server with the sizes of application.conf. */
  static ObjectStreamBenchServer start(Path shared, TlsContext tlsContext) {
    return new ObjectStreamBenchServer(
        new ObjectStreamSettings(
            shared,
            WINDOW_BYTES,
            64,
            4096,
            TIMEOUT,
            TIMEOUT,
            TIMEOUT,
            TIMEOUT,
            Duration.ofMinutes(1),
            1024,
            256 << 20,
            1408,
            true,
            tlsContext));
  }

  ObjectStreamSettings settings() {
    return settings;
  }

  StreamEndpoint endpoint() {
    return server.endpoint();
  }

  private void serve(ObjectRequest r, MemorySegment payload, ObjectResponder responder) {
    switch (r.kind()) {
      case WRITE -> {
        if (PayloadStamper.isStamped(payload, r.object())) {
          responder.ok(MemorySegment.NULL, INCARNATION);
        } else {
          responder.failed(Errno.EIO, "payload " + r.object() + " has wrong data");
        }
      }
      case READ -> {
        MemorySegment part = content.asSlice(0, r.lengthBytes());
        PayloadStamper.stamp(part, r.object());
        responder.ok(part, INCARNATION);
      }
      case PUNCH, SHOW, BATCH, CACHE ->
          responder.failed(Errno.EOPNOTSUPP, "the streams' benchmark only reads and writes");
    }
  }

  @Override
  public void close() {
    server.close();
  }
}

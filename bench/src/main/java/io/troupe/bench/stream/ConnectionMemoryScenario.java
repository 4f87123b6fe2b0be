package io.troupe.bench.stream;

import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The scenario of {@code bench scale} that measures the shared memory of a real, lightly used
 * connection.
 */
public final class ConnectionMemoryScenario {
  private static final int REQUEST_BYTES = 32 << 10;

  /** 50 MiB in each direction, which touches every page of even the largest buffers. */
  private static final int REQUESTS = 1600;

  private ConnectionMemoryScenario() {}

  /** Returns the allocated MiB at the end that has more. */
  public static Map<String, Double> measure() throws Exception {
    Map<String, Double> figures = new LinkedHashMap<>();
    figures.put("MiB of a light connection, IPC", measure(true));
    figures.put("MiB of a light connection, UDP with TLS", measure(false));
    return figures;
  }

  private static double measure(boolean sameHost) throws Exception {
    Path shared = Files.createTempDirectory(Path.of("/dev/shm"), "troupe-bench");
    try (ObjectStreamBenchServer server =
        ObjectStreamBenchServer.start(
            shared, TlsContext.of(SecurityMode.TLS, ObjectStreamBench.key()))) {
      Path osd = Path.of(server.endpoint().driverDirectory());
      long before = streamKibibytes(osd);
      try (ObjectStreamBenchClient client =
          sameHost
              ? ObjectStreamBenchClient.overIpc(server)
              : ObjectStreamBenchClient.overUdp(server)) {
        for (int i = 0; i < REQUESTS; i++) {
          for (BenchTransport.Kind kind : BenchTransport.Kind.values()) {
            client.send(kind, REQUEST_BYTES, i);
            client.receive();
          }
        }
        long atOsd = streamKibibytes(osd);
        return Math.max(atOsd - before, streamKibibytes(shared) - atOsd) / 1024.0;
      }
    } finally {
      Files.delete(shared);
    }
  }

  /** Asks find(1), because Java does not report the allocated blocks of a file. */
  private static long streamKibibytes(Path directory) throws IOException, InterruptedException {
    Process find =
        new ProcessBuilder("find", directory.toString(), "-name", "*.logbuffer", "-printf", "%k\\n")
            .start();
    String sizes = new String(find.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    find.waitFor();
    if (sizes.isEmpty()) {
      throw new IOException("found no streams in " + directory);
    }
    return sizes.lines().mapToLong(Long::parseLong).sum();
  }
}

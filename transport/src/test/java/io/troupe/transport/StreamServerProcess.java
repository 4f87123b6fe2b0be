package io.troupe.transport;

import io.troupe.actors.directory.StreamEndpoint;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectRequest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** A server of object streams in a process of its own, which can be killed. */
final class StreamServerProcess implements AutoCloseable {
  /** Writes to this object get no reply. */
  static final long SILENT_OBJECT = 14;

  static final ObjectStreamSettings SETTINGS =
      ObjectStreamSettingsFixture.of("request-timeout = 20s");

  private final Process process;
  private final StreamEndpoint endpoint;

  private StreamServerProcess(Process process, StreamEndpoint endpoint) {
    this.process = process;
    this.endpoint = endpoint;
  }

  /** The entry point of the child process. */
  public static void main(String[] args) throws IOException {
    ObjectStreamServer server =
        ObjectStreamServer.start(
            SETTINGS,
            "127.0.0.1",
            (r, payload, responder) -> {
              if (r.kind() == ObjectRequest.Kind.READ) {
                responder.failed(Errno.ENODATA, "nothing is stored here");
              } else if (r.object() != SILENT_OBJECT) {
                responder.ok(MemorySegment.NULL, 0x1234_5678_9abc_def0L);
              }
            });
    StreamEndpoint e = server.endpoint();
    System.out.printf(
        "endpoint %s %s %s %s%n", e.hostId(), e.driverDirectory(), e.udp(), e.responsePort());
    // Exit when the parent closes stdin.
    int end = System.in.read();
    assert end < 0;
    server.close();
  }

  /** Runs a test's class with a main method, with this process's classes. */
  static Process launch(Class<?> main, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(a -> a.startsWith("--"))
        .forEach(command::add);
    command.addAll(
        List.of(
            "-Xmx128m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
            main.getName()));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
  }

  static StreamServerProcess start() throws IOException {
    Process p = launch(StreamServerProcess.class);
    var out = p.inputReader(StandardCharsets.UTF_8);
    for (String line = out.readLine(); line != null; line = out.readLine()) {
      if (line.startsWith("endpoint ")) {
        String[] words = line.split(" ", -1);
        return new StreamServerProcess(
            p, new StreamEndpoint(words[1], words[2], words[3], Integer.parseInt(words[4])));
      }
    }
    p.destroyForcibly();
    throw new IOException("the server did not start");
  }

  StreamEndpoint endpoint(boolean sameHost) {
    return sameHost ? endpoint : endpoint.withHostId("elsewhere");
  }

  /** kill -9. */
  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}

package io.troupe.bench.stream;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.bench.report.BenchRunOptions;
import io.troupe.bench.report.InterleavedBenchmarkRunner;
import io.troupe.node.keys.CertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench stream}: measures the cost of transferring data to and from an OSD. */
@Command(
    name = "stream",
    description =
        "Compares object streams over Aeron IPC and loopback UDP, with and without TLS, against loopback TCP.",
    mixinStandardHelpOptions = true)
public final class ObjectStreamBench implements Callable<Integer> {
  private static final int SMALL = 4 << 10;
  private static final int LARGE = 1 << 20;

  @Mixin private BenchRunOptions options = new BenchRunOptions();

  @Option(
      names = "--shm",
      paramLabel = "DIR",
      description = "a tmpfs for Aeron (default: ${DEFAULT-VALUE})")
  private Path shared = Path.of("/dev/shm");

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(0.8);
    try (LoopbackTcpBaseline tcp = LoopbackTcpBaseline.open();
        ObjectStreamBenchServer server = ObjectStreamBenchServer.start(shared, TlsContext.NONE);
        ObjectStreamBenchServer secured =
            ObjectStreamBenchServer.start(shared, TlsContext.of(SecurityMode.TLS, key()));
        ObjectStreamBenchClient ipc = ObjectStreamBenchClient.overIpc(server);
        ObjectStreamBenchClient udp = ObjectStreamBenchClient.overUdp(server);
        ObjectStreamBenchClient tls = ObjectStreamBenchClient.overUdp(secured)) {
      InterleavedBenchmarkRunner comparison =
          new InterleavedBenchmarkRunner("stream", "TCP", "IPC", "UDP", "UDP with TLS");
      for (BenchTransport.Kind kind : BenchTransport.Kind.values()) {
        String operation = kind.name().toLowerCase(java.util.Locale.ROOT);
        comparison.add(
            operation + " 4 KiB",
            () -> BenchTransport.latency(tcp, kind, SMALL, limit),
            () -> BenchTransport.latency(ipc, kind, SMALL, limit),
            () -> BenchTransport.latency(udp, kind, SMALL, limit),
            () -> BenchTransport.latency(tls, kind, SMALL, limit));
        comparison.add(
            operation + " 1 MiB",
            () -> BenchTransport.throughput(tcp, kind, LARGE, limit),
            () -> BenchTransport.throughput(ipc, kind, LARGE, limit),
            () -> BenchTransport.throughput(udp, kind, LARGE, limit),
            () -> BenchTransport.throughput(tls, kind, LARGE, limit));
      }
      options.run(comparison, true);
    }
    return 0;
  }

  static TlsCredentials key() {
    Instant now = Instant.now();
    return CertificateAuthority.generate(now)
        .issue(CertificateSubject.withNewId("bench", Set.of()), now, Duration.ofDays(1));
  }
}

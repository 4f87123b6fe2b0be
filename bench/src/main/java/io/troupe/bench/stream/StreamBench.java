package io.troupe.bench.stream;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import io.troupe.bench.report.Contest;
import io.troupe.bench.report.RunOptions;
import io.troupe.node.keys.Authority;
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
public final class StreamBench implements Callable<Integer> {
  private static final int SMALL = 4 << 10;
  private static final int LARGE = 1 << 20;

  @Mixin private RunOptions options = new RunOptions();

  @Option(
      names = "--shm",
      paramLabel = "DIR",
      description = "a tmpfs for Aeron (default: ${DEFAULT-VALUE})")
  private Path shared = Path.of("/dev/shm");

  @Override
  public Integer call() throws Exception {
    Duration limit = options.limit(0.8);
    try (TcpPair tcp = TcpPair.open();
        ObjectServer server = ObjectServer.start(shared, Security.NONE);
        ObjectServer closed = ObjectServer.start(shared, Security.of(Mode.TLS, key()));
        ObjectPair ipc = ObjectPair.overIpc(server);
        ObjectPair udp = ObjectPair.overUdp(server);
        ObjectPair tls = ObjectPair.overUdp(closed)) {
      Contest contest = new Contest("stream", "TCP", "IPC", "UDP", "UDP with TLS");
      for (Exchange.Kind kind : Exchange.Kind.values()) {
        String verb = kind.name().toLowerCase(java.util.Locale.ROOT);
        contest.add(
            verb + " 4 KiB",
            () -> Exchange.latency(tcp, kind, SMALL, limit),
            () -> Exchange.latency(ipc, kind, SMALL, limit),
            () -> Exchange.latency(udp, kind, SMALL, limit),
            () -> Exchange.latency(tls, kind, SMALL, limit));
        contest.add(
            verb + " 1 MiB",
            () -> Exchange.throughput(tcp, kind, LARGE, limit),
            () -> Exchange.throughput(ipc, kind, LARGE, limit),
            () -> Exchange.throughput(udp, kind, LARGE, limit),
            () -> Exchange.throughput(tls, kind, LARGE, limit));
      }
      options.run(contest, true);
    }
    return 0;
  }

  private static Key key() {
    Instant now = Instant.now();
    return Authority.found(now).issue(Bearer.fresh("bench", Set.of()), now, Duration.ofDays(1));
  }
}

package io.troupe.node.cli.kubernetes;

import io.troupe.csi.CsiServer;
import io.troupe.node.cli.output.CommandFailedException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Option;

/** The socket on which a part of the driver listens. */
final class CsiEndpointOption {
  private static final String SCHEME = "unix://";

  @Option(
      names = "--endpoint",
      paramLabel = "unix://PATH",
      description = "socket to listen on (default: ${DEFAULT-VALUE})")
  private String endpoint = "unix:///csi/csi.sock";

  Path socket() {
    if (!endpoint.startsWith(SCHEME + "/")) {
      throw new CommandFailedException(
          "--endpoint must be unix:// and an absolute path, such as unix:///csi/csi.sock");
    }
    return Path.of(endpoint.substring(SCHEME.length()));
  }

  static String version() {
    return Objects.requireNonNullElse(
        CsiServer.class.getPackage().getImplementationVersion(), "unknown");
  }

  /** Every call may be repeated, so a signal ends the process at any point. */
  void serveUntilSignal(CsiServer server) throws InterruptedException {
    try (server) {
      System.out.println("The CSI driver listens on " + endpoint);
      new CountDownLatch(1).await();
    }
  }
}

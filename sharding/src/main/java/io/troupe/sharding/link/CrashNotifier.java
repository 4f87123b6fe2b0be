package io.troupe.sharding.link;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shell that sends a {@link CrashNotice} to the other nodes when this process has exited, so that
 * they need not wait for its leases to expire.
 *
 * <p>The shell waits for the end of its standard input. The kernel closes that pipe only after the
 * last thread of this process has exited, and nothing else may close it while the shell lives. A
 * refused connection would prove less, because a firewall can refuse for a node that still serves.
 * Thread-safe.
 */
public final class CrashNotifier implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CrashNotifier.class);

  // Reads the secret, and then one line of addresses for each change of the membership. The bytes
  // before the secret are the preamble that PortMultiplexer expects.
  private static final String SCRIPT =
      """
      trap '' INT TERM HUP QUIT
      set -f
      read -r secret || exit
      while read -r line; do peers=$line; done
      for peer in $peers; do
        host=${peer%:*}
        printf '\\026\\000TROUP\\002%s' "$secret" >"/dev/tcp/${host//[][]/}/${peer##*:}" &
      done
      for tick in {1..20}; do
        [ -n "$(jobs -rp)" ] || exit
        sleep 0.1
      done
      kill -9 $(jobs -rp)
      """;

  private final CrashNotice notice;
  private @Nullable Process shell;
  private boolean isClosed;

  /** Starts no process until there are peers. */
  public CrashNotifier(CrashNotice notice) {
    this.notice = notice;
  }

  /** Sets the nodes to notify, as {@code host:port}. May block. */
  public synchronized void setPeers(List<String> addresses) {
    if (isClosed || addresses.isEmpty()) {
      return;
    }
    try {
      if (shell == null || !shell.isAlive()) {
        shell = startShell();
        writeLine(shell, notice.secret());
      }
      writeLine(shell, String.join(" ", addresses));
    } catch (IOException e) {
      LOG.warn(
          "event=no-crash-notifier cause=\"{}\" hint=\"failover after a crash of this node will"
              + " wait for its leases; install bash, or set troupe.node.crash-notice = off\"",
          e.getMessage());
      close();
    }
  }

  private static Process startShell() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("/bin/bash", "--norc", "-c", SCRIPT, "troupe-crash-notifier")
            .directory(new File("/"))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().clear(); // TMOUT, for example, would end the wait early
    return builder.start();
  }

  private static void writeLine(Process to, String line) throws IOException {
    to.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
    to.getOutputStream().flush();
  }

  /** Ends the shell without a notice. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (shell != null) {
      shell.toHandle().destroyForcibly(); // unlike the method of Process, it closes no pipe
    }
  }
}

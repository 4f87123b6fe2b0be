package io.troupe.bench.smb;

import io.troupe.actors.time.Deadline;
import io.troupe.bench.cluster.BenchCluster;
import io.troupe.bench.cluster.TimedProcess;
import io.troupe.node.cli.share.SambaShare;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An smbd with its own state, on the loopback interface of a cluster's host. It ends with the
 * cluster.
 */
final class SambaServer {
  /** Not root, so that the file system checks permissions. */
  static final String USER = "nobody";

  private static final String PORT = "4450";
  private static final Duration START_LIMIT = Duration.ofSeconds(60);

  private final BenchCluster cluster;
  private final Path directory;
  private final String password = UUID.randomUUID().toString();

  private SambaServer(BenchCluster cluster, Path directory) {
    this.cluster = cluster;
    this.directory = directory;
  }

  /** Starts the server, and returns once {@link #USER} can list the first share. */
  static SambaServer start(BenchCluster cluster, Path directory, List<SambaShare> shares)
      throws IOException, InterruptedException {
    SambaServer server = new SambaServer(cluster, Files.createDirectories(directory));
    Files.writeString(
        server.configuration(),
        server.globalSection()
            + shares.stream().map(share -> share.section(List.of())).collect(Collectors.joining()));
    server.shell(
        "printf '%s\\n' $1 $1 | pdbedit -s \"$0\" -a -t -u " + USER + " && smbd -D -l . -s \"$0\"");
    Deadline deadline = Deadline.after(START_LIMIT);
    while (true) {
      try {
        TimedProcess.run(directory, server.client("smbclient", shares.getFirst(), "-c", "ls"));
        return server;
      } catch (IOException e) {
        if (deadline.hasExpired()
            || !String.valueOf(e.getMessage()).contains("CONNECTION_REFUSED")) {
          throw new IOException(
              "cannot list a share; choose a --dir that the user "
                  + USER
                  + " can reach, such as /var/tmp: "
                  + e.getMessage(),
              e);
        }
        Thread.sleep(100);
      }
    }
  }

  private Path configuration() {
    return directory.resolve("smb.conf");
  }

  private String globalSection() {
    return """
        [global]
            interfaces = 127.0.0.1
            bind interfaces only = yes
            smb ports = %2$s
            disable netbios = yes
            load printers = no
            log file = %1$s/smbd.log
            private dir = %1$s
            lock directory = %1$s
            state directory = %1$s
            cache directory = %1$s
            pid directory = %1$s
            ncalrpc dir = %1$s/rpc
        """
        .formatted(directory, PORT);
  }

  private void shell(String script) throws IOException, InterruptedException {
    TimedProcess.run(
        directory,
        cluster.onFirstHost(List.of("sh", "-c", script, configuration().toString(), password)));
  }

  /** Runs one test of smbtorture, and keeps its output beside the server's log. */
  TimedProcess.Outcome torture(SambaShare share, String test, Duration limit)
      throws IOException, InterruptedException {
    // The output has the verdict. TimedProcess would throw at the exit status of a failed test.
    List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\" || :", "sh"));
    command.addAll(client("smbtorture", share, test));
    TimedProcess.Outcome outcome = TimedProcess.run(directory, command, limit);
    Files.writeString(directory.resolve(share.name() + "-" + test + ".log"), outcome.output());
    return outcome;
  }

  private List<String> client(String program, SambaShare share, String... arguments) {
    return cluster.onFirstHost(
        Stream.concat(
                Stream.of(
                    program,
                    "//127.0.0.1/" + share.name(),
                    "-p",
                    PORT,
                    "--configfile=" + configuration(),
                    "-U",
                    USER + "%" + password),
                Stream.of(arguments))
            .toList());
  }
}

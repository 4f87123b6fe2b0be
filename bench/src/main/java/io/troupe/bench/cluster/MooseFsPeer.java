package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** MooseFS with a master, three chunk servers and a mount, on hosts of the benchmark's cluster. */
public final class MooseFsPeer implements AutoCloseable {
  private static final int COPIES = 3;
  private static final int FIRST_CHUNK_SERVER_PORT = 9431;
  private static final Duration START_LIMIT = Duration.ofSeconds(60);
  private static final String COMMON_SETTINGS =
      "WORKING_USER = root\nWORKING_GROUP = root\nNICE_LEVEL = 0\n";
  private final VirtualNetwork.Host servers;
  private final VirtualNetwork.Host client;
  private final Path state;
  private final Path mount;
  private final String address;
  private final Deque<TimedProcess> processes = new ArrayDeque<>();

  /** Prepares a new directory for the servers' data and the mount point. */
  public MooseFsPeer(Path directory, VirtualNetwork.Host servers, VirtualNetwork.Host client)
      throws IOException {
    this.servers = servers;
    this.client = client;
    this.state = Files.createDirectory(directory);
    this.mount = Files.createDirectory(state.resolve("mount"));
    this.address = servers.address();
  }

  /** Starts all processes, and returns the mount point. */
  public Path start() throws IOException, InterruptedException {
    Path master = Files.createDirectory(state.resolve("master"));
    Files.writeString(master.resolve("metadata.mfs"), "MFSM NEW");
    startServer(
        "mfsmaster",
        master,
        "EXPORTS_FILENAME = "
            + Files.writeString(master.resolve("exports"), "* / rw,alldirs,admin,maproot=0:0\n"),
        "TOPOLOGY_FILENAME = " + Files.createFile(master.resolve("topology")),
        "MATOML_LISTEN_HOST = " + address,
        "MATOCS_LISTEN_HOST = " + address,
        "MATOCL_LISTEN_HOST = " + address);
    awaitOutput(servers, "the master of MooseFS", "ss -Hltn | grep -F " + address + ":9421", 1);
    for (int i = 0; i < COPIES; i++) {
      Path server = Files.createDirectory(state.resolve("chunks" + i));
      Path disks =
          Files.writeString(
              server.resolve("disks"), Files.createDirectory(server.resolve("data")) + "\n");
      startServer(
          "mfschunkserver",
          server,
          "HDD_CONF_FILENAME = " + disks,
          "HDD_LEAVE_SPACE_DEFAULT = 1GiB",
          "MASTER_HOST = " + address,
          "MASTER_RECONNECTION_DELAY = 1",
          "CSSERV_LISTEN_HOST = " + address,
          "CSSERV_LISTEN_PORT = " + (FIRST_CHUNK_SERVER_PORT + i));
    }
    awaitOutput(
        servers, "the chunk servers of MooseFS", "ss -Htn state established sport = :9420", COPIES);
    processes.push(
        TimedProcess.start(
            state,
            client.wrapCommand(
                List.of("mfsmount", "-f", "-H", address, "-o", "mfsnice=0", mount.toString()))));
    awaitOutput(client, "the mount of MooseFS", "grep -F ' " + mount + " ' /proc/self/mounts", 1);
    run("mfssetgoal", Integer.toString(COPIES), mount.toString());
    return mount;
  }

  private void startServer(String program, Path data, String... settings) throws IOException {
    Path file =
        Files.writeString(
            data.resolve("settings"),
            COMMON_SETTINGS + "DATA_PATH = " + data + "\n" + String.join("\n", settings) + "\n");
    processes.push(
        TimedProcess.start(
            state, servers.wrapCommand(List.of(program, "-c", file.toString(), "-f", "start"))));
  }

  private void awaitOutput(VirtualNetwork.Host host, String what, String script, int lines)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + START_LIMIT.toNanos();
    while (TimedProcess.run(state, host.wrapCommand(List.of("sh", "-c", script + " || :")))
            .output()
            .lines()
            .count()
        < lines) {
      if (!processes.element().isAlive() || System.nanoTime() - end > 0) {
        throw new IOException(
            what + " did not start: " + processes.element().await(Duration.ZERO).output());
      }
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  /** Runs a tool on the host of the mount. */
  public TimedProcess.Outcome run(String... command) throws IOException, InterruptedException {
    return TimedProcess.run(state, client.wrapCommand(List.of(command)));
  }

  @Override
  public void close() throws IOException {
    new ProcessBuilder("umount", "-l", mount.toString()).start().onExit().join();
    for (TimedProcess process : processes) {
      process.close();
    }
  }
}

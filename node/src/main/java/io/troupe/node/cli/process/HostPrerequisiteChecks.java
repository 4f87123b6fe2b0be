package io.troupe.node.cli.process;

import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.runtime.DataDirectoryPermissions;
import io.troupe.node.runtime.ProcessUser;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.link.TcpLivenessProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Checks whether a machine meets Troupe's requirements, and prints one line per check. Changes
 * nothing.
 *
 * <p>MISSING means that a node or mount cannot work here; a note is advisory.
 */
final class HostPrerequisiteChecks {
  private static final long SHARED_BYTES = 16L << 20;
  private static final long FREE_BYTES = 1L << 30;

  private final SystemdClient systemd = SystemdClient.ofThisProcess();
  private boolean healthy = true;

  boolean isHealthy() {
    return healthy;
  }

  void require(boolean good, String subject, String remedy) {
    healthy &= good;
    print(good ? "ok" : "MISSING", subject + (good ? "" : ": " + remedy));
  }

  void recommend(boolean good, String subject, String remedy) {
    print(good ? "ok" : "note", subject + (good ? "" : ": " + remedy));
  }

  /** Reports a failed check. */
  void report(boolean isRequired, String subject, String remedy) {
    if (isRequired) {
      require(false, subject, remedy);
    } else {
      recommend(false, subject, remedy);
    }
  }

  private static void print(String mark, String subject) {
    System.out.printf("%-8s %s%n", mark, subject);
  }

  void sharedMemory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      require(false, "shared memory in " + directory, "the directory does not exist");
      return;
    }
    long free = Files.getFileStore(directory).getUsableSpace();
    require(
        free > SHARED_BYTES,
        "shared memory: " + ByteSize.format(free) + " free in " + directory,
        "connections to OSDs need 16 MiB; free some, or start containers with a larger --shm-size");
    if (systemd.deletesAtLogout(directory.toRealPath(), ProcessUser.current().uid())) {
      recommend(
          false,
          "shared memory in " + directory,
          "systemd deletes your files there when you log out (RemoveIPC), also those of a running"
              + " node or mount; run loginctl enable-linger");
    }
  }

  /** Checks time synchronization, on which leases depend. */
  void clock() {
    Optional<Boolean> inSync = systemd.isClockSynchronized();
    recommend(
        inSync.orElse(false),
        "clock is synchronised",
        (inSync.isPresent() ? "it is not" : "cannot be determined")
            + "; the clocks of all nodes must agree, so run NTP");
    if (inSync.isPresent()) {
      recommend(
          systemd.waitsForClockAtBoot(),
          "units wait for the clock at boot",
          "services can start before the clock is synchronized; on nodes, enable"
              + " systemd-time-wait-sync, or chrony-wait with chrony");
    }
  }

  /**
   * Warns if the host name resolves to a loopback address, as with Debian's 127.0.1.1 in
   * /etc/hosts.
   */
  void hostName() {
    try {
      InetAddress own = InetAddress.getLocalHost();
      recommend(
          !own.isLoopbackAddress(),
          "host name " + own.getHostName() + " is " + own.getHostAddress(),
          "other machines cannot reach this address; use IP addresses in --seed and --host,"
              + " or fix /etc/hosts");
    } catch (UnknownHostException e) {
      recommend(false, "host name", "cannot be resolved; use IP addresses in --seed and --host");
    }
  }

  void port(int port) {
    try (ServerSocket s = new ServerSocket()) {
      s.bind(new InetSocketAddress(port));
      recommend(true, "port " + port + " is free", "");
    } catch (IOException e) {
      recommend(
          false,
          "port " + port,
          "it is in use by a running node or another program, or needs root");
    }
  }

  void data(Path directory) throws IOException {
    Path existing = directory.toAbsolutePath().normalize();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    String subject = "data directory " + directory;
    if (!Files.isDirectory(existing) || !Files.isWritable(existing)) {
      require(
          false,
          subject,
          existing + (Files.isDirectory(existing) ? " is not writable" : " is a file"));
      return;
    }
    FileStore disk = Files.getFileStore(existing);
    recommend(
        disk.getUsableSpace() > FREE_BYTES,
        subject + ": " + ByteSize.format(disk.getUsableSpace()) + " free",
        "a node reserves part of this space so that deletions work on a full disk;"
            + " use a larger disk");
    if (Files.exists(directory.resolve("node.lock"))) {
      recommend(
          !DataDirectoryPermissions.isAccessibleToOthers(directory),
          "permissions of " + subject,
          "other users can enter it; run chmod 700 " + directory);
    }
    if (isInUse(directory.resolve("node.lock"))) {
      recommend(false, subject, "in use by a running node");
    }
  }

  private static boolean isInUse(Path lock) throws IOException {
    if (!Files.isWritable(lock)) {
      return false;
    }
    try (FileChannel file = FileChannel.open(lock, StandardOpenOption.WRITE);
        FileLock taken = file.tryLock()) {
      return taken == null;
    }
  }

  /** Checks whether a process listens at a node's address. */
  void node(String hostPort) {
    InetSocketAddress socket = NodeAddresses.socket(hostPort);
    if (socket.isUnresolved()) {
      require(false, "node " + hostPort, "the name cannot be resolved");
      return;
    }
    switch (TcpLivenessProbe.probe(socket).toCompletableFuture().join()) {
      case OPENED -> recommend(true, "node " + hostPort + " can be reached", "");
      case REFUSED -> recommend(false, "node " + hostPort, "no process listens there yet");
      case NONE ->
          require(false, "node " + hostPort, "unreachable; check the route and the firewall");
    }
  }
}

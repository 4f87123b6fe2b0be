package io.troupe.bench.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A virtual switch with hosts, each a network namespace. The switch is a bridge in a further
 * namespace, so the machine's interfaces are not involved. A {@link ClusterCleanupWatchdog} removes
 * all of it.
 */
public final class VirtualNetwork {
  /** The documentation range, so that no real name server appears to be on the local subnet. */
  private static final String SUBNET = "198.51.100.";

  private final ShellProcessLauncher shell;
  private final String prefix;
  private final String hub;
  private int hosts;

  private VirtualNetwork(ShellProcessLauncher shell, String prefix) {
    this.shell = shell;
    this.prefix = prefix;
    this.hub = prefix + "switch";
  }

  /**
   * Creates the switch.
   *
   * @param prefix the prefix of the namespace names
   * @throws IllegalStateException if this machine does not allow it, or lacks a tool
   */
  static VirtualNetwork create(ShellProcessLauncher shell, String prefix) throws IOException {
    if (!"root".equals(System.getProperty("user.name"))) {
      throw new IllegalStateException(
          "this benchmark needs root to create a network namespace for each node");
    }
    if (!Files.isWritable(Path.of("/dev/fuse"))) {
      throw new IllegalStateException("this benchmark needs /dev/fuse to mount volumes");
    }
    VirtualNetwork n = new VirtualNetwork(shell, prefix);
    try {
      shell.run("ip netns add " + n.hub);
      shell.run("ip -n " + n.hub + " link add hub type bridge");
      shell.run("ip -n " + n.hub + " link set hub up");
      return n;
    } catch (IOException | IllegalStateException e) {
      throw new IllegalStateException(
          "cannot create network namespaces (needs root, iproute2 and a kernel with bridge and veth): "
              + e.getMessage(),
          e);
    }
  }

  /** Adds a host with an address of its own. */
  Host add(String name) throws IOException {
    Host host = addUnconnected(name);
    shell.run(
        "ip -n "
            + hub
            + " link add "
            + host.port
            + " type veth peer name eth0 netns "
            + host.namespace);
    shell.run("ip -n " + hub + " link set " + host.port + " master hub up");
    shell.run("ip -n " + host.namespace + " addr add " + host.address + "/24 dev eth0");

    shell.run("ip -n " + host.namespace + " link set eth0 up");
    return host;
  }

  /**
   * Adds a host that has only a loopback device. The caller connects it, and assigns its address.
   */
  Host addUnconnected(String name) throws IOException {
    int number = ++hosts;
    Host host = new Host(prefix + name, name, SUBNET + number, "port" + number);
    shell.run("ip netns add " + host.namespace);
    shell.run("ip -n " + host.namespace + " link set lo up");
    return host;
  }

  /** One host and its link to the switch. */
  public final class Host {
    private final String namespace;
    private final String name;
    private final String address;
    private final String port;
    private String undo = "";

    private Host(String namespace, String name, String address, String port) {
      this.namespace = namespace;
      this.name = name;
      this.address = address;
      this.port = port;
    }

    /** Returns the name of its network namespace, as {@code ip netns} lists it. */
    public String namespace() {
      return namespace;
    }

    public String address() {
      return address;
    }

    /**
     * Wraps a command to run on this host. It sees the machine's files and mounts, but has its own
     * host name; otherwise object streams would use shared memory.
     */
    List<String> wrapCommand(List<String> command) {
      List<String> all =
          new ArrayList<>(
              List.of("nsenter", "--net=/run/netns/" + namespace, "unshare", "--uts", "sh", "-c"));
      // Without a launcher, a mount is taken over by the same command line.
      all.add("unset TROUPE_LAUNCHER; echo \"$0\" > /proc/sys/kernel/hostname; exec \"$@\"");
      all.add(name);
      all.addAll(command);
      return all;
    }

    /** Stops all its processes before it kills them, so that none can restart another. */
    public void killAll() throws IOException {
      forEachProcess("kill -STOP $pid");
      forEachProcess("kill -KILL $pid");
    }

    /** Sends SIGQUIT to its JVMs. */
    void dumpThreads() throws IOException {
      forEachProcess("grep -q 'Signal Dispatch' /proc/$pid/task/*/comm && kill -QUIT $pid");
    }

    private void forEachProcess(String command) throws IOException {
      shell.run(
          List.of(
              "sh",
              "-c",
              "for pid in $(ip netns pids $0); do " + command + "; done; :",
              namespace));
    }

    /** Takes the host's link down. */
    public void disconnect() throws IOException {
      injectFault(
          "ip -n " + hub + " link set " + port + " down",
          "ip -n " + hub + " link set " + port + " up");
    }

    /** Drops the packets between this host and other isolated hosts. */
    public void isolate() throws IOException {
      String command = "ip -n " + hub + " link set " + port + " type bridge_slave isolated ";
      injectFault(command + "on", command + "off");
    }

    /** Drops the packets that the host sends. */
    public void dropOutgoing() throws IOException {
      blackhole(namespace, "eth0");
    }

    /** Drops the packets that are sent to the host. */
    public void dropIncoming() throws IOException {
      blackhole(hub, port);
    }

    /** Silently drops all packets that a device sends. */
    private void blackhole(String where, String device) throws IOException {
      injectFault(
          "tc -n " + where + " qdisc replace dev " + device + " root blackhole",
          "tc -n " + where + " qdisc del dev " + device + " root");
    }

    private void injectFault(String faultCommand, String undoCommand) throws IOException {
      heal();
      shell.run(faultCommand);
      undo = undoCommand;
    }

    /** Undoes the current network fault. */
    public void heal() throws IOException {
      if (!undo.isEmpty()) {
        shell.run(undo);
        undo = "";
      }
    }
  }
}

package io.troupe.node.it;

import com.typesafe.config.ConfigFactory;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A volume with several mounts: the first in the node's process, the others in client processes.
 */
final class MultiMountFixture implements AutoCloseable {
  private final int port = FreePortFinder.find();
  private final Path dir;
  private final List<Path> mounts = new ArrayList<>();
  private final List<TroupeProcess> processes = new ArrayList<>();

  /** Starts the node, with all files in the given directory. */
  MultiMountFixture(Path dir) throws IOException {
    this.dir = dir;
    String data = dir.resolve("data").toString();
    start(List.of("up", "--port", Integer.toString(port), "--data", data, "--mount"));
  }

  private Path start(List<String> args) throws IOException {
    Path mount = Files.createDirectory(dir.resolve("m" + mounts.size()));
    mounts.add(mount);
    processes.add(
        TroupeProcess.start(
            "Stop with", Stream.concat(args.stream(), Stream.of(mount.toString())).toList()));
    return mount;
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /** Adds a mount, given the arguments between {@code troupe mount} and the mount point. */
  Path mount(String... args) throws IOException {
    return start(Stream.concat(Stream.of("mount", "--node", address()), Stream.of(args)).toList());
  }

  Path first() {
    return mounts.getFirst();
  }

  /** Returns the process that was started for a mount. */
  TroupeProcess process(Path mount) {
    return processes.get(mounts.indexOf(mount));
  }

  TroupeClient client() {
    return TroupeClient.connect(
        address(), ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
  }

  @Override
  public void close() {
    mounts.reversed().forEach(TroupeProcess::detach);
    processes.reversed().forEach(TroupeProcess::close);
  }
}

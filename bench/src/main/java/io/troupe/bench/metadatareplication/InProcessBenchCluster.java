package io.troupe.bench.metadatareplication;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Three MRCs and a node with all other roles, in this process. They stop in reverse start order.
 */
final class InProcessBenchCluster implements AutoCloseable {
  private static final int MRCS = 3;
  private static final long WAIT_SECONDS = 60;

  private final Deque<NodeRuntime> nodes = new ArrayDeque<>();

  private InProcessBenchCluster() {}

  static InProcessBenchCluster start(BenchTempDirectory scratch) throws Exception {
    InProcessBenchCluster all = new InProcessBenchCluster();
    try {
      all.add(scratch, EnumSet.of(Role.DIR, Role.OSD, Role.GATEWAY));
      for (int i = 0; i < MRCS; i++) {
        all.add(scratch, EnumSet.of(Role.MRC));
      }
      return all;
    } catch (Exception e) {
      all.close();
      throw e;
    }
  }

  private void add(BenchTempDirectory scratch, Set<Role> roles) throws Exception {
    List<String> seeds = nodes.isEmpty() ? List.of() : List.of(nodes.getLast().address());
    nodes.addFirst(
        NodeRuntime.start(
            new NodeOptions(
                roles,
                scratch.resolve("node" + nodes.size()),
                seeds,
                ConfigurationLoader.load(
                    Optional.empty(),
                    Map.of("troupe.node.port", "0", "troupe.security", "none"),
                    ConfigFactory.empty()),
                Optional.empty())));
  }

  /** Creates a volume, and opens it on the gateway node. */
  InodeFileSystem volume(String name, int metadataReplicas) throws Exception {
    var client = nodes.getLast().client();
    var policy = new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0).withReplicas(1);
    var unused = await(client.createVolume(name, policy, metadataReplicas));
    return await(client.openFileSystem(name));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    nodes.forEach(NodeRuntime::close);
  }
}

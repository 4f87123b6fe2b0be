package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.PartitionChange;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Grows a partition from one MRC to three, then loses the first permanently and replaces it. */
@LongTest
final class LostMrcTest {
  private static final int DIRECTORIES = 30;
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir Path dir;
  private final List<TroupeProcess> running = new ArrayList<>();

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(running);
  }

  private TroupeProcess node(
      NodeLaunchMode host, String name, String roles, int port, String... more) throws IOException {
    TroupeProcess p = host.startNode(dir.resolve(name), roles, port, more);
    running.add(p);
    return p;
  }

  private static NodeId idOf(TroupeProcess node) {
    return NodeId.of(node.readyLine().replaceAll(".*Node (\\S+) is running.*", "$1"));
  }

  private String outputs() {
    return running.stream().map(TroupeProcess::output).collect(Collectors.joining("\n\n"));
  }

  /** On a busy machine the first connection may take longer than a client waits. */
  private static TroupeClient connected(String address) {
    Config config = ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty());
    long end = System.nanoTime() + LIMIT.toNanos();
    while (true) {
      try {
        return TroupeClient.connect(address, config);
      } catch (FsException e) {
        assertThat(System.nanoTime()).as(e.getMessage()).isLessThan(end);
      }
    }
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  /**
   * Requests a change, retrying transient failures, and waits until the partition has the given
   * members.
   */
  private void change(TroupeClient troupe, String volume, PartitionChange change, NodeId... members)
      throws Exception {
    long end = System.nanoTime() + LIMIT.toNanos();
    boolean accepted = false;
    while (!accepted || !hasMembers(troupe, volume, Set.of(members))) {
      assertThat(System.nanoTime()).as(change + "\n" + outputs()).isLessThan(end);
      try {
        await(troupe.changePartition(volume, 0, change));
        accepted = true;
      } catch (ExecutionException e) {
        assertThat(e.getCause())
            .isInstanceOfSatisfying(
                FsException.class, f -> assertThat(f.errno()).isIn(Errno.EAGAIN, Errno.EIO));
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  private static boolean hasMembers(TroupeClient troupe, String volume, Set<NodeId> members)
      throws Exception {
    PartitionRecord partition =
        await(troupe.status()).volume(volume).orElseThrow().partitions().getFirst();
    return partition.isSettled() && Set.copyOf(partition.members()).equals(members);
  }

  @Test
  void metadataSurvivesPermanentLossOfTheFirstMrc() throws Exception {
    int port = FreePortFinder.find();
    String seed = "127.0.0.1:" + port;
    NodeId head = idOf(node(TEST_JVM, "head", "dir,osd,mrc", port));
    TroupeProcess first = node(OWN_PROCESS, "a", "mrc", 0, "--seed", seed);
    NodeId a = idOf(first);
    try (TroupeClient troupe = connected(seed)) {
      // New volumes go to the MRC that has the fewest.
      var policy = new VolumePolicy(new StripingPolicy(1 << 20, 1), 0755, 0, 0).withReplicas(1);
      VolumeRecord one = await(troupe.createVolume("one", policy, 1));
      VolumeRecord two = await(troupe.createVolume("two", policy, 1));
      String name = one.members().contains(a) ? one.name() : two.name();
      TroupeVolume volume = await(troupe.openVolume(name));
      for (int i = 0; i < DIRECTORIES; i++) {
        await(volume.makeDirectory("/" + i));
      }

      change(troupe, name, new PartitionChange.Add(head), a, head);
      NodeId b = idOf(node(TEST_JVM, "b", "mrc", 0, "--seed", seed));
      change(troupe, name, new PartitionChange.Add(b), a, head, b);
      await(volume.makeDirectory("/by three"));
      first.kill();
      NodeId c = idOf(node(TEST_JVM, "c", "mrc", 0, "--seed", seed));
      change(troupe, name, new PartitionChange.Replace(a, c), head, b, c);

      await(volume.makeDirectory("/without the first"));
      assertThat(await(volume.listAll("/")).stream().map(e -> e.name().toString()))
          .hasSize(DIRECTORIES + 2)
          .contains("by three", "without the first")
          .containsAll(IntStream.range(0, DIRECTORIES).mapToObj(Integer::toString).toList());
    }
  }
}

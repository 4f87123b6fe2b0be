package io.troupe.node.it;

import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes with all roles are lost; the third continues, and the cluster grows back. */
@LongTest
final class LostMajorityTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int FILES = 6;
  private static final int FILE_BYTES = 256 << 10;

  @TempDir Path dir;
  private final List<TroupeProcess> running = new CopyOnWriteArrayList<>();
  private final List<Integer> ports = new ArrayList<>();

  @AfterEach
  void stopAll() {
    TroupeProcess.closeAll(running);
  }

  @Test
  void theLastReplicaContinuesAndTheLostNodesStayOut() throws Exception {
    while (ports.size() < 3) {
      ports.add(FreePortFinder.find());
    }
    List<CompletableFuture<TroupeProcess>> founders =
        List.of(node(OWN_PROCESS, 0), node(OWN_PROCESS, 1, 0), node(OWN_PROCESS, 2, 0));
    founders.forEach(CompletableFuture::join);
    assertThat(run("This volume", "mkvol", "v", "--replicas", "3", "--node", address(2)))
        .contains(
            "3 copies of content, metadata in 1 partition on 3 MRCs",
            "This volume survives the loss of any 1 node");
    try (TroupeClient troupe = connect(2)) {
      write(troupe, 0);
      founders.get(0).join().kill();
      write(troupe, FILES); // these need the survivor
      awaitCompleteReplicas(troupe, 2);
    }
    run("in use", "recover", "--data", data(2), address(0), address(1));
    founders.get(2).join().kill();
    run("appears to be running", "recover", "--data", data(2), address(0), address(1));
    founders.get(1).join().kill();

    run("Nothing to recover", "recover", "--data", data(2), address(0));
    assertThat(
            run(
                "mayBeLost",
                "recover",
                "--dry-run",
                "--json",
                "--data",
                data(2),
                address(0),
                address(1)))
        .contains("\"recovered\":false");
    assertThat(run("Recovered", "recover", "--yes", "--data", data(2), address(0), address(1)))
        .contains(
            "DIR: continues",
            "partition v/0: continues",
            "replica set 1: continues",
            "What may be lost");
    run("Nothing to recover", "recover", "--yes", "--data", data(2), address(0), address(1));

    // The lost nodes return first, and are a majority of the old membership.
    List<CompletableFuture<TroupeProcess>> returned =
        List.of(node(TEST_JVM, 0), node(TEST_JVM, 1, 0));
    returned.forEach(CompletableFuture::join);
    TroupeProcess survivor = node(OWN_PROCESS, 2).join();
    TestConditionPoller.holds(
        "the lost nodes to stop",
        LIMIT,
        () -> returned.stream().noneMatch(n -> n.join().isAlive()));
    run("was declared lost", nodeArgs(0).toArray(String[]::new));
    Files.delete(dir.resolve("node1/fenced")); // as if the node did not know that it is fenced
    run("was declared lost", nodeArgs(1, 2).toArray(String[]::new));

    try (TroupeClient troupe = connect(2)) {
      verify(troupe, 2 * FILES);
      write(troupe, 2 * FILES);
      assertThat(get(get(troupe.openVolume("v")).stat("/" + 2 * FILES)).inode())
          .isGreaterThan(1L << 38);
      TestConditionPoller.holds(
          "the DIR to decommission the lost nodes",
          LIMIT,
          () ->
              get(troupe.status()).services().stream().filter(s -> s.record().isGivenUp()).count()
                  == 2);
      for (int lost = 0; lost < 2; lost++) {
        node(TEST_JVM, 3 + lost, 2).join();
        run(
            "replaced by",
            "node",
            "replace",
            "--no-wait",
            address(lost),
            address(lost),
            "--node",
            address(2));
        run(
            "is replaced by",
            "node",
            "replace",
            address(lost),
            address(lost),
            "--node",
            address(2));
      }
      awaitCompleteReplicas(troupe, 3);
      assertThat(get(troupe.keepers()).keepers().members()).hasSize(3);
    }
    survivor.kill();
    try (TroupeClient troupe = connect(3)) {
      verify(troupe, 3 * FILES);
    }
  }

  private static void awaitCompleteReplicas(TroupeClient troupe, int replicas) {
    TestConditionPoller.holds(
        replicas + " complete replicas of each group",
        LIMIT,
        () -> {
          DirectoryView view = get(troupe.status());
          return get(troupe.partitions()).stream()
                  .filter(p -> view.isOnline(p.master()))
                  .filter(
                      p ->
                          p.members().stream()
                                  .filter(m -> m.isWhole() && view.isOnline(m.node()))
                                  .count()
                              == replicas)
                  .count()
              == view.sets().size() + 1;
        });
  }

  /** Nodes 3 and 4 reuse the addresses of nodes 0 and 1. */
  private String address(int node) {
    return "127.0.0.1:" + ports.get(node % 3);
  }

  private String data(int node) {
    return dir.resolve("node" + node).toString();
  }

  private List<String> nodeArgs(int node, int... seeds) {
    List<String> args =
        new ArrayList<>(List.of("node", "-Dtroupe.directory.replicas=3", "--roles", "dir,mrc,osd"));
    args.addAll(List.of("--data", data(node), "--port", "" + ports.get(node % 3)));
    for (int seed : seeds) {
      args.addAll(List.of("--seed", address(seed)));
    }
    return args;
  }

  private CompletableFuture<TroupeProcess> node(NodeLaunchMode host, int node, int... seeds) {
    return CompletableFuture.supplyAsync(
        () -> start(host, "is running", nodeArgs(node, seeds)), Thread::startVirtualThread);
  }

  private TroupeProcess start(NodeLaunchMode host, String mark, List<String> args) {
    try {
      TroupeProcess process = host.start(mark, args);
      running.add(process);
      return process;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String run(String mark, String... args) {
    TroupeProcess command = start(TEST_JVM, mark, List.of(args));
    TestConditionPoller.holds("the command to end", LIMIT, () -> !command.isAlive());
    return command.output();
  }

  private TroupeClient connect(int node) {
    return TroupeClient.connect(
        address(node), ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
  }

  private static byte[] content(int file) {
    byte[] bytes = new byte[FILE_BYTES];
    new Random(file).nextBytes(bytes);
    return bytes;
  }

  private static void write(TroupeClient troupe, int first) {
    TroupeVolume volume = get(troupe.openVolume("v"));
    for (int i = first; i < first + FILES; i++) {
      TroupeFile file = get(volume.create("/" + i));
      get(file.write(ByteBuffer.wrap(content(i)), 0));
      get(file.flush());
    }
  }

  private static void verify(TroupeClient troupe, int files) {
    TroupeVolume volume = get(troupe.openVolume("v"));
    for (int i = 0; i < files; i++) {
      ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
      get(get(volume.open("/" + i)).read(bytes, 0));
      assertThat(bytes.array()).isEqualTo(content(i));
    }
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
  }
}

package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.PendingTruncate;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.mrc.file.FileState;
import io.troupe.mrc.file.FileStateMapping;
import io.troupe.mrc.namespace.PersistenceIds;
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
import java.util.OptionalInt;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A File entity persists its state under its own id, and finishes its work after a kill. */
@RequiresMount
final class FilePersistenceTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String MOUNTED = "is mounted on";
  private static final Pattern DROPPED_ID =
      Pattern.compile(PersistDroppingPlugin.DROPPED + "(\\S+)");

  @TempDir Path dir;
  private Path mount;
  private Path data;

  @BeforeEach
  void prepare() throws IOException {
    mount = Files.createDirectory(dir.resolve("mnt"));
    data = dir.resolve("data");
    ShellRunner.run(dir, "head -c 3000000 /dev/urandom > source");
  }

  @AfterEach
  void detach() {
    TroupeProcess.detach(mount);
  }

  @Test
  void aTruncateEndsOnlyIfTheEntityPersistsItAndResumesAfterAKill() throws Exception {
    String id;
    try (TroupeProcess node = startWith(FilePersistDroppingPlugin.class, MOUNTED, up())) {
      ShellRunner.run(
          dir, "dd if=source of=mnt/file bs=1M conv=notrunc,fsync && truncate -s 1000 mnt/file");
      TestConditionPoller.holds(
          "the File persists", LIMIT, () -> DROPPED_ID.matcher(node.output()).find());
      id = DROPPED_ID.matcher(node.output()).results().findFirst().orElseThrow().group(1);
      syncAndKill(node);
    }
    FileState interrupted = readBack(id);
    assertThat(interrupted.layout()).isPresent();
    assertThat(interrupted.pendingTruncate()).contains(new PendingTruncate(1, 1000));

    detach();
    try (TroupeProcess node = TroupeProcess.start(MOUNTED, up())) {
      TestConditionPoller.holds(
          "the truncate ends", LIMIT, () -> !info().contains("truncate pending"));
      ShellRunner.run(dir, "head -c 1000 source | cmp - mnt/file");
      syncAndKill(node);
    }
    assertThat(readBack(id))
        .isEqualTo(new FileState(interrupted.layout(), 1, Optional.empty(), OptionalInt.empty()));
  }

  @Test
  @LongTest
  void aStripedFileMigratesAfterItsCallerAndItsMrcHaveDied() throws Exception {
    int port = FreePortFinder.find();
    String address = "127.0.0.1:" + port;
    List<TroupeProcess> running = new ArrayList<>();
    try {
      TroupeProcess mrc =
          startWith(
              MigrationStallingPlugin.class,
              "is running",
              List.of(
                  "node",
                  "--roles",
                  "dir,mrc",
                  "--data",
                  data.toString(),
                  "--port",
                  Integer.toString(port)));
      running.add(mrc);
      for (int i = 0; i < 3; i++) {
        running.add(
            NodeLaunchMode.TEST_JVM.startNode(dir.resolve("osd" + i), "osd", 0, "--seed", address));
      }
      TroupeProcess.start(
              "volume home",
              List.of("mkvol", "home", "--replicas", "1", "--width", "2", "--node", address))
          .close();
      try (TroupeClient client = Caller.connect(address)) {
        TroupeVolume volume = client.openVolume("home").toCompletableFuture().join();
        try (TroupeFile file = volume.create("/file").toCompletableFuture().join()) {
          file.write(ByteBuffer.wrap(Files.readAllBytes(dir.resolve("source"))), 0)
              .toCompletableFuture()
              .join();
          file.flush().toCompletableFuture().join();
        }
        String id =
            PersistenceIds.ofFile(
                new FileId(volume.id(), volume.stat("/file").toCompletableFuture().join().inode()));

        try (TroupeProcess caller =
            TroupeProcess.startProgram(Caller.class, Caller.STARTED, List.of(address))) {
          TestConditionPoller.holds(
              "the migration stalls",
              LIMIT,
              () -> mrc.output().contains(MigrationStallingPlugin.STALLED + id));
          mrc.kill();
          caller.kill();
        }
        assertThat(readBack(id).migration()).hasValue(3);

        running.add(NodeLaunchMode.TEST_JVM.startNode(data, "dir,mrc", port));
        running.add(
            TroupeProcess.start(
                MOUNTED, List.of("mount", "home", mount.toString(), "--node", address)));
        TestConditionPoller.holds(
            "both parts are on replica sets",
            LIMIT,
            () -> info().lines().filter(line -> line.startsWith("  set ")).count() == 2);
        ShellRunner.run(dir, "cmp source mnt/file");
      }
    } finally {
      TroupeProcess.closeAll(running);
    }
  }

  /** Starts the migration, and waits at its first progress report to be killed. */
  static final class Caller {
    static final String STARTED = "the caller has connected";

    private Caller() {}

    public static void main(String[] args) throws Exception {
      try (TroupeClient client = connect(args[0])) {
        TroupeVolume volume = client.openVolume("home").toCompletableFuture().join();
        System.out.println(STARTED);
        volume
            .setReplicas("/file", 3, _ -> new Semaphore(0).acquireUninterruptibly())
            .toCompletableFuture()
            .join();
      }
    }

    static TroupeClient connect(String address) throws Exception {
      return TroupeClient.connect(
          address, ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
    }
  }

  private static TroupeProcess startWith(Class<?> plugin, String readyMark, List<String> args)
      throws Exception {
    Path classes = Path.of(plugin.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<String> all = new ArrayList<>(args);
    all.add("-Dlsm-journal.durable-state.class=" + plugin.getName());
    return TroupeProcess.start(Optional.of(classes), readyMark, all);
  }

  private List<String> up() {
    List<String> args =
        new ArrayList<>(List.of("up", "--port", "0", TroupeProcess.localNodes(dir)));
    args.addAll(List.of("--mount", mount.toString(), "--data", data.toString()));
    return args;
  }

  private void syncAndKill(TroupeProcess node) {
    ShellRunner.run(mount, "mktemp -d -p . && sync .");
    node.kill();
  }

  /** Describes the file without sending a message to its entity. */
  private String info() {
    try (TroupeProcess info = TroupeProcess.start("objects", List.of("info", mount + "/file"))) {
      return info.output();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads a state from the killed node's disk through Pekko's API, without starting an entity. */
  private FileState readBack(String id) throws Exception {
    Config config =
        ConfigFactory.parseMap(
                Map.of("pekko.actor.provider", "local", "lsm-journal.directory", data + "/lsm"))
            .withFallback(
                ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty()));
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "reader", config);
    try {
      FileStateMapping.install(
          system,
          () -> {
            throw new AssertionError("nothing is written");
          },
          LIMIT);
      DurableStateStore<?> states =
          DurableStateStoreRegistry.get(system.classicSystem())
              .getDurableStateStoreFor(DurableStateStore.class, "lsm-journal.durable-state");
      return (FileState)
          states
              .getObject(id)
              .toCompletableFuture()
              .get(LIMIT.toSeconds(), TimeUnit.SECONDS)
              .value()
              .orElseThrow();
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }
  }
}

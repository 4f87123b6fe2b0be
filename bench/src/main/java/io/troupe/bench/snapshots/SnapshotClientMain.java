package io.troupe.bench.snapshots;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.bench.cluster.ConnectedClientProcess;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * A connected client inside the cluster's network, so that a snapshot can be timed without the
 * start of a JVM. Reads lines of {@code create VOLUME} or {@code clear VOLUME}, and answers each
 * with the nanoseconds that it took.
 */
@Command(name = "snapshot-client")
public final class SnapshotClientMain implements Callable<Integer> {

  @Mixin private final CommonOptions common = new CommonOptions();
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  private SnapshotClientMain() {}

  public static void main(String[] args) {
    System.exit(new CommandLine(new SnapshotClientMain()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Map<String, VolumeSnapshots> volumes = new HashMap<>();
    try (CliConnection troupe = CliConnection.connect(cluster, common.load(ConfigFactory.empty()));
        BufferedReader in =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] words = line.split(" ", -1);
        VolumeSnapshots snapshots =
            volumes.computeIfAbsent(
                words[1],
                name ->
                    troupe.client().openFileSystem(name).toCompletableFuture().join().snapshots());
        long start = System.nanoTime();
        if (words[0].equals("create")) {
          create(troupe, snapshots);
        } else {
          clear(troupe, snapshots);
        }
        System.out.println(ConnectedClientProcess.REPLY + (System.nanoTime() - start));
      }
    }
    return 0;
  }

  private static void create(CliConnection troupe, VolumeSnapshots snapshots)
      throws InterruptedException {
    SnapshotInfo taken =
        troupe
            .await(snapshots.create(UUID.randomUUID().toString(), SnapshotInfo.Origin.MANUAL))
            .orThrow();
    DataMismatchException.throwUnless(
        taken.leftOut().isEmpty(), "a snapshot has left out " + taken.leftOut());
  }

  /** Keeps the snapshot of the last backup. */
  private static void clear(CliConnection troupe, VolumeSnapshots snapshots)
      throws InterruptedException {
    for (SnapshotInfo snapshot : troupe.await(snapshots.list()).orThrow().snapshots()) {
      if (snapshot.origin() == SnapshotInfo.Origin.MANUAL) {
        troupe.await(snapshots.remove(snapshot.name())).orThrow();
      }
    }
  }
}

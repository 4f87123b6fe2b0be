package io.troupe.node.cli.snapshot;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * The arguments that all subcommands of {@code troupe snapshot} share, and their connection to the
 * volume.
 */
abstract class AbstractSnapshotCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(index = "0", paramLabel = "VOLUME", description = "name of the volume")
  String volume = "";

  @Option(names = "--json", description = "print JSON")
  boolean json;

  /** Rejects invalid arguments before the command connects. */
  void checkArguments() {}

  /** Returns the exit code. */
  abstract int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    checkArguments();
    try (CliConnection troupe =
            CliConnection.connect(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()));
        VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume))) {
      return run(troupe, fs);
    }
  }

  static SnapshotList list(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    return troupe.await(fs.snapshots().list()).orThrow();
  }

  final SnapshotInfo find(SnapshotList list, String name) {
    return list.named(name)
        .orElseThrow(
            () ->
                new CommandFailedException(
                    "volume "
                        + volume
                        + " has no snapshot "
                        + FileNameTextEncoding.escape(name)
                        + "; troupe snapshot list "
                        + volume
                        + " shows its snapshots"));
  }
}

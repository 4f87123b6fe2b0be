package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe check}: verifies the data of files in all replicas. */
@Command(
    name = "check",
    description =
        "Scrub files now: verify every replica of their data and repair damaged replicas."
            + " OSDs also do this slowly in the background. Exit status 1 if data is lost.",
    mixinStandardHelpOptions = true)
public final class ScrubCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(index = "0", paramLabel = "VOLUME", description = "name of the volume")
  private String volume = "";

  @Parameters(
      index = "1",
      paramLabel = "PATH",
      defaultValue = "/",
      description = "file or directory in the volume (default: the whole volume)")
  private String path = "/";

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connect(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      Attributes start;
      try (TroupeVolume v = troupe.await(troupe.client().openVolume(volume))) {
        start = troupe.await(v.stat(path));
      }
      VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume));
      DirectoryTreeScrubber tree =
          new DirectoryTreeScrubber(fs::readDirectory, fs::check, System.out::println);
      if (start.isDirectory()) {
        tree.scrubDirectory(start.inode(), path);
      } else {
        tree.scrubFile(start.inode(), path);
      }
      System.out.println(tree.summary());
      return tree.isIntact() ? 0 : 1;
    }
  }
}

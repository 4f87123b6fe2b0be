package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe rmvol NAME}. */
@Command(
    name = "rmvol",
    description = "Delete a volume. A volume that is not empty requires --force.",
    mixinStandardHelpOptions = true)
public final class RemoveVolumeCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "NAME", description = "name of the volume")
  private String name = "";

  @Option(names = "--force", description = "delete the volume with all its files")
  private boolean force;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connect(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      if (force) {
        troupe.await(troupe.client().removeVolume(name));
      } else {
        removeEmpty(troupe);
      }
      System.out.println("volume " + name + " removed");
    }
    return 0;
  }

  private void removeEmpty(CliConnection troupe) throws InterruptedException {
    try {
      troupe.await(troupe.client().removeEmptyVolume(name));
    } catch (FsException e) {
      if (e.errno() != Errno.ENOTEMPTY) {
        throw e;
      }
      throw new CommandFailedException(
          "volume " + name + " is not empty; --force deletes it with all its files", e);
    }
  }
}

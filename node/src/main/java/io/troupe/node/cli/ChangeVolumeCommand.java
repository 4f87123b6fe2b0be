package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.volume.MetadataDurability;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe chvol NAME}. */
@Command(
    name = "chvol",
    description = "Change a volume, also while it is in use.",
    mixinStandardHelpOptions = true)
final class ChangeVolumeCommand implements Callable<Integer> {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(paramLabel = "NAME", description = "the volume")
  private String name = "";

  @Option(
      names = "--durability",
      paramLabel = "WHEN",
      required = true,
      converter = MakeVolumeCommand.DurabilityConverter.class,
      description =
          "when its metadata are on the disk: always (before a change is acknowledged) or interval"
              + " (within troupe.mrc.sync-interval, or when an fsync asks)")
  private MetadataDurability durability = MetadataDurability.ALWAYS;

  @Override
  public Integer call() throws InterruptedException {
    try (Outside troupe =
        Outside.connect(cluster, TroupeCommand.of(parent).load(ConfigFactory.empty()))) {
      troupe.ask(() -> troupe.client().changeDurability(name, durability));
      System.out.printf(
          "volume %s has durability %s; its mounts go by that within some seconds%n",
          name, durability.name().toLowerCase(Locale.ROOT));
    }
    return 0;
  }
}

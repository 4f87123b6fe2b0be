package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.snapshot.SnapshotDirectorySetting;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe chvol NAME}. */
@Command(
    name = "chvol",
    description = "Change a volume's settings. The volume can stay in use.",
    mixinStandardHelpOptions = true)
public final class ChangeVolumeCommand implements Callable<Integer> {
  private static final Duration PARTITION_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(250);

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "NAME", description = "name of the volume")
  private String name = "";

  @Option(
      names = "--durability",
      paramLabel = "WHEN",
      converter = MakeVolumeCommand.DurabilityConverter.class,
      description =
          "when the data and sizes of closed files reach the disk: always (before they"
              + " are acknowledged) or interval (within troupe.mrc.sync-interval, or at an fsync)")
  private @Nullable MetadataDurability durability;

  @Option(
      names = "--audit",
      paramLabel = "on|off",
      description = "enable or disable the audit log, which troupe audit prints")
  private @Nullable Switch audit;

  @Option(
      names = "--snapshot-dir",
      paramLabel = "NAME|off",
      description =
          "name under which each directory shows its snapshots, starting with a dot (default: .snapshots), or off to hide them")
  private @Nullable String snapshotDirectory;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "add metadata partitions until the volume has N, at most 64; only new directories use them")
  private @Nullable Integer partitions;

  @Mixin private final TrashOption trash = new TrashOption();

  @Mixin private final VolumePolicyOptions policies = new VolumePolicyOptions();

  @Spec private CommandSpec spec = CommandSpec.create();

  enum Switch {
    ON,
    OFF
  }

  @Override
  public Integer call() throws InterruptedException {
    if (durability == null
        && audit == null
        && !trash.isGiven()
        && partitions == null
        && snapshotDirectory == null
        && policies.given().isEmpty()
        && policies.sites().isEmpty()) {
      throw new ParameterException(
          spec.commandLine(),
          "nothing to change: specify --durability, --audit, --trash, --snapshot-dir, --partitions, --sites, --placement, --replica-selection or --authorization");
    }
    if (snapshotDirectory != null) {
      changeSnapshotDirectory(snapshotDirectory);
    }
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      Optional<SiteList> sites = policies.sites();
      if (sites.isPresent()) {
        troupe.awaitWithRetry(() -> troupe.admin().changeSites(name, sites.get()));
        System.out.printf(
            "volume %s has sites %s%s%n",
            name,
            sites.get(),
            sites.get().isEmpty()
                ? ""
                : "; its metadata is moving there. New files keep their number of copies, and existing files stay where they are, until you run troupe replicas set -r");
      }
      for (Map.Entry<PolicyKind, String> policy : policies.given().entrySet()) {
        PolicyKind kind = policy.getKey();
        troupe.awaitWithRetry(() -> troupe.admin().changePolicy(name, kind, policy.getValue()));
        System.out.printf(
            "volume %s has %s policy %s%s%n",
            name,
            kind.label(),
            VolumePolicyOptions.displayName(kind, policy.getValue()),
            kind == PolicyKind.PLACEMENT
                ? "; existing files stay where they are until you run troupe replicas set -r on them"
                : "");
      }
      if (partitions != null) {
        addPartitions(troupe, partitions);
      }
      trash.apply(troupe, name).ifPresent(System.out::println);
      MetadataDurability wanted = durability;
      if (wanted != null) {
        troupe.awaitWithRetry(() -> troupe.admin().changeDurability(name, wanted));
        System.out.printf(
            "volume %s has durability %s; mounts apply it within a few seconds%n",
            name, wanted.name().toLowerCase(Locale.ROOT));
      }
      if (audit != null) {
        troupe.awaitWithRetry(() -> troupe.admin().changeAudit(name, audit == Switch.ON));
        System.out.printf(
            "volume %s %s its audit log within a few seconds%n",
            name, audit == Switch.ON ? "begins" : "ends");
      }
    }
    return 0;
  }

  private void changeSnapshotDirectory(String option) throws InterruptedException {
    boolean isOff = option.equals("off");
    if (!isOff && (option.isEmpty() || !SnapshotDirectoryNames.isValid(option))) {
      throw new ParameterException(
          spec.commandLine(),
          "--snapshot-dir needs off, or a file name that starts with a dot, such as .snap");
    }
    try (CliConnection troupe =
            CliConnection.connect(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()));
        VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(name))) {
      troupe
          .await(fs.snapshotDirectory().set(isOff ? SnapshotDirectoryNames.OFF : option))
          .orThrow();
    }
    // The next command of a script may rely on the new name in any mount.
    Thread.sleep(SnapshotDirectorySetting.VALIDITY);
    System.out.printf(
        "volume %s %s%n", name, isOff ? "hides its snapshots" : "shows its snapshots in " + option);
  }

  private void addPartitions(CliConnection troupe, int total) throws InterruptedException {
    long start = System.nanoTime();
    while (troupe.awaitWithRetry(() -> troupe.admin().addPartitions(name, total)) < total) {
      if (System.nanoTime() - start > PARTITION_TIMEOUT.toNanos()) {
        throw new CommandFailedException(
            "the new partitions are not ready yet, and the cluster keeps trying; see troupe partition list "
                + name);
      }
      Thread.sleep(POLL);
    }
    System.out.printf(
        "volume %s has %s; existing directories stay where they are%n",
        name, Pluralizer.count(total, "metadata partition"));
  }
}

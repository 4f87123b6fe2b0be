package io.troupe.node.cli.volume;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.cli.cluster.FaultToleranceSummary;
import io.troupe.node.cli.cluster.SiteLossTolerance;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.runtime.ProcessUser;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.TypeConversionException;

/** {@code troupe mkvol NAME}. */
@Command(name = "mkvol", description = "Create a volume.", mixinStandardHelpOptions = true)
public final class MakeVolumeCommand implements Callable<Integer> {
  private static final int OCTAL = 8;
  private static final long SUMMARY_REQUEST_SECONDS = 10;

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "NAME", description = "name of the volume")
  private String name = "";

  @Option(
      names = "--object-size",
      paramLabel = "SIZE",
      converter = ByteSize.ObjectSizeConverter.class,
      description =
          "object size of new files: a power of two from 4KiB to 1MiB (default:"
              + " 1MiB, or troupe.volume.object-size if set)")
  private @Nullable Integer objectSize;

  @Option(
      names = "--width",
      paramLabel = "N",
      description =
          "number of OSDs across which each new file is striped (default: 1, or troupe.volume.width if set)")
  private @Nullable Integer width;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "number of replicas of file data, 1 to 7; 2 or 3 tolerate the loss of one"
              + " OSD, but 2 need a third OSD as a tie-breaking witness (default:"
              + " troupe.volume.replicas if you set it, or else 3 with three or more hosts"
              + " and OSDs, and otherwise 1)")
  private @Nullable Integer replicas;

  @Option(
      names = "--code",
      paramLabel = "K+M",
      converter = ErasureCodeConverter.class,
      description =
          "store file data with an erasure code instead of replicas: K data shards (2 to 16)"
              + " and M parity shards (1 or 2), which tolerates the loss of M OSDs;"
              + " needs K+M OSDs, and at least 5 if M is 2")
  private @Nullable ErasureCode code;

  @Option(
      names = "--metadata-replicas",
      paramLabel = "N",
      description =
          "number of metadata servers (MRCs) that store the volume's metadata (default:"
              + " troupe.volume.metadata-replicas if you set it, or else the number of data"
              + " replicas, limited to the online MRCs and rounded to an odd number)")
  private @Nullable Integer metadataReplicas;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "number of metadata partitions, 1 to 64; the volume's directories are spread"
              + " over them, and each partition can have its own metadata server (default: 1,"
              + " or troupe.volume.partitions if set)")
  private @Nullable Integer partitions;

  @Option(
      names = "--durability",
      paramLabel = "WHEN",
      converter = DurabilityConverter.class,
      description =
          "when the data and sizes of closed files reach the disk: always (before they"
              + " are acknowledged) or interval (within troupe.mrc.sync-interval, or at an fsync)"
              + " (default: troupe.mrc.durability on the master node of the cluster registry)")
  private @Nullable MetadataDurability durability;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      defaultValue = "755",
      converter = ModeConverter.class,
      description = "permissions of the root directory, octal (default: ${DEFAULT-VALUE})")
  private int mode;

  @Option(
      names = "--uid",
      paramLabel = "UID",
      description = "owner of the root directory (default: the current user)")
  private @Nullable Integer uid;

  @Option(
      names = "--gid",
      paramLabel = "GID",
      description = "group of the root directory (default: the current group)")
  private @Nullable Integer gid;

  @Mixin private final TrashOption trash = new TrashOption();

  @Mixin private final VolumePolicyOptions policies = new VolumePolicyOptions();

  @Override
  public Integer call() throws InterruptedException {
    if (code != null && replicas != null) {
      throw new CommandFailedException("give either --replicas or --code, not both");
    }
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    ProcessUser user = ProcessUser.current();
    VolumePolicy policy;
    try {
      policy =
          new VolumePolicy(
              new StripingPolicy(
                  objectSize != null
                      ? objectSize
                      : Math.toIntExact(config.getBytes("troupe.volume.object-size")),
                  width != null ? width : config.getInt("troupe.volume.width")),
              mode,
              uid != null ? uid : user.uid(),
              gid != null ? gid : user.gid());
      if (replicas != null) {
        policy = policy.withReplicas(replicas);
      }
      if (durability != null) {
        policy = policy.with(durability);
      }
    } catch (IllegalArgumentException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()), e);
    }
    int parts = partitions != null ? partitions : config.getInt("troupe.volume.partitions");
    try (CliConnection troupe = CliConnection.connectAdmin(cluster, config)) {
      OptionalInt metadata =
          metadataReplicas != null ? OptionalInt.of(metadataReplicas) : OptionalInt.empty();
      RegisteredVolume v =
          troupe
              .await(
                  code != null
                      ? troupe
                          .admin()
                          .createVolume(name, policy, code, metadata, parts, policies.names())
                      : troupe
                          .admin()
                          .createVolume(name, policy, metadata, parts, policies.names()))
              .internal();
      Redundancy redundancy =
          code != null ? Redundancy.of(code) : new Redundancy(v.policy().replicas());
      System.out.println(describe(v, redundancy));
      trash.apply(troupe, name).ifPresent(System.err::println);
      System.err.println(faultTolerance(troupe, v, redundancy)); // scripts parse standard output
    }
    return 0;
  }

  /** Describes the new volume, distinguishing metadata replicas from data replicas. */
  static String describe(RegisteredVolume v, Redundancy redundancy) {
    return "volume %s  object size %s, width %d, %s of content, metadata in %s on %s"
        .formatted(
            v.name(),
            ByteSize.format(v.policy().striping().objectSizeBytes()),
            v.policy().striping().width(),
            redundancy,
            Pluralizer.count(v.partitions().size(), "partition"),
            Pluralizer.count(v.members().size(), "MRC"));
  }

  /** The volume exists, so a DIR that fails now must neither fail nor stall the command. */
  private static String faultTolerance(
      CliConnection troupe, RegisteredVolume volume, Redundancy redundancy)
      throws InterruptedException {
    try {
      ClusterView view =
          CliConnection.awaitWithRetry(troupe.admin()::clusterView, SUMMARY_REQUEST_SECONDS);
      ClusterPolicies policies =
          CliConnection.awaitWithRetry(troupe.admin()::policies, SUMMARY_REQUEST_SECONDS);
      return FaultToleranceSummary.of(volume, redundancy, view)
          + (policies.siteNames().size() < 2
              ? ""
              : System.lineSeparator()
                  + "This volume "
                  + SiteLossTolerance.ofEmpty(view, policies, volume, redundancy).text());
    } catch (FsException | CommandFailedException | IllegalStateException e) {
      return "The DIR did not report where the replicas are: see troupe status";
    }
  }

  /** Accepts the same values as the configuration. */
  static final class DurabilityConverter implements ITypeConverter<MetadataDurability> {
    @Override
    public MetadataDurability convert(String text) {
      try {
        return MetadataDurability.valueOf(text.toUpperCase(Locale.ROOT));
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException("must be always or interval, not " + text);
      }
    }
  }

  /** Parses an octal mode, as chmod(1) does. */
  static final class ModeConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      if (!text.matches("[0-7]{1,4}")) {
        throw new TypeConversionException("must be octal, such as 755, not " + text);
      }
      return Integer.parseInt(text, OCTAL);
    }
  }
}

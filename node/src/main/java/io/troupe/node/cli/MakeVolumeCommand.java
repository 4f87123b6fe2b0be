package io.troupe.node.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.runtime.ProcessUser;
import java.util.Locale;
import java.util.Optional;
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
@Command(name = "mkvol", description = "Make a volume.", mixinStandardHelpOptions = true)
final class MakeVolumeCommand implements Callable<Integer> {
  private static final int OCTAL = 8;

  @ParentCommand private @Nullable TroupeCommand parent;
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(paramLabel = "NAME", description = "its name")
  private String name = "";

  @Option(
      names = "--object-size",
      paramLabel = "SIZE",
      converter = ByteSize.Converter.class,
      description =
          "of new files: a power of two from 4KiB to 1MiB (default: troupe.volume.object-size)")
  private @Nullable Integer objectSize;

  @Option(
      names = "--width",
      paramLabel = "N",
      description = "over how many OSDs new files are striped (default: troupe.volume.width)")
  private @Nullable Integer width;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "on how many OSDs the content of new files is kept, 1 to 7; of 2 both have to be there, 3"
              + " can lose one (default: troupe.volume.replicas)")
  private @Nullable Integer replicas;

  @Option(
      names = "--metadata-replicas",
      paramLabel = "N",
      description =
          "on how many MRCs its metadata are kept (default: troupe.volume.metadata-replicas)")
  private @Nullable Integer metadataReplicas;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "over how many partitions its directories are spread, each of which may be served by"
              + " another MRC: 1 to 64 (default: troupe.volume.partitions)")
  private @Nullable Integer partitions;

  @Option(
      names = "--durability",
      paramLabel = "WHEN",
      converter = DurabilityConverter.class,
      description =
          "when its metadata are on the disk: always (before a change is acknowledged) or interval"
              + " (within troupe.mrc.sync-interval, or when an fsync asks; default:"
              + " troupe.mrc.durability of the node that serves the directory)")
  private @Nullable MetadataDurability durability;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      defaultValue = "755",
      converter = ModeConverter.class,
      description = "permissions of the root directory, octal (default: ${DEFAULT-VALUE})")
  private int mode;

  @Option(names = "--uid", description = "owner of the root directory (default: the current user)")
  private @Nullable Integer uid;

  @Option(names = "--gid", description = "group of the root directory (default: the current group)")
  private @Nullable Integer gid;

  @Override
  public Integer call() throws InterruptedException {
    Config config = TroupeCommand.of(parent).load(ConfigFactory.empty());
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
                  gid != null ? gid : user.gid())
              .withReplicas(replicas != null ? replicas : config.getInt("troupe.volume.replicas"));
      if (durability != null) {
        policy = policy.with(durability);
      }
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(String.valueOf(e.getMessage()), e);
    }
    int metadata =
        metadataReplicas != null
            ? metadataReplicas
            : config.getInt("troupe.volume.metadata-replicas");
    int parts = partitions != null ? partitions : config.getInt("troupe.volume.partitions");
    try (Outside troupe = Outside.connectAdmin(cluster, config)) {
      VolumeRecord v = troupe.await(troupe.admin().createVolume(name, policy, metadata, parts));
      System.out.println(made(v));
      warning(policy.replicas()).ifPresent(System.err::println);
    }
    return 0;
  }

  /** What was made, so that nobody takes copies of the metadata for copies of the content. */
  static String made(VolumeRecord v) {
    return "volume %s  object size %s, width %d, %s of content, metadata in %s on %s"
        .formatted(
            v.name(),
            ByteSize.show(v.policy().striping().objectSizeBytes()),
            v.policy().striping().width(),
            v.policy().replicas() == 1 ? "1 copy" : v.policy().replicas() + " copies",
            Words.count(v.partitions().size(), "partition"),
            Words.count(v.members().size(), "MRC"));
  }

  /** Who asks for one copy more mostly wants to be able to lose one. */
  static Optional<String> warning(int copies) {
    return copies == 2
        ? Optional.of(
            "with 2 copies both OSDs have to be there: the loss of one puts content out of reach"
                + " for good, though the other has it. 3 copies can lose one")
        : Optional.empty();
  }

  /** As the configuration has it. */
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

  /** As chmod(1) has them, of digits. */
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

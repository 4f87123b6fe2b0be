package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe quota set}. */
@Command(
    name = "set",
    description =
        "Set the quota of a volume, a directory, or a user or group in a volume. Once a"
            + " directory has had a quota, files cannot be renamed or linked into or out of"
            + " it, so mv copies them.",
    mixinStandardHelpOptions = true)
public final class QuotaSetCommand implements Callable<Integer> {
  private static final long LOOKUP_SECONDS = 10;

  @ParentCommand private @Nullable QuotaListCommand parent;
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = VolumePath.LABEL,
      description = "the volume or directory to limit, or a path in a mount (/PATH or ./PATH)")
  private String place = "";

  @Option(
      names = "--user",
      paramLabel = "USER",
      description =
          "limit the files of this user: a uid of the cluster, or a user name known on this"
              + " machine")
  private @Nullable String user;

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description =
          "limit the files of this group: a gid of the cluster, or a group name known on"
              + " this machine")
  private @Nullable String group;

  @Option(
      names = "--bytes",
      paramLabel = "SIZE",
      converter = ByteSize.LongConverter.class,
      description =
          "maximum total size of the files, such as 100GiB; 0 for no limit (default: unchanged)")
  private @Nullable Long bytes;

  @Option(
      names = "--files",
      paramLabel = "NUMBER",
      description = "maximum number of inodes; 0 for no limit (default: unchanged)")
  private @Nullable Long files;

  @Override
  public Integer call() throws IOException, InterruptedException {
    boolean isLocal = place.matches("\\.{1,2}|\\.{0,2}/.*");
    Optional<PathInMountedVolume> mounted =
        isLocal ? Optional.of(PathInMountedVolume.of(Path.of(place))) : Optional.empty();
    VolumePath named =
        mounted
            .map(m -> new VolumePath(m.mount().volume(), m.inVolume()))
            .orElseGet(() -> VolumePath.parse(place));
    if ((bytes == null && files == null)
        || (bytes != null && bytes < 0)
        || (files != null && files < 0)) {
      throw new ParameterException(
          spec.commandLine(), "specify a limit of 0 or more with --bytes or --files");
    }
    if (Stream.of(user != null, group != null, !named.path().equals("/")).filter(is -> is).count()
        > 1) {
      throw new ParameterException(
          spec.commandLine(), "specify only one of a directory, --user and --group");
    }
    Optional<Account> owner = owner();
    try (CliConnection troupe =
            CliConnection.connect(
                mounted.map(cluster()::orThatOf).orElseGet(this::cluster),
                QuotaListCommand.of(parent).load(ConfigFactory.empty()));
        TroupeVolume volume = named.open(troupe)) {
      if (mounted.isPresent()) {
        var unused = mounted.get().verifyAndStat(troupe, volume);
      }
      long directory = named.directory(troupe, volume);
      Account account =
          owner.orElse(
              directory == FileId.ROOT_INODE ? Account.VOLUME : Account.ofDirectory(directory));
      Amount before = find(volume, account).limit();
      volume
          .quotas()
          .set(
              account,
              new Amount(
                  bytes == null ? before.bytes() : bytes, files == null ? before.files() : files));
      printQuota(owner.map(o -> o + " in ").orElse("") + named, find(volume, account));
    }
    return 0;
  }

  /** Falls back to the {@code --node} option of {@code troupe quota}, given before {@code set}. */
  public ClusterAddressOptions cluster() {
    return spec.commandLine().getParseResult().hasMatchedOption("--node")
        ? cluster
        : Objects.requireNonNull(parent).cluster;
  }

  private static Quota find(TroupeVolume volume, Account account) {
    return volume.quotas().list().stream()
        .filter(q -> q.account().equals(account))
        .findAny()
        .orElse(new Quota(account, Amount.NONE, Amount.NONE));
  }

  private static void printQuota(String label, Quota q) {
    if (q.limit().isNone()) {
      System.out.println(label + " has no quota");
      return;
    }
    System.out.printf(
        "%s has %s%s, and %d%s %s%n",
        label,
        ByteSize.format(q.used().bytes()),
        q.limit().bytes() == 0 ? "" : " of " + ByteSize.format(q.limit().bytes()),
        q.used().files(),
        q.limit().files() == 0 ? "" : " of " + q.limit().files(),
        q.limit().files() == 0 && q.used().files() == 1 ? "file" : "files");
  }

  private Optional<Account> owner() throws IOException, InterruptedException {
    if (user != null) {
      return Optional.of(Account.ofUser(resolveId("passwd", user)));
    }
    return group == null
        ? Optional.empty()
        : Optional.of(Account.ofGroup(resolveId("group", group)));
  }

  private static int resolveId(String database, String name)
      throws IOException, InterruptedException {
    if (name.matches("[0-9]{1,10}") && Long.parseLong(name) < 0xffff_ffffL) {
      return Integer.parseUnsignedInt(name);
    }
    Process getent =
        new ProcessBuilder("getent", "--", database, name)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    var unused =
        getent
            .onExit()
            .orTimeout(LOOKUP_SECONDS, TimeUnit.SECONDS)
            .whenComplete((ended, late) -> getent.toHandle().destroy());
    String[] fields =
        new String(getent.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split(":", -1);
    if (getent.waitFor() != 0 || fields.length < 3 || !fields[0].equals(name)) {
      throw new CommandFailedException(
          "this machine has no "
              + (database.equals("group") ? "group " : "user ")
              + name
              + "; specify the numeric id");
    }
    return Integer.parseUnsignedInt(fields[2]);
  }
}

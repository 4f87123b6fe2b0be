package io.troupe.node.cli.tree;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.permission.UserIdentity;
import io.troupe.actors.trash.TrashUsage;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.runtime.ProcessUser;
import io.troupe.s3.store.UploadDirectory;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The arguments and the connection that the subcommands of {@code troupe trash} share. */
abstract class AbstractTrashCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "PATH", description = TreeArgument.DESCRIPTION + "; it need not exist")
  private String path = "";

  @Option(names = "--json", description = "print JSON")
  boolean json;

  final PathProblems problems = new PathProblems();

  @Override
  public final Integer call() throws IOException, InterruptedException {
    TreeArgument target = TreeArgument.parse(path);
    try (CliConnection troupe =
        CliConnection.connectAdmin(
            target.cluster(cluster), CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      run(target.open(troupe), target);
    }
    return problems.exitCode();
  }

  abstract void run(VolumeAdmin volume, TreeArgument target);

  /** Omits the working files of S3 uploads, which would otherwise count as the last removal. */
  static TrashWalk walk(VolumeAdmin volume, TreeArgument target, boolean skipsLiveTarget) {
    return new TrashWalk(volume, target, user(target), skipsLiveTarget, UploadDirectory::matches);
  }

  static TrashWalk walkAll(VolumeAdmin volume, TreeArgument target) {
    return new TrashWalk(volume, target, user(target), false, _ -> false);
  }

  /**
   * The servers show what the key's users own. A path in a mount narrows that to the calling user,
   * because a mount's key often stands for all users of its machine.
   */
  private static Optional<UserIdentity> user(TreeArgument target) {
    int uid = ProcessUser.current().uid();
    return target.mounted().map(_ -> new UserIdentity("caller", other -> other == uid, _ -> false));
  }

  /** Says why a walk may have found nothing. */
  static String nothingFound(VolumeAdmin volume, TreeArgument target) {
    boolean isOff =
        DirectoryTasks.await(volume.trashUsage(volume.rootPartition()))
                instanceof Result.Ok<TrashUsage>(TrashUsage usage)
            && usage.retention().isZero();
    return isOff
        ? "volume %1$s has no trash; to keep future removals: troupe chvol %1$s --trash 1d"
            .formatted(target.volume())
        : "the trash has nothing of yours at or below " + FileNameTextEncoding.quote(target.text());
  }
}

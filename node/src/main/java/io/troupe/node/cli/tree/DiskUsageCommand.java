package io.troupe.node.cli.tree;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.gateway.admin.VolumeAdmin;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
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

/** {@code troupe du PATH}. */
@Command(
    name = "du",
    description =
        "Show what takes the space below a directory: the size of its files, their disk space with"
            + " all copies, and their number. Exit status 1 if a part could not be read.",
    mixinStandardHelpOptions = true)
public final class DiskUsageCommand implements Callable<Integer> {
  private static final String FORMAT = "%10s %10s %11s %9s  %s%n";

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "PATH", description = TreeArgument.DESCRIPTION)
  private String path = "";

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "also list the directories up to N levels below (default: ${DEFAULT-VALUE})")
  private int depth = 1;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (depth < 0) {
      throw new ParameterException(spec.commandLine(), "--depth must be 0 or more");
    }
    TreeArgument tree = TreeArgument.parse(path);

    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    PathProblems problems = new PathProblems();
    DiskUsageWalk.Totals totals;
    try (CliConnection troupe = CliConnection.connectAdmin(tree.cluster(cluster), config);
        ProgressBar bar = ProgressBar.start("counting", "file", json)) {
      VolumeAdmin volume = tree.open(troupe);
      Result<Long> inode = TreeArgument.resolve(volume, tree.names());
      if (inode instanceof Result.Failed<Long> f) {
        problems.add(tree.text(), f);
        return problems.exitCode();
      }
      ClusterView view = troupe.await(troupe.admin().clusterView());
      totals =
          new DiskUsageWalk(volume, view, depth, bar.progress(), problems)
              .run(troupe.await(volume.describe(inode.orThrow())).orThrow(), tree.text());
    }
    if (json) {
      System.out.println(JsonOutput.of(inOrder(totals).map(DiskUsageCommand::json).toList()));
    } else {
      System.out.printf(FORMAT, "SIZE", "ON DISK", "FILES", "DIRS", "PATH");
      inOrder(totals).forEach(DiskUsageCommand::print);
    }
    return problems.exitCode();
  }

  /** Each directory precedes its subdirectories, of which the largest comes first. */
  private static Stream<DiskUsageWalk.Totals> inOrder(DiskUsageWalk.Totals top) {
    return Stream.concat(
        Stream.of(top),
        top.children.stream()
            .sorted(
                Comparator.comparingLong((DiskUsageWalk.Totals t) -> -t.diskBytes.sum())
                    .thenComparing(t -> t.path))
            .flatMap(DiskUsageCommand::inOrder));
  }

  private static void print(DiskUsageWalk.Totals t) {
    System.out.printf(
        FORMAT,
        ByteSize.format(t.sizeBytes.sum()),
        ByteSize.format(t.diskBytes.sum()),
        t.files.sum(),
        t.directories.sum(),
        FileNameTextEncoding.escape(t.path));
  }

  private static Map<String, Object> json(DiskUsageWalk.Totals t) {
    Map<String, Object> all = new LinkedHashMap<>();
    JsonOutput.putPath(all, "path", t.path);
    all.put("depth", t.depth);
    all.put("sizeBytes", t.sizeBytes.sum());
    all.put("diskBytes", t.diskBytes.sum());
    all.put("files", t.files.sum());
    all.put("directories", t.directories.sum());
    return all;
  }
}

package io.troupe.node.cli.plugins;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.policy.PolicyStatus;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.login.NodePlugins;
import io.troupe.node.plugins.PluginDirectory;
import io.troupe.node.plugins.PluginException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe plugins check}. */
@Command(
    name = "check",
    description =
        "Compile and load the plug-ins in a directory as a node would, and report each mistake with its file and line. Needs no node, but runs the plug-ins' startup code.",
    mixinStandardHelpOptions = true)
final class PluginCheckCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Parameters(paramLabel = "DIR", description = "directory with .java files and jars")
  private Path directory = Path.of("");

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    List<PolicyStatus> plugins = List.of();
    List<String> problems = List.of();
    try {
      plugins =
          NodePlugins.load(
                  List.of(PluginDirectory.scan(directory, PluginDirectory.processUid())), config)
              .registry()
              .list()
              .stream()
              .filter(plugin -> !plugin.isBuiltIn())
              .toList();
    } catch (PluginException e) {
      problems = e.problems();
    }
    if (json) {
      System.out.println(
          JsonOutput.of(
              Map.of(
                  "plugins",
                  plugins.stream().map(PluginTable::json).toList(),
                  "problems",
                  problems)));
    } else if (!problems.isEmpty()) {
      problems.forEach(System.err::println);
    } else if (plugins.isEmpty()) {
      System.out.println(
          directory + " has no plug-ins. A jar must list its plug-ins in META-INF/services.");
    } else {
      System.out.print(
          PluginTable.format(
              Stream.concat(Stream.of(PluginTable.HEADER), plugins.stream().map(PluginTable::cells))
                  .toList()));
    }
    return problems.isEmpty() ? 0 : 1;
  }
}

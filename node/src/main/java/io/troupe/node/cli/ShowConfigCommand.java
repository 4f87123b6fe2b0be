package io.troupe.node.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.config.SettingOrigin;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe config}: shows the effective settings and their sources. */
@Command(
    name = "config",
    description =
        "Show the effective settings, including --config and -D, and where each one is set.",
    mixinStandardHelpOptions = true)
final class ShowConfigCommand implements Callable<Integer> {
  private static final String ROOT = "troupe";

  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Parameters(
      paramLabel = "KEY",
      arity = "0..1",
      description = "show only this setting or section, such as troupe.node")
  private String key = ROOT;

  @Option(names = "--changed", description = "show only settings that override a default")
  private boolean changed;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() {
    Map<String, ConfigValue> found = new TreeMap<>();
    Config all = CommonOptions.of(parent).load(ConfigFactory.empty());
    for (Map.Entry<String, ConfigValue> e : all.getConfig(ROOT).entrySet()) {
      String name = ROOT + "." + e.getKey();
      if (name.equals(key) || name.startsWith(key + ".")) {
        found.put(name, e.getValue());
      }
    }
    if (found.isEmpty()) {
      throw new CommandFailedException(
          "unknown setting " + key + "; troupe config lists all settings");
    }
    if (changed) {
      found.values().removeIf(SettingOrigin::isDefault);
    }
    if (json) {
      System.out.println(
          JsonOutput.of(
              found.entrySet().stream()
                  .collect(
                      Collectors.toMap(
                          Map.Entry::getKey,
                          e ->
                              Map.of(
                                  "value",
                                  e.getValue().unwrapped(),
                                  "source",
                                  SettingOrigin.of(e.getValue()))))));
    } else {
      found.forEach(
          (name, v) -> System.out.printf("%-56s  %s%n", line(name, v), SettingOrigin.of(v)));
    }
    return 0;
  }

  /** Formats a setting in the syntax of a configuration file. */
  private static String line(String name, ConfigValue value) {
    String text = String.valueOf(value.unwrapped());
    boolean plain = text.matches("[A-Za-z0-9][A-Za-z0-9.-]*");
    return name + " = " + (plain ? text : value.render(ConfigRenderOptions.concise()));
  }
}

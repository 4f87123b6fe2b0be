package io.troupe.node.cli.top;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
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

/** {@code troupe top [MOUNT]}. */
@Command(
    name = "top",
    description =
        "Show the busiest nodes, volumes, clients and files of the last three seconds. For a mount,"
            + " show its calls by operation and process, and its slowest requests. Ctrl-C stops it.",
    mixinStandardHelpOptions = true)
public final class TopCommand implements Callable<Integer> {
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration PATH_TIME_LIMIT = Duration.ofSeconds(1);
  private static final String CLEAR_SCREEN = "\033[H\033[J";

  /** All tables then fit a small terminal. */
  private static final int ROWS_OF_EACH = 5;

  private static final int ROWS_OF_ONE = 20;

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "MOUNT", arity = "0..1", description = "a mount on this machine")
  private @Nullable Path mount;

  @Option(
      names = "--by",
      paramLabel = "node|volume|client|file",
      description = "show only this table")
  private @Nullable Subject by;

  @Option(
      names = "--rows",
      paramLabel = "N",
      description = "rows of each table (default: 5, or 20 with --by or --json)")
  private @Nullable Integer rows;

  @Option(names = "--once", description = "print once and exit")
  private boolean once;

  @Option(names = "--json", description = "print JSON, one line each time")
  private boolean json;

  enum Subject {
    NODE,
    VOLUME,
    CLIENT,
    FILE
  }

  /** The output of one round. */
  interface Screen {
    Map<String, Object> json(int maxRows);

    String text(int maxRows);
  }

  private interface Source {
    Screen read() throws IOException, InterruptedException;
  }

  private record ClusterScreen(ClusterActivity activity, List<LoadTable> tables) implements Screen {
    @Override
    public Map<String, Object> json(int maxRows) {
      Map<String, Object> all = new LinkedHashMap<>(activity.totalsJson());
      tables.forEach(table -> all.put(table.key(), table.json(maxRows)));
      all.put("unanswered", activity.unanswered());
      return all;
    }

    @Override
    public String text(int maxRows) {
      return tables.stream()
              .map(t -> t.text(maxRows))
              .collect(Collectors.joining(System.lineSeparator()))
          + (activity.unanswered().isEmpty()
              ? ""
              : "%n! the figures lack %s that did not answer, such as %s%n"
                  .formatted(
                      Pluralizer.count(activity.unanswered().size(), "node"),
                      activity.unanswered().getFirst()));
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (maxRows() < 1) {
      throw new ParameterException(spec.commandLine(), "--rows must be 1 or more");
    }
    if (mount != null) {
      if (by != null) {
        throw new ParameterException(
            spec.commandLine(), "--by applies to a cluster, not to a mount");
      }
      Path directory = PathInMountedVolume.of(mount).mount().directory();
      show(() -> MountScreen.read(directory));
      return 0;
    }
    try (CliConnection troupe =
            CliConnection.connectAdmin(
                cluster, CommonOptions.of(parent).load(ConfigFactory.empty()));
        FilePathCache paths = new FilePathCache(troupe, once)) {
      AtomicReference<ClusterView> view =
          new AtomicReference<>(troupe.awaitWithRetry(troupe.admin()::clusterView));
      show(
          () -> {
            // The nodes answer even while the DIR does not.
            var unused = troupe.admin().clusterView().thenAccept(view::set);
            return readCluster(troupe, Objects.requireNonNull(view.get()), paths);
          });
    }
    return 0;
  }

  private int maxRows() {
    return rows != null ? rows : by != null || json ? ROWS_OF_ONE : ROWS_OF_EACH;
  }

  private Screen readCluster(CliConnection troupe, ClusterView view, FilePathCache paths) {
    paths.nextRound();
    ClusterActivity activity = ClusterActivity.fetch(troupe.admin(), view);
    Deadline deadline = Deadline.after(PATH_TIME_LIMIT);
    return new ClusterScreen(
        activity,
        Stream.of(Subject.values())
            .filter(subject -> by == null || subject == by)
            .map(
                subject ->
                    switch (subject) {
                      case NODE -> activity.nodes();
                      case VOLUME -> activity.volumes();
                      case CLIENT -> activity.clients();
                      case FILE -> activity.files(maxRows(), f -> paths.pathOf(view, f, deadline));
                    })
            .toList());
  }

  /** Repeats until the process is stopped, or the reader of its output has left. */
  private void show(Source source) throws IOException, InterruptedException {
    boolean redraws =
        !once && Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    while (true) {
      Screen screen = source.read();
      if (json) {
        System.out.println(JsonOutput.of(screen.json(maxRows())));
      } else {
        System.out.print((redraws ? CLEAR_SCREEN : "") + screen.text(maxRows()));
      }
      if (once || System.out.checkError()) {
        return;
      }
      if (!json && !redraws) {
        System.out.println();
      }
      Thread.sleep(INTERVAL);
    }
  }
}

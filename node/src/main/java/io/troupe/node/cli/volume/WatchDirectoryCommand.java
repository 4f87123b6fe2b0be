package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.gateway.client.TroupeWatch;
import io.troupe.gateway.watch.FileChange;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.connection.PathInMountedVolume;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe watch PATH}. */
@Command(
    name = "watch",
    description =
        "Print the changes that any client makes below a directory, one per line, until"
            + " Ctrl-C.",
    mixinStandardHelpOptions = true)
public final class WatchDirectoryCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "PATH", description = "directory in a mounted volume")
  private Path path = Path.of("");

  @Option(
      names = "--since",
      paramLabel = "CURSOR",
      description =
          "resume after the change with this cursor, the position that is printed with each change"
              + " (default: start now)")
  private @Nullable String since;

  @Option(names = "--json", description = "print one JSON object per change")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    PathInMountedVolume mounted = PathInMountedVolume.of(path);
    if (!Files.isDirectory(mounted.real())) {
      throw new CommandFailedException(path + " is not a directory; watch its parent directory");
    }
    try (CliConnection troupe =
            CliConnection.connect(
                cluster.orThatOf(mounted), CommonOptions.of(parent).load(ConfigFactory.empty()));
        TroupeVolume volume = troupe.await(troupe.client().openVolume(mounted.mount().volume()))) {
      var unused = mounted.verifyAndStat(troupe, volume);
      try (TroupeWatch watch =
          await(
              since == null
                  ? volume.watch(mounted.inVolume())
                  : volume.watch(mounted.inVolume(), since))) {
        System.err.printf("Watching %s from %s%n", path, watch.cursor());
        while (!System.out.checkError()) { // until the reader closes the pipe
          await(watch.nextExact())
              .forEach(change -> System.out.println(json ? json(change) : line(change)));
        }
      }
    }
    return 0;
  }

  /** Waits without a timeout. */
  private static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException r ? r : new IllegalStateException(e);
    }
  }

  private static String kind(FileChange change) {
    return change.kind().name().toLowerCase(Locale.ROOT);
  }

  /** Joins strings, because {@link Path} accepts only characters that the locale can encode. */
  private String resolve(String name) {
    return name.isEmpty() ? path.toString() : path + "/" + name;
  }

  /** Scripts rely on backslashes staying as they are in a path that is valid UTF-8. */
  private static String printable(String path) {
    return FileNameTextEncoding.replaceInvalid(path).equals(path)
        ? path.replaceAll("\\p{Cntrl}", "?")
        : FileNameTextEncoding.escape(path);
  }

  String line(FileChange change) {
    String names =
        change.from().map(from -> printable(resolve(from)) + " -> ").orElse("")
            + printable(resolve(change.path()));
    return "%s %-10s %s".formatted(change.cursor(), kind(change), names);
  }

  String json(FileChange change) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("kind", kind(change));
    JsonOutput.putPath(all, "path", resolve(change.path()));
    change.from().ifPresent(from -> JsonOutput.putPath(all, "from", resolve(from)));
    // For compatibility, these two fields have one U+FFFD per invalid sequence, not one per byte.
    FileChange valid = change.withValidPaths();
    all.put("path", resolve(valid.path()));
    valid.from().ifPresent(from -> all.put("from", resolve(from)));
    all.put("inode", change.inode());
    all.put("time", change.time().toString());
    all.put("cursor", change.cursor());
    return JsonOutput.of(all);
  }
}

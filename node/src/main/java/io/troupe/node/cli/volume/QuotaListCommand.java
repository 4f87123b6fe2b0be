package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.JsonOutput;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe quota}: lists quotas and their usage. */
@Command(
    name = "quota",
    description = "List the quotas of volumes, directories, users and groups, with their usage.",
    mixinStandardHelpOptions = true,
    subcommands = QuotaSetCommand.class)
public final class QuotaListCommand implements Callable<Integer> {
  private static final String ROW = "%-10s %10s %10s %10s %10s  %s%n";

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      paramLabel = "VOLUME",
      arity = "0..1",
      description = "name of the volume (default: all volumes)")
  private @Nullable String volume;

  @Option(
      names = "--all",
      description = "also list users and groups without a limit, in volumes that have quotas")
  private boolean all;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  private record Row(String volume, String name, Quota quota) {
    String kind() {
      return quota.account().kind().name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns the common options for a subcommand of this command. */
  static CommonOptions of(@Nullable QuotaListCommand quota) {
    return CommonOptions.of(quota == null ? null : quota.parent);
  }

  @Override
  public Integer call() throws InterruptedException {
    List<Row> rows = new ArrayList<>();
    try (CliConnection troupe =
        CliConnection.connect(cluster, of(this).load(ConfigFactory.empty()))) {
      List<String> names =
          volume != null
              ? List.of(volume)
              : troupe.awaitWithRetry(troupe.client()::clusterView).volumes().stream()
                  .filter(v -> v.state() == VolumeRecord.State.ACTIVE)
                  .map(RegisteredVolume::name)
                  .sorted()
                  .toList();
      for (String name : names) {
        try (VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(name))) {
          add(rows, name, fs);
        }
      }
    }
    if (json) {
      System.out.println(JsonOutput.of(rows.stream().map(QuotaListCommand::toJson).toList()));
      return 0;
    }
    System.out.printf(ROW, "OF", "BYTES", "LIMIT", "FILES", "LIMIT", "NAME");
    for (Row r : rows) {
      Amount limit = r.quota().limit();
      Amount used = r.quota().used();
      System.out.printf(
          ROW,
          r.kind(),
          ByteSize.format(used.bytes()),
          limit.bytes() == 0 ? "-" : ByteSize.format(limit.bytes()),
          used.files(),
          limit.files() == 0 ? "-" : Long.toString(limit.files()),
          r.volume() + (r.name().isEmpty() ? "" : ":" + FileNameTextEncoding.escape(r.name())));
    }
    return 0;
  }

  private void add(List<Row> rows, String name, VolumeFileSystem fs) throws InterruptedException {
    for (Quota q : fs.quotas().list()) {
      if (all || !q.limit().isNone()) {
        Optional<String> label =
            switch (q.account().kind()) {
              case VOLUME -> Optional.of("");
              case DIRECTORY -> pathOf(fs, q.account().id());
              case USER, GROUP -> Optional.of(Long.toString(q.account().id()));
            };
        label.ifPresent(w -> rows.add(new Row(name, w, q)));
      }
    }
  }

  /** Returns the directory's path, or empty if it was removed. */
  private static Optional<String> pathOf(VolumeFileSystem fs, long directory)
      throws InterruptedException {
    Deque<String> names = new ArrayDeque<>();
    for (long at = directory; at != FileId.ROOT_INODE; ) {
      Result<Attributes> above = DirectoryTreeWalker.await(fs.lookup(at, Name.of("..")));
      if (above instanceof Result.Failed<Attributes> f && DirectoryTreeWalker.isGone(f)) {
        return Optional.empty();
      }
      names.push(nameOf(fs, above.orThrow().inode(), at));
      at = above.orThrow().inode();
    }
    return Optional.of("/" + String.join("/", names));
  }

  private static String nameOf(VolumeFileSystem fs, long parent, long inode)
      throws InterruptedException {
    for (long after = 0; ; ) {
      DirectoryPage page =
          DirectoryTreeWalker.await(
                  fs.readDirectory(parent, after, DirectoryTreeWalker.PAGE_ENTRIES))
              .orThrow();
      Optional<DirectoryEntry> found =
          page.entries().stream().filter(e -> e.attributes().inode() == inode).findAny();
      if (found.isPresent() || page.last()) {
        return found.map(e -> FileNameTextEncoding.decode(e.name().bytes())).orElse("#" + inode);
      }
      after = page.next();
    }
  }

  private static Map<String, Object> toJson(Row r) {
    Quota q = r.quota();
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("volume", r.volume());
    row.put("of", r.kind());
    JsonOutput.putPath(row, "name", r.name());
    row.put("bytes", q.used().bytes());
    row.put("limitBytes", q.limit().bytes());
    row.put("files", q.used().files());
    row.put("limitFiles", q.limit().files());
    return row;
  }
}

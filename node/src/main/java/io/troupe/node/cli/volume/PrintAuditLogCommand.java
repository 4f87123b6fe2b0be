package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe audit VOLUME}. */
@Command(
    name = "audit",
    description =
        "Print a volume's audit log: who did what to which file. Enable the log with"
            + " troupe chvol --audit on.",
    mixinStandardHelpOptions = true)
public final class PrintAuditLogCommand implements Callable<Integer> {
  private static final Duration POLL = Duration.ofMillis(500);

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "VOLUME", description = "name of the volume")
  private String volume = "";

  @Option(
      names = "--since",
      paramLabel = "CURSOR",
      description =
          "resume after the entry with this cursor; --json prints a cursor with each entry")
  private @Nullable String since;

  @Option(names = "--follow", description = "keep running and print new entries as they arrive")
  private boolean follows;

  @Option(
      names = "--numbers",
      description =
          "print inode numbers for entries without a recorded path, instead of"
              + " searching the volume for the path")
  private boolean numbers;

  @Option(names = "--json", description = "print one JSON object per entry")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
            CliConnection.connect(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()));
        VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume))) {
      RegisteredVolume record =
          troupe
              .awaitWithRetry(troupe.client()::clusterView)
              .volume(fs.volume())
              .orElseThrow(() -> new CommandFailedException("no volume " + volume));
      if (!record.policy().features().contains(VolumeFeature.AUDIT)) {
        System.err.printf(
            "troupe: the audit log of volume %1$s is off; enable it with troupe chvol %1$s"
                + " --audit on%n",
            volume);
      }
      MergingAuditLogReader reader =
          new MergingAuditLogReader(
              record.partitions().size(),
              (partition, from) -> DirectoryTreeWalker.await(fs.audit(partition, from)).orThrow(),
              lost ->
                  System.err.printf(
                      "troupe: %d older entries were dropped because the audit log reached its size limit%n",
                      lost));
      Optional.ofNullable(since).ifPresent(reader::seek);
      show(
          troupe,
          reader,
          new AuditPathResolver(
              numbers ? inode -> Optional.empty() : AuditPathResolver.byTreeWalk(fs)));
    }
    return 0;
  }

  private void show(CliConnection troupe, MergingAuditLogReader reader, AuditPathResolver paths)
      throws InterruptedException {
    CompletableFuture<ClusterView> view = CompletableFuture.completedFuture(ClusterView.EMPTY);
    while (!System.out.checkError()) {
      Optional<AuditEntry> entry = reader.next();
      if (entry.isPresent()) {
        print(entry.get(), paths, reader.cursor());
        paths.trackNames(entry.get());
      } else if (follows) {
        Thread.sleep(POLL);
        if (view.isDone()) { // an unavailable DIR must not stop the log
          view.exceptionally(e -> ClusterView.EMPTY)
              .join()
              .volume(volume)
              .ifPresent(v -> reader.extendTo(v.partitions().size()));
          view = troupe.client().clusterView().toCompletableFuture();
        }
      } else {
        return;
      }
    }
  }

  private void print(AuditEntry e, AuditPathResolver paths, String cursor)
      throws InterruptedException {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("time", e.at().toInstant().truncatedTo(ChronoUnit.MILLIS).toString());
    all.put("client", e.by().client());
    e.by().uid().ifPresent(uid -> all.put("uid", Integer.toUnsignedLong(uid)));
    all.put("action", e.action().name().toLowerCase(Locale.ROOT));
    all.put(
        "result",
        e.errno() == 0
            ? "ok"
            : e.errno() == AuditEntry.BEGUN ? "begun" : Errno.ofCode(e.errno()).name());
    String path = paths.resolve(e.target());
    JsonOutput.putPath(all, "path", path);
    String to = e.to().isPresent() && !e.makes() ? paths.resolve(e.to().get()) : "";
    if (!to.isEmpty()) {
      JsonOutput.putPath(all, "to", to);
    }
    if (!e.detail().isEmpty()) {
      all.put("detail", e.detail());
    }
    if (json) {
      all.put("cursor", cursor);
      System.out.println(JsonOutput.of(all));
    } else {
      System.out.println(
          FileNameTextEncoding.escape(
              "%-24s %-16s %5s %-11s %-7s %s%s%s"
                  .formatted(
                      all.get("time"),
                      e.by().client().isEmpty() ? "-" : e.by().client(),
                      all.getOrDefault("uid", "-"),
                      all.get("action"),
                      all.get("result"),
                      path,
                      to.isEmpty() ? "" : " -> " + to,
                      e.detail().isEmpty() ? "" : " (" + e.detail() + ")")));
    }
  }
}

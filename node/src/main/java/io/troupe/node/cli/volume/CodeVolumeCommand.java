package io.troupe.node.cli.volume;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.OsdId;
import io.troupe.backup.Progress;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import io.troupe.node.cli.cluster.CodedSetsReport;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.ProgressBar;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe code VOLUME}. */
@Command(
    name = "code",
    description =
        "Erasure-code the data that is still waiting in copies, reclaim the space of"
            + " overwritten data, and return when that is done. Volumes share replica sets, so"
            + " waiting data of other volumes is coded too. Interrupting the command is safe.",
    mixinStandardHelpOptions = true)
public final class CodeVolumeCommand implements Callable<Integer> {
  private static final long POLL_MILLIS = 200;

  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(paramLabel = "VOLUME", description = "name of the volume")
  private String name = "";

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = troupe.awaitWithRetry(troupe.admin()::clusterView);
      if (view.volume(name).filter(v -> v.state() != VolumeRecord.State.REMOVING).isEmpty()) {
        throw new CommandFailedException("no volume " + name + "; see troupe lsvol");
      }
      if (view.sets().stream().allMatch(set -> set.redundancy().code().isEmpty())) {
        throw new CommandFailedException(
            "volume "
                + name
                + " has no erasure code; set one with troupe replicas set -r PATH --code K+M");
      }
      CodingRun run = new CodingRun();
      CodedSetsReport report = pollUntilEnd(troupe, view, run);
      if (json) {
        Map<String, Object> all = new LinkedHashMap<>(report.json());
        all.put("done", run.failure().isEmpty());
        System.out.println(JsonOutput.of(all));
      } else {
        System.out.println(report.text());
      }
      if (run.failure().isPresent()) {
        throw new CommandFailedException("cannot code all data: " + run.failure().get());
      }
      return 0;
    }
  }

  private CodedSetsReport pollUntilEnd(CliConnection troupe, ClusterView first, CodingRun run)
      throws InterruptedException {
    try (SuspendExcludingClock clock = SuspendExcludingClock.start();
        ProgressBar bar = ProgressBar.start("coding", "file", json)) {
      long startNanos = clock.nanos();
      Progress progress = bar.progress();
      for (ClusterView view = first; ; view = refresh(troupe, view)) {
        CodedSetsReport report = CodedSetsReport.fetch(troupe, view, run::goal);
        ClusterView latest = view;
        run.update(
            report,
            set -> latest.canServe(OsdId.ofSet(set)),
            Duration.ofNanos(clock.nanos() - startNanos));
        if (run.hasEnded()) {
          return run.withFinishedSets(report);
        }
        progress.expectBytes(run.totalBytes());
        progress.addBytes(Math.max(0, run.doneBytes() - progress.bytes()));
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  /** Coding continues while the DIR fails over. */
  private static ClusterView refresh(CliConnection troupe, ClusterView known)
      throws InterruptedException {
    try {
      return troupe.awaitWithRetry(troupe.admin()::clusterView);
    } catch (FsException e) {
      return known;
    }
  }
}

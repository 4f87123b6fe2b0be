package io.troupe.node.cli.cluster;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.errors.Done;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CliProgressPoller;
import io.troupe.node.cli.output.CliProgressPoller.Progress;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code troupe maintenance}. */
@Command(
    name = "maintenance",
    description =
        "Prepare a host for a planned stop. Its masters move away, new data avoids it, and its data"
            + " is not rebuilt elsewhere. Without arguments, list the hosts in maintenance.",
    mixinStandardHelpOptions = true)
public final class MaintenanceCommand implements Callable<Integer> {
  private static final int CODING_ATTEMPTS = 10;

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private @Nullable CommandSpec spec;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "HOST",
      description = "the host as in troupe status, or the address or UUID of one of its nodes")
  private @Nullable String name;

  @Option(
      names = "--for",
      paramLabel = "TIME",
      converter = DurationConverter.class,
      description = "start or extend the maintenance, for a time such as 30m, 4h or 2d from now")
  private @Nullable Duration duration;

  @Option(names = "--end", description = "end the maintenance now")
  private boolean end;

  @Option(names = "--force", description = "start even if stopping the host would cause an outage")
  private boolean force;

  @Option(names = "--no-wait", description = "do not wait until the host can be stopped")
  private boolean noWait;

  @Option(
      names = "--resume-replacement",
      description =
          "replace the OSDs that are offline now, although they are over a quarter of all")
  private boolean resume;

  @Option(names = "--json", description = "print JSON, and the progress on standard error")
  private boolean json;

  static final class DurationConverter implements ITypeConverter<Duration> {
    private static final Pattern TIME = Pattern.compile("([1-9][0-9]{0,8})(s|m|min|h|d)");

    @Override
    public Duration convert(String text) {
      Matcher parts = TIME.matcher(text);
      if (!parts.matches()) {
        throw new TypeConversionException("'" + text + "' is not a time such as 30m, 4h or 2d");
      }
      long count = Long.parseLong(parts.group(1));
      return switch (parts.group(2)) {
        case "s" -> Duration.ofSeconds(count);
        case "h" -> Duration.ofHours(count);
        case "d" -> Duration.ofDays(count);
        default -> Duration.ofMinutes(count);
      };
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    checkUsage();
    try (CliConnection troupe =
        CliConnection.connectAdmin(cluster, CommonOptions.of(parent).load(ConfigFactory.empty()))) {
      ClusterView view = view(troupe);
      if (name != null && duration != null) {
        start(troupe, view, resolveHost(view, name), duration);
      } else if (name != null) {
        String host = resolveHost(view, name);
        submit(
            troupe,
            () -> troupe.admin().setMaintenance(host, Duration.ZERO, false),
            "host " + host + " is not in maintenance any more");
      } else if (resume) {
        int paused = new MaintenanceReport(view).pausedOsds().size();
        submit(
            troupe,
            troupe.admin()::resumeReplacement,
            paused == 0
                ? "replacement is not paused"
                : paused
                    + " OSDs are replaced once they have been offline for troupe.osd.replace-after");
      } else if (!json) {
        List<String> lines = new MaintenanceReport(view).lines(Instant.now());
        System.out.println(
            lines.isEmpty() ? "no host is in maintenance" : String.join("\n", lines));
      }
      if (json) {
        System.out.println(JsonOutput.of(new MaintenanceReport(view(troupe)).json()));
      }
    }
    return 0;
  }

  private void checkUsage() {
    boolean starts = duration != null;
    boolean isValid = name == null ? !starts && !end : starts != end && !resume;
    if (!isValid || (!starts && (force || noWait))) {
      throw new ParameterException(
          Objects.requireNonNull(spec).commandLine(),
          "expected HOST --for TIME [--force] [--no-wait], HOST --end, or --resume-replacement");
    }
  }

  /** Accepts no prefix of a UUID, which a mistyped host name could be. */
  private static String resolveHost(ClusterView view, String text) {
    return view.services().stream()
        .map(RegisteredNode::record)
        .filter(s -> List.of(s.host(), s.address(), s.node().toString()).contains(text))
        .map(NodeRegistration::host)
        .findFirst()
        .orElseThrow(
            () ->
                new CommandFailedException(
                    "no node is on host " + text + "; troupe status lists their addresses"));
  }

  private void start(CliConnection troupe, ClusterView view, String host, Duration time)
      throws InterruptedException {
    HostStopCheck check = new HostStopCheck(view, host);
    // The DIR checks the quorums, but does not know where the shards are.
    if (!force && ClusterFeature.MAINTENANCE.isEnabled(view) && check.withoutQuorum().isEmpty()) {
      Optional<String> shortage = check.shardShortage(codedSets(troupe));
      if (shortage.isPresent()) {
        throw new CommandFailedException(shortage.get() + "; --force accepts the outage");
      }
    }
    submit(
        troupe,
        () -> troupe.admin().setMaintenance(host, time, force),
        "host %s is in maintenance; troupe maintenance %s --end ends it early"
            .formatted(host, host));
    check.unreplicatedWarning().ifPresent(warning -> System.err.println("warning: " + warning));
    if (noWait) {
      return;
    }
    CliProgressPoller.untilDone(out(), () -> progress(troupe, host));
    // Another host may have failed or entered maintenance meanwhile.
    CodedSetsReport coding = codedSets(troupe);
    Optional<String> outage = new HostStopCheck(view(troupe), host).outage(coding);
    if (outage.isPresent() && !force) {
      throw new CommandFailedException(
          outage.get() + "; the host stays in maintenance, but do not stop it yet");
    }
    outage.ifPresent(warning -> System.err.println("warning: " + warning));
    out().println("host " + host + " can be stopped");
  }

  private static Progress progress(CliConnection troupe, String host) throws InterruptedException {
    ClusterView view = view(troupe);
    if (view.services().stream()
        .noneMatch(s -> s.isInMaintenance() && s.record().host().equals(host))) {
      throw new CommandFailedException(
          "the maintenance of " + host + " ended before the host could be stopped");
    }
    List<String> pending =
        new HostStopCheck(view, host)
            .pending(
                troupe.awaitWithRetry(troupe.admin()::keepers),
                troupe.awaitWithRetry(troupe.admin()::partitions));
    return pending.isEmpty()
        ? new Progress("no masters are left to move", true)
        : new Progress(
            "waiting for %s (%s)"
                .formatted(Pluralizer.count(pending.size(), "group"), pending.getFirst()),
            false);
  }

  /** Asks repeatedly, because a new master needs some time before it can report. */
  private CodedSetsReport codedSets(CliConnection troupe) throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      CodedSetsReport coding = CodedSetsReport.fetch(troupe, view(troupe));
      if (force
          || attempt == CODING_ATTEMPTS
          || (coding.unanswered().isEmpty()
              && coding.stripes().keySet().containsAll(coding.answered().keySet()))) {
        return coding;
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  /** Repeats the request while the DIR changes its master. */
  private void submit(
      CliConnection troupe, Supplier<CompletionStage<Done>> request, String confirmation)
      throws InterruptedException {
    CliProgressPoller.untilDone(
        out(),
        () -> {
          troupe.awaitWithRetry(request);
          return new Progress(confirmation, true);
        });
  }

  private PrintStream out() {
    return json ? System.err : System.out;
  }

  private static ClusterView view(CliConnection troupe) throws InterruptedException {
    return troupe.await(troupe.admin().clusterView());
  }
}

package io.troupe.node.cli.snapshot;

import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code troupe snapshot schedule VOLUME}. */
@Command(
    name = "schedule",
    description =
        "Set or show when a volume takes snapshots by itself, and which of them it keeps. A schedule never removes other snapshots.",
    mixinStandardHelpOptions = true)
final class SnapshotScheduleCommand extends AbstractSnapshotCommand {
  /** The schedule takes a snapshot before it removes the expired ones. */
  private static final int MAX_KEPT = SnapshotInfo.MAX_PER_VOLUME - 1;

  /** The time in which an administrator can undo a mistaken retention. */
  private static final Duration REMOVAL_DELAY = Duration.ofHours(1);

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--every",
      paramLabel = "INTERVAL",
      converter = IntervalConverter.class,
      description = "time between snapshots, such as 15min, 1h or 1d")
  private @Nullable Duration every;

  @Option(
      names = "--keep",
      paramLabel = "POLICY",
      converter = RetentionConverter.class,
      description =
          "24h,7d,4w keeps the newest snapshot of each of the last 24 hours, 7 days and 4 weeks, in UTC unless a zone follows, as in 7d@Europe/Berlin; other units are min, m (months) and y, and a plain number keeps that many of the newest")
  private @Nullable RetentionPolicy keep;

  @Option(names = "--off", description = "end the schedule, and keep its snapshots")
  private boolean isOff;

  @Option(
      names = "--force",
      description =
          "remove the snapshots that a new --keep expires at once, instead of after an hour")
  private boolean force;

  /** Reads a retention policy that fits into a volume. */
  static final class RetentionConverter implements ITypeConverter<RetentionPolicy> {
    @Override
    public RetentionPolicy convert(String text) {
      RetentionPolicy policy;
      try {
        policy = RetentionPolicy.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
      if (policy.maxKept() > MAX_KEPT) {
        throw new TypeConversionException(
            policy
                + " keeps up to "
                + policy.maxKept()
                + " snapshots, but a schedule can keep at most "
                + MAX_KEPT);
      }
      return policy;
    }
  }

  @Override
  void checkArguments() {
    if (isOff && (every != null || keep != null)) {
      throw new ParameterException(
          spec.commandLine(), "--off cannot be combined with --every or --keep");
    }
  }

  @Override
  int run(CliConnection troupe, VolumeFileSystem fs) throws InterruptedException {
    SnapshotList list = list(troupe, fs);
    List<SnapshotInfo> snapshots = list.snapshots();
    Optional<SnapshotSchedule> before = list.schedule();
    if (isOff || every != null || keep != null || force) {
      Optional<SnapshotSchedule> wanted = isOff ? Optional.empty() : Optional.of(changed(before));
      troupe
          .await(fs.snapshots().setSchedule(wanted, force ? Duration.ZERO : REMOVAL_DELAY))
          .orThrow();
      list = list(troupe, fs);
    }
    List<SnapshotInfo> expiring =
        keep != null || force || list.removalDelayedUntil().isPresent()
            ? list.schedule().map(s -> s.expired(snapshots)).orElse(List.of())
            : List.of();
    if (json) {
      Map<String, Object> all = SnapshotFormatter.scheduleToJson(list);
      all.put("expiring", expiring.stream().map(SnapshotInfo::name).toList());
      System.out.println(JsonOutput.of(all));
    } else {
      SnapshotFormatter.scheduleLines(list.schedule(), list.scheduleFailure())
          .forEach(System.out::println);
    }
    if (keep != null) {
      System.err.println("troupe: " + keep + " keeps " + keep.describe());
    }
    if (!expiring.isEmpty()) {
      System.err.println(expiryWarning(expiring, list.removalDelayedUntil()));
    }
    return 0;
  }

  private static String expiryWarning(List<SnapshotInfo> expiring, Optional<Instant> delayedUntil) {
    return "troupe: warning: the schedule removes %s %s:%s"
        .formatted(
            Pluralizer.count(expiring.size(), "snapshot"),
            delayedUntil
                .map(
                    until -> "at " + until + ", unless you change --keep or give --off before then")
                .orElse("now"),
            expiring.stream()
                .map(s -> "\n  " + FileNameTextEncoding.escape(s.name()))
                .collect(Collectors.joining()));
  }

  /** An option that is not given keeps its value. */
  private SnapshotSchedule changed(Optional<SnapshotSchedule> current) {
    if (current.isEmpty() && (every == null || keep == null)) {
      throw new CommandFailedException(
          "volume "
              + volume
              + " has no schedule yet; give both options, for example --every 1h --keep 24h,7d,4w");
    }
    return new SnapshotSchedule(
        every != null ? every : current.orElseThrow().every(),
        keep != null ? keep : current.orElseThrow().keep());
  }
}

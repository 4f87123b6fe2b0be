package io.troupe.node.cli.volume;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.snapshot.IntervalConverter;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option {@code --trash} of {@code mkvol} and {@code chvol}. */
final class TrashOption {
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  @Option(
      names = "--trash",
      paramLabel = "TIME|off",
      converter = Converter.class,
      description =
          "keep removed files for this time, such as 12h or 7d, for troupe trash restore; off also"
              + " purges the trash (default for a new volume: off)")
  private @Nullable Duration retention;

  static final class Converter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Duration time = text.equals("off") ? Duration.ZERO : new IntervalConverter().convert(text);
      if (time.compareTo(TrashRequest.MAX_RETENTION) > 0) {
        throw new TypeConversionException(
            "the limit is " + IntervalConverter.format(TrashRequest.MAX_RETENTION));
      }
      return time;
    }
  }

  boolean isGiven() {
    return retention != null;
  }

  /** Applies the option if it is given, and describes the result. It takes effect at once. */
  Optional<String> apply(CliConnection troupe, String name) throws InterruptedException {
    Duration wanted = retention;
    if (wanted == null) {
      return Optional.empty();
    }
    RegisteredVolume volume =
        troupe
            .await(troupe.admin().clusterView())
            .volume(name)
            .orElseThrow(() -> new CommandFailedException("no volume " + name));
    if (troupe.await(troupe.admin().volume(volume.id(), TIMEOUT).setTrashRetention(wanted))
        instanceof Result.Failed<Done> f) {
      throw new CommandFailedException(
          "cannot set the trash of volume %s: %s; repeat it with troupe chvol"
              .formatted(name, f.detail()));
    }
    return Optional.of(
        wanted.isZero()
            ? "volume %s has no trash".formatted(name)
            : "volume %s keeps removed files for %s"
                .formatted(name, IntervalConverter.format(wanted)));
  }
}

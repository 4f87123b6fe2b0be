package io.troupe.node.cli.process;

import io.troupe.gateway.client.Consistency;
import java.util.Arrays;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code --consistency} option of subcommands that mount. */
final class ReadConsistencyOption {
  @Option(
      names = "--consistency",
      paramLabel = "MODE",
      converter = Converter.class,
      description =
          "strict: every call sees all earlier changes of all mounts; close-to-open: an"
              + " open sees the data of closed files, and metadata may be one second old;"
              + " relaxed: metadata may be as old as troupe.gateway.staleness, and stays"
              + " readable while the metadata servers have no quorum (default: strict)")
  private Consistency consistency = Consistency.STRICT;

  static final class Converter implements ITypeConverter<Consistency> {
    @Override
    public Consistency convert(String text) {
      return Arrays.stream(Consistency.values())
          .filter(c -> c.name().equalsIgnoreCase(text.replace('-', '_')))
          .findFirst()
          .orElseThrow(
              () ->
                  new TypeConversionException(
                      text + " is not one of strict, close-to-open and relaxed"));
    }
  }

  Consistency value() {
    return consistency;
  }
}

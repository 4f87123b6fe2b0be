package io.troupe.node.cli;

import io.troupe.gateway.client.Consistency;
import java.util.Arrays;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Of commands that mount. */
final class ConsistencyOption {
  @Option(
      names = "--consistency",
      paramLabel = "HOW",
      converter = Converter.class,
      description =
          "strict: each call sees what any mount has done before it; close-to-open: an open sees what"
              + " was closed, names and attributes may be a second old; relaxed: they may be"
              + " troupe.gateway.staleness old, and can be read while the MRCs have no majority"
              + " (default: strict)")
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
                      text + " is none of strict, close-to-open and relaxed"));
    }
  }

  Consistency value() {
    return consistency;
  }
}

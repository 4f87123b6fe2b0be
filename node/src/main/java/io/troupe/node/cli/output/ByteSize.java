package io.troupe.node.cli.output;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.config.ConfigSpellingNormalizer;
import java.util.Map;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A size on the command line, in the same notation as in the configuration: 4096, 256KiB, 1MiB. */
public final class ByteSize {
  private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};

  private ByteSize() {}

  /** Reads an object size. That is a power of two, so 256KB can only mean 256KiB. */
  public static final class ObjectSizeConverter implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String value) {
      long bytes = parse(value.replaceFirst("(?i)^([0-9]+ *[km])b$", "$1iB"));
      if (bytes != (int) bytes) {
        throw invalidSize(value);
      }
      return (int) bytes;
    }
  }

  /** Reads a size that may exceed the range of an int. */
  public static final class LongConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String value) {
      return parse(value);
    }
  }

  private static long parse(String value) {
    try {
      return ConfigFactory.parseMap(Map.of("size", ConfigSpellingNormalizer.size(value)))
          .getBytes("size");
    } catch (ConfigException | IllegalArgumentException e) {
      throw invalidSize(value);
    }
  }

  private static TypeConversionException invalidSize(String value) {
    return new TypeConversionException("'" + value + "' is not a size such as 64KiB or 1MiB");
  }

  /** Formats a size for display, such as 1.5 GiB. */
  public static String format(long bytes) {
    double v = bytes;
    int u = 0;
    while (v >= 1024 && u < UNITS.length - 1) {
      v /= 1024;
      u++;
    }
    return u == 0 || v >= 100 ? "%.0f %s".formatted(v, UNITS[u]) : "%.1f %s".formatted(v, UNITS[u]);
  }
}

package io.troupe.node.cli.process;

import io.troupe.gateway.client.Consistency;
import io.troupe.node.runtime.NodeRuntime;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A volume and where to mount it: {@code VOLUME=DIR}. */
record VolumeMountArgument(String volume, Path directory) {
  static final class Converter implements ITypeConverter<VolumeMountArgument> {
    @Override
    public VolumeMountArgument convert(String text) {
      int equals = text.indexOf('=');
      if (equals < 1 || equals == text.length() - 1) {
        throw new TypeConversionException("expected VOLUME=DIR, not " + text);
      }
      return new VolumeMountArgument(
          text.substring(0, equals), Path.of(text.substring(equals + 1)));
    }
  }

  /** Warns if the mount would hide files. Call it before mounting, while they are still visible. */
  static void warnIfNotEmpty(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      if (files.iterator().hasNext()) {
        System.err.printf(
            "troupe: %s is not empty: its contents are hidden while the volume is mounted%n",
            directory);
      }
    } catch (IOException e) {
      // The mount attempt reports an unusable directory.
    }
  }

  /** Mounts the volume with the node's own client, and tells the user. */
  void mountOn(NodeRuntime node, Consistency consistency) throws IOException, InterruptedException {
    warnIfNotEmpty(directory);
    node.mount(volume, directory, consistency);
    System.out.printf(
        "Volume %s is mounted on %s%n", volume, directory.toAbsolutePath().normalize());
  }
}

package io.troupe.bench.snapshots;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Writes files whose incompressible content follows from a seed. */
final class GeneratedFiles {
  static final int PER_DIRECTORY = 1_000;
  private static final int MIB = 1 << 20;

  private GeneratedFiles() {}

  static Path directory(Path root, int number) {
    return root.resolve("d" + number);
  }

  static Path file(Path directory, int number) {
    return directory.resolve("f" + number);
  }

  static byte[] content(long seed, int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }

  static void writeLarge(Path file, long seed, int mib) throws IOException {
    try (OutputStream out = Files.newOutputStream(file)) {
      for (int i = 0; i < mib; i++) {
        out.write(content(seed << 32 | i, MIB));
      }
    }
    sync(file);
  }

  static void verifyLarge(Path file, long seed, int mib) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      for (int i = 0; i < mib; i++) {
        DataMismatchException.throwUnless(
            Arrays.equals(in.readNBytes(MIB), content(seed << 32 | i, MIB)), file + " differs");
      }
      DataMismatchException.throwUnless(in.read() < 0, file + " is too long");
    }
  }

  /** Calls fsync on a file or directory. */
  static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }
}

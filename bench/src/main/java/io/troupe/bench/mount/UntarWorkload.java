package io.troupe.bench.mount;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Mimics unpacking a source archive: creates directories with files of a few KiB. */
final class UntarWorkload {
  private static final int FILES_IN_DIRECTORY = 50;
  private static final int MIN_BYTES = 256;
  private static final int MAX_BYTES = 16 << 10;

  private final Path root;
  private final int files;
  private final Duration limit;
  private final byte[] random = new byte[MAX_BYTES];

  UntarWorkload(Path root, int files, Duration limit) {
    this.root = root;
    this.files = files;
    this.limit = limit;
    new Random(3).nextBytes(random);
  }

  private Path directory(int number) {
    return root.resolve("directory-" + number / FILES_IN_DIRECTORY);
  }

  private Path file(int number) {
    return directory(number).resolve("file-" + number);
  }

  private byte[] content(int number) {
    int length = MIN_BYTES + (int) (number * 7919L % (MAX_BYTES - MIN_BYTES));
    byte[] bytes = Arrays.copyOf(random, length);
    ByteBuffer.wrap(bytes).putInt(number);
    return bytes;
  }

  List<BenchMeasurement> unpack() throws IOException {
    Files.createDirectory(root);
    BenchPassTimer watch = new BenchPassTimer(files, limit);
    while (watch.shouldContinue()) {
      int number = watch.count();
      Path file = file(number);
      byte[] bytes = content(number);
      watch.start();
      if (number % FILES_IN_DIRECTORY == 0) {
        Files.createDirectory(directory(number));
      }
      Files.write(file, bytes);
      watch.stop();
    }
    for (int i = 0; i < watch.count(); i++) {
      DataMismatchException.throwUnless(
          Arrays.equals(Files.readAllBytes(file(i)), content(i)), file(i) + " differs");
    }
    BenchTempDirectory.delete(root);
    return List.of(new BenchMeasurement("", MeasurementUnit.FILES, watch.perSecond()));
  }
}

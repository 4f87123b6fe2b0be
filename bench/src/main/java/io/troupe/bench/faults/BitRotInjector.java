package io.troupe.bench.faults;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Corrupts stored data, as a failing disk does. */
final class BitRotInjector {
  private static final int CORRUPTED_BYTES = 20;
  private static final int TRIES = 2_000;

  private BitRotInjector() {}

  /** Inverts random bytes in a node's segment files, if it has any. */
  static void corrupt(Path data, Random random) throws IOException {
    List<Path> segments;
    try (Stream<Path> all = Files.walk(data)) {
      segments =
          all.filter(p -> p.getFileName().toString().startsWith("segment-")).sorted().toList();
    }
    int left = segments.isEmpty() ? 0 : CORRUPTED_BYTES;
    for (int i = 0; i < TRIES && left > 0; i++) {
      try (FileChannel file =
          FileChannel.open(
              segments.get(random.nextInt(segments.size())),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE)) {
        left -= corrupt(file, random) ? 1 : 0;
      }
    }
  }

  /** Inverts a random byte; returns false if there is no data at that offset. */
  private static boolean corrupt(FileChannel file, Random random) throws IOException {
    long offset = random.nextLong(Math.max(1, file.size()));
    ByteBuffer one = ByteBuffer.allocate(1);
    if (file.read(one, offset) <= 0 || one.get(0) == 0) {
      return false;
    }
    one.put(0, (byte) ~one.get(0)).rewind();
    return file.write(one, offset) > 0;
  }
}

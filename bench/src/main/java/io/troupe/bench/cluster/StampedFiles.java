package io.troupe.bench.cluster;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Large, incompressible files in a directory. Each 4 KiB block is stamped with its file and offset,
 * so generating and verifying the data takes little CPU time.
 *
 * @param seed distinguishes the data from that of other directories
 * @param mib the size of the files together
 */
public record StampedFiles(Path directory, int seed, int mib, int files) {
  public static final int MIB = 1 << 20;
  private static final int DEFAULT_FILES = 4;
  private static final int BLOCK_BYTES = 4096;

  public StampedFiles(Path directory, int seed, int mib) {
    this(directory, seed, mib, DEFAULT_FILES);
  }

  /** Returns the same files as another mount shows them. */
  public StampedFiles in(Path otherDirectory) {
    return new StampedFiles(otherDirectory, seed, mib, files);
  }

  public long bytes() {
    return (long) mib * MIB;
  }

  public List<Path> paths() {
    return IntStream.range(0, files)
        .mapToObj(file -> directory.resolve("f" + seed + "-" + file))
        .toList();
  }

  /** Writes and syncs one file after the other, and returns the MiB per second. */
  public double write() throws IOException {
    ByteBuffer data = pattern();
    long start = System.nanoTime();
    for (int file = 0; file < files; file++) {
      try (FileChannel out =
          FileChannel.open(
              paths().get(file), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        for (int part = file; part < mib; part += files) {
          stamp(data, part);
          while (data.hasRemaining()) {
            out.write(data);
          }
        }
        out.force(true);
      }
    }
    return speedSince(start);
  }

  /** Reads and compares one file after the other, and returns the MiB per second. */
  public double read() throws IOException {
    ByteBuffer expected = pattern();
    ByteBuffer actual = ByteBuffer.allocateDirect(MIB);
    long start = System.nanoTime();
    for (int file = 0; file < files; file++) {
      Path path = paths().get(file);
      try (FileChannel in = FileChannel.open(path)) {
        for (int part = file; part < mib; part += files) {
          actual.clear();
          while (actual.hasRemaining()) {
            DataMismatchException.throwUnless(in.read(actual) >= 0, path + " is too short");
          }
          stamp(expected, part);
          DataMismatchException.throwUnless(
              actual.flip().mismatch(expected) < 0, path + " differs in MiB " + part / files);
        }
        DataMismatchException.throwUnless(in.size() == in.position(), path + " is too long");
      }
    }
    return speedSince(start);
  }

  private ByteBuffer pattern() {
    byte[] bytes = new byte[MIB];
    new SplittableRandom(seed).nextBytes(bytes);
    return ByteBuffer.allocateDirect(MIB).put(bytes);
  }

  private static void stamp(ByteBuffer data, int part) {
    data.clear();
    for (int at = 0; at < MIB; at += BLOCK_BYTES) {
      data.putLong(at, (long) part * MIB + at);
    }
  }

  private double speedSince(long startNanos) {
    return mib * 1e9 / (System.nanoTime() - startNanos);
  }
}

package io.troupe.bench.faults;

import io.troupe.bench.report.WrongResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps many files open and writes each anew now and then, mostly without a sync: what an OSD loses
 * of that, the mount has to write again. A file has one number in all of it, that of the write.
 */
final class OpenFilesWork extends Application {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFilesWork.class);

  /** Every other file has more than goes into an index. */
  private static final int[] SIZES = {4096, 20 * 1024};

  /** So many that were written last are compared after a fault; in the end all are. */
  private static final int COMPARED = 40;

  private static final int WRITES_A_SYNC = 4;

  private static final class Open {
    final String name;
    final int sizeBytes;
    FileChannel channel;

    /** The last write that was synced, that has to be there, and that was tried. */
    long synced;

    long written;
    long tried;

    Open(String name, int sizeBytes, FileChannel channel) {
      this.name = name;
      this.sizeBytes = sizeBytes;
      this.channel = channel;
    }
  }

  private final Random random;
  private final List<Open> files = new ArrayList<>();
  private long next = 1;

  private OpenFilesWork(Path root, long seed, Duration thinks) {
    super(root, thinks);
    this.random = new Random(seed);
  }

  /** Begins to work in a new directory. */
  static OpenFilesWork start(Path root, int files, long seed, Duration thinks) throws IOException {
    Files.createDirectory(root);
    OpenFilesWork work = new OpenFilesWork(root, seed, thinks);
    for (int i = 0; i < files; i++) {
      String name = "file" + i;
      work.files.add(new Open(name, SIZES[i % SIZES.length], open(root.resolve(name))));
    }
    try (FileChannel directory = FileChannel.open(root)) {
      directory.force(true);
    }
    work.begin();
    return work;
  }

  private static FileChannel open(Path path) throws IOException {
    return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  @Override
  void reopen() {
    for (Open file : files) {
      file.written = file.synced;
      try {
        file.channel.close();
      } catch (IOException e) {
        LOG.debug("closing a file of a mount that has gone", e); // what counts is synced
      }
    }
  }

  @Override
  void step() {
    Open file = files.get(random.nextInt(files.size()));
    boolean syncs = random.nextInt(WRITES_A_SYNC) == 0;
    file.tried = next++;
    attempt(
        file.name,
        () -> write(file, syncs),
        () -> {
          file.written = file.tried;
          file.synced = syncs ? file.tried : file.synced;
        },
        () -> {});
  }

  private void write(Open file, boolean syncs) throws IOException {
    if (!file.channel.isOpen()) {
      file.channel = open(root.resolve(file.name));
    }
    Numbers.write(file.channel, 0, file.sizeBytes, file.tried);
    if (syncs) {
      file.channel.force(false);
    }
  }

  @Override
  void compare(Path through) throws IOException {
    List<Open> newest =
        files.stream()
            .sorted(Comparator.comparingLong((Open f) -> f.tried).reversed())
            .limit(hasStopped() ? files.size() : COMPARED)
            .toList();
    for (Open file : newest) {
      compare(through.resolve(file.name), file);
    }
  }

  private static void compare(Path path, Open file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
    if (file.written > 0 && bytes.limit() != file.sizeBytes) {
      throw new WrongResult(path + " has " + bytes.limit() + " bytes of " + file.sizeBytes);
    }
    while (bytes.hasRemaining()) {
      long number = bytes.getLong();
      if (number < file.written || number > file.tried) {
        throw new WrongResult(
            "%s has write %d before byte %d; %d is synced, %d written and %d the last one"
                .formatted(path, number, bytes.position(), file.synced, file.written, file.tried));
      }
    }
  }
}

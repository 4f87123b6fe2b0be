package io.troupe.bench.faults;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, renames, links and removes files and directories. Each call fails if it is applied
 * twice, or if an earlier one was lost. One file stays open for continual appends.
 */
final class NamesWork extends Application {
  private static final Logger LOG = LoggerFactory.getLogger(NamesWork.class);

  private static final int MOST_NAMES = 100;
  private static final int DIARY_LINES = 300;

  private final Random random;
  private final Ledger ledger;
  private FileChannel diary;
  private String diaryName = "diary";
  private int next = 2;

  private NamesWork(Path root, long seed, Duration thinks, FileChannel diary) {
    super(root, thinks);
    this.random = new Random(seed);
    this.ledger = new Ledger(random);
    this.diary = diary;
    ledger.madeFile(diaryName, 1);
  }

  /** Starts the workload in a new directory. */
  static NamesWork start(Path root, long seed, Duration thinks) throws IOException {
    Files.createDirectory(root);
    FileChannel diary = create(root.resolve("diary"), Ledger.line(1, 0));
    NamesWork work = new NamesWork(root, seed, thinks, diary);
    work.begin();
    return work;
  }

  @Override
  void reopen() {
    try {
      diary.close(); // the next append starts a new file
    } catch (IOException e) {
      LOG.debug("closing a file of a dead mount", e); // all lines are synced
    }
  }

  @Override
  void compare(Path through) throws IOException {
    ledger.verify(through);
  }

  @Override
  void step() {
    String name = "n" + next++;
    int dice = random.nextInt(12);
    String one = ledger.any();
    Path from = root.resolve(one);
    Path to = root.resolve(name);
    if (ledger.size() > MOST_NAMES || dice == 0) {
      if (!one.equals(diaryName)) {
        attempt(List.of(one), () -> Files.delete(from), () -> ledger.removed(one));
      }
    } else if (dice <= 2 && !one.equals(diaryName)) {
      attempt(
          List.of(one, name),
          () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE),
          () -> ledger.renamed(one, name));
    } else if (dice == 3 && !ledger.isDirectory(one)) {
      attempt(List.of(one, name), () -> Files.createLink(to, from), () -> ledger.linked(one, name));
    } else if (dice <= 5) {
      attempt(List.of(name), () -> Files.createDirectory(to), () -> ledger.madeDirectory(name));
    } else if (dice <= 7) {
      attempt(
          List.of(name),
          () -> create(to, Ledger.line(next, 0)).close(),
          () -> ledger.madeFile(name, next));
    } else {
      write(name);
    }
  }

  private void write(String newName) {
    String line = ledger.nextLine(diaryName);
    if (!diary.isOpen() || line.endsWith(" " + DIARY_LINES + "\n")) {
      attempt(
          List.of(newName),
          () -> {
            diary.close();
            diary = create(root.resolve(newName), Ledger.line(next, 0));
          },
          () -> {
            ledger.madeFile(newName, next);
            diaryName = newName;
          });
      return;
    }
    attempt(
        List.of(),
        () -> {
          try {
            append(diary, line);
          } catch (IOException e) {
            ledger.doubtEnd(diaryName);
            closeAfter(e, diary);
            throw e;
          }
        },
        () -> ledger.appended(diaryName));
  }

  private static FileChannel create(Path path, String line) throws IOException {
    FileChannel file =
        FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      append(file, line);
      return file;
    } catch (IOException e) {
      closeAfter(e, file);
      throw e;
    }
  }

  /** Appends a line and syncs it. */
  private static void append(FileChannel file, String line) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8));
    while (bytes.hasRemaining()) {
      file.write(bytes);
    }
    file.force(false);
  }

  /** Makes a call, and excludes its names from verification if it fails. */
  private void attempt(List<String> about, Call call, Runnable noted) {
    attempt(about, call, noted, () -> ledger.doubt(about));
  }
}

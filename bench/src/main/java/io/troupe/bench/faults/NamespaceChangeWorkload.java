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
final class NamespaceChangeWorkload extends SelfVerifyingMountWorkload {
  private static final Logger LOG = LoggerFactory.getLogger(NamespaceChangeWorkload.class);

  private static final int MAX_NAMES = 100;
  private static final int MAX_LOG_LINES = 300;

  private final Random random;
  private final ExpectedDirectoryModel model;
  private FileChannel appendLog;
  private String appendLogName = "diary";
  private int next = 2;

  private NamespaceChangeWorkload(Path root, long seed, Duration thinkTime, FileChannel appendLog) {
    super(root, thinkTime);
    this.random = new Random(seed);
    this.model = new ExpectedDirectoryModel(random);
    this.appendLog = appendLog;
    model.createdFile(appendLogName, 1);
  }

  /** Starts the workload in a new directory. */
  static NamespaceChangeWorkload start(Path root, long seed, Duration thinkTime)
      throws IOException {
    Files.createDirectory(root);
    FileChannel appendLog = create(root.resolve("diary"), ExpectedDirectoryModel.line(1, 0));
    NamespaceChangeWorkload work = new NamespaceChangeWorkload(root, seed, thinkTime, appendLog);
    work.begin();
    return work;
  }

  @Override
  void reopen() {
    try {
      appendLog.close(); // the next append starts a new file
    } catch (IOException e) {
      LOG.debug("closing a file of a dead mount", e); // all lines are synced
    }
  }

  @Override
  void compare(Path mountedRoot) throws IOException {
    model.verify(mountedRoot);
  }

  @Override
  void step() {
    String name = "n" + next++;
    int dice = random.nextInt(12);
    String one = model.randomName();
    Path from = root.resolve(one);
    Path to = root.resolve(name);
    if (model.size() > MAX_NAMES || dice == 0) {
      if (!one.equals(appendLogName)) {
        attempt(List.of(one), () -> Files.delete(from), () -> model.removed(one));
      }
    } else if (dice <= 2 && !one.equals(appendLogName)) {
      attempt(
          List.of(one, name),
          () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE),
          () -> model.renamed(one, name));
    } else if (dice == 3 && !model.isDirectory(one)) {
      attempt(List.of(one, name), () -> Files.createLink(to, from), () -> model.linked(one, name));
    } else if (dice <= 5) {
      attempt(List.of(name), () -> Files.createDirectory(to), () -> model.createdDirectory(name));
    } else if (dice <= 7) {
      attempt(
          List.of(name),
          () -> create(to, ExpectedDirectoryModel.line(next, 0)).close(),
          () -> model.createdFile(name, next));
    } else {
      write(name);
    }
  }

  private void write(String newName) {
    String line = model.nextLine(appendLogName);
    if (!appendLog.isOpen() || line.endsWith(" " + MAX_LOG_LINES + "\n")) {
      attempt(
          List.of(newName),
          () -> {
            appendLog.close();
            appendLog = create(root.resolve(newName), ExpectedDirectoryModel.line(next, 0));
          },
          () -> {
            model.createdFile(newName, next);
            appendLogName = newName;
          });
      return;
    }
    attempt(
        List.of(),
        () -> {
          try {
            append(appendLog, line);
          } catch (IOException e) {
            model.markTailIndeterminate(appendLogName);
            closeAfter(e, appendLog);
            throw e;
          }
        },
        () -> model.appended(appendLogName));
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
  private void attempt(List<String> affectedNames, Call call, Runnable onSuccess) {
    attempt(affectedNames, call, onSuccess, () -> model.markIndeterminate(affectedNames));
  }
}

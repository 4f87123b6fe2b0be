package io.troupe.node.training;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.troupe.actors.time.Deadline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Runs common file system workloads to train the JVM: source trees, large files, logs and
 * databases.
 */
public final class AotCacheTrainingWorkload {
  private static final int BLOCK = 4096;
  private static final int MIB = 1 << 20;
  private static final int LARGE_MIB = 12;
  private static final int MAX_ROUNDS = 12;

  /**
   * Files of each kind in a round. They probably fall into different replica sets, so that the
   * trained node runs both as master and as follower.
   */
  private static final int FILES = 6;

  private final Path root;
  private final Random random = new Random(1);
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(MIB);

  private AotCacheTrainingWorkload(Path root) {
    this.root = root;
  }

  /**
   * Takes a mount point, whose parent receives temporary files, and the seconds after which no
   * further round begins.
   */
  public static void main(String[] args) throws IOException {
    Deadline deadline = Deadline.after(Duration.ofSeconds(Long.parseLong(args[1])));
    for (int round = 0; round < MAX_ROUNDS && !deadline.hasExpired(); round++) {
      new AotCacheTrainingWorkload(Files.createDirectory(Path.of(args[0], "round-" + round))).run();
    }
  }

  private void run() throws IOException {
    emptyFiles(Files.createDirectory(root.resolve("empty")));
    sourceTree(Files.createDirectory(root.resolve("tree")));
    for (int i = 0; i < FILES; i++) {
      largeFile(root.resolve("large" + i));
      logs(root.resolve("log" + i));
      transactions(root.resolve("database" + i), root.resolve("journal"));
    }
    for (Path path : walk(root).stream().sorted(Comparator.reverseOrder()).toList()) {
      Files.delete(path);
    }
  }

  private static List<Path> walk(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.toList();
    }
  }

  private ByteBuffer bytes(int length) {
    return buffer.clear().limit(length);
  }

  private static void emptyFiles(Path directory) throws IOException {
    for (int i = 0; i < 1500; i++) {
      Files.createFile(directory.resolve("f" + i));
    }
    for (Path file : walk(directory).stream().skip(1).toList()) {
      Files.move(file, Path.of(file + ".old"));
    }
  }

  private void sourceTree(Path tree) throws IOException {
    List<Path> directories = new ArrayList<>(List.of(tree));
    for (int i = 0; i < 30; i++) {
      Path parent = directories.get(random.nextInt(directories.size()));
      directories.add(Files.createDirectory(parent.resolve("d" + i)));
    }
    for (int i = 0; i < 600; i++) {
      Path file = directories.get(random.nextInt(directories.size())).resolve("f" + i);
      try (FileChannel out = FileChannel.open(file, CREATE, WRITE)) {
        for (int parts = 1 + random.nextInt(i % 50 == 0 ? 20 : 3); parts > 0; parts--) {
          out.write(bytes(1 + random.nextInt(10_000)));
        }
      }
      if (i % 5 == 0) {
        Files.createLink(Path.of(file + ".link"), file);
        Files.delete(file);
      } else {
        Files.setLastModifiedTime(file, FileTime.fromMillis(i));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
      }
    }
    Path copy = root.resolve("copy");
    scan(tree, file -> copy(file, copy.resolve(tree.relativize(file))));
    scan(copy, Files::readAllBytes);
    scan(tree, Files::readAllBytes);
    moveFromOutside(tree);
  }

  /** Unlike Java, these tools set an ACL on each file, and look up missing names repeatedly. */
  private void moveFromOutside(Path tree) throws IOException {
    String outside = Files.createTempDirectory(root.resolve("../.."), "outside").toString();
    runTool("cp", "-a", tree.toString(), outside);
    runTool("mv", outside, root.resolve("moved").toString());
  }

  private interface FileAction {
    void run(Path file) throws IOException;
  }

  /** Opens each file between the listings of the walk, as {@code grep -r} and {@code cp -r} do. */
  private static void scan(Path directory, FileAction action) throws IOException {
    List<Path> entries;
    try (Stream<Path> listing = Files.list(directory)) {
      entries = listing.toList();
    }
    for (Path entry : entries) {
      if (Files.isDirectory(entry)) {
        scan(entry, action);
      } else {
        action.run(entry);
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.getParent());
    Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES);
  }

  private void largeFile(Path file) throws IOException {
    try (FileChannel out = FileChannel.open(file, CREATE, WRITE)) {
      for (int i = 0; i < LARGE_MIB; i++) {
        out.write(bytes(MIB));
      }
      out.force(true);
    }
    readUncached(file, MIB, LARGE_MIB);
    readUncached(file, BLOCK, 300);
    try (FileChannel out = FileChannel.open(file, WRITE)) {
      for (int i = 0; i < 500; i++) {
        out.write(bytes(BLOCK), randomBlock());
      }
      out.force(true);
    }
    Files.delete(file); // bounds the space in TMPDIR
  }

  /** Java has no supported way to bypass the page cache. */
  private static void readUncached(Path file, int bytes, int count) throws IOException {
    runTool("dd", "if=" + file, "iflag=direct", "bs=" + bytes, "count=" + count, "status=none");
  }

  /** A tool that fails prints why. The training goes on, because its cache is still useful. */
  private static void runTool(String... command) throws IOException {
    new ProcessBuilder(command)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start()
        .onExit()
        .join();
  }

  private long randomBlock() {
    return (long) BLOCK * random.nextInt(LARGE_MIB * (MIB / BLOCK));
  }

  private void logs(Path file) throws IOException {
    try (FileChannel log = FileChannel.open(file, CREATE, WRITE)) {
      for (int i = 0; i < 300; i++) {
        log.write(bytes(BLOCK));
        log.force(i % 2 == 0);
      }
    }
    try (FileChannel log = FileChannel.open(file, WRITE, DSYNC)) {
      log.position(log.size());
      for (int i = 0; i < 100; i++) {
        log.write(bytes(BLOCK));
      }
    }
    try (FileChannel log = FileChannel.open(file, APPEND, DSYNC)) {
      for (int i = 0; i < 10; i++) {
        log.write(bytes(100));
      }
    }
  }

  /** Commits with a rollback journal, as SQLite does. */
  private void transactions(Path database, Path journal) throws IOException {
    try (FileChannel data = FileChannel.open(database, CREATE, READ, WRITE)) {
      for (int i = 0; i < 100; i++) {
        try (FileLock _ = data.lock(1L << 30, 1, false)) {
          data.read(bytes(16), 24);
          try (FileChannel undo = FileChannel.open(journal, CREATE, WRITE);
              FileChannel directory = FileChannel.open(root, READ)) {
            undo.write(bytes(512));
            undo.write(bytes(2 * BLOCK));
            undo.force(false);
            directory.force(false);
            undo.write(bytes(12), 0);
            undo.force(false);
            data.write(bytes(BLOCK), 0);
            data.write(bytes(BLOCK), BLOCK * (1L + i / 4));
            data.force(false);
          }
          Files.delete(journal);
        }
      }
    }
  }
}

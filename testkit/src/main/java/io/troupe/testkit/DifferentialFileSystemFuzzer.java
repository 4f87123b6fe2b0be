package io.troupe.testkit;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Applies the same random {@link Files} operations to a tested and a local directory, and compares
 * each outcome and the resulting trees. Deterministic for a given seed.
 */
public final class DifferentialFileSystemFuzzer {
  private static final List<String> NAMES = List.of("a", "b", "c", "ä €", "d-1");
  private static final int MAX_BYTES = 70_000;
  private static final int COMPARED_EVERY = 50;

  private static final List<StandardOpenOption> OPEN =
      List.of(
          StandardOpenOption.CREATE,
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.APPEND);

  /** One operation, whose result is compared. */
  @FunctionalInterface
  private interface Step {
    Object apply(Path root) throws IOException;
  }

  private final Path tested;
  private final Path local;
  private final Random random;
  private final List<String> history = new ArrayList<>();

  private DifferentialFileSystemFuzzer(Path tested, Path local, long seed) {
    this.tested = tested;
    this.local = local;
    this.random = new Random(seed);
  }

  /**
   * Runs the comparison. Each directory must be empty and the only entry of its parent, because
   * symlinks may point outside it.
   *
   * @param tested the directory under test
   * @param local the reference directory on a local file system
   * @throws AssertionError with the last steps, if the outcomes differ
   */
  public static void run(Path tested, Path local, long seed, int steps) throws IOException {
    DifferentialFileSystemFuzzer model = new DifferentialFileSystemFuzzer(tested, local, seed);
    for (int i = 1; i <= steps; i++) {
      model.step();
      if (i % COMPARED_EVERY == 0 || i == steps) {
        model.compare("all", DifferentialFileSystemFuzzer::tree);
      }
    }
  }

  // ---- outcomes

  private void compare(String what, Step step) {
    history.add(what);
    Object expected = outcome(step, local);
    Object actual = outcome(step, tested);
    history.set(history.size() - 1, what + " = " + expected);
    if (!expected.equals(actual)) {
      throw new AssertionError(
          "after\n  %s\nit was\n  %s"
              .formatted(
                  String.join(
                      "\n  ", history.subList(Math.max(0, history.size() - 40), history.size())),
                  actual));
    }
  }

  private static Object outcome(Step step, Path root) {
    try {
      return step.apply(root);
    } catch (NoSuchFileException | FileAlreadyExistsException | DirectoryNotEmptyException e) {
      return e.getClass().getSimpleName();
    } catch (IOException e) {
      return "another IOException"; // the exact type depends on the platform
    }
  }

  private static SortedMap<String, String> tree(Path root) throws IOException {
    SortedMap<String, String> all = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path p : (Iterable<Path>) files::iterator) {
        BasicFileAttributes a = Files.readAttributes(p, BasicFileAttributes.class, NOFOLLOW_LINKS);
        String what =
            a.isSymbolicLink()
                ? "to " + Files.readSymbolicLink(p)
                : PosixFilePermissions.toString(Files.getPosixFilePermissions(p))
                    + (a.isDirectory() ? " directory" : " " + content(Files.readAllBytes(p)));
        all.put(root.relativize(p).toString(), what);
      }
    }
    return all;
  }

  private static String content(byte[] bytes) {
    return bytes.length + " bytes " + Arrays.hashCode(bytes);
  }

  // ---- steps

  private String path() {
    StringBuilder path = new StringBuilder(name());
    while (random.nextInt(5) < 2) {
      path.append('/').append(name());
    }
    return path.toString();
  }

  private String name() {
    return NAMES.get(random.nextInt(NAMES.size()));
  }

  private byte[] bytes() {
    byte[] bytes = new byte[random.nextInt(random.nextBoolean() ? 100 : MAX_BYTES)];
    random.nextBytes(bytes);
    return bytes;
  }

  private void step() {
    String p = path();
    switch (random.nextInt(20)) {
      case 0, 1, 2 -> compare("make directory " + p, r -> made(Files.createDirectory(at(r, p))));
      case 3 -> compare("make directories " + p, r -> made(Files.createDirectories(at(r, p))));
      case 4, 5, 6 -> write(p);
      case 7 -> stream(p);
      case 8, 9 -> channel(p);
      case 10 -> compare("read " + p, r -> content(Files.readAllBytes(at(r, p))));
      case 11 -> compare("list " + p, r -> names(at(r, p)));
      case 12 -> link(p);
      case 13, 14 -> copy(p);
      case 15, 16 -> move(p);
      case 17 -> attributes(p);
      case 18 -> compare("delete " + p, r -> Files.deleteIfExists(at(r, p)));
      default -> {
        if (random.nextInt(4) == 0) {
          compare("delete all in " + p, r -> deleteAll(at(r, p)));
        }
      }
    }
  }

  private static Path at(Path root, String path) {
    return root.resolve(path);
  }

  private static Object made(Path path) {
    return path.getFileName().toString();
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> names = Files.list(directory)) {
      return names.map(n -> n.getFileName().toString()).sorted().toList();
    }
  }

  private void write(String p) {
    List<OpenOption> options = new ArrayList<>();
    options.add(StandardOpenOption.WRITE);
    for (StandardOpenOption o : OPEN) {
      boolean clash = o == StandardOpenOption.APPEND && options.contains(OPEN.get(2));
      if (!clash && random.nextInt(o == StandardOpenOption.CREATE ? 4 : 3) > 1) {
        options.add(o);
      }
    }
    byte[] bytes = bytes();
    compare(
        "write %d bytes to %s %s".formatted(bytes.length, p, options),
        r -> Files.size(Files.write(at(r, p), bytes, options.toArray(OpenOption[]::new))));
  }

  /** Checks that each write to a stream is visible at once. */
  private void stream(String p) {
    byte[] bytes = bytes();
    int part = bytes.length / 3 + 1;
    compare(
        "stream %d bytes to %s".formatted(bytes.length, p),
        r -> {
          List<Long> sizes = new ArrayList<>();
          try (OutputStream out = Files.newOutputStream(at(r, p))) {
            for (int i = 0; i < bytes.length; i += part) {
              out.write(bytes, i, Math.min(part, bytes.length - i));
              sizes.add(Files.size(at(r, p)));
            }
          }
          return sizes;
        });
  }

  private void channel(String p) {
    byte[] bytes = bytes();
    long position = random.nextInt(MAX_BYTES);
    long newSize = random.nextInt(MAX_BYTES);
    boolean truncates = random.nextBoolean();
    compare(
        "%d bytes at %d of %s%s"
            .formatted(bytes.length, position, p, truncates ? ", cut to " + newSize : ""),
        r -> {
          try (SeekableByteChannel c =
              Files.newByteChannel(at(r, p), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            c.position(position).write(ByteBuffer.wrap(bytes));
            if (truncates) {
              c.truncate(newSize);
            }
            long behind = c.position();
            ByteBuffer read = ByteBuffer.allocate(3000);
            c.position(position / 2);
            while (read.hasRemaining() && c.read(read) >= 0) {
              // A read may be short.
            }
            return "%d of %d, %s"
                .formatted(behind, c.size(), content(Arrays.copyOf(read.array(), read.position())));
          }
        });
  }

  private void link(String p) {
    String to = random.nextBoolean() ? path() : "../" + name();
    if (random.nextBoolean()) {
      compare(
          "link %s to %s".formatted(p, to),
          r -> {
            Path link = at(r, p);
            return made(Files.createSymbolicLink(link, link.getFileSystem().getPath(to)));
          });
    } else {
      String existing = path();
      compare(
          "name %s for %s".formatted(p, existing),
          r -> made(Files.createLink(at(r, p), at(r, existing))));
    }
  }

  private CopyOption[] options(CopyOption... some) {
    return Stream.of(some).filter(o -> random.nextBoolean()).toArray(CopyOption[]::new);
  }

  private void copy(String from) {
    String to = path();
    CopyOption[] options =
        options(
            StandardCopyOption.REPLACE_EXISTING,
            StandardCopyOption.COPY_ATTRIBUTES,
            NOFOLLOW_LINKS);
    if (isInside(from, to)) {
      return;
    }
    compare(
        "copy %s to %s %s".formatted(from, to, List.of(options)),
        r -> made(Files.copy(at(r, from), at(r, to), options)));
  }

  private void move(String from) {
    String to = path();
    CopyOption[] options = options(StandardCopyOption.REPLACE_EXISTING);
    if (isInside(from, to)) {
      return;
    }
    compare(
        "move %s to %s %s".formatted(from, to, List.of(options)),
        r -> made(Files.move(at(r, from), at(r, to), options)));
  }

  /** Whether the target is inside the source. The JDK deletes the target before it detects that. */
  private boolean isInside(String from, String to) {
    try {
      Path parent = at(local, to).resolveSibling(".").toRealPath();
      return parent.startsWith(at(local, from).toRealPath(NOFOLLOW_LINKS))
          || parent.startsWith(at(local, from).toRealPath());
    } catch (IOException e) {
      return false;
    }
  }

  private void attributes(String p) {
    FileTime time = FileTime.fromMillis(random.nextInt(Integer.MAX_VALUE));
    String permissions = "rwx" + (random.nextBoolean() ? "r-x" : "-w-") + "r--";
    compare(
        "%s and %s for %s".formatted(permissions, time, p),
        r -> {
          Path path = at(r, p);
          Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
          Files.setLastModifiedTime(path, time);
          return PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
              + Files.getLastModifiedTime(path);
        });
  }

  private static Object deleteAll(Path top) throws IOException {
    List<Path> deleted = new ArrayList<>();
    Files.walkFileTree(
        top,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            return delete(file);
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, IOException failure)
              throws IOException {
            return delete(directory);
          }

          private FileVisitResult delete(Path path) throws IOException {
            Files.delete(path);
            deleted.add(path);
            return FileVisitResult.CONTINUE;
          }
        });
    return deleted.size();
  }
}

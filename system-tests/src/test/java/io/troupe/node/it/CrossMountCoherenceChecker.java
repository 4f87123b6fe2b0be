package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Makes a change through one mount and immediately reads it through another, whose kernel has
 * cached the old state. The mounts take turns in both roles.
 */
final class CrossMountCoherenceChecker implements AutoCloseable {
  private static final int FILES = 8;
  private static final int BYTES = 3 * 4096;

  /** The state that is changed and read. */
  enum ChangeKind {
    CONTENT,
    MAPPING,
    SIZE,
    TRUNCATE,
    MODE,
    NAME,
    REPLACED,
    XATTR
  }

  /** A file that is open through one mount. */
  private record MountedFile(Path path, FileChannel channel, MemorySegment mapping) {
    long number(long at) throws IOException {
      ByteBuffer read = ByteBuffer.allocate(Long.BYTES);
      return channel.read(read, at) == Long.BYTES ? read.getLong(0) : -1;
    }

    void write(long at, long number) throws IOException {
      channel.write(ByteBuffer.allocate(Long.BYTES).putLong(0, number), at);
    }

    Path sibling(String suffix) {
      return path.resolveSibling(path.getFileName() + suffix);
    }
  }

  private final Arena arena = Arena.ofConfined();
  private final List<List<MountedFile>> files = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private long number;

  CrossMountCoherenceChecker(List<Path> directories) throws IOException {
    for (int f = 0; f < FILES; f++) {
      Files.write(directories.getFirst().resolve("f" + f), new byte[BYTES]);
      Files.writeString(directories.getFirst().resolve("f" + f + ".text"), "");
      List<MountedFile> opens = new ArrayList<>();
      for (Path directory : directories) {
        Path path = directory.resolve("f" + f);
        FileChannel channel =
            FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        opens.add(
            new MountedFile(
                path, channel, channel.map(FileChannel.MapMode.READ_ONLY, 0, BYTES, arena)));
      }
      files.add(opens);
    }
  }

  /** Runs pairs of change and read, and fails at the first stale read. */
  void run(ChangeKind kind, int pairs) throws IOException {
    for (int i = 0; i < pairs; i++) {
      List<MountedFile> opens = files.get(random.nextInt(FILES));
      int writer = random.nextInt(opens.size());
      MountedFile from = opens.get(writer);
      MountedFile to = opens.get((writer + 1 + random.nextInt(opens.size() - 1)) % opens.size());
      long at = random.nextInt(BYTES / Long.BYTES) * (long) Long.BYTES;
      observe(kind, to, at);
      observe(kind, to, at); // the first reply after a recall is not cached
      Object changed = change(kind, from, at, ++number);
      assertThat(observe(kind, to, at)).as("%s, pair %d", kind, i).isEqualTo(changed);
    }
  }

  private static Object change(ChangeKind kind, MountedFile file, long at, long number)
      throws IOException {
    return switch (kind) {
      case CONTENT, MAPPING -> {
        file.write(at, number);
        yield number;
      }
      case SIZE -> {
        long size = file.channel().size();
        file.write(size, number);
        yield List.of(size + Long.BYTES, number);
      }
      case TRUNCATE -> {
        String text = "x".repeat((int) (number % 50)) + number;
        Files.writeString(file.sibling(".text"), text);
        yield text;
      }
      case MODE -> {
        int mode = (int) (number % 0777);
        Files.setAttribute(file.path(), "unix:mode", mode);
        yield mode;
      }
      case NAME -> {
        boolean existed = Files.deleteIfExists(file.sibling(".name"));
        yield !existed && Files.exists(Files.createFile(file.sibling(".name")));
      }
      case REPLACED -> {
        Path written = Files.writeString(file.sibling(".new"), "n" + number);
        Files.move(written, file.sibling(".text"), StandardCopyOption.ATOMIC_MOVE);
        yield "n" + number;
      }
      case XATTR -> {
        boolean existed = xattr(file);
        UserDefinedFileAttributeView view =
            Files.getFileAttributeView(file.path(), UserDefinedFileAttributeView.class);
        if (existed) {
          view.delete("x");
        } else {
          view.write("x", ByteBuffer.allocate(1));
        }
        yield !existed;
      }
    };
  }

  private static Object observe(ChangeKind kind, MountedFile file, long at) throws IOException {
    return switch (kind) {
      case CONTENT -> file.number(at);
      case MAPPING -> file.mapping().get(ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN), at);
      case SIZE -> {
        long size = file.channel().size();
        yield List.of(size, file.number(size - Long.BYTES));
      }
      case TRUNCATE, REPLACED -> Files.readString(file.sibling(".text"));
      case MODE -> (Integer) Files.getAttribute(file.path(), "unix:mode") & 0777;
      case NAME -> Files.exists(file.sibling(".name"));
      case XATTR -> xattr(file);
    };
  }

  private static boolean xattr(MountedFile file) {
    try {
      return Files.getFileAttributeView(file.path(), UserDefinedFileAttributeView.class).size("x")
          > 0;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    arena.close();
    for (List<MountedFile> opens : files) {
      for (MountedFile mountedFile : opens) {
        mountedFile.channel().close();
      }
    }
  }
}

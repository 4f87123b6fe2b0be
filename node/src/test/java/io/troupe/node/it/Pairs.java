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
final class Pairs implements AutoCloseable {
  private static final int FILES = 8;
  private static final int BYTES = 3 * 4096;

  /** The state that is changed and read. */
  enum Kind {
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
  private record Open(Path path, FileChannel channel, MemorySegment mapping) {
    long number(long at) throws IOException {
      ByteBuffer read = ByteBuffer.allocate(Long.BYTES);
      return channel.read(read, at) == Long.BYTES ? read.getLong(0) : -1;
    }

    void write(long at, long number) throws IOException {
      channel.write(ByteBuffer.allocate(Long.BYTES).putLong(0, number), at);
    }

    Path beside(String suffix) {
      return path.resolveSibling(path.getFileName() + suffix);
    }
  }

  private final Arena arena = Arena.ofConfined();
  private final List<List<Open>> files = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private long number;

  Pairs(List<Path> directories) throws IOException {
    for (int f = 0; f < FILES; f++) {
      Files.write(directories.getFirst().resolve("f" + f), new byte[BYTES]);
      Files.writeString(directories.getFirst().resolve("f" + f + ".text"), "");
      List<Open> opens = new ArrayList<>();
      for (Path directory : directories) {
        Path path = directory.resolve("f" + f);
        FileChannel channel =
            FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        opens.add(
            new Open(path, channel, channel.map(FileChannel.MapMode.READ_ONLY, 0, BYTES, arena)));
      }
      files.add(opens);
    }
  }

  /** Runs pairs of change and read, and fails at the first stale read. */
  void run(Kind kind, int pairs) throws IOException {
    for (int i = 0; i < pairs; i++) {
      List<Open> opens = files.get(random.nextInt(FILES));
      int writer = random.nextInt(opens.size());
      Open from = opens.get(writer);
      Open to = opens.get((writer + 1 + random.nextInt(opens.size() - 1)) % opens.size());
      long at = random.nextInt(BYTES / Long.BYTES) * (long) Long.BYTES;
      look(kind, to, at);
      look(kind, to, at); // the first reply after a recall is not cached
      Object changed = change(kind, from, at, ++number);
      assertThat(look(kind, to, at)).as("%s, pair %d", kind, i).isEqualTo(changed);
    }
  }

  private static Object change(Kind kind, Open file, long at, long number) throws IOException {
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
        Files.writeString(file.beside(".text"), text);
        yield text;
      }
      case MODE -> {
        int mode = (int) (number % 0777);
        Files.setAttribute(file.path(), "unix:mode", mode);
        yield mode;
      }
      case NAME -> {
        boolean wasThere = Files.deleteIfExists(file.beside(".name"));
        yield !wasThere && Files.exists(Files.createFile(file.beside(".name")));
      }
      case REPLACED -> {
        Path written = Files.writeString(file.beside(".new"), "n" + number);
        Files.move(written, file.beside(".text"), StandardCopyOption.ATOMIC_MOVE);
        yield "n" + number;
      }
      case XATTR -> {
        boolean wasThere = xattr(file);
        UserDefinedFileAttributeView view =
            Files.getFileAttributeView(file.path(), UserDefinedFileAttributeView.class);
        if (wasThere) {
          view.delete("x");
        } else {
          view.write("x", ByteBuffer.allocate(1));
        }
        yield !wasThere;
      }
    };
  }

  private static Object look(Kind kind, Open file, long at) throws IOException {
    return switch (kind) {
      case CONTENT -> file.number(at);
      case MAPPING -> file.mapping().get(ValueLayout.JAVA_LONG.withOrder(ByteOrder.BIG_ENDIAN), at);
      case SIZE -> {
        long size = file.channel().size();
        yield List.of(size, file.number(size - Long.BYTES));
      }
      case TRUNCATE, REPLACED -> Files.readString(file.beside(".text"));
      case MODE -> (Integer) Files.getAttribute(file.path(), "unix:mode") & 0777;
      case NAME -> Files.exists(file.beside(".name"));
      case XATTR -> xattr(file);
    };
  }

  private static boolean xattr(Open file) {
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
    for (List<Open> opens : files) {
      for (Open open : opens) {
        open.channel().close();
      }
    }
  }
}

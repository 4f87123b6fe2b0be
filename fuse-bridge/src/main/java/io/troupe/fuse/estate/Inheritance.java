package io.troupe.fuse.estate;

import io.troupe.actors.id.FileId;
import io.troupe.fuse.libc.Children;
import io.troupe.fuse.mount.Connection;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.transport.DeviceChannel;
import io.troupe.fuse.transport.Notifier;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What is passed from one process of a mount to the next, as open descriptors.
 *
 * @param memory the descriptor of the estate
 * @param channels those of {@code /dev/fuse}: the kernel ends the requests of one that is closed.
 *     None where it cannot send requests again
 */
public record Inheritance(Estate estate, int memory, List<Integer> channels) {
  /** Has the numbers of the descriptors, that of the memory first. */
  static final String VARIABLE = "TROUPE_INHERITED";

  public Inheritance {
    channels = List.copyOf(channels);
  }

  /** Of a new mount. */
  public static Inheritance begin(Estate.Mount mount, List<Integer> channels) throws IOException {
    int memory = Children.memory("troupe-mount");
    return new Inheritance(Estate.begin(map(memory), mount), memory, channels);
  }

  /**
   * What this process was started with; empty where it is the first of its mount. A {@link Standby}
   * must not call this before its turn, because it indexes the estate.
   *
   * @throws MountException where a later version has left it
   */
  public static Optional<Inheritance> ofThisProcess() throws IOException {
    String numbers =
        Standby.ofThisProcess().map(Standby::inherited).orElse(System.getenv(VARIABLE));
    if (numbers == null) {
      return Optional.empty();
    }
    List<Integer> all = Arrays.stream(numbers.split(",", -1)).map(Integer::valueOf).toList();
    Estate estate = Estate.left(map(all.getFirst())).orElseThrow(Inheritance::unknownFormat);
    return Optional.of(new Inheritance(estate, all.getFirst(), all.subList(1, all.size())));
  }

  /** Reads only the header, so the process that writes the estate may still run. */
  static Path mountPoint(int memory) throws IOException {
    return Estate.directory(map(memory)).orElseThrow(Inheritance::unknownFormat);
  }

  private static MountException unknownFormat() {
    return new MountException(
        "cannot take a mount over from a later version of Troupe; mount it anew");
  }

  private static MemorySegment map(int fd) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            Path.of("/proc/self/fd/" + fd), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return file.map(FileChannel.MapMode.READ_WRITE, 0, Slots.BYTES, Arena.ofAuto());
    }
  }

  /** Whether the mount is still there, if only for who has files open; it is not asked anything. */
  public boolean isMounted() throws IOException {
    if (channels.isEmpty()) {
      return new Connection(estate.mount().device()).isMountedOn(estate.mount().directory());
    }
    Notifier kernel = new Notifier();
    kernel.begin(DeviceChannel.of(channels.getFirst()));
    return kernel.attributes(FileId.ROOT_INODE);
  }

  List<Integer> descriptors() {
    return Stream.concat(Stream.of(memory), channels.stream()).toList();
  }
}

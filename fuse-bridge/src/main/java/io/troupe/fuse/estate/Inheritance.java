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
 * The open descriptors that one process of a mount passes to the next.
 *
 * @param memory the descriptor of the handover state
 * @param channels the descriptors of {@code /dev/fuse}, since closing one aborts its requests;
 *     empty if the kernel cannot resend requests
 */
public record Inheritance(Estate estate, int memory, List<Integer> channels) {
  /**
   * The environment variable that lists the descriptor numbers, starting with the handover state's.
   */
  static final String VARIABLE = "TROUPE_INHERITED";

  public Inheritance {
    channels = List.copyOf(channels);
  }

  /** Creates the handover state of a new mount. */
  public static Inheritance begin(Estate.Mount mount, List<Integer> channels) throws IOException {
    int memory = Children.memory("troupe-mount");
    return new Inheritance(Estate.begin(map(memory), mount), memory, channels);
  }

  /**
   * Returns the descriptors that this process has inherited, or empty for the first process of a
   * mount. A {@link Standby} must not call this before its turn, because it indexes the handover
   * state.
   *
   * @throws MountException if the state has the format of a later release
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

  /** Reads only the header, so the process that writes the handover state may still be running. */
  static Path mountPoint(int memory) throws IOException {
    return Estate.directory(map(memory)).orElseThrow(Inheritance::unknownFormat);
  }

  private static MountException unknownFormat() {
    return new MountException(
        "cannot take a mount over from a later version of Troupe; mount it again");
  }

  private static MemorySegment map(int fd) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            Path.of("/proc/self/fd/" + fd), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return file.map(FileChannel.MapMode.READ_WRITE, 0, Slots.BYTES, Arena.ofAuto());
    }
  }

  /** Whether the mount still exists, even if detached with files open. Causes no FUSE request. */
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

package io.troupe.fuse.takeover;

import io.troupe.actors.id.FileId;
import io.troupe.fuse.libc.ProcessSpawner;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.mount.SysfsFuseConnection;
import io.troupe.fuse.transport.FuseDeviceChannel;
import io.troupe.fuse.transport.KernelNotifier;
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
 * @param stateFd the descriptor of the handover state
 * @param channels the descriptors of {@code /dev/fuse}, since closing one aborts its requests;
 *     empty if the kernel cannot resend requests
 */
public record HandoverFileDescriptors(
    MountHandoverState state, int stateFd, List<Integer> channels) {
  /**
   * The environment variable that lists the descriptor numbers, starting with the handover state's.
   */
  static final String VARIABLE = "TROUPE_INHERITED";

  public HandoverFileDescriptors {
    channels = List.copyOf(channels);
  }

  /** Creates the handover state of a new mount. */
  public static HandoverFileDescriptors create(
      MountHandoverState.MountParameters mount, List<Integer> channels) throws IOException {
    int stateFd = ProcessSpawner.createMemfd("troupe-mount");
    return new HandoverFileDescriptors(
        MountHandoverState.create(map(stateFd), mount), stateFd, channels);
  }

  /**
   * Returns the descriptors that this process has inherited, or empty for the first process of a
   * mount. A {@link StandbyMountProcess} must not call this before its turn, because it indexes the
   * handover state.
   *
   * @throws MountException if the state has the format of a later release
   */
  public static Optional<HandoverFileDescriptors> ofThisProcess() throws IOException {
    String numbers =
        StandbyMountProcess.ofThisProcess()
            .map(StandbyMountProcess::inherited)
            .orElse(System.getenv(VARIABLE));
    if (numbers == null) {
      return Optional.empty();
    }
    List<Integer> all = Arrays.stream(numbers.split(",", -1)).map(Integer::valueOf).toList();
    MountHandoverState state =
        MountHandoverState.open(map(all.getFirst()))
            .orElseThrow(HandoverFileDescriptors::unknownFormat);
    return Optional.of(
        new HandoverFileDescriptors(state, all.getFirst(), all.subList(1, all.size())));
  }

  /** Reads only the header, so the process that writes the handover state may still be running. */
  static Path mountPoint(int stateFd) throws IOException {
    return MountHandoverState.directory(map(stateFd))
        .orElseThrow(HandoverFileDescriptors::unknownFormat);
  }

  private static MountException unknownFormat() {
    return new MountException(
        "cannot take over a mount that a newer version of Troupe served; mount the volume again");
  }

  private static MemorySegment map(int fd) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            Path.of("/proc/self/fd/" + fd), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return file.map(
          FileChannel.MapMode.READ_WRITE, 0, SharedMemorySlotTable.BYTES, Arena.ofAuto());
    }
  }

  /** Whether the mount still exists, even if detached with files open. Causes no FUSE request. */
  public boolean isMounted() throws IOException {
    if (channels.isEmpty()) {
      return new SysfsFuseConnection(state.mount().device()).isMountedOn(state.mount().directory());
    }
    KernelNotifier kernel = new KernelNotifier();
    kernel.start(FuseDeviceChannel.of(channels.getFirst()));
    return kernel.invalidateAttributes(FileId.ROOT_INODE);
  }

  List<Integer> descriptors() {
    return Stream.concat(Stream.of(stateFd), channels.stream()).toList();
  }
}

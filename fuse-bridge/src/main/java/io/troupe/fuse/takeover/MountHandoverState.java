package io.troupe.fuse.takeover;

import io.troupe.fuse.protocol.RootInodeMapping;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.succession.UnsyncedLog;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The state in shared memory that the next process of a mount needs, consistent at any crash point.
 * The next process may be of a later release, so a layout change needs a new format number.
 *
 * <pre>
 *   header   | minor (8) | flags (8) | device (8) | roots (8) | holder (8) | session (2 + 78) | directory (2 + 4096) |
 *   slots    see {@link HandoverHandleTable}, {@link HandoverLockTable}, {@link HandoverRequestTable},
 *            {@link HandoverUnsyncedWriteLog}, {@link HandoverRemovedInodeTable}; slots of an unknown kind are ignored
 * </pre>
 */
public final class MountHandoverState {
  private static final long FORMAT = 1;
  private static final int MINOR = SharedMemorySlotTable.HEADER;
  private static final int FLAGS = MINOR + 8;
  private static final int DEVICE = FLAGS + 8;
  private static final int ROOTS = DEVICE + 8;
  private static final int HOLDER = ROOTS + 8;
  private static final int SESSION = HOLDER + 8;
  private static final int DIRECTORY = SESSION + 80;

  /**
   * Identifies the mount and the protocol negotiated with the kernel.
   *
   * @param device the device number of the mount
   */
  public record MountParameters(
      Path directory, int device, int minor, long flags, RootInodeMapping rootInodeMapping) {}

  private final MemorySegment memory;
  private final HandoverHandleTable handles;
  private final HandoverLockTable locks;
  private final HandoverRequestTable requests;
  private final UnsyncedLog unsynced;
  private final HandoverRemovedInodeTable removals;
  private volatile Optional<Succession.Identity> recordedIdentity = Optional.empty();

  MountHandoverState(MemorySegment memory) {
    this.memory = memory;
    SharedMemorySlotTable sharedMemorySlotTable = new SharedMemorySlotTable(memory);
    this.handles = new HandoverHandleTable(sharedMemorySlotTable);
    this.locks = new HandoverLockTable(sharedMemorySlotTable);
    this.requests = new HandoverRequestTable(sharedMemorySlotTable);
    this.unsynced = new HandoverUnsyncedWriteLog(sharedMemorySlotTable);
    this.removals = new HandoverRemovedInodeTable(sharedMemorySlotTable);
  }

  /** Initializes the state of a new mount in zeroed memory. */
  static MountHandoverState create(MemorySegment memory, MountParameters mount) {
    MountHandoverState state = new MountHandoverState(memory);
    memory.set(ValueLayout.JAVA_LONG, MINOR, mount.minor());
    memory.set(ValueLayout.JAVA_LONG, FLAGS, mount.flags());
    memory.set(ValueLayout.JAVA_LONG, DEVICE, mount.device());
    memory.set(
        ValueLayout.JAVA_LONG, ROOTS, mount.rootInodeMapping() == RootInodeMapping.TWO ? 2 : 1);
    state.text(DIRECTORY, mount.directory().toString());
    memory.set(ValueLayout.JAVA_LONG, 0, FORMAT);
    return state;
  }

  /** Opens existing state. Returns empty if it has the format of a later release. */
  static Optional<MountHandoverState> open(MemorySegment memory) {
    return memory.get(ValueLayout.JAVA_LONG, 0) == FORMAT
        ? Optional.of(new MountHandoverState(memory))
        : Optional.empty();
  }

  /** Reads the mount point. Returns empty if the format is unknown. */
  static Optional<Path> directory(MemorySegment memory) {
    return memory.get(ValueLayout.JAVA_LONG, 0) == FORMAT
        ? Optional.of(Path.of(text(memory, DIRECTORY)))
        : Optional.empty();
  }

  private long word(int at) {
    return memory.get(ValueLayout.JAVA_LONG, at);
  }

  private void text(int at, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    MemorySegment.copy(bytes, 0, memory, ValueLayout.JAVA_BYTE, at + 2L, bytes.length);
    memory.set(ValueLayout.JAVA_SHORT, at, (short) bytes.length);
  }

  private String text(int at) {
    return text(memory, at);
  }

  private static String text(MemorySegment memory, int at) {
    return new String(
        memory
            .asSlice(at + 2L, memory.get(ValueLayout.JAVA_SHORT, at))
            .toArray(ValueLayout.JAVA_BYTE),
        StandardCharsets.UTF_8);
  }

  public MountParameters mount() {
    return new MountParameters(
        Path.of(text(DIRECTORY)),
        (int) word(DEVICE),
        (int) word(MINOR),
        word(FLAGS),
        word(ROOTS) == 2 ? RootInodeMapping.TWO : RootInodeMapping.ONE);
  }

  /** Returns the identity under which the MRCs know the process that wrote this state. */
  public Succession.Identity identity() {
    return new Succession.Identity(word(HOLDER), text(SESSION));
  }

  /**
   * Records the identity. After a torn update, the next process merely has to wait until the MRCs
   * detect the crash themselves.
   */
  public void identity(Succession.Identity now) {
    if (recordedIdentity.filter(now::equals).isEmpty()) {
      recordedIdentity = Optional.of(now);
      memory.set(ValueLayout.JAVA_LONG, HOLDER, now.holder());
      text(SESSION, now.session());
    }
  }

  public HandoverHandleTable handles() {
    return handles;
  }

  public HandoverLockTable locks() {
    return locks;
  }

  public UnsyncedLog unsynced() {
    return unsynced;
  }

  public HandoverRemovedInodeTable removals() {
    return removals;
  }

  public HandoverRequestTable requests() {
    return requests;
  }
}

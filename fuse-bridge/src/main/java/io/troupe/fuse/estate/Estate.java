package io.troupe.fuse.estate;

import io.troupe.fuse.protocol.Roots;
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
 *   slots    see {@link NotedHandles}, {@link NotedLocks}, {@link NotedRequests},
 *            {@link NotedUnsynced}, {@link NotedRemovals}; slots of an unknown kind are ignored
 * </pre>
 */
public final class Estate {
  private static final long FORMAT = 1;
  private static final int MINOR = Slots.HEADER;
  private static final int FLAGS = MINOR + 8;
  private static final int DEVICE = FLAGS + 8;
  private static final int ROOTS = DEVICE + 8;
  private static final int HOLDER = ROOTS + 8;
  private static final int SESSION = HOLDER + 8;
  private static final int DIRECTORY = SESSION + 80;

  /**
   * Identifies the mount and the protocol negotiated with the kernel.
   *
   * @param device the minor device number of the mount
   */
  public record Mount(Path directory, int device, int minor, long flags, Roots roots) {}

  private final MemorySegment memory;
  private final NotedHandles handles;
  private final NotedLocks locks;
  private final NotedRequests requests;
  private final UnsyncedLog unsynced;
  private final NotedRemovals removals;
  private volatile Optional<Succession.Identity> noted = Optional.empty();

  Estate(MemorySegment memory) {
    this.memory = memory;
    Slots slots = new Slots(memory);
    this.handles = new NotedHandles(slots);
    this.locks = new NotedLocks(slots);
    this.requests = new NotedRequests(slots);
    this.unsynced = new NotedUnsynced(slots);
    this.removals = new NotedRemovals(slots);
  }

  /** Initializes the state of a new mount in zeroed memory. */
  static Estate begin(MemorySegment memory, Mount mount) {
    Estate estate = new Estate(memory);
    memory.set(ValueLayout.JAVA_LONG, MINOR, mount.minor());
    memory.set(ValueLayout.JAVA_LONG, FLAGS, mount.flags());
    memory.set(ValueLayout.JAVA_LONG, DEVICE, mount.device());
    memory.set(ValueLayout.JAVA_LONG, ROOTS, mount.roots() == Roots.TWO ? 2 : 1);
    estate.text(DIRECTORY, mount.directory().toString());
    memory.set(ValueLayout.JAVA_LONG, 0, FORMAT);
    return estate;
  }

  /** Opens existing state. Returns empty if it has the format of a later release. */
  static Optional<Estate> left(MemorySegment memory) {
    return memory.get(ValueLayout.JAVA_LONG, 0) == FORMAT
        ? Optional.of(new Estate(memory))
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

  public Mount mount() {
    return new Mount(
        Path.of(text(DIRECTORY)),
        (int) word(DEVICE),
        (int) word(MINOR),
        word(FLAGS),
        word(ROOTS) == 2 ? Roots.TWO : Roots.ONE);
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
    if (noted.filter(now::equals).isEmpty()) {
      noted = Optional.of(now);
      memory.set(ValueLayout.JAVA_LONG, HOLDER, now.holder());
      text(SESSION, now.session());
    }
  }

  public NotedHandles handles() {
    return handles;
  }

  public NotedLocks locks() {
    return locks;
  }

  public UnsyncedLog unsynced() {
    return unsynced;
  }

  public NotedRemovals removals() {
    return removals;
  }

  public NotedRequests requests() {
    return requests;
  }
}

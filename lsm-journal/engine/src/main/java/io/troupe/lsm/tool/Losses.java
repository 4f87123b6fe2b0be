package io.troupe.lsm.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.AtomicFileIo;
import io.troupe.lsm.disk.Disk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * The persistent list of unresolved data losses from repairs. Every copy of the store inherits it,
 * because lost data is otherwise indistinguishable from data that was never written. The file
 * exists only after a loss. Thread-safe.
 *
 * <pre>
 * LOSSES: | magic TRLO | version | length u32 | crc32c of the body | body |
 * body:   | count u32 | loss … |
 * loss:   | file | offset u64 | index | its name | from | through | first, last sequence u64 | what
 *         | count u32 | prefix for which it is resolved … |
 * </pre>
 *
 * <p>Strings and keys are length-prefixed; -1 means absent.
 */
public final class Losses {

  /** The file name. */
  public static final String FILE = "LOSSES";

  private static final int MAGIC = 0x54524c4f; // TRLO
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 16;

  /** A loss and the index name prefixes for which it is resolved. */
  private record Entry(Loss loss, Set<String> resolved) {}

  private final Disk disk;
  private List<Entry> entries;

  private Losses(Disk disk, List<Entry> entries) {
    this.disk = disk;
    this.entries = List.copyOf(entries);
  }

  /** Returns an empty list, which replaces any existing file when the first loss is added. */
  static Losses none(Disk disk) {
    return new Losses(disk, List.of());
  }

  /** Reads the list of a store; empty when it has none. */
  public static Losses load(Disk disk) throws IOException {
    if (!disk.list().contains(FILE)) {
      return none(disk);
    }
    return new Losses(disk, decode(AtomicFileIo.read(disk, FILE)));
  }

  /** Returns the loss that stands in for a corrupt list, whose entries are unknown. */
  static Loss unreadable() {
    return Loss.of(
        FILE, 0, "the list of earlier losses is unreadable, so any key may have been lost");
  }

  /**
   * Returns the unresolved losses of the indices with a name prefix. A loss without an index may
   * affect any of them.
   */
  public synchronized List<Loss> of(String prefix) {
    return entries.stream()
        .filter(entry -> affects(entry.loss(), prefix) && !entry.resolved().contains(prefix))
        .map(Entry::loss)
        .toList();
  }

  /** Durably excludes losses from the results of {@link #of} for a prefix. */
  public synchronized void resolve(String prefix, Collection<Loss> losses) throws IOException {
    Set<Loss> resolved = new HashSet<>(losses);
    List<Entry> left = new ArrayList<>();
    for (Entry entry : entries) {
      if (!resolved.contains(entry.loss()) || !affects(entry.loss(), prefix)) {
        left.add(entry);
      } else if (entry.loss().index() < 0) { // it may still affect other prefixes
        Set<String> prefixes = new TreeSet<>(entry.resolved());
        prefixes.add(prefix);
        left.add(new Entry(entry.loss(), prefixes));
      }
    }
    if (!left.equals(entries)) {
      AtomicFileIo.replace(disk, FILE, encode(left));
      entries = List.copyOf(left);
    }
  }

  /** Durably adds losses. Those already recorded by an interrupted repair are not duplicated. */
  synchronized void add(Collection<Loss> losses) throws IOException {
    List<Entry> all = new ArrayList<>(entries);
    for (Loss loss : new LinkedHashSet<>(losses)) {
      all.removeIf(entry -> entry.loss().equals(loss));
      all.add(new Entry(loss, Set.of())); // a repeated loss becomes unresolved again
    }
    if (!all.equals(entries)) {
      AtomicFileIo.replace(disk, FILE, encode(all));
      entries = List.copyOf(all);
    }
  }

  /** Writes the list into a copy of the store. */
  public synchronized void copyTo(Disk target) throws IOException {
    if (!entries.isEmpty()) {
      AtomicFileIo.replace(target, FILE, encode(entries));
    }
  }

  private static boolean affects(Loss loss, String prefix) {
    return loss.index() < 0 || loss.indexName().startsWith(prefix);
  }

  private static ByteBuffer encode(List<Entry> entries) throws IOException {
    var body = new ByteArrayOutputStream();
    var out = new DataOutputStream(body);
    out.writeInt(entries.size());
    for (Entry entry : entries) {
      Loss loss = entry.loss();
      text(out, loss.file());
      out.writeLong(loss.offset());
      out.writeInt(loss.index());
      text(out, loss.indexName());
      bytes(out, loss.from());
      bytes(out, loss.through());
      out.writeLong(loss.firstSequence());
      out.writeLong(loss.lastSequence());
      text(out, loss.what());
      out.writeInt(entry.resolved().size());
      for (String prefix : entry.resolved()) {
        text(out, prefix);
      }
    }
    byte[] written = body.toByteArray();
    return ByteBuffer.allocate(HEADER_BYTES + written.length)
        .putInt(MAGIC)
        .putInt(VERSION)
        .putInt(written.length)
        .putInt(checksum(written))
        .put(written)
        .flip();
  }

  private static List<Entry> decode(ByteBuffer bytes) throws IOException {
    try {
      if (bytes.getInt() != MAGIC) {
        throw new CorruptionException(
            FILE, 0, "the list of losses from earlier repairs has an invalid header");
      }
      int version = bytes.getInt();
      if (version != VERSION) {
        throw new CorruptionException(FILE, 4, "format version " + version + " is not known");
      }
      int length = bytes.getInt();
      int checksum = bytes.getInt();
      byte[] body = new byte[Math.clamp(length, 0, bytes.remaining())];
      bytes.get(body);
      if (body.length != length || checksum(body) != checksum) {
        throw new CorruptionException(
            FILE, 0, "the list of losses from earlier repairs fails its checksum");
      }
      return decode(new DataInputStream(new ByteArrayInputStream(body)));
    } catch (BufferUnderflowException e) {
      throw new CorruptionException(
          FILE, 0, "the list of losses from earlier repairs is truncated");
    }
  }

  private static List<Entry> decode(DataInputStream in) throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      var loss =
          new Loss(
              text(in),
              in.readLong(),
              in.readInt(),
              text(in),
              bytes(in),
              bytes(in),
              in.readLong(),
              in.readLong(),
              text(in));
      Set<String> resolved = new TreeSet<>();
      for (int prefixes = in.readInt(); prefixes > 0; prefixes--) {
        resolved.add(text(in));
      }
      entries.add(new Entry(loss, resolved));
    }
    return entries;
  }

  private static int checksum(byte[] bytes) {
    var crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  private static void text(DataOutputStream out, String text) throws IOException {
    bytes(out, Optional.of(text.getBytes(UTF_8)));
  }

  private static String text(DataInputStream in) throws IOException {
    return new String(bytes(in).orElseThrow(), UTF_8);
  }

  private static void bytes(DataOutputStream out, Optional<byte[]> bytes) throws IOException {
    out.writeInt(bytes.map(some -> some.length).orElse(-1));
    out.write(bytes.orElse(new byte[0]));
  }

  private static Optional<byte[]> bytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    return length < 0 ? Optional.empty() : Optional.of(in.readNBytes(length));
  }
}

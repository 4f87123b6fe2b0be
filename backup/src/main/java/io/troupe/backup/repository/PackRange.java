package io.troupe.backup.repository;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Consecutive bytes of a pack, read with one request. Thread-safe. */
public final class PackRange {
  /** Reading over a gap of this size is cheaper than another request. */
  private static final int MAX_GAP_BYTES = 256 << 10;

  private static final int MAX_RANGE_BYTES = 8 << 20;
  private final Repository repository;
  private final PackId pack;
  private final int offset;
  private final byte[] bytes;
  private final boolean hasBadSector;

  /** Creates a range; {@code bytes} is empty if the range could not be read as a whole. */
  PackRange(Repository repository, PackId pack, int offset, Optional<byte[]> bytes) {
    this.repository = repository;
    this.pack = pack;
    this.offset = offset;
    this.bytes = bytes.orElse(new byte[0]);
    this.hasBadSector = bytes.isEmpty();
  }

  /** Items whose blobs lie close together in one pack, ordered by offset. */
  public record Group<T>(PackId pack, int offset, int length, List<T> items) {
    public PackRange read(Repository repository) {
      return repository.readRange(pack, offset, length);
    }
  }

  /** Groups items so that few large requests read all their blobs. */
  public static <T> List<Group<T>> group(Collection<T> items, Function<T, BlobRef> blobOf) {
    Map<PackId, List<T>> byPack = new LinkedHashMap<>();
    items.forEach(
        item ->
            byPack.computeIfAbsent(blobOf.apply(item).pack(), _ -> new ArrayList<>()).add(item));
    List<Group<T>> groups = new ArrayList<>();
    byPack.forEach(
        (pack, inPack) -> {
          inPack.sort(Comparator.comparingInt(item -> blobOf.apply(item).offset()));
          for (int from = 0; from < inPack.size(); ) {
            int start = blobOf.apply(inPack.get(from)).offset();
            int end = start;
            int to = from;
            for (;
                to < inPack.size()
                    && end - start < MAX_RANGE_BYTES
                    && blobOf.apply(inPack.get(to)).offset() - end <= MAX_GAP_BYTES;
                to++) {
              end = blobOf.apply(inPack.get(to)).end();
            }
            groups.add(new Group<>(pack, start, end - start, inPack.subList(from, to)));
            from = to;
          }
        });
    return groups;
  }

  public boolean contains(BlobRef blob) {
    return blob.pack().equals(pack)
        && blob.offset() >= offset
        && blob.end() <= offset + bytes.length;
  }

  /**
   * Decodes and checks a blob of this range.
   *
   * @throws DamagedFileException if the blob is damaged, or the pack ends before it
   */
  public byte[] content(BlobRef blob) {
    if (hasBadSector) {
      return repository.readAlone(blob).content(blob);
    }
    Optional<byte[]> decoded =
        contains(blob)
            ? repository
                .codec()
                .decode(bytes, blob.offset() - offset, blob.storedBytes(), blob.contentBytes())
            : Optional.empty();
    return decoded
        .filter(content -> ContentHash.of(content).equals(blob.hash()))
        .orElseThrow(() -> repository.damaged(pack.file()));
  }

  /** Checks a blob, and returns its stored form. */
  public byte[] stored(BlobRef blob) {
    if (hasBadSector) {
      return repository.readAlone(blob).stored(blob);
    }
    var unused = content(blob);
    return Arrays.copyOfRange(bytes, blob.offset() - offset, blob.end() - offset);
  }
}

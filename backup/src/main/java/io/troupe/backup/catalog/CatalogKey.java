package io.troupe.backup.catalog;

import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.util.List;

/**
 * A key of the catalog. All keys of an inode are adjacent.
 *
 * @param position 0 for an inode, the number of a chunk, or the cookie of a directory entry
 */
public record CatalogKey(long inode, Kind kind, long position) implements Comparable<CatalogKey> {
  /** The part of a file that one blob holds. It is a multiple of every object size. */
  public static final int CHUNK_BYTES = 1 << 20;

  public static final CatalogKey FIRST = ofInode(0);
  public static final CatalogKey END = ofInode(Long.MAX_VALUE);
  private static final List<Kind> KINDS = List.of(Kind.values());

  /** The type of the key's value. */
  public enum Kind {
    INODE(0),
    CHUNK(1),
    ENTRY(2);
    private final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  public static CatalogKey ofInode(long inode) {
    return new CatalogKey(inode, Kind.INODE, 0);
  }

  public static CatalogKey ofChunk(long inode, long chunk) {
    return new CatalogKey(inode, Kind.CHUNK, chunk);
  }

  public static CatalogKey ofEntry(long directory, long cookie) {
    return new CatalogKey(directory, Kind.ENTRY, cookie);
  }

  /** Returns the smallest key after this one. */
  public CatalogKey next() {
    return position == Long.MAX_VALUE
        ? ofInode(inode + 1)
        : new CatalogKey(inode, kind, position + 1);
  }

  public boolean isBefore(CatalogKey other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(CatalogKey other) {
    if (inode != other.inode) {
      return Long.compare(inode, other.inode);
    }
    return kind != other.kind ? kind.compareTo(other.kind) : Long.compare(position, other.position);
  }

  void encode(Encoder out) {
    out.number(inode).number(kind.code).number(position);
  }

  static CatalogKey decode(Decoder in) {
    return new CatalogKey(in.number(), KINDS.get(in.unsigned()), in.number());
  }
}

package io.troupe.actors.id;

/**
 * A file (or directory, symlink, device): its volume and inode number. Never reused.
 *
 * @param inode partition in the upper 16 bits, serial number in the lower 48; the root directory is
 *     1
 */
public record FileId(VolumeId volume, long inode) {
  /** The inode number of a volume's root directory; FUSE asks for the same. */
  public static final long ROOT_INODE = 1;

  /** The highest number of a {@linkplain #inPart part}. */
  public static final int MAX_PART = 31;

  /** Migrations number their targets from here on, except that part 0 may keep its number. */
  public static final int FIRST_MIGRATED_PART = 8;

  /** Leaves room for 1,024 partitions. */
  private static final int PART_SHIFT = 58;

  /**
   * Returns the id under which OSDs store a part of this file. To them each part is a sparse file
   * of its own, so it migrates alone and can share a store with other parts. Part 0 has the file's
   * id.
   */
  public FileId inPart(int part) {
    return part == part()
        ? this
        : new FileId(volume, inode ^ ((long) (part ^ part()) << PART_SHIFT));
  }

  public int part() {
    return (int) (inode >>> PART_SHIFT) & MAX_PART;
  }

  /** Returns the file that this part belongs to, which is all that MRCs know. */
  public FileId whole() {
    return inPart(0);
  }

  public PartitionId partition() {
    return PartitionId.ofInode(volume, inode);
  }

  public static FileId of(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException("not a file id (VOLUME:INODE): " + text);
    }
    return new FileId(
        VolumeId.of(text.substring(0, colon)), Long.parseUnsignedLong(text.substring(colon + 1)));
  }

  @Override
  public String toString() {
    return volume + ":" + Long.toUnsignedString(inode);
  }
}

package io.troupe.backup.repository;

/**
 * The location of a blob in a pack, and the hash of its content.
 *
 * @param storedBytes the length in the pack
 * @param contentBytes the length after decryption and decompression
 */
public record BlobRef(
    PackId pack, int offset, int storedBytes, int contentBytes, ContentHash hash) {
  /**
   * Stands for a chunk that the volume could not read. Its pack never exists, so that no reader of
   * any release takes the chunk for data or for a hole.
   */
  public static BlobRef unreadable(int contentBytes) {
    return new BlobRef(
        PackId.NONE, 0, 1, contentBytes, ContentHash.fromBytes(new byte[ContentHash.BYTES]));
  }

  /** Whether this is a result of {@link #unreadable}. */
  public boolean isUnreadable() {
    return pack.equals(PackId.NONE);
  }

  public void encode(Encoder out) {
    out.number(pack.high())
        .number(pack.low())
        .number(offset)
        .number(storedBytes)
        .number(contentBytes)
        .bytes(hash.toBytes());
  }

  public byte[] toBytes() {
    Encoder out = new Encoder();
    encode(out);
    return out.toBytes();
  }

  public static BlobRef decode(Decoder in) {
    return new BlobRef(
        new PackId(in.number(), in.number()),
        in.unsigned(),
        in.unsigned(),
        in.unsigned(),
        ContentHash.fromBytes(in.bytes()));
  }

  public int end() {
    return offset + storedBytes;
  }
}

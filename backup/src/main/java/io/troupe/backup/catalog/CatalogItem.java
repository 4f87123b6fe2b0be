package io.troupe.backup.catalog;

import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;

/** A key with its encoded value. */
public record CatalogItem(CatalogKey key, byte[] value) {
  public static CatalogItem ofEntry(long directory, long cookie, SnapshotEntryChange.Link link) {
    return new CatalogItem(
        CatalogKey.ofEntry(directory, cookie),
        new Encoder().number(link.inode()).bytes(link.name().bytes()).toBytes());
  }

  public boolean isChunk() {
    return key.kind() == CatalogKey.Kind.CHUNK;
  }

  public CatalogInode asInode() {
    return CatalogInode.decode(key.inode(), new Decoder(value));
  }

  public BlobRef asChunk() {
    return BlobRef.decode(new Decoder(value));
  }

  public SnapshotEntryChange.Link asEntry() {
    Decoder in = new Decoder(value);
    long inode = in.number();
    return new SnapshotEntryChange.Link(Name.of(in.bytes()), inode);
  }

  void encode(Encoder out) {
    key.encode(out);
    out.bytes(value);
  }

  static CatalogItem decode(Decoder in) {
    return new CatalogItem(CatalogKey.decode(in), in.bytes());
  }
}

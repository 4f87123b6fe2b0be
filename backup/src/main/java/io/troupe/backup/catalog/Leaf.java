package io.troupe.backup.catalog;

import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import io.troupe.backup.repository.PackWriter;
import java.util.List;

/**
 * A reference to a leaf page, which holds the keys from its first one up to the first key of the
 * next leaf.
 *
 * @param inodes the number of inode records in the page
 * @param fileBytes the total size of the regular files among them
 */
public record Leaf(CatalogKey firstKey, BlobRef blob, long inodes, long fileBytes) {
  /** Stores sorted items as one page. */
  public static Leaf write(List<CatalogItem> items, PackWriter packs) {
    long inodes = 0;
    long fileBytes = 0;
    for (CatalogItem item : items) {
      if (item.key().kind() == CatalogKey.Kind.INODE) {
        inodes++;
        fileBytes += CatalogInode.fileBytes(item.value());
      }
    }
    return new Leaf(
        items.getFirst().key(),
        packs.add(new Encoder().list(items, CatalogItem::encode).toBytes()),
        inodes,
        fileBytes);
  }

  public Leaf movedTo(BlobRef copy) {
    return new Leaf(firstKey, copy, inodes, fileBytes);
  }

  void encode(Encoder out) {
    firstKey.encode(out);
    blob.encode(out);
    out.number(inodes).number(fileBytes);
  }

  static Leaf decode(Decoder in) {
    return new Leaf(CatalogKey.decode(in), BlobRef.decode(in), in.number(), in.number());
  }
}

package io.troupe.backup.catalog;

import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.util.List;

/**
 * The durable state of one share of an unfinished backup.
 *
 * @param snapshotNumber the snapshot that is being backed up
 * @param since the snapshot that the changes are relative to, or 0
 * @param position all changes before this key are in the leaves; {@link CatalogKey#END} when the
 *     share is complete
 */
public record Checkpoint(
    int snapshotNumber, int since, CatalogKey position, List<Leaf> leaves, long addedBytes) {
  public boolean isComplete() {
    return position.equals(CatalogKey.END);
  }

  byte[] encode() {
    Encoder out = new Encoder().unsigned(snapshotNumber).unsigned(since);
    position.encode(out);
    return out.list(leaves, Leaf::encode).number(addedBytes).toBytes();
  }

  static Checkpoint decode(Decoder in) {
    return new Checkpoint(
        in.unsigned(), in.unsigned(), CatalogKey.decode(in), in.list(Leaf::decode), in.number());
  }
}

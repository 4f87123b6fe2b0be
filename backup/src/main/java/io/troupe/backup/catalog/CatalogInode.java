package io.troupe.backup.catalog;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.Encoder;
import java.util.List;
import java.util.Optional;

/**
 * Everything that a backup keeps of an inode, apart from its data and entries.
 *
 * @param parent the parent of a directory; otherwise 0
 * @param newFileReplicas a directory's {@link Redundancy#number} for new files; 0 for the volume's
 * @param target the target of a symbolic link; otherwise empty
 */
public record CatalogInode(
    Attributes attributes,
    long parent,
    int newFileReplicas,
    byte[] target,
    List<SnapshotInode.Xattr> xattrs) {
  public static CatalogInode of(SnapshotInode inode) {
    return new CatalogInode(
        inode.attributes(),
        inode.attributes().isDirectory() ? inode.parent() : 0,
        inode.layout().newFileRedundancy(),
        inode.target().orElse(new byte[0]),
        inode.xattrs());
  }

  public CatalogItem toItem() {
    Attributes a = attributes;
    Optional<ErasureCode> code = newFileCode();
    Encoder value =
        new Encoder()
            .unsigned(a.mode())
            .number(a.sizeBytes())
            .unsigned(a.nlink())
            .unsigned(a.uid())
            .unsigned(a.gid())
            .unsigned(a.rdev())
            .time(a.atime())
            .time(a.mtime())
            .time(a.ctime())
            .list(a.btime().stream().toList(), (time, out) -> out.time(time))
            .number(parent)
            .unsigned(code.map(ErasureCode::copies).orElse(newFileReplicas))
            .bytes(target)
            .list(xattrs, (xattr, out) -> out.bytes(xattr.name().bytes()).bytes(xattr.value()));
    // Readers that do not know codes stop here, and restore copies that survive as many failures.
    code.ifPresent(c -> value.unsigned(c.dataShards()).unsigned(c.parityShards()));
    return new CatalogItem(CatalogKey.ofInode(a.inode()), value.toBytes());
  }

  /** Returns a directory's erasure code for new files. */
  public Optional<ErasureCode> newFileCode() {
    return newFileReplicas > Redundancy.MAX_COPIES
        ? new Redundancy(newFileReplicas).code()
        : Optional.empty();
  }

  static CatalogInode decode(long inode, Decoder in) {
    int mode = in.unsigned();
    long size = in.number();
    Attributes attributes =
        new Attributes(
            inode,
            mode,
            in.unsigned(),
            in.unsigned(),
            in.unsigned(),
            in.unsigned(),
            size,
            0,
            in.time(),
            in.time(),
            in.time(),
            in.list(Decoder::time).stream().findFirst());
    long parent = in.number();
    int copies = in.unsigned();
    byte[] target = in.bytes();
    List<SnapshotInode.Xattr> xattrs =
        in.list(xattr -> new SnapshotInode.Xattr(Name.of(xattr.bytes()), xattr.bytes()));
    int redundancy =
        in.hasRemaining()
            ? Redundancy.of(new ErasureCode(in.unsigned(), in.unsigned())).number()
            : copies;
    return new CatalogInode(attributes, parent, redundancy, target, xattrs);
  }

  /** Returns the size of an encoded regular file, and 0 for other inodes. */
  static long fileBytes(byte[] encoded) {
    Decoder in = new Decoder(encoded);
    return FileType.ofMode(in.unsigned()) == FileType.REGULAR ? in.number() : 0;
  }
}

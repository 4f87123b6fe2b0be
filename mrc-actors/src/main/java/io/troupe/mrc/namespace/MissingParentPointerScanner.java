package io.troupe.mrc.namespace;

import io.troupe.actors.volume.DentryScanPage;
import java.util.ArrayList;
import java.util.List;

/** Finds the files that do not record their parent directory, and their names, in bounded steps. */
public final class MissingParentPointerScanner {

  /** Records per step: a few milliseconds. */
  public static final int STEP = 2_000;

  /** A step of a scan through the inodes, which continues after {@code lastSeen}. */
  public record MissingParentsPage(List<Long> inodes, long lastSeen, boolean last) {}

  /** How many names of a file were found, and the sum of their directories. */
  public record LinkTally(long inode, int names, long directorySum) {
    public LinkTally plus(long directory) {
      return new LinkTally(inode, names + 1, directorySum + directory);
    }
  }

  private final PartitionMetadataReader tables;
  private final MetadataKeyValueReader records;

  MissingParentPointerScanner(PartitionMetadataReader tables, MetadataKeyValueReader records) {
    this.tables = tables;
    this.records = records;
  }

  /** Whether an earlier scan has found a parent in every file. */
  public boolean areComplete() {
    return records.get(MetadataTableId.QUOTA, completeKey()).isPresent();
  }

  byte[] completeKey() {
    return tables
        .keys
        .partitionPrefix(tables.partition, 1)
        .put(QuotaRecordReader.PARENTS_COMPLETE)
        .array();
  }

  /** Scans the inodes after this one, or from the first for 0. */
  public MissingParentsPage missing(long afterInode) {
    List<InodeRecord> seen = new ArrayList<>();
    records.scan(
        MetadataTableId.INODE,
        afterInode == 0
            ? tables.keys.firstOf(tables.partition)
            : NamespaceKeys.after(tables.keys.inode(afterInode)),
        tables.keys.endOf(tables.partition),
        (key, value) ->
            seen.add(InodeCodec.decode(NamespaceKeys.inodeIn(key), value)) && seen.size() < STEP);
    return new MissingParentsPage(
        seen.stream()
            .filter(r -> r.parent() == 0 && r.attributes().nlink() > 0)
            .map(r -> r.attributes().inode())
            .toList(),
        seen.isEmpty() ? afterInode : seen.getLast().attributes().inode(),
        seen.size() < STEP);
  }

  /** See {@link io.troupe.actors.volume.VolumeCommand.FindLinks}. */
  public DentryScanPage links(long firstInode, long lastInode, long directory, long cookie) {
    record Entry(long directory, Dentry dentry) {}
    List<Entry> seen = new ArrayList<>();
    records.scan(
        MetadataTableId.DENTRY,
        directory == 0
            ? tables.keys.firstOf(tables.partition)
            : NamespaceKeys.after(tables.keys.dentry(directory, cookie)),
        tables.keys.endOf(tables.partition),
        (key, value) ->
            seen.add(
                    new Entry(
                        NamespaceKeys.inodeIn(key),
                        Dentry.decode(NamespaceKeys.cookieIn(key), value)))
                && seen.size() < STEP);
    List<DentryScanPage.Link> links =
        seen.stream()
            .filter(e -> e.dentry().inode() >= firstInode && e.dentry().inode() <= lastInode)
            .filter(e -> !tables.hasTransactionLock(e.directory(), e.dentry().name()))
            .map(e -> new DentryScanPage.Link(e.directory(), e.dentry().inode()))
            .toList();
    return seen.size() < STEP
        ? new DentryScanPage(links, 0, 0, true)
        : new DentryScanPage(
            links, seen.getLast().directory(), seen.getLast().dentry().cookie(), false);
  }
}

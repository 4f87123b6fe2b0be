package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Reads one snapshot of a partition. The instance sees one state of the records, and must be
 * closed.
 */
public final class SnapshotNamespaceReader implements AutoCloseable {
  /** Each takes a few milliseconds, during which other requests wait. */
  private static final int RECORDS_PER_PAGE = 1_024;

  private static final int CHANGES_PER_PAGE = 256;
  private static final int CHUNKS_PER_PAGE = 16;

  /** The limit of the link targets in a page, and separately of its extended attributes. */
  private static final int MAX_PAGE_BYTES = 384 << 10;

  /** The approximate size of an extended attribute in a message, apart from its name and value. */
  private static final int XATTR_OVERHEAD_BYTES = 16;

  private final PartitionId partition;
  private final NamespaceKeys keys;
  private final MetadataKeyValueReader.View live;
  private final SnapshotSet set;
  private final SnapshotRecordView records;
  private final int snapshot;

  public SnapshotNamespaceReader(
      PartitionId partition, MetadataKeyValueReader committed, int snapshot) {
    this.partition = partition;
    this.keys = new NamespaceKeys(partition.volume());
    this.snapshot = snapshot;
    this.live = committed.view();
    try {
      this.set = new SnapshotRecords(partition, live.records()).installed().set();
    } catch (RuntimeException e) {
      live.close();
      throw e;
    }
    this.records = new SnapshotRecordView(partition, live.records(), snapshot, set);
  }

  /** Whether that snapshot exists. The other methods need that. */
  public boolean exists(int number) {
    return set.contains(number);
  }

  /** Returns the ordinary reads of the namespace. */
  public NamespaceReader namespace() {
    return new NamespaceReader(partition, records);
  }

  /**
   * Lists a directory. The page ends early, and may be empty, if the directory has gained many
   * entries since the snapshot.
   */
  public Result<DirectoryPage> readDirectory(long inode, long afterCookie, int maxEntries) {
    List<byte[]> rest = new ArrayList<>(1);
    MetadataKeyValueReader bounded =
        new MetadataKeyValueReader() {
          @Override
          public Optional<byte[]> get(MetadataTableId table, byte[] key) {
            return records.get(table, key);
          }

          @Override
          public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
            if (table == MetadataTableId.DENTRY) {
              records.scan(table, from, to, CHUNKS_PER_PAGE, visitor).ifPresent(rest::add);
            } else {
              records.scan(table, from, to, visitor);
            }
          }
        };
    return new NamespaceReader(partition, bounded)
        .readDirectory(inode, afterCookie, maxEntries)
        .map(
            page ->
                rest.isEmpty()
                    ? page
                    : new DirectoryPage(
                        page.entries(),
                        page.parent(),
                        false,
                        NamespaceKeys.cookieIn(rest.getFirst()) - 1));
  }

  /** See {@link SnapshotRequest.GetInode}. */
  public SnapshotInodeChange inode(long inode) {
    return new PartitionMetadataReader(partition, records)
        .inode(inode)
        .filter(SnapshotNamespaceReader::hasName)
        .map(r -> withXattrs(List.of(r)).getFirst())
        .orElseGet(() -> new SnapshotInodeChange(inode, Optional.empty(), false));
  }

  private static boolean hasName(InodeRecord r) {
    return r.attributes().nlink() > 0;
  }

  /** Keeps a client's position within the partition. */
  private byte[] start(long inode, Optional<byte[]> position) {
    byte[] first = keys.firstOf(partition);
    byte[] wanted = position.orElseGet(() -> keys.inode(inode));
    return Arrays.compareUnsigned(wanted, first) < 0 ? first : wanted;
  }

  private boolean isPastEnd(byte[] key) {
    return Arrays.compareUnsigned(key, keys.endOf(partition)) >= 0;
  }

  /** See {@link SnapshotRequest.ScanInodes}. */
  public SnapshotScanPage<SnapshotInodeChange> inodes(
      int since, long fromInode, Optional<byte[]> position) {
    byte[] from = start(fromInode, position);
    if (isPastEnd(from)) {
      return new SnapshotScanPage<>(List.of(), Optional.empty());
    }
    return since == 0 ? allInodes(from) : changedInodes(since, from);
  }

  private SnapshotScanPage<SnapshotInodeChange> allInodes(byte[] from) {
    List<InodeRecord> found = new ArrayList<>();
    long[] bytes = {0};
    boolean[] hasMore = {false};
    Optional<byte[]> rest =
        records.scan(
            MetadataTableId.INODE,
            from,
            keys.endOf(partition),
            CHUNKS_PER_PAGE,
            (key, value) -> {
              found.add(InodeCodec.decode(NamespaceKeys.inodeIn(key), value));
              bytes[0] += value.length;
              hasMore[0] = found.size() == RECORDS_PER_PAGE || bytes[0] > MAX_PAGE_BYTES;
              return !hasMore[0];
            });
    List<SnapshotInodeChange> page = found.isEmpty() ? List.of() : withXattrs(found);
    return new SnapshotScanPage<>(
        page.stream().filter(i -> i.value().orElseThrow().attributes().nlink() > 0).toList(),
        hasMore[0] || page.size() < found.size()
            ? Optional.of(NamespaceKeys.after(keys.inode(page.getLast().inode())))
            : rest);
  }

  private SnapshotScanPage<SnapshotInodeChange> changedInodes(int since, byte[] from) {
    NavigableSet<byte[]> changed = changedKeys(MetadataTableId.INODE, since, from);
    List<SnapshotInodeChange> page = new ArrayList<>();
    long bytes = 0;
    for (byte[] key : changed) {
      SnapshotInodeChange inode = inode(NamespaceKeys.inodeIn(key));
      page.add(inode);
      bytes +=
          inode
              .value()
              .map(
                  i ->
                      i.target().map(t -> t.length).orElse(0)
                          + i.xattrs().stream().mapToInt(SnapshotNamespaceReader::bytesOf).sum())
              .orElse(0);
      if (bytes > MAX_PAGE_BYTES || page.size() == CHANGES_PER_PAGE) {
        return new SnapshotScanPage<>(page, Optional.of(NamespaceKeys.after(key)));
      }
    }
    return new SnapshotScanPage<>(page, Optional.empty());
  }

  private NavigableSet<byte[]> changedKeys(MetadataTableId table, int since, byte[] from) {
    return new RecordVersions(partition, live.records())
        .changedKeys(table, since, snapshot, from, CHANGES_PER_PAGE);
  }

  private static int bytesOf(SnapshotInode.Xattr xattr) {
    return XATTR_OVERHEAD_BYTES + xattr.name().length() + xattr.value().length;
  }

  /**
   * Adds the extended attributes to as many of the ascending inodes as fit into a page, at least
   * one.
   */
  private List<SnapshotInodeChange> withXattrs(List<InodeRecord> inodes) {
    Map<Long, List<SnapshotInode.Xattr>> xattrs = new HashMap<>();
    long[] bytes = {0};
    long[] incompleteFrom = {Long.MAX_VALUE};
    records.scan(
        MetadataTableId.XATTR,
        keys.inode(inodes.getFirst().attributes().inode()),
        keys.inode(inodes.getLast().attributes().inode() + 1),
        (key, value) -> {
          SnapshotInode.Xattr xattr = new SnapshotInode.Xattr(NamespaceKeys.nameIn(key), value);
          xattrs.computeIfAbsent(NamespaceKeys.inodeIn(key), i -> new ArrayList<>()).add(xattr);
          bytes[0] += bytesOf(xattr);
          incompleteFrom[0] =
              bytes[0] > MAX_PAGE_BYTES ? NamespaceKeys.inodeIn(key) : Long.MAX_VALUE;
          return bytes[0] <= MAX_PAGE_BYTES;
        });
    List<SnapshotInodeChange> page = new ArrayList<>();
    for (InodeRecord r : inodes) {
      long inode = r.attributes().inode();
      boolean isIncomplete = inode >= incompleteFrom[0];
      if (isIncomplete && !page.isEmpty()) {
        break;
      }
      page.add(
          new SnapshotInodeChange(
              inode,
              Optional.of(
                  new SnapshotInode(
                      r.describe(),
                      r.onlyDirectory(),
                      r.target(),
                      isIncomplete ? List.of() : xattrs.getOrDefault(inode, List.of()))),
              isIncomplete));
    }
    return page;
  }

  /** See {@link SnapshotRequest.ScanEntries}. */
  public SnapshotScanPage<SnapshotEntryChange> entries(
      int since, long fromDirectory, Optional<byte[]> position) {
    byte[] from = start(fromDirectory, position);
    List<SnapshotEntryChange> page = new ArrayList<>();
    if (isPastEnd(from)) {
      return new SnapshotScanPage<>(page, Optional.empty());
    }
    Optional<byte[]> rest = Optional.empty();
    if (since == 0) {
      rest =
          records.scan(
              MetadataTableId.DENTRY,
              from,
              keys.endOf(partition),
              CHUNKS_PER_PAGE,
              (key, value) ->
                  page.add(entry(key, Optional.of(value))) && page.size() < RECORDS_PER_PAGE);
    } else {
      changedKeys(MetadataTableId.DENTRY, since, from)
          .forEach(key -> page.add(entry(key, records.get(MetadataTableId.DENTRY, key))));
    }
    boolean hasMore = page.size() == (since == 0 ? RECORDS_PER_PAGE : CHANGES_PER_PAGE);
    return new SnapshotScanPage<>(
        page,
        hasMore
            ? Optional.of(
                NamespaceKeys.after(
                    keys.dentry(page.getLast().directory(), page.getLast().cookie())))
            : rest);
  }

  private static SnapshotEntryChange entry(byte[] key, Optional<byte[]> value) {
    long cookie = NamespaceKeys.cookieIn(key);
    return new SnapshotEntryChange(
        NamespaceKeys.inodeIn(key),
        cookie,
        value
            .map(v -> Dentry.decode(cookie, v))
            .map(d -> new SnapshotEntryChange.Link(d.name(), d.inode())));
  }

  @Override
  public void close() {
    live.close();
  }
}

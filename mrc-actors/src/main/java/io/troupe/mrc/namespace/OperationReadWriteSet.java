package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Collects what one operation reads and changes, for delegation recalls and the change feed. */
final class OperationReadWriteSet {
  private final List<Long> changedKeys = new ArrayList<>();

  /** Evaluated at the end of the operation, when all its inodes exist. */
  private final List<BiFunction<PartitionMetadataReader, FileTime, Notice>> notices =
      new ArrayList<>();

  private final List<Long> readInodes = new ArrayList<>();

  void inodeRead(long inode) {
    readInodes.add(inode);
  }

  /** Returns the inodes read since the previous call. */
  List<Long> takeReadInodes() {
    List<Long> all = List.copyOf(readInodes);
    readInodes.clear();
    return all;
  }

  void keyChanged(long subject) {
    changedKeys.add(subject);
  }

  void entryChanged(long directory, Name name, long from, long to) {
    changedKeys.add(DelegationCacheKeys.ofName(directory, name));
    notices.add(
        (partitionTableReader, now) -> {
          Optional<InodeRecord> sub =
              to == 0
                  ? Optional.empty()
                  : partitionTableReader.inode(to).filter(InodeRecord::isDirectory);
          boolean isOld =
              sub.filter(r -> !r.attributes().btime().equals(Optional.of(now))).isPresent();
          boolean isRemote = to != 0 && !partitionTableReader.isLocal(to);
          return new Notice.Entry(
              now, directory, name, from, to, isOld || isRemote, sub.isPresent());
        });
  }

  void dataChanged(long inode) {
    notices.add((partitionTableReader, now) -> new Notice.Content(now, inode));
  }

  void attributesChanged(long inode) {
    notices.add((partitionTableReader, now) -> new Notice.Status(now, inode));
  }

  /** Appends the collected notices to the feed with this timestamp. */
  void publish(PartitionMetadataReader partitionTableReader, FileTime at, ChangeFeedLog feed) {
    notices.forEach(notice -> feed.add(() -> notice.apply(partitionTableReader, at)));
    notices.clear();
  }

  /** Ends the operation, and returns the changed cache keys (see {@link DelegationCacheKeys}). */
  List<Long> end(PartitionMetadataReader partitionTableReader, FileTime now, ChangeFeedLog feed) {
    publish(partitionTableReader, now, feed);
    List<Long> all = List.copyOf(changedKeys);
    changedKeys.clear();
    return all;
  }
}

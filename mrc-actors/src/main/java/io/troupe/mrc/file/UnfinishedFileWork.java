package io.troupe.mrc.file;

import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.Store;
import io.troupe.mrc.namespace.FileMigrationRecords;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.SnapshotRecords;
import io.troupe.mrc.read.LsmMetadataReader;
import java.util.function.BiConsumer;

/** Finds the Files that have work to finish, because Pekko starts an entity only for a message. */
public final class UnfinishedFileWork {
  /** Per partition and kind of work. Further files are found as these finish. */
  private static final int MAX_FILES = 1_000;

  private UnfinishedFileWork() {}

  /** Wakes the Files of a partition that this node serves. Call it every few seconds. */
  public static void resume(
      Store store, PartitionId partition, BiConsumer<FileId, FileCommand> tellFile) {
    MetadataKeyValueReader records = LsmMetadataReader.withoutLockCache(store, partition);
    for (long inode : new SnapshotRecords(partition, records).pendingTruncates(MAX_FILES)) {
      tellFile.accept(new FileId(partition.volume(), inode), FileEntity.Resume.TRUNCATE);
    }
    for (long inode : FileMigrationRecords.inodes(partition, records, MAX_FILES)) {
      tellFile.accept(new FileId(partition.volume(), inode), FileEntity.Resume.MIGRATION);
    }
  }
}

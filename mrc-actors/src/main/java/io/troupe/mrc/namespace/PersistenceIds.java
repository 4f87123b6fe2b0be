package io.troupe.mrc.namespace;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;

/**
 * The persistence ids of a partition's entities: {@code Volume|partition} and {@code
 * File|partition|file}. Every replica of the partition stores all of them, and a replicated
 * partition writes them through its log.
 */
public final class PersistenceIds {
  private PersistenceIds() {}

  public static String ofVolume(PartitionId partition) {
    return "Volume|" + partition;
  }

  public static String ofFile(FileId file) {
    return prefixOfFiles(file.partition()) + file;
  }

  public static FileId fileOf(String persistenceId) {
    return FileId.of(persistenceId.substring(persistenceId.lastIndexOf('|') + 1));
  }

  public static String prefixOfFiles(PartitionId partition) {
    return "File|" + partition + "|";
  }

  /** The partition as text. */
  public static String partitionOf(String persistenceId) {
    int from = persistenceId.indexOf('|') + 1;
    int to = persistenceId.indexOf('|', from);
    return persistenceId.substring(from, to < 0 ? persistenceId.length() : to);
  }
}

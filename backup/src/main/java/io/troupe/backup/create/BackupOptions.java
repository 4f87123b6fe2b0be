package io.troupe.backup.create;

import io.troupe.backup.catalog.CatalogEditor;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.repository.PackWriter;
import java.time.Duration;

/**
 * The options of one run.
 *
 * @param isFull whether to read and store everything again, without using earlier backups
 * @param checkpointInterval the most work that an interruption loses
 * @param skipsOffline whether a file on an offline store is recorded as unreadable, instead of
 *     failing the run
 */
public record BackupOptions(
    Share share,
    boolean isFull,
    Duration checkpointInterval,
    int packBytes,
    int leafBytes,
    boolean skipsOffline) {

  public BackupOptions(Share share, boolean isFull) {
    this(
        share,
        isFull,
        Duration.ofSeconds(30),
        PackWriter.PACK_BYTES,
        CatalogEditor.LEAF_BYTES,
        false);
  }

  public BackupOptions withSkipsOffline(boolean skips) {
    return new BackupOptions(share, isFull, checkpointInterval, packBytes, leafBytes, skips);
  }

  /** Returns these options for a share of a backup that builds on the previous one. */
  BackupOptions incremental(Share other) {
    return new BackupOptions(other, false, checkpointInterval, packBytes, leafBytes, skipsOffline);
  }
}

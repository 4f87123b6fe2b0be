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
 */
public record BackupOptions(
    Share share, boolean isFull, Duration checkpointInterval, int packBytes, int leafBytes) {
  public BackupOptions(Share share, boolean isFull) {
    this(share, isFull, Duration.ofSeconds(30), PackWriter.PACK_BYTES, CatalogEditor.LEAF_BYTES);
  }

  /** Returns these options for a share of a backup that builds on the previous one. */
  BackupOptions incremental(Share other) {
    return new BackupOptions(other, false, checkpointInterval, packBytes, leafBytes);
  }
}

package io.troupe.actors.volume;

import java.util.List;
import java.util.Optional;

/**
 * A page of a scan of a snapshot. It may be empty without being the last.
 *
 * @param next the position of the next page; empty at the end
 */
public record SnapshotScanPage<T>(List<T> items, Optional<byte[]> next) {
  public SnapshotScanPage {
    items = List.copyOf(items);
  }
}

package io.troupe.gateway.backlog;

import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Ends a batch so that it has both the create and the size of a file, or neither. Other clients
 * then never see the file empty, even if this client's machine dies between two batches.
 */
final class WriteBackBatchBoundary {
  private WriteBackBatchBoundary() {}

  /**
   * Returns the greatest length within the inclusive bounds that splits no file. If the files of
   * parallel writers overlap everywhere, that is the upper bound.
   */
  static int length(List<BufferedMetadataChange> queue, int least, int most) {
    Set<Long> created = new HashSet<>();
    for (BufferedMetadataChange change : queue.subList(0, most)) {
      if (change instanceof BufferedMetadataChange.Make made) {
        created.add(made.inode());
      }
    }
    Set<Long> split = new HashSet<>();
    for (int length = queue.size(); length >= least; length--) {
      if (length <= most && split.isEmpty()) {
        return length;
      }
      BufferedMetadataChange excluded = queue.get(length - 1);
      if (excluded instanceof BufferedMetadataChange.ReportSize r && created.contains(r.inode())) {
        split.add(r.inode());
      } else if (excluded instanceof BufferedMetadataChange.Make made) {
        split.remove(made.inode());
      }
    }
    return most;
  }

  /**
   * Returns the least length within the inclusive bounds that splits no file within the upper
   * bound.
   */
  static int shortest(List<BufferedMetadataChange> queue, int least, int most) {
    Map<Long, Integer> createdAt = new HashMap<>();
    int length = least;
    for (int i = 0; i < most; i++) {
      if (queue.get(i) instanceof BufferedMetadataChange.Make made) {
        createdAt.put(made.inode(), i);
      } else if (queue.get(i) instanceof BufferedMetadataChange.ReportSize report
          && createdAt.getOrDefault(report.inode(), most) < length) {
        length = Math.max(length, i + 1);
      }
    }
    return length;
  }
}

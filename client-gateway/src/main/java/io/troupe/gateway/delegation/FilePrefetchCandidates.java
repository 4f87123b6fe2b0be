package io.troupe.gateway.delegation;

import java.util.List;

/**
 * The entries of a cached listing that the current pass over the directory has not opened yet.
 *
 * @param files regular files without buffered changes
 * @param directories the first few subdirectories whose listings are cached too
 */
public record FilePrefetchCandidates(List<Long> files, List<Long> directories) {
  /** Bounds the work of one look into the subdirectories. */
  static final int MAX_DIRECTORIES = 8;

  static final FilePrefetchCandidates NOTHING = new FilePrefetchCandidates(List.of(), List.of());
}

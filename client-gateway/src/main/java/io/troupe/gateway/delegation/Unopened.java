package io.troupe.gateway.delegation;

import java.util.List;

/**
 * The entries of a held listing that the current pass over the directory has still before it.
 *
 * @param files regular files of which the MRC has every change
 * @param directories the first few subdirectories whose listings are held too
 */
public record Unopened(List<Long> files, List<Long> directories) {
  /** Bounds the work of one look into the subdirectories. */
  static final int MAX_DIRECTORIES = 8;

  static final Unopened NOTHING = new Unopened(List.of(), List.of());
}

package io.troupe.lsm.tool;

import io.troupe.lsm.CorruptionException;

/**
 * One result of verifying a store.
 *
 * @param broken true for corruption; false for harmless remains of a crash, which the next open
 *     removes
 * @param offset the byte offset in the file
 */
public record Finding(boolean broken, String file, long offset, String what) {

  static Finding broken(CorruptionException e) {
    return new Finding(true, e.file(), e.offset(), e.what());
  }

  @Override
  public String toString() {
    return (broken ? "BROKEN  " : "note    ") + file + " at offset " + offset + ": " + what;
  }
}

package io.troupe.lsm.version;

import io.troupe.lsm.Index;
import io.troupe.lsm.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Facts salvaged from the intact edits of corrupt manifests. Each was true at some time, but with
 * edits missing they do not form a version.
 *
 * @param indices index names by id
 * @param tables tables that were added and are not known to have been removed
 * @param gone numbers of permanently removed tables
 * @param flushedSequence all batches up to this one are in tables
 * @param nextFile a number above all known file numbers
 */
public record SalvagedManifestState(
    Map<Integer, String> indices,
    Map<Long, SstableMetadata> tables,
    Set<Long> gone,
    long flushedSequence,
    long nextFile) {

  /**
   * Reads a disk's manifests, which must have the current format version.
   *
   * @param below manifests with this or a higher number are ignored
   */
  public static SalvagedManifestState read(Disk disk, long below) throws IOException {
    Map<Integer, String> indices = new HashMap<>();
    Map<Long, SstableMetadata> tables = new HashMap<>();
    Set<Long> gone = new HashSet<>();
    long flushed = 0;
    long nextFile = 1;
    for (long number : ManifestLog.numbers(disk)) {
      if (number >= below) {
        continue;
      }
      String name = ManifestFormat.fileName(number);
      ByteBuffer bytes = ManifestLog.bytes(disk, name);
      int at = 0;
      while (at + ManifestFormat.EDIT_HEADER_BYTES <= bytes.limit()) {
        int length = ManifestFormat.lengthOfAnyVersion(bytes, at, number, -1);
        if (length == 0) {
          at += 8;
          continue;
        }
        VersionEdit edit = ManifestFormat.decode(name, bytes, at, length);
        for (Index index : edit.declared()) {
          indices.put(index.id(), index.name());
        }
        for (VersionEdit.Removed removed : edit.removed()) {
          tables.remove(removed.number());
          gone.add(removed.number());
        }
        for (VersionEdit.Added added : edit.added()) {
          tables.put(added.table().number(), added.table());
          gone.remove(added.table().number()); // moved to another level
        }
        flushed = Math.max(flushed, edit.flushedSequence());
        nextFile = Math.max(nextFile, edit.nextFile());
        at += ManifestFormat.padded(length);
      }
    }
    return new SalvagedManifestState(
        Map.copyOf(indices), Map.copyOf(tables), Set.copyOf(gone), flushed, nextFile);
  }
}

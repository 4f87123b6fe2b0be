package io.troupe.lsm.tool;

import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.version.ManifestLog;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/**
 * Distinguishes a store of another format version, which repair must not touch, from a corrupt one.
 * An unknown version in only some files of a kind counts as corruption. Pure.
 */
final class RepairFormatVersionCheck {

  private static final String MESSAGE_MARKER = "format version";

  private RepairFormatVersionCheck() {}

  /**
   * Checks the findings of a verification.
   *
   * @param files the store's file names
   * @throws IOException if all files of a kind have another version
   */
  static void rejectOtherVersion(List<String> files, List<Finding> findings) throws IOException {
    List<Predicate<String>> kinds =
        List.of(
            name -> name.equals("CURRENT") || ManifestLog.isManifest(name),
            name -> name.endsWith(".log"));
    for (Finding finding : findings) {
      // The checksum of a table's footer covers the version, and matches.
      if (SstableFormat.number(finding.file()).isPresent()
          && finding.what().startsWith(MESSAGE_MARKER)) {
        throw rejected(finding);
      }
    }
    for (Predicate<String> kind : kinds) {
      List<String> all = files.stream().filter(kind).toList();
      List<Finding> other =
          findings.stream()
              .filter(
                  f -> f.broken() && all.contains(f.file()) && f.what().contains(MESSAGE_MARKER))
              .toList();
      if (!all.isEmpty() && other.stream().map(Finding::file).distinct().count() == all.size()) {
        throw rejected(other.getFirst());
      }
    }
  }

  private static IOException rejected(Finding finding) {
    return new IOException(finding.file() + " has another format: " + finding.what());
  }
}

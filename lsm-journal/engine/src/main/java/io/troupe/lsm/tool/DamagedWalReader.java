package io.troupe.lsm.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.wal.WalCleanCloseMarker;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalReplay;
import io.troupe.lsm.wal.WalSalvageScanner;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads a damaged log. */
final class DamagedWalReader {

  private DamagedWalReader() {}

  /**
   * The result of scanning the log.
   *
   * @param unreadable segments with a corrupt header, whose frames cannot be identified
   * @param names the index names that the log declares, by id
   */
  record ScanResult(WalSalvagePlan plan, List<Long> unreadable, Map<Integer, String> names) {}

  /** Scans the segments starting at {@code from} and plans their replay. */
  static ScanResult analyze(Disk disk, long from, long covered) throws IOException {
    List<WalSalvagePlan.Segment> segments = new ArrayList<>();
    List<Long> unreadable = new ArrayList<>();
    for (long number : WalReplay.segments(disk)) {
      if (number < from) {
        continue;
      }
      Optional<WalSalvageScanner> scan = WalSalvageScanner.salvage(disk, number);
      if (scan.isEmpty()) {
        unreadable.add(number);
      }
      segments.add(
          scan.map(read -> new WalSalvagePlan.Segment(number, read.end(), read.frames()))
              .orElse(new WalSalvagePlan.Segment(number, 0, List.of())));
    }
    WalSalvagePlan plan = WalSalvagePlan.of(segments, covered, recordedEnd(disk));
    Map<Integer, String> names = new HashMap<>();
    visit(
        disk,
        plan,
        (sequence, epoch, operations) -> {
          while (operations.next()) {
            if (operations.kind() == WalFormat.DECLARE) {
              names.put(operations.index(), name(operations));
            }
          }
        });
    return new ScanResult(plan, List.copyOf(unreadable), names);
  }

  /** Returns a lower bound on the log's last sequence number. */
  private static long recordedEnd(Disk disk) throws IOException {
    try {
      return WalCleanCloseMarker.read(disk);
    } catch (CorruptionException e) {
      return 0; // verification reports this corruption
    }
  }

  /** Hands the batches of all frames that are used to a visitor, in order. */
  static void visit(Disk disk, WalSalvagePlan plan, WalFormat.Visitor visitor) throws IOException {
    long open = -1;
    WalSalvageScanner scan = null;
    for (WalSalvagePlan.SelectedFrame selectedFrame : plan.used()) {
      if (scan == null || open != selectedFrame.segment()) {
        scan =
            WalSalvageScanner.salvage(disk, selectedFrame.segment())
                .orElseThrow(() -> new IOException("the log changed while it was read"));
        open = selectedFrame.segment();
      }
      scan.visit(selectedFrame.frame(), visitor);
    }
  }

  private static String name(WriteBatchCodec declaration) {
    return new String(declaration.array(), declaration.keyAt(), declaration.keyLength(), UTF_8);
  }
}

package io.troupe.lsm.tool;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Index;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.table.SstableFormat;
import io.troupe.lsm.table.SstableVerifyingScan;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.ManifestLog;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalReplay;
import io.troupe.lsm.wal.WalSalvageScanner;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Lists the raw entries in a store's files: all versions, including tombstones. */
public final class Dump {

  /**
   * The filter for a dump.
   *
   * @param index name of the only index to list; empty for all
   * @param prefix the required key prefix
   * @param limit maximum number of entries
   */
  public record Choice(String index, byte[] prefix, boolean tables, boolean log, long limit) {}

  /** Aborts the dump at the limit. */
  private static final class LimitReachedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LimitReachedException() {
      super("enough", null, false, false);
    }
  }

  private final Disk disk;
  private final Choice choice;
  private final Consumer<Entry> show;
  private final Map<Integer, String> names = new HashMap<>();
  private long left;

  private Dump(Disk disk, Choice choice, Consumer<Entry> show) {
    this.disk = disk;
    this.choice = choice;
    this.show = show;
    this.left = choice.limit();
  }

  /**
   * Lists the entries of each table, then those of the log.
   *
   * @param skipped receives the corrupt parts that were skipped
   */
  public static void run(
      Path directory, Choice choice, Consumer<Entry> show, Consumer<Finding> skipped)
      throws IOException {
    Disk disk = LocalDirectoryDisk.readOnly(directory);
    Closeable lock = disk.lock();
    try (lock) {
      var dump = new Dump(disk, choice, show);
      try {
        dump.run(skipped);
      } catch (LimitReachedException e) {
        return; // the limit was reached
      }
    }
  }

  private void run(Consumer<Finding> skipped) throws IOException {
    LsmTreeVersion version =
        ManifestLog.load(disk)
            .orElseThrow(() -> new IOException("there is no store in the directory"));
    for (Index index : version.indices()) {
      names.put(index.id(), index.name());
    }
    if (choice.tables()) {
      for (SstableMetadata table : version.all()) {
        SstableVerifyingScan.scan(disk, table.number(), new TableEntryVisitor(table, skipped));
      }
    }
    for (long segment : WalReplay.segments(disk)) {
      if (segment >= version.walFrom()) {
        log(segment, skipped);
      }
    }
  }

  /** Reads a segment and its index declarations, even if log entries are not listed. */
  private void log(long segment, Consumer<Finding> skipped) throws IOException {
    String file = WalReplay.fileName(segment);
    try {
      WalSalvageScanner scan = WalSalvageScanner.read(disk, segment);
      for (WalSalvageScanner.Frame frame : scan.frames()) {
        scan.visit(
            frame,
            (sequence, epoch, operations) -> {
              while (operations.next()) {
                operation(file, sequence, operations);
              }
            });
      }
    } catch (CorruptionException e) {
      skipped.accept(Finding.broken(e));
    }
  }

  private void operation(String file, long sequence, WriteBatchCodec operation) {
    byte[] bytes = operation.array();
    byte[] key =
        Arrays.copyOfRange(bytes, operation.keyAt(), operation.keyAt() + operation.keyLength());
    byte[] value =
        Arrays.copyOfRange(
            bytes, operation.valueAt(), operation.valueAt() + operation.valueLength());
    if (operation.kind() == WalFormat.DECLARE) {
      names.put(operation.index(), new String(key, StandardCharsets.UTF_8));
    }
    if (choice.log()) {
      emit(file, operation.index(), key, sequence, kind(operation.kind()), value);
    }
  }

  private void emit(String file, int index, byte[] key, long sequence, String kind, byte[] value) {
    String name = names.getOrDefault(index, "#" + index);
    byte[] prefix = choice.prefix();
    if ((!choice.index().isEmpty() && !choice.index().equals(name))
        || key.length < prefix.length
        || !Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
      return;
    }
    if (left-- <= 0) {
      throw new LimitReachedException();
    }
    show.accept(new Entry(file, name, key, sequence, kind, value));
  }

  private static String kind(byte kind) {
    return switch (kind) {
      case LsmEntryType.DELETE -> "delete";
      case LsmEntryType.PUT -> "put";
      case LsmEntryType.MERGE -> "add";
      case WalFormat.DECLARE -> "declare";
      case WriteBatchCodec.DELETE_RANGE -> "delete-range";
      default -> "kind-" + kind;
    };
  }

  private final class TableEntryVisitor implements SstableVerifyingScan.Visitor {
    private final String file;
    private final int index;
    private final Consumer<Finding> skipped;

    TableEntryVisitor(SstableMetadata table, Consumer<Finding> skipped) {
      this.file = SstableFormat.fileName(table.number());
      this.index = table.index();
      this.skipped = skipped;
    }

    @Override
    public void entry(
        byte[] key,
        int keyLength,
        long sequence,
        byte kind,
        MemorySegment value,
        long valueOffset,
        int valueLength) {
      byte[] copy = value.asSlice(valueOffset, valueLength).toArray(ValueLayout.JAVA_BYTE);
      emit(file, index, Arrays.copyOf(key, keyLength), sequence, kind(kind), copy);
    }

    @Override
    public void range(RangeTombstone range) {
      emit(file, index, range.from(), range.sequence(), "delete-range", range.to());
    }

    @Override
    public void broken(long offset, String what) {
      skipped.accept(new Finding(true, file, offset, what));
    }

    @Override
    public void lost(byte[] after, byte[] through) {}
  }
}

package io.troupe.lsm.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.Index;
import io.troupe.lsm.version.LsmTreeVersion;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;

/**
 * Describes data that a repair could not recover, as precisely as it is known.
 *
 * @param file the file that held the data
 * @param offset the byte offset in the file
 * @param index id of the affected index; -1 for any
 * @param indexName its name; empty if unknown
 * @param from the lowest possibly affected key; empty if unbounded
 * @param through the highest possibly affected key; empty if unbounded
 * @param firstSequence the lowest possibly affected sequence number; 0 for any
 * @param lastSequence the highest possibly affected sequence number; 0 for any
 * @param what a description of the loss and its consequences
 */
public record Loss(
    String file,
    long offset,
    int index,
    String indexName,
    Optional<byte[]> from,
    Optional<byte[]> through,
    long firstSequence,
    long lastSequence,
    String what) {

  static Loss of(String file, long offset, String what) {
    return new Loss(file, offset, -1, "", Optional.empty(), Optional.empty(), 0, 0, what);
  }

  Loss withIndex(int id, LsmTreeVersion version) {
    String name =
        version.indices().stream()
            .filter(known -> known.id() == id)
            .map(Index::name)
            .findFirst()
            .orElse("#" + id);
    return new Loss(file, offset, id, name, from, through, firstSequence, lastSequence, what);
  }

  Loss withKeyRange(Optional<byte[]> first, Optional<byte[]> last) {
    return new Loss(file, offset, index, indexName, first, last, firstSequence, lastSequence, what);
  }

  Loss withSequenceRange(long first, long last) {
    return new Loss(file, offset, index, indexName, from, through, first, last, what);
  }

  /** Returns a copy with the name that the index has in the repaired version. */
  Loss withCurrentIndexName(LsmTreeVersion version) {
    return index < 0 ? this : withIndex(index, version);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Loss loss
        && index == loss.index
        && offset == loss.offset
        && firstSequence == loss.firstSequence
        && lastSequence == loss.lastSequence
        && file.equals(loss.file)
        && indexName.equals(loss.indexName)
        && what.equals(loss.what)
        && Arrays.equals(from.orElse(null), loss.from.orElse(null))
        && Arrays.equals(through.orElse(null), loss.through.orElse(null));
  }

  @Override
  public int hashCode() {
    return Objects.hash(file, offset, index, firstSequence, lastSequence, what);
  }

  @Override
  public String toString() {
    var text = new StringBuilder("LOST    " + file + " at offset " + offset + ": " + what);
    if (index >= 0) {
      text.append("; index ").append(indexName).append(", keys from ");
      text.append(from.map(Loss::text).orElse("the first"));
      text.append(" through ").append(through.map(Loss::text).orElse("the last"));
    }
    if (lastSequence == Long.MAX_VALUE) {
      text.append("; sequence numbers from ").append(firstSequence).append(" on");
    } else if (lastSequence > 0) {
      text.append("; sequence numbers ").append(firstSequence).append(" to ").append(lastSequence);
    }
    return text.toString();
  }

  private static String text(byte[] key) {
    for (byte b : key) {
      if (b <= ' ' || b > '~') {
        return "0x" + HexFormat.of().formatHex(key);
      }
    }
    return new String(key, UTF_8);
  }
}

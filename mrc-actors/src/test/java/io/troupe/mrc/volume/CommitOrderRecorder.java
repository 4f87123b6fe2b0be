package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.OperationId;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.namespace.ReplyCacheEntry;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.UUID;

/**
 * Wraps the records to observe the order in which clients' changes are applied. Each attempt first
 * reads its stored outcome, and the last one to do so in a batch writes the new outcome.
 */
record CommitOrderRecorder(InMemoryMetadataRecords records, SequencedSet<ByteBuffer> outcomeReads)
    implements MetadataKeyValueReader {
  /**
   * Changes that are committed together.
   *
   * @param outcomes the applied client operations in order, with the inode in each reply
   */
  record Batch(List<RecordChange> changes, Map<OperationId, Long> outcomes) {}

  CommitOrderRecorder(InMemoryMetadataRecords records) {
    this(records, new LinkedHashSet<>());
  }

  @Override
  public Optional<byte[]> get(MetadataTableId table, byte[] key) {
    if (table == MetadataTableId.OUTCOME) {
      outcomeReads.addLast(ByteBuffer.wrap(key));
    }
    return records.get(table, key);
  }

  @Override
  public void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    records.scan(table, from, to, visitor);
  }

  /** Returns a batch with the outcomes that were read since the previous one. */
  Batch batch(List<RecordChange> changes) {
    Map<ByteBuffer, byte[]> left = new LinkedHashMap<>();
    for (RecordChange change : changes) {
      if (change.index().equals(MetadataTableId.OUTCOME.index())) {
        change.value().ifPresent(value -> left.put(ByteBuffer.wrap(change.key()), value));
      }
    }
    Map<OperationId, Long> outcomes = new LinkedHashMap<>();
    for (ByteBuffer key : outcomeReads) {
      byte[] value = left.get(key);
      if (value != null) {
        ReplyCacheEntry replyCacheEntry = InMemoryMetadataRecords.outcome(value);
        if (replyCacheEntry.reply()
            instanceof Result.Ok<ReplyCacheEntry.Value>(ReplyCacheEntry.Value answer)) {
          outcomes.put(idOf(key, replyCacheEntry.number()), answer.inode());
        }
      }
    }
    outcomeReads.clear();
    return new Batch(changes, outcomes);
  }

  /** Parses an outcome key: volume, partition, client, slot. */
  private static OperationId idOf(ByteBuffer key, long number) {
    return new OperationId(
        new UUID(key.getLong(18), key.getLong(26)), Short.toUnsignedInt(key.getShort(34)), number);
  }
}

package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.OperationId;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Outcome;
import io.troupe.mrc.namespace.Records;
import io.troupe.mrc.namespace.Table;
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
record SimOutcomes(MapRecords records, SequencedSet<ByteBuffer> looks) implements Records {
  /**
   * Changes that are committed together.
   *
   * @param outcomes the applied client operations in order, with the inode in each reply
   */
  record Batch(List<RecordChange> changes, Map<OperationId, Long> outcomes) {}

  SimOutcomes(MapRecords records) {
    this(records, new LinkedHashSet<>());
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    if (table == Table.OUTCOME) {
      looks.addLast(ByteBuffer.wrap(key));
    }
    return records.get(table, key);
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    records.scan(table, from, to, visitor);
  }

  /** Returns a batch with the outcomes that were read since the previous one. */
  Batch batch(List<RecordChange> changes) {
    Map<ByteBuffer, byte[]> left = new LinkedHashMap<>();
    for (RecordChange change : changes) {
      if (change.index().equals(Table.OUTCOME.index())) {
        change.value().ifPresent(value -> left.put(ByteBuffer.wrap(change.key()), value));
      }
    }
    Map<OperationId, Long> outcomes = new LinkedHashMap<>();
    for (ByteBuffer key : looks) {
      byte[] value = left.get(key);
      if (value != null) {
        Outcome outcome = MapRecords.outcome(value);
        if (outcome.answer() instanceof Result.Ok<Outcome.Value>(Outcome.Value answer)) {
          outcomes.put(idOf(key, outcome.number()), answer.inode());
        }
      }
    }
    looks.clear();
    return new Batch(changes, outcomes);
  }

  /** Parses an outcome key: volume, partition, client, slot. */
  private static OperationId idOf(ByteBuffer key, long number) {
    return new OperationId(
        new UUID(key.getLong(18), key.getLong(26)), Short.toUnsignedInt(key.getShort(34)), number);
  }
}

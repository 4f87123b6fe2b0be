package io.troupe.lsm.pekko;

import java.util.Optional;

/**
 * A put or delete of one record.
 *
 * @param index name of the store's index
 * @param value the new value, or empty to delete the record
 */
public record RecordChange(String index, byte[] key, Optional<byte[]> value) {
  public static RecordChange put(String index, byte[] key, byte[] value) {
    return new RecordChange(index, key, Optional.of(value));
  }

  public static RecordChange delete(String index, byte[] key) {
    return new RecordChange(index, key, Optional.empty());
  }
}

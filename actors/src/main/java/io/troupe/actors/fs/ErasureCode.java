package io.troupe.actors.fs;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Reed-Solomon code with one (RAID5) or two (RAID6) parity shards. Any {@code dataShards} shards
 * of a stripe suffice to read it.
 *
 * @param dataShards K, from 2 to {@link #MAX_DATA_SHARDS}
 * @param parityShards M, 1 or 2: the number of OSDs that may fail
 */
public record ErasureCode(int dataShards, int parityShards) {
  /** A wider stripe saves little more space, and each rebuild reads from that many OSDs. */
  public static final int MAX_DATA_SHARDS = 16;

  private static final Pattern TEXT = Pattern.compile("([0-9]{1,4})\\+([0-9]{1,4})");

  /**
   * Validates the code.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public ErasureCode {
    if (!isValid(dataShards, parityShards)) {
      throw new IllegalArgumentException(
          "the code %d+%d is not supported: use 2 to %d data shards and 1 or 2 parity shards, as in 4+1"
              .formatted(dataShards, parityShards, MAX_DATA_SHARDS));
    }
  }

  /** Whether these numbers form a supported code. */
  public static boolean isValid(int dataShards, int parityShards) {
    return dataShards >= 2
        && dataShards <= MAX_DATA_SHARDS
        && parityShards >= 1
        && parityShards <= 2;
  }

  /**
   * Parses {@code K+M}.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static ErasureCode parse(String text) {
    Matcher parts = TEXT.matcher(text.strip());
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "write a code as K+M, the numbers of data and parity shards, as in 4+1");
    }
    return new ErasureCode(Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)));
  }

  /** Returns K + M. */
  public int shards() {
    return dataShards + parityShards;
  }

  /**
   * Returns the copies of the object index and of data that is not coded yet. A majority of them
   * must survive M failures.
   */
  public int copies() {
    return 2 * parityShards + 1;
  }

  /** Returns the number of OSDs that this code needs. */
  public int minOsds() {
    return Math.max(shards(), copies());
  }

  /** Returns the raw space that a byte takes once it is coded. */
  public double overhead() {
    return (double) shards() / dataShards;
  }

  @Override
  public String toString() {
    return dataShards + "+" + parityShards;
  }
}

package io.troupe.actors.fs;

import java.util.Optional;

/**
 * How file data is protected: by copies, or by an erasure code.
 *
 * <p>Directories and messages hold it as one number, in the field that older releases know as the
 * replica count: 1 to 7 are copies, and 32 M + K is the code K+M. Codes exist since protocol 20.
 */
public record Redundancy(int number) {
  /** The highest number of copies. */
  public static final int MAX_COPIES = 7;

  private static final int PER_PARITY = 32;

  /**
   * Validates the number.
   *
   * @throws IllegalArgumentException unless it {@link #isValid}
   */
  public Redundancy {
    if (!isValid(number)) {
      throw new IllegalArgumentException(
          "the number of replicas must be from 1 to " + MAX_COPIES + ", not " + number);
    }
  }

  /** Whether the number stands for copies or for a code. */
  public static boolean isValid(int number) {
    return (number >= 1 && number <= MAX_COPIES)
        || ErasureCode.isValid(number % PER_PARITY, number / PER_PARITY);
  }

  /** Returns the redundancy of an erasure code. */
  public static Redundancy of(ErasureCode code) {
    return new Redundancy(code.parityShards() * PER_PARITY + code.dataShards());
  }

  /** Returns the code, or empty for copies. */
  public Optional<ErasureCode> code() {
    return number <= MAX_COPIES
        ? Optional.empty()
        : Optional.of(new ErasureCode(number % PER_PARITY, number / PER_PARITY));
  }

  /** Returns the number of copies of new data, which is the size of its replica sets. */
  public int copies() {
    return code().map(ErasureCode::copies).orElse(number);
  }

  /** Returns the number of OSDs that are needed. */
  public int minOsds() {
    return code().map(ErasureCode::minOsds).orElse(number);
  }

  /** Returns the raw space that a byte takes at rest. */
  public double overhead() {
    return code().map(ErasureCode::overhead).orElse((double) number);
  }

  @Override
  public String toString() {
    return code().map(code -> "code " + code).orElse(number == 1 ? "1 copy" : number + " copies");
  }
}

package io.troupe.actors.serialization;

/**
 * The layouts of serialized records, identified by their first byte. Stored data may use any of
 * them.
 */
enum SerializationFormat {
  /** The format of release 0.1: components only, so a record cannot grow. Read-only. */
  WITHOUT_LENGTHS(1),
  /** Each record is prefixed with its length. */
  WITH_LENGTHS(2);

  static final SerializationFormat NEWEST = WITH_LENGTHS;

  private final byte number;

  SerializationFormat(int number) {
    this.number = (byte) number;
  }

  byte number() {
    return number;
  }

  static SerializationFormat of(byte number) {
    for (SerializationFormat f : values()) {
      if (f.number == number) {
        return f;
      }
    }
    throw new SerializationException(
        "serialized in format %d, but this release supports only formats up to %d"
            .formatted(number, NEWEST.number));
  }
}

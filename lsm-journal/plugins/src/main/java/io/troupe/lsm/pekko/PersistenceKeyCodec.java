package io.troupe.lsm.pekko;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Reader;
import io.troupe.lsm.WriteBatch;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Encodes the keys of the plugins' indices. A name is a persistence id or a tag.
 *
 * <pre>
 *   plain:    | name (UTF-8) |
 *   numbered: | name (UTF-8) | 0x00 | number (u64, big endian) |
 *   ordinal:  | number (u64, big endian) |
 * </pre>
 *
 * <p>The zero byte terminates a name, so that the key ranges of two names never overlap. A NUL in a
 * name is escaped as C0 80, which valid UTF-8 never contains.
 */
final class PersistenceKeyCodec {
  /** Maximum name length in bytes, leaving space for the terminator and number. */
  static final int MAX_NAME_BYTES = WriteBatch.MAX_KEY_BYTES - 9;

  private static final byte NUL_FIRST = (byte) 0xC0;
  private static final byte NUL_SECOND = (byte) 0x80;

  private PersistenceKeyCodec() {}

  static byte[] plain(String name) {
    byte[] bytes = isPlain(name) ? name.getBytes(UTF_8) : escaped(name);
    if (bytes.length == 0 || bytes.length > MAX_NAME_BYTES) {
      throw new IllegalArgumentException(
          "a persistence id or tag must have 1 to "
              + MAX_NAME_BYTES
              + " bytes in UTF-8, but has "
              + bytes.length);
    }
    return bytes;
  }

  static byte[] numbered(String name, long number) {
    return numbered(plain(name), number);
  }

  static byte[] numbered(byte[] plain, long number) {
    return ByteBuffer.allocate(plain.length + 9).put(plain).put((byte) 0).putLong(number).array();
  }

  static byte[] ordinal(long number) {
    return ByteBuffer.allocate(8).putLong(number).array();
  }

  /** The number of a numbered or ordinal key. */
  static long number(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - 8);
  }

  /** The name of a numbered key. */
  static String name(byte[] numberedKey) {
    return name(numberedKey, numberedKey.length - 9);
  }

  /** Decodes a name from the first {@code length} bytes. */
  static String name(byte[] key, int length) {
    String name = new String(key, 0, length, UTF_8);
    for (int i = 0; i < length; i++) {
      if (key[i] == NUL_FIRST) {
        return unescaped(key, length);
      }
    }
    return name;
  }

  /**
   * Returns the range of a name's numbered keys, both bounds inclusive. Requires {@code 0 <= from
   * <= to}.
   */
  static KeyRange range(String name, long from, long to) {
    byte[] plain = plain(name);
    return to == Long.MAX_VALUE
        ? new KeyRange(numbered(plain, from), KeyRange.prefix(terminated(plain)).to())
        : KeyRange.between(numbered(plain, from), numbered(plain, to + 1));
  }

  /** Returns a range of ordinal keys, both bounds inclusive. */
  static KeyRange ordinals(long from, long to) {
    return to == Long.MAX_VALUE
        ? KeyRange.from(ordinal(from))
        : KeyRange.between(ordinal(from), ordinal(to + 1));
  }

  /** Returns the immediate successor of a name's plain key. */
  static byte[] next(String name) {
    return terminated(plain(name));
  }

  private static byte[] terminated(byte[] plain) {
    return ByteBuffer.allocate(plain.length + 1).put(plain).put((byte) 0).array();
  }

  private static boolean isPlain(String name) {
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c == 0 || Character.isSurrogate(c)) {
        return false;
      }
    }
    return true;
  }

  private static byte[] escaped(String name) {
    ByteBuffer encoded;
    try {
      encoded = UTF_8.newEncoder().encode(CharBuffer.wrap(name));
    } catch (CharacterCodingException e) {
      // Two names with unpaired surrogates could map to the same key.
      throw new IllegalArgumentException(
          "a persistence id or tag contains an unpaired surrogate", e);
    }
    var bytes = new ByteArrayOutputStream(encoded.remaining() + 4);
    while (encoded.hasRemaining()) {
      byte b = encoded.get();
      if (b == 0) {
        bytes.write(NUL_FIRST);
        bytes.write(NUL_SECOND);
      } else {
        bytes.write(b);
      }
    }
    return bytes.toByteArray();
  }

  private static String unescaped(byte[] key, int length) {
    var bytes = new ByteArrayOutputStream(length);
    for (int i = 0; i < length; i++) {
      if (key[i] == NUL_FIRST) {
        bytes.write(0);
        i++;
      } else {
        bytes.write(key[i]);
      }
    }
    return bytes.toString(UTF_8);
  }

  /** Returns the names in an index that follow {@code after}, in byte order. */
  static List<String> namesAfter(Reader reader, Index index, Optional<String> after, int limit) {
    KeyRange range = after.map(name -> KeyRange.from(next(name))).orElse(KeyRange.all());
    List<String> names = new ArrayList<>();
    try (Cursor c = reader.cursor(index, range)) {
      while (names.size() < limit && c.next()) {
        byte[] key = c.key();
        names.add(name(key, key.length));
      }
    }
    return names;
  }
}

package io.troupe.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

/** Writes the primitive types of the format. {@link Decoder} reads them. */
public final class Encoder {
  private byte[] buffer = new byte[96];
  private int size;

  /** Writes an unsigned LEB128 number of up to 64 bits. */
  public Encoder number(long value) {
    reserve(10);
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      buffer[size++] = (byte) (rest | 0x80);
    }
    buffer[size++] = (byte) rest;
    return this;
  }

  public Encoder unsigned(int value) {
    return number(Integer.toUnsignedLong(value));
  }

  public Encoder bytes(byte[] value) {
    number(value.length).reserve(value.length);
    System.arraycopy(value, 0, buffer, size, value.length);
    size += value.length;
    return this;
  }

  public Encoder text(String value) {
    return bytes(value.getBytes(UTF_8));
  }

  public Encoder time(FileTime value) {
    return number(value.seconds()).number(value.nanos());
  }

  public <T> Encoder list(List<T> values, BiConsumer<T, Encoder> element) {
    number(values.size());
    values.forEach(value -> element.accept(value, this));
    return this;
  }

  private void reserve(int count) {
    if (size + count > buffer.length) {
      buffer = Arrays.copyOf(buffer, Math.max(size + count, 2 * buffer.length));
    }
  }

  public byte[] toBytes() {
    return Arrays.copyOf(buffer, size);
  }
}

package io.troupe.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** Reads what {@link Encoder} has written. The input must have passed its integrity check. */
public final class Decoder {
  private final byte[] buffer;
  private int position;

  public Decoder(byte[] buffer) {
    this.buffer = buffer;
  }

  public boolean hasRemaining() {
    return position < buffer.length;
  }

  public long number() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = buffer[position++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  public int unsigned() {
    return (int) number();
  }

  public byte[] bytes() {
    int length = unsigned();
    Objects.checkFromIndexSize(position, length, buffer.length);
    position += length;
    return Arrays.copyOfRange(buffer, position - length, position);
  }

  public String text() {
    return new String(bytes(), UTF_8);
  }

  public FileTime time() {
    return new FileTime(number(), unsigned());
  }

  public <T> List<T> list(Function<Decoder, T> element) {
    List<T> values = new ArrayList<>();
    for (long left = number(); left > 0; left--) {
      values.add(element.apply(this));
    }
    return Collections.unmodifiableList(values);
  }
}

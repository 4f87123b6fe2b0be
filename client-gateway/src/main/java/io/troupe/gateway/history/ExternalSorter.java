package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sorts more items than fit into memory. Each full buffer becomes a sorted run in one temporary
 * file, which the operating system deletes when it is closed. Not thread-safe.
 */
final class ExternalSorter<T> implements AutoCloseable {
  private static final int RUN_BUFFER_BYTES = 8 << 10;

  /** The encoding of an item in the temporary file. */
  interface Codec<T> {
    void write(T item, DataOutput out) throws IOException;

    T read(DataInput in) throws IOException;
  }

  private record Run(long offset, int items) {}

  private record Head<T>(T item, Iterator<T> rest) {}

  private final Comparator<T> order;
  private final Codec<T> codec;
  private final int maxBuffered;
  private final List<T> buffer = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private @Nullable FileChannel file;

  ExternalSorter(Comparator<T> order, Codec<T> codec, int maxBuffered) {
    this.order = order;
    this.codec = codec;
    this.maxBuffered = maxBuffered;
  }

  void add(T item) {
    buffer.add(item);
    if (buffer.size() >= maxBuffered) {
      try {
        spill();
      } catch (IOException e) {
        throw failure(e);
      }
    }
  }

  private FileChannel file() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              Files.createTempFile("troupe-sort-", null),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    return file;
  }

  private void spill() throws IOException {
    buffer.sort(order);
    runs.add(new Run(file().position(), buffer.size()));
    DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file())));
    for (T item : buffer) {
      codec.write(item, out);
    }
    out.flush();
    buffer.clear();
  }

  /** Returns all items in order. No item may be added afterwards. */
  Iterator<T> sorted() {
    buffer.sort(order);
    PriorityQueue<Head<T>> heads = new PriorityQueue<>(Comparator.comparing(Head::item, order));
    offer(heads, buffer.iterator());
    for (Run run : runs) {
      offer(heads, read(run));
    }
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return !heads.isEmpty();
      }

      @Override
      public T next() {
        Head<T> head = heads.remove();
        offer(heads, head.rest());
        return head.item();
      }
    };
  }

  private void offer(PriorityQueue<Head<T>> heads, Iterator<T> items) {
    if (items.hasNext()) {
      heads.add(new Head<>(items.next(), items));
    }
  }

  private Iterator<T> read(Run run) {
    DataInput in =
        new DataInputStream(new BufferedInputStream(new RunInput(run.offset()), RUN_BUFFER_BYTES));
    return Stream.generate(
            () -> {
              try {
                return codec.read(in);
              } catch (IOException e) {
                throw failure(e);
              }
            })
        .limit(run.items())
        .iterator();
  }

  /** Reads the file from a position of its own. */
  private final class RunInput extends InputStream {
    private long position;

    RunInput(long position) {
      this.position = position;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int count = file().read(ByteBuffer.wrap(bytes, offset, length), position);
      position += Math.max(0, count);
      return count;
    }
  }

  private static FsException failure(IOException cause) {
    FsException failure =
        new FsException(
            Errno.EIO,
            "cannot use a temporary file in "
                + System.getProperty("java.io.tmpdir")
                + ": "
                + cause.getMessage()
                + "; make room there, or set java.io.tmpdir to another directory");
    failure.initCause(cause);
    return failure;
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }
}

package io.troupe.sharding.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.security.ByteStreamTransport;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LengthPrefixedFrameCodecTest {
  private static final int MAX = 1 << 20;

  @Test
  void decodesMessagesAcrossArbitraryReads() throws IOException {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      List<byte[]> sent = new ArrayList<>();
      ByteArrayOutputStream stream = new ByteArrayOutputStream();
      for (int i = 0; i < 20; i++) {
        byte[] message = new byte[random.nextInt(random.nextInt(8) == 0 ? MAX : 300)];
        random.nextBytes(message);
        sent.add(message);
        stream.writeBytes(LengthPrefixedFrameCodec.encode(message).array());
      }
      assertThat(readAll(stream.toByteArray(), 1 + random.nextInt(100_000)))
          .as("seed %s", seed)
          .containsExactlyElementsOf(sent);
    }
  }

  private static List<byte[]> readAll(byte[] bytes, int chunkBytes) throws IOException {
    ReadableByteChannel whole = Channels.newChannel(new ByteArrayInputStream(bytes));
    LengthPrefixedFrameCodec lengthPrefixedFrameCodec =
        new LengthPrefixedFrameCodec(MAX, ByteStreamTransport.plain(out -> {}));
    List<byte[]> found = new ArrayList<>();
    try {
      while (true) {
        found.addAll(lengthPrefixedFrameCodec.read(inPieces(whole, chunkBytes)));
      }
    } catch (EOFException e) {
      return found;
    }
  }

  private static ReadableByteChannel inPieces(ReadableByteChannel from, int chunkBytes) {
    return new ReadableByteChannel() {
      @Override
      public int read(ByteBuffer to) throws IOException {
        int limit = to.limit();
        to.limit(Math.min(limit, to.position() + chunkBytes));
        try {
          return from.read(to);
        } finally {
          to.limit(limit);
        }
      }

      @Override
      public boolean isOpen() {
        return from.isOpen();
      }

      @Override
      public void close() throws IOException {
        from.close();
      }
    };
  }

  @Test
  void rejectsInvalidLengths() {
    for (int length : new int[] {-1, MAX + 1, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
      byte[] bytes = ByteBuffer.allocate(8).putInt(length).array();
      assertThatThrownBy(() -> readAll(bytes, 8))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("invalid message length of " + length + " bytes");
    }
  }
}

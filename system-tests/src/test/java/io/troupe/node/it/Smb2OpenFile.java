package io.troupe.node.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * One file that a guest has opened over SMB 2.0.2, because smbclient cannot take Windows locks. The
 * layouts are those of [MS-SMB2] 2.2.
 */
@SuppressWarnings("ByteBufferBackingArray") // every buffer here comes from ByteBuffer.allocate
final class Smb2OpenFile implements AutoCloseable {
  private static final int HEADER_BYTES = 64;
  private static final int NEGOTIATE = 0;
  private static final int SESSION_SETUP = 1;
  private static final int TREE_CONNECT = 3;
  private static final int CREATE = 5;
  private static final int LOCK = 10;
  private static final int PENDING = 0x103;
  private static final int LOCK_NOT_GRANTED = 0xC0000055;
  private static final int FILE_LOCK_CONFLICT = 0xC0000054;
  private static final int EXCLUSIVE_WITHOUT_WAITING = 0x12;
  private static final int UNLOCK = 4;
  private static final int READ_AND_WRITE = 0x12019F;
  private static final byte BATCH_OPLOCK = 9;

  private final Socket socket;
  private final byte[] fileId = new byte[16];
  private final boolean hasOplock;
  private long message;
  private long session;
  private int tree;

  /** Opens an existing file, and asks for an oplock. */
  Smb2OpenFile(int port, String share, String name) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    call(NEGOTIATE, body(36, new byte[] {2, 2}).put(2, (byte) 1));
    for (int step :
        new int[] {1, 3}) { // an anonymous NTLM login: all fields but the flags are empty
      ByteBuffer token =
          buffer(64)
              .put("NTLMSSP\0".getBytes(UTF_8))
              .putInt(step)
              .putInt(step == 1 ? 12 : 60, 0xA01);
      session = call(SESSION_SETUP, withPayload(25, 12, token.array())).getLong(40);
    }
    tree =
        succeeded(
                call(
                    TREE_CONNECT,
                    withPayload(
                        9, 4, ("\\\\127.0.0.1\\" + share).getBytes(StandardCharsets.UTF_16LE))))
            .getInt(36);
    // Shares read, write and delete access (7), and opens without creating (1).
    ByteBuffer opened =
        succeeded(
            call(
                CREATE,
                withPayload(57, 44, name.getBytes(StandardCharsets.UTF_16LE))
                    .put(3, BATCH_OPLOCK)
                    .putInt(24, READ_AND_WRITE)
                    .putInt(32, 7)
                    .putInt(36, 1)));
    hasOplock = opened.get(HEADER_BYTES + 2) != 0;
    opened.get(HEADER_BYTES + 64, fileId);
  }

  boolean hasOplock() {
    return hasOplock;
  }

  /** Returns false if another lock conflicts. */
  boolean tryLock(long offset, long length) throws IOException {
    ByteBuffer reply = lock(offset, length, EXCLUSIVE_WITHOUT_WAITING);
    if (status(reply) == LOCK_NOT_GRANTED || status(reply) == FILE_LOCK_CONFLICT) {
      return false;
    }
    succeeded(reply);
    return true;
  }

  void unlock(long offset, long length) throws IOException {
    succeeded(lock(offset, length, UNLOCK));
  }

  private ByteBuffer lock(long offset, long length, int flags) throws IOException {
    return call(
        LOCK,
        body(48, new byte[0])
            .put(2, (byte) 1)
            .put(8, fileId)
            .putLong(24, offset)
            .putLong(32, length)
            .putInt(40, flags));
  }

  private static ByteBuffer buffer(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static ByteBuffer body(int structureSize, byte[] payload) {
    int fixedBytes = structureSize & ~1; // an odd size counts the first byte of the payload
    return buffer(fixedBytes + payload.length)
        .putShort(0, (short) structureSize)
        .put(fixedBytes, payload);
  }

  /** Returns a body that has the offset and the length of its payload at the given position. */
  private static ByteBuffer withPayload(int structureSize, int position, byte[] payload) {
    return body(structureSize, payload)
        .putShort(position, (short) (HEADER_BYTES + structureSize - 1))
        .putShort(position + 2, (short) payload.length);
  }

  private static int status(ByteBuffer reply) {
    return reply.getInt(8);
  }

  private static ByteBuffer succeeded(ByteBuffer reply) {
    assertThat(status(reply)).as("NT status %x", status(reply)).isZero();
    return reply;
  }

  private ByteBuffer call(int command, ByteBuffer body) throws IOException {
    ByteBuffer request =
        buffer(HEADER_BYTES + body.capacity())
            .putInt(0, 0x424D53FE)
            .put(4, (byte) HEADER_BYTES)
            .put(12, (byte) command)
            .put(14, (byte) 1)
            .putLong(24, message++)
            .putInt(36, tree)
            .putLong(40, session)
            .put(HEADER_BYTES, body.array());
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(4 + request.capacity())
                .putInt(request.capacity())
                .put(request.array())
                .array());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    ByteBuffer reply;
    do {
      reply = buffer(in.readInt());
      in.readFully(reply.array());
    } while (status(reply) == PENDING);
    return reply;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}

package io.troupe.sharding.link;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets client links and Artery share one TCP port. A connection that begins with {@link #PREAMBLE}
 * gets it echoed and is handed over, so a link pays nothing afterwards. Another preamble introduces
 * a {@link CrashNotice}. Pekko cannot adopt a socket, so one thread relays all other connections,
 * byte for byte, to Artery's loopback port.
 */
final class PortMultiplexer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PortMultiplexer.class);

  /** A TLS record of an impossible version: Artery hangs up on it at once, with or without TLS. */
  private static final byte[] PREAMBLE = {22, 0, 'T', 'R', 'O', 'U', 'P', 1};

  private static final byte[] NOTICE_PREAMBLE = {22, 0, 'T', 'R', 'O', 'U', 'P', 2};

  /** Anyone can send a notice, and each costs a pass over all leases. Dropping one is safe. */
  private static final int MAX_NOTICES_PER_SECOND = 16;

  private static final int BUFFER_BYTES = 64 << 10;

  /** Connections that have not sent their first bytes; one more displaces the oldest. */
  private static final int MAX_UNDECIDED = 1_024;

  /** Short, because the same thread relays Artery's messages. */
  private static final Duration ACCEPT_FAILURE_PAUSE = Duration.ofMillis(5);

  private final TcpAcceptor acceptor;
  private final Consumer<SocketChannel> links;
  private final Consumer<CrashNotice> notices;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private final SequencedSet<RelaySocket> undecided = new LinkedHashSet<>();
  private int arteryPort;
  private long noticeSecond;
  private int noticesInSecond;

  /**
   * Binds the port. Connections wait in the backlog until {@link #start}.
   *
   * @param links takes over a client's connection, without blocking
   * @param notices receives unverified crash notices, and must not block
   */
  PortMultiplexer(
      InetSocketAddress address, Consumer<SocketChannel> links, Consumer<CrashNotice> notices)
      throws IOException {
    this.notices = notices;
    this.links = links;
    this.acceptor = new TcpAcceptor(address, "node-port", ACCEPT_FAILURE_PAUSE, this::accept);
  }

  /** The client's side. Returns false if the peer hangs up or answers something else. */
  static boolean requestLink(Socket socket) throws IOException {
    try {
      socket.getOutputStream().write(PREAMBLE);
      return Arrays.equals(socket.getInputStream().readNBytes(PREAMBLE.length), PREAMBLE);
    } catch (SocketException reset) {
      return false;
    }
  }

  int port() {
    return acceptor.port();
  }

  void start(int loopbackPortOfArtery) {
    arteryPort = loopbackPortOfArtery;
    acceptor.start();
  }

  private void accept(SocketChannel channel) throws IOException {
    undecided.add(new RelaySocket(channel, false));
    if (undecided.size() > MAX_UNDECIDED) {
      undecided.getFirst().close();
    }
  }

  private void deliver(CrashNotice notice) {
    long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime());
    noticesInSecond = second == noticeSecond ? noticesInSecond + 1 : 1;
    noticeSecond = second;
    if (noticesInSecond <= MAX_NOTICES_PER_SECOND) {
      notices.accept(notice);
    }
  }

  /** One socket. It is read only while its peer has nothing left to write, which bounds memory. */
  private final class RelaySocket {
    private final SocketChannel channel;
    private final SelectionKey key;
    private final boolean isArtery;
    private final ByteBuffer first = ByteBuffer.allocate(PREAMBLE.length);
    private final ByteBuffer secret = ByteBuffer.allocate(CrashNotice.BYTES);
    private ByteBuffer unwritten = ByteBuffer.allocate(0);
    private @Nullable RelaySocket peer;

    RelaySocket(SocketChannel channel, boolean isArtery) throws IOException {
      this.channel = channel;
      this.isArtery = isArtery;
      try {
        if (isArtery) {
          TcpAcceptor.setSocketOptions(channel);
        }
        this.key = acceptor.register(channel, this::onReady);
      } catch (IOException e) {
        channel.close();
        throw e;
      }
    }

    private void onReady() {
      try {
        transfer();
      } catch (IOException | RuntimeException e) { // one connection must not end the port
        LOG.debug("event=connection-over reason=\"{}\"", e.toString());
        close();
      }
    }

    private void transfer() throws IOException {
      RelaySocket other = peer;
      if (other == null) {
        decide();
      } else if (channel.finishConnect()) {
        if (key.isConnectable()) {
          key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
        }
        if (key.isWritable()) {
          flush(other);
        }
        if (key.isReadable()) {
          relay(other);
        }
      }
    }

    private void decide() throws IOException {
      if (channel.read(first) < 0) {
        close();
      } else if (Arrays.equals(first.array(), NOTICE_PREAMBLE)) {
        readNotice();
      } else if (!first.duplicate().flip().equals(ByteBuffer.wrap(PREAMBLE, 0, first.position()))) {
        connectToArtery();
      } else if (!first.hasRemaining()) {
        undecided.remove(this);
        key.cancel();
        channel.write(first.flip()); // always fits into the empty socket buffer
        links.accept(channel);
      }
    }

    private void readNotice() throws IOException {
      if (channel.read(secret) < 0) {
        close();
      } else if (!secret.hasRemaining()) {
        close();
        deliver(new CrashNotice(new String(secret.array(), StandardCharsets.US_ASCII)));
      }
    }

    private void connectToArtery() throws IOException {
      undecided.remove(this);
      key.interestOps(0);
      RelaySocket artery = new RelaySocket(SocketChannel.open(), true);
      peer = artery;
      artery.peer = this;
      artery.unwritten = first.flip();
      boolean isConnected =
          artery.channel.connect(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), arteryPort));
      artery.key.interestOps(
          isConnected ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_CONNECT);
    }

    private void relay(RelaySocket to) throws IOException {
      if (channel.read(buffer.clear()) >= 0) {
        to.channel.write(buffer.flip());
        if (buffer.hasRemaining()) {
          to.unwritten = ByteBuffer.allocate(buffer.remaining()).put(buffer).flip();
          to.key.interestOpsOr(SelectionKey.OP_WRITE);
          key.interestOpsAnd(~SelectionKey.OP_READ);
        }
      } else if (isArtery) {
        close();
      } else {
        // A full close could reset the connection before Artery has read the last messages.
        key.interestOpsAnd(~SelectionKey.OP_READ);
        to.channel.shutdownOutput();
      }
    }

    private void flush(RelaySocket from) throws IOException {
      channel.write(unwritten);
      if (!unwritten.hasRemaining()) {
        key.interestOpsAnd(~SelectionKey.OP_WRITE);
        from.key.interestOpsOr(SelectionKey.OP_READ);
      }
    }

    void close() {
      undecided.remove(this);
      CloseHelper.quietClose(channel);
      if (peer != null) {
        CloseHelper.quietClose(peer.channel);
      }
    }
  }

  /** Returns when the port is free again. */
  @Override
  public void close() {
    acceptor.close();
  }
}

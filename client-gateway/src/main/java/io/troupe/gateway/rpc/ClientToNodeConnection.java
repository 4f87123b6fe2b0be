package io.troupe.gateway.rpc;

import io.troupe.actors.directory.NetworkDistance;
import io.troupe.sharding.link.ClientRequestConnection;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A client's connection to one node. Thread-safe. */
public interface ClientToNodeConnection {
  NodeHandshakeInfo peer();

  /**
   * Sends a request. The result fails when the connection ends; a caller that stops waiting
   * completes it itself.
   *
   * @param request a serialized {@link io.troupe.gateway.relay.ClientRequestEnvelope}
   * @return a serialized {@link io.troupe.gateway.relay.ClientReplyEnvelope}
   */
  CompletableFuture<byte[]> ask(byte[] request, Duration limit);

  boolean isClosed();

  default NetworkDistance distance() {
    return NetworkDistance.LOCAL;
  }

  /** Whether the node has been silent for a second since it was asked. */
  boolean isOverdue(long nowNanos);

  /** Called every second. Returns false if the node has been silent for several seconds. */
  boolean ping();

  void close();

  /** The usual kind: an outgoing TCP connection. */
  record Direct(NodeHandshakeInfo peer, ClientRequestConnection link)
      implements ClientToNodeConnection {
    @Override
    public CompletableFuture<byte[]> ask(byte[] request, Duration limit) {
      return link.ask(request, limit);
    }

    @Override
    public boolean isClosed() {
      return link.isClosed();
    }

    @Override
    public NetworkDistance distance() {
      return link.distance();
    }

    @Override
    public boolean isOverdue(long nowNanos) {
      return link.isOverdue(nowNanos);
    }

    @Override
    public boolean ping() {
      return link.ping();
    }

    @Override
    public void close() {
      link.close();
    }
  }
}

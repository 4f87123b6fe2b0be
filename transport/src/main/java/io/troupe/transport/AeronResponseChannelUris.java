package io.troupe.transport;

import java.net.InetSocketAddress;

/**
 * The URIs of an OSD's Aeron response channel. The client opens the flow that carries its replies,
 * so they pass a stateful firewall and NAT.
 *
 * <p>Aeron tells a client the session id of its replies only with the next periodic status message,
 * up to 200 ms later. Here the session id equals the stream id, which the client chooses, so the
 * client sends its setup request at once. If that is lost, Aeron's handshake repeats it.
 *
 * @param control the OSD's response port
 */
record AeronResponseChannelUris(InetSocketAddress control) {
  /** All clients share the socket's send buffer. Linux limits it to net.core.wmem_max. */
  private static final String SEND_BUFFER = "|so-sndbuf=4m";

  private static final String CORRELATION = "|response-correlation-id=";

  /** The client's subscription, on its local channel. */
  String subscription(String local, int stream) {
    return local + controlParameter() + "|session-id=" + stream;
  }

  /** The client's publication, whose replies go to the subscription with this registration id. */
  static String requests(String channel, long subscriptionId) {
    return channel + CORRELATION + subscriptionId;
  }

  /** The OSD's publication for the client whose requests arrive in this image. */
  String replies(long imageId, int stream) {
    return publication() + CORRELATION + imageId + "|session-id=" + stream;
  }

  /** A publication that sends nothing, and binds the port before the OSD has clients. */
  String prototype() {
    return publication() + CORRELATION + "prototype";
  }

  private String publication() {
    return ClientReplyChannel.RESPONSE + controlParameter() + SEND_BUFFER;
  }

  private String controlParameter() {
    return "|control=" + UdpAddresses.text(control);
  }
}

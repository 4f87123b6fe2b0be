package io.troupe.transport;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The channel on which a client receives replies. An OSD accepts only three forms, so that replies
 * cannot be aimed at a third party: shared memory if the client uses it, an {@link
 * AeronResponseChannelUris}, or for older clients a port at their source address.
 */
final class ClientReplyChannel {
  static final String IPC = "aeron:ipc";
  static final String RESPONSE = "aeron:udp?control-mode=response";
  private static final String UDP = "aeron:udp?endpoint=";
  private static final Pattern ADDRESS =
      Pattern.compile("(\\d{1,3}(?:\\.\\d{1,3}){3}|\\[[0-9a-fA-F:.]{2,45}])(?::(\\d{1,5}))");
  private static final int MAX_PORT = 65_535;

  private ClientReplyChannel() {}

  static String udp(String address) {
    return UDP + address;
  }

  /**
   * Throws {@link IllegalArgumentException} if the channel is not allowed.
   *
   * @param source the origin of the HELLO: {@code address:port}, or {@code aeron:ipc}
   */
  static void check(String channel, String source) {
    if (source.equals(IPC) || channel.equals(IPC)) {
      if (!channel.equals(source)) {
        throw new IllegalArgumentException(
            "reply channel " + channel + " does not lead to the client at " + source);
      }
      return;
    }
    if (channel.equals(RESPONSE)) {
      return;
    }
    if (!channel.startsWith(UDP)) {
      throw new IllegalArgumentException("unsupported reply channel " + channel);
    }
    if (!host(channel.substring(UDP.length())).equals(host(source))) {
      throw new IllegalArgumentException(
          "reply channel " + channel + " does not lead to the client at " + source);
    }
  }

  private static String host(String address) {
    Matcher m = ADDRESS.matcher(address);
    if (!m.matches()) {
      throw new IllegalArgumentException("invalid client address " + address);
    }
    int port = Integer.parseInt(m.group(2));
    if (port < 1 || port > MAX_PORT) {
      throw new IllegalArgumentException("invalid client port " + port);
    }
    String host = m.group(1);
    if (host.charAt(0) != '[') {
      for (String part : host.split("\\.", -1)) {
        if (Integer.parseInt(part) > 255) {
          throw new IllegalArgumentException("invalid client address " + address);
        }
      }
    }
    return host;
  }
}

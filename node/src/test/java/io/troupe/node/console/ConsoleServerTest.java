package io.troupe.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConsoleServerTest {
  private static final String TOKEN = "0123456789abcdef";

  private final ConsoleServer console =
      ConsoleServer.serve("127.0.0.1:0", TOKEN, List.of("Proxy.test"), () -> Map.of("secret", 42));

  @AfterEach
  void close() {
    console.close();
  }

  private String ask(String request, String host) throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), URI.create(console.url()).getPort())) {
      socket.setSoTimeout(60_000);
      socket
          .getOutputStream()
          .write(
              (request + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                  .getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @ParameterizedTest
  @CsvSource({"localhost:1234", "127.0.0.1", "[::1]:80", "proxy.TEST"})
  void servesTheStateForItsOwnNames(String host) throws IOException {
    assertThat(ask("GET /" + TOKEN + "/state.json", host))
        .startsWith("HTTP/1.1 200")
        .contains("default-src 'none'")
        .endsWith("{\"secret\":42}");
  }

  @ParameterizedTest
  @CsvSource({
    "GET /state.json, localhost, 403",
    "GET //state.json, localhost, 4",
    "GET /0123456789abcdeX/state.json, localhost, 403",
    "GET /0123456789abcdef/state.json, rebound.test, 403",
    "GET /0123456789abcdef/ConsoleServer.class, localhost, 404",
    "POST /0123456789abcdef/state.json, localhost, 405"
  })
  void refusesOtherRequests(String request, String host, String status) throws IOException {
    assertThat(ask(request, host)).startsWith("HTTP/1.1 " + status).doesNotContain("secret");
  }

  @Test
  void namesAnAddressThatIsInUse() {
    String address = URI.create(console.url()).getAuthority();

    assertThatThrownBy(() -> ConsoleServer.serve(address, TOKEN, List.of(), Map::of))
        .hasMessageContaining("cannot listen on " + address);
  }
}

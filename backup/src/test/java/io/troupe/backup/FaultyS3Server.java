package io.troupe.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/** A minimal S3 server with one bucket, on the loopback address, that fails requests on demand. */
final class FaultyS3Server implements AutoCloseable {
  /** Answers a request in the server's place. */
  interface Fault {
    void answer(HttpExchange exchange) throws IOException;
  }

  /** Each of the next requests gets one of these. */
  final Queue<Fault> faults = new ConcurrentLinkedQueue<>();

  volatile boolean mayDelete = true;
  private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final HttpServer server;

  FaultyS3Server() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  URI endpoint() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }

  static Fault error(int status, String code) {
    return exchange -> {
      var unused = exchange.getRequestBody().readAllBytes();
      reply(
          exchange,
          status,
          "<Error><Code>%s</Code><Message>the\nreason</Message></Error>"
              .formatted(code)
              .getBytes(UTF_8));
    };
  }

  /** Announces a body, and closes the connection after a part of it. */
  static Fault cutAfter(int bytes) {
    return exchange -> {
      exchange.sendResponseHeaders(200, bytes + 100);
      exchange.getResponseBody().write(new byte[bytes]);
      exchange.getResponseBody().flush();
      throw new IOException("cut");
    };
  }

  private void handle(HttpExchange exchange) throws IOException {
    Fault fault = faults.poll();
    if (fault != null) {
      fault.answer(exchange);
      return;
    }
    String key = exchange.getRequestURI().getPath().replaceFirst("/bucket/?", "");
    switch (exchange.getRequestMethod()) {
      case "PUT" -> {
        byte[] content = exchange.getRequestBody().readAllBytes();
        reply(exchange, objects.putIfAbsent(key, content) == null ? 200 : 412, new byte[0]);
      }
      case "DELETE" -> {
        if (mayDelete) {
          objects.remove(key);
          reply(exchange, 204, new byte[0]);
        } else {
          error(403, "AccessDenied").answer(exchange);
        }
      }
      default -> {
        if (key.isEmpty()) {
          list(exchange);
        } else {
          get(exchange, key);
        }
      }
    }
  }

  private void list(HttpExchange exchange) throws IOException {
    String prefix = exchange.getRequestURI().getQuery().replaceFirst(".*prefix=([^&]*).*", "$1");
    String contents =
        objects.entrySet().stream()
            .filter(object -> object.getKey().startsWith(prefix))
            .map(
                o ->
                    "<Contents><Key>%s</Key><Size>%d</Size></Contents>"
                        .formatted(o.getKey(), o.getValue().length))
            .collect(Collectors.joining());
    reply(
        exchange,
        200,
        ("<ListBucketResult><IsTruncated>false</IsTruncated>" + contents + "</ListBucketResult>")
            .getBytes(UTF_8));
  }

  private void get(HttpExchange exchange, String key) throws IOException {
    byte[] content = objects.get(key);
    String range = exchange.getRequestHeaders().getFirst("Range");
    if (content == null) {
      error(404, "NoSuchKey").answer(exchange);
    } else if (range == null) {
      reply(exchange, 200, content);
    } else {
      String[] bounds = range.split("[=-]", -1);
      int end = Math.min(content.length, Integer.parseInt(bounds[2]) + 1);
      reply(exchange, 206, Arrays.copyOfRange(content, Integer.parseInt(bounds[1]), end));
    }
  }

  private static void reply(HttpExchange exchange, int status, byte[] body) throws IOException {
    try (exchange) {
      // On a reused connection, each reply would wait for a delayed acknowledgement.
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}

package io.troupe.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.troupe.backup.destination.S3Destination;
import io.troupe.backup.destination.S3RetryPolicy;
import io.troupe.backup.destination.S3Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;

/** A minimal S3 server with one bucket, on the loopback address, that fails requests on demand. */
final class FaultyS3Server implements AutoCloseable {
  static final String LISTING_START = "<ListBucketResult><IsTruncated>false</IsTruncated>";
  private static final String PREFIX = "home/";

  /** Answers a request in the server's place. */
  interface Fault {
    void answer(HttpExchange exchange) throws IOException;
  }

  /** Each of the next requests gets one of these. */
  final Queue<Fault> faults = new ConcurrentLinkedQueue<>();

  /** Each read of these files gets their fault. */
  final Map<String, Fault> readFaults = new ConcurrentHashMap<>();

  volatile boolean mayDelete = true;
  private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /** Keeps other programs from taking the port while the server does not listen. */
  private final Socket reservation = new Socket();

  private Optional<HttpServer> server = Optional.empty();
  private volatile Optional<Fault> outage = Optional.empty();

  FaultyS3Server() throws IOException {
    reservation.setReuseAddress(true);
    reservation.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    recover();
  }

  S3Destination connect(S3RetryPolicy retries) {
    return new S3Destination(
        "s3://bucket/" + PREFIX,
        new S3Settings(
            Optional.of(URI.create("http://127.0.0.1:" + reservation.getLocalPort())),
            "us-east-1",
            StaticCredentialsProvider.create(AwsBasicCredentials.create("dummy", "dummy"))),
        retries);
  }

  void failAll(Fault fault) {
    outage = Optional.of(fault);
  }

  synchronized void refuseConnections() {
    server.ifPresent(running -> running.stop(0));
    server = Optional.empty();
  }

  /** Ends the effects of {@link #failAll} and {@link #refuseConnections}. */
  synchronized void recover() {
    outage = Optional.empty();
    if (server.isPresent()) {
      return;
    }
    try {
      HttpServer started =
          HttpServer.create((InetSocketAddress) reservation.getLocalSocketAddress(), 0);
      started.setExecutor(threads);
      started.createContext("/", this::handle);
      started.start();
      server = Optional.of(started);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
  static Fault cutAfter(int status, int bytes) {
    return exchange -> {
      stallAfter(status, bytes).answer(exchange);
      throw new IOException("cut");
    };
  }

  /** Announces a body, and falls silent after a part of it. */
  static Fault stallAfter(int status, int bytes) {
    return exchange -> {
      var unused = exchange.getRequestBody().readAllBytes();
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(status, bytes + 100);
      exchange.getResponseBody().write(Arrays.copyOf(LISTING_START.getBytes(UTF_8), bytes));
      exchange.getResponseBody().flush();
    };
  }

  private void handle(HttpExchange exchange) throws IOException {
    Fault fault = outage.or(() -> Optional.ofNullable(faults.poll())).orElse(null);
    if (fault != null) {
      fault.answer(exchange);
      return;
    }
    String key = exchange.getRequestURI().getPath().replaceFirst("/bucket/?", "");
    switch (exchange.getRequestMethod()) {
      case "PUT" -> {
        byte[] content = exchange.getRequestBody().readAllBytes();
        if (exchange.getRequestHeaders().containsKey("If-None-Match")) {
          reply(exchange, objects.putIfAbsent(key, content) == null ? 200 : 412, new byte[0]);
        } else {
          objects.put(key, content);
          reply(exchange, 200, new byte[0]);
        }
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
    reply(exchange, 200, (LISTING_START + contents + "</ListBucketResult>").getBytes(UTF_8));
  }

  private void get(HttpExchange exchange, String key) throws IOException {
    byte[] content = objects.get(key);
    String range = exchange.getRequestHeaders().getFirst("Range");
    Fault fault = readFaults.get(key.substring(PREFIX.length()));
    if (fault != null) {
      fault.answer(exchange);
    } else if (content == null) {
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
  public void close() throws IOException {
    refuseConnections();
    reservation.close();
    threads.shutdownNow();
  }
}

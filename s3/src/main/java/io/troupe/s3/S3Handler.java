package io.troupe.s3;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.s3.auth.Authenticator;
import io.troupe.s3.operations.S3Call;
import io.troupe.s3.protocol.Operation;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.S3Request;
import io.troupe.s3.protocol.S3Response;
import io.troupe.s3.protocol.UriEncoding;
import io.troupe.s3.protocol.XmlElement;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves one request on its own virtual thread: parses it, authenticates it, and runs it. */
final class S3Handler extends Handler.Abstract {
  private static final Logger LOG = LoggerFactory.getLogger(S3Handler.class);

  /** A parsed document takes several times its size, so these get a small share of the heap. */
  private static final int DOCUMENT_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 32, XmlElement.MAX_BYTES, 1 << 30);

  private static final Duration DOCUMENT_WAIT = Duration.ofSeconds(20);

  private final String domain;
  private final Authenticator authenticator;
  private final KeyConnections connections;
  private final CrossOriginAccess crossOrigin;
  private final S3Metrics metrics;
  private final Semaphore documentBytes = new Semaphore(DOCUMENT_BYTES);

  S3Handler(String domain, AccessKeyDirectory keys, KeyConnections connections, S3Metrics metrics) {
    this.domain = domain;
    this.authenticator = new Authenticator(keys::find, InstantSource.system());
    this.connections = connections;
    this.crossOrigin = new CrossOriginAccess(authenticator, keys, connections);
    this.metrics = metrics;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    // The idle timeout applies while the gateway waits for the client, and not for the cluster.
    request.addIdleTimeoutListener(_ -> false);
    S3Response reply = new S3Response(request, response);
    AtomicReference<String> operation = new AtomicReference<>("other");
    try {
      serveOrSendError(request, reply, operation);
      metrics.record(Objects.requireNonNull(operation.get()), reply.status(), request, response);
      callback.succeeded();
    } catch (IOException e) {
      metrics.record(Objects.requireNonNull(operation.get()), reply.status(), request, response);
      callback.failed(new EofException(e)); // which Jetty does not log
    }
    return true;
  }

  private void serveOrSendError(Request http, S3Response reply, AtomicReference<String> operation)
      throws IOException {
    try {
      serve(http, reply, operation);
    } catch (S3Exception e) {
      reply.sendError(e);
    } catch (FsException e) {
      S3Exception error = S3Exception.of(e);
      if (error.error().status() >= 500) {
        LOG.warn(
            "request={} operation={} path={} event=s3-request-failed errno={} cause={}",
            reply.id(),
            operation,
            UriEncoding.encode(http.getHttpURI().getPath()),
            e.errno(),
            TlsErrorMessages.printable(e.detail()));
      }
      reply.sendError(error);
    } catch (RuntimeException e) {
      LOG.error("request={} operation={} event=s3-internal-error", reply.id(), operation, e);
      reply.sendError(S3Error.INTERNAL_ERROR.because("see the gateway's log"));
    }
  }

  private void serve(Request http, S3Response reply, AtomicReference<String> name)
      throws IOException {
    S3Request request = parse(http);
    if (request.method().equals("OPTIONS")) {
      name.set("preflight");
      crossOrigin.preflight(request, reply);
      return;
    }
    // Jetty sends "100 Continue" at the first read of this stream, and thus after all checks.
    Authenticator.Authenticated signed =
        authenticator.authenticate(request, Content.Source.asInputStream(http));
    Operation operation = Operation.of(request);
    name.set(operation.name().toLowerCase(Locale.ROOT));
    int reserved =
        operation.streamsBody() || operation.isRead()
            ? 0
            : (int)
                Math.min(signed.body().length().orElse(XmlElement.MAX_BYTES), XmlElement.MAX_BYTES);
    reserve(reserved);
    try (KeyConnections.Lease lease =
        connections.acquire(signed.key(), KeyConnections.Purpose.REQUEST)) {
      CrossOriginAccess.addHeaders(request, lease.buckets(), reply);
      new S3Call(request, signed.body(), reply, lease.buckets()).run(operation);
    } finally {
      documentBytes.release(reserved);
    }
  }

  private void reserve(int bytes) throws InterruptedIOException {
    try {
      if (!documentBytes.tryAcquire(bytes, DOCUMENT_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw S3Error.SLOW_DOWN.because(
            "the gateway is reading too many large XML documents; try again");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway is stopping");
    }
  }

  private S3Request parse(Request http) {
    SortedMap<String, String> headers = new TreeMap<>();
    for (HttpField field : http.getHeaders()) {
      headers.merge(
          field.getLowerCaseName(),
          Objects.requireNonNullElse(field.getValue(), ""),
          (a, b) -> a + "," + b);
    }
    HttpURI uri = http.getHttpURI();
    return S3Request.parse(
        http.getMethod(),
        Objects.requireNonNullElse(uri.getPath(), ""),
        Objects.requireNonNullElse(uri.getQuery(), ""),
        headers,
        domain);
  }

  /** Answers the requests that Jetty refuses itself, such as those with too large headers. */
  static boolean handleError(Request request, Response response, Callback callback) {
    S3Error error =
        response.getStatus() < 500 ? S3Error.INVALID_REQUEST : S3Error.SERVICE_UNAVAILABLE;
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/xml");
    String document =
        S3Response.errorDocument(error.because(HttpStatus.getMessage(response.getStatus())))
            .finish();
    Content.Sink.write(response, true, document, callback);
    return true;
  }
}

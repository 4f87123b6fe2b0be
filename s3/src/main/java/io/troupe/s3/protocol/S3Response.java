package io.troupe.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.time.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;

/** The response to one request. Its methods block until the client has taken the bytes. */
public final class S3Response {
  /** Well below the read timeouts of clients, of which the shortest is 30 s. */
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);

  private static final long MAX_DISCARDED_BYTES = 32 << 20;
  private static final Duration DISCARD_TIME = Duration.ofSeconds(5);

  private static final String XML_TYPE = "application/xml";

  private final Request request;
  private final Response response;
  private final String id =
      HexFormat.of().withUpperCase().toHexDigits(ThreadLocalRandom.current().nextLong());
  private final Map<String, String> headers = new LinkedHashMap<>();
  private boolean hasSentProlog;
  private int status;

  public S3Response(Request request, Response response) {
    this.request = request;
    this.response = response;
    response.getHeaders().put("x-amz-request-id", id);
  }

  public String id() {
    return id;
  }

  /** Returns the status, which is that of the error if one followed a 200. */
  public int status() {
    return status;
  }

  /** Sets a header that an error response omits. */
  public S3Response header(String name, Object value) {
    headers.put(name, value.toString());
    return this;
  }

  /** Sets a header that an error response has too. */
  public void headerForAnyOutcome(String name, String value) {
    response.getHeaders().put(name, value);
  }

  /** Sets the status and the headers. They are sent with the first {@link #write}. */
  public void start(int code, OptionalLong contentLength) {
    status = code;
    response.setStatus(code);
    headers.forEach(response.getHeaders()::put);
    contentLength.ifPresent(n -> response.getHeaders().put(HttpHeader.CONTENT_LENGTH, n));
    if (!request.consumeAvailable()) { // the rest of the body would be taken for the next request
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
    }
  }

  public void write(ByteBuffer bytes, boolean isLast) throws IOException {
    Content.Sink.write(response, isLast, bytes);
  }

  public void sendEmpty(int code) throws IOException {
    start(code, OptionalLong.empty());
    write(ByteBuffer.allocate(0), true);
  }

  public void sendXml(XmlWriter document) throws IOException {
    sendXml(200, document);
  }

  private void sendXml(int code, XmlWriter document) throws IOException {
    byte[] bytes = ((hasSentProlog ? "" : XmlWriter.PROLOG) + document.finish()).getBytes(UTF_8);
    if (!hasSentProlog) {
      header("Content-Type", XML_TYPE).start(code, OptionalLong.of(bytes.length));
    }
    status = code;
    write(ByteBuffer.wrap(bytes), true);
  }

  /**
   * Sends the result of work that may take longer than a client waits. As in S3, a slow response
   * has the status 200, consists of blanks at first, and may end in an error document.
   */
  public void sendXmlWhenDone(Callable<XmlWriter> work) throws IOException {
    FutureTask<XmlWriter> task = new FutureTask<>(work);
    // Closing waits for the work, which must not outlive the request.
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      executor.execute(task);
      while (!isDoneSoon(task)) {
        keepAlive();
      }
    }
    if (task.state() == Future.State.SUCCESS) {
      sendXml(task.resultNow());
      return;
    }
    switch (task.exceptionNow()) {
      case IOException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      case Throwable e -> throw new IllegalStateException(e);
    }
  }

  private static boolean isDoneSoon(Future<?> task) throws InterruptedIOException {
    try {
      task.get(KEEP_ALIVE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return task.isDone();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the gateway is stopping");
    }
  }

  private void keepAlive() throws IOException {
    if (!hasSentProlog) {
      header("Content-Type", XML_TYPE).start(200, OptionalLong.empty());
    }
    String text = hasSentProlog ? " " : XmlWriter.PROLOG;
    hasSentProlog = true;
    write(ByteBuffer.wrap(text.getBytes(UTF_8)), false);
  }

  /** Sends an error document, or throws if a part of another body has been sent. */
  public void sendError(S3Exception failure) throws IOException {
    status = failure.error().status();
    if (!hasSentProlog) {
      if (response.isCommitted()) {
        throw new IOException("the response failed after its start: " + failure.text());
      }
      headers.keySet().forEach(response.getHeaders()::remove);
      headers.clear();
      if (failure.error() != S3Error.REQUEST_TIMEOUT) {
        discardBody();
      }
    }
    sendXml(status, errorDocument(failure).add("RequestId", id));
  }

  /** Many clients read no response before they have sent their body, and would miss the error. */
  private void discardBody() {
    boolean awaitsContinue =
        request.getHeaders().contains(HttpHeader.EXPECT)
            && Request.getContentBytesRead(request) <= 0;
    boolean isComplete =
        request.getLength() >= 0 && Request.getContentBytesRead(request) >= request.getLength();
    boolean hasNone =
        request.getLength() < 0 && !request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING);
    if (awaitsContinue || isComplete || hasNone || request.getLength() > MAX_DISCARDED_BYTES) {
      return;
    }
    EndPoint socket = request.getConnectionMetaData().getConnection().getEndPoint();
    long idleMillis = socket.getIdleTimeout();
    socket.setIdleTimeout(Math.min(idleMillis, DISCARD_TIME.toMillis()));
    Deadline deadline = Deadline.after(DISCARD_TIME);
    try (InputStream rest = Content.Source.asInputStream(request)) {
      byte[] buffer = new byte[16 << 10];
      while (rest.read(buffer) >= 0
          && !deadline.hasExpired()
          && Request.getContentBytesRead(request) <= MAX_DISCARDED_BYTES) {
        // Only the progress matters.
      }
    } catch (IOException e) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
    } finally {
      socket.setIdleTimeout(idleMillis);
    }
  }

  public static XmlWriter errorDocument(S3Exception failure) {
    return XmlWriter.withoutNamespace("Error")
        .add("Code", failure.error().code())
        .add("Message", failure.text());
  }
}

package io.troupe.node.keys;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PeerTrustManager;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS server through which a node with role dir issues keys. It passes one request per
 * connection to a {@link CaRequestHandler} or a {@link LoginRequestHandler}. Unlike the node's
 * other ports, it accepts callers that have no key yet.
 */
public final class CertificateAuthorityServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateAuthorityServer.class);
  private static final int MAX_CONNECTIONS = 64;
  private static final int MAX_FIELDS = 8;
  private static final long REQUEST_TIMEOUT_SECONDS = 15;
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(100);

  /** Handles the requests of one port. */
  private interface RequestHandler {
    /** Returns the reply, including its status field. */
    List<String> handle(SSLSocket connection, PeerTrustManager trust, List<String> fields)
        throws InterruptedException;
  }

  private final ServerSocket server;
  private final String node;
  private final TlsContext tlsContext;
  private final Supplier<PeerTrustManager> trusts;
  private final RequestHandler requestHandler;
  private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);

  private CertificateAuthorityServer(
      ServerSocket server,
      String node,
      TlsContext tlsContext,
      Supplier<PeerTrustManager> trusts,
      RequestHandler requestHandler) {
    this.server = server;
    this.node = node;
    this.tlsContext = tlsContext;
    this.trusts = trusts;
    this.requestHandler = requestHandler;
  }

  /**
   * Listens on a free port.
   *
   * @param node {@code host:port} of this node
   * @param loginPort the port of {@link #forLogins}, or 0
   */
  public static CertificateAuthorityServer open(
      String node, TlsContext tlsContext, CaRequestHandler caRequestHandler, int loginPort)
      throws IOException {
    ServerSocket server = listen(node, 0);
    CaRequestHandler.CaEndpoint caEndpoint =
        new CaRequestHandler.CaEndpoint(node, server.getLocalPort(), loginPort);
    RequestHandler requestHandler =
        (connection, trust, fields) ->
            handle(caRequestHandler, caEndpoint, tlsContext, trust.peerSubject(), fields);
    return new CertificateAuthorityServer(
            server, node, tlsContext, tlsContext::newTrustManager, requestHandler)
        .start();
  }

  /**
   * Listens for logins on a separate port, which accepts any certificate but gives no access to
   * other CA requests. The separation also keeps a slow identity provider from blocking renewals
   * and revocations.
   */
  public static CertificateAuthorityServer forLogins(
      String node, int port, TlsContext tlsContext, LoginRequestHandler logins) throws IOException {
    ServerSocket server;
    try {
      server = listen(node, port);
    } catch (BindException e) {
      throw new IOException(
          "cannot listen for logins on port %d: %s; choose another with troupe.login.port"
              .formatted(port, e.getMessage()),
          e);
    }
    Supplier<PeerTrustManager> trustAny =
        () ->
            new PeerTrustManager(
                peerChain -> List.of(peerChain.getFirst()), certificateSubject -> false);
    RequestHandler requestHandler =
        (connection, trust, fields) ->
            logins.handle(
                connection.getInetAddress(),
                peerChain(connection),
                fields,
                tlsContext::logRefusedConnection);
    return new CertificateAuthorityServer(server, node, tlsContext, trustAny, requestHandler)
        .start();
  }

  private static List<X509Certificate> peerChain(SSLSocket connection) {
    try {
      return Stream.of(connection.getSession().getPeerCertificates())
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }

  private static ServerSocket listen(String node, int port) throws IOException {
    return new ServerSocket(port, MAX_CONNECTIONS, NodeAddresses.socket(node).getAddress());
  }

  private CertificateAuthorityServer start() {
    Thread.ofPlatform().daemon().name("office").start(this::run);
    return this;
  }

  public int port() {
    return server.getLocalPort();
  }

  /** Returns the server's {@code host:port}. */
  public String address() {
    return address(node, port());
  }

  /** Replaces the port in a node's {@code host:port}. */
  static String address(String node, int port) {
    return node.substring(0, node.lastIndexOf(':') + 1) + port;
  }

  private void run() {
    while (!server.isClosed()) {
      try {
        Socket socket = server.accept();
        if (connectionPermits.tryAcquire()) {
          Thread.ofVirtual().start(() -> serve(socket));
        } else {
          socket.close();
        }
      } catch (IOException e) {
        LOG.debug("event=office-takes-nobody", e);
        LockSupport.parkNanos(PAUSE_AFTER_FAILURE);
      }
    }
  }

  private void serve(Socket socket) {
    CompletableFuture.delayedExecutor(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .execute(() -> CloseHelper.quietClose(socket));
    PeerTrustManager trust = trusts.get();
    try (socket;
        SSLSocket tls =
            (SSLSocket)
                trust
                    .context(tlsContext.key())
                    .getSocketFactory()
                    .createSocket(socket, null, true)) {
      SSLParameters parameters = PeerTrustManager.parameters();
      parameters.setWantClientAuth(true);
      tls.setSSLParameters(parameters);
      List<String> fields = CaMessageCodec.read(tls.getInputStream(), MAX_FIELDS);
      CaMessageCodec.write(requestHandler.handle(tls, trust, fields), tls.getOutputStream());
    } catch (IOException e) {
      trust.refusal().ifPresent(tlsContext::logRefusedConnection);
      LOG.debug("event=office-call-over", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      connectionPermits.release();
    }
  }

  private static List<String> handle(
      CaRequestHandler caRequestHandler,
      CaRequestHandler.CaEndpoint caEndpoint,
      TlsContext tlsContext,
      Optional<CertificateSubject> caller,
      List<String> fields)
      throws InterruptedException {
    try {
      return Stream.concat(
              Stream.of(CaMessageCodec.YES),
              caRequestHandler.handle(caEndpoint, caller, fields).stream())
          .toList();
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      String reason = String.valueOf(e.getMessage());
      if (caller.isEmpty()) {
        tlsContext.logRefusedConnection(TlsErrorMessages.printable(reason));
      }
      return List.of(CaMessageCodec.NO, reason);
    } catch (IOException e) {
      LOG.warn("event=ledger-not-stored cause=\"{}\"", e.toString());
      return List.of(
          CaMessageCodec.NO,
          "the node at " + caEndpoint.seed() + " cannot store the change: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    CloseHelper.quietClose(server);
  }
}

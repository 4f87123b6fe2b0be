package io.troupe.node.keys;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Trust;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.security.OfficeWords;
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
 * connection to a {@link Clerk} or a {@link LoginDesk}. Unlike the node's other ports, it accepts
 * callers that have no key yet.
 */
public final class Office implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Office.class);
  private static final int AT_ONCE = 64;
  private static final int MOST_WORDS = 8;
  private static final long CALL_SECONDS = 15;
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(100);

  /** Handles the requests of one port. */
  private interface Desk {
    /** Returns the reply, including its status field. */
    List<String> answer(SSLSocket call, Trust trust, List<String> words)
        throws InterruptedException;
  }

  private final ServerSocket server;
  private final String node;
  private final Security security;
  private final Supplier<Trust> trusts;
  private final Desk desk;
  private final Semaphore room = new Semaphore(AT_ONCE);

  private Office(
      ServerSocket server, String node, Security security, Supplier<Trust> trusts, Desk desk) {
    this.server = server;
    this.node = node;
    this.security = security;
    this.trusts = trusts;
    this.desk = desk;
  }

  /** Listens on a free port, for a node with logins disabled. */
  public static Office open(String node, Security security, Clerk clerk) throws IOException {
    return open(node, security, clerk, 0);
  }

  /**
   * Listens on a free port.
   *
   * @param node {@code host:port} of this node
   * @param loginPort the port of {@link #forLogins}, or 0
   */
  public static Office open(String node, Security security, Clerk clerk, int loginPort)
      throws IOException {
    ServerSocket server = listen(node, 0);
    Clerk.Place place = new Clerk.Place(node, server.getLocalPort(), loginPort);
    Desk desk = (call, trust, words) -> answer(clerk, place, security, trust.bearer(), words);
    return new Office(server, node, security, security::trust, desk).start();
  }

  /**
   * Listens for logins on a separate port, which accepts any certificate but gives no access to
   * other CA requests. The separation also keeps a slow identity provider from blocking renewals
   * and revocations.
   */
  public static Office forLogins(String node, int port, Security security, LoginDesk logins)
      throws IOException {
    ServerSocket server;
    try {
      server = listen(node, port);
    } catch (BindException e) {
      throw new IOException(
          "cannot listen for logins on port %d: %s; choose another with troupe.login.port"
              .formatted(port, e.getMessage()),
          e);
    }
    Supplier<Trust> anybody = () -> new Trust(shown -> List.of(shown.getFirst()), bearer -> false);
    Desk desk =
        (call, trust, words) ->
            logins.answer(call.getInetAddress(), shown(call), words, security::refused);
    return new Office(server, node, security, anybody, desk).start();
  }

  private static List<X509Certificate> shown(SSLSocket call) {
    try {
      return Stream.of(call.getSession().getPeerCertificates())
          .map(X509Certificate.class::cast)
          .toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }

  private static ServerSocket listen(String node, int port) throws IOException {
    return new ServerSocket(port, AT_ONCE, ClusterNode.socket(node).getAddress());
  }

  private Office start() {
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
        if (room.tryAcquire()) {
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
    CompletableFuture.delayedExecutor(CALL_SECONDS, TimeUnit.SECONDS)
        .execute(() -> CloseHelper.quietClose(socket));
    Trust trust = trusts.get();
    try (socket;
        SSLSocket tls =
            (SSLSocket)
                trust.context(security.key()).getSocketFactory().createSocket(socket, null, true)) {
      SSLParameters parameters = Trust.parameters();
      parameters.setWantClientAuth(true);
      tls.setSSLParameters(parameters);
      List<String> words = OfficeWords.read(tls.getInputStream(), MOST_WORDS);
      OfficeWords.write(desk.answer(tls, trust, words), tls.getOutputStream());
    } catch (IOException e) {
      trust.refusal().ifPresent(security::refused);
      LOG.debug("event=office-call-over", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      room.release();
    }
  }

  private static List<String> answer(
      Clerk clerk,
      Clerk.Place place,
      Security security,
      Optional<Bearer> caller,
      List<String> words)
      throws InterruptedException {
    try {
      return Stream.concat(Stream.of(OfficeWords.YES), clerk.answer(place, caller, words).stream())
          .toList();
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      String why = String.valueOf(e.getMessage());
      if (caller.isEmpty()) {
        security.refused(Causes.printable(why));
      }
      return List.of(OfficeWords.NO, why);
    } catch (IOException e) {
      LOG.warn("event=ledger-not-stored cause=\"{}\"", e.toString());
      return List.of(
          OfficeWords.NO,
          "the node at " + place.seed() + " cannot store the change: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    CloseHelper.quietClose(server);
  }
}

package io.troupe.node.keys;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Trust;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.security.OfficeWords;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.agrona.CloseHelper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where a node with role dir issues keys: a port with TLS, one request a connection, for the {@link
 * Clerk}. Unlike all others it speaks with who has no key yet.
 */
public final class Office implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Office.class);
  private static final int AT_ONCE = 64;
  private static final int MOST_WORDS = 8;
  private static final long CALL_SECONDS = 15;
  private static final long PAUSE_AFTER_FAILURE = TimeUnit.MILLISECONDS.toNanos(100);

  private final ServerSocket server;
  private final Clerk.Place place;
  private final Security security;
  private final Clerk clerk;
  private final Semaphore room = new Semaphore(AT_ONCE);

  private Office(ServerSocket server, String node, Security security, Clerk clerk) {
    this.server = server;
    this.place = new Clerk.Place(node, server.getLocalPort());
    this.security = security;
    this.clerk = clerk;
  }

  /**
   * Listens on a free port.
   *
   * @param node {@code host:port} of this one
   */
  public static Office open(String node, Security security, Clerk clerk) throws IOException {
    Office office =
        new Office(
            new ServerSocket(0, AT_ONCE, ClusterNode.socket(node).getAddress()),
            node,
            security,
            clerk);
    Thread.ofPlatform().daemon().name("office").start(office::run);
    return office;
  }

  public int port() {
    return place.port();
  }

  /** {@code host:port}. */
  public String address() {
    return place.seed().substring(0, place.seed().lastIndexOf(':') + 1) + port();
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
    Trust trust = security.trust();
    try (socket;
        SSLSocket tls =
            (SSLSocket)
                trust.context(security.key()).getSocketFactory().createSocket(socket, null, true)) {
      SSLParameters parameters = Trust.parameters();
      parameters.setWantClientAuth(true);
      tls.setSSLParameters(parameters);
      List<String> words = OfficeWords.read(tls.getInputStream(), MOST_WORDS);
      OfficeWords.write(answer(trust.bearer(), words), tls.getOutputStream());
    } catch (IOException e) {
      trust.refusal().ifPresent(security::refused);
      LOG.debug("event=office-call-over", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      room.release();
    }
  }

  private List<String> answer(Optional<Bearer> caller, List<String> words)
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
          OfficeWords.NO, "the node at " + place.seed() + " cannot note that: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    CloseHelper.quietClose(server);
  }
}

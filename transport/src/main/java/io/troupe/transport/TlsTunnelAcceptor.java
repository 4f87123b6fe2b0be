package io.troupe.transport;

import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsErrorMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;

/**
 * Dispatches an OSD's traffic from other hosts: to a {@link TlsTunnel} if the client has opened
 * one, and otherwise as plaintext if that is allowed. Used only by the polling thread.
 */
final class TlsTunnelAcceptor implements FragmentHandler {
  private static final long HANDSHAKE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** If a reply stream takes longer to set up, the client is distant or blocked. */
  private static final long URGENT_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  /** Creates streams to clients, like {@link ObjectStreamServerProtocol.ReplyStreamFactory}. */
  interface PublicationFactory {
    String source(OsdPerClientState.Origin origin);

    long begin(OsdPerClientState.Origin origin, String channel, int stream);

    Optional<IpcFrameSender> pollIpc(long registrationId, int stream);

    Optional<FragmentingDatagramSender> pollUdp(long registrationId);

    void abandon(long registrationId);

    long position(OsdPerClientState.Origin origin);

    int grantedTerm(int current, int mayGrow);
  }

  private record TunnelEntry(TlsTunnel tunnel, long registrationId, long sinceNanos) {}

  private final ObjectStreamSettings settings;
  private final TlsContext tlsContext;
  private final int maxTunnels;
  private final PublicationFactory publications;
  private final Supplier<FrameAssembler> plain;

  /**
   * Closed tunnels stay until their session ends, so that late data is not mistaken for a new
   * client.
   */
  private final Map<Integer, TunnelEntry> bySession = new HashMap<>();

  /** Sessions whose request for a tunnel was refused. */
  private final Set<Integer> rejectedSessions = new HashSet<>();

  /** Tunnels whose reply stream is being created. */
  private final List<TunnelEntry> opening = new ArrayList<>();

  private final List<TunnelEntry> handshaking = new ArrayList<>();

  TlsTunnelAcceptor(
      ObjectStreamSettings settings,
      PublicationFactory publications,
      Supplier<FrameAssembler> plain) {
    this.settings = settings;
    this.tlsContext = settings.tlsContext();
    this.maxTunnels = 2 * settings.maxPeers();
    this.publications = publications;
    this.plain = plain;
  }

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    if (tlsContext.mode() == SecurityMode.NONE) {
      plain.get().onFragment(buffer, offset, length, header);
      return;
    }
    TunnelEntry tunnelEntry = bySession.get(header.sessionId());
    if (tunnelEntry != null) {
      tunnelEntry.tunnel.onFragment(buffer, offset, length, header);
      return;
    }
    if (rejectedSessions.contains(header.sessionId())) {
      return;
    }
    // Later fragments of a frame contain file data, which could look like a preamble.
    Optional<TlsTunnel.Preamble> begins =
        (header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) == 0
            ? Optional.empty()
            : TlsTunnel.Preamble.of(buffer, offset, length);
    if (begins.isPresent()) {
      begin(begins.get(), header.sessionId());
    } else if (tlsContext.mode().acceptsPlaintext()) {
      plain.get().onFragment(buffer, offset, length, header);
    } else {
      tlsContext.logRefusedPlaintext();
    }
  }

  private void begin(TlsTunnel.Preamble preamble, int session) {
    try {
      if (bySession.size() >= maxTunnels) {
        throw new IllegalStateException(
            "this OSD has reached its limit of " + maxTunnels + " TLS streams");
      }
      if (preamble.stream() < ObjectStreamFrameHeader.FIRST_REPLY_STREAM) {
        throw new IllegalArgumentException("invalid reply stream id " + preamble.stream());
      }
      OsdPerClientState.Origin origin = new OsdPerClientState.Origin(false, session);
      ClientReplyChannel.check(preamble.channel(), publications.source(origin));
      long registrationId = publications.begin(origin, preamble.channel(), preamble.stream());
      TunnelEntry k =
          new TunnelEntry(
              TlsTunnel.accept(settings, plain.get()), registrationId, System.nanoTime());
      bySession.put(session, k);
      opening.add(k);
      handshaking.add(k);
    } catch (IllegalArgumentException | IllegalStateException e) {
      rejectedSessions.add(session);
      tlsContext.logRefusedConnection(
          "cannot open a stream: " + TlsErrorMessages.printable(String.valueOf(e.getMessage())));
    }
  }

  /** Advances the handshakes; returns whether one has data waiting to be sent. */
  boolean advanceHandshakes() {
    if (handshaking.isEmpty()) {
      return false;
    }
    opening.removeIf(this::tryAttachSender);
    long now = System.nanoTime();
    handshaking.removeIf(
        k -> {
          if (k.tunnel.isClosed() || now - k.sinceNanos > HANDSHAKE_NANOS) {
            close(k);
          }
          return k.tunnel.flush() && (k.tunnel.isReady() || k.tunnel.isClosed());
        });
    return handshaking.stream()
        .anyMatch(
            k -> now - k.sinceNanos < URGENT_NANOS && (opening.contains(k) || !k.tunnel.flush()));
  }

  private boolean tryAttachSender(TunnelEntry k) {
    try {
      Optional<FragmentingDatagramSender> created = publications.pollUdp(k.registrationId);
      created.ifPresent(k.tunnel::setSender);
      return created.isPresent();
    } catch (IllegalStateException e) {
      k.tunnel.close();
      return true;
    }
  }

  private void close(TunnelEntry k) {
    if (opening.remove(k)) {
      publications.abandon(k.registrationId);
    }
    k.tunnel.close();
  }

  /** Removes the tunnels of sessions that have ended. */
  void retain(IntPredicate isAlive) {
    rejectedSessions.removeIf(session -> !isAlive.test(session));
    bySession
        .entrySet()
        .removeIf(
            e -> {
              boolean isDead = !isAlive.test(e.getKey());
              if (isDead || e.getValue().tunnel.isClosed()) {
                close(e.getValue());
              } else {
                var unused = e.getValue().tunnel.flush();
              }
              return isDead;
            });
  }

  /**
   * Returns the factory for the {@link ObjectStreamServerProtocol}. A client with a tunnel gets its
   * replies through it.
   */
  ObjectStreamServerProtocol.ReplyStreamFactory replyStreamFactory(BufferPool remainders) {
    return new ObjectStreamServerProtocol.ReplyStreamFactory() {
      private final Map<Long, TlsTunnel> chosen = new HashMap<>();

      @Override
      public Optional<CertificateSubject> untrustedClient(OsdPerClientState.Origin origin) {
        TunnelEntry k = origin.sameHost() ? null : bySession.get(origin.session());
        return k == null ? Optional.empty() : k.tunnel.untrustedClient();
      }

      @Override
      public String source(OsdPerClientState.Origin origin) {
        return publications.source(origin);
      }

      @Override
      public long begin(OsdPerClientState.Origin origin, String channel, int stream) {
        TunnelEntry k = origin.sameHost() ? null : bySession.get(origin.session());
        if (k == null && (origin.sameHost() || tlsContext.mode().acceptsPlaintext())) {
          return publications.begin(origin, channel, stream);
        }
        // A second HELLO with the same id would get the unencrypted stream beneath the tunnel.
        if (k == null || chosen.putIfAbsent(k.registrationId, k.tunnel) != null) {
          throw new IllegalStateException(
              "the client's handshake has no TLS session, or reuses that of another connection");
        }
        return k.registrationId;
      }

      @Override
      public Optional<FrameSink> poll(long registrationId, String channel, int stream) {
        TlsTunnel tunnel = chosen.remove(registrationId);
        if (tunnel != null) {
          return Optional.of(PiecewiseFrameSender.over(tunnel, remainders));
        }
        return channel.equals(ClientReplyChannel.IPC)
            ? publications
                .pollIpc(registrationId, stream)
                .map(s -> PiecewiseFrameSender.over(s, remainders))
            : publications
                .pollUdp(registrationId)
                .map(s -> PiecewiseFrameSender.over(s, remainders));
      }

      @Override
      public long position(OsdPerClientState.Origin origin) {
        return publications.position(origin);
      }

      @Override
      public int grantedTerm(int current, int mayGrow) {
        return publications.grantedTerm(current, mayGrow);
      }

      @Override
      public void abandon(long registrationId) {
        TlsTunnel tunnel = chosen.remove(registrationId);
        if (tunnel != null) {
          tunnel.close();
        } else {
          publications.abandon(registrationId);
        }
      }
    };
  }
}

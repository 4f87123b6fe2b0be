package io.troupe.actors.stream;

import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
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
 * Dispatches an OSD's traffic from other hosts: to a {@link Tunnel} if the client has opened one,
 * and otherwise as plaintext if that is allowed. Used only by the polling thread.
 */
final class Tunnels implements FragmentHandler {
  private static final long HANDSHAKE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** If a reply stream takes longer to set up, the client is distant or blocked. */
  private static final long PRESSING_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  /** Creates streams to clients, like {@link Reception.Ways}. */
  interface Ways {
    String source(Peer.Origin origin);

    long begin(Peer.Origin origin, String channel, int stream);

    Optional<FrameSink> madeInSharedMemory(long way, int stream);

    Optional<DatagramSender> madeOverUdp(long way);

    void abandon(long way);
  }

  private record Known(Tunnel tunnel, Tunnel.Opening opening, long way, long sinceNanos) {}

  private final StreamSettings settings;
  private final Security security;
  private final int most;
  private final Ways ways;
  private final Supplier<Assembly> plain;

  /**
   * Closed tunnels stay until their session ends, so that late data is not mistaken for a new
   * client.
   */
  private final Map<Integer, Known> known = new HashMap<>();

  /** Sessions whose request for a tunnel was refused. */
  private final Set<Integer> passedOver = new HashSet<>();

  /** Tunnels whose reply stream is being created. */
  private final List<Known> opening = new ArrayList<>();

  private final List<Known> young = new ArrayList<>();

  Tunnels(StreamSettings settings, Ways ways, Supplier<Assembly> plain) {
    this.settings = settings;
    this.security = settings.security();
    this.most = 2 * settings.maxPeers();
    this.ways = ways;
    this.plain = plain;
  }

  @Override
  public void onFragment(DirectBuffer buffer, int offset, int length, Header header) {
    if (security.mode() == Mode.NONE) {
      plain.get().onFragment(buffer, offset, length, header);
      return;
    }
    Known through = known.get(header.sessionId());
    if (through != null) {
      through.tunnel.onFragment(buffer, offset, length, header);
      return;
    }
    if (passedOver.contains(header.sessionId())) {
      return;
    }
    // Later fragments of a frame contain file data, which could look like a preamble.
    Optional<Tunnel.Opening> begins =
        (header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) == 0
            ? Optional.empty()
            : Tunnel.Opening.of(buffer, offset, length);
    if (begins.isPresent()) {
      begin(begins.get(), header.sessionId());
    } else if (security.mode().takesPlain()) {
      plain.get().onFragment(buffer, offset, length, header);
    } else {
      security.refusedPlain();
    }
  }

  private void begin(Tunnel.Opening asked, int session) {
    try {
      if (known.size() >= most) {
        throw new IllegalStateException("this OSD has " + most + " streams");
      }
      if (asked.stream() < Frame.FIRST_REPLY_STREAM) {
        throw new IllegalArgumentException("stream " + asked.stream());
      }
      Peer.Origin origin = new Peer.Origin(false, session);
      ReplyChannel.check(asked.channel(), ways.source(origin));
      long way = ways.begin(origin, asked.channel(), asked.stream());
      Known k = new Known(Tunnel.accept(settings, plain.get()), asked, way, System.nanoTime());
      known.put(session, k);
      opening.add(k);
      young.add(k);
    } catch (IllegalArgumentException | IllegalStateException e) {
      passedOver.add(session);
      security.refused("cannot open a stream: " + Causes.printable(String.valueOf(e.getMessage())));
    }
  }

  /** Advances the handshakes; returns whether one has data waiting to be sent. */
  boolean attend() {
    if (young.isEmpty()) {
      return false;
    }
    opening.removeIf(this::isMade);
    long now = System.nanoTime();
    young.removeIf(
        k -> {
          if (k.tunnel.isOver() || now - k.sinceNanos > HANDSHAKE_NANOS) {
            close(k);
          }
          return k.tunnel.flush() && (k.tunnel.isReady() || k.tunnel.isOver());
        });
    return young.stream()
        .anyMatch(
            k -> now - k.sinceNanos < PRESSING_NANOS && (opening.contains(k) || !k.tunnel.flush()));
  }

  private boolean isMade(Known k) {
    try {
      Optional<DatagramSender> made = ways.madeOverUdp(k.way);
      made.ifPresent(k.tunnel::sendBy);
      return made.isPresent();
    } catch (IllegalStateException e) {
      k.tunnel.close();
      return true;
    }
  }

  private void close(Known k) {
    if (opening.remove(k)) {
      ways.abandon(k.way);
    }
    k.tunnel.close();
  }

  /** Removes the tunnels of sessions that have ended. */
  void retain(IntPredicate isAlive) {
    passedOver.removeIf(session -> !isAlive.test(session));
    known
        .entrySet()
        .removeIf(
            e -> {
              boolean gone = !isAlive.test(e.getKey());
              if (gone || e.getValue().tunnel.isOver()) {
                close(e.getValue());
              } else {
                var unused = e.getValue().tunnel.flush();
              }
              return gone;
            });
  }

  /**
   * Returns the factory for the {@link Reception}. A client with a tunnel gets its replies through
   * it.
   */
  Reception.Ways back() {
    return new Reception.Ways() {
      private final Map<Long, Tunnel> chosen = new HashMap<>();

      @Override
      public Optional<Bearer> guest(Peer.Origin origin) {
        Known k = origin.sameHost() ? null : known.get(origin.session());
        return k == null ? Optional.empty() : k.tunnel.guest();
      }

      @Override
      public String source(Peer.Origin origin) {
        return ways.source(origin);
      }

      @Override
      public long begin(Peer.Origin origin, String channel, int stream) {
        Known k = origin.sameHost() ? null : known.get(origin.session());
        if (k == null && (origin.sameHost() || security.mode().takesPlain())) {
          return ways.begin(origin, channel, stream);
        }
        // A second HELLO with the same id would get the unencrypted stream beneath the tunnel.
        if (k == null || chosen.putIfAbsent(k.way, k.tunnel) != null) {
          throw new IllegalStateException("the HELLO has no TLS tunnel of its own");
        }
        return k.way;
      }

      @Override
      public Optional<FrameSink> made(long way, String channel, int stream) {
        Tunnel tunnel = chosen.remove(way);
        if (tunnel != null) {
          return Optional.of(tunnel);
        }
        return channel.equals(ReplyChannel.IPC)
            ? ways.madeInSharedMemory(way, stream)
            : ways.madeOverUdp(way).map(FrameSink.class::cast);
      }

      @Override
      public void abandon(long way) {
        Tunnel tunnel = chosen.remove(way);
        if (tunnel != null) {
          tunnel.close();
        } else {
          ways.abandon(way);
        }
      }
    };
  }
}

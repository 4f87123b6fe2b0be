package io.troupe.sharding.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import scala.Option;

/** Secures Pekko's Artery connections according to a {@link TlsContext}. */
public final class ArteryTlsProvider implements SSLEngineProvider {
  private static final String TRANSPORT = "pekko.remote.artery.transport";

  private final TlsContext tlsContext;

  private ArteryTlsProvider(TlsContext tlsContext) {
    this.tlsContext = tlsContext;
  }

  /** Returns the setup for an ActorSystem with the given security. */
  public static ActorSystemSetup setup(Config config, TlsContext tlsContext) {
    if (tlsContext.mode() == SecurityMode.NONE) {
      return ActorSystemSetup.create(BootstrapSetup.create(config));
    }
    return ActorSystemSetup.create(
        BootstrapSetup.create(
            ConfigFactory.parseMap(Map.of(TRANSPORT, "tls-tcp")).withFallback(config)),
        SSLEngineProviderSetup.create(system -> new ArteryTlsProvider(tlsContext)),
        tlsContext);
  }

  /**
   * Whether direct links are as secure as Artery. They are not if only Pekko's own settings encrypt
   * Artery.
   */
  public static boolean allowsLinks(ActorSystem<?> system) {
    return allowsLinks(system.settings().config(), TlsContext.of(system));
  }

  /** As {@link #allowsLinks(ActorSystem)}, before there is a system. */
  public static boolean allowsLinks(Config config, TlsContext tlsContext) {
    return tlsContext.mode() != SecurityMode.NONE || config.getString(TRANSPORT).equals("tcp");
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    return tlsContext.engine(false);
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return tlsContext.engine(true);
  }

  /** Does nothing, because the engine has already verified the peer. */
  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return Option.empty();
  }
}

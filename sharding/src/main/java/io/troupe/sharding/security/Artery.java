package io.troupe.sharding.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import java.util.Map;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import scala.Option;

/** Secures Pekko's Artery connections according to a {@link Security}. */
public final class Artery implements SSLEngineProvider {
  private static final String TRANSPORT = "pekko.remote.artery.transport";

  private final Security security;

  private Artery(Security security) {
    this.security = security;
  }

  /** Returns the setup for an ActorSystem with the given security. */
  public static ActorSystemSetup setup(Config config, Security security) {
    if (security.mode() == Mode.NONE) {
      return ActorSystemSetup.create(BootstrapSetup.create(config));
    }
    return ActorSystemSetup.create(
        BootstrapSetup.create(
            ConfigFactory.parseMap(Map.of(TRANSPORT, "tls-tcp")).withFallback(config)),
        SSLEngineProviderSetup.create(system -> new Artery(security)),
        security);
  }

  /**
   * Whether direct links are as secure as Artery. They are not if only Pekko's own settings encrypt
   * Artery.
   */
  public static boolean allowsLinks(ActorSystem<?> system) {
    return allowsLinks(system.settings().config(), Security.of(system));
  }

  /** As {@link #allowsLinks(ActorSystem)}, before there is a system. */
  public static boolean allowsLinks(Config config, Security security) {
    return security.mode() != Mode.NONE || config.getString(TRANSPORT).equals("tcp");
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    return security.engine(false);
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return security.engine(true);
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

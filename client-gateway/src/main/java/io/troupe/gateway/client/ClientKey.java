package io.troupe.gateway.client;

import com.typesafe.config.Config;
import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Security;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.Offices;
import io.troupe.sharding.security.Probe;
import io.troupe.sharding.security.Renewal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The key of a client outside of the cluster, if it has one. Thread-safe. */
final class ClientKey implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientKey.class);
  private static final String WITHOUT_KEY =
      "troupe client create makes one, --key or troupe.tls.key names it"
          + " (root on the node's machine: --config DATA/access.conf)";

  private final Config config;

  /**
   * Whether the settings name the key. This process must not replace a key that it has only
   * discovered.
   */
  private final boolean isNamed;

  private final Security security;
  private volatile Optional<Renewal> renewal = Optional.empty();

  private ClientKey(Config config, boolean isNamed, Security security) {
    this.isNamed = isNamed;
    this.config = config;
    this.security = security;
  }

  /** Loads the key. Throws an {@link FsException} with EACCES if it is unusable. */
  static ClientKey of(Config given, List<String> nodes) {
    Config config = LocalNodes.complete(given, nodes);
    try {
      Security security = LocalNodes.security(config);
      if (security.key().isPresent() && security.mode().takesPlain()) {
        LOG.warn(
            "security={} event=open-to-all hint=\"this client accepts connections without a key\"",
            security);
      }
      return new ClientKey(config, KeyFile.of(given).isPresent(), security);
    } catch (IOException e) {
      throw new FsException(Errno.EACCES, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Whether a local node that was starting concurrently has since provided a different key file.
   */
  boolean isOutdated(Config given, List<String> nodes) {
    return KeyFile.of(LocalNodes.complete(given, nodes))
        .filter(now -> !KeyFile.of(config).equals(Optional.of(now)))
        .isPresent();
  }

  /** Returns the settings, including the key's path. */
  Config config() {
    return config;
  }

  Security security() {
    return security;
  }

  /** Starts automatic renewal. A local node renews its own key, and login keys are not renewed. */
  void keepFresh(Supplier<DirectoryView> view) {
    renewal =
        KeyFile.of(config)
            .filter(file -> security.key().isPresent())
            .map(
                file ->
                    Renewal.start(
                        security,
                        file,
                        bearer ->
                            isNamed
                                    && bearer.isClient()
                                    && bearer.grant().filter(Grant::isLogin).isEmpty()
                                ? Offices.renew(view.get(), security)
                                : Optional.empty()));
  }

  /**
   * Explains why the node refuses the key, or returns empty if the key is not the cause. Blocks for
   * some seconds.
   */
  Optional<String> whyRefused(String address) {
    return Probe.whyRefused(address, security, WITHOUT_KEY);
  }

  @Override
  public void close() {
    renewal.ifPresent(Renewal::close);
  }
}

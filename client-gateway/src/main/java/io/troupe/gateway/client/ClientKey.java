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
  private final Security security;
  private volatile Optional<Renewal> renewal = Optional.empty();

  private ClientKey(Config config, Security security) {
    this.config = config;
    this.security = security;
  }

  /** Throws an {@link FsException} EACCES for one that cannot be used. */
  static ClientKey of(Config config) {
    try {
      Security security = LocalNodes.security(config);
      if (security.key().isPresent() && security.mode().takesPlain()) {
        LOG.warn(
            "security={} event=open-to-all hint=\"this client takes connections without a key\"",
            security);
      }
      return new ClientKey(config, security);
    } catch (IOException e) {
      throw new FsException(Errno.EACCES, String.valueOf(e.getMessage()));
    }
  }

  /** The settings that name it. */
  Config config() {
    return config;
  }

  Security security() {
    return security;
  }

  /** That of a node on this machine is that node's to renew, and that of a login nobody's. */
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
                            bearer.isClient() && bearer.grant().filter(Grant::isLogin).isEmpty()
                                ? Offices.renew(view.get(), security)
                                : Optional.empty()));
  }

  /** Empty where the key is not why; takes some seconds. */
  Optional<String> whyRefused(String address) {
    return Probe.whyRefused(address, security, WITHOUT_KEY);
  }

  @Override
  public void close() {
    renewal.ifPresent(Renewal::close);
  }
}

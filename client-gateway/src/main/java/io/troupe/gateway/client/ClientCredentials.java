package io.troupe.gateway.client;

import com.typesafe.config.Config;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.sharding.security.CertificateRenewer;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.sharding.security.TlsHandshakeProbe;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The key of a client outside of the cluster, if it has one. Thread-safe. */
final class ClientCredentials implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientCredentials.class);
  private static final String MISSING_KEY_HINT =
      "create a key with troupe client create, and pass it with --key or troupe.tls.key"
          + " (root on the node's machine can use --config DATA/access.conf)";

  private final Config config;

  /**
   * Whether the settings name the key. This process must not replace a key that it has only
   * discovered.
   */
  private final boolean isConfigured;

  private final TlsContext tlsContext;
  private volatile Optional<CertificateRenewer> renewal = Optional.empty();

  private ClientCredentials(Config config, boolean isConfigured, TlsContext tlsContext) {
    this.isConfigured = isConfigured;
    this.config = config;
    this.tlsContext = tlsContext;
  }

  /** Loads the key. Throws an {@link FsException} with EACCES if it is unusable. */
  static ClientCredentials of(Config baseConfig, List<String> nodes) {
    Config config = LocalNodeKeyLocator.withLocalKey(baseConfig, nodes);
    try {
      TlsContext tlsContext = LocalNodeKeyLocator.security(config);
      if (tlsContext.key().isPresent() && tlsContext.mode().acceptsPlaintext()) {
        LOG.warn(
            "security={} event=open-to-all hint=\"this client accepts connections without a key\"",
            tlsContext);
      }
      return new ClientCredentials(config, TlsKeyFile.of(baseConfig).isPresent(), tlsContext);
    } catch (IOException e) {
      throw new FsException(Errno.EACCES, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Whether a local node that was starting concurrently has since provided a different key file.
   */
  boolean isOutdated(Config baseConfig, List<String> nodes) {
    return TlsKeyFile.of(LocalNodeKeyLocator.withLocalKey(baseConfig, nodes))
        .filter(now -> !TlsKeyFile.of(config).equals(Optional.of(now)))
        .isPresent();
  }

  /** Returns the settings, including the key's path. */
  Config config() {
    return config;
  }

  TlsContext security() {
    return tlsContext;
  }

  /** Starts automatic renewal. A local node renews its own key, and login keys are not renewed. */
  void startRenewal(Supplier<ClusterView> view) {
    renewal =
        TlsKeyFile.of(config)
            .filter(file -> tlsContext.key().isPresent())
            .map(
                file ->
                    CertificateRenewer.start(
                        tlsContext,
                        file,
                        certificateSubject ->
                            isConfigured
                                    && certificateSubject.isClient()
                                    && certificateSubject
                                        .grant()
                                        .filter(ClientKeyPermissions::isLogin)
                                        .isEmpty()
                                ? CertificateAuthorityClient.renew(view.get(), tlsContext)
                                : Optional.empty()));
  }

  /**
   * Explains why the node refuses the key, or returns empty if the key is not the cause. Blocks for
   * some seconds.
   */
  Optional<String> diagnoseRefusal(String address) {
    return TlsHandshakeProbe.diagnose(address, tlsContext, MISSING_KEY_HINT);
  }

  @Override
  public void close() {
    renewal.ifPresent(CertificateRenewer::close);
  }
}

package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.config.SettingsSection;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.CertificateAuthorityServer;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.node.keys.KeyRegistryGossip;
import io.troupe.node.keys.LoginKeyIssuer;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.NodePlugins;
import io.troupe.node.login.Plugins;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.sharding.security.CertificateRenewer;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import io.troupe.sharding.security.TlsHandshakeProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.agrona.CloseHelper;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node's key services: renewal of its own key, the key registry and, if it holds the CA key,
 * the CA server.
 */
final class NodeCertificateServices implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeCertificateServices.class);

  /** The file with the settings that let a subcommand use this node's key. */
  private static final String ACCESS_FILE = "access.conf";

  private final Path root;
  private final Config config;
  private final NodeKeyEnrolment enrolment;
  private final TlsContext tlsContext;
  private final Optional<IssuedKeyRegistry> keyRegistry;

  /** Empty if logins are disabled on this node. */
  private final Optional<Plugins> plugins;

  private final List<AutoCloseable> services = new ArrayList<>();
  private volatile int caPort;

  private NodeCertificateServices(
      Path root,
      Config config,
      NodeKeyEnrolment enrolment,
      TlsContext tlsContext,
      Optional<IssuedKeyRegistry> keyRegistry,
      Optional<Plugins> plugins) {
    this.root = root;
    this.config = config;
    this.enrolment = enrolment;
    this.tlsContext = tlsContext;
    this.keyRegistry = keyRegistry;
    this.plugins = plugins;
  }

  /** Obtains the node's key, before the node opens its port. */
  static NodeCertificateServices of(NodeOptions options, DataDirectory data, NodePlugins loaded)
      throws IOException {
    Optional<Plugins> plugins =
        servesLogins(options) ? Optional.of(loaded.openLogins(options.config())) : Optional.empty();
    NodeKeyEnrolment enrolment = new NodeKeyEnrolment(options, data.root(), data.node());
    SecurityMode mode = enrolment.mode();
    TlsContext tlsContext =
        mode == SecurityMode.NONE ? TlsContext.NONE : TlsContext.of(mode, enrolment.key());
    Optional<CertificateSubject> self = tlsContext.key().flatMap(TlsCredentials::subject);
    Optional<IssuedKeyRegistry> keyRegistry = Optional.empty();
    if (self.isPresent()) {
      keyRegistry = Optional.of(enrolment.loadKeyRegistry(tlsContext::revoke));
      keyRegistry.get().recordIssued(self.get());
    }
    if (plugins.isPresent() && (keyRegistry.isEmpty() || enrolment.authority().isEmpty())) {
      throw new IllegalArgumentException(
          "troupe.login.authentication is set, but this node issues no keys: logins require"
              + " troupe.security = tls and the cluster's own certificate authority");
    }
    return new NodeCertificateServices(
        data.root(), options.config(), enrolment, tlsContext, keyRegistry, plugins);
  }

  /**
   * Only DIR nodes serve logins. Other nodes may share the settings, but need nothing that they
   * refer to.
   */
  static boolean servesLogins(NodeOptions options) {
    SettingsSection.LOGIN.check(options.config());
    return options.roles().contains(Role.DIR) && LoginSettings.of(options.config()).isOn();
  }

  TlsContext security() {
    return tlsContext;
  }

  /** Returns the CA server's port, or 0 if the node runs none. */
  int caPort() {
    return caPort;
  }

  /**
   * Starts the services before the node joins. It may wait for other nodes beyond its key's
   * lifetime, and those may first need a token.
   */
  void start(ActorSystem<?> system) throws IOException {
    String address = NodeAddresses.addressOf(system);
    warnIfUnauthenticated(address);
    if (tlsContext.mode() == SecurityMode.NONE) {
      deleteAccessFiles(address);
      return;
    }
    Optional<CertificateAuthority> authority = enrolment.authority();
    Duration lifetime = enrolment.lifetime();
    services.add(
        CertificateRenewer.start(
            tlsContext,
            enrolment.file(),
            certificateSubject ->
                authority.isPresent()
                    ? Optional.of(
                        authority.get().issue(certificateSubject, Instant.now(), lifetime))
                    : CertificateAuthorityClient.renew(
                        ClusterViewCache.get(system).view(), tlsContext)));
    String caAddress = "";
    if (keyRegistry.isPresent()) {
      KeyRegistryGossip gossip = KeyRegistryGossip.start(system, keyRegistry.get());
      services.add(gossip);
      if (authority.isPresent()) {
        CertificateAuthorityServer opened =
            CertificateAuthorityServer.open(
                address,
                tlsContext,
                new CaRequestHandler(
                    authority.get(), keyRegistry.get(), gossip, lifetime, InstantSource.system()),
                startLoginServer(system, authority.get(), keyRegistry.get(), gossip));
        services.add(opened);
        caPort = opened.port();
        caAddress = opened.address();
      }
    }
    writeAccessFiles(
        address, LocalNodeKeyLocator.text(tlsContext.mode(), enrolment.file(), caAddress));
    if (!caAddress.isEmpty()) {
      LOG.info("address={} event=office-open", caAddress);
    }
  }

  /** Starts the login server and returns its port, or 0 if logins are disabled. */
  private int startLoginServer(
      ActorSystem<?> system,
      CertificateAuthority authority,
      IssuedKeyRegistry keyRegistry,
      CaRequestHandler.ClusterPeers clusterPeers)
      throws IOException {
    if (plugins.isEmpty()) {
      return 0;
    }
    LoginSettings settings = LoginSettings.of(config);
    LoginKeyIssuer loginKeyIssuer =
        new LoginKeyIssuer(
            authority,
            keyRegistry,
            clusterPeers,
            settings,
            name -> ClusterViewCache.get(system).view().volume(name).map(RegisteredVolume::id));
    CertificateAuthorityServer certificateAuthorityServer =
        CertificateAuthorityServer.forLogins(
            NodeAddresses.addressOf(system),
            settings.port(),
            tlsContext,
            new LoginRequestHandler(
                plugins.get(),
                loginKeyIssuer,
                InstantSource.system(),
                LoginRequestHandler.WRONG_PASSWORD_DELAY));
    services.add(certificateAuthorityServer);
    LOG.info(
        "address={} by={} event=logins-open",
        certificateAuthorityServer.address(),
        String.join(",", settings.authentication()));
    return certificateAuthorityServer.port();
  }

  private void warnIfUnauthenticated(String address) {
    InetAddress host = NodeAddresses.socket(address).getAddress();
    boolean isLocal = host != null && host.isLoopbackAddress();
    if (tlsContext.mode().acceptsPlaintext() && (SecurityMode.of(config).isPresent() || !isLocal)) {
      LOG.warn(
          "security={} event=open-to-all hint=\"anyone who can reach {} can read and change"
              + " all data; set {} = tls to secure the cluster\"",
          tlsContext.mode().label(),
          address,
          SecurityMode.KEY);
    }
  }

  /**
   * Only logs failures, so that a full disk or a missing home directory does not prevent startup.
   */
  private void writeAccessFiles(String address, String text) {
    for (Path file :
        List.of(
            root.resolve(ACCESS_FILE),
            LocalNodeKeyLocator.file(config, address).toAbsolutePath())) {
      try {
        Path directory = Files.createDirectories(file.resolveSibling(".").normalize());
        DurableFileWriter.write(directory, String.valueOf(file.getFileName()), text);
      } catch (IOException e) {
        LOG.info("file={} event=not-written cause=\"{}\"", file, e.toString());
      }
    }
  }

  private void deleteAccessFiles(String address) {
    try {
      Files.deleteIfExists(LocalNodeKeyLocator.file(config, address));
      Files.deleteIfExists(root.resolve(ACCESS_FILE));
    } catch (IOException e) {
      LOG.debug("event=access-not-forgotten", e);
    }
  }

  /** Returns why the seeds refuse this node, if the cause is its key. */
  Optional<String> refusalReason(List<String> seeds) {
    return seeds.stream()
        .flatMap(
            seed ->
                TlsHandshakeProbe.diagnose(
                    seed, tlsContext, "start this node with --join and a token from troupe invite")
                    .stream())
        .findFirst();
  }

  @Override
  public void close() {
    CloseHelper.quietCloseAll(services.reversed());
  }
}

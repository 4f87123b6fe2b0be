package io.troupe.node.runtime;

import com.typesafe.config.Config;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import io.troupe.node.config.Part;
import io.troupe.node.keys.Authority;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Ledger;
import io.troupe.node.keys.LedgerGossip;
import io.troupe.node.keys.LoginDesk;
import io.troupe.node.keys.Office;
import io.troupe.node.keys.Registrar;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.Plugins;
import io.troupe.sharding.ClusterNode;
import io.troupe.sharding.Registry;
import io.troupe.sharding.security.LocalNodes;
import io.troupe.sharding.security.Offices;
import io.troupe.sharding.security.Probe;
import io.troupe.sharding.security.Renewal;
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
final class NodeKeys implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeKeys.class);

  /** The file with the settings that let a subcommand use this node's key. */
  private static final String ACCESS = "access.conf";

  private final Path root;
  private final Config config;
  private final Enrolment enrolment;
  private final Security security;
  private final Optional<Ledger> ledger;

  /** Empty if logins are disabled on this node. */
  private final Optional<Plugins> plugins;

  private final List<AutoCloseable> parts = new ArrayList<>();
  private volatile int officePort;

  private NodeKeys(
      Path root,
      Config config,
      Enrolment enrolment,
      Security security,
      Optional<Ledger> ledger,
      Optional<Plugins> plugins) {
    this.root = root;
    this.config = config;
    this.enrolment = enrolment;
    this.security = security;
    this.ledger = ledger;
    this.plugins = plugins;
  }

  /** Obtains the node's key, before the node opens its port. */
  static NodeKeys of(NodeOptions options, DataDirectory data) throws IOException {
    Optional<Plugins> plugins = plugins(options);
    Enrolment enrolment = new Enrolment(options, data.root(), data.node());
    Mode mode = enrolment.mode();
    Security security = mode == Mode.NONE ? Security.NONE : Security.of(mode, enrolment.key());
    Optional<Bearer> self = security.key().flatMap(Key::bearer);
    Optional<Ledger> ledger = Optional.empty();
    if (self.isPresent()) {
      ledger = Optional.of(enrolment.ledger(security::withdraw));
      ledger.get().issued(self.get());
    }
    if (plugins.isPresent() && (ledger.isEmpty() || enrolment.authority().isEmpty())) {
      throw new IllegalArgumentException(
          "troupe.login.authentication is set, but this node issues no keys: logins require"
              + " troupe.security = tls and the cluster's own certificate authority");
    }
    return new NodeKeys(data.root(), options.config(), enrolment, security, ledger, plugins);
  }

  /**
   * Loads the plug-ins only on DIR nodes. Other nodes may share the settings, but need nothing that
   * they refer to.
   */
  private static Optional<Plugins> plugins(NodeOptions options) throws IOException {
    Part.LOGIN.check(options.config());
    return options.roles().contains(Role.DIR) && LoginSettings.of(options.config()).isOn()
        ? Optional.of(Plugins.open(options.config()))
        : Optional.empty();
  }

  Security security() {
    return security;
  }

  /** Returns the CA server's port, or 0 if the node runs none. */
  int officePort() {
    return officePort;
  }

  /**
   * Starts the services before the node joins. It may wait for other nodes beyond its key's
   * lifetime, and those may first need a token.
   */
  void start(ActorSystem<?> system) throws IOException {
    String address = ClusterNode.addressOf(system);
    warnIfOpen(address);
    if (security.mode() == Mode.NONE) {
      forgetAccess(address);
      return;
    }
    Optional<Authority> authority = enrolment.authority();
    Duration lifetime = enrolment.lifetime();
    parts.add(
        Renewal.start(
            security,
            enrolment.file(),
            bearer ->
                authority.isPresent()
                    ? Optional.of(authority.get().issue(bearer, Instant.now(), lifetime))
                    : Offices.renew(Registry.get(system).view(), security)));
    String office = "";
    if (ledger.isPresent()) {
      LedgerGossip gossip = LedgerGossip.start(system, ledger.get());
      parts.add(gossip);
      if (authority.isPresent()) {
        Office opened =
            Office.open(
                address,
                security,
                new Clerk(authority.get(), ledger.get(), gossip, lifetime, InstantSource.system()),
                takeLogins(system, authority.get(), ledger.get(), gossip));
        parts.add(opened);
        officePort = opened.port();
        office = opened.address();
      }
    }
    noteAccess(address, LocalNodes.text(security.mode(), enrolment.file(), office));
    if (!office.isEmpty()) {
      LOG.info("address={} event=office-open", office);
    }
  }

  /** Starts the login server and returns its port, or 0 if logins are disabled. */
  private int takeLogins(
      ActorSystem<?> system, Authority authority, Ledger ledger, Clerk.Members members)
      throws IOException {
    if (plugins.isEmpty()) {
      return 0;
    }
    LoginSettings settings = LoginSettings.of(config);
    Registrar registrar =
        new Registrar(
            authority,
            ledger,
            members,
            settings,
            name -> Registry.get(system).view().volume(name).map(VolumeRecord::id));
    Office office =
        Office.forLogins(
            ClusterNode.addressOf(system),
            settings.port(),
            security,
            new LoginDesk(
                plugins.get(), registrar, InstantSource.system(), LoginDesk.WRONG_PASSWORD_TAKES));
    parts.add(office);
    LOG.info(
        "address={} by={} event=logins-open",
        office.address(),
        String.join(",", settings.authentication()));
    return office.port();
  }

  private void warnIfOpen(String address) {
    InetAddress host = ClusterNode.socket(address).getAddress();
    boolean isLocal = host != null && host.isLoopbackAddress();
    if (security.mode().takesPlain() && (Mode.of(config).isPresent() || !isLocal)) {
      LOG.warn(
          "security={} event=open-to-all hint=\"anyone who can reach {} can read and change"
              + " all data; set {} = tls to secure the cluster\"",
          security.mode().label(),
          address,
          Mode.KEY);
    }
  }

  /**
   * Only logs failures, so that a full disk or a missing home directory does not prevent startup.
   */
  private void noteAccess(String address, String text) {
    for (Path file :
        List.of(root.resolve(ACCESS), LocalNodes.file(config, address).toAbsolutePath())) {
      try {
        Path directory = Files.createDirectories(file.resolveSibling(".").normalize());
        DurableFile.write(directory, String.valueOf(file.getFileName()), text);
      } catch (IOException e) {
        LOG.info("file={} event=not-written cause=\"{}\"", file, e.toString());
      }
    }
  }

  private void forgetAccess(String address) {
    try {
      Files.deleteIfExists(LocalNodes.file(config, address));
      Files.deleteIfExists(root.resolve(ACCESS));
    } catch (IOException e) {
      LOG.debug("event=access-not-forgotten", e);
    }
  }

  /** Returns why the seeds refuse this node, if the cause is its key. */
  Optional<String> whyRefused(List<String> seeds) {
    return seeds.stream()
        .flatMap(
            seed ->
                Probe.whyRefused(
                    seed, security, "start this node with --join and a token from troupe invite")
                    .stream())
        .findFirst();
  }

  @Override
  public void close() {
    CloseHelper.quietCloseAll(parts.reversed());
  }
}

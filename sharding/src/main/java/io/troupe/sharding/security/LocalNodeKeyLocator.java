package io.troupe.sharding.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.sharding.NodeAddresses;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets a user's programs find the key of a node that the same user runs on this machine. The node
 * writes the necessary settings to a pointer file named after its address. The file holds no
 * secret.
 */
public final class LocalNodeKeyLocator {
  /**
   * The setting in which a DIR node publishes the address of its certificate authority. This is the
   * alias of {@code troupe.tls.ca-address}, because older releases read and write pointer files
   * too.
   */
  public static final String CA_ADDRESS_KEY = "troupe.tls.office";

  private static final String SUFFIX = ".conf";

  /**
   * Only these settings are read from a pointer file, because root reads the files of the package's
   * service user.
   */
  private static final List<String> KEYS =
      List.of(
          SecurityMode.KEY,
          TlsKeyFile.KEY,
          TlsKeyFile.AUTHORITIES,
          TlsKeyFile.PASSWORD,
          CA_ADDRESS_KEY);

  private LocalNodeKeyLocator() {}

  /** The path of the pointer file for a node of this process. */
  public static Path file(Config config, String hostPort) {
    return NodeKeySearchPath.writeDirectory(config).resolve(name(hostPort));
  }

  /** The directory in which this process records its nodes. */
  public static Path writeDirectory(Config config) {
    return NodeKeySearchPath.writeDirectory(config);
  }

  /** The directories in which a client looks for such files. */
  public static List<Path> searchDirectories(Config config) {
    return NodeKeySearchPath.searchPath(config, true);
  }

  private static String name(String hostPort) {
    return hostPort.replaceAll("[^A-Za-z0-9.-]", "_") + SUFFIX;
  }

  /** Renders the content of a pointer file. */
  public static String text(SecurityMode mode, TlsKeyFile key, String caAddress) {
    return ConfigFactory.parseMap(
            Map.of(
                SecurityMode.KEY,
                mode.label(),
                TlsKeyFile.KEY,
                key.path().toString(),
                TlsKeyFile.AUTHORITIES,
                key.authorities().map(Path::toString).orElse(""),
                TlsKeyFile.PASSWORD,
                key.password().map(Path::toString).orElse(""),
                CA_ADDRESS_KEY,
                caAddress))
        .root()
        .render(ConfigRenderOptions.defaults().setOriginComments(false).setJson(false));
  }

  /** Adds a local node's key to the settings of a client of these nodes, unless it has a key. */
  public static Config withLocalKey(Config config, List<String> nodes) {
    Optional<SecurityMode> mode = SecurityMode.of(config);
    if (TlsKeyFile.of(config).isPresent() || mode.equals(Optional.of(SecurityMode.NONE))) {
      return config;
    }
    return nodes.stream()
        .flatMap(node -> readPointerFiles(config, isLocal(node), name(node)::equals).stream())
        .findFirst()
        .or(() -> nodes.stream().flatMap(node -> findByAlias(config, node).stream()).findFirst())
        .map(
            found ->
                (mode.isPresent() ? found.withoutPath(SecurityMode.KEY) : found)
                    .withFallback(config))
        .orElse(config);
  }

  /**
   * Finds a local node by its port. Pointer files outlive their nodes, so the listener's
   * certificate decides which applies.
   */
  private static Optional<Config> findByAlias(Config config, String node) {
    String portSuffix = name(node.substring(node.lastIndexOf(':')));
    List<Config> atPort = readPointerFiles(config, true, name -> name.endsWith(portSuffix));
    return !atPort.isEmpty()
            && isLocal(node)
            && TlsHandshakeProbe.inspect(node) instanceof TlsHandshakeProbe.Outcome.Secured seen
        ? atPort.stream().filter(found -> keyMatches(found, seen::claimsClusterOf)).findFirst()
        : Optional.empty();
  }

  /**
   * The settings of the local certificate authorities whose key matches, most recently started
   * first.
   */
  public static List<Config> localAuthorities(Config config, Predicate<TlsCredentials> key) {
    return readPointerFiles(config, true, name -> name.endsWith(SUFFIX)).stream()
        .filter(found -> !found.getString(CA_ADDRESS_KEY).isEmpty() && keyMatches(found, key))
        .toList();
  }

  /** Whether that is an address of this machine. */
  public static boolean isLocal(String hostPort) {
    InetAddress host = NodeAddresses.socket(hostPort).getAddress();
    try {
      return host != null
          && (host.isLoopbackAddress() || NetworkInterface.getByInetAddress(host) != null);
    } catch (SocketException e) {
      return false;
    }
  }

  private static boolean keyMatches(Config found, Predicate<TlsCredentials> key) {
    try {
      return key.test(TlsKeyFile.of(found).orElseThrow().read());
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Reads the matching pointer files whose keys still exist, newest first.
   *
   * @param isLocal whether the node is local; the systemd service user's files are ignored for
   *     remote nodes
   */
  private static List<Config> readPointerFiles(
      Config config, boolean isLocal, Predicate<String> name) {
    record PointerFile(File file, long at) {}
    return NodeKeySearchPath.searchPath(config, isLocal).stream()
        .flatMap(place -> Stream.ofNullable(place.toFile().listFiles()).flatMap(Arrays::stream))
        .filter(file -> name.test(file.getName()))
        .map(file -> new PointerFile(file, file.lastModified()))
        .sorted(Comparator.comparingLong(PointerFile::at).reversed())
        .flatMap(pointerFile -> read(pointerFile.file()).stream())
        .toList();
  }

  private static Optional<Config> read(File file) {
    try {
      Config all = ConfigFactory.parseFile(file);
      Config found =
          ConfigFactory.parseMap(
              KEYS.stream().collect(Collectors.toMap(key -> key, all::getString)), file.getPath());
      Optional<TlsKeyFile> key = TlsKeyFile.of(found);
      // A killed node leaves its file behind, and another user may have put a key at that path.
      return key.isPresent() && key.get().isOwnedByUserOrRoot(Files.getOwner(file.toPath()))
          ? Optional.of(found)
          : Optional.empty();
    } catch (ConfigException | IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Creates a client's security from its settings.
   *
   * @throws IOException with a one-line reason if the key is unusable
   */
  public static TlsContext security(Config complete) throws IOException {
    Optional<TlsKeyFile> file = TlsKeyFile.of(complete);
    SecurityMode mode =
        SecurityMode.of(complete).orElse(file.isPresent() ? SecurityMode.TLS : SecurityMode.NONE);
    if (mode == SecurityMode.NONE) {
      return TlsContext.NONE;
    }
    if (file.isEmpty()) {
      throw new IOException(
          "%s is %s, and there is no key: create one with troupe client create, and pass it with --key or %s"
              .formatted(SecurityMode.KEY, mode.label(), TlsKeyFile.KEY));
    }
    TlsCredentials tlsCredentials = file.get().read();
    Optional<String> invalid =
        TlsCredentials.validityError(tlsCredentials.certificate(), Instant.now());
    if (invalid.isPresent()) {
      throw new IOException("the key " + file.get().path() + " " + invalid.get());
    }
    return TlsContext.of(mode, tlsCredentials);
  }
}

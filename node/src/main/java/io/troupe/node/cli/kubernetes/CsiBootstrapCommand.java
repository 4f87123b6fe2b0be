package io.troupe.node.cli.kubernetes;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.runtime.NodeKeyEnrolment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/**
 * {@code troupe csi bootstrap}. Unlike a join token, a CA in a Secret admits a server at any time.
 */
@Command(
    name = "bootstrap",
    description =
        "Give a server pod the cluster's certificate authority (CA) from a Secret. The first pod creates the CA and the driver's key.",
    mixinStandardHelpOptions = true)
final class CsiBootstrapCommand implements Callable<Integer> {
  /**
   * An entry of the key's Secret, and then a file beside the data directory: the cluster exists, so
   * a server with an empty disk must not found another.
   */
  static final String FORMED = "formed";

  private static final String KEY_NAME = "kubernetes";

  @ParentCommand private CommonOptions.@Nullable Provider parent;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "the node's data directory")
  private Path data = Path.of("");

  @Option(
      names = "--ca",
      required = true,
      paramLabel = "NAME",
      description = "the Secret for the CA")
  private String authoritySecret = "";

  @Option(
      names = "--key-secret",
      required = true,
      paramLabel = "NAME",
      description = "the Secret for the driver's key")
  private String keySecret = "";

  @Override
  public Integer call() throws IOException, InterruptedException, GeneralSecurityException {
    bootstrap(
        data,
        KubernetesSecret.inThisPod(authoritySecret),
        KubernetesSecret.inThisPod(keySecret),
        CommonOptions.of(parent).load(ConfigFactory.empty()).getDuration("troupe.tls.lifetime"),
        Instant.now());
    return 0;
  }

  static void bootstrap(
      Path data, SecretStore authorities, SecretStore keys, Duration lifetime, Instant now)
      throws IOException, InterruptedException, GeneralSecurityException {
    TlsKeyFile file = new TlsKeyFile(data.resolve(NodeKeyEnrolment.AUTHORITY));
    Optional<TlsCredentials> own =
        Files.exists(file.path()) ? Optional.of(file.read()) : Optional.empty();
    TlsCredentials authority =
        readOrStore(
            authorities,
            NodeKeyEnrolment.AUTHORITY,
            _ -> true,
            () -> own.orElseGet(() -> CertificateAuthority.generate(now).tlsCredentials()));
    if (own.filter(ca -> !ca.certificate().equals(authority.certificate())).isPresent()) {
      throw new CommandFailedException(
          "the Secret %s has another CA than %s; if the disk is right, delete the Secret's entry"
              .formatted(authorities.name(), file.path()));
    }
    // A key expires while the cluster is shut down. Its successor keeps the id, and with it any
    // revocation.
    Optional<CertificateSubject> former =
        read(keys, KeySecretSync.ENTRY).flatMap(TlsCredentials::subject);
    TlsCredentials key =
        readOrStore(
            keys,
            KeySecretSync.ENTRY,
            k -> k.certificate().getNotAfter().toInstant().isAfter(now),
            () ->
                new CertificateAuthority(authority)
                    .issue(
                        former.orElseGet(
                            () ->
                                CertificateSubject.newUntrustedClient(
                                    KEY_NAME, ClientKeyPermissions.ALL)),
                        now,
                        lifetime));
    Files.createDirectories(
        data, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    if (own.isEmpty()) {
      file.write(authority);
    }
    if (keys.read(FORMED).isPresent()) {
      Files.writeString(data.resolveSibling(FORMED), "");
    }
    if (key.subject().isPresent()) {
      NodeKeyEnrolment.loadKeyRegistry(data, _ -> {}).recordIssued(key.subject().get());
    }
  }

  private static Optional<TlsCredentials> read(SecretStore secret, String entry)
      throws IOException, InterruptedException, GeneralSecurityException {
    Optional<String> text = secret.read(entry);
    return text.isEmpty() ? Optional.empty() : Optional.of(TlsKeyFile.parsePem(text.get()));
  }

  /** Pods start together, so each takes what the fastest one has stored. */
  private static TlsCredentials readOrStore(
      SecretStore secret,
      String entry,
      Predicate<TlsCredentials> isUsable,
      Supplier<TlsCredentials> fresh)
      throws IOException, InterruptedException, GeneralSecurityException {
    Optional<String> text = secret.read(entry);
    if (text.isEmpty() || !isUsable.test(TlsKeyFile.parsePem(text.get()))) {
      secret.replace(entry, text, PemCodec.of(fresh.get()));
    }
    return read(secret, entry)
        .orElseThrow(
            () ->
                new IOException(
                    "the Secret " + secret.name() + " was changed meanwhile; try again"));
  }
}

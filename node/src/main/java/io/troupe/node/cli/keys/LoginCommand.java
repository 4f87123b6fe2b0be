package io.troupe.node.cli.keys;

import com.sun.security.auth.module.UnixSystem;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.keys.LoginConnectionString;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.sharding.security.CaMessageCodec;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe login}. */
@Command(
    name = "login",
    description =
        "Log in to a secured cluster with a password, an OpenID token or a certificate."
            + " You get a short-lived key that acts as your user.",
    mixinStandardHelpOptions = true)
public final class LoginCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @ArgGroup private LoginCredentialOptions proof = new LoginCredentialOptions();

  @Parameters(
      paramLabel = "STRING",
      description = "the login string from troupe invite --users, or @FILE to read it from a file")
  private String loginString = "";

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description =
          "file to write the key to, for use with --key (default: a location where your"
              + " subcommands and mounts find it)")
  private @Nullable Path out;

  @Override
  public Integer call() throws IOException {
    LoginConnectionString at = LoginConnectionString.decode(loginString);
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    Path accessFile = LocalNodeKeyLocator.file(config, at.node()).toAbsolutePath();
    TlsKeyFile file = new TlsKeyFile(out == null ? keyPathFor(accessFile) : out.toAbsolutePath());
    requireReplaceable(file);

    KeyPair pair = TlsCredentials.generateKeyPair();
    UnixSystem self = new UnixSystem();
    List<String> fields =
        new ArrayList<>(
            List.of(
                LoginRequestHandler.LOGIN,
                CaMessageCodec.encodePublicKey(pair.getPublic()),
                Long.toString(self.getUid()),
                Long.toString(self.getGid())));
    fields.addAll(proof.requestFields(at.node()));
    Optional<TlsCredentials> clientCertificate = proof.certificate(config);
    List<String> reply;
    try {
      reply =
          CertificateAuthorityClient.request(
              at.loginAddress(), at.trust(), clientCertificate, fields.toArray(String[]::new));
    } catch (IOException e) {
      throw new CommandFailedException("cannot log in: " + e.getMessage(), e);
    }
    TlsCredentials tlsCredentials = CaMessageCodec.key(pair, reply.getFirst());
    requireReplaceable(file);
    if (Files.exists(file.path()) && Files.size(file.path()) == 0) {
      Files.delete(file.path()); // overwriting would keep its permissions
    }
    file.write(tlsCredentials);

    boolean isFound =
        out == null
            && TlsKeyFile.of(config).isEmpty()
            && registerKey(
                file, accessFile, LocalNodeKeyLocator.withLocalKey(config, List.of(at.node())));
    System.out.printf(
        "Logged in as %s until %s. The key is in %s: subcommands and mounts use it with"
            + " --node %s%s%n",
        tlsCredentials.subject().map(CertificateSubject::name).orElseThrow(),
        tlsCredentials.certificate().getNotAfter().toInstant(),
        file.path(),
        at.node(),
        isFound ? "" : " --key " + file.path());
    if (!reply.get(1).equals("0")) {
      System.out.printf(
          "You are in more groups than a key can hold: the %s groups with the highest ids"
              + " are ignored%n",
          reply.get(1));
    }
    return 0;
  }

  private static Path keyPathFor(Path accessFile) throws IOException {
    Files.createDirectories(accessFile.resolveSibling(".").normalize());
    return accessFile.resolveSibling(
        String.valueOf(accessFile.getFileName()).replaceFirst("\\.conf$", ".pem"));
  }

  /**
   * Checks that the key may be written to this file. Called before the password prompt, and again
   * before writing.
   */
  private static void requireReplaceable(TlsKeyFile file) throws IOException {
    if (!Files.isWritable(file.path().resolveSibling("."))) {
      throw new CommandFailedException(
          "cannot create " + file.path() + "; choose another file with --out");
    }
    if (Files.exists(file.path())
        && !(isLoginKey(file) && file.isOwnedByUserOrRoot(Files.getOwner(Path.of("/proc/self"))))) {
      throw new CommandFailedException(
          file.path()
              + " exists and is not one of your login keys; choose another file with --out");
    }
  }

  /** Whether the file contains a login key, or is empty as mktemp leaves it. */
  private static boolean isLoginKey(TlsKeyFile file) {
    try {
      return (Files.isRegularFile(file.path()) && Files.size(file.path()) == 0)
          || file.read()
              .subject()
              .flatMap(CertificateSubject::grant)
              .filter(ClientKeyPermissions::isLogin)
              .isPresent();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Makes this key the default for the node. Returns false if subcommands already find another kind
   * of key, such as that of a node that this user runs.
   */
  private static boolean registerKey(TlsKeyFile file, Path accessFile, Config found)
      throws IOException {
    if (TlsKeyFile.of(found).filter(former -> !isLoginKey(former)).isPresent()) {
      return false;
    }
    Path temporary = Files.createTempFile(accessFile.resolveSibling("."), ".login-", ".new");
    try {
      Files.writeString(temporary, LocalNodeKeyLocator.text(SecurityMode.TLS, file, ""));
      Files.move(temporary, accessFile, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    return true;
  }
}

package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.keys.LoginRequestHandler;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that select the credential for {@code troupe login}. Secrets never appear on the
 * command line.
 */
final class LoginCredentialOptions {
  /** Ensures that a secret fits into one field of a CA request, whatever its characters. */
  private static final int MAX_SECRET_BYTES = 20_000;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description =
          "log in as this user, with a password from the terminal or the first line of"
              + " standard input (default: your local user name)")
  private String user = System.getProperty("user.name");

  @Option(
      names = "--token",
      paramLabel = "FILE",
      description = "log in with the OpenID token in this file; - reads standard input")
  private @Nullable String token;

  @Option(
      names = "--certificate",
      paramLabel = "FILE",
      description =
          "log in with this certificate and its private key, as PEM, or as PKCS#12 with"
              + " troupe.tls.password-file")
  private @Nullable Path certificate;

  /** Returns the credential's type, followed by its fields. */
  List<String> requestFields(String node) throws IOException {
    if (certificate != null) {
      return List.of(LoginRequestHandler.CERTIFICATE);
    }
    return token == null
        ? List.of(
            LoginRequestHandler.PASSWORD,
            user,
            password(user + " at " + node, "the password is empty"))
        : List.of(LoginRequestHandler.TOKEN, token(token));
  }

  @SuppressWarnings("SystemConsoleNull") // null without a terminal in JDK 25, as before JDK 22
  private static String password(String subject, String ifEmpty) throws IOException {
    Console console = System.console();
    String password;
    if (console != null && console.isTerminal()) {
      char[] typed = console.readPassword("Password of %s: ", subject);
      password = typed == null ? "" : new String(typed);
    } else if (isStdinTerminal()) {
      throw new CommandFailedException(
          "cannot hide the password while the output is redirected: remove the redirection,"
              + " or pipe the password in");
    } else {
      password = firstLine(System.in);
    }
    if (password.isEmpty()) {
      throw new CommandFailedException(ifEmpty);
    }
    return password;
  }

  /**
   * Checks standard input alone. Java provides a console only if standard output is a terminal too.
   */
  private static boolean isStdinTerminal() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/fd/0"))
          .toString()
          .matches("/dev/(pts/|tty).*");
    } catch (IOException e) {
      return false;
    }
  }

  private static String firstLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int b = in.read(); b >= 0 && b != '\n' && line.size() <= MAX_SECRET_BYTES; b = in.read()) {
      line.write(b);
    }
    return text(line.toByteArray(), "password").replaceFirst("\r$", "");
  }

  private static String token(String from) throws IOException {
    if (from.equals("-")) {
      return text(System.in.readNBytes(MAX_SECRET_BYTES + 1), "token").strip();
    }
    try (InputStream in = Files.newInputStream(Path.of(from))) {
      return text(in.readNBytes(MAX_SECRET_BYTES + 1), "token").strip();
    } catch (IOException e) {
      // Omit the file name and the cause: the user may have passed the token itself.
      throw new CommandFailedException(
          "cannot read the file given with --token; use - for standard input");
    }
  }

  private static String text(byte[] bytes, String what) {
    if (bytes.length > MAX_SECRET_BYTES) {
      throw new CommandFailedException(
          "a " + what + " can have at most " + MAX_SECRET_BYTES + " bytes");
    }
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Returns the client certificate for the TLS handshake, if one was given. */
  Optional<TlsCredentials> certificate(Config config) throws IOException {
    if (certificate == null) {
      return Optional.empty();
    }
    TlsKeyFile file =
        TlsKeyFile.of(
                config.withValue(
                    TlsKeyFile.KEY,
                    ConfigValueFactory.fromAnyRef(certificate.toAbsolutePath().toString())))
            .orElseThrow();
    TlsCredentials tlsCredentials = UserCertificateReader.read(file.path(), () -> passwordOf(file));
    Optional<String> invalid =
        TlsCredentials.validityError(tlsCredentials.certificate(), Instant.now());
    if (invalid.isPresent()) {
      throw new CommandFailedException("the certificate " + file.path() + " " + invalid.get());
    }
    return Optional.of(tlsCredentials);
  }

  private static String passwordOf(TlsKeyFile file) throws IOException {
    if (file.password().isPresent()) {
      return file.readPassword();
    }
    String name = file.path().toString();
    return password(
        name, name + " is encrypted: enter its password, or set " + TlsKeyFile.PASSWORD);
  }
}

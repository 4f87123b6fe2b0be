package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.TroupeCommand;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.keys.LoginConnectionString;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.sharding.security.LocalNodeKeyLocator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.bouncycastle.util.io.pem.PemObjectGenerator;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Tests {@code troupe login} through its command line. Runs in isolation, because it captures the
 * standard streams and the log.
 */
@Isolated
@Timeout(120)
final class LoginCommandTest {
  private static final String SECRET = "pässword with blanks ";

  private final List<Proof> presented = new CopyOnWriteArrayList<>();

  @AutoClose
  private final LoginServerFixture server =
      new LoginServerFixture(
          new Plugins(
              List.of((proof, now) -> check(proof)),
              user -> Optional.of(new UserIds(2001, 3001, List.of()))),
          "",
          new ClusterKeyFixture(),
          Duration.ZERO);

  @TempDir Path dir;

  LoginCommandTest() throws IOException {}

  private Verdict check(Proof proof) {
    presented.add(proof);
    return switch (proof) {
      case Proof.Password p when !p.password().equals(SECRET) -> new Verdict.Refused("not\nthat");
      case Proof.Token t when t.text().equals("breaks") ->
          throw new IllegalStateException(t.text());
      default -> new Verdict.Proven("alice");
    };
  }

  /** Runs a command and returns its exit code followed by its output. */
  private String run(String input, String words) {
    InputStream in = System.in;
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    try (PrintStream both = new PrintStream(output, true, StandardCharsets.UTF_8)) {
      System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
      System.setOut(both);
      System.setErr(both);
      int code =
          TroupeCommand.run(
              (words + " -Dtroupe.tls.local-nodes=" + dir.resolve("nodes")).split(" +", -1));
      return code + " " + output.toString(StandardCharsets.UTF_8).strip();
    } finally {
      System.setIn(in);
      System.setOut(out);
      System.setErr(err);
    }
  }

  private String logIn(String input, String words) {
    return run(input, "login " + server.loginString().encode() + " " + words);
  }

  private Config config() {
    return ConfigurationLoader.load(
        Optional.empty(),
        Map.of("troupe.tls.local-nodes", dir.resolve("nodes").toString()),
        ConfigFactory.empty());
  }

  private Config found() {
    return LocalNodeKeyLocator.withLocalKey(config(), List.of(LoginServerFixture.NODE));
  }

  @Test
  void subcommandsFindTheKeyAndNextLoginReplacesIt() throws IOException {
    assertThat(logIn(SECRET + "\r\nmore", "--user alice"))
        .startsWith("0 ")
        .contains("Logged in as user.alice until")
        .endsWith("--node " + LoginServerFixture.NODE);
    TlsCredentials first = LocalNodeKeyLocator.security(found()).key().orElseThrow();

    assertThat(logIn(" some.token\n", "--token -")).startsWith("0 ");

    assertThat(presented)
        .containsExactly(new Proof.Password("alice", SECRET), new Proof.Token("some.token"));
    assertThat(LocalNodeKeyLocator.security(found()).key().orElseThrow().certificate())
        .isNotEqualTo(first.certificate());
    assertThat(Files.getPosixFilePermissions(TlsKeyFile.of(found()).orElseThrow().path()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void takesACertificateWithoutItsAuthority() throws Exception {
    TlsCredentials alice = new ExternalCaFixture().person("CN=alice");
    Path file = Files.writeString(dir.resolve("alice.pem"), PemCodec.of(alice));

    assertThat(logIn("", "--certificate %s --out %s".formatted(file, dir.resolve("key.pem"))))
        .startsWith("0 ")
        .endsWith("--key " + dir.resolve("key.pem"));
    assertThat(logIn("", "--certificate %1$s --out %1$s".formatted(file)))
        .contains("is not one of your login keys");

    assertThat(presented).containsExactly(new Proof.Certificate(alice.chain()));
    assertThat(TlsKeyFile.of(found())).isEmpty();
  }

  @Test
  void loginDoesNotShadowALocalNodeKey() throws IOException {
    TlsKeyFile ofNode = new TlsKeyFile(dir.resolve("key.pem"));
    ofNode.write(new ClusterKeyFixture().client("other"));
    Files.createDirectory(dir.resolve("nodes"));
    Files.writeString(
        LocalNodeKeyLocator.file(config(), LoginServerFixture.NODE),
        LocalNodeKeyLocator.text(SecurityMode.TLS, ofNode, ""));

    assertThat(logIn("t", "--token -")).startsWith("0 ").contains(" --key ");

    assertThat(TlsKeyFile.of(found())).contains(ofNode);
  }

  @Test
  void sendsNoCredentialToAnotherCluster() {
    LoginConnectionString other =
        new LoginConnectionString(
            LoginServerFixture.NODE, server.loginString().port(), "0".repeat(64));

    assertThat(run("t", "login --token - " + other.encode()))
        .startsWith("1 ")
        .endsWith("belongs to another cluster");
    assertThat(presented).isEmpty();
  }

  @Test
  void failuresAreReportedOnBothSidesWithoutSecrets() {
    Logger logger = (Logger) LoggerFactory.getLogger(LoginRequestHandler.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    try {
      assertThat(logIn("guess\n", "--user mistyped"))
          .isEqualTo("1 troupe: cannot log in: wrong user name or password");
      assertThat(logIn("breaks", "--token -"))
          .startsWith("1 troupe: cannot log in: the cluster cannot")
          .hasLineCount(1);
    } finally {
      logger.setAdditive(true);
      logger.detachAppender(log);
    }

    assertThat(log.list)
        .hasSize(2)
        .allSatisfy(
            line ->
                assertThat(line.getFormattedMessage())
                    .contains("event=login-refused")
                    .doesNotContain("guess", "mistyped", "breaks", "\n"))
        .allMatch(line -> line.getThrowableProxy() == null);
  }

  @Test
  void validatesInputBeforeConnecting() {
    assertThat(logIn("\n", "--user alice")).isEqualTo("1 troupe: the password is empty");
    assertThat(logIn("x".repeat(30_000), "--token -"))
        .isEqualTo("1 troupe: a token can have at most 20000 bytes");
    assertThat(logIn("", "--token the.token.itself")).startsWith("1 ").doesNotContain("itself");
    assertThat(logIn("", "--token - --user alice")).startsWith("2 ").hasLineCount(1);
    assertThat(logIn("", "--certificate " + dir.resolve("none"))).endsWith("none does not exist");
    assertThat(run("", "login " + server.loginString().encode().substring(0, 60)))
        .contains("incomplete login string");
    assertThat(run("", "invite")).startsWith("2 troupe: specify either --roles or --users");
    assertThat(run("", "invite --users --minutes 5")).startsWith("2 ");
    assertThat(presented).isEmpty();
  }

  private void logsInOnlyWithThePassword(Path file) throws IOException {
    String option = "--certificate " + file;
    Path password = Files.writeString(dir.resolve("password"), "secret\n");

    assertThat(logIn("secret\n", option)).startsWith("0 ");
    assertThat(logIn("", option + " -Dtroupe.tls.password-file=" + password)).startsWith("0 ");
    assertThat(logIn("guess\n", option)).contains("the password is wrong").hasLineCount(1);
    assertThat(logIn("", option)).contains("is encrypted").hasLineCount(1);
  }

  @Test
  void takesPkcs12WithoutItsAuthority() throws Exception {
    TlsCredentials alice = new ExternalCaFixture().person("CN=alice");
    char[] password = "secret".toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "alice", alice.privateKey(), password, new Certificate[] {alice.certificate()});
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.store(bytes, password);

    logsInOnlyWithThePassword(Files.write(dir.resolve("alice.p12"), bytes.toByteArray()));
  }

  private Path writePem(TlsCredentials tlsCredentials, PemObjectGenerator privateKey)
      throws IOException {
    StringWriter text = new StringWriter();
    try (PemWriter writer = new PemWriter(text)) {
      writer.writeObject(privateKey);
    }
    return Files.writeString(dir.resolve("alice.pem"), PemCodec.of(tlsCredentials.chain()) + text);
  }

  @Test
  void takesEncryptedAndTraditionalPem() throws Exception {
    TlsCredentials rsa = new ExternalCaFixture().server();
    char[] password = "secret".toCharArray();
    BouncyCastleProvider provider = new BouncyCastleProvider();

    for (var cipher : List.of(PKCS8Generator.AES_256_CBC, PKCS8Generator.DES3_CBC)) {
      var builder = new JceOpenSSLPKCS8EncryptorBuilder(cipher).setProvider(provider);
      var pkcs8 = new JcaPKCS8Generator(rsa.privateKey(), builder.setPassword(password).build());
      logsInOnlyWithThePassword(writePem(rsa, pkcs8));
    }
    var encryptor = new JcePEMEncryptorBuilder("AES-256-CBC").setProvider(provider).build(password);
    logsInOnlyWithThePassword(writePem(rsa, new JcaMiscPEMGenerator(rsa.privateKey(), encryptor)));
    Path plain = writePem(rsa, new JcaMiscPEMGenerator(rsa.privateKey()));
    assertThat(logIn("", "--certificate " + plain)).startsWith("0 ");
  }
}

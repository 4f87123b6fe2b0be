package io.troupe.node.login;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.CertificateAuthorityServer;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.node.keys.LoginConnectionString;
import io.troupe.node.keys.LoginKeyIssuer;
import io.troupe.node.keys.LoginRequestHandler;
import io.troupe.sharding.security.CaMessageCodec;
import io.troupe.sharding.security.CertificateAuthorityClient;
import java.io.IOException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Runs the CA and login servers in this process, with a manual clock. */
final class LoginServerFixture implements AutoCloseable {
  static final String NODE = "127.0.0.1:1";
  static final VolumeId HOME = new VolumeId(UUID.randomUUID());

  final IssuedKeyRegistry issuedKeyRegistry;
  volatile int protocol = ProtocolVersions.NEWEST;
  volatile boolean isDiskFull;

  private final TlsCredentials own;
  private final TlsContext tlsContext;
  private final CertificateAuthorityServer loginServer;
  private final CertificateAuthorityServer caServer;
  private final LoginConnectionString loginString;
  private volatile Instant now = Instant.now();

  LoginServerFixture(String settings) throws IOException {
    this(Plugins.open(config(settings)), settings, new ClusterKeyFixture(), Duration.ZERO);
  }

  LoginServerFixture(
      Plugins plugins, String settings, ClusterKeyFixture keys, Duration wrongPasswordDelay)
      throws IOException {
    CertificateAuthority authority = keys.authority();
    own =
        authority.issue(
            CertificateSubject.withNewId("head", Set.of(Role.DIR)), now, Duration.ofDays(1));
    tlsContext = TlsContext.of(SecurityMode.TLS, own);
    issuedKeyRegistry = new IssuedKeyRegistry(List.of(), text -> store(), tlsContext::revoke);
    CaRequestHandler.ClusterPeers clusterPeers =
        new CaRequestHandler.ClusterPeers() {
          @Override
          public boolean broadcast() {
            return true;
          }

          @Override
          public int protocol() {
            return protocol;
          }
        };
    LoginKeyIssuer loginKeyIssuer =
        new LoginKeyIssuer(
            authority,
            issuedKeyRegistry,
            clusterPeers,
            LoginSettings.of(config(settings)),
            name -> Optional.of(HOME).filter(id -> name.equals("home")));
    loginServer =
        CertificateAuthorityServer.forLogins(
            NODE,
            0,
            tlsContext,
            new LoginRequestHandler(plugins, loginKeyIssuer, () -> now, wrongPasswordDelay));
    caServer =
        CertificateAuthorityServer.open(
            NODE,
            tlsContext,
            new CaRequestHandler(
                authority, issuedKeyRegistry, clusterPeers, Duration.ofDays(1), () -> now),
            loginServer.port());
    loginString =
        LoginConnectionString.decode(asOperator(CaRequestHandler.INVITE_USERS).getFirst());
  }

  /** Returns a configuration with the given settings under {@code troupe.login}. */
  static Config config(String settings) {
    return ConfigurationLoader.load(
        Optional.empty(),
        Map.of(),
        ConfigFactory.parseString(settings).atPath(LoginSettings.SECTION));
  }

  private void store() throws IOException {
    if (isDiskFull) {
      throw new IOException("No space left on device");
    }
  }

  LoginConnectionString loginString() {
    return loginString;
  }

  void advanceClock(Duration time) {
    now = now.plus(time);
  }

  List<String> asOperator(String... fields) throws IOException {
    return sendCaRequest(own, fields);
  }

  List<String> sendCaRequest(TlsCredentials as, String... fields) throws IOException {
    return CertificateAuthorityClient.request(
        caServer.address(), tlsContext.newTrustManager(), Optional.of(as), fields);
  }

  List<String> sendLoginRequest(Optional<TlsCredentials> certificate, String... fields)
      throws IOException {
    return CertificateAuthorityClient.request(
        loginString.loginAddress(), loginString.trust(), certificate, fields);
  }

  /** Logs in from a machine on which the user's uid and gid are {@code local}. */
  TlsCredentials logIn(int local, Optional<TlsCredentials> certificate, String... proof)
      throws IOException {
    KeyPair pair = TlsCredentials.generateKeyPair();
    List<String> fields =
        new ArrayList<>(
            List.of(
                LoginRequestHandler.LOGIN,
                CaMessageCodec.encodePublicKey(pair.getPublic()),
                "" + local,
                "" + local));
    fields.addAll(List.of(proof));
    return CaMessageCodec.key(
        pair, sendLoginRequest(certificate, fields.toArray(String[]::new)).getFirst());
  }

  TlsCredentials byPassword(String user, String password) throws IOException {
    return logIn(500, Optional.empty(), LoginRequestHandler.PASSWORD, user, password);
  }

  TlsCredentials byToken(String token) throws IOException {
    return logIn(500, Optional.empty(), LoginRequestHandler.TOKEN, token);
  }

  TlsCredentials byCertificate(TlsCredentials certificate) throws IOException {
    return logIn(500, Optional.of(certificate), LoginRequestHandler.CERTIFICATE);
  }

  /** Creates a fixture with the configured authentication, which maps all users to the same ids. */
  static LoginServerFixture withFixedUserIds(String settings) throws IOException {
    Plugins plugins =
        new Plugins(
            Plugins.open(config(settings)).checks(),
            user -> Optional.of(new UserIds(2001, 3001, List.of())));
    return new LoginServerFixture(plugins, settings, new ClusterKeyFixture(), Duration.ZERO);
  }

  static String name(TlsCredentials tlsCredentials) {
    return tlsCredentials.subject().orElseThrow().name();
  }

  static String grant(TlsCredentials tlsCredentials) {
    return tlsCredentials.subject().flatMap(CertificateSubject::grant).orElseThrow().words();
  }

  @Override
  public void close() {
    caServer.close();
    loginServer.close();
  }
}

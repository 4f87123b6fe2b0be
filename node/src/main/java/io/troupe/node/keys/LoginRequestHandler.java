package io.troupe.node.keys;

import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.Plugins;
import io.troupe.node.login.Proof;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.Verdict;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles requests on the login port of a {@link CertificateAuthorityServer}. A client certificate
 * is not a cluster identity here, only a credential that a plug-in may accept. Thread-safe.
 */
public final class LoginRequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(LoginRequestHandler.class);

  /**
   * Request fields: public key, the caller's local uid and gid, the credential type and its fields.
   * Reply: the certificate chain, and the number of the user's groups that did not fit into it.
   */
  public static final String LOGIN = "login";

  /** A credential type, followed by the user name and password. */
  public static final String PASSWORD = "password";

  /** A credential type, followed by the token. */
  public static final String TOKEN = "token";

  /** A credential type that uses the certificate of the TLS handshake. */
  public static final String CERTIFICATE = "certificate";

  /** Longer than a password check takes, so that timing does not reveal which users exist. */
  public static final Duration WRONG_PASSWORD_DELAY = Duration.ofSeconds(1);

  private static final String WRONG_CREDENTIALS = "wrong user name or password";
  private static final String UNAVAILABLE =
      "the cluster cannot verify logins at the moment; see the node's log";
  private static final int FIELDS_BEFORE_CREDENTIAL = 4;
  private static final int MAX_NAME_LENGTH = 256;
  private static final int MAX_LOGGED_LENGTH = 600;

  /** IPv6 callers are limited per /64 prefix, because one host can use all of its addresses. */
  private static final int IPV6_PREFIX_BYTES = 8;

  private record Request(PublicKey key, int uid, int gid, String kind, Proof proof) {}

  private interface PluginCall<T> {
    T invoke() throws IOException;
  }

  private final Plugins plugins;
  private final LoginKeyIssuer loginKeyIssuer;
  private final InstantSource clock;
  private final Duration wrongPasswordDelay;
  private final LoginRateLimiter loginRateLimiter = new LoginRateLimiter();

  public LoginRequestHandler(
      Plugins plugins,
      LoginKeyIssuer loginKeyIssuer,
      InstantSource clock,
      Duration wrongPasswordDelay) {
    this.plugins = plugins;
    this.loginKeyIssuer = loginKeyIssuer;
    this.clock = clock;
    this.wrongPasswordDelay = wrongPasswordDelay;
  }

  /**
   * Handles a request and returns the reply, including its status field.
   *
   * @param peerChain the unverified chain from the handshake; the caller has the private key of its
   *     first certificate
   * @param logRefusal receives refusals that an unauthenticated caller can trigger at any rate
   */
  List<String> handle(
      InetAddress from,
      List<X509Certificate> peerChain,
      List<String> fields,
      Consumer<String> logRefusal)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    Optional<Request> request = parseRequest(peerChain, fields);
    if (request.isEmpty()) {
      logRefusal.accept("the login port received a request that is not a login");
      return List.of(
          CaMessageCodec.NO,
          "this port only accepts logins, and the request is not a supported login");
    }
    List<String> rateLimitKeys = rateLimitKeys(from, request.get().proof());
    Duration wait = loginRateLimiter.tryAcquire(rateLimitKeys, clock.instant());
    if (!wait.isZero()) {
      logRefusal.accept("too many failed logins for one user or from " + from.getHostAddress());
      return List.of(
          CaMessageCodec.NO,
          "too many failed logins: try again in " + Math.ceilDiv(wait.toMillis(), 1000) + " s");
    }
    try {
      List<String> reply = logIn(from, request.get());
      loginRateLimiter.refund(rateLimitKeys);
      return reply;
    } catch (LoginRefusedException e) {
      String reason = TlsErrorMessages.printable(String.valueOf(e.getMessage()));
      // Omit the user name, because people sometimes type their password there.
      LOG.warn(
          "from={} by={} event=login-refused cause=\"{}\"",
          from.getHostAddress(),
          request.get().kind(),
          reason.substring(0, Math.min(reason.length(), MAX_LOGGED_LENGTH)));
      if (e.clientMessage().equals(WRONG_CREDENTIALS)) {
        TimeUnit.NANOSECONDS.sleep(wrongPasswordDelay.toNanos() - (System.nanoTime() - startNanos));
      }
      return List.of(CaMessageCodec.NO, e.clientMessage());
    }
  }

  private static Optional<Request> parseRequest(
      List<X509Certificate> peerChain, List<String> fields) {
    if (fields.size() <= FIELDS_BEFORE_CREDENTIAL || !fields.getFirst().equals(LOGIN)) {
      return Optional.empty();
    }
    List<String> credential = fields.subList(FIELDS_BEFORE_CREDENTIAL, fields.size());
    try {
      PublicKey key = CaMessageCodec.publicKey(fields.get(1));
      int uid = Integer.parseUnsignedInt(fields.get(2));
      int gid = Integer.parseUnsignedInt(fields.get(3));
      return parseCredential(peerChain, credential)
          .filter(proof -> uid != -1 && gid != -1)
          .map(proof -> new Request(key, uid, gid, credential.getFirst(), proof));
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  private static Optional<Proof> parseCredential(
      List<X509Certificate> peerChain, List<String> credential) {
    return switch (credential.getFirst() + "/" + (credential.size() - 1)) {
      case PASSWORD + "/2" -> Optional.of(new Proof.Password(credential.get(1), credential.get(2)));
      case TOKEN + "/1" -> Optional.of(new Proof.Token(credential.get(1)));
      case CERTIFICATE + "/0" ->
          peerChain.isEmpty() ? Optional.empty() : Optional.of(new Proof.Certificate(peerChain));
      default -> Optional.empty();
    };
  }

  /** Returns the buckets to charge: the caller's address and, for a password, the user. */
  private static List<String> rateLimitKeys(InetAddress from, Proof proof) {
    String machine =
        from instanceof Inet6Address
            ? HexFormat.of().formatHex(from.getAddress(), 0, IPV6_PREFIX_BYTES)
            : from.getHostAddress();
    return proof instanceof Proof.Password credential
        ? List.of(machine, LoginKeyIdentityPolicy.keyName(credential.user()))
        : List.of(machine);
  }

  private List<String> logIn(InetAddress from, Request request) throws LoginRefusedException {
    String user = authenticate(request);
    UserIds account = invoke(() -> plugins.accounts().of(user)).orElseThrow(() -> noAccount(user));
    List<X509Certificate> chain =
        loginKeyIssuer.certify(
            user, account, request.uid(), request.gid(), request.key(), clock.instant());
    int omittedGroups =
        Math.max(
            0, LoginKeyIdentityPolicy.groups(account).size() - LoginKeyIdentityPolicy.MAX_GROUPS);
    LOG.info(
        "from={} by={} event=logged-in name={} uid={} until={}{}",
        from.getHostAddress(),
        request.kind(),
        LoginKeyIdentityPolicy.keyName(user),
        Integer.toUnsignedString(account.uid()),
        chain.getFirst().getNotAfter().toInstant(),
        omittedGroups == 0 ? "" : " groups-left-out=" + omittedGroups);
    return List.of(CaMessageCodec.YES, PemCodec.of(chain), Integer.toString(omittedGroups));
  }

  private static LoginRefusedException noAccount(String user) {
    String message = user + " has no account in this cluster";
    return new LoginRefusedException(
        message,
        message
            + ", or it has expired; if that is not an account name, set domain, openid.claim or"
            + " certificate.name in troupe.login");
  }

  /**
   * Returns the user according to the first plug-in that accepts the credential, or throws the
   * first refusal.
   */
  private String authenticate(Request request) throws LoginRefusedException {
    Proof proof = request.proof();
    if (proof instanceof Proof.Password credential
        && (!isValidName(credential.user()) || credential.password().isEmpty())) {
      throw new LoginRefusedException(
          WRONG_CREDENTIALS, "the password is empty or the user name is invalid");
    }
    Instant now = clock.instant();
    List<LoginRefusedException> refusals = new ArrayList<>();
    for (Authentication.Check check : plugins.checks()) {
      try {
        switch (invoke(() -> check.of(proof, now))) {
          case Verdict.Proven proven when isValidName(proven.user()) -> {
            return proven.user();
          }
          case Verdict.Proven _ ->
              refusals.add(
                  new LoginRefusedException(
                      "the " + request.kind() + " does not contain a valid user name"));
          case Verdict.Refused no ->
              refusals.add(
                  new LoginRefusedException(
                      proof instanceof Proof.Password ? WRONG_CREDENTIALS : no.why(), no.why()));
          case Verdict.OtherKind _ -> {}
        }
      } catch (LoginRefusedException e) {
        refusals.add(e);
      }
    }
    throw refusals.isEmpty()
        ? new LoginRefusedException(
            "this cluster does not accept a " + request.kind() + " for logins")
        : refusals.getFirst();
  }

  private static boolean isValidName(String user) {
    return !user.isEmpty()
        && user.length() <= MAX_NAME_LENGTH
        && user.codePoints()
            .noneMatch(
                c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE);
  }

  private static <T> T invoke(PluginCall<T> plugin) throws LoginRefusedException {
    try {
      return Objects.requireNonNull(plugin.invoke());
    } catch (IOException e) {
      throw new LoginRefusedException(UNAVAILABLE, String.valueOf(e.getMessage()));
    } catch (RuntimeException | LinkageError e) {
      // Omit the message, which may quote the credential.
      String where = Arrays.stream(e.getStackTrace()).findFirst().map(at -> " at " + at).orElse("");
      throw new LoginRefusedException(
          UNAVAILABLE, "a login plug-in failed with " + e.getClass().getName() + where);
    }
  }
}

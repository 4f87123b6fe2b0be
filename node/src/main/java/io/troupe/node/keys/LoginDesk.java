package io.troupe.node.keys;

import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Pem;
import io.troupe.node.login.Authentication;
import io.troupe.node.login.Plugins;
import io.troupe.node.login.Proof;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.Verdict;
import io.troupe.sharding.security.OfficeWords;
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
 * Handles requests on the login port of a {@link Office}. A client certificate is not a cluster
 * identity here, only a credential that a plug-in may accept. Thread-safe.
 */
public final class LoginDesk {
  private static final Logger LOG = LoggerFactory.getLogger(LoginDesk.class);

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
  public static final Duration WRONG_PASSWORD_TAKES = Duration.ofSeconds(1);

  private static final String WRONG = "wrong user name or password";
  private static final String CANNOT =
      "the cluster cannot verify logins at the moment; see the node's log";
  private static final int WORDS_BEFORE_PROOF = 4;
  private static final int LONGEST_NAME = 256;
  private static final int LONGEST_LOGGED = 600;

  /** IPv6 callers are limited per /64 prefix, because one host can use all of its addresses. */
  private static final int NETWORK_BYTES = 8;

  private record Request(PublicKey key, int uid, int gid, String kind, Proof proof) {}

  private interface Question<T> {
    T ask() throws IOException;
  }

  private final Plugins plugins;
  private final Registrar registrar;
  private final InstantSource clock;
  private final Duration wrongPasswordTakes;
  private final Brake brake = new Brake();

  public LoginDesk(
      Plugins plugins, Registrar registrar, InstantSource clock, Duration wrongPasswordTakes) {
    this.plugins = plugins;
    this.registrar = registrar;
    this.clock = clock;
    this.wrongPasswordTakes = wrongPasswordTakes;
  }

  /**
   * Handles a request and returns the reply, including its status field.
   *
   * @param shown the unverified chain from the handshake; the caller has the private key of its
   *     first certificate
   * @param often receives refusals that an unauthenticated caller can trigger at any rate
   */
  List<String> answer(
      InetAddress from, List<X509Certificate> shown, List<String> words, Consumer<String> often)
      throws InterruptedException {
    long begun = System.nanoTime();
    Optional<Request> request = request(shown, words);
    if (request.isEmpty()) {
      often.accept("the login port received a request that is not a login");
      return List.of(
          OfficeWords.NO,
          "this port only accepts logins, and the request is not a supported login");
    }
    List<String> tried = tried(from, request.get().proof());
    Duration wait = brake.take(tried, clock.instant());
    if (!wait.isZero()) {
      often.accept("too many failed logins for one user or from " + from.getHostAddress());
      return List.of(
          OfficeWords.NO,
          "too many failed logins: try again in " + Math.ceilDiv(wait.toMillis(), 1000) + " s");
    }
    try {
      List<String> answer = logIn(from, request.get());
      brake.giveBack(tried);
      return answer;
    } catch (Refusal e) {
      String why = Causes.printable(String.valueOf(e.getMessage()));
      // Omit the user name, because people sometimes type their password there.
      LOG.warn(
          "from={} by={} event=login-refused cause=\"{}\"",
          from.getHostAddress(),
          request.get().kind(),
          why.substring(0, Math.min(why.length(), LONGEST_LOGGED)));
      if (e.told().equals(WRONG)) {
        TimeUnit.NANOSECONDS.sleep(wrongPasswordTakes.toNanos() - (System.nanoTime() - begun));
      }
      return List.of(OfficeWords.NO, e.told());
    }
  }

  private static Optional<Request> request(List<X509Certificate> shown, List<String> words) {
    if (words.size() <= WORDS_BEFORE_PROOF || !words.getFirst().equals(LOGIN)) {
      return Optional.empty();
    }
    List<String> said = words.subList(WORDS_BEFORE_PROOF, words.size());
    try {
      PublicKey key = OfficeWords.publicKey(words.get(1));
      int uid = Integer.parseUnsignedInt(words.get(2));
      int gid = Integer.parseUnsignedInt(words.get(3));
      return proof(shown, said)
          .filter(proof -> uid != -1 && gid != -1)
          .map(proof -> new Request(key, uid, gid, said.getFirst(), proof));
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  private static Optional<Proof> proof(List<X509Certificate> shown, List<String> said) {
    return switch (said.getFirst() + "/" + (said.size() - 1)) {
      case PASSWORD + "/2" -> Optional.of(new Proof.Password(said.get(1), said.get(2)));
      case TOKEN + "/1" -> Optional.of(new Proof.Token(said.get(1)));
      case CERTIFICATE + "/0" ->
          shown.isEmpty() ? Optional.empty() : Optional.of(new Proof.Certificate(shown));
      default -> Optional.empty();
    };
  }

  /** Returns the buckets to charge: the caller's address and, for a password, the user. */
  private static List<String> tried(InetAddress from, Proof proof) {
    String machine =
        from instanceof Inet6Address
            ? HexFormat.of().formatHex(from.getAddress(), 0, NETWORK_BYTES)
            : from.getHostAddress();
    return proof instanceof Proof.Password said
        ? List.of(machine, Logins.name(said.user()))
        : List.of(machine);
  }

  private List<String> logIn(InetAddress from, Request request) throws Refusal {
    String user = userOf(request);
    UserIds account = ask(() -> plugins.accounts().of(user)).orElseThrow(() -> noAccount(user));
    List<X509Certificate> chain =
        registrar.certify(
            user, account, request.uid(), request.gid(), request.key(), clock.instant());
    int leftOut = Math.max(0, Logins.groups(account).size() - Logins.MOST_GROUPS);
    LOG.info(
        "from={} by={} event=logged-in name={} uid={} until={}{}",
        from.getHostAddress(),
        request.kind(),
        Logins.name(user),
        Integer.toUnsignedString(account.uid()),
        chain.getFirst().getNotAfter().toInstant(),
        leftOut == 0 ? "" : " groups-left-out=" + leftOut);
    return List.of(OfficeWords.YES, Pem.of(chain), Integer.toString(leftOut));
  }

  private static Refusal noAccount(String user) {
    String message = user + " has no account in this cluster";
    return new Refusal(
        message,
        message
            + ", or it has expired; if that is not an account name, set domain, openid.claim or"
            + " certificate.name in troupe.login");
  }

  /**
   * Returns the user according to the first plug-in that accepts the credential, or throws the
   * first refusal.
   */
  private String userOf(Request request) throws Refusal {
    Proof proof = request.proof();
    if (proof instanceof Proof.Password said
        && (!isName(said.user()) || said.password().isEmpty())) {
      throw new Refusal(WRONG, "the password is empty or the user name is invalid");
    }
    Instant now = clock.instant();
    List<Refusal> refusals = new ArrayList<>();
    for (Authentication.Check check : plugins.checks()) {
      try {
        switch (ask(() -> check.of(proof, now))) {
          case Verdict.Proven proven when isName(proven.user()) -> {
            return proven.user();
          }
          case Verdict.Proven _ ->
              refusals.add(
                  new Refusal("the " + request.kind() + " does not contain a valid user name"));
          case Verdict.Refused no ->
              refusals.add(
                  new Refusal(proof instanceof Proof.Password ? WRONG : no.why(), no.why()));
          case Verdict.OtherKind _ -> {}
        }
      } catch (Refusal e) {
        refusals.add(e);
      }
    }
    throw refusals.isEmpty()
        ? new Refusal("this cluster does not accept a " + request.kind() + " for logins")
        : refusals.getFirst();
  }

  private static boolean isName(String user) {
    return !user.isEmpty()
        && user.length() <= LONGEST_NAME
        && user.codePoints()
            .noneMatch(
                c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE);
  }

  private static <T> T ask(Question<T> plugin) throws Refusal {
    try {
      return Objects.requireNonNull(plugin.ask());
    } catch (IOException e) {
      throw new Refusal(CANNOT, String.valueOf(e.getMessage()));
    } catch (RuntimeException | LinkageError e) {
      // Omit the message, which may quote the credential.
      String where = Arrays.stream(e.getStackTrace()).findFirst().map(at -> " at " + at).orElse("");
      throw new Refusal(CANNOT, "a login plug-in failed with " + e.getClass().getName() + where);
    }
  }
}

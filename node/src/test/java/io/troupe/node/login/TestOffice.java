package io.troupe.node.login;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import io.troupe.node.config.Configuration;
import io.troupe.node.keys.Authority;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Ledger;
import io.troupe.node.keys.LoginDesk;
import io.troupe.node.keys.LoginWord;
import io.troupe.node.keys.Office;
import io.troupe.node.keys.Registrar;
import io.troupe.node.keys.TestKeys;
import io.troupe.sharding.security.OfficeWords;
import io.troupe.sharding.security.Offices;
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
final class TestOffice implements AutoCloseable {
  static final String NODE = "127.0.0.1:1";
  static final VolumeId HOME = new VolumeId(UUID.randomUUID());

  final Ledger ledger;
  volatile int protocol = Protocol.NEWEST;
  volatile boolean isDiskFull;

  private final Key own;
  private final Security security;
  private final Office logins;
  private final Office office;
  private final LoginWord word;
  private volatile Instant now = Instant.now();

  TestOffice(String settings) throws IOException {
    this(Plugins.open(config(settings)), settings, new TestKeys(), Duration.ZERO);
  }

  TestOffice(Plugins plugins, String settings, TestKeys keys, Duration wrongPasswordTakes)
      throws IOException {
    Authority authority = keys.authority();
    own = authority.issue(Bearer.fresh("head", Set.of(Role.DIR)), now, Duration.ofDays(1));
    security = Security.of(Mode.TLS, own);
    ledger = new Ledger(List.of(), text -> store(), security::withdraw);
    Clerk.Members members =
        new Clerk.Members() {
          @Override
          public boolean tellAll() {
            return true;
          }

          @Override
          public int protocol() {
            return protocol;
          }
        };
    Registrar registrar =
        new Registrar(
            authority,
            ledger,
            members,
            LoginSettings.of(config(settings)),
            name -> Optional.of(HOME).filter(id -> name.equals("home")));
    logins =
        Office.forLogins(
            NODE, 0, security, new LoginDesk(plugins, registrar, () -> now, wrongPasswordTakes));
    office =
        Office.open(
            NODE,
            security,
            new Clerk(authority, ledger, members, Duration.ofDays(1), () -> now),
            logins.port());
    word = LoginWord.decode(asOperator(Clerk.INVITE_USERS).getFirst());
  }

  /** Returns a configuration with the given settings under {@code troupe.login}. */
  static Config config(String settings) {
    return Configuration.load(
        Optional.empty(),
        Map.of(),
        ConfigFactory.parseString(settings).atPath(LoginSettings.SECTION));
  }

  private void store() throws IOException {
    if (isDiskFull) {
      throw new IOException("No space left on device");
    }
  }

  LoginWord word() {
    return word;
  }

  void pass(Duration time) {
    now = now.plus(time);
  }

  List<String> asOperator(String... words) throws IOException {
    return askClerk(own, words);
  }

  List<String> askClerk(Key as, String... words) throws IOException {
    return Offices.ask(office.address(), security.trust(), Optional.of(as), words);
  }

  List<String> askDesk(Optional<Key> shown, String... words) throws IOException {
    return Offices.ask(word.office(), word.trust(), shown, words);
  }

  /** Logs in from a machine on which the user's uid and gid are {@code local}. */
  Key logIn(int local, Optional<Key> shown, String... proof) throws IOException {
    KeyPair pair = Key.pair();
    List<String> words =
        new ArrayList<>(
            List.of(LoginDesk.LOGIN, OfficeWords.of(pair.getPublic()), "" + local, "" + local));
    words.addAll(List.of(proof));
    return OfficeWords.key(pair, askDesk(shown, words.toArray(String[]::new)).getFirst());
  }

  Key byPassword(String user, String password) throws IOException {
    return logIn(500, Optional.empty(), LoginDesk.PASSWORD, user, password);
  }

  Key byToken(String token) throws IOException {
    return logIn(500, Optional.empty(), LoginDesk.TOKEN, token);
  }

  Key byCertificate(Key shown) throws IOException {
    return logIn(500, Optional.of(shown), LoginDesk.CERTIFICATE);
  }

  /** Creates a fixture with the configured authentication, which maps all users to the same ids. */
  static TestOffice forAnybody(String settings) throws IOException {
    Plugins plugins =
        new Plugins(
            Plugins.open(config(settings)).checks(),
            user -> Optional.of(new UserIds(2001, 3001, List.of())));
    return new TestOffice(plugins, settings, new TestKeys(), Duration.ZERO);
  }

  static String name(Key key) {
    return key.bearer().orElseThrow().name();
  }

  static String grant(Key key) {
    return key.bearer().flatMap(Bearer::grant).orElseThrow().words();
  }

  @Override
  public void close() {
    office.close();
    logins.close();
  }
}

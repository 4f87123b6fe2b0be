package io.troupe.node.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.access.Grant;
import io.troupe.actors.access.IdMap;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.id.FileId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.LoginDesk;
import io.troupe.node.keys.TestKeys;
import io.troupe.sharding.security.OfficeWords;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the properties of logins that do not depend on the plug-ins. */
@Timeout(120)
final class LoginKeysTest {
  private static final String RIGHT = "right";
  private static final String PUBLIC = OfficeWords.of(Key.pair().getPublic());

  private final TestKeys keys = new TestKeys();
  private volatile UserIds ids = new UserIds(2001, 3001, List.of(70, 3001, 0, 60));

  private static Verdict check(Proof proof, Instant now) {
    if (!(proof instanceof Proof.Password said)) {
      return new Verdict.OtherKind();
    }
    return said.password().equals(RIGHT)
        ? new Verdict.Proven(said.user())
        : new Verdict.Refused("no");
  }

  private TestOffice open(String settings) throws IOException {
    return open(settings, Duration.ZERO, List.of(LoginKeysTest::check));
  }

  private TestOffice open(String settings, Duration wrongTakes, List<Authentication.Check> checks)
      throws IOException {
    return new TestOffice(
        new Plugins(checks, user -> Optional.of(ids)), settings, keys, wrongTakes);
  }

  private static String id(Key key) {
    return key.bearer().orElseThrow().id();
  }

  @Test
  void aKeyMapsThePersonAndRootOfTheMachineToTheUserForTwelveHours() throws IOException {
    try (TestOffice office = open("")) {
      Key key = office.byPassword("alice", RIGHT);

      assertThat(TestOffice.grant(key))
          .isEqualTo("rw users:500:2001/0:2001 groups:500:3001/500:60/500:70/0:3001 login");
      assertThat(key.certificate().getNotAfter().toInstant())
          .isBetween(Instant.now().plusSeconds(11 * 3600), Instant.now().plusSeconds(12 * 3600));
      assertThat(
              TestOffice.grant(
                  office.logIn(0, Optional.empty(), LoginDesk.PASSWORD, "alice", RIGHT)))
          .isEqualTo("rw users:0:2001 groups:0:3001/0:60/0:70 login");
    }
  }

  @Test
  void ofTooManyGroupsTheHighestAreLeftOutAndTheKeyFitsAHandshake() throws IOException {
    ids = new UserIds(2001, -2, IntStream.range(-302, -2).boxed().toList());
    try (TestOffice office = open("")) {
      Key key =
          office.logIn(Integer.MAX_VALUE, Optional.empty(), LoginDesk.PASSWORD, "alice", RIGHT);

      IdMap gids = key.bearer().flatMap(Bearer::grant).flatMap(Grant::users).orElseThrow().gids();
      assertThat(List.of(-2, -302, -49)).allMatch(gids::reaches);
      assertThat(gids.reaches(-48)).isFalse();
      assertThatThrownBy(() -> office.askClerk(key, Clerk.LIST))
          .hasMessageContaining("requires the key of a node");
      assertThat(
              office.askDesk(
                  Optional.empty(),
                  LoginDesk.LOGIN,
                  PUBLIC,
                  "1",
                  "1",
                  LoginDesk.PASSWORD,
                  "alice",
                  RIGHT))
          .endsWith("46");
    }
  }

  @Test
  void nobodyBecomesRootOrAUserOfTheSystem() throws IOException {
    try (TestOffice office = open("lowest-uid = 500")) {
      for (int[] barred :
          new int[][] {{0, 100}, {499, 100}, {65_534, 100}, {-1, 100}, {500, 0}, {500, -1}}) {
        ids = new UserIds(barred[0], barred[1], List.of());
        assertThatThrownBy(() -> office.byPassword("alice", RIGHT))
            .hasMessageMatching("alice has (the )?(uid|primary group) .*");
      }
      ids = new UserIds(500, 100, List.of());
      assertThat(TestOffice.grant(office.byPassword("alice", RIGHT))).contains("users:500/0:500");
    }
  }

  @Test
  void aSettingKeepsKeysToOneVolume() throws IOException {
    try (TestOffice home = open("volume = home");
        TestOffice none = open("volume = gone")) {
      assertThat(TestOffice.grant(home.byPassword("alice", RIGHT)))
          .startsWith("rw volume:" + TestOffice.HOME + ":" + FileId.ROOT_INODE + ":home ");
      assertThatThrownBy(() -> none.byPassword("alice", RIGHT))
          .hasMessageContaining("gone, which does not exist");
    }
  }

  @Test
  void aKeyIsNotRenewed() throws IOException {
    try (TestOffice office = open("")) {
      Key key = office.byPassword("alice", RIGHT);

      assertThatThrownBy(() -> office.askClerk(key, OfficeWords.RENEW, PUBLIC))
          .hasMessageContaining("cannot be renewed");
    }
  }

  @Test
  void aUserIsNotedOnceAndAWithdrawalMeetsAllKeysUpToThenAtAllOffices() throws IOException {
    try (TestOffice office = open("");
        TestOffice other = open("")) {
      Key first = office.byPassword("alice", RIGHT);
      Key second = office.logIn(777, Optional.empty(), LoginDesk.PASSWORD, "alice", RIGHT);
      Key elsewhere = other.byPassword("alice", RIGHT);
      assertThat(office.ledger.lines()).hasSize(1);
      Key bob = office.byPassword("bob", RIGHT);

      office.asOperator(Clerk.WITHDRAW, "user.alice");
      Key later = office.byPassword("alice", RIGHT);

      for (Key out : List.of(first, second, elsewhere)) {
        assertThatThrownBy(() -> office.askClerk(out, Clerk.LIST))
            .hasMessageContaining("no reply from the certificate authority");
      }
      for (Key in : List.of(bob, later)) {
        assertThatThrownBy(() -> office.askClerk(in, Clerk.LIST))
            .hasMessageContaining("requires the key of a node");
      }
      assertThat(id(office.byPassword("alice", RIGHT))).isEqualTo(id(later));
      assertThat(office.ledger.lines()).hasSize(4);
    }
  }

  @Test
  void noTwoUsersNorAMachineHaveOneName() throws IOException {
    List<String> users =
        List.of(
            "a_b",
            "a@b",
            "a b",
            "A_b",
            ".a_b",
            "ä,OU=dir",
            "x".repeat(59),
            "x".repeat(60),
            "x".repeat(256));
    try (TestOffice office = open("")) {
      Set<String> names = new HashSet<>();
      for (String user : users) {
        names.add(TestOffice.name(office.byPassword(user, RIGHT)));
      }
      office.ledger.issued(Bearer.fresh("user.old", Set.of()));

      assertThat(names).hasSameSizeAs(users).contains("user.a_b");
      assertThatThrownBy(() -> office.asOperator(Clerk.CREATE, "user.carol", PUBLIC))
          .hasMessageContaining("reserved for logins");
      assertThatThrownBy(() -> office.byPassword("old", RIGHT))
          .hasMessageContaining("a client machine has a key named user.old");
    }
  }

  @Test
  void issuesNoKeyThatNodesWouldTrustInAllOrThatItCannotNote() throws IOException {
    try (TestOffice office = open("")) {
      office.protocol = Protocol.GRANTS - 1;
      assertThatThrownBy(() -> office.byPassword("alice", RIGHT))
          .hasMessageContaining("earlier version");

      office.protocol = Protocol.GRANTS;
      office.isDiskFull = true;
      assertThatThrownBy(() -> office.byPassword("alice", RIGHT))
          .hasMessageContaining("cannot record the key");
    }
  }

  @Test
  void afterTenFailuresThereIsOneTryInTenSecondsWhateverSucceedsBetween() throws IOException {
    try (TestOffice office = open("")) {
      for (int i = 0; i < 10; i++) {
        office.byPassword("bob", RIGHT);
        assertThatThrownBy(() -> office.byPassword("alice", "guess"))
            .hasMessageContaining("wrong user name or password");
      }

      assertThatThrownBy(() -> office.byPassword("alice", RIGHT))
          .hasMessageEndingWith("try again in 10 s");
      assertThatThrownBy(() -> office.byPassword("carol", "guess"))
          .hasMessageEndingWith("try again in 10 s");
      office.pass(Duration.ofSeconds(10));
      assertThat(TestOffice.name(office.byPassword("alice", RIGHT))).isEqualTo("user.alice");
    }
  }

  @Test
  void aWrongPasswordIsNotToldAtOnce() throws IOException {
    try (TestOffice office = open("", Duration.ofMillis(300), List.of(LoginKeysTest::check))) {
      long begun = System.nanoTime();

      assertThatThrownBy(() -> office.byPassword("alice", "guess"))
          .hasMessageContaining("wrong user name or password");

      assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofMillis(300));
    }
  }

  @Test
  void aPluginThatFailsLeavesItToTheNext() throws IOException {
    Authentication.Check broken =
        (proof, now) -> {
          throw new IllegalStateException();
        };
    try (TestOffice office = open("", Duration.ZERO, List.of(broken, LoginKeysTest::check))) {
      assertThat(TestOffice.name(office.byPassword("alice", RIGHT))).isEqualTo("user.alice");
      assertThatThrownBy(() -> office.byPassword("alice", "guess"))
          .hasMessageContaining("cannot verify logins");
    }
  }

  @Test
  void refusesWhatIsNoLogin() throws IOException {
    try (TestOffice office = open("")) {
      for (String words :
          List.of(
              "login",
              "login ? 1 1 token t",
              "login K x 1 token t",
              "login K 1 4294967295 token t",
              "login K 1 1 token",
              "login K 1 1 other")) {
        String[] said =
            Stream.of(words.split(" ", -1))
                .map(w -> w.equals("K") ? PUBLIC : w)
                .toArray(String[]::new);
        assertThatThrownBy(() -> office.askDesk(Optional.empty(), said))
            .hasMessageContaining("only accepts logins");
      }
      assertThatThrownBy(() -> office.byToken("t"))
          .hasMessage("this cluster does not accept a token for logins");
    }
  }
}

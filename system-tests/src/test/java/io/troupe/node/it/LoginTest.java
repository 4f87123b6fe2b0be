package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.ClientCalls.writesAndReads;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.FsException;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.login.FakeOpenIdProvider;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a login with real processes, from the login string to the expiry and revocation of the key.
 */
@Timeout(600)
@LongTest
final class LoginTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** Every Linux has this user, with a uid and a group other than root's. */
  private static final String USER = "daemon";

  @TempDir Path dir;

  /** Logs in and returns the path of the key. */
  private static Path logIn(SecuredClusterFixture cluster, String words) throws IOException {
    try (TroupeProcess login = cluster.startAsOtherUser("Logged in as user." + USER, words)) {
      return Path.of(login.readyLine().replaceFirst(".* is in (\\S+): .*", "$1"));
    }
  }

  @Test
  void loginKeyActsAsItsUserUntilExpiredOrRevoked() throws Exception {
    try (FakeOpenIdProvider provider = new FakeOpenIdProvider();
        SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      Path settings =
          Files.writeString(
              dir.resolve("login.conf"),
              "troupe.login { %s port = 0, lowest-uid = 1, lifetime = 30s }"
                  .formatted(provider.settings()));
      TroupeProcess head =
          cluster.startHead(TEST_JVM, "is running", "-Dtroupe.security=tls --config " + settings);
      cluster.node("osd", "--port 0 --join " + cluster.invite("osd"));
      cluster.runCommand("volume home", "mkvol home --mode 1777");
      String token = provider.token(USER);
      String login =
          "login %s --token %s"
              .formatted(
                  cluster.runCommand("troupe-login1.", "invite --users"),
                  Files.writeString(dir.resolve("token"), token));

      try (TroupeClient operator = cluster.connect(cluster.createClient("operator"));
          TroupeClient person = cluster.connect(logIn(cluster, login))) {
        TroupeVolume home = get(person.openVolume("home"));
        writesAndReads(home, "/first");
        assertThat(get(get(operator.openVolume("home")).stat("/first")).uid())
            .hasToString(ShellRunner.run(dir, "id -u " + USER).strip());
        cluster.startAsOtherUser("home", "lsvol --node " + cluster.head()).close();

        TestConditionPoller.holds(
            "its connection ends",
            LIMIT,
            () -> head.output().contains("the key of client user.daemon has expired"));
        assertThatThrownBy(() -> get(home.create("/late"))).hasCauseInstanceOf(FsException.class);
        logIn(cluster, login);
        TestConditionPoller.holds(
            "it goes on with the next key", LIMIT, () -> writesAndReads(home, "/second"));

        cluster.runCommand("is revoked", "key revoke user." + USER);
        TestConditionPoller.holds(
            "its key is revoked",
            LIMIT,
            () -> head.output().contains("the key of client user.daemon was revoked"));
        assertThatThrownBy(() -> get(home.create("/out"))).hasCauseInstanceOf(FsException.class);
        logIn(cluster, login);
        TestConditionPoller.holds(
            "it goes on with another id", LIMIT, () -> writesAndReads(home, "/third"));
      }
      assertThat(head.output()).doesNotContain("\tat ", token);
    }
  }
}

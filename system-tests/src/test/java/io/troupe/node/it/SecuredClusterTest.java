package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.ClientCalls.writesAndReads;
import static io.troupe.node.it.MultiTenantClusterFixture.assertLoggedOnce;
import static io.troupe.node.it.NodeLaunchMode.OWN_PROCESS;
import static io.troupe.node.it.NodeLaunchMode.TEST_JVM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.ClusterKeyFixture;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests issuing, renewing, revoking and rejecting keys, with real processes. */
@Timeout(600)
@StartsEarly
final class SecuredClusterTest {
  private static final String TLS = "-Dtroupe.security=tls";
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir Path dir;

  @Test
  void admitsInvitedNodesAndClientsUntilRevoked() throws IOException {
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      TroupeProcess head = cluster.startHead(TEST_JVM, "is running", TLS);
      String token = cluster.invite("osd");
      assertThat(cluster.node("osd", "--port 0 --join " + token).readyLine()).contains("roles osd");
      cluster.runCommand("volume home", "mkvol home");

      try (TroupeClient laptop = cluster.connect(cluster.createClient("laptop"))) {
        TroupeVolume home = get(laptop.openVolume("home"));
        writesAndReads(home, "/before");

        cluster.runCommand("is withdrawn", "key withdraw laptop");

        assertThatThrownBy(() -> get(home.create("/after"))).hasCauseInstanceOf(FsException.class);
      }
      assertLoggedOnce(head, "the key of client laptop was revoked");
      assertThat(
              cluster
                  .startAsOtherUser(
                      "troupe: ",
                      "node --port 0 --data %s --join %s".formatted(dir.resolve("late"), token))
                  .output())
          .isEqualTo(
              "troupe: cannot join: the token was already used or has expired; create"
                  + " another with troupe invite");
      assertThat(
              cluster.startAsOtherUser("troupe: ", "status --node " + cluster.head()).readyLine())
          .contains("refuses connections without a key; create a key with troupe client create");
      assertLoggedOnce(head, "a process without a key has tried to connect");
    }
  }

  @Test
  @LongTest
  void reportsRefusalReasonOnBothSides() throws IOException {
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      TroupeProcess head = cluster.startHead(OWN_PROCESS, "is running", TLS);
      Path revoked = cluster.createClient("gone");
      cluster.runCommand("is withdrawn", "key withdraw gone");
      head.kill();
      head = cluster.startHead(TEST_JVM, "is running", ""); // having a key implies TLS
      CertificateAuthority authority =
          new CertificateAuthority(new TlsKeyFile(dir.resolve("head/authority.pem")).read());
      Path old = dir.resolve("old.pem");
      new TlsKeyFile(old)
          .write(
              authority.issue(
                  CertificateSubject.withNewId("old", Set.of()),
                  Instant.now().minusSeconds(100),
                  Duration.ofSeconds(50)));
      Path foreign = dir.resolve("foreign.pem");
      new TlsKeyFile(foreign).write(new ClusterKeyFixture().client("stranger"));
      Path ours =
          Files.writeString(
              dir.resolve("ours.pem"), PemCodec.of(authority.tlsCredentials().chain()));
      String status = "status --node " + cluster.head() + " --key ";

      assertThat(cluster.startAsOtherUser("troupe: ", status + revoked).readyLine())
          .contains("was revoked");
      assertThat(cluster.startAsOtherUser("troupe: ", status + old).readyLine())
          .contains("has expired at");
      assertThat(cluster.startAsOtherUser("troupe: ", status + foreign).readyLine())
          .contains("belongs to another cluster");
      assertThat(
              cluster
                  .startAsOtherUser(
                      "troupe: ", status + foreign + " -Dtroupe.tls.authorities=" + ours)
                  .readyLine())
          .contains("the key of this process is refused");
      assertThat(
              cluster
                  .startAsOtherUser(
                      "troupe: ",
                      "node --roles osd --port 0 --data %s --seed %s -Dtroupe.node.join-timeout=5s"
                          .formatted(dir.resolve("osd"), cluster.head()))
                  .readyLine())
          .contains("requires a key; start this node with --join");

      assertLoggedOnce(head, "the key of client gone was revoked");
      assertLoggedOnce(head, "the key of client stranger belongs to another cluster");
      assertLoggedOnce(head, "a process without a key has tried to connect");
    }
  }

  @Test
  @LongTest
  void keysAreRenewedWithoutTheFirstNode() throws Exception {
    String all = " -Dtroupe.directory.replicas=3 -Dtroupe.tls.lifetime=60s";
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      TroupeProcess head = cluster.startHead(OWN_PROCESS, "event=office-open", TLS + all);
      cluster.start(
          "event=office-open",
          "node --port 0 --data %s --join %s %s"
              .formatted(dir.resolve("b"), cluster.invite("dir,mrc"), all));
      cluster.node("c", "--port 0 --join " + cluster.invite("dir,mrc") + all);
      cluster.node("osd", "--port 0 --join " + cluster.invite("osd"));
      cluster.runCommand("volume home", "mkvol home --metadata-replicas 3");
      Path key = cluster.createClient("laptop");
      try (TroupeClient laptop = cluster.connect(key)) {
        TroupeVolume home = get(laptop.openVolume("home"));
        writesAndReads(home, "/before");

        head.kill();

        Instant killed = Instant.now();
        for (Path file : List.of(key, dir.resolve("osd/key.pem"), dir.resolve("b/key.pem"))) {
          TestConditionPoller.holds(
              file + " is renewed",
              LIMIT,
              () ->
                  new TlsKeyFile(file)
                      .read()
                      .certificate()
                      .getNotAfter()
                      .toInstant()
                      .isAfter(killed.plusSeconds(65)));
        }
        writesAndReads(home, "/after");
      }
    }
  }

  @Test
  @LongTest
  void aNodeRestartsAfterItsTokenFileIsDeleted() throws IOException {
    try (SecuredClusterFixture cluster = new SecuredClusterFixture(dir)) {
      cluster.startHead(TEST_JVM, "is running", TLS);
      Path token = Files.writeString(dir.resolve("token"), cluster.invite("osd"));
      cluster.node("osd", "--port 0 --join @" + token).terminate();

      Files.delete(token);

      assertThat(cluster.node("osd", "--port 0 --join @" + token).readyLine())
          .contains("roles osd");
    }
  }
}

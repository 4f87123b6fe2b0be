package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.KeyFile;
import io.troupe.actors.security.Mode;
import io.troupe.actors.security.Security;
import io.troupe.node.config.Configuration;
import io.troupe.node.keys.Authority;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Ledger;
import io.troupe.node.keys.Office;
import io.troupe.sharding.security.LocalNodes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a new node with seeds but no token. A CA server stands in for a secured seed, because both
 * present a certificate.
 */
@Timeout(120)
final class SeedsTest {
  private static final Duration LIFETIME = Duration.ofDays(1);

  private final NodeId node = new NodeId(UUID.randomUUID());
  private final Authority authority = Authority.found(Instant.now());
  private final List<AutoCloseable> running = new ArrayList<>();
  private String joinTimeout = "1m";

  @TempDir Path data;
  @TempDir Path home;

  @AfterEach
  void end() {
    CloseHelper.quietCloseAll(running);
  }

  private Config config() {
    return Configuration.load(
        Optional.empty(),
        Map.of("troupe.tls.local-nodes", home.toString(), "troupe.node.join-timeout", joinTimeout),
        ConfigFactory.empty());
  }

  private Enrolment of(Set<Role> roles, String... seeds) {
    return new Enrolment(new NodeOptions(roles, data, List.of(seeds), config()), data, node);
  }

  private Key closedWith(Set<Role> roles, String... seeds) throws IOException {
    Enrolment enrolment = of(roles, seeds);
    assertThat(enrolment.mode()).isEqualTo(Mode.TLS);
    return enrolment.key();
  }

  private record Closed(String address, Key key) {}

  private Closed closed(Authority by, Role role) throws IOException {
    Key key = by.issue(Bearer.fresh("seed", Set.of(role)), Instant.now(), LIFETIME);
    Ledger ledger = new Ledger(List.of(), text -> {}, bearer -> {});
    Clerk clerk = new Clerk(by, ledger, () -> true, LIFETIME, InstantSource.system());
    Office office = Office.open("127.0.0.1:0", Security.of(Mode.TLS, key), clerk);
    running.add(office);
    return new Closed(office.address(), key);
  }

  /** Registers a seed as a node that this user runs locally. */
  private String own(Closed seed) throws IOException {
    KeyFile file = new KeyFile(home.resolve(UUID.randomUUID() + ".pem"));
    file.write(seed.key());
    Files.writeString(
        LocalNodes.file(config(), seed.address()), LocalNodes.text(Mode.TLS, file, seed.address()));
    return seed.address();
  }

  private ServerSocket listener() throws IOException {
    ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    running.add(server);
    return server;
  }

  /** Starts a server that closes TLS connections, as an unauthenticated node does. */
  private String open() throws IOException {
    ServerSocket server = listener();
    Thread.ofVirtual()
        .start(
            new FutureTask<>(
                () -> {
                  while (!server.isClosed()) {
                    server.accept().close();
                  }
                  return true;
                }));
    return "127.0.0.1:" + server.getLocalPort();
  }

  private String nobody() throws IOException {
    try (ServerSocket server = listener()) {
      return "127.0.0.1:" + server.getLocalPort();
    }
  }

  @Test
  void invitesItselfForItsRolesAlone() throws IOException {
    Key key = closedWith(Set.of(Role.OSD), nobody(), own(closed(authority, Role.DIR)));

    assertThat(key.authorities()).isEqualTo(authority.key().authorities());
    assertThat(key.bearer().orElseThrow().roles()).containsExactly(Role.OSD);
    assertThat(data.resolve(Enrolment.AUTHORITY)).doesNotExist();
  }

  @Test
  void andAgainWhenItGetsAnotherRole() throws IOException {
    String seed = own(closed(authority, Role.DIR));
    Key was = closedWith(Set.of(Role.OSD), seed);

    assertThat(closedWith(Set.of(Role.OSD), seed)).isEqualTo(was);
    assertThat(closedWith(Set.of(Role.OSD, Role.MRC), seed).bearer().orElseThrow().roles())
        .contains(Role.MRC);
  }

  @Test
  void waitsForTheOfficeOfASeedThatStarts() throws Exception {
    Closed seed = closed(authority, Role.DIR);
    FutureTask<Key> key = new FutureTask<>(() -> closedWith(Set.of(Role.OSD), seed.address()));
    Thread.ofVirtual().start(key);
    assertThatThrownBy(() -> key.get(500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    own(seed);

    assertThat(key.get().authorities()).isEqualTo(authority.key().authorities());
  }

  @Test
  void asksAnotherNodeOfTheSameClusterWhereTheSeedHasNoOffice() throws IOException {
    own(closed(authority, Role.DIR));
    own(closed(Authority.found(Instant.now()), Role.DIR));

    Key key = closedWith(Set.of(Role.OSD), closed(authority, Role.MRC).address());

    assertThat(key.authorities()).isEqualTo(authority.key().authorities());
  }

  @Test
  void dropsTheAuthorityOfAFirstStartThatBrokeOff() throws IOException {
    closedWith(Set.of(Role.DIR));

    Key key = closedWith(Set.of(Role.DIR), own(closed(authority, Role.DIR)));

    assertThat(key.authorities()).isEqualTo(authority.key().authorities());
  }

  @Test
  void isOpenWhereItsSeedIs() throws IOException {
    assertThat(of(Set.of(Role.OSD), nobody(), open()).mode()).isEqualTo(Mode.NONE);
  }

  @Test
  void theFirstSeedWaitsForNobodyButJoinsWhoIsClosed() throws IOException {
    String self = "127.0.0.1:2551";
    assertThat(of(Set.of(Role.DIR), self, nobody()).mode()).isEqualTo(Mode.NONE);

    Key key = closedWith(Set.of(Role.DIR), self, own(closed(authority, Role.DIR)));

    assertThat(key.authorities()).isEqualTo(authority.key().authorities());
  }

  @Test
  void theFirstSeedBeginsNothingWhileAnotherStandsStill() throws IOException {
    joinTimeout = "1ms";
    String still = "127.0.0.1:" + listener().getLocalPort();

    assertThatThrownBy(() -> of(Set.of(Role.DIR), "127.0.0.1:2551", still).mode())
        .hasMessageContaining("or hangs");
  }

  @Test
  void nobodyTakesAKeyThatAnotherUserHasPutThere() throws IOException {
    assumeTrue(Files.getAttribute(home, "unix:uid").equals(0), "root alone gives files away");
    List<String> seed = List.of(own(closed(authority, Role.DIR)));
    Path pointedTo = KeyFile.of(LocalNodes.complete(config(), seed)).orElseThrow().path();
    Path planted = data.resolve(Enrolment.AUTHORITY);
    new KeyFile(planted).write(authority.key());

    Files.setAttribute(pointedTo, "unix:uid", 4711);
    Files.setAttribute(planted, "unix:uid", 4711);

    assertThat(KeyFile.of(LocalNodes.complete(config(), seed))).isEmpty();
    assertThatThrownBy(() -> closedWith(Set.of(Role.DIR)))
        .hasMessageContaining("belongs to another user");
  }

  @Test
  void decidesNothingWhereItIsNotLetIn() throws IOException {
    joinTimeout = "1ms";
    Closed seed = closed(authority, Role.DIR);

    assertThatThrownBy(() -> of(Set.of(Role.OSD), nobody()).mode())
        .hasMessageContaining("(no process listens there)");
    assertThatThrownBy(() -> of(Set.of(Role.OSD), seed.address()).mode())
        .hasMessageContainingAll(seed.address(), "--join", "troupe.security = none");
    assertThat(closedWith(Set.of(Role.OSD), own(seed)).bearer()).isPresent();
  }

  @Test
  void programsFindTheKeyByAnyNameButNotWhereTheNodeIsGone() throws IOException {
    String other = own(closed(authority, Role.DIR)).replace("127.0.0.1", "localhost");
    assertThat(KeyFile.of(LocalNodes.complete(config(), List.of(other)))).isPresent();

    end();

    assertThat(KeyFile.of(LocalNodes.complete(config(), List.of(other)))).isEmpty();
  }
}

package io.troupe.node.authorization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** A key that knows the id or the actor of another client's session cannot use that session. */
final class SessionOwnershipTest {
  private static final ActorTestKit KIT =
      ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));
  private static final UUID ID = new UUID(7, 7);

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  private static CertificateSubject key(String name) {
    return CertificateSubject.newUntrustedClient(name, ClientKeyPermissions.parse("ro"));
  }

  private static <T> ActorRef<T> nobody() {
    return KIT.system().ignoreRef();
  }

  private static VolumeCommand authorized(String name, VolumeCommand command) {
    AuthorizedInodeLookup authorizedInodeLookup =
        new AuthorizedInodeLookup(
            key(name),
            new VolumeId(new UUID(1, 1)),
            (file, entry) -> AsyncResultCombinators.failed(Errno.ENOENT, ""),
            new SearchPermissionCache(() -> 0),
            false,
            0);
    return new RequestAuthorizer(authorizedInodeLookup)
        .authorize(command)
        .toCompletableFuture()
        .join()
        .orThrow();
  }

  private static UUID renewed(String name, UUID id) {
    var sent =
        new VolumeCommand.RenewSession(
            id, nobody(), Optional.empty(), List.of(), 0, nobody(), 0, "");
    return ((VolumeCommand.RenewSession) authorized(name, sent)).id();
  }

  private static String ended(String name, String session) {
    var sent = new VolumeCommand.EndSession(session, nobody());
    return ((VolumeCommand.EndSession) authorized(name, sent)).session();
  }

  @Test
  void onlyAKeyOfTheSameNameRenewsOrEndsASession() {
    UUID stored = renewed("alice", ID);

    assertThat(renewed("alice", ID)).isEqualTo(stored);
    assertThat(ended("alice", ID.toString())).isEqualTo(stored.toString());
    for (UUID known : List.of(ID, stored)) {
      assertThat(renewed("bob", known)).isNotIn(ID, stored);
      assertThat(ended("bob", known.toString())).isNotIn(ID.toString(), stored.toString());
    }
  }

  @Test
  void anOlderClientStillEndsItsSessionByTheNameOfItsActor() {
    assertThat(ended("alice", "session-" + ID)).isEqualTo("session-" + ID);
  }

  @Test
  void theActorOfASilentClientStillBelongsToItsKey() {
    AtomicLong nanos = new AtomicLong();
    SessionProxyRegistry sessions = new SessionProxyRegistry(KIT.system(), nanos::get);
    CertificateSubject alice = key("alice");
    String address = "/system/session-" + ID;
    ActorRef<?> actor = sessions.resolve(address, alice, news -> {});
    for (int i = 0; i < 60; i++) {
      nanos.addAndGet(SessionProxyRegistry.TICK.toNanos());
      sessions.tick();
    }

    assertThat(sessions.hasEnded(actor)).isTrue();
    assertThat((Object) sessions.resolve(address, alice, news -> {})).isSameAs(actor);
    assertThatThrownBy(() -> sessions.resolve(address, key("bob"), news -> {}))
        .hasMessageContaining("another client");
  }
}

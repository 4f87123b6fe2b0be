package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.transport.ObjectStreamClient;
import io.troupe.transport.ObjectStreamServer;
import io.troupe.transport.ObjectStreamSettings;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that an OSD can tell the untrusted clients in its own process from the trusted ones. */
@Timeout(60)
final class InProcessLinkAccessTest {
  private static final ClusterKeyFixture KEYS = new ClusterKeyFixture();

  private record Call(Optional<CertificateSubject> client, Thread thread) {}

  private static ObjectStreamSettings settings(TlsContext tls) {
    return ObjectStreamSettings.of(
        ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.empty())
            .getConfig("troupe.stream"),
        tls);
  }

  private static Result<ObjectIoResult> read(ObjectStreamClient client, ObjectStreamServer server) {
    FileId file = new FileId(new VolumeId(new UUID(1, 2)), 77);
    ObjectRequest request =
        ObjectRequest.of(
            ObjectRequest.Kind.READ, ObjectTarget.live(file, 0, 1), new ObjectExtent(0, 0, 1));
    return client
        .transfer(server.endpoint(), request, MemorySegment.ofArray(new byte[1]))
        .toCompletableFuture()
        .join();
  }

  @Test
  void theOsdSeesTheKeyOfEachRequestUntilItIsRevokedAndReplaced() {
    CertificateSubject subject =
        CertificateSubject.newUntrustedClient("s3-alice", ClientKeyPermissions.ALL);
    TlsContext untrusted =
        TlsContext.of(
            SecurityMode.TLS, KEYS.authority().issue(subject, Instant.now(), Duration.ofDays(1)));
    TlsContext node = KEYS.security(SecurityMode.TLS);
    List<Call> calls = new CopyOnWriteArrayList<>();
    try (ObjectStreamServer server =
            ObjectStreamServer.start(
                settings(node),
                "127.0.0.1",
                (_, _, responder) -> {
                  calls.add(new Call(responder.untrustedClient(), Thread.currentThread()));
                  responder.ok(MemorySegment.ofArray(new byte[1]), 1);
                });
        ObjectStreamClient alice = ObjectStreamClient.startWithInProcessLinks(settings(untrusted));
        ObjectStreamClient own = ObjectStreamClient.startWithInProcessLinks(settings(node))) {
      read(alice, server).orThrow();
      node.revoke(subject);
      read(own, server).orThrow();

      assertThat(read(alice, server))
          .isInstanceOfSatisfying(
              Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EACCES));
      assertThat(calls)
          .containsExactly(
              new Call(Optional.of(subject), Thread.currentThread()),
              new Call(Optional.empty(), Thread.currentThread()));

      CertificateSubject next =
          CertificateSubject.newUntrustedClient("s3-alice", ClientKeyPermissions.ALL);
      untrusted.replaceKey(KEYS.authority().issue(next, Instant.now(), Duration.ofDays(1)));
      TestConditionPoller.holds(
          "the new key works",
          Duration.ofSeconds(30),
          () -> read(alice, server) instanceof Result.Ok<?>);
      assertThat(calls.getLast().client()).contains(next);
    }
  }
}

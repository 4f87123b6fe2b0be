package io.troupe.node.authorization;

import static io.troupe.node.authorization.AuthorizationFixture.VOLUME;
import static io.troupe.node.authorization.AuthorizationFixture.nobody;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.node.relay.ClientRequestDispatcher;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.security.CapabilitySigner;
import java.util.Map;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a node whose view lacks the volume, with a key that needs no check of file permissions. */
final class UntrustedConnectionHandlerTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              "pekko.actor.provider = cluster, pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }"));
  private final TestProbe<ShardingEnvelope<ReplicaCommand>> osd = kit.createTestProbe();
  private final TestProbe<Object> client = kit.createTestProbe();
  private final ClientRequestDispatcher.ConnectionHandler handler =
      ClientConnectionHandlerFactory.start(
              kit.system(),
              Entities.over(kit.system(), SELF, Map.of(ShardedEntityTypes.REPLICA, osd.ref())),
              CapabilitySigner.start(kit.system(), SELF))
          .ofUntrusted(
              CertificateSubject.newUntrustedClient("pc", ClientKeyPermissions.parse("ro")),
              event -> {});

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void send(ReplicaCommand command) {
    handler.handle(
        new ClientRequestEnvelope.ToReplica(OsdId.of(SELF), new FileId(VOLUME, 2), command),
        client.ref());
  }

  @Test
  void aLayoutRequestIsRefusedWhileTheVolumesPolicyIsUnknownButASyncIsNot() {
    ReplicaCommand sync = new ReplicaCommand.Sync(false, nobody());

    send(new ReplicaCommand.Describe(nobody()));
    send(sync);

    assertThat(osd.receiveMessage().message()).isEqualTo(sync);
    assertThat(client.expectMessageClass(Result.Failed.class).errno()).isEqualTo(Errno.ETIMEDOUT);
  }
}

package io.troupe.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.gateway.NodeRegistrationFixtures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetryingVolumeCreatorTest {
  private static final VolumePolicy POLICY =
      new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);

  private static ClusterView cluster(int nodes, int hosts, int online, int protocol) {
    List<RegisteredNode> services = new ArrayList<>();
    for (int n = 0; n < nodes; n++) {
      var service =
          NodeRegistrationFixtures.create(
              new NodeId(new UUID(0, n)),
              List.of(Role.MRC, Role.OSD),
              "h" + (n % hosts) + ":" + n,
              Optional.empty(),
              1,
              1);
      services.add(new RegisteredNode(service, n < online, 0, 0, false, false, 0, false));
    }
    return new ClusterView(
        ViewVersion.NONE, services, List.of(), Optional.empty(), protocol, List.of());
  }

  @ParameterizedTest
  @CsvSource({
    "3, 5, 0, '', 3, 3",
    "3, 2, 0, '', 3, 3",
    "2, 5, 0, '', 1, 1",
    "3, 5, 1, '', 1, 1",
    "3, 5, 0, replicas=1, 1, 1",
    "3, 5, 0, metadata-replicas=1, 3, 1",
    "1, 5, 3, replicas=1, 3, 3",
    "1, 2, 3, '', 3, 1",
    "1, 0, 3, '', 3, 1",
    "1, 3, 2, '', 2, 3",
    "1, 2, 2, '', 2, 1",
    "1, 4, 5, '', 5, 3"
  })
  void threeHostsGetThreeReplicasByDefault(
      int hosts, int online, int chosen, String setting, int data, int metadata) {
    var defaults =
        DefaultReplicaCounts.of(
            ClientConfigLoader.complete(
                ConfigFactory.parseString(setting).atPath("troupe.volume")));
    VolumePolicy policy =
        (chosen == 0 ? POLICY : POLICY.withReplicas(chosen)).with(MetadataDurability.ALWAYS);
    ClusterView view = cluster(5, hosts, online, ProtocolVersions.NEWEST);

    assertThat(defaults.dataReplicas(policy, view)).isEqualTo(data);
    assertThat(defaults.metadataReplicas(policy, view)).isEqualTo(metadata);
  }

  @Test
  void namesABadSetting() {
    assertThatThrownBy(
            () -> DefaultReplicaCounts.of(ConfigFactory.parseString("troupe.volume.replicas=many")))
        .hasMessageContaining("troupe.volume.replicas must be auto or 1 to 7");
  }

  /** The ids of the requests, which get these answers in turn. */
  private static List<Long> requests(int protocol, Errno... answers) {
    List<Long> ids = new CopyOnWriteArrayList<>();
    var unused =
        new RetryingVolumeCreator(
                () -> CompletableFuture.completedFuture(cluster(1, 1, 1, protocol)),
                (view, id) -> {
                  ids.add(id);
                  return CompletableFuture.completedFuture(Result.failed(answers[ids.size() - 1]));
                },
                System::nanoTime)
            .run()
            .toCompletableFuture()
            .join();
    return ids;
  }

  @Test
  void repeatsOneRequestUntilTheAnswerIsFinal() {
    List<Long> ids = requests(ProtocolVersions.NEWEST, Errno.EIO, Errno.EAGAIN, Errno.EEXIST);

    assertThat(ids).hasSize(3).containsOnly(ids.getFirst()).doesNotContain(0L);
  }

  @Test
  void saysThatAnUnansweredRequestMayHaveSucceeded() {
    AtomicLong nanos = new AtomicLong();
    Result<RegisteredVolume> unanswered = Result.failed(Errno.EIO, "no answer");
    Result<RegisteredVolume> expected =
        Result.failed(Errno.EIO, "no answer; the volume may still be created: see troupe lsvol");
    var creator =
        new RetryingVolumeCreator(
            () -> CompletableFuture.completedFuture(cluster(1, 1, 1, ProtocolVersions.NEWEST)),
            (view, id) -> {
              nanos.set(Duration.ofMinutes(1).toNanos()); // past the deadline
              return CompletableFuture.completedFuture(unanswered);
            },
            nanos::get);

    Result<RegisteredVolume> result = creator.run().toCompletableFuture().join();

    assertThat(result).isEqualTo(expected);
  }

  @Test
  void asksAnOlderDirOnlyOnce() {
    assertThat(requests(ProtocolVersions.RELEASE_0_2, Errno.EIO)).hasSize(1);
  }
}

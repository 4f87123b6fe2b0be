package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two replicas and a witness on three OSDs. */
@LongTest
final class TwoReplicasTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int FILES = 12;

  /** Too large to be stored in the index, which a witness has too. */
  private static final int FILE_BYTES = 256 << 10;

  @TempDir Path dir;
  private final List<TroupeFile> files = new ArrayList<>();

  @Test
  void eitherReplicaCanBeLostAndAStaleOneReturnsNoWrongData() throws Exception {
    try (OsdClusterFixture cluster =
        new OsdClusterFixture(dir, "-Dtroupe.directory.balance-interval=0")) {
      TroupeProcess first = cluster.osd(NodeLaunchMode.OWN_PROCESS, 0);
      TroupeProcess second = cluster.osd(NodeLaunchMode.OWN_PROCESS, 1);
      cluster.runCommand("start a third node", "mkvol", "early", "--replicas", "2");
      TroupeProcess third = cluster.osd(NodeLaunchMode.TEST_JVM, 2);
      cluster.runCommand("volume v", "mkvol", "v", "--replicas", "1");
      try (TroupeClient troupe = cluster.connect()) {
        TroupeVolume volume = get(troupe.openVolume("v"));
        get(volume.setNewFileReplicas("/", 2));
        assertThat(cluster.runCommand("replicas", "lsvol", "--json"))
            .doesNotContainPattern("\"replicas\": ?1");
        awaitHealthy(troupe, 3);
        write(volume);
        for (OsdSet set : get(troupe.status()).sets()) {
          if (set.witnesses().contains(id(third))) {
            assertThat(segmentsOfThird(set)).isEmpty();
          }
        }

        first.kill();
        write(volume);
        get(verify());

        second.kill();
        cluster.osd(NodeLaunchMode.TEST_JVM, 0);
        write(volume);
        CompletionStage<Void> waitingReads = verify();
        second = cluster.osd(NodeLaunchMode.OWN_PROCESS, 1);
        get(waitingReads);
        awaitHealthy(troupe, 3);

        second.kill();
        write(volume);
        NodeId lost = id(second);
        TestConditionPoller.holds(
            "the OSD to be offline", LIMIT, () -> !get(troupe.status()).isOnline(lost));
        get(troupe.giveUpNode(lost));
        awaitHealthy(troupe, 2);
        get(verify());
        assertThat(get(troupe.status()).sets()).flatMap(this::segmentsOfThird).isNotEmpty();
        assertThat(get(troupe.status()).online(Role.OSD))
            .allMatch(osd -> osd.record().onlyHere().orElse(0L) == 0);
      }
    }
  }

  private List<Path> segmentsOfThird(OsdSet set) throws IOException {
    Path segments = dir.resolve("osd2/objects/sets/" + set.number());
    if (!Files.exists(segments)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(segments)) {
      return all.filter(f -> f.toFile().length() >= FILE_BYTES).toList();
    }
  }

  private static NodeId id(TroupeProcess node) {
    return NodeId.of(OsdClusterFixture.uuid(node));
  }

  private static void awaitHealthy(TroupeClient troupe, int voters) {
    TestConditionPoller.holds(
        voters + " complete voters in each set",
        LIMIT,
        () -> {
          List<OsdSet> sets = get(troupe.status()).sets();
          return sets.stream().allMatch(s -> s.keepers().isSettled())
              && sets.size()
                  == get(troupe.partitions()).stream()
                      .map(PartitionStatus::members)
                      .filter(
                          all ->
                              all.size() == voters && all.stream().allMatch(MemberStatus::isWhole))
                      .filter(
                          all -> all.stream().filter(MemberStatus::isCompleteReplica).count() == 2)
                      .count();
        });
  }

  private static byte[] content(int file) {
    byte[] bytes = new byte[FILE_BYTES];
    new Random(file).nextBytes(bytes);
    return bytes;
  }

  private void write(TroupeVolume volume) {
    for (int i = 0; i < FILES; i++) {
      TroupeFile file = get(volume.create("/" + files.size()));
      get(file.write(ByteBuffer.wrap(content(files.size())), 0));
      get(file.flush());
      files.add(file);
    }
  }

  private CompletionStage<Void> verify() {
    return CompletableFuture.allOf(
        IntStream.range(0, files.size())
            .mapToObj(
                i -> {
                  ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
                  return files
                      .get(i)
                      .read(bytes, 0)
                      .thenRun(() -> assertThat(bytes.array()).isEqualTo(content(i)))
                      .toCompletableFuture();
                })
            .toArray(CompletableFuture<?>[]::new));
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
  }
}

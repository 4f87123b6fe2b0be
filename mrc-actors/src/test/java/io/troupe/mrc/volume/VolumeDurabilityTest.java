package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.VolumeCommandFixtures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which of a Volume's changes are synced. The sync interval never elapses during the test.
 */
final class VolumeDurabilityTest {
  private static final UUID CLIENT = new UUID(8, 8);

  @TempDir static Path dir;
  @AutoClose private static MrcNodeFixture node;

  @AutoClose private VolumeEntityFixture volume;
  private long changes;

  @BeforeAll
  static void start() {
    node = MrcNodeFixture.start(dir, "lsm-journal.store.sync-interval = 1h");
    node.online(VolumeEntityFixture.OSD);
  }

  @BeforeEach
  void spawn() {
    volume = VolumeEntityFixture.waiting(node, settings(MetadataDurability.INTERVAL));
  }

  private static MrcSettings settings(MetadataDurability durability) {
    return VolumeEntityFixture.settings(100, durability);
  }

  private void serve(MetadataDurability durability) {
    volume.close();
    volume = VolumeEntityFixture.serving(node, settings(durability));
  }

  private void restartWith(MetadataDurability durability) {
    volume.restart(settings(durability));
    volume.initialize();
  }

  private static long syncs() {
    return node.store().stats().syncs();
  }

  private static long commits() {
    return node.store().stats().commits();
  }

  private void sync() {
    volume.<Done>askOk(VolumeCommand.Sync::new);
  }

  private static VolumeCommand.ReportSize report(
      long inode, long size, ActorRef<Result<Attributes>> replyTo) {
    return VolumeCommandFixtures.reportSize(inode, 0, size, new FileTime(9, 0), false, replyTo);
  }

  @Test
  void intervalModeRepliesToInternalRequestsWithoutSync() {
    serve(MetadataDurability.INTERVAL);
    long file = volume.file("first"); // triggers the skip of inode numbers
    long before = syncs();

    volume.file("a");
    volume.<Attributes>askOk(r -> report(file, 10, r));
    volume.<Done>askOk(r -> new VolumeCommand.Unlink(ROOT, Name.of("a"), r));

    assertThat(syncs()).isEqualTo(before);
    assertThat(volume.lookup("first")).isInstanceOf(Result.Ok.class);
  }

  @Test
  void syncCostsOneCommitOrNoneIfAlreadyDurable() {
    serve(MetadataDurability.INTERVAL);
    for (int i = 0; i < 5; i++) {
      volume.file("f" + i);
    }
    long syncs = syncs();

    sync();
    assertThat(syncs()).isEqualTo(syncs + 1);

    long commits = commits();
    sync();
    assertThat(syncs()).isEqualTo(syncs + 1);
    assertThat(commits()).isEqualTo(commits);

    volume.file("g");
    sync();
    assertThat(syncs()).isEqualTo(syncs + 2);
  }

  @Test
  void aSyncWaitsForTheBatchBeforeIt() {
    serve(MetadataDurability.INTERVAL);
    volume.file("first");
    long syncs = syncs();
    TestProbe<Result<CreateFileReply>> made = node.probe();
    TestProbe<Result<Done>> synced = node.probe();

    volume.tell(BlockingVolumeClient.create("a", made.ref()));
    volume.tell(BlockingVolumeClient.create("b", made.ref()));
    volume.tell(new VolumeCommand.Sync(synced.ref()));

    assertThat(synced.receiveMessage(MrcNodeFixture.TIMEOUT)).isEqualTo(Result.ok(Done.DONE));
    assertThat(syncs()).isEqualTo(syncs + 1);
    assertThat(made.receiveSeveralMessages(2, Duration.ZERO)).hasSize(2);
  }

  @Test
  void aChangeThatAnFsyncNeedsIsSynced() {
    serve(MetadataDurability.INTERVAL);
    long file = volume.file("f");
    long syncs = syncs();

    volume.<Attributes>askOk(
        r ->
            new VolumeCommand.Once(
                VolumeCommandFixtures.attempt(new OperationId(CLIENT, 1, 1), false),
                new VolumeCommand.Durable(report(file, 10, r))));
    assertThat(syncs()).isEqualTo(syncs + 1);

    // The report changes nothing, but earlier commits must still be synced.
    volume.file("g");
    volume.<Attributes>askOk(r -> new VolumeCommand.Durable(report(file, 10, r)));
    assertThat(syncs()).isEqualTo(syncs + 2);
  }

  @Test
  void changesAreSyncedBeforeOsdsActOnThem() {
    serve(MetadataDurability.INTERVAL);
    long file = volume.file("f");
    long syncs = syncs();

    AttributesAndLayout cut =
        volume.<AttributesAndLayout>askOk(
            r -> VolumeCommandFixtures.beginTruncate(file, 0, Optional.empty(), 0, r));
    assertThat(syncs()).isEqualTo(syncs + 1);
    volume.<Attributes>askOk(
        r -> new VolumeCommand.EndTruncate(file, cut.attributes().truncateEpoch(), r));
    assertThat(syncs()).isEqualTo(syncs + 1);

    volume.<Done>askOk(r -> new VolumeCommand.Unlink(ROOT, Name.of("f"), r));
    assertThat(syncs()).isEqualTo(syncs + 1);
    volume
        .probes()
        .replicas
        .awaitAssert(
            MrcNodeFixture.TIMEOUT,
            () -> {
              node.advanceTime(DeletedFileReaper.BATCH_DELAY);
              return volume.probes().replicas.receiveMessage(Duration.ofMillis(50));
            });
    assertThat(syncs()).isEqualTo(syncs + 2);
  }

  @Test
  void anInodeNumberThatMayHaveBeenLostIsNotUsedAgain() {
    serve(MetadataDurability.INTERVAL);
    long first = volume.file("a");

    restartWith(MetadataDurability.INTERVAL);
    long second = volume.file("b");
    assertThat(second).isGreaterThan(first + 1_000_000);
    assertThat(volume.file("c")).isEqualTo(second + 1);

    // The last numbers may have been lost before the setting was changed; later ones are not.
    restartWith(MetadataDurability.ALWAYS);
    long third = volume.file("d");
    assertThat(third).isGreaterThan(second + 1_000_000);
    restartWith(MetadataDurability.ALWAYS);
    assertThat(volume.file("e")).isEqualTo(third + 1);
  }

  @Test
  void inodeSkipIsSyncedBeforeAnyAllocation() {
    serve(MetadataDurability.INTERVAL);
    sync();
    long syncs = syncs();

    // The repeated Initialize is the first batch, and carries the skip.
    restartWith(MetadataDurability.INTERVAL);
    assertThat(syncs()).isEqualTo(syncs + 1);
    volume.file("a");
    assertThat(syncs()).isEqualTo(syncs + 1);
  }

  @Test
  void alwaysModeSyncsEveryChangeAndMakesSyncFree() {
    serve(MetadataDurability.ALWAYS);
    long first = volume.file("a");
    long syncs = syncs();
    long commits = commits();

    assertThat(volume.file("b")).isEqualTo(first + 1);
    volume.<Attributes>askOk(r -> report(first, 10, r));
    assertThat(syncs()).isEqualTo(syncs + 2);
    assertThat(commits()).isEqualTo(commits + 2);

    sync();
    assertThat(syncs()).isEqualTo(syncs + 2);
    assertThat(commits()).isEqualTo(commits + 2);

    restartWith(MetadataDurability.ALWAYS);
    assertThat(commits()).isEqualTo(commits + 2);
    assertThat(volume.file("c")).isEqualTo(first + 2);
  }

  /** Publishes a policy, which the Volume reads at its next lease renewal. */
  private void publishPolicy(VolumePolicy policy) {
    node.publish(
        new RegisteredVolume(
            volume.partition().volume(),
            "v",
            policy,
            List.of(PartitionRecord.first(List.of(MrcNodeFixture.SELF))),
            VolumeRecord.State.ACTIVE));
    node.advanceTime(VolumeEntityFixture.LEASE.dividedBy(3));
    volume.<PartitionServerIncarnation>askOk(VolumeCommand.GetIncarnation::new);
  }

  /** Returns the number of syncs for a change from a client with this durability setting. */
  private long syncsOfAChange(long file, Optional<MetadataDurability> clientDurability) {
    long before = syncs();
    RequestAttemptContext attempt =
        new RequestAttemptContext(
            new OperationId(CLIENT, 2, ++changes),
            false,
            0,
            0,
            clientDurability,
            0,
            false,
            Optional.empty(),
            List.of());
    volume.<Attributes>askOk(r -> new VolumeCommand.Once(attempt, report(file, changes, r)));
    return syncs() - before;
  }

  @Test
  void aVolumeInUseIsMadeStricter() {
    serve(MetadataDurability.INTERVAL);
    long file = volume.file("f");
    assertThat(syncsOfAChange(file, Optional.of(MetadataDurability.INTERVAL))).isZero();
    assertThat(syncsOfAChange(file, Optional.of(MetadataDurability.ALWAYS)))
        .as("of a client that hears of it first")
        .isOne();

    publishPolicy(VolumeEntityFixture.POLICY.with(MetadataDurability.ALWAYS));
    volume.file("g");

    assertThat(syncsOfAChange(file, Optional.of(MetadataDurability.INTERVAL)))
        .as("of one that hears of it last")
        .isOne();
  }

  @Test
  void aVolumeInUseIsRelaxedForClientsThatKnowIt() {
    serve(MetadataDurability.ALWAYS);
    long file = volume.file("f");

    publishPolicy(VolumeEntityFixture.POLICY.with(MetadataDurability.INTERVAL));

    Optional<MetadataDurability> knows = Optional.of(MetadataDurability.INTERVAL);
    assertThat(syncsOfAChange(file, knows)).as("notes that numbers may be lost").isOne();
    assertThat(syncsOfAChange(file, knows)).isZero();
    assertThat(syncsOfAChange(file, Optional.of(MetadataDurability.ALWAYS))).isOne();
    assertThat(syncsOfAChange(file, Optional.empty())).as("of an earlier version").isOne();
    restartWith(MetadataDurability.ALWAYS);
    assertThat(volume.file("g")).isGreaterThan(file + 1_000_000);
  }
}

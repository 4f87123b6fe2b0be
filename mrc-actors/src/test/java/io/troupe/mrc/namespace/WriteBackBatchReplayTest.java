package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the replay of a backlog that is flushed after other clients have made changes. */
final class WriteBackBatchReplayTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(3, 4))))));
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");
  private static final FileTime ACKNOWLEDGED = new FileTime(110, 0);

  private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private final NamespaceReader namespace = new NamespaceReader(PARTITION, records);
  private final ActorTestKit kit = ActorTestKit.create();
  private final WriteBackClientContext owner = new StubBacklogOwner(false);
  private long reserved;

  @BeforeEach
  void begin() {
    at(100, n -> n.initialize(new VolumePolicy(STRIPING, 0755, 0, 0)));
    reserved = at(100, n -> n.reserve(8)).first();
  }

  @AfterEach
  void end() {
    kit.shutdownTestKit();
  }

  private <T> T at(long second, Function<NamespaceWriter, Result<T>> change) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    T result =
        change
            .apply(
                new NamespaceWriter(
                    PARTITION,
                    overlay,
                    new FileTime(second, 0),
                    (inode, replicas) -> Result.ok(XLOCS),
                    DirectoryPlacement.WITH_PARENT,
                    inode -> false))
            .orThrow();
    records.commit(overlay);
    return result;
  }

  private long create(long second, Name name) {
    return at(second, n -> n.createFile(ROOT, name, 0644, Caller.ROOT, true))
        .file()
        .attributes()
        .inode();
  }

  private void write(long second, long inode) {
    at(second, n -> n.reportSize(inode, 0, 5, Optional.of(new FileTime(second, 0)), false));
  }

  private WriteBackBatchAck flush(long first, BufferedMetadataChange... changes) {
    VolumeCommand.HandOver command =
        new VolumeCommand.HandOver(
            7,
            first,
            List.of(changes),
            List.of(),
            kit.system().ignoreRef(),
            kit.system().ignoreRef());
    return at(130, n -> n.replayBacklog(command, owner, Optional.empty()));
  }

  private BufferedMetadataChange make(long parent, Name name) {
    return new BufferedMetadataChange.Make(
        ACKNOWLEDGED,
        parent,
        name,
        reserved,
        FileType.REGULAR.bits() | 0600,
        0,
        Caller.ROOT,
        Optional.of(XLOCS),
        Optional.empty());
  }

  private Map<String, Long> names() {
    return namespace.readDirectory(ROOT, 0, 100).orThrow().entries().stream()
        .collect(Collectors.toMap(e -> e.name().toString(), e -> e.attributes().inode()));
  }

  @Test
  void appliesEachChangeOnceWithItsOwnTimestamp() {
    BufferedMetadataChange rename =
        new BufferedMetadataChange.Rename(ACKNOWLEDGED, ROOT, A, reserved, ROOT, B, 0);
    flush(1, make(ROOT, A));
    assertThat(flush(1, make(ROOT, A), rename))
        .isEqualTo(new WriteBackBatchAck(2, List.of(), true));
    assertThat(namespace.lookup(ROOT, B).orThrow().ctime()).isEqualTo(ACKNOWLEDGED);
    at(140, n -> n.unlink(ROOT, B));

    assertThat(flush(1, make(ROOT, A), rename).conflicts()).isEmpty();

    assertThat(names()).isEmpty();
  }

  @Test
  void theBatchOfAnEvictedHolderIsRefusedAndItsDataReclaimed() {
    long file = create(100, B);
    BufferedMetadataChange[] batch = {
      make(ROOT, A), new BufferedMetadataChange.Unlink(ACKNOWLEDGED, ROOT, B, file)
    };
    owner.evict();

    assertThat(flush(1, batch).refusedFrom()).isEqualTo(1);

    assertThat(flush(1, batch).refusedFrom()).as("repeated").isEqualTo(1);
    assertThat(names()).isEqualTo(Map.of("b", file));
    assertThat(namespace.garbage(0, 10))
        .extracting(PartitionMetadataReader.DeletedFile::inode)
        .containsExactly(reserved);
  }

  @Test
  void aNameThatIsTakenIsRefused() {
    long others = create(120, A);

    assertThat(flush(1, make(ROOT, A)).conflicts()).hasSize(1);

    assertThat(names()).isEqualTo(Map.of("a", others));
  }

  @Test
  void anUnclaimedFileThatOthersHaveWrittenRefusesTheWholeBatch() {
    long file = create(100, A);
    write(120, file);

    WriteBackBatchAck taken =
        flush(
            1,
            make(ROOT, B),
            new BufferedMetadataChange.Rename(ACKNOWLEDGED, ROOT, B, reserved, ROOT, A, file));

    assertThat(taken.refusedFrom()).isEqualTo(1);
    assertThat(names()).isEqualTo(Map.of("a", file));
  }

  @Test
  void aChangeThatFailsIsRefusedWithAllLaterOnes() {
    BufferedMetadataChange[] batch = {
      make(ROOT, A),
      new BufferedMetadataChange.Link(ACKNOWLEDGED, reserved + 1, B, reserved),
      new BufferedMetadataChange.Unlink(ACKNOWLEDGED, ROOT, A, reserved)
    };

    assertThat(flush(1, batch).refusedFrom()).isEqualTo(2);

    assertThat(flush(1, batch).refusedFrom()).as("repeated").isEqualTo(2);
    assertThat(names()).isEqualTo(Map.of("a", reserved));
  }

  @Test
  void originalSurvivesIfItsCopyIsRefused() {
    long original = create(100, A);
    long directory = at(100, n -> n.makeDirectory(ROOT, B, 0755, Caller.ROOT)).inode();
    at(120, n -> n.removeDirectory(ROOT, B));

    flush(1, make(directory, A));
    flush(2, new BufferedMetadataChange.Unlink(ACKNOWLEDGED, ROOT, A, original));

    assertThat(names()).isEqualTo(Map.of("a", original));
    assertThat(namespace.garbage(0, 10))
        .extracting(PartitionMetadataReader.DeletedFile::inode)
        .containsExactly(reserved);
  }

  @Test
  void aDirectoryThatOthersHaveFilledIsNotRemoved() {
    long empty = at(100, n -> n.makeDirectory(ROOT, A, 0755, Caller.ROOT)).inode();
    long filled = at(100, n -> n.makeDirectory(ROOT, B, 0755, Caller.ROOT)).inode();
    at(120, n -> n.createFile(filled, A, 0644, Caller.ROOT, true));

    WriteBackBatchAck taken =
        flush(
            1,
            new BufferedMetadataChange.RemoveDirectory(
                ACKNOWLEDGED, ROOT, A, empty, OptionalInt.empty()),
            new BufferedMetadataChange.RemoveDirectory(
                ACKNOWLEDGED, ROOT, B, filled, OptionalInt.empty()));

    assertThat(taken.conflicts()).hasSize(1);
    assertThat(names()).isEqualTo(Map.of("a", empty, "b", filled));
  }

  @Test
  void aNumberThatWasNeverReservedIsRefused() {
    reserved += 8;

    assertThat(flush(1, make(ROOT, A)).conflicts()).hasSize(1);

    assertThat(names()).isEmpty();
    assertThat(namespace.garbage(0, 10)).isEmpty();
  }
}

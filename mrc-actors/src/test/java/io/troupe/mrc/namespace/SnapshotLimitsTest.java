package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.volume.SimActorRefs;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests corner cases of snapshots, mostly that commits and replies stay within their limits. */
class SnapshotLimitsTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
  private static final long ROOT = FileId.ROOT_INODE;
  private static final FileTime NOW = new FileTime(100, 0);

  /** Earlier changes in the same proposal, see {@code PartitionLeadership}. */
  private static final int OTHER_CHANGES_BYTES = 32 << 10;

  private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();

  @BeforeEach
  void initialize() {
    commit(n -> n.lifecycle().initialize(NamespaceFixture.POLICY));
  }

  /** Commits a change, which has to fit twice into a proposal. */
  private <T> T commit(Function<NamespaceWriter, Result<T>> change) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    T result =
        change
            .apply(
                new NamespaceWriter(
                    PARTITION,
                    overlay,
                    NOW,
                    (inode, replicas) -> Result.ok(NamespaceFixture.XLOCS),
                    DirectoryPlacement.WITH_PARENT,
                    inode -> false,
                    new ExplicitMtimeTracker()))
            .orThrow();
    long[] bytes = {OTHER_CHANGES_BYTES};
    overlay.forEach(
        (table, key, value) ->
            bytes[0] +=
                3 * Integer.BYTES
                    + table.index().length()
                    + key.length
                    + value.map(v -> v.length).orElse(0));
    assertThat(2 * bytes[0]).isLessThan(ReplicationGroupSettings.MAX_CONTENT_BYTES);
    records.commit(overlay);
    return result;
  }

  private void install(int version, int last, Integer... live) {
    commit(
        n ->
            n.snapshots()
                .install(
                    new SnapshotRecords.Installed(
                        new SnapshotSet(version, last, List.of(live)), InformedStores.ALL)));
  }

  private static Name name(int number) {
    return Name.of("%0255d".formatted(number));
  }

  private long file(int number) {
    return commit(n -> n.creates().createFile(ROOT, name(number), 0644, Caller.ROOT, true))
        .file()
        .attributes()
        .inode();
  }

  private void unlinkInOneBacklog(List<Long> inodes) {
    List<BufferedMetadataChange> changes =
        IntStream.range(0, inodes.size())
            .<BufferedMetadataChange>mapToObj(
                i ->
                    new BufferedMetadataChange.Unlink(
                        NOW, ROOT, name(i), inodes.get(i), OptionalInt.empty()))
            .toList();
    for (int done = 0; done < changes.size(); ) {
      var rest =
          new VolumeCommand.HandOver(
              7,
              done + 1,
              changes.subList(done, changes.size()),
              List.of(),
              SimActorRefs.to(event -> {}),
              SimActorRefs.to(reply -> {}),
              Optional.empty());
      WriteBackBatchAck ack =
          commit(n -> n.replayBacklog(rest, new StubBacklogOwner(false), Optional.of("client")));
      assertThat(ack.conflicts()).isEmpty();
      assertThat(ack.upTo()).isGreaterThan(done);
      done = (int) ack.upTo();
    }
  }

  private void assertSnapshotSurvivesUnlinks(List<Long> inodes, int xattrs) {
    install(1, 1, 1);
    unlinkInOneBacklog(inodes);
    try (SnapshotNamespaceReader reader = new SnapshotNamespaceReader(PARTITION, records, 1)) {
      assertThat(reader.inodes(0, 0, Optional.empty()).next()).isPresent();
      assertThat(SnapshotNamespaceSim.scan(position -> reader.inodes(0, ROOT + 1, position)))
          .allMatch(i -> i.value().orElseThrow().xattrs().size() == xattrs)
          .extracting(SnapshotInodeChange::inode)
          .isEqualTo(inodes);
    }
    install(2, 1);
    SnapshotNamespaceSim.scan(
        position -> new SnapshotScanPage<>(List.of(), commit(n -> n.trimVersions(1, position))));
    assertThat(
            List.of(
                MetadataTableId.DENTRY,
                MetadataTableId.XATTR,
                MetadataTableId.VERSION,
                MetadataTableId.RETAINED))
        .allMatch(table -> records.table(table).isEmpty());
  }

  @Test
  void deletingLongSymlinksFitsIntoProposals() {
    byte[] target = "x".repeat(4_095).getBytes(StandardCharsets.US_ASCII);

    assertSnapshotSurvivesUnlinks(
        IntStream.range(0, 256)
            .mapToObj(
                i ->
                    commit(n -> n.creates().makeSymlink(ROOT, name(i), target, Caller.ROOT))
                        .inode())
            .toList(),
        0);
  }

  @ParameterizedTest
  @CsvSource({"256, 2, 65536", "12, 256, 0"})
  void deletingFilesWithXattrsFitsIntoProposals(int files, int xattrs, int valueBytes) {
    List<Long> inodes = IntStream.range(0, files).mapToObj(this::file).toList();
    byte[] value = new byte[valueBytes];
    for (long inode : inodes) {
      IntStream.range(0, xattrs)
          .forEach(i -> commit(n -> n.xattrs().setXattr(inode, name(i), value, XattrMode.SET)));
    }

    assertSnapshotSurvivesUnlinks(inodes, xattrs);
  }

  @Test
  void aPageEndsAmongRecordsThatAreNewerThanTheSnapshot() {
    List<Long> old = IntStream.range(0, 100).mapToObj(this::file).toList();
    install(1, 1, 1);
    IntStream.range(100, 2_600).forEach(this::file);

    try (SnapshotNamespaceReader reader = new SnapshotNamespaceReader(PARTITION, records, 1)) {
      assertThat(reader.inodes(0, 0, Optional.empty()).next()).isPresent();
      assertThat(reader.entries(0, 0, Optional.empty()).next()).isPresent();
      assertThat(SnapshotNamespaceSim.scan(position -> reader.inodes(0, ROOT + 1, position)))
          .extracting(SnapshotInodeChange::inode)
          .isEqualTo(old);
      assertThat(SnapshotNamespaceSim.scan(position -> reader.entries(0, 0, position)))
          .hasSameSizeAs(old);
      DirectoryPage first = reader.readDirectory(ROOT, 0, 1_000).orThrow();
      DirectoryPage second = reader.readDirectory(ROOT, first.next(), 1_000).orThrow();
      assertThat(List.of(first.last(), second.last())).containsExactly(false, true);
      assertThat(
              Stream.concat(first.entries().stream(), second.entries().stream())
                  .map(e -> e.attributes().inode()))
          .containsExactlyInAnyOrderElementsOf(old);
    }
  }

  @Test
  void aPreparedDirectoryAppearsOnlyInTheNextSnapshot() {
    TransactionId id = new TransactionId(1, 1, 1);
    var make = new TransactionParticipantOperation.Make(0, ROOT, 0755, 0, 0, 0, List.of());
    long inode =
        ((PrepareVote.Ready) commit(n -> n.transactions().prepare(id, List.of(make), 5))).made();

    install(1, 1, 1);
    commit(n -> n.transactions().conclude(id, 5, true));
    install(2, 2, 1, 2);

    try (SnapshotNamespaceReader first = new SnapshotNamespaceReader(PARTITION, records, 1);
        SnapshotNamespaceReader second = new SnapshotNamespaceReader(PARTITION, records, 2)) {
      assertThat(first.inode(inode).value()).isEmpty();
      assertThat(second.inodes(1, 0, Optional.empty()).items())
          .singleElement()
          .matches(i -> i.inode() == inode && i.value().isPresent());
    }
  }

  @Test
  void aStepOfTheParentBackfillFitsIntoAProposal() {
    List<Long> inodes =
        IntStream.range(0, MissingParentPointerScanner.STEP).mapToObj(this::file).toList();
    install(1, 1, 1);

    commit(
        n -> {
          inodes.forEach(i -> n.setParent(new MissingParentPointerScanner.LinkTally(i, 1, ROOT)));
          return NamespaceReader.done();
        });

    try (SnapshotNamespaceReader reader = new SnapshotNamespaceReader(PARTITION, records, 1)) {
      assertThat(reader.inode(inodes.getLast()).value().orElseThrow().parent()).isEqualTo(ROOT);
    }
  }
}

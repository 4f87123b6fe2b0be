package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** A volume with its root, changed by one operation at a time, each a commit of its own. */
final class NamespaceFixture {
  static final long ROOT = FileId.ROOT_INODE;
  static final VolumePolicy POLICY = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
  static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(POLICY.striping(), List.of(new OsdId(new UUID(9, 9))))));

  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);

  private final InMemoryMetadataRecords committed = new InMemoryMetadataRecords();
  private long clock = 1_000;
  private int requestedReplicas = -1;

  /** Whether new directories go to another partition. */
  boolean spreads;

  NamespaceFixture() {
    commit(n -> n.lifecycle().initialize(POLICY));
  }

  NamespaceReader namespace() {
    return new NamespaceReader(PARTITION, committed);
  }

  int records(MetadataTableId table) {
    return committed.table(table).size();
  }

  FileTime now() {
    return new FileTime(clock, 0);
  }

  <T> T commit(Function<NamespaceWriter, Result<T>> operation) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(committed);
    T value = operation.apply(changeOf(overlay)).orThrow();
    committed.commit(overlay);
    return value;
  }

  /** Asserts that the operation fails with this error and changes nothing. */
  void assertRefused(Errno errno, Function<NamespaceWriter, Result<?>> operation) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(committed);
    NamespaceWriter change = changeOf(overlay);
    Result<?> result = operation.apply(change);

    assertThat(result).isInstanceOf(Result.Failed.class);
    assertThat(((Result.Failed<?>) result).errno()).isEqualTo(errno);
    assertThat(overlay.isEmpty()).as("changed nothing").isTrue();
    assertThat(change.unlinks().unlinked()).isEmpty();
    assertThat(change.unlinks().discarded()).isEmpty();
  }

  private NamespaceWriter changeOf(UncommittedRecordOverlay overlay) {
    return new NamespaceWriter(
        PARTITION,
        overlay,
        new FileTime(++clock, 0),
        this::place,
        spreads ? (depth, parent, name) -> 1 : DirectoryPlacement.WITH_PARENT,
        inode -> true,
        new ExplicitMtimeTracker());
  }

  private Result<ReplicaLocationList> place(long inode, int replicas) {
    requestedReplicas = replicas;
    return Result.ok(XLOCS);
  }

  /** Returns the replica count requested for the last new file. */
  int requestedReplicas() {
    return requestedReplicas;
  }

  long file(String name) {
    return commit(n -> n.creates().createFile(ROOT, Name.of(name), 0644, Caller.ROOT, true))
        .file()
        .attributes()
        .inode();
  }

  long directory(String name) {
    return commit(n -> n.creates().makeDirectory(ROOT, Name.of(name), 0755, Caller.ROOT)).inode();
  }

  void grow(long inode, long sizeBytes) {
    int epoch = namespace().attributes(inode).orThrow().truncateEpoch();
    commit(
        n ->
            n.sizes()
                .reportSize(inode, epoch, sizeBytes, Optional.of(now()), false, Optional.empty()));
  }

  long usedBytes() {
    return namespace().usage().orThrow().usedBytes();
  }
}

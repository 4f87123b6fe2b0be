package io.troupe.osd.replicaset;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupSettings;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.SegmentIndex;
import io.troupe.osd.store.VersionIndex;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The master's access to a set's index records. Reads use the local store, and commits go through
 * the set's replicated log.
 */
final class ReplicatedRecordStore
    implements ObjectIndexRecordStore, RetryingLogProposal.ReplicatedLog {
  /**
   * Leaves space in a proposal for overhead such as index names, and for one more file's changes.
   */
  private static final long PROPOSAL_BYTES = ReplicationGroupSettings.MAX_CONTENT_BYTES / 4;

  /** The delay before a refused proposal is retried in the same epoch. */
  private static final Duration PAUSE = Duration.ofMillis(50);

  /** The indices of the object store, and the index of the set's notes. */
  private static final List<String> INDICES =
      List.of(
          "osd.object",
          "osd.inline",
          "osd.file",
          "osd.cut",
          "osd.deleted",
          "osd.store",
          ReplicatedStoreSidecarFiles.INDEX,
          VersionIndex.SNAPSHOTS,
          ReferencedBlockIndex.STRIPES,
          SegmentIndex.NAME);

  private final int set;
  private final Store store;
  private final ReplicationGroupHandle group;
  private final GroupLeadershipTerm leadership;

  ReplicatedRecordStore(
      int set, Store store, ReplicationGroupHandle group, GroupLeadershipTerm leadership) {
    this.set = set;
    this.store = store;
    this.group = group;
    this.leadership = leadership;
  }

  /** Returns the key ranges that belong to a set. */
  static GroupRanges ranges(int set) {
    return new GroupRanges(
        INDICES.stream().map(i -> new GroupRanges.Owned(name(set, i), KeyRange.all())).toList());
  }

  static String name(int set, String index) {
    return ReplicaSet.indices(set) + index;
  }

  @Override
  public Index index(String name) {
    return store.index(name(set, name));
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return store.get(index, key);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return store.getVersioned(index, key);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return store.cursor(index, range);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return store.cursorReverse(index, range);
  }

  @Override
  public long maxBatchBytes() {
    return PROPOSAL_BYTES;
  }

  /** Completes when a majority has synced the batch, whatever durability is requested. */
  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return new RetryingLogProposal(this, batch, Deadline.after(ReplicaSetMaster.RENEWAL_TIMEOUT))
        .submit(leadership.epoch());
  }

  @Override
  public CompletionStage<Long> propose(WriteBatch batch, MasterEpoch epoch) {
    return group.propose(batch, epoch);
  }

  @Override
  public CompletionStage<MasterEpoch> retryEpoch(MasterEpoch used) {
    return leadership
        .retryEpoch(used, PAUSE)
        .exceptionallyCompose(
            ended ->
                CompletableFuture.failedFuture(
                    new NotReplicaSetMasterException("replica set " + set)));
  }

  @Override
  public boolean isDeposed() {
    return leadership.hasEnded();
  }
}

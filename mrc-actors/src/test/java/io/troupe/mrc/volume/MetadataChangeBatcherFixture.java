package io.troupe.mrc.volume;

import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.lsm.pekko.RecordChange;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import io.troupe.mrc.delegation.DelegationTable;
import io.troupe.mrc.delegation.ExclusiveDelegationTable;
import io.troupe.mrc.journal.MetadataBatchEvent;
import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.mrc.namespace.QuotaShortfall;
import io.troupe.mrc.namespace.ReplyCacheCodec;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.time.Clock;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Wraps the {@link MetadataChangeBatcher} of a partition without open files, for tests. */
final class MetadataChangeBatcherFixture {
  private static final MrcSettings SETTINGS =
      MrcSettingsFixtures.create(
          256,
          10_000,
          2,
          Duration.ofSeconds(10),
          Duration.ofSeconds(3),
          Duration.ofSeconds(5),
          10,
          10);

  private final DelegationTable delegations =
      new DelegationTable(
          new DelegationTable.DelegationEffects() {
            @Override
            public void recall(ActorRef<SessionEvent> session, DelegationRecall recall) {
              throw new AssertionError("nobody holds anything");
            }

            @Override
            public void released(long holder) {}

            @Override
            public void holderRecordChanged() {
              throw new AssertionError("nobody has a term");
            }
          },
          new ExclusiveDelegationTable(
              SETTINGS.claimTimeout(),
              () -> 0,
              EnumSet.allOf(DelegationSafetyRule.class),
              holder -> {}),
          () -> 0,
          0,
          EnumSet.allOf(DelegationSafetyRule.class));

  private final MetadataChangeBatcher changeBatcher;
  private final PermanentLeadershipStub leadership = new PermanentLeadershipStub();
  private DiskSpaceStatus diskSpace = DiskSpaceStatus.THERE;

  /**
   * Creates a batcher whose commits the caller completes or fails.
   *
   * @param commits receives the batches to write
   */
  MetadataChangeBatcherFixture(
      PartitionId partition,
      MetadataKeyValueReader records,
      FilePlacement placement,
      DirectoryPlacement directories,
      Clock clock,
      Consumer<List<RecordChange>> commits) {
    this.changeBatcher =
        new MetadataChangeBatcher(
            partition,
            SETTINGS,
            new CacheMissLoader(
                records,
                (read, then) -> {
                  throw new AssertionError("all records are in memory");
                }),
            placement,
            directories,
            leadership,
            clock,
            new RetryDeduplicator(),
            new NoOpenFiles(),
            delegations,
            new MetadataChangeBatcher.QuotaSource() {
              @Override
              public void find(
                  QuotaShortfall quotaShortfall, Consumer<QuotaGrantReply.Verdict> answer) {
                settle(quotaShortfall.account());
              }

              @Override
              public void pause(LongConsumer action) {
                throw new AssertionError("there is no quota");
              }

              @Override
              public void settle(Account account) {
                throw new AssertionError("there is no quota");
              }
            },
            () -> {},
            new MetadataChangeBatcher.CommitSink() {
              @Override
              public DiskSpaceStatus diskSpace() {
                return diskSpace;
              }

              @Override
              public void commit(MetadataBatchEvent event) {
                commits.accept(event.changes());
              }

              @Override
              public void transactionLocksChanged() {}

              @Override
              public void discarded(List<PartitionMetadataReader.DeletedFile> files) {}
            });
  }

  /** Queues a change as a transaction does. */
  <T> void change(Function<NamespaceWriter, Result<T>> change, Consumer<Result<T>> answer) {
    changeBatcher.add(QueuedMetadataChange.transactional(change, answer));
  }

  /** Queues a change as a retrying client does. */
  void ask(
      RequestAttemptContext attempt,
      Function<NamespaceWriter, Result<Attributes>> change,
      Consumer<Result<Attributes>> answer) {
    changeBatcher.add(
        QueuedMetadataChange.growing(change, answer).once(attempt, ReplyCacheCodec.ATTRIBUTES));
  }

  void whenRecovered(Runnable action, Optional<Consumer<String>> refuse) {
    changeBatcher.whenRecovered(action, refuse);
  }

  /** Evicts a holder, whose record the next batch then carries. */
  void evict(long holder) {
    delegations.claims().startRecording();
    delegations.claims().evict(holder);
  }

  /** Another member is about to serve. */
  void handOver() {
    leadership.handsOver = true;
  }

  void diskSpace(DiskSpaceStatus now) {
    diskSpace = now;
  }

  void shutDown(String why) {
    changeBatcher.shutDown(why);
  }

  void committed() {
    changeBatcher.committed();
  }

  void failed() {
    changeBatcher.failed();
  }

  void recovered(long highest) {
    changeBatcher.recovered(highest);
  }

  static final class NoOpenFiles implements MetadataChangeBatcher.OpenFileHooks {

    @Override
    public boolean mayBeOpen(long inode) {
      return false;
    }

    @Override
    public void deletedByBatch(Set<Long> inodes) {}

    @Override
    public void unlinked(long inode) {}

    @Override
    public void batchEnded() {}
  }
}

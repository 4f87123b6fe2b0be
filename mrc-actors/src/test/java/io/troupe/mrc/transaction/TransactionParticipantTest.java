package io.troupe.mrc.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.delegation.ChangeRecallPolicy;
import io.troupe.mrc.namespace.InMemoryMetadataRecords;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.NamespaceWriter;
import io.troupe.mrc.namespace.UncommittedRecordOverlay;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests a prepared participant that hears nothing from its coordinators. */
class TransactionParticipantTest {
  private static final int UNREACHABLE = 1;
  private static final int REACHABLE = 2;

  private final InMemoryPartition local = new InMemoryPartition();
  private final TransactionParticipant participant =
      new TransactionParticipant(local, new StubCoordinators(), () -> {});

  private void prepareFor(int coordinator, long since) {
    TransactionParticipantOperation name =
        new TransactionParticipantOperation.Entry(
            FileId.ROOT_INODE, Name.of("name" + since), 0, 0, 0);
    participant.prepare(
        new TransactionId(since, coordinator, 0), List.of(name), 0, vote -> vote.orThrow());
  }

  @Test
  void unreachableCoordinatorDoesNotStarveOtherTransactions() {
    for (int i = 0; i < 2_500; i++) {
      prepareFor(UNREACHABLE, i);
    }
    prepareFor(REACHABLE, 3_000);

    for (int seconds = 0; seconds < 12; seconds++) {
      participant.pollCoordinators();
    }

    assertThat(local.records().transactionsWithin(FileId.ROOT_INODE))
        .hasSize(2_500)
        .allMatch(id -> id.coordinator() == UNREACHABLE);
  }

  @Test
  void preparesOnFullDiskIfNoSpaceIsNeeded() {
    local.full = true;

    prepareFor(REACHABLE, 1);

    assertThat(local.records().transactionsWithin(FileId.ROOT_INODE)).hasSize(1);
  }

  /** Commits at once. */
  private static final class InMemoryPartition implements LocalTransactionServices {
    private final PartitionId id = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
    private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
    private boolean full;

    InMemoryPartition() {
      change(
          n -> n.lifecycle().initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0)),
          done -> {});
    }

    @Override
    public int partition() {
      return id.number();
    }

    @Override
    public NamespaceReader records() {
      return new NamespaceReader(id, records);
    }

    @Override
    public <T> void change(
        ChangeRecallPolicy author,
        Function<NamespaceWriter, Result<T>> change,
        Consumer<Result<T>> answer) {
      UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
      Result<T> result =
          change.apply(
              new NamespaceWriter(
                  id, overlay, FileTime.EPOCH, inode -> Result.failed(Errno.ENOSPC)));
      records.commit(overlay);
      answer.accept(result);
    }

    @Override
    public boolean hasSpace() {
      return !full;
    }

    @Override
    public void schedule(Duration pause, Runnable action) {}

    @Override
    public long millis() {
      return 0;
    }

    @Override
    public long random() {
      return 7;
    }
  }

  /** One coordinator is unreachable, and the other has aborted everything. */
  private static final class StubCoordinators implements TransactionMessageSender {
    @Override
    public void attributes(long inode, Consumer<Result<Attributes>> answer) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void verdict(TransactionId id, long ticket, Consumer<Result<Boolean>> answer) {
      answer.accept(
          id.coordinator() == UNREACHABLE ? Result.failed(Errno.EAGAIN) : Result.ok(Boolean.FALSE));
    }

    @Override
    public void follow(long inode, Consumer<Result<Attributes>> answer) {
      throw new AssertionError("asks nobody for inode " + inode);
    }

    @Override
    public void restorable(long inode, Consumer<Result<Attributes>> answer) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void lookup(long parent, Name name, Consumer<Result<Attributes>> answer) {
      throw new AssertionError("asks nobody for " + name);
    }

    @Override
    public void walkAncestors(
        TransactionId id,
        long directory,
        long lookedFor,
        Consumer<Result<AncestorWalkResult>> answer) {
      throw new AssertionError("asks nobody for the parent of " + directory);
    }

    @Override
    public void prepare(
        int partition,
        TransactionId id,
        List<TransactionParticipantOperation> shares,
        long holder,
        Consumer<Result<PrepareVote>> answer) {
      throw new AssertionError("asks nobody to promise " + shares);
    }

    @Override
    public void conclude(
        int partition,
        TransactionId id,
        long ticket,
        boolean carryOut,
        long holder,
        Consumer<Result<Done>> answer) {
      throw new AssertionError("ends nothing of " + partition);
    }
  }
}

package io.troupe.mrc.across;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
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
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.namespace.MapRecords;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.namespace.Overlay;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests a prepared participant that hears nothing from its coordinators. */
class ParticipantTest {
  private static final int AWAY = 1;
  private static final int THERE = 2;

  private final Records local = new Records();
  private final Participant participant = new Participant(local, new Coordinators(), () -> {});

  private void promise(int coordinator, long since) {
    Share name = new Share.Entry(FileId.ROOT_INODE, Name.of("name" + since), 0, 0, 0);
    participant.prepare(
        new TransactionId(since, coordinator, 0), List.of(name), 0, vote -> vote.orThrow());
  }

  @Test
  void manyPromisesToOneThatIsAwayDoNotKeepThoseToOthers() {
    for (int i = 0; i < 2_500; i++) {
      promise(AWAY, i);
    }
    promise(THERE, 3_000);

    for (int seconds = 0; seconds < 12; seconds++) {
      participant.look();
    }

    assertThat(local.records().transactionsWithin(FileId.ROOT_INODE))
        .hasSize(2_500)
        .allMatch(id -> id.coordinator() == AWAY);
  }

  @Test
  void whatNeedsNoRoomIsPromisedOnAFullDisk() {
    local.full = true;

    promise(THERE, 1);

    assertThat(local.records().transactionsWithin(FileId.ROOT_INODE)).hasSize(1);
  }

  /** Commits at once. */
  private static final class Records implements LocalPartition {
    private final PartitionId id = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
    private final MapRecords records = new MapRecords();
    private boolean full;

    Records() {
      change(
          n -> n.initialize(new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0)), done -> {});
    }

    @Override
    public int partition() {
      return id.number();
    }

    @Override
    public Namespace records() {
      return new Namespace(id, records);
    }

    @Override
    public <T> void change(
        Author author, Function<NamespaceChange, Result<T>> change, Consumer<Result<T>> answer) {
      Overlay overlay = new Overlay(records);
      Result<T> result =
          change.apply(
              new NamespaceChange(
                  id, overlay, FileTime.EPOCH, inode -> Result.failed(Errno.ENOSPC)));
      records.commit(overlay);
      answer.accept(result);
    }

    @Override
    public boolean hasRoom() {
      return !full;
    }

    @Override
    public void later(Duration pause, Runnable action) {}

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
  private static final class Coordinators implements Peers {
    @Override
    public void attributes(long inode, Consumer<Result<Attributes>> answer) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void verdict(TransactionId id, long ticket, Consumer<Result<Boolean>> answer) {
      answer.accept(
          id.coordinator() == AWAY ? Result.failed(Errno.EAGAIN) : Result.ok(Boolean.FALSE));
    }

    @Override
    public void follow(long inode, Consumer<Result<Attributes>> answer) {
      throw new AssertionError("asks nobody for inode " + inode);
    }

    @Override
    public void lookup(long parent, Name name, Consumer<Result<Attributes>> answer) {
      throw new AssertionError("asks nobody for " + name);
    }

    @Override
    public void climb(
        TransactionId id, long directory, long lookedFor, Consumer<Result<Climbed>> answer) {
      throw new AssertionError("asks nobody for the parent of " + directory);
    }

    @Override
    public void prepare(
        int partition,
        TransactionId id,
        List<Share> shares,
        long holder,
        Consumer<Result<Vote>> answer) {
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

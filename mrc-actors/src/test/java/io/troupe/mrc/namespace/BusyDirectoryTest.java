package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests a directory that always has an open transaction moving in a file from another partition.
 */
class BusyDirectoryTest {
  private static final int MOVES = 50;

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long done = volume.directory("done");

  private static TransactionId id(int number) {
    return new TransactionId(number, 1, number);
  }

  private void prepare(int number) {
    TransactionParticipantOperation.Entry entry =
        new TransactionParticipantOperation.Entry(
            done, Name.of("f" + number), 0, (1L << 48) | (number + 1), 0);
    PrepareVote vote =
        volume.commit(n -> n.transactions().prepare(id(number), List.of(entry), number));
    assertThat(vote).isInstanceOf(PrepareVote.Ready.class);
  }

  private void commit(int number) {
    volume.commit(n -> n.transactions().conclude(id(number), number, true));
  }

  @Test
  void listingWaitsOnlyForEarlierTransactions() {
    prepare(0);
    Set<TransactionId> open = volume.namespace().transactionsWithin(done);
    prepare(1);

    assertThat(volume.namespace().readDirectory(done, 0, Optional.empty(), 100, open))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EBUSY));
    commit(0);
    DirectoryPage page =
        volume.namespace().readDirectory(done, 0, Optional.empty(), 100, open).orThrow();

    assertThat(page.entries()).extracting(DirectoryEntry::name).containsExactly(Name.of("f0"));
  }

  @Test
  void committedEntryYieldsNotEmptyDespiteOpenTransactions() {
    for (int i = 0; i < MOVES; i++) {
      prepare(i);
    }
    volume.assertRefused(
        Errno.EBUSY, n -> n.unlinks().removeDirectory(NamespaceFixture.ROOT, Name.of("done")));
    commit(7);

    volume.assertRefused(
        Errno.ENOTEMPTY, n -> n.unlinks().removeDirectory(NamespaceFixture.ROOT, Name.of("done")));
    long other = volume.directory("other");
    volume.assertRefused(
        Errno.ENOTEMPTY,
        n ->
            n.renames()
                .rename(
                    NamespaceFixture.ROOT,
                    Name.of("other"),
                    NamespaceFixture.ROOT,
                    Name.of("done"),
                    RenameMode.REPLACE));
    volume.assertRefused(
        Errno.ENOTEMPTY,
        n ->
            n.transactions()
                .prepare(
                    id(99),
                    List.of(new TransactionParticipantOperation.RemoveDirectory(done)),
                    99));
    assertThat(volume.namespace().attributes(other)).isInstanceOf(Result.Ok.class);
  }
}

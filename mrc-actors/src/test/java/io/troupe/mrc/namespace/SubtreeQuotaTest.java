package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests subtrees and quotas within one partition. */
final class SubtreeQuotaTest {
  private static final long ROOT = NamespaceFixture.ROOT;
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long subtree = volume.directory("tree");
  private final Account account = Account.ofDirectory(subtree);

  private void markSubtree() {
    volume.commit(n -> n.addToSubtree(subtree, 0, List.of(subtree)));
  }

  private void limit(Account of, Amount limit) {
    volume.commit(
        n -> {
          n.accounts().setLimit(of, limit);
          return Result.ok(n.accounts().countMore(100));
        });
  }

  private long fileIn(long directory, Name name) {
    return volume
        .commit(
            n -> {
              n.recordParents(inode -> {});
              return n.creates().createFile(directory, name, 0644, Caller.ROOT, true);
            })
        .file()
        .attributes()
        .inode();
  }

  private QuotaBalance balance(Account of) {
    return volume.namespace().quotas().balance(of);
  }

  private static VolumeCommand.Writer writer(long file, long id, long number) {
    return new VolumeCommand.Writer(file, id, number);
  }

  @Test
  void renameAndLinkCannotCrossSubtreeBoundary() {
    markSubtree();
    long inside = fileIn(subtree, A);
    long outside = fileIn(ROOT, B);

    volume.assertRefused(
        Errno.EXDEV, n -> n.renames().rename(subtree, A, ROOT, A, RenameMode.REPLACE));
    volume.assertRefused(
        Errno.EXDEV, n -> n.renames().rename(ROOT, B, subtree, A, RenameMode.EXCHANGE));
    volume.assertRefused(Errno.EXDEV, n -> n.creates().link(inside, ROOT, A));
    volume.assertRefused(Errno.EXDEV, n -> n.creates().link(outside, subtree, B));
    volume.commit(n -> n.renames().rename(ROOT, Name.of("tree"), ROOT, A, RenameMode.REPLACE));
    assertThat(volume.commit(n -> n.creates().link(inside, subtree, B)).trees())
        .containsExactly(subtree);
  }

  @Test
  void singlyLinkedFileRecordsItsParent() {
    long file = fileIn(ROOT, A);
    long other = volume.directory("other");

    volume.commit(n -> n.renames().rename(ROOT, A, subtree, A, RenameMode.REPLACE));
    assertThat(directoryOf(file)).isEqualTo(subtree);

    volume.commit(n -> n.creates().link(file, ROOT, B));
    volume.commit(n -> n.renames().rename(ROOT, B, other, B, RenameMode.REPLACE));
    assertThat(directoryOf(file)).isZero();

    volume.commit(n -> n.unlinks().unlink(subtree, A));
    assertThat(directoryOf(file)).isEqualTo(other);
  }

  @Test
  void tmpfileAndLegacyFileGetAParent() {
    long unnamed = fileIn(ROOT, Name.NONE);
    long old = volume.file("old");
    assertThat(directoryOf(old)).isZero();

    volume.commit(n -> n.creates().link(unnamed, subtree, A));
    volume.commit(n -> n.addToSubtree(ROOT, ROOT, List.of(old, subtree)));

    assertThat(List.of(directoryOf(unnamed), directoryOf(old))).containsExactly(subtree, ROOT);
  }

  @Test
  void parentIsTrackedAcrossPartitions() {
    long file = fileIn(ROOT, A);
    long far = 1L << PartitionId.INODE_BITS | 5;
    List<TransactionParticipantOperation> shares =
        List.of(
            new TransactionParticipantOperation.Link(file, far, Optional.empty()),
            new TransactionParticipantOperation.Move(file, far + 1, far),
            new TransactionParticipantOperation.Unlink(file, ROOT, List.of()));

    for (TransactionParticipantOperation share : shares) {
      TransactionId id = new TransactionId(1, 1, shares.indexOf(share));
      volume.commit(n -> n.transactions().prepare(id, List.of(share), 1));
      volume.commit(n -> n.transactions().conclude(id, 1, true));
    }

    assertThat(directoryOf(file)).isEqualTo(far + 1);
  }

  private long directoryOf(long file) {
    return volume.namespace().protection(file, Name.NONE).orThrow().parent();
  }

  @Test
  void initialScanCountsChangingFilesOnce() {
    List<Long> files = IntStream.range(0, 5).mapToObj(i -> volume.file("f" + i)).toList();
    volume.commit(
        n -> {
          n.accounts().setLimit(Account.VOLUME, new Amount(1_000, 0));
          return Result.ok(n.accounts().countMore(4));
        });

    files.forEach(file -> volume.grow(file, 10));
    volume.file("later");
    boolean isComplete = volume.commit(n -> Result.ok(n.accounts().countMore(100)));

    assertThat(isComplete).isTrue();
    assertThat(balance(Account.VOLUME).used()).isEqualTo(new Amount(50, 8));
  }

  @Test
  void chownTransfersUsage() {
    long file = volume.file("f");
    volume.grow(file, 10);
    limit(Account.ofUser(7), new Amount(5, 0));

    volume.commit(n -> n.attributes().setAttributes(file, AttributeChange.NONE.withUid(7)));

    assertThat(balance(Account.ofUser(7)).used()).isEqualTo(new Amount(10, 1));
    assertThat(balance(Account.ofUser(0)).used()).isEqualTo(new Amount(0, 2));
    volume.assertRefused(Errno.EDQUOT, n -> n.sizes().beginTruncate(file, 11, 0, Optional.empty()));
    assertThat(
            volume
                .commit(n -> n.sizes().beginTruncate(file, 9, 0, Optional.empty()))
                .attributes()
                .sizeBytes())
        .isEqualTo(9);
  }

  @Test
  void voucherReservesQuotaUntilUsedOrReturned() {
    markSubtree();
    limit(account, new Amount(100, 3));
    long one = fileIn(subtree, A);
    long other = fileIn(subtree, B);

    assertThat(volume.commit(n -> n.vouchers().issue(writer(one, 1, 1), 20, 1_000)).reachBytes())
        .isEqualTo(40);
    volume.assertRefused(Errno.EDQUOT, n -> n.vouchers().issue(writer(other, 2, 1), 61, 0));
    volume.assertRefused(
        Errno.EDQUOT, n -> n.creates().makeDirectory(subtree, Name.of("c"), 0755, Caller.ROOT));
    volume.grow(one, 15);
    volume.commit(n -> n.vouchers().release(writer(one, 1, 2), 20));

    assertThat(balance(account).reserved().bytes()).isEqualTo(5);
    assertThat(volume.commit(n -> n.vouchers().issue(writer(other, 2, 2), 80, 1_000)).reachBytes())
        .isEqualTo(80);
  }

  @Test
  void delayedReturnKeepsNewerVoucher() {
    limit(Account.VOLUME, new Amount(100, 0));
    long file = volume.file("f");
    volume.commit(n -> n.vouchers().issue(writer(file, 1, 3), 50, 0));

    volume.commit(n -> n.vouchers().release(writer(file, 1, 2), 10));
    assertThat(balance(Account.VOLUME).reserved().bytes()).isEqualTo(50);

    volume.commit(n -> Result.ok(n.vouchers().sweep(file, false)));
    assertThat(balance(Account.VOLUME).reserved().bytes()).isZero();
  }

  @Test
  void auditFormatIsStable() {
    AuditEntry entry =
        new AuditEntry(
            new FileTime(1, 2),
            new Requester("pc", OptionalInt.of(3)),
            AuditEntry.Action.RENAME,
            new AuditEntry.Target(4, A),
            Optional.of(new AuditEntry.Target(5, B)),
            "",
            Errno.EACCES.code());
    byte[] stored =
        HexFormat.of()
            .parseHex(
                "01"
                    + "0000000000000001"
                    + "00000002"
                    + "00027063"
                    + "00000003"
                    + "08"
                    + "000d"
                    + "0000"
                    + "0000000000000004"
                    + "000161"
                    + "0000000000000005"
                    + "000162");

    assertThat(AuditLog.encode(entry)).isEqualTo(stored);
    assertThat(AuditLog.decode(stored)).isEqualTo(entry);
  }

  @Test
  void preallocatedQuotaOutlastsAnExtendingTruncate() {
    limit(Account.VOLUME, new Amount(100, 0));
    long file = volume.file("f");
    volume.commit(n -> n.vouchers().preallocate(file, 60));

    volume.commit(n -> n.sizes().beginTruncate(file, 10, 0, Optional.empty()));
    assertThat(balance(Account.VOLUME).consumed().bytes()).isEqualTo(60);

    volume.commit(n -> n.sizes().beginTruncate(file, 20, 20, Optional.empty()));
    assertThat(balance(Account.VOLUME).consumed().bytes()).isEqualTo(20);
  }

  @Test
  void preallocatedQuotaOutlastsTheCloseAndEndsWithATruncate() {
    limit(Account.VOLUME, new Amount(100, 0));
    long file = volume.file("f");
    long other = volume.file("other");

    volume.assertRefused(Errno.EDQUOT, n -> n.vouchers().preallocate(file, 101));
    volume.commit(n -> n.vouchers().preallocate(file, 60));
    volume.commit(n -> Result.ok(n.vouchers().sweep(file, false)));
    volume.assertRefused(
        Errno.EDQUOT, n -> n.sizes().beginTruncate(other, 41, 0, Optional.empty()));
    volume.grow(other, 40);
    volume.commit(n -> n.vouchers().issue(writer(file, 1, 1), 60, 0));
    volume.grow(file, 10);
    assertThat(balance(Account.VOLUME).consumed().bytes()).isEqualTo(100);

    volume.commit(n -> n.sizes().beginTruncate(file, 10, 0, Optional.empty()));
    assertThat(balance(Account.VOLUME).consumed().bytes()).isEqualTo(50);
  }
}

package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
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
final class TreesAndAccountsTest {
  private static final long ROOT = SmallVolume.ROOT;
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");

  private final SmallVolume volume = new SmallVolume();
  private final long tree = volume.directory("tree");
  private final Account account = Account.ofDirectory(tree);

  private void enclose() {
    volume.done(n -> n.enclose(tree, 0, List.of(tree)));
  }

  private void limit(Account of, Amount limit) {
    volume.done(
        n -> {
          n.accounts().limit(of, limit);
          return Result.ok(n.accounts().countMore(100));
        });
  }

  private long fileIn(long directory, Name name) {
    return volume
        .done(
            n -> {
              n.noteParents();
              return n.createFile(directory, name, 0644, Caller.ROOT, true);
            })
        .file()
        .attributes()
        .inode();
  }

  private Balance balance(Account of) {
    return volume.namespace().quotas().balance(of);
  }

  private static VolumeCommand.Writer writer(long file, long id, long number) {
    return new VolumeCommand.Writer(file, id, number);
  }

  @Test
  void nothingIsMovedOrLinkedIntoATreeOrOut() {
    enclose();
    long inside = fileIn(tree, A);
    long outside = fileIn(ROOT, B);

    volume.refused(Errno.EXDEV, n -> n.rename(tree, A, ROOT, A, RenameMode.REPLACE));
    volume.refused(Errno.EXDEV, n -> n.rename(ROOT, B, tree, A, RenameMode.EXCHANGE));
    volume.refused(Errno.EXDEV, n -> n.link(inside, ROOT, A));
    volume.refused(Errno.EXDEV, n -> n.link(outside, tree, B));
    volume.done(n -> n.rename(ROOT, Name.of("tree"), ROOT, A, RenameMode.REPLACE));
    assertThat(volume.done(n -> n.link(inside, tree, B)).trees()).containsExactly(tree);
  }

  @Test
  void aFileWithOneNameKnowsItsDirectory() {
    long file = fileIn(ROOT, A);
    long other = volume.directory("other");

    volume.done(n -> n.rename(ROOT, A, tree, A, RenameMode.REPLACE));
    assertThat(directoryOf(file)).isEqualTo(tree);

    volume.done(n -> n.link(file, ROOT, B));
    volume.done(n -> n.rename(ROOT, B, other, B, RenameMode.REPLACE));
    assertThat(directoryOf(file)).isZero();

    volume.done(n -> n.unlink(tree, A));
    assertThat(directoryOf(file)).isEqualTo(other);
  }

  @Test
  void soDoesOneThatHadNoneOrIsOfAnEarlierVersion() {
    long unnamed = fileIn(ROOT, Name.NONE);
    long old = volume.file("old");
    assertThat(directoryOf(old)).isZero();

    volume.done(n -> n.link(unnamed, tree, A));
    volume.done(n -> n.enclose(ROOT, ROOT, List.of(old, tree)));

    assertThat(List.of(directoryOf(unnamed), directoryOf(old))).containsExactly(tree, ROOT);
  }

  @Test
  void andOneWhoseNamesWereInOtherPartitions() {
    long file = fileIn(ROOT, A);
    long far = 1L << PartitionId.INODE_BITS | 5;
    List<Share> shares =
        List.of(
            new Share.Link(file, far),
            new Share.Move(file, far + 1, far),
            new Share.Unlink(file, ROOT));

    for (Share share : shares) {
      TransactionId id = new TransactionId(1, 1, shares.indexOf(share));
      volume.done(n -> n.prepare(id, List.of(share), 1));
      volume.done(n -> n.conclude(id, 1, true));
    }

    assertThat(directoryOf(file)).isEqualTo(far + 1);
  }

  private long directoryOf(long file) {
    return volume.namespace().protection(file, Name.NONE).orThrow().parent();
  }

  @Test
  void countsWhatWasThereOnceWhileItChanges() {
    List<Long> files = IntStream.range(0, 5).mapToObj(i -> volume.file("f" + i)).toList();
    volume.done(
        n -> {
          n.accounts().limit(Account.VOLUME, new Amount(1_000, 0));
          return Result.ok(n.accounts().countMore(4));
        });

    files.forEach(file -> volume.grow(file, 10));
    volume.file("later");
    boolean isComplete = volume.done(n -> Result.ok(n.accounts().countMore(100)));

    assertThat(isComplete).isTrue();
    assertThat(balance(Account.VOLUME).used()).isEqualTo(new Amount(50, 8));
  }

  @Test
  void aChownTakesTheCountAlong() {
    long file = volume.file("f");
    volume.grow(file, 10);
    limit(Account.ofUser(7), new Amount(5, 0));

    volume.done(n -> n.setAttributes(file, AttributeChange.NONE.withUid(7)));

    assertThat(balance(Account.ofUser(7)).used()).isEqualTo(new Amount(10, 1));
    assertThat(balance(Account.ofUser(0)).used()).isEqualTo(new Amount(0, 2));
    volume.refused(Errno.EDQUOT, n -> n.beginTruncate(file, 11, 0));
    assertThat(volume.done(n -> n.beginTruncate(file, 9, 0)).attributes().sizeBytes()).isEqualTo(9);
  }

  @Test
  void aVoucherTakesRoomUntilItIsUsedOrReturned() {
    enclose();
    limit(account, new Amount(100, 3));
    long one = fileIn(tree, A);
    long other = fileIn(tree, B);

    assertThat(volume.done(n -> n.vouchers().vouch(writer(one, 1, 1), 20, 1_000)).reachBytes())
        .isEqualTo(40);
    volume.refused(Errno.EDQUOT, n -> n.vouchers().vouch(writer(other, 2, 1), 61, 0));
    volume.refused(Errno.EDQUOT, n -> n.makeDirectory(tree, Name.of("c"), 0755, Caller.ROOT));
    volume.grow(one, 15);
    volume.done(n -> n.vouchers().giveBack(writer(one, 1, 2), 20));

    assertThat(balance(account).vouched().bytes()).isEqualTo(5);
    assertThat(volume.done(n -> n.vouchers().vouch(writer(other, 2, 2), 80, 1_000)).reachBytes())
        .isEqualTo(80);
  }

  @Test
  void aReturnThatComesLateTakesNoLaterVoucherAway() {
    limit(Account.VOLUME, new Amount(100, 0));
    long file = volume.file("f");
    volume.done(n -> n.vouchers().vouch(writer(file, 1, 3), 50, 0));

    volume.done(n -> n.vouchers().giveBack(writer(file, 1, 2), 10));
    assertThat(balance(Account.VOLUME).vouched().bytes()).isEqualTo(50);

    volume.done(n -> Result.ok(n.vouchers().sweep(file, false)));
    assertThat(balance(Account.VOLUME).vouched().bytes()).isZero();
  }

  @Test
  void theAuditLogKeepsItsForm() {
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
    volume.done(n -> n.vouchers().preallocate(file, 60));

    volume.done(n -> n.beginTruncate(file, 10, 0));
    assertThat(balance(Account.VOLUME).taken().bytes()).isEqualTo(60);

    volume.done(n -> n.beginTruncate(file, 20, 20));
    assertThat(balance(Account.VOLUME).taken().bytes()).isEqualTo(20);
  }

  @Test
  void preallocatedQuotaOutlastsTheCloseAndEndsWithATruncate() {
    limit(Account.VOLUME, new Amount(100, 0));
    long file = volume.file("f");
    long other = volume.file("other");

    volume.refused(Errno.EDQUOT, n -> n.vouchers().preallocate(file, 101));
    volume.done(n -> n.vouchers().preallocate(file, 60));
    volume.done(n -> Result.ok(n.vouchers().sweep(file, false)));
    volume.refused(Errno.EDQUOT, n -> n.beginTruncate(other, 41, 0));
    volume.grow(other, 40);
    volume.done(n -> n.vouchers().vouch(writer(file, 1, 1), 60, 0));
    volume.grow(file, 10);
    assertThat(balance(Account.VOLUME).taken().bytes()).isEqualTo(100);

    volume.done(n -> n.beginTruncate(file, 10, 0));
    assertThat(balance(Account.VOLUME).taken().bytes()).isEqualTo(50);
  }
}

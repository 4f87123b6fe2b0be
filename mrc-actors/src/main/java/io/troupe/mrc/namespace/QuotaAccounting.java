package io.troupe.mrc.namespace;

import static java.util.function.Predicate.not;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Updates a partition's {@link QuotaBalance}s in the same batch as its inodes. Inodes that predate
 * the first quota are counted incrementally, in numeric order.
 */
public final class QuotaAccounting {
  private final PartitionId partition;
  private final UncommittedRecordOverlay overlay;
  private final QuotaRecordReader records;
  private boolean isProgressLoaded;
  private OptionalLong upTo = OptionalLong.empty();
  private Optional<QuotaShortfall> shortfall = Optional.empty();
  private Function<Account, Errno> refusals = account -> Errno.EDQUOT;
  private final Set<Account> overdrawn = new HashSet<>();

  QuotaAccounting(PartitionId partition, UncommittedRecordOverlay overlay) {
    this.partition = partition;
    this.overlay = overlay;
    this.records = new QuotaRecordReader(partition, overlay);
  }

  public QuotaRecordReader records() {
    return records;
  }

  private OptionalLong upTo() {
    if (!isProgressLoaded) {
      upTo = records.countedUpTo();
      isProgressLoaded = true;
    }
    return upTo;
  }

  private void countedUpTo(long inode) {
    overlay.put(MetadataTableId.QUOTA, records.progressKey(), QuotaRecordReader.encode(inode));
    upTo = OptionalLong.of(inode);
  }

  /** Whether the volume has ever had a quota. */
  boolean isEnabled() {
    return upTo().isPresent();
  }

  boolean isCounted(long inode) {
    return upTo().isPresent() && Long.compareUnsigned(inode, upTo.getAsLong()) <= 0;
  }

  /** Sets an account's limit. The first limit starts the accounting. */
  public void setLimit(Account account, Amount limit) {
    if (upTo().isEmpty()) {
      countedUpTo(0);
    }
    change(account, b -> b.withLimit(limit));
  }

  /** Counts more of the existing inodes, and returns whether all are counted. */
  public boolean countMore(int maxInodes) {
    if (upTo().orElse(QuotaRecordReader.ALL_COUNTED) == QuotaRecordReader.ALL_COUNTED) {
      return true;
    }
    NamespaceKeys keys = new NamespaceKeys(partition.volume());
    List<Attributes> found = new ArrayList<>();
    byte[] from =
        upTo.getAsLong() == 0
            ? keys.firstOf(partition)
            : NamespaceKeys.after(keys.inode(upTo.getAsLong()));
    overlay.scan(
        MetadataTableId.INODE,
        from,
        keys.endOf(partition),
        (key, value) ->
            found.add(InodeCodec.decode(NamespaceKeys.inodeIn(key), value).attributes())
                && found.size() < maxInodes);
    Map<Account, Amount> sums = new LinkedHashMap<>();
    found.forEach(
        a -> Account.of(a).forEach(account -> sums.merge(account, amountOf(a), Amount::plus)));
    sums.forEach((account, sum) -> change(account, b -> b.plusUsage(sum, Amount.NONE)));
    countedUpTo(found.size() < maxInodes ? QuotaRecordReader.ALL_COUNTED : found.getLast().inode());
    return found.size() < maxInodes;
  }

  private static Amount amountOf(Attributes a) {
    return new Amount(a.isRegular() ? a.sizeBytes() : 0, 1);
  }

  // ---- inodes and vouchers

  /**
   * Accounts for a change to a counted inode. Vouchers end when they are used up, and on truncate.
   */
  void changed(long inode, Optional<Attributes> before, Optional<Attributes> after) {
    if (before.isPresent() && after.isPresent() && haveSameCharge(before.get(), after.get())) {
      return;
    }
    List<QuotaRecordReader.VoucherRecord> previousVouchers =
        before.filter(Attributes::isRegular).map(a -> records.vouchers(inode)).orElse(List.of());
    List<QuotaRecordReader.VoucherRecord> left =
        previousVouchers.stream()
            .filter(
                v ->
                    after
                        .filter(
                            a ->
                                a.truncateEpoch() == before.orElseThrow().truncateEpoch()
                                    && v.maxSizeBytes() > a.sizeBytes())
                        .isPresent())
            .toList();
    long charged = before.map(records::chargedBytes).orElse(0L);
    boolean wasPreallocated = before.isPresent() && charged > before.get().sizeBytes();
    boolean staysPreallocated =
        wasPreallocated
            && after.isPresent()
            && after.get().truncateEpoch() == before.orElseThrow().truncateEpoch()
            && after.get().sizeBytes() < charged;
    if (wasPreallocated && !staysPreallocated) {
      overlay.delete(MetadataTableId.QUOTA, records.preallocatedKey(inode));
    }
    before.ifPresent(
        a -> use(a, new Amount(-charged, -1), -reservedBeyond(charged, previousVouchers)));
    if (after.isPresent()) {
      long bytes = staysPreallocated ? charged : amountOf(after.get()).bytes();
      use(after.get(), new Amount(bytes, 1), reservedBeyond(bytes, left));
    }
    if (before.isPresent() && after.isPresent()) {
      Account.of(after.get()).stream()
          .filter(not(Account.of(before.get())::contains))
          .filter(records::isOverdrawn)
          .forEach(overdrawn::add);
    }
    if (left.size() < previousVouchers.size()) {
      put(inode, left);
    }
  }

  /** Records the accounts that an unconditional charge is about to put over their quota. */
  void overdraw(List<Account> accounts, Amount wanted) {
    accounts.stream()
        .filter(
            account ->
                !records.balance(account).shortfall(partition.number() == 0, wanted).isNone())
        .forEach(overdrawn::add);
  }

  /** Returns the most files by which one of the accounts exceeds its quota in this partition. */
  long overdrawnFiles(List<Account> accounts) {
    return accounts.stream()
        .mapToLong(account -> -records.balance(account).available(partition.number() == 0).files())
        .reduce(0, Math::max);
  }

  /** Returns the accounts that have exceeded their local quota since the previous call. */
  public List<Account> takeOverdrawn() {
    List<Account> found = List.copyOf(overdrawn);
    overdrawn.clear();
    return found;
  }

  private static boolean haveSameCharge(Attributes a, Attributes b) {
    return a.sizeBytes() == b.sizeBytes()
        && a.truncateEpoch() == b.truncateEpoch()
        && a.uid() == b.uid()
        && a.gid() == b.gid()
        && a.trees().equals(b.trees());
  }

  private static long reservedBeyond(
      long chargedBytes, List<QuotaRecordReader.VoucherRecord> vouchers) {
    return vouchers.stream().mapToLong(v -> v.maxSizeBytes() - chargedBytes).reduce(0, Math::max);
  }

  /** Returns the file length up to which quota is charged or reserved. */
  long coveredBytes(Attributes file) {
    long charged = records.chargedBytes(file);
    return charged + reservedBeyond(charged, records.vouchers(file.inode()));
  }

  /** Charges a counted file for this length, until it is truncated or deleted. */
  void preallocate(Attributes file, long lengthBytes) {
    long charged = records.chargedBytes(file);
    if (lengthBytes > charged) {
      List<QuotaRecordReader.VoucherRecord> vouchers = records.vouchers(file.inode());
      use(
          file,
          Amount.ofBytes(lengthBytes - charged),
          reservedBeyond(lengthBytes, vouchers) - reservedBeyond(charged, vouchers));
      overlay.put(
          MetadataTableId.QUOTA,
          records.preallocatedKey(file.inode()),
          QuotaRecordReader.encode(lengthBytes));
    }
  }

  /** Replaces a counted file's vouchers, dropping those that do not extend beyond its size. */
  void setVouchers(Attributes file, List<QuotaRecordReader.VoucherRecord> vouchers) {
    List<QuotaRecordReader.VoucherRecord> previousVouchers = records.vouchers(file.inode());
    List<QuotaRecordReader.VoucherRecord> now =
        vouchers.stream().filter(v -> v.maxSizeBytes() > file.sizeBytes()).toList();
    if (!now.equals(previousVouchers)) {
      long charged = records.chargedBytes(file);
      use(
          file,
          Amount.NONE,
          reservedBeyond(charged, now) - reservedBeyond(charged, previousVouchers));
      put(file.inode(), now);
    }
  }

  private void put(long inode, List<QuotaRecordReader.VoucherRecord> vouchers) {
    if (vouchers.isEmpty()) {
      overlay.delete(MetadataTableId.QUOTA, records.vouchersKey(inode));
    } else {
      overlay.put(
          MetadataTableId.QUOTA, records.vouchersKey(inode), QuotaRecordReader.encode(vouchers));
    }
  }

  private void use(Attributes a, Amount more, long moreReserved) {
    Account.of(a)
        .forEach(account -> change(account, b -> b.plusUsage(more, Amount.ofBytes(moreReserved))));
  }

  void change(Account account, UnaryOperator<QuotaBalance> change) {
    QuotaBalance before = records.balance(account);
    QuotaBalance after = change.apply(before);
    if (after.equals(before)) {
      return;
    }
    if (after.equals(QuotaBalance.NONE)) {
      overlay.delete(MetadataTableId.QUOTA, records.balanceKey(account));
    } else {
      overlay.put(
          MetadataTableId.QUOTA, records.balanceKey(account), QuotaRecordReader.encode(after));
    }
  }

  void put(Account account, int to, QuotaRecordReader.Loan loan) {
    overlay.put(
        MetadataTableId.QUOTA, records.loanKey(account, to), QuotaRecordReader.encode(loan));
  }

  // ---- quota checks

  /** Returns an error if any of the accounts lacks that much quota in this partition. */
  Optional<Result.Failed<Done>> checkQuota(List<Account> accounts, Amount wanted) {
    if (upTo().isEmpty()) {
      return Optional.empty();
    }
    for (Account account : accounts) {
      QuotaBalance b = records.balance(account);
      Amount missing = b.shortfall(partition.number() == 0, wanted);
      if (!missing.isNone()) {
        shortfall =
            Optional.of(new QuotaShortfall(account, b.consumed().plus(wanted).within(missing)));
        return Optional.of(
            new Result.Failed<>(
                refusals.apply(account),
                account + " has used its quota of " + (missing.files() > 0 ? "files" : "bytes")));
      }
    }
    return Optional.empty();
  }

  /** Returns an error if the file's accounts lack the quota for it to grow to this size. */
  Optional<Result.Failed<Done>> checkGrowth(Attributes file, long sizeBytes) {
    return upTo().isEmpty()
        ? Optional.empty()
        : checkQuota(Account.of(file), Amount.ofBytes(Math.max(0, sizeBytes - coveredBytes(file))));
  }

  /** Returns the smallest remaining local quota among a file's accounts. */
  long availableBytes(Attributes file) {
    return Account.of(file).stream()
        .map(records::balance)
        .filter(b -> b.limit().bytes() > 0)
        .mapToLong(b -> b.available(partition.number() == 0).bytes())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Sets the error code for a shortfall. EDQUOT is final. */
  public void refuseWith(Function<Account, Errno> errno) {
    refusals = errno;
  }

  /** Whether the last refusal is not final, because other partitions may still lend quota. */
  boolean mayBorrow() {
    return shortfall.filter(l -> refusals.apply(l.account()) == Errno.EAGAIN).isPresent();
  }

  /** Returns and clears the shortfall behind the last refusal. */
  public Optional<QuotaShortfall> takeShortfall() {
    Optional<QuotaShortfall> found = shortfall;
    shortfall = Optional.empty();
    return found;
  }
}

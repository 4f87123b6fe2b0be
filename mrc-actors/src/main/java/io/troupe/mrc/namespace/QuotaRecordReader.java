package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.quota.Quota;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Reads {@link MetadataTableId#QUOTA}, which has only reservations until a volume gets its first
 * quota. The table shows each key after the partition prefix, and its value after a format byte. An
 * amount is bytes and files (i64 each).
 *
 * <pre>
 * 0                                        | the inode up to which usage is counted (i64) |
 * 1 | kind (u8) | id (i64)                 | limit | used | reserved bytes (i64) | received | given |
 *                                          | if not 0: reserved files (i64) |
 * 2 | inode (i64)                          | each voucher: writer, number, second, max size (i64 each) |
 * 3 | kind (u8) | id (i64) | partition u16 | lent | returned |
 * 4 | holder (i64) | number (i64)          | second (i64) | left | uid, gid, subtrees (i64 each) |
 * 5                                        | see {@link InodeNumberReservations} |
 * 6 | inode (i64)                          | preallocated length, if beyond the size (i64) |
 * 7 | inode (i64) | subtree (i64)          | links inside (i64), see {@link CrossSubtreeHardLinks} |
 * 8                                        | empty: all files have a parent, see {@link MissingParentPointerScanner} |
 * 9 | inode (i64)                          | see {@link LostAndFoundRecords} |
 * 10                                       | the volume's ready partitions (i64), their previous number or 0 (i64) |
 * </pre>
 */
public final class QuotaRecordReader {
  /** The largest inode number, since keys are compared unsigned. */
  static final long ALL_COUNTED = -1;

  private static final byte FORMAT = 1;
  private static final byte PROGRESS = 0;
  private static final byte BALANCE = 1;
  private static final byte VOUCHERS = 2;
  private static final byte LOAN = 3;
  private static final byte ALLOWANCE = 4;
  static final byte RESERVATION = 5;
  private static final byte PREALLOCATED = 6;
  private static final byte NAMES_INSIDE = 7;
  static final byte PARENTS_COMPLETE = 8;
  static final byte LOST_AND_FOUND = 9;
  private static final byte READY_PARTITIONS = 10;
  private static final int ACCOUNT_BYTES = 10;
  private static final int PAGE = 2_000;
  private static final Account.Kind[] KINDS = Account.Kind.values();

  /**
   * The cumulative transfers to and from another partition, as the first partition records them.
   */
  public record Loan(Amount lent, Amount returned) {}

  /** A writer's permission to extend a file to a given size. */
  record VoucherRecord(long writer, long number, long second, long maxSizeBytes) {}

  /** Quota set aside for the deferred changes of a holder, granted at that second. */
  record Allowance(long holder, long number, long second, InodeQuotaOwnership scope, Amount left) {
    Allowance less(Amount used) {
      return new Allowance(holder, number, second, scope, left.minus(used));
    }
  }

  private final PartitionId partition;
  private final NamespaceKeys keys;
  private final MetadataKeyValueReader records;

  QuotaRecordReader(PartitionId partition, MetadataKeyValueReader records) {
    this.partition = partition;
    this.keys = new NamespaceKeys(partition.volume());
    this.records = records;
  }

  /** Returns the inode up to which usage is counted; empty if accounting is off. */
  OptionalLong countedUpTo() {
    return get(progressKey()).map(in -> OptionalLong.of(in.getLong())).orElse(OptionalLong.empty());
  }

  /** Whether the volume has ever had a quota. */
  public boolean isEnabled() {
    return countedUpTo().isPresent();
  }

  /** See {@link NamespaceWriter#recordReadyPartitions}; 0 without a record. */
  public int readyPartitions() {
    return get(readyPartitionsKey()).map(in -> (int) in.getLong()).orElse(0);
  }

  /** Whether a partition that was added to the volume is ready. Only the first one knows. */
  public boolean hasAddedPartitions() {
    return get(readyPartitionsKey()).filter(in -> in.asLongBuffer().get(1) != 0).isPresent();
  }

  public boolean areComplete() {
    return countedUpTo().equals(OptionalLong.of(ALL_COUNTED));
  }

  public QuotaBalance balance(Account account) {
    return get(balanceKey(account)).map(QuotaRecordReader::balance).orElse(QuotaBalance.NONE);
  }

  private static QuotaBalance balance(ByteBuffer in) {
    Amount limit = amount(in);
    Amount used = amount(in);
    long reservedBytes = in.getLong();
    Amount received = amount(in);
    Amount given = amount(in);
    return new QuotaBalance(
        limit,
        used,
        new Amount(reservedBytes, in.hasRemaining() ? in.getLong() : 0),
        received,
        given);
  }

  public Loan loan(Account account, int to) {
    return get(loanKey(account, to))
        .map(in -> new Loan(amount(in), amount(in)))
        .orElse(new Loan(Amount.NONE, Amount.NONE));
  }

  List<VoucherRecord> vouchers(long inode) {
    List<VoucherRecord> all = new ArrayList<>();
    get(vouchersKey(inode))
        .ifPresent(
            in -> {
              while (in.hasRemaining()) {
                all.add(new VoucherRecord(in.getLong(), in.getLong(), in.getLong(), in.getLong()));
              }
            });
    return all;
  }

  /** Returns the bytes charged for an inode: its size, or its preallocated length. */
  public long chargedBytes(Attributes a) {
    return a.isRegular()
        ? get(preallocatedKey(a.inode())).map(ByteBuffer::getLong).orElse(a.sizeBytes())
        : 0;
  }

  /** Returns a file's link count within a subtree; empty unless it has known links outside too. */
  Optional<Long> namesInside(long inode, long tree) {
    return get(namesInsideKey(inode, tree)).map(ByteBuffer::getLong);
  }

  public List<Long> filesWithVouchers() {
    List<Long> all = new ArrayList<>();
    records.scan(
        MetadataTableId.QUOTA,
        prefix(VOUCHERS),
        prefix(LOAN),
        (key, value) -> all.add(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES)));
    return all;
  }

  /** Returns a holder's allowances, oldest first. */
  List<Allowance> allowances(long holder) {
    return allowances(allowanceKey(holder, 0), allowanceKey(holder, -1));
  }

  List<Allowance> allowances() {
    return allowances(prefix(ALLOWANCE), prefix(RESERVATION));
  }

  private List<Allowance> allowances(byte[] from, byte[] to) {
    List<Allowance> all = new ArrayList<>();
    records.scan(
        MetadataTableId.QUOTA, from, to, (key, value) -> all.add(allowance(key, open(value))));
    return all;
  }

  private static Allowance allowance(byte[] key, ByteBuffer in) {
    ByteBuffer id = ByteBuffer.wrap(key).position(key.length - 2 * Long.BYTES);
    long second = in.getLong();
    Amount left = amount(in);
    int uid = (int) in.getLong();
    int gid = (int) in.getLong();
    List<Long> trees = Stream.generate(in::getLong).limit(in.remaining() / Long.BYTES).toList();
    return new Allowance(
        id.getLong(), id.getLong(), second, new InodeQuotaOwnership(uid, gid, trees), left);
  }

  public Quota quota(Account account) {
    QuotaBalance b = balance(account);
    return new Quota(account, b.limit(), b.used());
  }

  /** Returns the accounts that exceed this partition's share of their quota. */
  public List<Account> overdrawn() {
    return Stream.iterate(
            list(Optional.empty()),
            page -> !page.isEmpty(),
            page -> list(Optional.of(page.getLast().account())))
        .flatMap(List::stream)
        .filter(q -> !q.limit().isNone())
        .map(Quota::account)
        .filter(this::isOverdrawn)
        .toList();
  }

  boolean isOverdrawn(Account account) {
    Amount available = balance(account).available(partition.number() == 0);
    return available.bytes() < 0 || available.files() < 0;
  }

  /** Returns a page of the accounts that have a limit or any usage. */
  public List<Quota> list(Optional<Account> after) {
    List<Quota> found = new ArrayList<>();
    records.scan(
        MetadataTableId.QUOTA,
        after.map(a -> NamespaceKeys.after(balanceKey(a))).orElse(prefix(BALANCE)),
        prefix(VOUCHERS),
        (key, value) -> {
          ByteBuffer of = ByteBuffer.wrap(key).position(key.length - ACCOUNT_BYTES + 1);
          QuotaBalance b = balance(open(value));
          found.add(new Quota(new Account(KINDS[of.get()], of.getLong()), b.limit(), b.used()));
          return found.size() < PAGE;
        });
    return found;
  }

  private Optional<ByteBuffer> get(byte[] key) {
    return records.get(MetadataTableId.QUOTA, key).map(QuotaRecordReader::open);
  }

  private static ByteBuffer open(byte[] value) {
    if (value[0] != FORMAT) {
      throw new IllegalStateException("a quota record has unsupported format " + value[0]);
    }
    return ByteBuffer.wrap(value).position(1);
  }

  private static Amount amount(ByteBuffer in) {
    return new Amount(in.getLong(), in.getLong());
  }

  // ---- keys and encoders

  private byte[] prefix(byte kind) {
    return keys.partitionPrefix(partition, 1).put(kind).array();
  }

  byte[] readyPartitionsKey() {
    return prefix(READY_PARTITIONS);
  }

  byte[] progressKey() {
    return prefix(PROGRESS);
  }

  byte[] balanceKey(Account account) {
    return key(BALANCE, account, 0).array();
  }

  byte[] loanKey(Account account, int to) {
    return key(LOAN, account, Short.BYTES).putShort((short) to).array();
  }

  @SuppressWarnings("EnumOrdinal") // the stored form is the ordinal
  private ByteBuffer key(byte kind, Account account, int more) {
    return keys.partitionPrefix(partition, ACCOUNT_BYTES + more)
        .put(kind)
        .put((byte) account.kind().ordinal())
        .putLong(account.id());
  }

  byte[] preallocatedKey(long inode) {
    return keys.partitionPrefix(partition, 1 + Long.BYTES).put(PREALLOCATED).putLong(inode).array();
  }

  byte[] namesInsideKey(long inode, long tree) {
    return keys.partitionPrefix(partition, 1 + 2 * Long.BYTES)
        .put(NAMES_INSIDE)
        .putLong(inode)
        .putLong(tree)
        .array();
  }

  byte[] vouchersKey(long inode) {
    return keys.partitionPrefix(partition, 1 + Long.BYTES).put(VOUCHERS).putLong(inode).array();
  }

  byte[] allowanceKey(long holder, long number) {
    return keys.partitionPrefix(partition, 1 + 2 * Long.BYTES)
        .put(ALLOWANCE)
        .putLong(holder)
        .putLong(number)
        .array();
  }

  static byte[] encode(Allowance a) {
    return encode(
        LongStream.concat(
                LongStream.of(
                    a.second(),
                    a.left().bytes(),
                    a.left().files(),
                    a.scope().uid(),
                    a.scope().gid()),
                a.scope().trees().stream().mapToLong(tree -> tree))
            .toArray());
  }

  static byte[] encode(QuotaBalance b) {
    byte[] all =
        encode(
            b.limit().bytes(),
            b.limit().files(),
            b.used().bytes(),
            b.used().files(),
            b.reserved().bytes(),
            b.received().bytes(),
            b.received().files(),
            b.given().bytes(),
            b.given().files(),
            b.reserved().files());
    return b.reserved().files() == 0 ? Arrays.copyOf(all, all.length - Long.BYTES) : all;
  }

  static byte[] encode(Loan l) {
    return encode(l.lent().bytes(), l.lent().files(), l.returned().bytes(), l.returned().files());
  }

  static byte[] encode(List<VoucherRecord> vouchers) {
    return encode(
        vouchers.stream()
            .flatMapToLong(v -> LongStream.of(v.writer(), v.number(), v.second(), v.maxSizeBytes()))
            .toArray());
  }

  static byte[] encode(long... numbers) {
    ByteBuffer out = ByteBuffer.allocate(1 + numbers.length * Long.BYTES).put(FORMAT);
    out.asLongBuffer().put(numbers);
    return out.array();
  }
}

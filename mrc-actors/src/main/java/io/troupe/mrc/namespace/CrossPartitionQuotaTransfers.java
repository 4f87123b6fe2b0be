package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.quota.QuotaReclaimReply;
import io.troupe.actors.volume.VolumeCommand;

/**
 * Records quota transfers between the first partition and the others. The sender commits a transfer
 * first, and the receiver learns the cumulative total. Lost or repeated messages therefore never
 * create quota beyond the limit.
 */
public final class CrossPartitionQuotaTransfers {
  /** Lent beyond what is needed, so that a partition need not ask for each file. */
  private static final Amount MAX_SURPLUS = new Amount(256 << 20, 4_096);

  private final QuotaAccounting quotaAccounting;

  CrossPartitionQuotaTransfers(QuotaAccounting quotaAccounting) {
    this.quotaAccounting = quotaAccounting;
  }

  // ---- in the first partition

  /**
   * Lends another partition the quota that it lacks, if available.
   *
   * @param surplusDivisor the borrower also gets the remainder divided by this; 0 for no surplus
   */
  public QuotaGrantReply lend(VolumeCommand.Borrow c, int surplusDivisor) {
    QuotaRecordReader.Loan loan = returned(c.account(), c.partition(), c.returned());
    Amount missing = missing(loan, c.needed());
    QuotaBalance b = quotaAccounting.records().balance(c.account());
    if (!b.shortfall(true, missing).isNone()) {
      return new QuotaGrantReply(loan.lent(), QuotaGrantReply.Verdict.REFUSED);
    }
    Amount surplus =
        surplusDivisor == 0
            ? Amount.NONE
            : b.available(true)
                .minus(missing)
                .dividedBy(surplusDivisor)
                .atMost(MAX_SURPLUS)
                .atLeast(Amount.NONE)
                .within(missing);
    return new QuotaGrantReply(
        lend(c.account(), c.partition(), loan, missing.plus(surplus)),
        QuotaGrantReply.Verdict.GIVEN);
  }

  /**
   * Takes back another partition's unused quota. Usage beyond its loan, from files that predate the
   * limit, is booked as a loan regardless of the remaining quota.
   */
  public void collected(Account account, int from, QuotaReclaimReply answer) {
    QuotaRecordReader.Loan loan = returned(account, from, answer.total());
    lend(account, from, loan, missing(loan, answer.taken()));
  }

  private static Amount missing(QuotaRecordReader.Loan loan, Amount needed) {
    return needed.minus(loan.lent().minus(loan.returned())).atLeast(Amount.NONE).within(needed);
  }

  private QuotaRecordReader.Loan returned(Account account, int from, Amount total) {
    QuotaRecordReader.Loan before = quotaAccounting.records().loan(account, from);
    Amount more = total.minus(before.returned()).atLeast(Amount.NONE);
    QuotaRecordReader.Loan after =
        new QuotaRecordReader.Loan(before.lent(), before.returned().plus(more));
    if (!more.isNone()) {
      quotaAccounting.put(account, from, after);
      quotaAccounting.change(account, b -> b.plusTransfers(more, Amount.NONE));
    }
    return after;
  }

  private Amount lend(Account account, int to, QuotaRecordReader.Loan loan, Amount more) {
    Amount total = loan.lent().plus(more);
    if (!more.isNone()) {
      quotaAccounting.put(account, to, new QuotaRecordReader.Loan(total, loan.returned()));
      quotaAccounting.change(account, b -> b.plusTransfers(Amount.NONE, more));
    }
    return total;
  }

  // ---- in the other partitions

  /** Records the cumulative total lent to this partition. */
  public void borrowed(Account account, Amount total) {
    quotaAccounting.change(
        account, b -> b.plusTransfers(total.minus(b.received()).atLeast(Amount.NONE), Amount.NONE));
  }

  /**
   * See {@link VolumeCommand.Collect}.
   *
   * @param orphaned used by unlinked files whose close is expected
   */
  public QuotaReclaimReply returnUnused(Account account, Amount lent, Amount orphaned) {
    borrowed(account, lent);
    quotaAccounting.change(
        account, b -> b.plusTransfers(Amount.NONE, b.available(false).atLeast(Amount.NONE)));
    QuotaBalance b = quotaAccounting.records().balance(account);
    Amount expected = b.reserved().plus(orphaned);
    return new QuotaReclaimReply(b.given(), b.consumed(), expected.bytes(), expected.files());
  }
}

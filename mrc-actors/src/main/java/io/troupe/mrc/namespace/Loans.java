package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.quota.Returned;
import io.troupe.actors.volume.VolumeCommand;

/**
 * Records quota transfers between the first partition and the others. The sender commits a transfer
 * first, and the receiver learns the cumulative total. Lost or repeated messages therefore never
 * create quota beyond the limit.
 */
public final class Loans {
  /** Lent beyond what is needed, so that a partition need not ask for each file. */
  private static final Amount MOST_SPARE = new Amount(256 << 20, 4_096);

  private final Accounts accounts;

  Loans(Accounts accounts) {
    this.accounts = accounts;
  }

  // ---- in the first partition

  /**
   * Lends another partition the quota that it lacks, if available.
   *
   * @param spareParts the borrower also gets the remainder divided by this; 0 for no surplus
   */
  public Lent lend(VolumeCommand.Borrow c, int spareParts) {
    QuotaRecords.Loan loan = returned(c.account(), c.partition(), c.returned());
    Amount missing = missing(loan, c.needed());
    Balance b = accounts.records().balance(c.account());
    if (!b.lack(true, missing).isNone()) {
      return new Lent(loan.lent(), Lent.Verdict.REFUSED);
    }
    Amount spare =
        spareParts == 0
            ? Amount.NONE
            : b.room(true)
                .minus(missing)
                .dividedBy(spareParts)
                .atMost(MOST_SPARE)
                .atLeast(Amount.NONE)
                .within(missing);
    return new Lent(
        lend(c.account(), c.partition(), loan, missing.plus(spare)), Lent.Verdict.GIVEN);
  }

  /**
   * Takes back another partition's unused quota. Usage beyond its loan, from files that predate the
   * limit, is booked as a loan regardless of the remaining quota.
   */
  public void collected(Account account, int from, Returned answer) {
    QuotaRecords.Loan loan = returned(account, from, answer.total());
    lend(account, from, loan, missing(loan, answer.taken()));
  }

  private static Amount missing(QuotaRecords.Loan loan, Amount needed) {
    return needed.minus(loan.lent().minus(loan.returned())).atLeast(Amount.NONE).within(needed);
  }

  private QuotaRecords.Loan returned(Account account, int from, Amount total) {
    QuotaRecords.Loan before = accounts.records().loan(account, from);
    Amount more = total.minus(before.returned()).atLeast(Amount.NONE);
    QuotaRecords.Loan after = new QuotaRecords.Loan(before.lent(), before.returned().plus(more));
    if (!more.isNone()) {
      accounts.put(account, from, after);
      accounts.change(account, b -> b.trading(more, Amount.NONE));
    }
    return after;
  }

  private Amount lend(Account account, int to, QuotaRecords.Loan loan, Amount more) {
    Amount total = loan.lent().plus(more);
    if (!more.isNone()) {
      accounts.put(account, to, new QuotaRecords.Loan(total, loan.returned()));
      accounts.change(account, b -> b.trading(Amount.NONE, more));
    }
    return total;
  }

  // ---- in the other partitions

  /** Records the cumulative total lent to this partition. */
  public void borrowed(Account account, Amount total) {
    accounts.change(
        account, b -> b.trading(total.minus(b.received()).atLeast(Amount.NONE), Amount.NONE));
  }

  /**
   * See {@link VolumeCommand.Collect}.
   *
   * @param orphaned used by unlinked files whose close is expected
   */
  public Returned giveBack(Account account, Amount lent, Amount orphaned) {
    borrowed(account, lent);
    accounts.change(account, b -> b.trading(Amount.NONE, b.room(false).atLeast(Amount.NONE)));
    Balance b = accounts.records().balance(account);
    Amount expected = b.vouched().plus(orphaned);
    return new Returned(b.given(), b.taken(), expected.bytes(), expected.files());
  }
}

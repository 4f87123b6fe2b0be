package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.quota.Returned;
import io.troupe.actors.volume.VolumeCommand;

/**
 * Room on its way between the first partition and the others. Who gives notes that first, durably;
 * who gets it learns the sum of all that ever came. So no more is there than the limit, whatever is
 * lost or repeated.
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
   * Lends what another one lacks, if there is so much.
   *
   * @param spareParts it gets this part of the rest, too; 0 for none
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
   * Takes back what another one has to spare. What that has taken beyond its loan, by files from
   * before the limit, is lent whatever is left.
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

  // ---- in the others

  /** So much was ever lent to this one. */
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

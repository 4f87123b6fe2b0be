package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Amount;

/**
 * One quota account in one partition. The first partition owns the limit and lends to the others.
 * The transfer totals only grow, so lost and duplicated messages are harmless.
 *
 * @param vouched the quota in vouchers beyond their files' sizes, and in unused allowances
 * @param received the cumulative quota received from other partitions
 * @param given the cumulative quota given to other partitions
 */
public record Balance(Amount limit, Amount used, Amount vouched, Amount received, Amount given) {
  static final Balance NONE =
      new Balance(Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE);

  /** Returns the used and reserved quota, for the resources that have a limit. */
  public Amount taken() {
    return used.plus(vouched).within(limit);
  }

  /** Returns the remaining quota, which is negative if the account is overdrawn. */
  public Amount room(boolean isFirst) {
    return (isFirst ? limit : Amount.NONE).plus(received).minus(given).within(limit).minus(taken());
  }

  /** Returns the quota that is missing to charge this amount. */
  Amount lack(boolean isFirst, Amount wanted) {
    return wanted.minus(room(isFirst)).within(wanted).within(limit).atLeast(Amount.NONE);
  }

  Balance limitedTo(Amount other) {
    return new Balance(other, used, vouched, received, given);
  }

  Balance using(Amount more, Amount moreVouched) {
    return new Balance(limit, used.plus(more), vouched.plus(moreVouched), received, given);
  }

  Balance trading(Amount moreReceived, Amount moreGiven) {
    return new Balance(limit, used, vouched, received.plus(moreReceived), given.plus(moreGiven));
  }
}

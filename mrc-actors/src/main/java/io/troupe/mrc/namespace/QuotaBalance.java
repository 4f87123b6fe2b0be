package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Amount;

/**
 * One quota account in one partition. The first partition owns the limit and lends to the others.
 * The transfer totals only grow, so lost and duplicated messages are harmless.
 *
 * @param reserved the quota in vouchers beyond their files' sizes, and in unused allowances
 * @param received the cumulative quota received from other partitions
 * @param given the cumulative quota given to other partitions
 */
public record QuotaBalance(
    Amount limit, Amount used, Amount reserved, Amount received, Amount given) {
  static final QuotaBalance NONE =
      new QuotaBalance(Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE);

  /** Returns the used and reserved quota, for the resources that have a limit. */
  public Amount consumed() {
    return used.plus(reserved).within(limit);
  }

  /** Returns the remaining quota, which is negative if the account is overdrawn. */
  public Amount available(boolean isFirst) {
    return (isFirst ? limit : Amount.NONE)
        .plus(received)
        .minus(given)
        .within(limit)
        .minus(consumed());
  }

  /** Returns the quota that is missing to charge this amount. */
  Amount shortfall(boolean isFirst, Amount wanted) {
    return wanted.minus(available(isFirst)).within(wanted).within(limit).atLeast(Amount.NONE);
  }

  QuotaBalance withLimit(Amount other) {
    return new QuotaBalance(other, used, reserved, received, given);
  }

  QuotaBalance plusUsage(Amount more, Amount moreReserved) {
    return new QuotaBalance(limit, used.plus(more), reserved.plus(moreReserved), received, given);
  }

  QuotaBalance plusTransfers(Amount moreReceived, Amount moreGiven) {
    return new QuotaBalance(
        limit, used, reserved, received.plus(moreReceived), given.plus(moreGiven));
  }
}

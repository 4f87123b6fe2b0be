package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Amount;

/**
 * One account in one partition. The first partition has the limit to spend, and lends to the
 * others; what has gone to and fro only grows, so that a message may be lost or come twice.
 *
 * @param vouched what vouchers cover beyond the ends of their files, and what allowances have left
 * @param received from other partitions, ever
 * @param given to them
 */
public record Balance(Amount limit, Amount used, Amount vouched, Amount received, Amount given) {
  static final Balance NONE =
      new Balance(Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE, Amount.NONE);

  /** Of what is limited. */
  public Amount taken() {
    return used.plus(vouched).within(limit);
  }

  /** What is left of that; negative where more is taken than there is. */
  public Amount room(boolean isFirst) {
    return (isFirst ? limit : Amount.NONE).plus(received).minus(given).within(limit).minus(taken());
  }

  /** What is missing for so much more. */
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

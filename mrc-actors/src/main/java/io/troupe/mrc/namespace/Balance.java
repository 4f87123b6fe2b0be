package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Amount;

/**
 * One account in one partition. The first partition has the limit to spend, and lends to the
 * others; what has gone to and fro only grows, so that a message may be lost or come twice.
 *
 * @param vouchedBytes by which vouchers reach beyond the ends of their files
 * @param received from other partitions, ever
 * @param given to them
 */
public record Balance(Amount limit, Amount used, long vouchedBytes, Amount received, Amount given) {
  static final Balance NONE = new Balance(Amount.NONE, Amount.NONE, 0, Amount.NONE, Amount.NONE);

  /** Of what is limited. */
  public Amount taken() {
    return used.plus(Amount.ofBytes(vouchedBytes)).within(limit);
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
    return new Balance(other, used, vouchedBytes, received, given);
  }

  Balance using(Amount more, long moreVouched) {
    return new Balance(limit, used.plus(more), vouchedBytes + moreVouched, received, given);
  }

  Balance trading(Amount moreReceived, Amount moreGiven) {
    return new Balance(
        limit, used, vouchedBytes, received.plus(moreReceived), given.plus(moreGiven));
  }
}

package io.troupe.actors.quota;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * A partition's reply to the first partition's request to return all unused quota.
 *
 * @param total the cumulative amount that it has returned
 * @param taken the amount used by its inodes and vouchers
 * @param vouchedBytes the part of that held by vouchers, allowances and recently unlinked files
 * @param vouchedFiles the part of that held by allowances and recently unlinked files
 */
public record QuotaReclaimReply(
    Amount total, Amount taken, long vouchedBytes, @AddedInLaterRelease long vouchedFiles) {
  public Amount vouched() {
    return new Amount(vouchedBytes, vouchedFiles);
  }
}

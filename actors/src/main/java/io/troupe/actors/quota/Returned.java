package io.troupe.actors.quota;

import io.troupe.actors.serialization.Added;

/**
 * What a partition answers the first one, which wants all room back.
 *
 * @param total all that it has ever returned
 * @param taken by its inodes and vouchers
 * @param vouchedBytes of that by vouchers, allowances and recently unlinked files
 * @param vouchedFiles of that by allowances and recently unlinked files
 */
public record Returned(Amount total, Amount taken, long vouchedBytes, @Added long vouchedFiles) {
  public Amount vouched() {
    return new Amount(vouchedBytes, vouchedFiles);
  }
}

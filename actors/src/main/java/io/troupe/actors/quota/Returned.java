package io.troupe.actors.quota;

/**
 * What a partition answers the first one, which wants all room back.
 *
 * @param total all that it has ever returned
 * @param taken by its inodes and vouchers
 * @param vouchedBytes of that by vouchers
 */
public record Returned(Amount total, Amount taken, long vouchedBytes) {}

package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;

/**
 * The reason for which a change was refused with EDQUOT.
 *
 * @param needed the partition's total consumption including the change; 0 for a resource that is
 *     not exhausted
 */
public record QuotaShortfall(Account account, Amount needed) {}

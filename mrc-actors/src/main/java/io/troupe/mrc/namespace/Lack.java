package io.troupe.mrc.namespace;

import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;

/**
 * Why a change was refused with EDQUOT.
 *
 * @param needed what the partition would take with it; 0 of what there is enough of
 */
public record Lack(Account account, Amount needed) {}

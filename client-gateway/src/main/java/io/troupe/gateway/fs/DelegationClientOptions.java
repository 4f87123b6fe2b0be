package io.troupe.gateway.fs;

import io.troupe.gateway.data.DataWriteBackSafetyRule;
import io.troupe.gateway.delegation.DelegationClientSafetyRule;
import java.security.SecureRandom;
import java.util.EnumSet;
import java.util.Set;

/**
 * The identity and the safety rules of a client's delegation holder. Only simulators choose them,
 * to repeat a run and to disable a rule.
 *
 * @param id not 0
 */
record DelegationClientOptions(
    long id, Set<DelegationClientSafetyRule> rules, Set<DataWriteBackSafetyRule> writeBackRules) {
  static DelegationClientOptions random() {
    return new DelegationClientOptions(
        // Unpredictable, because a client that knew the id could act in this client's name.
        new SecureRandom().nextLong() | 1,
        EnumSet.allOf(DelegationClientSafetyRule.class),
        EnumSet.allOf(DataWriteBackSafetyRule.class));
  }
}

package io.troupe.gateway.fs;

import io.troupe.gateway.content.WriteBackRule;
import io.troupe.gateway.delegation.Rule;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The identity and the safety rules of a client's delegation holder. Only simulators choose them,
 * to repeat a run and to disable a rule.
 *
 * @param id not 0
 */
record HolderSetup(long id, Set<Rule> rules, Set<WriteBackRule> writeBackRules) {
  static HolderSetup random() {
    return new HolderSetup(
        ThreadLocalRandom.current().nextLong() | 1,
        EnumSet.allOf(Rule.class),
        EnumSet.allOf(WriteBackRule.class));
  }
}

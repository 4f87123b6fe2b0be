package io.troupe.gateway.fs;

import io.troupe.gateway.content.FlushSafetyRules;
import io.troupe.gateway.content.WriteBackSafetyRule;
import java.util.EnumSet;
import java.util.Set;

/**
 * The safety rules of all parts of a {@link ClusterSim}, of which one may be disabled.
 *
 * @param disabled the name of that rule, or an empty string
 */
record ClusterSimSafetyRules(String disabled) {
  static final ClusterSimSafetyRules ALL = new ClusterSimSafetyRules("");

  FlushSafetyRules ofContent() {
    return new FlushSafetyRules(enabled(FlushSafetyRules.Rule.class));
  }

  Set<io.troupe.gateway.delegation.DelegationClientSafetyRule> ofHolders() {
    return enabled(io.troupe.gateway.delegation.DelegationClientSafetyRule.class);
  }

  Set<WriteBackSafetyRule> ofWriteBack() {
    return enabled(WriteBackSafetyRule.class);
  }

  Set<io.troupe.mrc.delegation.DelegationSafetyRule> ofMrc() {
    return enabled(io.troupe.mrc.delegation.DelegationSafetyRule.class);
  }

  private <R extends Enum<R>> Set<R> enabled(Class<R> type) {
    Set<R> rules = EnumSet.allOf(type);
    rules.removeIf(rule -> rule.name().equals(disabled));
    return rules;
  }
}

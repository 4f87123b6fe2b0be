package io.troupe.gateway.fs;

import io.troupe.gateway.content.Rules;
import io.troupe.gateway.content.WriteBackRule;
import java.util.EnumSet;
import java.util.Set;

/**
 * The safety rules of all parts of a {@link ClusterSim}, of which one may be disabled.
 *
 * @param disabled the name of that rule, or an empty string
 */
record SafetyRules(String disabled) {
  static final SafetyRules ALL = new SafetyRules("");

  Rules ofContent() {
    return new Rules(enabled(Rules.Rule.class));
  }

  Set<io.troupe.gateway.delegation.Rule> ofHolders() {
    return enabled(io.troupe.gateway.delegation.Rule.class);
  }

  Set<WriteBackRule> ofWriteBack() {
    return enabled(WriteBackRule.class);
  }

  Set<io.troupe.mrc.delegation.Rule> ofMrc() {
    return enabled(io.troupe.mrc.delegation.Rule.class);
  }

  private <R extends Enum<R>> Set<R> enabled(Class<R> type) {
    Set<R> rules = EnumSet.allOf(type);
    rules.removeIf(rule -> rule.name().equals(disabled));
    return rules;
  }
}

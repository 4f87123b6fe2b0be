package io.troupe.actors.policy;

import java.util.Optional;

/**
 * Describes a policy that a process has loaded.
 *
 * @param source the file within the plug-in directory, or {@link #BUILT_IN}
 * @param hash identifies the plug-in's code, so that nodes can be compared; empty if built in
 * @param fault the latest fault; empty if there was none, or the policy has recovered
 */
public record PolicyStatus(
    PolicyKind kind, String name, String source, String hash, Optional<String> fault) {
  public static final String BUILT_IN = "built-in";

  public boolean isBuiltIn() {
    return source.equals(BUILT_IN);
  }
}

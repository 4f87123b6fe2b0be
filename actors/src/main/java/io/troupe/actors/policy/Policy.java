package io.troupe.actors.policy;

import com.typesafe.config.Config;

/**
 * A policy that a volume can name. An implementation is a public class with a public constructor
 * without parameters. A process creates one instance at startup and calls it from several threads
 * at once.
 */
public interface Policy {
  /**
   * Returns the name by which volumes select this policy: up to 64 letters, digits, dots, dashes
   * and underscores.
   */
  String name();

  /**
   * Called once at startup, before any other call except {@link #name}.
   *
   * @param config the whole configuration of the process; a plug-in keeps its section outside
   *     {@code troupe}
   * @throws IllegalArgumentException with a one-line message that names the invalid setting; it
   *     prevents the start
   */
  default void configure(Config config) {}
}

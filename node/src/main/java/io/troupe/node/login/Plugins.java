package io.troupe.node.login;

import com.typesafe.config.Config;
import io.troupe.node.plugins.PluginException;
import java.io.IOException;
import java.util.List;

/**
 * The configured login plug-ins, initialized. Their jars stay open until the process exits.
 *
 * @param checks the authenticators, in the order in which they are tried
 */
public record Plugins(List<Authentication.Check> checks, UserMapping.Accounts accounts) {
  public Plugins {
    checks = List.copyOf(checks);
  }

  /**
   * Loads the plug-ins, or throws with a message that names the missing plug-in or what it needs.
   */
  public static Plugins open(Config config) throws IOException {
    try {
      return NodePlugins.load(config, true).openLogins(config);
    } catch (PluginException e) {
      throw new IOException("cannot load a login plug-in: " + e.problems().getFirst(), e);
    }
  }
}

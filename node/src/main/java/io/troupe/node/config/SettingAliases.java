package io.troupe.node.config;

import com.typesafe.config.Config;
import java.util.Map;

/**
 * The former names of renamed settings. A loaded configuration has each value under both names,
 * because substitutions, login plug-ins and scripts may still read the former one.
 *
 * <p>The Java client loads its configuration without this class, and reads none of these settings.
 */
public final class SettingAliases {
  private static final Map<String, String> ALIAS_BY_NAME =
      Map.of(
          "troupe.tls.ca-address", "troupe.tls.office",
          "troupe.login.ldap.bind-dn", "troupe.login.ldap.search-as",
          "troupe.node.bootstrap-delay", "troupe.node.begin-after",
          "troupe.node.accept-data-loss", "troupe.node.give-up",
          "troupe.mrc.eviction-timeout", "troupe.mrc.claim-timeout",
          "troupe.osd.heal-time-percent", "troupe.osd.heal-share",
          "troupe.osd.balance-reads", "troupe.osd.share-reads",
          "troupe.fuse.metadata-write-back", "troupe.fuse.defer",
          "troupe.fuse.bind-mount-root", "troupe.fuse.second-root");

  private SettingAliases() {}

  /** Whether this is the former name of a setting. */
  public static boolean isAlias(String key) {
    return ALIAS_BY_NAME.containsValue(key);
  }

  /** Leaves each renamed setting only under its former name, which older releases accept. */
  public static Config withoutNewNames(Config loaded) {
    Config result = loaded;
    for (String name : ALIAS_BY_NAME.keySet()) {
      result = result.withoutPath(name);
    }
    return result;
  }

  /**
   * Gives both names of each setting the same value. Apply it to each source before merging them,
   * so that their precedence does not depend on the names used.
   *
   * <p>If a source has both names, the new one wins unless it has the default value. A line added
   * to a full copy of any release's {@code application.conf} therefore takes effect.
   */
  static Config withBothNames(Config source, Config defaults) {
    Config result = source;
    for (Map.Entry<String, String> entry : ALIAS_BY_NAME.entrySet()) {
      String name = entry.getKey();
      String alias = entry.getValue();
      boolean overridesDefault =
          source.hasPath(name) && !source.getString(name).equals(defaults.getString(name));
      if (source.hasPath(alias) && !overridesDefault) {
        result = result.withValue(name, source.getValue(alias));
      } else if (source.hasPath(name)) {
        result = result.withValue(alias, source.getValue(name));
      }
    }
    return result;
  }
}
